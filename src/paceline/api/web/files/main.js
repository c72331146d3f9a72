// Signing in, and keeping the picture true: the node confirms it every second, or it is called old.

import { renewAction } from "./action.js";
import { openDetail, renewDetail } from "./detail.js";
import { ask, keepSession, oneAtATime, pageOf, pause, session } from "./node.js";
import { revealProblem, showHappenings, showOthers, showOverview, showResources } from "./overview.js";
import { byId, clock, linkTo, make, setNodeTime, show } from "./parts.js";

const SILENCE_MS_MAX = 3000;
const ANSWER_MS_MAX = 15000;
const CHECK_MS = 250;
const RETRY_MS = 1000;
const OTHERS_MS = 10000;
const HISTORY_MS = 30000;
const NO_OTHERS_MS = 60000;
const SIGNED_OUT = 401;
const TOO_MANY = 429;
const TUNNELS = ["localhost", "127.0.0.1", "[::1]"];

let overview = null;
let happenings = [];
let neighbours = [];
let confirmedMs = Date.now();
let nodeAheadMs = 0;
let problem = "";

/** Ask for the picture again and again; the node answers at a change, or after a second. */
async function follow() {
  for (let seen = ""; ; ) {
    const askedMs = Date.now();
    const answer = await ask("look", { seen }, ANSWER_MS_MAX);
    if (answer.status === SIGNED_OUT) return leave(answer.lines[0]);
    if (Date.now() - askedMs > 2 * ANSWER_MS_MAX) continue; // The device slept: the answer is old.
    const told = answer.id ? answer.told : answer;
    problem = told && !told.is_ok ? told.lines.join(" ") || "The node refused the request." : "";
    seen = problem ? "" : answer.id;
    if (!problem) {
      confirmedMs = Date.now();
      nodeAheadMs = answer.now_ms - confirmedMs;
      if (told) take(told.record);
    }
    showFreshness();
    if (problem) await pause(RETRY_MS);
  }
}

function take(newer) {
  if (JSON.stringify(newer.happenings) !== JSON.stringify(overview?.happenings)) renewHistory();
  const isFirst = !overview;
  overview = newer;
  setNodeTime(Date.now() + nodeAheadMs);
  showOverview(overview);
  if (isFirst) followLink();
  showOthers(overview, neighbours);
  showHappenings(overview.happenings, happenings);
  renewDetail();
  renewAction();
}

/** Show what the URL names: #resource/NAME, #node/NAME, #episode/NUMBER, #cluster/ or #problem/ID. */
function followLink() {
  const [, kind, encoded] = location.hash.match(/^#(cluster|node|resource|episode|problem)\/(.*)/) ?? [];
  // Unlike decodeURIComponent, this accepts a malformed link.
  const name = new URLSearchParams(`name=${encoded}`).get("name");
  if (kind && kind !== "problem") openDetail({ kind, name });
  else byId("detail").close();
  const isGone = kind === "problem" && !revealProblem(name);
  show("gone", isGone && name, (id) => make("p.quiet", `The cluster does not have the problem ${id} now.`));
}

const renewHistory = oneAtATime(async () => {
  const told = await ask("history", {}, ANSWER_MS_MAX);
  happenings = told.record?.happenings ?? [];
  showHappenings(overview.happenings, happenings);
  if ([0, TOO_MANY].includes(told.status)) renewHistory();
  await pause(RETRY_MS);
});

async function followOthers() {
  for (;;) {
    const told = await ask("others", {}, ANSWER_MS_MAX);
    const mayBeSome = neighbours.length > 0 || told.status === TOO_MANY;
    neighbours = told.record?.clusters ?? [];
    showOthers(overview, neighbours);
    await pause(mayBeSome || neighbours.length > 0 ? OTHERS_MS : NO_OTHERS_MS);
  }
}

function showFreshness() {
  const isSilent = Date.now() - confirmedMs > SILENCE_MS_MAX;
  const why = problem || (isSilent && "The node is not responding.");
  const node = overview?.node || location.hostname;
  const title = why ? "No connection" : overview?.headline ?? "Connecting";
  setNodeTime(Date.now() + nodeAheadMs);
  document.title = `${title} · ${overview?.cluster || node}`;
  document.body.classList.toggle("old", Boolean(why));
  byId("picture").inert = Boolean(why);
  byId("link").className = `badge ${why ? "broken" : overview ? "well" : "busy"}`;
  show("link", why ? ["not live"] : overview ? ["live", node] : ["connecting"], ([text, from]) =>
    [text, from && make("span.wide", ` from ${from}`)]);
  show("lost", why, () => make("div",
    make("strong", `No updates from ${node} since ${clock(confirmedMs)}`),
    make("p", why, overview && " The status below is out of date.", " Retrying …"),
    // A browser asks about a new certificate only when a page is loaded.
    make("p", otherNodes(), make("a", { href: "/" }, "Reload"))));
}

/** Return links to the other members; through a tunnel their names lead nowhere. */
function otherNodes() {
  if (!overview || TUNNELS.includes(location.hostname)) return null;
  const others = overview.columns.filter((each) => each.kind === "member" && each.name !== overview.node);
  return others.map(({ name }) => make("a", { href: pageOf(name) }, `Connect to ${name}`));
}

/** Begin anew, so that nothing of the cluster stays in the page. */
function leave(why) {
  keepSession(null);
  if (!why) history.replaceState(null, "", location.pathname);
  sessionStorage.setItem("left", why);
  location.reload();
}

function enter() {
  byId("door").hidden = true;
  byId("inside").hidden = false;
  byId("user").textContent = session().user;
  confirmedMs = Date.now();
  setInterval(showFreshness, CHECK_MS);
  // A member that has just joined may answer for its past only later.
  setInterval(() => overview && renewHistory(), HISTORY_MS);
  document.addEventListener("visibilitychange", showFreshness);
  follow();
  followOthers();
}

async function signIn(event) {
  event.preventDefault();
  const fields = event.target.elements;
  const who = { user: fields.user.value, may_act: !fields.wall.checked };
  fields.enter.disabled = true;
  byId("refusal").textContent = "";
  const answer = await ask("sign-in", { ...who, password: fields.password.value });
  fields.enter.disabled = false;
  fields.password.value = "";
  if (!answer.token) return showDoor(answer.lines.join(" "));
  keepSession({ ...who, token: answer.token });
  enter();
}

function showDoor(why) {
  byId("door").hidden = false;
  byId("refusal").textContent = why;
  byId("sign-in").elements.password.focus();
}

byId("sign-in").addEventListener("submit", signIn);
byId("sign-out").addEventListener("click", () => ask("sign-out", {}, SILENCE_MS_MAX).then(() => leave("")));
byId("detail").addEventListener("click", ({ target }) => target === byId("detail") && target.close());
byId("inside").addEventListener("click", ({ target }) => {
  const chosen = target.closest("[data-kind]")?.dataset;
  if (!chosen) return;
  history.pushState(null, "", linkTo(chosen.kind, chosen.name));
  followLink();
});
byId("detail").addEventListener("close", () => {
  if (!byId("detail").open && !location.hash.startsWith("#problem/")) history.replaceState(null, "", location.pathname);
});
byId("search").addEventListener("input", () => overview && showResources(overview));
window.addEventListener("hashchange", () => overview && followLink());

if (session()) enter();
else showDoor(sessionStorage.getItem("left") ?? "");
sessionStorage.removeItem("left");
