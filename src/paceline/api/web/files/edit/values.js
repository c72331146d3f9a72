// A form's values, and the command arguments made from them. Nothing here touches the DOM.

/**
 * All values are text, and "" is not set. A name such as `meta/priority` belongs to the group
 * `meta`, and `op/2/timeout` to row 2 of the table `op`. A list of ids is separated by spaces.
 * @typedef {Record<string, string>} Values
 */

/**
 * A command without `pcs`. Options are marked, so that a user's text never becomes one.
 * @typedef {(string | {option: string})[]} Command
 */

/** What the server sends in place of a secret. */
export const MASK = "********";

const TAKES_FORCE =
  /^(constraint|property|node attribute|alert recipient (add|update)|(resource|stonith) (create|update|meta|delete|clone|promotable|(op|level) add|(op )?defaults (update|set create))) /;

/**
 * Return the values whose names begin with `group/`, without that prefix.
 * @param {Values} values
 * @param {string} group
 * @returns {Values}
 */
function groupOf(values, group) {
  const inside = Object.entries(values).filter(([name]) => name.startsWith(`${group}/`));
  return Object.fromEntries(inside.map(([name, value]) => [name.slice(group.length + 1), value]));
}

/**
 * Return the rows of a table.
 * @param {Values} values
 * @param {string} table
 */
export function rowsOf(values, table) {
  const cells = groupOf(values, table);
  const numbers = new Set(Object.keys(cells).map((name) => name.split("/")[0]));
  return [...numbers].map((number) => groupOf(cells, number));
}

/**
 * Return the name of the table that holds those pairs of a group that have no field of their own.
 * @param {string} group
 */
export const othersOf = (group) => `other-${group}`;

/**
 * Return the pairs of a group that have a value.
 * @param {Values} values
 * @param {string} group
 * @returns {Values}
 */
export function pairsOf(values, group) {
  const others = rowsOf(values, othersOf(group)).map((row) => [row.name, row.value]);
  const all = [...Object.entries(groupOf(values, group)), ...others];
  return Object.fromEntries(all.filter(([name, value]) => name && value));
}

/** Compares ids for sorting: `web2` comes before `web10`. */
export const byName = new Intl.Collator("en", { numeric: true }).compare;

/** @param {string} list */
export const idsOf = (list) => list.split(" ").filter(Boolean);

/**
 * Return `name=value` for each pair that has a value.
 * @param {Record<string, string | undefined>} pairs
 */
export function assignments(pairs) {
  return Object.entries(pairs).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []));
}

/**
 * Return `name=value` for each pair of a group that has changed, and `name=` for each that is gone.
 * @param {Values} values
 * @param {Values} before
 * @param {string} group
 */
export function changesOf(values, before, group) {
  const [now, old] = [values, before].map((each) => new Map(Object.entries(pairsOf(each, group))));
  const names = [...new Set([...now.keys(), ...old.keys()])];
  const changed = names.filter((name) => now.get(name) !== old.get(name));
  return changed.map((name) => `${name}=${now.get(name) ?? ""}`);
}

/**
 * Return the items that are only in the first list.
 * @template T
 * @param {T[]} items
 * @param {T[]} others
 */
export function without(items, others) {
  const known = new Set(others.map((one) => JSON.stringify(one)));
  return items.filter((one) => !known.has(JSON.stringify(one)));
}

/**
 * Return a keyword and its arguments, or nothing if there are no arguments.
 * @param {string} keyword
 * @param {string[]} words
 */
export const clause = (keyword, words) => (words.length ? [keyword, ...words] : []);

/**
 * Return a list with this one command, or with none if it has no arguments.
 * @param {string[]} start
 * @param {string[]} words
 * @returns {Command[]}
 */
export const ifAny = (start, words) => (words.length ? [[...start, ...words]] : []);

/**
 * Return the arguments of a command. `--` protects those that begin with a dash.
 * @param {Command} command
 * @param {boolean} isForced Add `--force`, if the command takes it.
 */
export function argumentsOf(command, isForced = false) {
  const words = command.filter((word) => typeof word === "string");
  const options = command.filter((word) => typeof word !== "string").map((one) => one.option);
  if (isForced && TAKES_FORCE.test(words.join(" "))) options.push("--force");
  // The command line also takes a typographic dash for a mistyped option.
  const at = words.findIndex((word) => /^[-\u2010-\u2015\u2212]/.test(word));
  if (at < 0) return [...words, ...options];
  return [...words.slice(0, at), ...options, "--", ...words.slice(at)];
}

/**
 * Return arguments as a line for a shell.
 * @param {string[]} words
 */
export function shellLine(words) {
  const quote = (/** @type {string} */ word) =>
    /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`;
  return ["pcs", ...words.map(quote)].join(" ");
}
