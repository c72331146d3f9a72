// Shows whether the view is live: the badges, the banner, and the title of the tab.

import { byId, make, rememberFocus, show } from "./dom.js";
import { live } from "./live.js";
import { isTunnelled, pageOf } from "./node.js";
import { address } from "./router.js";
import { clock, updateAges } from "./time.js";

const SILENCE_MS_MAX = 3000;

export function showFreshness() {
  const { overview, confirmedMs, error } = live;
  const why = error || (Date.now() - confirmedMs > SILENCE_MS_MAX && "The node is not responding.");
  const node = overview?.node || location.hostname;
  // Bad news stays when it is old, because an outage is when updates are late. Good news does not.
  const known = why && overview?.level === "well" ? null : overview;
  const stale = known ? `No connection · ${known.headline}` : "No connection";
  const title = `${why ? stale : viewTitle()} · ${overview?.cluster || node}`;
  if (document.title !== title) document.title = title;
  updateAges();
  document.body.classList.toggle("old", Boolean(why));
  setInert(Boolean(why));
  show(byId("cluster"), overview?.cluster || "Paceline", (name) => name);
  byId("link").className = `badge ${why ? "broken" : overview ? "off" : "busy"}`;
  showHealth(known);
  show(
    byId("link"),
    why ? ["not live"] : overview ? ["live", node] : ["connecting"],
    ([text, from]) => [text, from && make("span.wide", ` from ${from}`)],
  );
  show(byId("lost"), why, () =>
    make(
      "div",
      make("strong", `No updates from ${node} since ${clock(confirmedMs)}`),
      make("p", why, overview && " The status below is out of date.", " Retrying …"),
      // A browser asks about a new certificate only when a page is loaded.
      make("p", otherNodes(), make("button", { click: () => location.reload() }, "Reload")),
    ),
  );
}

/** @param {import("./records.js").Overview | null} overview null hides the badge. */
function showHealth(overview) {
  const badge = byId("health");
  badge.hidden = !overview;
  if (!overview) return;
  const open = overview.concerns.filter((each) => !each.root && !each.acknowledged);
  const count = open.length === 1 ? "1 problem" : `${open.length || "No"} problems`;
  const text = (overview.level === "broken" && open[0]?.impact) || count;
  badge.className = `badge ${overview.level}`;
  badge.title = overview.headline;
  show(badge, text, () => text);
}

/** @type {ReturnType<typeof rememberFocus>} */
let refocus = () => false;

/** @param {boolean} isInert An inert view loses the focus, and gets it back afterwards. */
function setInert(isInert) {
  const view = document.querySelector("[data-live]");
  if (!view || view.hasAttribute("inert") === isInert) return;
  if (isInert) refocus = rememberFocus(view);
  view.toggleAttribute("inert", isInert);
  if (!isInert && document.activeElement === document.body) refocus(view);
}

function viewTitle() {
  if (!live.overview) return "Connecting";
  if (!address().kind) return live.overview.headline;
  // A heading that counts seconds names a steady title.
  const heading = byId("view").querySelector("h1");
  return heading?.dataset.title ?? heading?.textContent ?? "Loading";
}

/**
 * Return links to this view on the other members that were last known to respond.
 */
function otherNodes() {
  const { overview } = live;
  if (!overview || isTunnelled()) return null;
  const others = overview.columns.filter(
    (each) => each.kind === "member" && each.is_responding && each.name !== overview.node,
  );
  return others.map(({ name }) => make("a", { href: pageOf(name) }, `Connect to ${name}`));
}
