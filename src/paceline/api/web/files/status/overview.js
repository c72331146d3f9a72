// `#`: whether all is well, the problems, and what runs where. It stays short however large the cluster is.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { groupBy, isTroubled, worstFirst } from "./catalog.js";
import { followClusters } from "./clusters.js";
import { concern, concernLine, verdict } from "./concern.js";
import { onHistory } from "./history.js";
import { firstSteps } from "./links.js";
import { counted, failures, incidentRow, nameLink, shortList } from "./lists.js";
import { roleOf } from "./nodes.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Column, Item } from "../core/records.js" */

const CONCERNS_SHOWN = 5;
const INCIDENTS_SHOWN = 5;
const NODES_SHOWN = 6;
const SMALL_CLUSTER_MAX = 24; // With more resources, only those with a problem are named.
const ITEMS_SHOWN = 3;

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const top = make("div", { id: "verdict", role: "status" });
  const [problems, services, nodes, stopped, past, others] = [
    ["concerns", "Problems and warnings"],
    ["failovers", "Failover"],
    ["nodes", "Nodes"],
    ["inactive", "Not running"],
    ["happenings", "Recent history"],
    ["others", "All clusters"],
  ].map(([id, label]) => make("section", { id, "aria-label": label }));
  const sections = [problems, services, nodes, stopped, past, others];
  place.append(make("div", { id: "picture" }, top, sections));

  onOverview(({ level, headline, facts, concerns: all, columns, inactive, failovers = [] }) => {
    const concerns = all.filter((each) => !each.root);
    const first = concerns[0]?.title && !concerns[0].acknowledged ? concerns[0] : null;
    const count = columns.reduce((sum, each) => sum + each.items.length, inactive.length);
    const isLarge = count > SMALL_CLUSTER_MAX;
    show(top, { level, headline, facts, first }, verdict);
    // Of many problems, only the worst is shown in full.
    show(problems, concerns.length > 0 && concerns, () =>
      shortList("concerns", concerns, CONCERNS_SHOWN, (each) =>
        each === concerns[0] || concerns.length <= CONCERNS_SHOWN
          ? concern(each, each === first)
          : concernLine(each),
      ),
    );
    show(services, failovers.length > 0 && failovers, () => [
      title("Failover", "#services", "All services"),
      make(
        "div.card.padded",
        worstFirst(failovers.map((each) => ({ ...each, name: each.service })))
          .slice(0, CONCERNS_SHOWN)
          .map(({ name, level, text, caveat }) => [
            make(
              `p.standing.${level}`,
              sign(level),
              make("a", { href: linkTo("services", name) }, text),
            ),
            caveat && make("p.why", caveat),
          ]),
      ),
    ]);
    show(nodes, columns.length > 0 && [columns, count], () => [
      nodeCards(columns, isLarge),
      count === 0 && firstSteps(),
    ]);
    show(stopped, inactive.length > 0 && [inactive, isLarge], () => notRunning(inactive, isLarge));
  }, signal);
  onHistory(
    (all) =>
      show(past, all.length > 0 && all.slice(0, INCIDENTS_SHOWN), (newest) => [
        title("Recent history", "#history", "All incidents"),
        make("div.card.list", make("ul", newest.map(incidentRow))),
      ]),
    signal,
  );
  followClusters(others, signal);
}

/** @type {(text: string, href: string, label: string | false) => HTMLElement} */
const title = (text, href, label) =>
  make("div.spread", make("h2", text), label && make("a.quiet", { href }, label));

/** @type {(columns: Column[], isLarge: boolean) => Child} */
function nodeCards(columns, isLarge) {
  const isCut = columns.length > NODES_SHOWN;
  const cards = (isCut ? worstFirst(columns).slice(0, NODES_SHOWN) : columns).map((node) =>
    make(
      `article.card.node.${node.level}`,
      { "aria-label": node.name },
      make(
        "h3",
        make(
          "a.head",
          { href: linkTo("node", node.name) },
          make("span.name", node.name, " ", make("small", roleOf(node))),
          make(`span.badge.${node.level}`, node.state),
        ),
      ),
      node.until_ms && make("p.until", "until ", moment(node.until_ms)),
      nodeContent(node, isLarge),
    ),
  );
  return [
    title("Nodes", "#nodes", isCut && `All ${columns.length} nodes`),
    make("div.grid", cards),
  ];
}

/** @type {(node: Column, isLarge: boolean) => Child} */
function nodeContent({ name, items }, isLarge) {
  if (items.length === 0) return make("p.empty", "No resources");
  if (!isLarge) return make("ul", grouped(items));
  const troubled = worstFirst(items.filter(isTroubled));
  return [
    troubled.length > 0 && make("ul", troubled.slice(0, ITEMS_SHOWN).map(item)),
    make(
      "a.more",
      { href: linkTo("resources", "", { node: name }) },
      counted(items.length, "resource"),
      troubled.length > 0 && `, ${troubled.length} with a problem`,
    ),
  ];
}

/** @type {(items: Item[], isLarge: boolean) => Child} */
function notRunning(items, isLarge) {
  const isCut = isLarge && items.length > ITEMS_SHOWN;
  return [
    title(
      "Not running",
      linkTo("resources", "", { state: "stopped" }),
      isCut && `All ${items.length} resources`,
    ),
    make(
      "ul.loose",
      isCut ? worstFirst(items).slice(0, ITEMS_SHOWN).map(item) : grouped(worstFirst(items)),
    ),
  ];
}

/** @param {Item[]} items */
function grouped(items) {
  return groupBy(items, (each) => each.parent || each.name).map((members) =>
    members[0].parent
      ? make(
          "li.group",
          make("p.parent", nameLink("resource", members[0].parent)),
          make("ul", members.map(item)),
        )
      : members.map(item),
  );
}

/** @param {Item} each */
function item({ name, state, level, agent, fail_count: count }) {
  return make(
    "li",
    make(
      `a.item.${level}`,
      { href: linkTo("resource", name), "data-name": name },
      sign(level),
      make("span.name", name, " ", make("small", agent, failures(count))),
      make("span.state", state),
    ),
  );
}
