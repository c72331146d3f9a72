// #services[/NAME]?range=30d: the services with their availability, or one with its outages.

import { make, show } from "../core/dom.js";
import { live, onOverview, sparingly } from "../core/live.js";
import { mayChange } from "../core/node.js";
import { heading, sign, table } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { clock, duration } from "../core/time.js";
import { replication, serviceButtons } from "../setup/service-actions.js";
import { axis, chart, isOutage, legend, STATES } from "./chart.js";
import { counted, list, warnings } from "./parts.js";
import { showRecord, withValues } from "./reading.js";
import { setting } from "./setting.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Level } from "../core/records.js" */
/** @import { Period, State, Window } from "./chart.js" */
/** @typedef {{name: string, url: string, host: string, is_strict: boolean, becomes_strict: boolean, command: object | null, interval_ms: number, timeout_ms: number}} Check */
/**
 * @typedef {object} Service See commands/service/availability.py.
 * @property {string} name
 * @property {string | null} kind null for one that was made by hand.
 * @property {"running" | "disabled" | "held" | "down"} state
 * @property {boolean} is_in_maintenance
 * @property {string[]} nodes
 * @property {string[]} resources
 * @property {boolean} is_replicated Its main resource is promotable.
 * @property {Record<string, string>} options
 * @property {Check & {finding: string, results: {problem: string, text: string}[]} | null} check The first, with the results of all.
 * @property {Check[]} checks
 * @property {string | null} condition
 * @property {string[]} notes
 * @property {string} seen_by
 * @property {string | null} availability
 * @property {Record<State, number>} totals_ms
 * @property {Period[]} periods
 */
/** @typedef {Window & {basis: string, missing_nodes: string[], services: Service[]}} Report */

const RANGES = { "30d": "30 days", "7d": "7 days", "24h": "24 hours", "1h": "1 hour" };
const BY_NAME = new Intl.Collator([], { numeric: true });
// A standby that catches up does not change the overview.
const REFRESH_MS = 10000;
const LISTED_MAX = 50;
const ORDER = ["broken", "warning", "well", "off"];
const DOUBTS = ["overloaded", "never-passed", "checker-fails", "invalid"];
const CUT_OFF = ["no-carrier", "cut-off"];

/** @type {import("../core/router.js").Open} */
export function open(place, { name, query }, signal) {
  const range = Object.keys(RANGES).find((each) => each === query.get("range")) ?? "30d";
  const words = withValues(["service", "availability", "--json", `--since=${range} ago`], name);
  const tabs = make(
    "nav.tabs",
    { "aria-label": "Time range" },
    Object.entries(RANGES).map(([each, label]) =>
      make(
        "a",
        {
          href: linkTo("services", name, { range: each }),
          "aria-current": each === range ? "true" : null,
        },
        label,
      ),
    ),
  );
  const refresh = name ? openOne(place, name, words, tabs) : openAll(place, range, words, tabs);
  const run = sparingly(refresh, signal);
  onOverview(run, signal);
  if (name) {
    const timer = setInterval(run, REFRESH_MS);
    signal.addEventListener("abort", () => clearInterval(timer));
  }
}

/** @type {(service: Service) => Level} */
function levelOf({ state, check, condition, is_in_maintenance }) {
  if (is_in_maintenance || state === "held") return "warning";
  if (state === "disabled") return "off";
  if (state === "down" || check?.finding === "failing" || CUT_OFF.includes(condition ?? ""))
    return "broken";
  return DOUBTS.includes(check?.finding ?? "") ? "warning" : "well";
}

/** @param {Service} service */
function stateText({ state, nodes, check, condition, is_in_maintenance }) {
  if (is_in_maintenance) return `in maintenance${nodes.length ? ` on ${nodes.join(", ")}` : ""}`;
  if (state === "held") return "held by a node that is out of contact";
  if (!nodes.length) return state;
  const where = `running on ${nodes.join(", ")}`;
  if (condition === "maintenance") return `showing a maintenance page, ${where}`;
  if (CUT_OFF.includes(condition ?? "")) return `cut off from a network, though ${where}`;
  if (check?.finding === "overloaded") return `overloaded, ${where}`;
  return check?.finding === "failing" ? `not answering clients, though ${where}` : where;
}

/**
 * A check fails only after several requests, so at first its result is older than the outage.
 * @param {Service} service
 */
const findingText = ({ state, check }) =>
  state === "down" && check?.finding === "passing" ? "not yet failing" : check?.finding;

/** @param {Service} service */
const summary = ({ availability, periods }) =>
  `${availability ? `${availability} available` : "No uptime recorded"}, ${counted(periods.filter(isOutage).length, "outage")}`;

/** @type {(place: HTMLElement, range: string, words: string[], tabs: Element) => () => Promise<void>} */
function openAll(place, range, words, tabs) {
  const add = make("a.button", { href: linkTo("add-service") }, "Add service");
  const [result, rows] = [make("div"), make("div")];
  const filter = make("input", {
    type: "search",
    placeholder: "Filter services",
    "aria-label": "Filter services",
    hidden: true,
    input: () => drawRows(),
  });
  let drawRows = () => {};
  place.append(
    heading("Services", mayChange() && add),
    make("div.toolbar.filters", tabs, filter),
    result,
  );

  /** @type {(report: Report, notes: string[]) => Child} */
  function draw(report, notes) {
    const { services } = report;
    if (!services.length) return make("p.card.empty", "There are no services yet.");
    const rank = (/** @type {Service} */ each) => ORDER.indexOf(levelOf(each));
    services.sort(
      (a, b) =>
        rank(a) - rank(b) ||
        b.totals_ms.unplanned - a.totals_ms.unplanned ||
        BY_NAME.compare(a.name, b.name),
    );
    filter.hidden = services.length < 10;
    drawRows = () => {
      const text = filter.value.trim().toLowerCase();
      const found = services.filter((each) => each.name.toLowerCase().includes(text));
      const shown = found.slice(0, LISTED_MAX);
      const more = `${found.length - shown.length} more are not shown. Use the filter to find them.`;
      show(rows, [report.until_ms, text], () => [
        shown.length
          ? list([
              shown.map((each) => row(each, report, range)),
              make("li.service", make("div.timeline", axis(report))),
            ])
          : make("p.card.empty", "No service matches."),
        found.length > shown.length && make("p.quiet.aside", more),
      ]);
    };
    drawRows();
    return [warnings(notes), rows, legend(), make("p.quiet.aside", report.basis)];
  }
  return () => showRecord(result, words, draw);
}

/** @type {(service: Service, window: Window, range: string) => HTMLElement} */
function row(service, window, range) {
  const { name, kind, check, availability } = service;
  return make(
    "li.service",
    sign(levelOf(service)),
    make(
      "div",
      make("a.what", { href: linkTo("services", name, { range }) }, name),
      make(
        "p.quiet",
        kind && `${kind} · `,
        stateText(service),
        check && ` · check ${findingText(service)}`,
      ),
    ),
    make("div.timeline", chart(service.periods, window, summary(service))),
    make("p.share", { "aria-hidden": true }, availability ?? "–"),
  );
}

/** @type {(place: HTMLElement, name: string, words: string[], tabs: Element) => () => Promise<void>} */
function openOne(place, name, words, tabs) {
  const [facts, check, database, past] = Array.from({ length: 4 }, () => make("div"));
  const actions = make("div.toolbar");
  const title = make("h2", { hidden: true }, "Availability");
  const refreshDatabase = () =>
    showRecord(database, withValues(["service", "show", "--json"], name), replication);
  let isDatabase = false;
  tabs.toggleAttribute("hidden", true);
  place.append(heading(name, actions), facts, check, database, title, tabs, past);

  /** @type {(report: Report, notes: string[]) => Child} */
  function draw(report, notes) {
    const [service] = report.services;
    isDatabase = service.is_replicated;
    title.hidden = false;
    tabs.toggleAttribute("hidden", false);
    const shape = [service.kind, service.state, !service.check, service.is_in_maintenance];
    show(actions, shape, () => serviceButtons(service));
    show(facts, report.until_ms, () => factsOf(service));
    // A check command is one of the service's options, so this form adds a URL beside it.
    const withUrl = service.check?.command ? { ...service, check: null } : service;
    show(check, [service.check?.url], () => checkSetting(withUrl));
    return [warnings(notes), availabilityOf(service, report)];
  }
  return async () => {
    await showRecord(past, words, draw);
    if (isDatabase) await refreshDatabase();
  };
}

/** @param {Check | null} check */
const nameOption = (check) => (check?.name ? [`--name=${check.name}`] : []);

/** @param {Service} service */
const checkSetting = ({ name, kind, check }) =>
  setting({
    title: `Set the end-to-end check of ${name}`,
    fields: [
      {
        name: "url",
        label: "URL",
        value: check?.url,
        isRequired: true,
        help: "Another node requests it as a client would: http://, https://, tcp:// or postgresql://",
      },
    ],
    set: ({ url }) => {
      const times = check
        ? [`--interval=${check.interval_ms}ms`, `--timeout=${check.timeout_ms}ms`]
        : [];
      const isHttp = url.trim().startsWith("http");
      const host = check?.host && isHttp ? [`--host=${check.host}`] : [];
      const strict = check?.is_strict && isHttp ? ["--strict"] : [];
      const isLenient = kind === "web" && check?.url.startsWith("http") && !check.becomes_strict;
      if (isHttp && isLenient && !check?.is_strict) strict.push("--no-strict");
      const options = [...nameOption(check), ...times, ...host, ...strict];
      return withValues(["service", "check", "add", ...options], name, url.trim());
    },
    remove: check && withValues(["service", "check", "remove", ...nameOption(check)], name),
  });

/** @param {Service} service */
function factsOf(service) {
  const { kind, check, checks, notes, resources, options } = service;
  const level = levelOf(service);
  const failover = live.overview?.failovers.find((each) => each.service === service.name);
  const given = Object.entries(options).map(([name, value]) => `${name}=${value}`);
  /** @type {(term: string, ...value: Child[]) => Child} */
  const fact = (term, ...value) => [make("dt", term), make("dd", value)];
  return make(
    "dl.card.padded.facts",
    fact("State", make(`p.standing.${level}`, sign(level), stateText(service))),
    failover &&
      fact(
        "Failover",
        make(`p.standing.${failover.level}`, sign(failover.level), failover.text),
        failover.caveat && make("p.why", failover.caveat),
      ),
    fact(
      "End-to-end check",
      check ? [`${findingText(service)}: `, make("code", check.url)] : "none",
      checks.slice(1).map(({ name, url }) => make("p", `and ${name}: `, make("code", url))),
      check?.results.map(({ problem, text }) => problem && make("p.why", text)),
      notes.map((each) => make("p.why", each)),
    ),
    fact("Kind", kind ?? "made by hand", given.length > 0 && make("p.why", given.join(", "))),
    fact(
      "Resources",
      resources.map((id) =>
        make(
          "p",
          make("a", { href: linkTo("resource", id) }, id),
          " · ",
          make("a.quiet", { href: linkTo("logs", id), "aria-label": `Logs of ${id}` }, "logs"),
        ),
      ),
    ),
  );
}

/** @type {(service: Service, report: Report) => Child} */
function availabilityOf(service, report) {
  const outages = service.periods.filter(isOutage).reverse();
  const missing = report.missing_nodes.join(", ");
  const seenBy =
    service.seen_by === "cluster"
      ? "As the cluster saw it. Without an end-to-end check, clients may have seen more downtime."
      : "As the cluster saw it, and as clients did while the end-to-end check existed.";
  return [
    make(
      "div.card.padded.availability",
      make("p.figure", summary(service)),
      missing && make("p.why", `Without the records of ${missing}.`),
      make("p.why", seenBy),
      chart(service.periods, report, "The table of outages follows."),
      axis(report),
      legend(service.totals_ms),
    ),
    make("p.quiet.aside", report.basis, " Short periods are drawn wider than they were."),
    make("h2", "Outages"),
    outages.length
      ? table(
          "Outages",
          ["Down since", "For", "Kind", "Incident"],
          outages.map(({ began_ms, ended_ms, state, incident }) => [
            clock(began_ms),
            [duration(ended_ms - began_ms), ended_ms === report.until_ms && " so far"],
            STATES[state],
            incident && make("a", { href: linkTo("episode", incident) }, `Incident ${incident}`),
          ]),
        )
      : make(
          "p.card.empty",
          `No outage ${missing ? "is in the available records of" : "was recorded in"} this time.`,
        ),
  ];
}
