// Labelled form controls with help, a default and an error. fields.css has their style.

import { make } from "../core/dom.js";
import { MASK } from "./values.js";

/** @typedef {import("./values.js").Values} Values */
/** @typedef {string | [value: string, label: string]} Choice */
/** @typedef {HTMLInputElement | HTMLSelectElement} Control */

/**
 * @typedef {object} Field
 * @property {string} name Its key in the form's values.
 * @property {string} label
 * @property {string} [value] For a secret that is set, this is MASK.
 * @property {string} [help]
 * @property {string} [details] Longer help, which is folded.
 * @property {string} [default] What applies while the field is empty.
 * @property {Choice[]} [choices] The only allowed values.
 * @property {string[]} [suggestions] Values that are offered while the user types.
 * @property {boolean} [isRequired]
 * @property {boolean} [isCheckedLater] `checkRequired` leaves it to the server, which can be forced.
 * @property {boolean} [isPairName] It becomes the NAME of NAME=VALUE, so it cannot contain `=`.
 * @property {boolean} [isSecret]
 * @property {boolean} [isCheckbox] Its value is "true" or "".
 * @property {string} [option] The server's name for it in reports, if that is not `name`.
 */

/**
 * @typedef {object} Report
 * @property {string} message
 * @property {string} [severity]
 * @property {string} [code]
 * @property {[string, string][]} [facts]
 */

let idCount = 0;
const newId = () => `field-${++idCount}`;

/**
 * Return a labelled control.
 * @param {Field} spec
 */
export function field(spec) {
  const id = newId();
  const control = controlFor(spec);
  control.id = id;
  control.name = spec.name;
  const isHidden = control.type === "password" && Boolean(spec.value);
  control.ariaRequired = String(Boolean(spec.isRequired) && !isHidden);
  control.required = control.ariaRequired === "true" && !spec.isCheckedLater;
  control.toggleAttribute("data-pair-name", Boolean(spec.isPairName));
  control.dataset.option = spec.option ?? spec.name;
  control.setAttribute("aria-describedby", `${id}-error ${id}-help`);
  const isAnswered = spec.choices && spec.value;
  const mark =
    spec.isRequired && !isAnswered && make("small", { "aria-hidden": "true" }, " required");
  const label = make("label", { for: id }, spec.label, mark);
  const error = make("p.field-error", { id: `${id}-error` });
  control.addEventListener("input", () => {
    control.ariaInvalid = "false";
    error.replaceChildren();
  });
  const help = [isHidden && "A value is set. Leave this empty to keep it.", spec.help];
  return make(
    "div.field",
    spec.isCheckbox ? make("div.check", control, label) : [label, control],
    spec.suggestions && suggestionsFor(control, spec.suggestions),
    error,
    make("p.field-help", { id: `${id}-help` }, help.filter(Boolean).join(" ")),
    isHidden && !spec.isRequired && remover(control, spec.label),
    spec.details && make("details.field-help", make("summary", "More"), make("p", spec.details)),
  );
}

/**
 * @param {Field} spec
 * @returns {Control}
 */
function controlFor(spec) {
  if (spec.choices && spec.value !== MASK) return selectFor(spec, spec.choices);
  const input = document.createElement("input");
  input.autocomplete = "off";
  input.autocapitalize = "off";
  input.spellcheck = false;
  if (spec.isCheckbox) {
    input.type = "checkbox";
    input.checked = spec.value === "true";
  } else if (spec.isSecret || spec.value === MASK) {
    input.type = "password";
    input.autocomplete = "new-password";
    input.dataset.unchanged = spec.value ?? "";
  } else {
    input.value = spec.value ?? "";
    if (spec.default) input.placeholder = `Default: ${spec.default}`;
  }
  return input;
}

/**
 * Return a select that can also keep the present value, even if that is none of the choices.
 * @param {Field} spec
 * @param {Choice[]} choices
 */
function selectFor(spec, choices) {
  const select = document.createElement("select");
  const value = spec.value ?? "";
  const options = choices.map((one) =>
    typeof one === "string" ? new Option(one, one) : new Option(one[1], one[0]),
  );
  const has = (/** @type {string} */ wanted) => options.some((one) => one.value === wanted);
  if (value && !has(value)) options.push(new Option(value, value));
  if (!has("") && !(spec.isRequired && value)) {
    const unset = spec.default ? `Default: ${spec.default}` : "Not set";
    options.unshift(new Option(spec.isRequired ? "Choose…" : unset, ""));
  }
  select.append(...options);
  select.value = value;
  return select;
}

/**
 * @param {Control} control
 * @param {string[]} suggestions
 */
function suggestionsFor(control, suggestions) {
  const id = `${control.id}-list`;
  control.setAttribute("list", id);
  return make(
    "datalist",
    { id },
    suggestions.map((value) => make("option", { value })),
  );
}

/**
 * Return the checkbox that unsets a secret, since an empty field keeps it.
 * @param {Control} control
 * @param {string} label
 */
function remover(control, label) {
  const box = document.createElement("input");
  box.type = "checkbox";
  const kept = control.dataset.unchanged;
  box.addEventListener("input", () => {
    control.value = "";
    control.disabled = box.checked;
    control.dataset.unchanged = box.checked ? "" : kept;
  });
  return make("label.check", box, `Remove ${label}`);
}

/**
 * Return the named controls, except those in a hidden part of the form.
 * @param {Element} form
 */
export function controlsOf(form) {
  const all = /** @type {Control[]} */ ([...form.querySelectorAll("input[name], select[name]")]);
  return all.filter((control) => !control.closest("[hidden]"));
}

/** @param {Element} form */
const visibleControlsOf = (form) => controlsOf(form).filter(({ type }) => type !== "hidden");

/**
 * Return what the form holds, by field name. A secret that was left alone is MASK.
 * @param {Element} form
 * @returns {Values}
 */
export function valuesOf(form) {
  return Object.fromEntries(
    controlsOf(form).map((control) => [control.name, currentValue(control)]),
  );
}

/** @param {Control} control */
function currentValue(control) {
  if (control.type === "checkbox") return control.matches(":checked") ? "true" : "";
  if (control.type === "password") return control.value || (control.dataset.unchanged ?? "");
  return control.dataset.chosen ?? control.value;
}

/**
 * Mark empty required fields and impossible names, focus the first, and say whether there are none.
 * @param {Element} form
 */
export function checkRequired(form) {
  const missing = controlsOf(form).filter((one) => one.required && !currentValue(one).trim());
  const errors = new Map(missing.map((one) => [one, "This field is required."]));
  for (const one of controlsOf(form)) {
    if (one.hasAttribute("data-pair-name") && one.value.includes("="))
      errors.set(one, "A name cannot contain '='.");
  }
  markErrors(form, errors);
  return errors.size === 0;
}

/**
 * Show reports beside the fields that they are about, and focus the first such field.
 * Earlier errors are cleared. Returns the reports that belong to no field.
 * @template {Report} T
 * @param {Element} form
 * @param {T[]} reports
 */
export function showErrors(form, reports) {
  const controls = visibleControlsOf(form);
  /** @type {Map<Control, string>} */
  const errors = new Map();
  const others = reports.filter((report) => {
    const subjects = subjectsOf(report, controls);
    for (const one of subjects)
      errors.set(one, `${errors.get(one) ?? ""} ${report.message}`.trim());
    return subjects.length === 0;
  });
  markErrors(form, errors);
  return others;
}

/**
 * Return the controls that a report names in its facts, or else whose value or name it quotes.
 * @param {Report} report
 * @param {Control[]} controls
 */
function subjectsOf({ facts = [], message }, controls) {
  const has = (/** @type {string} */ kind, /** @type {string | undefined} */ text) =>
    facts.some(([name, value]) => name === kind && value === text);
  const named = controls.filter((one) => has("option", one.dataset.option));
  const exact = named.filter((one) => has("value", one.value));
  if (named.length) return exact.length ? exact : named;
  const quoted = controls.filter((one) => one.value && message.includes(`'${one.value}'`));
  const byName = controls.filter((one) => message.includes(`'${one.dataset.option}'`));
  return [...quoted.filter((one) => byName.includes(one)), ...quoted, ...byName].slice(0, 1);
}

/**
 * Replace the errors beside the fields, and focus the first.
 * @param {Element} form
 * @param {Map<Control, string>} errors
 */
export function markErrors(form, errors) {
  const controls = visibleControlsOf(form);
  for (const control of controls) {
    control.setAttribute("aria-invalid", String(errors.has(control)));
    form.querySelector(`#${control.id}-error`)?.replaceChildren(errors.get(control) ?? "");
    if (errors.has(control)) control.closest("details")?.setAttribute("open", "");
  }
  controls.find((control) => errors.has(control))?.focus();
}
