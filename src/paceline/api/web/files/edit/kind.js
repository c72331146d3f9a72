// How a kind of configuration element describes its list and its form, and the shared parts.
// The kinds are plain data and functions. form.js and configure.js draw them.

import { pairsIn } from "./records.js";
import { assignments, othersOf } from "./values.js";

/** @typedef {import("./fields.js").Field} Field */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./records.js").PairSet} PairSet */
/** @typedef {import("./records.js").Parameter} Parameter */
/** @typedef {import("./values.js").Command} Command */
/** @typedef {import("./values.js").Values} Values */

/**
 * Some of the `choices`, in the order that the user gives them if `isOrdered`.
 * @typedef {{name: string, label: string, help?: string, isRequired?: boolean,
 *   isOrdered?: boolean, chosen: string[], choices: string[]}} List
 */

/**
 * Rows that the user adds and removes. A row keeps those of its values that have no column.
 * A row with a value `fixed` shows that text instead of fields, and can only be removed.
 * @typedef {{name: string, noun: string, columns: Field[], rows: Values[]}} Table
 */

/** @typedef {(Field | List | Table) & {when?: (values: Values) => boolean}} Part */
/** @typedef {{title: string, help?: string, isFolded?: boolean, parts: Part[]}} Section */

/** @typedef {{label: string, command: Command}} Removal A button beside the form. */

/**
 * @typedef {object} Form
 * @property {string} [intro]
 * @property {string} [details] A longer introduction, which is folded.
 * @property {Section[]} sections
 * @property {(values: Values, before: Values) => Command[]} commands `before` are the values that
 *   the form had when it was opened.
 * @property {(values: Values) => string} [subject] Names a new element in the list of changes.
 * @property {Removal[]} [removals]
 */

/**
 * A row of a list. `test` is a command that tries the element out.
 * @typedef {{id: string, name?: string, type: string, text: string, test?: Command}} Item
 */

/**
 * @typedef {object} Kind
 * @property {string} noun
 * @property {(configuration: Configuration) => Item[]} [list]
 * @property {(configuration: Configuration, query: URLSearchParams) => Form | Promise<Form>} [create]
 * @property {(configuration: Configuration, id: string) => Form | Promise<Form>} [edit] It is called
 *   only for an id that `list` returns.
 */

export const BOOLEAN = ["true", "false"];

/** @type {Record<string, string>} */
const TYPE_HINTS = {
  duration: "A duration, such as 90s or 10min.",
  integer: "A whole number.",
  score: "A whole number or INFINITY.",
  second: "In seconds.",
  time: "A duration, such as 90s or 10min.",
};

/**
 * Return the element with this id, which is known to exist.
 * @template {{id: string}} T
 * @param {T[]} elements
 * @param {string} id
 */
export const byId = (elements, id) => elements.filter((one) => one.id === id)[0];

/**
 * Return the pairs of sets as one line.
 * @param {PairSet[]} sets
 */
export const pairsText = (sets) => sets.flatMap((set) => assignments(pairsIn(set))).join(" ");

/**
 * Return the field for the id of a new element.
 * @param {string} example
 * @returns {Field}
 */
export const nameField = (example) => ({
  name: "id",
  label: "Name",
  isRequired: true,
  help: `Letters, digits, dots, dashes and underscores, such as ${example}.`,
});

/**
 * @param {string} group
 * @param {Parameter} parameter
 * @param {string | undefined} value
 * @returns {Field}
 */
export function parameterField(group, parameter, value) {
  const [short, long] = [parameter.shortdesc, parameter.longdesc ?? ""].map(oneLine);
  const successors = parameter.deprecated_by?.join(" or ");
  const help = [
    parameter.is_deprecated && (successors ? `Deprecated: use ${successors}.` : "Deprecated."),
    (short || long).replace(/[^.?]$/, "$&."),
    TYPE_HINTS[parameter.type ?? ""],
  ];
  const listed = parameter.choices?.length ? parameter.choices : undefined;
  const choices = parameter.type === "boolean" ? BOOLEAN : listed;
  return {
    name: `${group}/${parameter.name}`,
    option: parameter.name,
    label: parameter.name,
    value,
    choices,
    help: help.filter(Boolean).join(" "),
    details: short && long.length > short.length + 1 ? paragraphs(parameter.longdesc) : "",
    default: parameter.default ?? "",
    isRequired: parameter.is_required,
    isCheckedLater: group === "parameter",
    isSecret: parameter.is_secret && !choices,
  };
}

/** @param {string} text */
const oneLine = (text) => text.trim().replace(/\s+/g, " ");

/**
 * Return an agent's text without the line breaks inside its paragraphs.
 * @param {string} text
 */
export const paragraphs = (text = "") =>
  text
    .split(/\n\s*\n/)
    .map(oneLine)
    .join("\n\n")
    .trim();

/**
 * Return the table for pairs that have no field of their own.
 * @param {string} group
 * @param {string} noun
 * @param {Values} pairs
 * @param {Parameter[]} known Those that have a field.
 * @returns {Table}
 */
export function pairsTable(group, noun, pairs, known = []) {
  const others = Object.entries(pairs).filter(([name]) => !known.some((one) => one.name === name));
  return {
    name: othersOf(group),
    noun,
    columns: [
      { name: "name", label: "Name", isRequired: true, isPairName: true },
      { name: "value", label: "Value" },
    ],
    rows: others.map(([name, value]) => ({ name, value })),
  };
}

/**
 * Return the sections for parameters: required and common ones first, and the others folded.
 * A parameter that is set is never folded, and a deprecated one is shown only if it is set.
 * @param {string} group
 * @param {string} noun
 * @param {Parameter[]} parameters
 * @param {Values} pairs
 * @param {(parameter: Parameter) => boolean} isCommon
 * @returns {Section[]}
 */
export function parameterSections(group, noun, parameters, pairs, isCommon) {
  const isSet = (/** @type {Parameter} */ one) => Object.hasOwn(pairs, one.name);
  const isReplaced = (/** @type {Parameter} */ one) =>
    parameters.some((old) => isSet(old) && old.deprecated_by?.includes(one.name));
  const shown = [...new Map(parameters.map((one) => [one.name, one])).values()]
    .filter((one) => isSet(one) || !one.is_deprecated)
    .map((one) => ({
      ...one,
      is_required: one.is_required && !one.is_deprecated && !isReplaced(one),
    }));
  const required = shown.filter((one) => one.is_required);
  const common = shown.filter((one) => !one.is_required && (isSet(one) || isCommon(one)));
  const rest = shown.filter((one) => !required.includes(one) && !common.includes(one));
  const fields = (/** @type {Parameter[]} */ some) =>
    some.map((one) => parameterField(group, one, isSet(one) ? pairs[one.name] : ""));
  const plural = noun.replace(/y$/, "ie").concat("s");
  const others = pairsTable(group, noun, pairs, shown);
  const first = fields([...required, ...common]);
  const title = plural[0].toUpperCase() + plural.slice(1);
  return [
    { title, parts: first },
    {
      title: first.length ? `More ${plural}` : title,
      isFolded: !others.rows.length,
      parts: [...fields(rest), others],
    },
  ];
}

/**
 * Return the sections for the meta attributes of an element.
 * @param {Parameter[]} known
 * @param {PairSet[]} sets
 * @param {string[]} common The names of those that are not folded.
 */
export function metaSections(known, sets, common = []) {
  const isCommon = (/** @type {Parameter} */ one) => common.includes(one.name);
  return parameterSections("meta", "meta attribute", known, pairsIn(sets[0]), isCommon);
}

/**
 * Return a notice if an element has values that its form cannot show.
 * @param {PairSet[][]} kinds The element's sets of each kind.
 */
export function rulesNotice(...kinds) {
  const hasMore = kinds.some((sets) => sets.length > 1 || sets[0]?.rule);
  return hasMore
    ? "Some values depend on rules, or are in several sets. This form shows the first set; `pcs config` shows all."
    : "";
}
