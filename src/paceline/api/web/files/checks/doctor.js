// #doctor: the checks of `paceline doctor`, by node and worst first.

import { make } from "../core/dom.js";
import { command, fold, heading, sentence } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { clock } from "../core/time.js";
import { counted, finding, list, notice, warnings } from "./parts.js";
import { onRequest, showRecord } from "./reading.js";

/** @import { Level } from "../core/records.js" */
/**
 * @typedef {object} Check See commands/doctor/doctor.py.
 * @property {string} [node] The cluster's checks have none.
 * @property {string} label
 * @property {keyof typeof LEVELS} state
 * @property {string} detail
 * @property {string[]} [cause]
 * @property {string[]} fix
 */

const LEVELS = /** @type {const} */ ({
  broken: "broken",
  warning: "warning",
  note: "off",
  ok: "well",
});
const rank = (/** @type {Check} */ check) => Object.keys(LEVELS).indexOf(check.state);
const isFinding = (/** @type {Check} */ { state }) => state === "broken" || state === "warning";

/** @type {import("../core/router.js").Open} */
export function open(place) {
  const again = make("button", "Check again");
  const status = make("p.quiet", { role: "status" });
  const result = make("div");
  place.append(heading("Doctor", again), status, result);
  onRequest(again, status, "Checking all nodes and the network between them.", async () => {
    await showRecord(result, ["doctor", "--json"], draw);
    return `As of ${clock(Date.now())}. This page does not follow later changes.`;
  });
}

/** @type {(record: {checks: Check[], cluster: Check[]}, notes: string[]) => import("../core/dom.js").Child} */
function draw({ checks, cluster }, notes) {
  const all = [...cluster, ...checks].sort((one, other) => rank(one) - rank(other));
  const count = (/** @type {string} */ state) => all.filter((each) => each.state === state).length;
  const [broken, warned] = [count("broken"), count("warning")];
  const verdict = `${counted(broken, "failed check")}, ${counted(warned, "warning")}.`;
  return [
    notice(
      broken ? "broken" : warned ? "warning" : "well",
      make("p.what", broken || warned ? verdict : "All checks passed."),
    ),
    warnings(notes),
    [...new Set(all.map((each) => each.node))].map((node) =>
      section(
        node ?? "Cluster",
        all.filter((each) => each.node === node),
      ),
    ),
  ];
}

/** @type {(title: string, checks: Check[]) => HTMLElement} */
function section(title, checks) {
  const found = checks.filter(isFinding);
  const passed = checks.filter((each) => !isFinding(each));
  return make(
    "section",
    make("h2.name", title),
    found.length > 0 && list(found.map(item)),
    passed.length > 0 &&
      fold("aside", title, `${counted(passed.length, "check")} passed`, () =>
        list(passed.map(item)),
      ),
  );
}

/** @param {Check} check */
function item({ state, label, detail, cause = [], fix }) {
  // A problem of the cluster ends with its id. Its own page has the buttons for its remedies.
  const [, title, id] = /^(.*) \[(\S+)\]$/.exec(label === "problem" ? detail : "") ?? [];
  return finding(
    LEVELS[state],
    id
      ? make("a", { href: linkTo("problem", id) }, title)
      : [make("span.quiet", `${label}: `), sentence(detail)],
    cause.map((line) => make("p.why", sentence(line))),
    fix.map(remedy),
  );
}

/** @param {string} line A command follows a colon and two spaces. */
function remedy(line) {
  const [, text, words] = /^(.*?:) {2}(\S.*)$/.exec(line) ?? [];
  return [make("p.fix", sentence(text ?? line)), words && command(words)];
}
