// The first look: an `Overview` of display/overview/records.py, laid out. Nothing is judged here.

import { offerButton } from "./action.js";
import { pageOf } from "./node.js";
import { byId, command, elapsed, linkTo, make, moment, opener, sentence, show, sign } from "./parts.js";

const CONCERNS_SHOWN = 5;
const HAPPENINGS_SHOWN = 6;
const UNFOLDED_MAX = 24; // With more resources, the search appears and the lists are folded.
const FOLDED_SHOWN = 6;
const RANKS = ["broken", "busy", "warning", "well", "off"];
const INFINITY = 1000000;

export function showOverview(overview) {
  const { level, headline, facts, concerns } = overview;
  const first = concerns[0]?.title && !concerns[0].acknowledged ? concerns[0] : null;
  byId("cluster").textContent = overview.cluster || "Paceline";
  show("verdict", { level, headline, facts, first }, verdict);
  show("concerns", concerns, (all) => {
    const opened = openKeys("concerns");
    return folded("concerns", all.map((each) => concern(each, each === first, opened)), CONCERNS_SHOWN);
  });
  showResources(overview);
}

/** Show what runs where, narrowed to the names, agents and states that contain the search text. */
export function showResources({ columns, inactive }) {
  const wanted = byId("search").value.trim().toLowerCase();
  const has = (...texts) => texts.some((text) => text.toLowerCase().includes(wanted));
  const matching = (items) => items.filter((each) => has(each.name, each.parent, each.agent, each.state));
  const isLarge = columns.reduce((sum, each) => sum + each.items.length, inactive.length) > UNFOLDED_MAX;
  const isFolded = isLarge && !wanted;
  const nodes = columns
    .map((each) => (has(each.name) ? each : { ...each, items: matching(each.items) }))
    .filter((each) => has(each.name) || each.items.length > 0);
  const stopped = matching(inactive);
  byId("finder").hidden = !isLarge && !wanted;
  show("nodes", [nodes, isFolded, wanted], () => {
    const opened = openKeys("nodes");
    if (wanted && nodes.length + stopped.length === 0) return make("p.empty", "Nothing matches the search.");
    return titled("Nodes", nodes, make("div.grid", nodes.map((each) => column(each, isFolded, opened))));
  });
  show("inactive", [stopped, isFolded], () =>
    titled("Not running", stopped, listed("ul.loose", "", stopped, isFolded, openKeys("inactive"))));
}

/** Scroll to a problem, and unfold what hides it. Return whether it is there. */
export function revealProblem(id) {
  const found = document.querySelector(`[data-problem="${CSS.escape(id)}"]`);
  for (let fold = found?.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
  found?.scrollIntoView({ block: "center" });
  found?.focus({ preventScroll: true });
  return Boolean(found);
}

const openKeys = (id) => new Set([...byId(id).querySelectorAll("details[open]")].map((each) => each.dataset.key));

/** Return a <details> that stays open when the view is drawn again. */
function fold(classes, key, opened, summary, ...content) {
  const state = { "data-key": key, ...(opened.has(key) && { open: "" }) };
  return make(`details.${classes}`, state, make("summary", summary), ...content);
}

/** Show the history of all members, and before it what this node has seen since. */
export function showHappenings(own, ofAll) {
  const isNewer = (each) => ofAll.every((one) => one.name !== each.name && one.time_ms < each.time_ms);
  show("happenings", [...own.filter(isNewer), ...ofAll], (all) =>
    titled("Recent history", all, folded("happenings", all.map(happening), HAPPENINGS_SHOWN)));
}

/** Show this cluster beside the others that its node knows; nothing where it knows none. */
export function showOthers(own, neighbours) {
  show("others", neighbours.length > 0 && [own, neighbours], () => [
    make("h2", "All clusters"),
    make("div.grid",
      own?.cluster && cluster(own, "/"),
      neighbours.map((each) => cluster(each.overview, pageOf(each.address, each.port)))),
  ]);
}

const titled = (title, all, content) => all.length > 0 && [make("h2", title), content];

/** Return a list of which only the first are seen, until the rest is asked for. */
function folded(id, entries, count) {
  const rest = entries.slice(count);
  return entries.length > 0 && make("div.card.list",
    make("ul", entries.slice(0, count)),
    rest.length > 0 && fold("rest", "rest", openKeys(id), `${rest.length} more`, make("ul", rest)));
}

/** Return `shop is DOWN for 45 s`; the duration keeps counting. */
const impact = (each) => [each.impact, each.down_since_ms && [" for ", elapsed(each.down_since_ms)]];

function verdict({ level, headline, facts, first }) {
  const heading = first?.impact ? [impact(first), ": ", make("span.cause", first.title)] : headline;
  return make(`div.verdict.${level}`,
    sign(level),
    make("div", make("h1", heading), make("ul.facts", facts.map((each) => make("li", each)))));
}

/** Return a problem. The headline has already said what the first one is. */
function concern(each, isHeadline, opened) {
  const { id, subject, acknowledged: mark, consequences } = each;
  const title = isHeadline ? subject.name || "Cluster" : each.impact ? [impact(each), ": ", each.title] : each.title;
  return make(`li.concern.${each.level}`, { "data-problem": id, tabindex: -1 },
    sign(each.level),
    make("div",
      make("div.spread",
        opener("what", subject, title),
        make("span.quiet",
          each.since_ms && ["since ", moment(each.since_ms), " · "],
          make("a", { href: linkTo("problem", id), "aria-label": `Link to problem ${id}` }, "link"))),
      mark && make("p.why", "Acknowledged until ", moment(mark.until_ms), mark.note && `: ${mark.note}`),
      !mark && [
        each.why && make("p.why", sentence(each.why)),
        each.evidence.length > 0 && make("pre.evidence", each.evidence.join("\n")),
        make("ol.remedies", each.remedies.map((one, at) => make("li", remedy(each, one, at, opened)))),
      ],
      consequences.length > 0 && fold("consequences", id, opened, `Related (${consequences.length})`,
        make("ul", consequences.map((one) => make("li", { "data-problem": one.id, tabindex: -1 },
          opener("what", one.subject, one.title),
          make("p.why", sentence(one.why))))))));
}

/** Return a step of the cure. A dangerous one stays folded behind its warning. */
function remedy({ id, offer, subject }, { text, command: line, warning }, at, opened) {
  const step = [
    make("p", sentence(text), line ? ":" : "."),
    line && make("div.help", command(line), at === 0 && offer && offerButton(offer, subject.name || "cluster")),
  ];
  return warning ? fold("danger", `${id} ${at}`, opened, `Last resort. ${warning}`, step) : step;
}

function column(node, isFolded, opened) {
  const note = node.is_coordinator ? "coordinator" : node.kind !== "member" && node.kind;
  return make(`article.card.node.${node.level}`, { "aria-label": node.name },
    make("h3", opener("head", { kind: "node", name: node.name },
      make("span.name", node.name, " ", note && make("small", note)),
      make(`span.badge.${node.level}`, node.state))),
    node.until_ms && make("p.until", "until ", moment(node.until_ms)),
    node.items.length > 0 ? listed("ul", node.name, node.items, isFolded, opened) : make("p.empty", "No resources"));
}

/** Return items by group or clone. Folded, a group is one line, and only the worst few are seen. */
function listed(selector, key, items, isFolded, opened) {
  const runs = [];
  for (const each of items) {
    if (each.parent && runs.at(-1)?.[0].parent === each.parent) runs.at(-1).push(each);
    else runs.push([each]);
  }
  const rank = (run) => Math.min(...run.map((each) => RANKS.indexOf(each.level)));
  if (isFolded) runs.sort((one, other) => rank(one) - rank(other));
  const entries = runs.map((run) => {
    const name = run[0].parent;
    if (!name || (isFolded && run.length === 1)) return item(run[0]);
    const whole = [opener("parent", { kind: "resource", name }, name), make("ul", run.map(item))];
    const level = RANKS[rank(run)];
    const summary = [sign(level), make("span.name", name), make("small", `${run.length} resources`)];
    return make("li.group", isFolded ? fold(`members.${level}`, `${key} ${name}`, opened, summary, whole) : whole);
  });
  const rest = isFolded ? entries.splice(FOLDED_SHOWN) : [];
  return [make(selector, entries), rest.length > 0 && fold("rest", key, opened, `${rest.length} more`, make(selector, rest))];
}

function item({ name, state, level, agent, fail_count: count }) {
  const failed = count > 0 && (count < INFINITY ? ` · failed ${count}×` : " · failed");
  return make("li", opener(`item.${level}`, { kind: "resource", name },
    sign(level),
    make("span.name", name, " ", make("small", agent, failed)),
    make("span.state", state)));
}

function happening(each) {
  return make("li", opener("happening", { kind: "episode", name: each.name },
    sign(each.level),
    make("span",
      make("span.quiet", moment(each.time_ms)),
      make("span.what", each.what),
      each.outcome && make("span.why", each.outcome))));
}

function cluster(overview, href) {
  const [first] = overview.concerns;
  return make(`article.card.node.${overview.level}`,
    make("h3", make("a.head", { href },
      make("span.name", overview.cluster || overview.node),
      sign(overview.level))),
    make("p.until", first && !first.title ? first.what : overview.headline),
    make("ul", overview.columns.map((node) => make(`li.item.${node.level}`,
      sign(node.level),
      make("span.name", node.name, " ", make("small", node.items.map((each) => each.name).join(", "))),
      make("span.state", node.state)))));
}
