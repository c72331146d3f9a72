// #foresee[?resources=A+B]: what each single failure would do to each service, and the design check.

import { make, show } from "../core/dom.js";
import { command, fold, heading, sentence, table } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { clock } from "../core/time.js";
import { counted, finding, list, notice } from "./parts.js";
import { onRequest, showRecord, withValues } from "./reading.js";

/** @import { Level } from "../core/records.js" */
/** @typedef {{outcome: "twice" | "lost" | "at-risk" | "down", text: string}} Cell */
/** @typedef {{fault: string, why: string, change: string, columns: Record<string, Cell>}} Row */
/** @typedef {{name: string, parts: string[]}} Column A service, and those of its resources that run. */
/** @typedef {{title: string, why: string, change: string, commands: string[]}} Mistake */
/** @typedef {{level: string, title: string, why: string, change: string}} Finding */
/**
 * @typedef {object} Survey See foresight/survey/table.py and report.py.
 * @property {Column[]} columns Worst first.
 * @property {Row[]} rows Worst first.
 * @property {number} mistakes
 * @property {Finding[]} findings
 * @property {{mistakes: Mistake[], checked: string[], unchecked: string[]}} design
 * @property {string[]} assumptions
 * @property {string[]} skipped The resources whose own failures were not simulated.
 */

const COLUMNS_MAX = 6;
const FINDINGS_MAX = 5;
/** @type {Record<Cell["outcome"], Level>} */
const LEVELS = { twice: "broken", lost: "broken", "at-risk": "warning", down: "busy" };

/** @type {import("../core/router.js").Open} */
export function open(place, { query }) {
  const named = query.get("resources")?.split(" ") ?? [];
  const words = withValues(["foresee", "table", "--json"], ...named);
  const busy = "Simulating failures. With hundreds of resources, this can take a minute.";
  const again = make("button", "Simulate again");
  const status = make("p.quiet", { role: "status" });
  const result = make("div");
  place.append(heading("What if something fails?", again), status, result);
  onRequest(again, status, busy, async () => {
    await showRecord(result, words, (survey) => draw(survey, named));
    return `As of ${clock(Date.now())}. This page does not follow later changes.`;
  });
}

/** @type {(survey: Survey, named: string[]) => import("../core/dom.js").Child} */
function draw(survey, named) {
  const { mistakes, design, rows } = survey;
  const verdict = `Simulated ${counted(rows.length, "single failure")}: ${
    mistakes ? counted(mistakes, "configuration mistake") : "no configuration mistakes"
  }.`;
  const weak = [
    ...design.mistakes.map((each) =>
      finding("broken", each.title, reasons(each), each.commands.map(command)),
    ),
    ...survey.findings
      .filter((each) => each.level !== "recovered")
      .map((each) =>
        finding(each.level === "mistake" ? "broken" : "warning", each.title, reasons(each)),
      ),
  ];
  const more = weak.splice(FINDINGS_MAX);
  return [
    notice(mistakes ? "broken" : weak.length ? "warning" : "well", make("p.what", verdict)),
    weak.length > 0 && [make("h2", "Weak points"), list(weak)],
    more.length > 0 && fold("aside", "weak", `${more.length} more`, () => list(more)),
    make("h2", "Failures and services"),
    survey.columns.length
      ? matrix(survey, named)
      : make("p.card.empty", "No service is running, so none can be lost."),
    make("h2", "What was checked"),
    make(
      "ul.card.padded.notes",
      design.checked.length > 0 && make("li", `Design check: ${design.checked.join("; ")}.`),
      design.unchecked.length > 0 && make("li", `Not checked: ${design.unchecked.join("; ")}.`),
      survey.assumptions.map((each) => make("li", sentence(each))),
      make("li", sentence("`paceline foresee` also simulates every pair of failures.")),
    ),
  ];
}

/** @param {{why: string, change: string}} each */
const reasons = ({ why, change }) => [
  why && make("p.why", sentence(why)),
  change && make("p.fix", make("strong", "Fix: "), sentence(change)),
];

/**
 * Return the table, a few services at a time, with the controls that choose them.
 * @param {Survey} survey
 * @param {string[]} named These come first.
 */
function matrix({ columns, rows, skipped }, named) {
  const parts = new Map(columns.map((each) => [each.name, each.parts.map(resourceOf)]));
  const partsOf = (/** @type {string} */ name) => parts.get(name) ?? [];
  const rank = (/** @type {string} */ name) =>
    Number(!partsOf(name).some((x) => named.includes(x)));
  const services = [...parts.keys()].sort((one, other) => rank(one) - rank(other));
  const body = make("div");
  const position = make("span.quiet", { role: "status" });
  const filter = make("input", {
    type: "search",
    placeholder: "Filter services",
    "aria-label": "Filter services",
    input: () => turnTo(0),
  });
  const previous = make("button", { click: () => turnTo(first - COLUMNS_MAX) }, "Previous");
  const next = make("button", { click: () => turnTo(first + COLUMNS_MAX) }, "Next");
  let first = 0;
  /** @param {number} wanted */
  function turnTo(wanted) {
    const text = filter.value.trim().toLowerCase();
    const found = services.filter((each) => each.toLowerCase().includes(text));
    if (wanted >= 0 && wanted < Math.max(1, found.length)) first = wanted;
    const names = found.slice(first, first + COLUMNS_MAX);
    const last = first + names.length;
    position.textContent = last ? `${first + 1} to ${last} of ${found.length}` : "";
    previous.ariaDisabled = String(first === 0);
    next.ariaDisabled = String(last === found.length);
    show(body, names, () =>
      last
        ? [skippedNote(names.flatMap(partsOf), skipped), page(names, rows)]
        : make("p.card.empty", "No service matches."),
    );
  }
  turnTo(0);
  const controls = make("div.toolbar.filters", filter, previous, next, position);
  return [services.length > COLUMNS_MAX && controls, body];
}

/** @param {string} service Such as "db (promoted)". */
const resourceOf = (service) => service.split(/[ :]/)[0];

/** @type {(resources: string[], skipped: string[]) => import("../core/dom.js").Child} */
function skippedNote(resources, skipped) {
  const wanted = [...new Set(resources)].filter((each) => skipped.includes(each));
  const href = linkTo("foresee", "", { resources: wanted.join(" ") });
  return (
    skipped.length > 0 &&
    notice(
      "off",
      `To save time, the failures of ${counted(skipped.length, "resource")} themselves were not simulated. `,
      wanted.length > 0 && make("a", { href }, "Simulate them for the services below"),
    )
  );
}

/** @type {(names: string[], rows: Row[]) => import("../core/dom.js").Child} */
function page(names, rows) {
  const cellOf = (/** @type {Row} */ row, /** @type {string} */ name) =>
    Object.hasOwn(row.columns, name) &&
    make(`span.badge.${LEVELS[row.columns[name].outcome]}`, row.columns[name].text);
  const harmful = rows.filter((row) => names.some((name) => Object.hasOwn(row.columns, name)));
  const harmless = rows.filter((row) => Object.keys(row.columns).length === 0);
  return [
    table(
      "Failures and services",
      ["If", ...names],
      harmful.map((row) => [
        fold("reasons", row.fault, row.fault, () => reasons(row)),
        ...names.map((name) => cellOf(row, name)),
      ]),
    ),
    make("p.quiet.aside", "Open a failure to see why. An empty cell means no downtime."),
    harmless.length > 0 &&
      fold("aside", "harmless", `${counted(harmless.length, "failure")} without downtime`, () =>
        make(
          "ul.notes",
          harmless.map((row) => make("li", `${row.fault}: `, sentence(row.why))),
        ),
      ),
  ];
}
