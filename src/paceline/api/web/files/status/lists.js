// Lists of resources and incidents, for several views.

import { make } from "../core/dom.js";
import { fold, sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { visit } from "../core/visit.js";
import { groupBy } from "./catalog.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Happening, Level } from "../core/records.js" */
/** @import { Entry } from "./catalog.js" */

const INFINITY = 1000000;
const NODES_NAMED_MAX = 3;
const MORE = 100;

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** @type {(kind: string, name: string) => HTMLElement} */
export const nameLink = (kind, name) => make("a", { href: linkTo(kind, name) }, name);

/** @param {number} count */
export const failures = (count) =>
  count > 0 && (count < INFINITY ? ` · failed ${count}×` : " · failed");

/**
 * Return a list of which only the first `count` things are drawn, until the user asks for more.
 * @template T
 * @param {string} key Unique within the view.
 * @param {T[]} things
 * @param {number} count
 * @param {(thing: T) => HTMLElement} draw Returns an <li>.
 */
export function shortList(key, things, count, draw) {
  const { opened } = visit();
  const list = make("ul", things.slice(0, count).map(draw));
  const more = make("button.plain.more", { "data-key": key, click });
  const step = () => `${key} ${list.children.length}`;
  function extend() {
    while (opened.has(step()) && list.children.length < things.length) {
      list.append(...things.slice(list.children.length, list.children.length + MORE).map(draw));
    }
    const left = things.length - list.children.length;
    more.hidden = left === 0;
    more.textContent = left > MORE ? `Show ${MORE} more of ${left}` : `Show ${left} more`;
  }
  function click() {
    const first = list.children.length;
    opened.add(step());
    extend();
    /** @type {HTMLElement | null} */ (list.children[first].querySelector("a, summary"))?.focus();
  }
  extend();
  return make("div.card.list", list, more);
}

/**
 * Return "started on a, b", for each state that the copies have.
 * @param {Entry["copies"]} copies
 * @returns {Child}
 */
function whereabouts(copies) {
  return groupBy(copies, (each) => each.state).map((same, at) => {
    const nodes = [...new Set(same.map((each) => each.node).filter(Boolean))];
    const named =
      nodes.length > NODES_NAMED_MAX
        ? counted(nodes.length, "node")
        : nodes.map((each, index) => [index > 0 && ", ", nameLink("node", each)]);
    return [
      at > 0 && "; ",
      make(`span.state.${same[0].level}`, same[0].state),
      nodes.length > 0 && [" on ", named],
    ];
  });
}

/** @param {Entry} entry */
export function resourceRow({ name, agent, parent, level, fail_count: count, copies }) {
  return make(
    "li.row",
    { "data-name": name },
    sign(level),
    make(
      "span.name",
      nameLink("resource", name),
      " ",
      make("small", agent, parent && [" in ", nameLink("resource", parent)], failures(count)),
    ),
    make("span.where", whereabouts(copies)),
  );
}

/**
 * Return the row of a resource, or the folded rows of a group.
 * @param {{name: string, level: Level, members: Entry[]}} row
 */
export function resourceOrGroup({ name, level, members }) {
  if (members.length === 1) return resourceRow(members[0]);
  const states = groupBy(members, (each) => each.copies[0].state).map((same, at) => [
    at > 0 && ", ",
    make(`span.state.${same[0].level}`, `${same.length} ${same[0].copies[0].state}`),
  ]);
  const nodes = [
    ...new Set(members.flatMap((each) => each.copies.map((copy) => copy.node)).filter(Boolean)),
  ];
  const summary = make(
    "span.row",
    sign(level),
    make("span.name", name, " ", make("small", counted(members.length, "resource"))),
    make(
      "span.where",
      states,
      nodes.length > 0 && ` on ${nodes.length > 1 ? counted(nodes.length, "node") : nodes[0]}`,
    ),
  );
  return make(
    "li",
    { "data-name": name },
    fold("members", `group ${name}`, summary, () => make("ul", members.map(resourceRow))),
  );
}

/** @param {Happening} each */
export function incidentRow(each) {
  return make(
    "li",
    make(
      "a.happening",
      { href: linkTo("episode", each.name) },
      sign(each.level),
      make(
        "span",
        make("span.quiet", moment(each.time_ms)),
        make("span.what", each.what),
        each.outcome && make("span.why", each.outcome),
      ),
    ),
  );
}
