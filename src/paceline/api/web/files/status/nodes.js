// `#nodes`: all nodes, problems first.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { heading, sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { isTroubled, worstFirst } from "./catalog.js";
import { nodesLinks } from "./links.js";
import { counted, nameLink, shortList } from "./lists.js";

/** @import { Column } from "../core/records.js" */

const ROWS_SHOWN = 32;

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const list = make("div");
  place.append(heading("Nodes", nodesLinks()), list);
  onOverview(
    ({ columns, headline }) =>
      show(list, { columns, headline }, () =>
        columns.length > 0
          ? shortList("nodes", worstFirst(columns), ROWS_SHOWN, nodeRow)
          : make("p.card.empty", headline),
      ),
    signal,
  );
}

/** @param {Column} node */
export const roleOf = (node) =>
  node.is_coordinator ? "coordinator" : node.kind !== "member" && node.kind;

/** @param {Column} node */
export function nodeRow(node) {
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
      make(
        "a",
        { href: linkTo("resources", "", { node: node.name }) },
        counted(node.items.length, "resource"),
      ),
      troubled > 0 && `, ${troubled} with a problem`,
    ),
  );
}
