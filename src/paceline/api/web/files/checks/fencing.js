// #fencing: which device fences which node, the last results, and the fencing test.

import { runNow } from "../change/run.js";
import { make, show } from "../core/dom.js";
import { onOverview, sparingly } from "../core/live.js";
import { isTunnelled, mayChange, pageOf } from "../core/node.js";
import { heading, sign, table } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { moment } from "../core/time.js";
import { notice } from "./parts.js";
import { showRecord, withValues } from "./reading.js";
import { setting } from "./setting.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Level } from "../core/records.js" */
/** @typedef {{id: string, agent: string, state: string, monitored_on: string[], targets: string[], is_asked: boolean}} Device */
/** @typedef {{name: string, is_member: boolean, levels: string[][], problem: string, last_fenced_ms: number | null, is_overdue: boolean, test_problem: string}} Target */
/** @typedef {{target: string, action: string, state: string, client: string, completed_ms: number, exit_reason: string}} Fencing */
/**
 * @typedef {object} Coverage See display/status/fence_coverage.py.
 * @property {string} local_node
 * @property {boolean} is_enabled
 * @property {string[]} needed_for
 * @property {boolean} is_needless
 * @property {boolean} has_watchdogs
 * @property {string} schedule
 * @property {Device[]} devices
 * @property {Target[]} nodes
 * @property {Fencing[]} history Oldest first.
 */

const HISTORY_MAX = 20;
const SCHEDULE = [
  { name: "every", label: "Reboot each node every", isRequired: true, help: "Such as 90d" },
  { name: "window", label: "Time of day", isRequired: true, help: "Such as 02:00-04:00" },
  { name: "days", label: "Days", default: "all", help: "Such as sat,sun" },
  { name: "zone", label: "Time zone", default: "UTC", help: "Such as Europe/Berlin" },
];
/** @type {Record<string, Level>} */
const LEVELS = {
  working: "well",
  done: "well",
  failed: "broken",
  pending: "busy",
  disabled: "off",
};

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const [result, tests] = [make("div"), make("div")];
  const add = make("a.button", { href: linkTo("create", "fence-device") }, "Add fence device");
  place.append(heading("Fencing", mayChange() && add), result, tests);
  const refresh = () =>
    showRecord(result, ["stonith", "coverage", "--json"], (/** @type {Coverage} */ coverage) => {
      show(tests, [coverage.schedule], () => scheduled(coverage.schedule));
      return draw(coverage);
    });
  onOverview(sparingly(refresh, signal), signal);
}

/** @param {Coverage} coverage */
function draw(coverage) {
  const { nodes, devices, history, is_needless: isNeedless } = coverage;
  return [
    isNeedless && notice("well", "Fencing is disabled. Stateless services do not need it."),
    !coverage.is_enabled &&
      !isNeedless &&
      notice(
        "broken",
        "Fencing is disabled. A node that stops responding can corrupt shared data. " +
          `Fencing is needed for ${coverage.needed_for.join(", ") || "all that is not stateless"}.`,
      ),
    make("h2", "Nodes"),
    table(
      "Nodes",
      ["Node", "Fenced by", "Last fenced", ...(mayChange() ? ["Test"] : [])],
      nodes.map((node) => [
        make("a", { href: linkTo("node", node.name) }, node.name),
        isNeedless ? "Not needed" : fencedBy(node, coverage.has_watchdogs),
        lastResult(node),
        ...(mayChange() ? [node.is_member && testControls(node, coverage)] : []),
      ]),
    ),
    mayChange() &&
      make(
        "p.quiet.aside",
        "A test first shows its safety checks and its forecast, which change nothing. If you confirm, it moves the node's resources away and really reboots it.",
      ),
    make("h2", "Devices"),
    devices.length
      ? table("Devices", ["Device", "Agent", "Last check", "Fences"], devices.map(deviceRow))
      : make("p.card.empty", "There are no fence devices."),
    history.length > 0 && [
      make("h2", "Recent fencing"),
      table(
        "Recent fencing",
        ["Node", "Result", "When", "Requested by"],
        history.slice(-HISTORY_MAX).reverse().map(historyRow),
      ),
    ],
  ];
}

/** @param {string} schedule */
function scheduled(schedule) {
  const given = Object.fromEntries(schedule.split(" ").map((pair) => pair.split("=")));
  return [
    make("h2", "Scheduled tests"),
    make("p", schedule ? make("code", schedule) : "No tests are scheduled."),
    setting({
      title: "Set the fencing test schedule",
      fields: SCHEDULE.map((each) => ({ ...each, value: given[each.name] })),
      set: (values) => [
        ...["stonith", "schedule", "set"],
        ...Object.entries(values).flatMap(([name, value]) => (value ? `${name}=${value}` : [])),
      ],
      remove: schedule ? ["stonith", "schedule", "remove"] : null,
    }),
  ];
}

/** @type {(level: Level, ...text: Child[]) => HTMLElement} */
const signed = (level, ...text) => make("p.signed", sign(level), make("span", text));

/** @type {(node: Target, hasWatchdogs: boolean) => Child} */
function fencedBy({ levels, problem }, hasWatchdogs) {
  if (problem) return signed("broken", `Cannot be fenced: ${problem}`);
  const ways = [...levels.map((each) => each.join(" and ")), hasWatchdogs && "its watchdog"];
  return ways.filter(Boolean).join(", then ");
}

/** @param {Target} node */
const lastResult = ({ last_fenced_ms: ms, is_overdue, test_problem }) => [
  signed(
    is_overdue ? "warning" : ms ? "well" : "off",
    ms ? moment(ms) : "Never",
    is_overdue && ", a test is due",
  ),
  test_problem && signed("warning", `Last test: ${test_problem}`),
];

/** @type {(node: Target, coverage: Coverage) => Child} */
function testControls({ name, test_problem }, { local_node, nodes }) {
  /** @type {(label: string, title: string, option: string, isHarsh: boolean) => HTMLElement} */
  const button = (label, title, option, isHarsh) => {
    const verb = isHarsh ? `Reboot ${name}` : "Clear";
    const click = () =>
      runNow({ title, words: withValues(["stonith", "test", option], name), isHarsh, verb });
    const attributes = { click, "aria-haspopup": "dialog", "aria-label": `${label} ${name}` };
    return make(isHarsh ? "button.harsh" : "button", attributes, `${label}…`);
  };
  const other = nodes.find((each) => each.is_member && each.name !== local_node)?.name;
  const elsewhere = other
    ? [
        "This node serves the web UI. Test it from ",
        isTunnelled() ? other : make("a", { href: pageOf(other) + linkTo("fencing") }, other),
        ".",
      ]
    : "A test needs a second node.";
  return make(
    "div.toolbar",
    name === local_node
      ? make("span.quiet", elsewhere)
      : button("Check and test", `Reboot ${name} to test its fencing`, "--yes", true),
    test_problem &&
      button("Clear the test", `Clear the fencing test of ${name}`, "--cancel", false),
  );
}

/** @param {Device} device */
const deviceRow = ({ id, agent, state, monitored_on, targets, is_asked }) => [
  make("a", { href: linkTo("resource", id) }, id),
  agent,
  signed(
    LEVELS[state] ?? "warning",
    state,
    monitored_on.length > 0 && ` from ${monitored_on.join(", ")}`,
    state === "failed" && [": ", make("a", { href: linkTo("logs", id) }, "logs")],
  ),
  [
    targets.join(", ") || "No node",
    is_asked && targets.length > 0 && make("p.quiet", "If the device itself lists them."),
  ],
];

/** @param {Fencing} fencing */
const historyRow = ({ target, action, state, client, completed_ms, exit_reason }) => [
  target,
  signed(LEVELS[state] ?? "warning", `${action} ${state}`, exit_reason && ` (${exit_reason})`),
  completed_ms && moment(completed_ms),
  client,
];
