// `#`: whether all is well, the problems, the services, and what else runs where.
// It stays short however large the cluster is.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { sign, table } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { groupBy, isTroubled, worstFirst } from "./catalog.js";
import { followClusters } from "./clusters.js";
import { concern, concernLine, verdict } from "./concern.js";
import { missingNodes, missingNotice, onHistory } from "./history.js";
import { firstSteps } from "./links.js";
import { counted, failures, incidentRow, nameLink, shortList } from "./lists.js";
import { roleOf, servicesOn } from "./nodes.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Column, Item, ServiceRow } from "../core/records.js" */

const CONCERNS_SHOWN = 5;
const INCIDENTS_SHOWN = 5;
const SERVICES_SHOWN = 12;
const NODES_SHOWN = 6;
const NODE_SERVICES_SHOWN = 6;
const SMALL_CLUSTER_MAX = 24; // With more resources, only those with a problem are named.
const ITEMS_SHOWN = 3;

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const top = make("div", { id: "verdict", role: "status" });
  const [problems, services, nodes, stopped, past, others] = [
    ["concerns", "Problems and warnings"],
    ["services", "Services"],
    ["nodes", "Nodes"],
    ["inactive", "Not running"],
    ["happenings", "Recent history"],
    ["others", "All clusters"],
  ].map(([id, label]) => make("section", { id, "aria-label": label }));
  const sections = [problems, services, nodes, stopped, past, others];
  place.append(make("div", { id: "picture" }, top, sections));

  onOverview((overview) => {
    const { level, headline, facts, concerns: all, columns } = overview;
    const { services: rows = [], failover_warnings: warnings = [], caveats = [] } = overview;
    const inactive = unfolded(overview.inactive);
    const concerns = all.filter((each) => !each.root);
    const first = concerns[0]?.title && !concerns[0].acknowledged ? concerns[0] : null;
    const count = columns.reduce((sum, each) => sum + unfolded(each.items).length, inactive.length);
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
    show(services, rows.length > 0 && [rows, warnings, caveats], () =>
      serviceTable(rows, warnings, caveats),
    );
    show(nodes, columns.length > 0 && [columns, count, rows], () => [
      nodeCards(columns, rows, isLarge),
      count + rows.length === 0 && firstSteps(),
    ]);
    show(stopped, inactive.length > 0 && [inactive, isLarge], () => notRunning(inactive, isLarge));
  }, signal);
  onHistory(
    (all) =>
      show(past, all.length > 0 && [all.slice(0, INCIDENTS_SHOWN), missingNodes()], () => [
        title("Recent history", "#history", "All incidents"),
        missingNotice(),
        make("div.card.list", make("ul", all.slice(0, INCIDENTS_SHOWN).map(incidentRow))),
      ]),
    signal,
  );
  followClusters(others, signal);
}

/** @type {(text: string, href: string, label: string | false) => HTMLElement} */
const title = (text, href, label) =>
  make("div.spread", make("h2", text), label && make("a.quiet", { href }, label));

/** @param {Item[]} items */
const unfolded = (items) => items.filter((each) => !each.is_folded);

/** @type {(rows: ServiceRow[], warnings: string[], caveats: string[]) => Child} */
function serviceTable(rows, warnings, caveats) {
  const isCut = rows.length > SERVICES_SHOWN;
  const shown = isCut ? worstFirst(rows).slice(0, SERVICES_SHOWN) : rows;
  const heads = ["Service", "Address", "Node", "Check", "Can fail over to"];
  return [
    title("Services", "#services", isCut ? `All ${rows.length} services` : "Availability"),
    table("Services", heads, shown.map(serviceCells)),
    warnings.map((text) => make("p.standing.warning.footnote", sign("warning"), text)),
    caveats.map((text) => make("p.quiet.footnote", text)),
  ];
}

/** @type {(row: ServiceRow) => Child[]} */
function serviceCells({ name, level, state, addresses, nodes, check, failover }) {
  return [
    make("span.standing", sign(level), nameLink("services", name)),
    addresses.map((each) => make("p", each)),
    [nodes.join(", "), " ", state !== "running" && make(`span.badge.${level}`, state)],
    check,
    failover,
  ];
}

/** @type {(columns: Column[], rows: ServiceRow[], isLarge: boolean) => Child} */
function nodeCards(columns, rows, isLarge) {
  const isCut = columns.length > NODES_SHOWN;
  // Users of `service add` need not know Pacemaker's term.
  const stateOf = (/** @type {Column} */ { state }) =>
    rows.length > 0 && state === "unclean" ? "must be fenced" : state;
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
          make(`span.badge.${node.level}`, stateOf(node)),
        ),
      ),
      node.until_ms && make("p.until", "until ", moment(node.until_ms)),
      nodeContent(node, rows, isLarge),
    ),
  );
  return [
    title("Nodes", "#nodes", isCut && `All ${columns.length} nodes`),
    make("div.grid", cards),
  ];
}

/**
 * Services stand for their resources, and beside them a healthy fence device is no news.
 * @type {(node: Column, rows: ServiceRow[], isLarge: boolean) => Child}
 */
function nodeContent({ name, items }, rows, isLarge) {
  const hasServices = rows.length > 0;
  const own = [...worstFirst(servicesOn(name, rows)), ...rows.filter((x) => x.failover === name)];
  const troubled = worstFirst(items.filter(isTroubled));
  const isNews = (/** @type {Item} */ each) =>
    !(hasServices && each.agent.startsWith("fence_")) || isTroubled(each);
  const shown = isLarge ? troubled.slice(0, ITEMS_SHOWN) : unfolded(items).filter(isNews);
  const lines = [
    ...own.slice(0, NODE_SERVICES_SHOWN).map((row) => serviceItem(row, name)),
    ...(isLarge ? shown.map(item) : grouped(shown)),
  ];
  const hidden = own.length - NODE_SERVICES_SHOWN;
  return [
    lines.length > 0
      ? make("ul", lines)
      : (items.length === 0 || !isLarge) &&
        make("p.empty", hasServices ? "No services" : "No resources"),
    hidden > 0 && make("a.more", { href: "#services" }, counted(hidden, "more service")),
    shown.length < items.length &&
      make(
        "a.more",
        { href: linkTo("resources", "", { node: name }) },
        hasServices ? "All resources" : counted(items.length, "resource"),
        troubled.length > 0 && `, ${troubled.length} with a problem`,
      ),
  ];
}

/** @type {(row: ServiceRow, node: string) => HTMLElement} */
function serviceItem({ name, level, state, addresses, nodes }, node) {
  const isHere = nodes.includes(node);
  const tone = isHere ? level : "off";
  return make(
    "li",
    make(
      `a.item.${tone}`,
      { href: linkTo("services", name), "data-service": name },
      sign(tone),
      make("span.name", name, " ", isHere && make("small", addresses.join(", "))),
      make("span.state", isHere ? state : "can take over"),
    ),
  );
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
    members[0].parent && !members.every((each) => each.label)
      ? make(
          "li.group",
          make("p.parent", nameLink("resource", members[0].parent)),
          make("ul", members.map(item)),
        )
      : members.map(item),
  );
}

/** @param {Item} each */
function item({ name, label, state, level, agent, fail_count: count }) {
  return make(
    "li",
    make(
      `a.item.${level}`,
      { href: linkTo("resource", name), "data-name": name },
      sign(level),
      make("span.name", label || name, " ", make("small", agent, failures(count))),
      make("span.state", state),
    ),
  );
}
