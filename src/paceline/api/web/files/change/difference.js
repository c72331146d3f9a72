// Drawing a change of the configuration: its differences, its forecast, and what speaks against it.

import { make } from "../core/dom.js";
import { fold, prose, sign } from "../core/parts.js";
import { moment } from "../core/time.js";

/** @import { Child } from "../core/dom.js" */
/** @import { ChangedThing, ChangedValue, ConfigChange, Conflict, Report, Result } from "./records.js" */

const UNFOLDED_MAX = 5;
const LEVELS = { added: "well", removed: "broken", changed: "busy" };

/** @param {ChangedThing} thing */
export const nameOf = (thing) => `${thing.kind} ${thing.name}`.trim();

/** @param {ConfigChange} change */
export const authorOf = (change) => change.user || "An unknown user";

/**
 * Return the lines that begin with these words, with the indented ones below them; and the rest.
 * @param {string[]} lines
 * @param {string} beginning
 */
export function takeParagraphs(lines, beginning) {
  /** @type {[string[], string[]]} */
  const [taken, rest] = [[], []];
  let isTaken = false;
  for (const line of lines) {
    if (!line.startsWith(" ")) isTaken = line.startsWith(beginning);
    (isTaken ? taken : rest).push(line);
  }
  return [taken, rest];
}

/**
 * Return a forecast with its expected outage at the top, where a small dialog shows it.
 * @param {string[]} lines See foresight/outage.py.
 */
export function withOutageFirst(lines) {
  return takeParagraphs(lines, "Expected outage").flat();
}

/**
 * @param {ChangedValue} value
 * @param {ChangedThing} thing
 */
function valueRow({ path, before, after }, thing) {
  const empty = path.startsWith("op ") ? "default options" : '""';
  const note = before === null ? "added" : after === null ? "removed" : "";
  return make(
    "li",
    make("span.path", path),
    make(
      "span",
      before !== null && make("del", before || empty),
      before !== null && after !== null && " → ",
      after !== null && make("ins", after || empty),
      before === after && make("small", " (the secret is changed)"),
      note && thing.change === "changed" && make("small", ` (${note})`),
    ),
  );
}

/** @param {ChangedThing} thing The many settings of a new or removed thing are folded. */
function valueList(thing) {
  const draw = () =>
    make(
      "ul.values",
      thing.values.map((value) => valueRow(value, thing)),
    );
  const count = thing.values.length;
  if (thing.change === "changed" || count <= UNFOLDED_MAX) return draw();
  return fold("settings", `${thing.change} ${nameOf(thing)}`, `${count} settings`, draw);
}

/**
 * Return what the user did to services, and the changes that this does not explain.
 * @param {ChangedThing[]} things
 * @param {"done" | "planned"} tense
 */
export function explained(things, tense) {
  const intents = new Set(things.flatMap((each) => each.intents.map((intent) => intent[tense])));
  const others = things
    .map((each) => ({ ...each, values: each.values.filter((value) => !value.is_explained) }))
    .filter((each) => each.values.length > 0 || each.intents.length === 0);
  return { intents: [...intents], others };
}

/**
 * Draw what the user did, and the other changes. The settings that it explains are folded.
 * @param {ChangedThing[]} things
 * @param {string} key Unique within the view.
 * @param {"done" | "planned"} tense
 * @returns {Child}
 */
export function differences(things, key = "", tense = "done") {
  if (things.length === 0) return make("p.card.empty", "No differences.");
  const { intents, others } = explained(things, tense);
  if (intents.length === 0) return settingList(things);
  const sentences = intents.map((each) => make("p", `${each[0].toUpperCase()}${each.slice(1)}.`));
  return [
    make("div.card.padded.intents", sentences),
    others.length > 0 && settingList(others),
    fold("all-settings", `all-settings ${key}`, "All changed settings", () => settingList(things)),
  ];
}

/** @param {ChangedThing[]} things */
function settingList(things) {
  const row = (/** @type {ChangedThing} */ thing) =>
    make(
      "li",
      make(
        "p",
        make(`span.badge.${LEVELS[thing.change]}`, thing.change),
        ` ${thing.kind} `,
        make("strong", thing.name),
      ),
      thing.values.length > 0 && valueList(thing),
    );
  return make("div.card.list.differences", make("ul", things.map(row)));
}

/** @param {Report[]} reports Only errors and warnings are shown. */
export function reportNotices(reports) {
  return reports
    .filter((each) => each.severity !== "info")
    .map(({ severity, code, message, advice }) => {
      const level = severity === "error" ? "broken" : "warning";
      // A design mistake may begin with the name of a resource.
      const first = code === "design-mistake" ? message[0] : message[0].toUpperCase();
      const lines = `${first}${message.slice(1)}\n${advice}`.trimEnd().split("\n");
      return make(`div.notice.${level}`, sign(level), prose(lines));
    });
}

/**
 * Return the conflicts that say something new. Several commands of an edit can meet the same one.
 * @param {Conflict[]} conflicts
 */
export function distinctConflicts(conflicts) {
  const seen = new Set();
  return conflicts.filter(({ change, message }) => {
    const facts = change?.things.flatMap((thing) =>
      [thing.change, ...thing.values].map((each) => [change.time_ms, nameOf(thing), each]),
    );
    const known = seen.size;
    for (const fact of facts ?? [message]) seen.add(JSON.stringify(fact));
    return seen.size > known;
  });
}

/**
 * @param {Conflict} conflict
 * @param {Child} [choices]
 */
export function conflictNotice({ change, message }, choices) {
  const text = change
    ? [
        make(
          "p",
          make("strong", authorOf(change)),
          " changed the same settings at ",
          moment(change.time_ms),
          ":",
        ),
        settingList(change.things),
      ]
    : make("p", message);
  return make("div.notice.warning.conflict", sign("warning"), make("div", text, choices));
}

/**
 * @param {Result} result
 * @param {"h2" | "h3"} level Of its headings.
 */
export function preview(result, level) {
  const stopped = result.stopped_first.join(", ");
  return [
    reportNotices(result.reports),
    result.forecast.length > 0 && [
      make(level, "Forecast"),
      make(
        "div.card.padded.forecast",
        stopped && make("p", `Stopped first, and deleted when they have stopped: ${stopped}.`),
        prose(withOutageFirst(result.forecast)),
      ),
    ],
    make(level, "Differences"),
    differences(result.differences, "preview", "planned"),
  ];
}
