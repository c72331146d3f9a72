// Acknowledging a deliberate problem for a limited time, and ending that early.

import { runNow } from "../change/run.js";
import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { fold } from "../core/parts.js";

const DURATIONS = { "1h": "1 hour", "24h": "1 day", "7d": "1 week", "30d": "30 days" };

/** @type {Map<string, HTMLElement>} The opened forms, so that live updates keep what was typed. */
const forms = new Map();

/**
 * Return the controls for a problem. Only warnings are offered: the rest needs a fix.
 * @param {import("../core/records.js").Concern} problem
 */
export function acknowledging({ id, level, title, acknowledged }) {
  if (!mayChange()) return null;
  if (!acknowledged) {
    return level === "warning" && fold("acknowledge", `ack ${id}`, "This is deliberate", keptForm);
  }
  const end = () => runNow({ title, verb: "End", words: ["problem", "unack", id] });
  return make("div.help", make("button", { click: end }, "End acknowledgement…"));

  function keptForm() {
    if (!forms.has(id)) forms.set(id, form());
    return forms.get(id);
  }

  function form() {
    const reason = make("input", { name: "reason", required: true });
    const options = Object.entries(DURATIONS).map(([value, text]) =>
      make("option", { value }, text),
    );
    const duration = make("select", { name: "for" }, options);
    /** @param {SubmitEvent} event */
    function submit(event) {
      event.preventDefault();
      const words = ["problem", "ack", id, `--for=${duration.value}`, `--reason=${reason.value}`];
      runNow({ title, verb: "Acknowledge", words });
    }
    return make(
      "form.help",
      { submit },
      make("label", "Reason", reason),
      make("label", "For", duration),
      make("button", "Acknowledge…"),
    );
  }
}
