// A form that runs one command: first as a dry run, so that its errors appear beside the fields.

import { runNow } from "../change/run.js";
import { make, show } from "../core/dom.js";
import { ask } from "../core/node.js";
import { failure } from "../core/parts.js";
import { checkRequired, showErrors, valuesOf } from "../edit/fields.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Values } from "../edit/values.js" */
/** @typedef {{title: string, words: string[], answers?: string[]}} Action */

/**
 * Return fields that are shown only on request, or when one of them has an error.
 * @type {(title: string, fields: Child[]) => Child}
 */
export const folded = (title, fields) =>
  fields.length > 0 && make("details", make("summary", title), make("div.fields", fields));

export const readOnly = () =>
  failure(["This session is read-only, so it cannot make this change."]);

/**
 * Return `--name=value` for each of these fields that is filled in, and `--name` for a ticked box.
 * @param {Values} values
 * @param {string[]} names
 * @param {string[]} flags
 */
export const optionsOf = (values, names, flags) => [
  ...names.filter((name) => values[name]?.trim()).map((name) => `--${name}=${values[name].trim()}`),
  ...flags.filter((name) => values[name]).map((name) => `--${name}`),
];

/**
 * Return the errors in a command's output, each with the option that it names, or whose value it has.
 * @param {string[]} lines
 * @param {Values} values
 */
function errorsIn(lines, values) {
  /** @param {string} text It may leave out the prefix length of an address. */
  const ofAddress = (text) =>
    Object.keys(values).find((name) =>
      values[name]
        .split(/[, ]/)
        .map((each) => each.split("/")[0])
        .some((ip) => /^[\d.]{7,}$|:.*:/.test(ip) && text.split(/[^\w.:]+|[.:] /).includes(ip)),
    );
  const errors = lines
    .join("\n")
    .match(/^Error: (?!Errors have occurred).*(\n .*)*|^To add --.*/gm);
  return (errors ?? [lines.join("\n")]).map((text) => {
    const option = /--([a-z][a-z-]*)/.exec(text)?.[1] ?? ofAddress(text) ?? "";
    return {
      message: text.includes("without a terminal")
        ? "This field is required in this cluster."
        : text.replace(/^Error: (--[a-z-]+: )?/, ""),
      facts: /** @type {[string, string][]} */ ([["option", option]]),
    };
  });
}

/**
 * @param {object} spec
 * @param {Child} spec.fields
 * @param {string} spec.label The text of the button.
 * @param {string} spec.back Where Cancel leads.
 * @param {boolean} [spec.isHarsh]
 * @param {(values: Values) => Action} spec.action
 * @param {(values: Values) => unknown} spec.onDone Called if the command succeeds, and the form is still shown.
 */
export function commandForm({ fields, label, back, isHarsh = false, action, onDone }) {
  const errors = make("div");
  const status = make("span.quiet", { role: "status" });
  const button = make(isHarsh ? "button.primary.harsh" : "button.primary", `${label}…`);
  const cancel = make("a.button", { href: back }, "Cancel");
  const controls = make("div.toolbar", button, cancel, status);
  const form = make(
    "form.card.padded.setup",
    { novalidate: true, submit },
    fields,
    errors,
    controls,
  );

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (status.textContent || !checkRequired(form)) return;
    const values = valuesOf(form);
    const wanted = { ...action(values), isHarsh, verb: label };
    status.textContent = "Checking the nodes …";
    const answer = await ask("preview", { words: wanted.words, answers: wanted.answers });
    status.textContent = "";
    const told = answer.told ?? answer;
    const others = showErrors(form, told.is_ok ? [] : errorsIn(told.lines, values));
    const lines = others.flatMap((each) => each.message.split("\n"));
    show(errors, lines.length > 0 && lines, failure);
    if (lines.length > 0) errors.scrollIntoView({ block: "nearest" });
    if (!told.is_ok || !form.isConnected) return;
    if ((await runNow(wanted))?.is_ok && form.isConnected) onDone(values);
  }
  return form;
}
