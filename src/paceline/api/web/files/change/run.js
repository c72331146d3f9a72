// Running a command at once. The dialog is loaded when it is first needed.

import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";

/** @import { Offer } from "../core/records.js" */
/** @import { Running } from "./records.js" */

/**
 * Show what a command would do, and run it if the user confirms.
 * @param {{title: string, words: string[], isHarsh?: boolean, answers?: string[], verb?: string}} wanted
 *   `answers` are for the command's prompts, in their order. `verb` labels the button.
 * @returns {Promise<{is_ok: boolean, lines: string[]} | null>} When it has ended; null if cancelled.
 */
export async function runNow({ title, words, isHarsh = false, answers = [], verb = "Run" }) {
  const { decide } = await import("./dialog.js");
  return decide({ title, verb, isHarsh, choices: [{ label: "", request: { words, answers } }] });
}

/** @param {Running} run */
export async function showOutput(run) {
  return (await import("./dialog.js")).watch(run);
}

/**
 * Return the button for an offer; none in a read-only session.
 * @param {Offer} offer
 * @param {string} name What it acts on.
 */
export function offerButton(offer, name) {
  async function click() {
    const { decide } = await import("./dialog.js");
    const choices = offer.choices.map(({ label, command }) => ({ label, request: { command } }));
    decide({
      title: `${offer.label}: ${name}`,
      verb: offer.label,
      isHarsh: offer.is_harsh,
      choices,
    });
  }
  const attributes = { click, "aria-haspopup": "dialog" };
  return (
    mayChange() && make(offer.is_harsh ? "button.harsh" : "button", attributes, `${offer.label}…`)
  );
}
