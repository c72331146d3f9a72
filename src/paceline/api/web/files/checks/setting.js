// A small folded form that adds one setting, or its removal, to the pending changes.

import { stage } from "../change/pending.js";
import { make, show } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { failure } from "../core/parts.js";
import { checkRequired, field, showErrors, valuesOf } from "../edit/fields.js";

/**
 * @param {object} spec
 * @param {string} spec.title
 * @param {import("../edit/fields.js").Field[]} spec.fields
 * @param {(values: import("../edit/values.js").Values) => string[]} spec.set
 * @param {string[] | null} spec.remove null if there is nothing to remove.
 */
export function setting({ title, fields, set, remove }) {
  const outcome = make("div", { role: "status" });
  const removal = remove && make("button", { type: "button", click: () => add(remove) }, "Remove");
  const controls = make("div.toolbar", make("button.primary", "Save"), removal);
  const form = make(
    "form.card.padded.setting",
    { novalidate: true, submit },
    fields.map(field),
    controls,
    outcome,
  );

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    if (checkRequired(form)) add(set(valuesOf(form)));
  }

  /** @param {string[]} words */
  async function add(words) {
    const { is_ok, reports } = await stage({ title, commands: [words] });
    const errors = showErrors(
      form,
      reports.filter((each) => each.severity === "error"),
    );
    const lines = errors.map((each) => each.message);
    show(outcome, [is_ok, lines], () =>
      is_ok ? "Added to the pending edits." : lines.length > 0 && failure(lines),
    );
  }
  return mayChange() && make("details.aside", make("summary", title), make("div", form));
}
