// The overview's resources as a list: one entry per resource, filtered, grouped and sorted. No DOM here.

/** @import { Item, Level, Overview } from "../core/records.js" */
/** @typedef {Item & {node: string}} Copy `node` is empty if it runs nowhere. */
/** @typedef {{name: string, agent: string, parent: string, level: Level, fail_count: number, copies: Copy[]}} Entry */
/** @typedef {{q: string, state: string, node: string, agent: string}} Filter */

/** @type {Level[]} The worst first. */
const LEVELS = ["broken", "busy", "warning", "well", "off"];

/** @param {{level: Level}} thing */
export const isTroubled = ({ level }) => LEVELS.indexOf(level) < LEVELS.indexOf("well");

/** @param {{level: Level}[]} things */
export const worst = (things) =>
  LEVELS.find((level) => things.some((each) => each.level === level)) ?? "well";

/**
 * Return a sorted copy. Things of one level keep their order.
 * @template {{level: Level}} T
 * @param {T[]} things
 */
export const worstFirst = (things) =>
  LEVELS.flatMap((level) => things.filter((each) => each.level === level));

/** @type {Record<string, {label: string, test: (copy: Copy) => boolean}>} */
export const STATES = {
  problem: { label: "Needs attention", test: (copy) => isTroubled(copy) || copy.fail_count > 0 },
  running: { label: "Running", test: (copy) => Boolean(copy.node) && copy.level !== "broken" },
  stopped: { label: "Not running", test: (copy) => !copy.node },
  disabled: { label: "Disabled", test: (copy) => copy.level === "off" },
};

/**
 * @template T
 * @param {T[]} things
 * @param {(thing: T) => string} keyOf
 * @returns {T[][]} In the order in which the keys first appear.
 */
export function groupBy(things, keyOf) {
  const groups = new Map();
  for (const each of things) groups.get(keyOf(each))?.push(each) ?? groups.set(keyOf(each), [each]);
  return [...groups.values()];
}

/**
 * @param {Overview} overview
 * @returns {Copy[]}
 */
export function copiesOf({ columns, inactive }) {
  return [...columns, { name: "", items: inactive }].flatMap(({ name, items }) =>
    items.map((each) => ({ ...each, node: name })),
  );
}

/**
 * @param {Copy[]} copies
 * @returns {Entry[]}
 */
export function entriesOf(copies) {
  return groupBy(copies, (each) => each.name).map((own) => {
    const { name, agent, parent, fail_count } = own[0];
    return { name, agent, parent, fail_count, level: worst(own), copies: own };
  });
}

/**
 * Return a test for whether some texts contain every word of a search.
 * @param {string} search
 * @returns {(...texts: string[]) => boolean}
 */
export function matcher(search) {
  const words = search.toLowerCase().split(/\s+/);
  return (...texts) => {
    const all = texts.join(" ").toLowerCase();
    return words.every((word) => all.includes(word));
  };
}

/**
 * @param {Copy[]} copies
 * @param {Filter} filter
 */
export function filtered(copies, { q, state, node, agent }) {
  const matches = matcher(q);
  return copies.filter(
    (each) =>
      (!node || each.node === node) &&
      (!agent || each.agent === agent) &&
      (!Object.hasOwn(STATES, state) || STATES[state].test(each)) &&
      matches(each.name, each.parent, each.agent, each.state, each.node),
  );
}

const NAMES = new Intl.Collator("en", { numeric: true });

/**
 * Return the rows of the list, problems first and then by name. The members of a group share a row.
 * @param {Entry[]} entries
 * @param {string} search With one, each resource has its own row, and an exact match comes first.
 */
export function rowsOf(entries, search) {
  /** @param {Entry} entry */
  const keyOf = (entry) => (!search && entry.parent) || entry.name;
  const rows = groupBy(entries, keyOf).map((members) => ({
    name: keyOf(members[0]),
    level: worst(members),
    members,
  }));
  const sorted = worstFirst(rows.sort((one, other) => NAMES.compare(one.name, other.name)));
  const exact = sorted.filter((each) => each.name.toLowerCase() === search.toLowerCase());
  return [...new Set([...exact, ...sorted])];
}
