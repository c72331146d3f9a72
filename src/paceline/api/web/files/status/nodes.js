// `#nodes`: all nodes, problems first.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { heading, sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { isTroubled, worstFirst } from "./catalog.js";
import { nodesLinks } from "./links.js";
import { counted, nameLink, shortList } from "./lists.js";

/** @import { Column, ServiceRow } from "../core/records.js" */

const ROWS_SHOWN = 32;
const SERVICES_NAMED_MAX = 3;

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const list = make("div");
  place.append(heading("Nodes", nodesLinks()), list);
  onOverview(
    ({ columns, headline, services = [] }) =>
      show(list, { columns, headline, services }, () =>
        columns.length > 0
          ? shortList("nodes", worstFirst(columns), ROWS_SHOWN, (x) => nodeRow(x, services))
          : make("p.card.empty", headline),
      ),
    signal,
  );
}

/** @param {Column} node */
export const roleOf = (node) =>
  node.is_coordinator ? "coordinator" : node.kind !== "member" && node.kind;

/** @type {(node: string, rows: ServiceRow[]) => ServiceRow[]} */
export const servicesOn = (node, rows) => rows.filter((each) => each.nodes.includes(node));

/** @type {(node: Column, rows: ServiceRow[]) => HTMLElement} */
export function nodeRow(node, rows) {
  const names = servicesOn(node.name, rows).map((each) => each.name);
  const troubled = node.items.filter(isTroubled).length;
  return make(
    "li.row",
    { "data-name": node.name },
    sign(node.level),
    make("span.name", nameLink("node", node.name), " ", make("small", roleOf(node) || "node")),
    make(
      "span.where",
      make(`span.state.${node.level}`, node.state),
      node.until_ms && [" until ", moment(node.until_ms)],
      " · ",
      names.length > 0 && [
        names.length > SERVICES_NAMED_MAX ? counted(names.length, "service") : names.join(", "),
        " · ",
      ],
      make(
        "a",
        { href: linkTo("resources", "", { node: node.name }) },
        counted(node.items.length, "resource"),
      ),
      troubled > 0 && `, ${troubled} with a problem`,
    ),
  );
}
