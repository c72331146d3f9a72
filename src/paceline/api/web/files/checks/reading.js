// Shows the JSON of a command, with its loading and error states.

import { show } from "../core/dom.js";
import { read } from "../core/node.js";
import { failure, loading } from "../core/parts.js";

/** @import { Child } from "../core/dom.js" */

/**
 * Return the arguments of a command. A value that begins with "-" does not become an option.
 * @param {string[]} words The command and its options.
 * @param {...string} values Empty ones are left out.
 */
export function withValues(words, ...values) {
  const given = values.filter(Boolean);
  return [...words, ...(given.some((each) => each.startsWith("-")) ? ["--"] : []), ...given];
}

/**
 * Run a command, and fill `place` with `draw(record)` or with the command's error.
 * @template T
 * @param {Element} place
 * @param {string[]} words
 * @param {(record: T, notes: string[]) => Child} draw `notes` are the command's warnings.
 */
export async function showRecord(place, words, draw) {
  if (!place.firstChild) show(place, "loading", loading);
  const { record, lines } = await read(...words);
  show(place, [record, lines], () => (record ? draw(record, lines) : failure(lines)));
}

/**
 * Call `refresh` now, and at each click of the button. `status` says what is going on.
 * @param {HTMLButtonElement} button
 * @param {Element} status
 * @param {string} busyText
 * @param {() => Promise<string>} refresh It returns the status afterwards.
 */
export function onRequest(button, status, busyText, refresh) {
  async function run() {
    if (button.ariaDisabled === "true") return;
    button.ariaDisabled = "true"; // `disabled` would take the focus away.
    status.textContent = busyText;
    status.textContent = await refresh();
    button.ariaDisabled = "false";
  }
  button.addEventListener("click", run);
  run();
}
