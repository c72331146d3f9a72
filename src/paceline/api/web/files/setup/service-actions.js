// What can be done with a service: run, move and remove it, and manage PostgreSQL's roles.

import { runNow } from "../change/run.js";
import { warnings } from "../checks/parts.js";
import { withValues } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { table } from "../core/parts.js";
import { linkTo, redirect } from "../core/router.js";
import { duration } from "../core/time.js";

/** @typedef {{node: string, role: string, state: string, lag_bytes: number | null, lag_ms: number | null, problem: string, activity: string, last_rejoin: string, pending_restart: string[]}} Member */
/**
 * @typedef {object} Database See commands/service/builtin/postgresql/replication.py.
 * @property {string} name
 * @property {string | null} primary
 * @property {string} mode_text
 * @property {Member[]} members
 * @property {string[]} warnings
 */

/** @param {{name: string, kind: string | null, state: string, nodes: string[], check: unknown, is_replicated: boolean, is_in_maintenance: boolean}} service */
export function serviceButtons(service) {
  const { name, kind, state, nodes, check, is_replicated } = service;
  if (!mayChange() || !(kind || check)) return null;
  /** @type {(label: string, verb: string, isHarsh?: boolean, ...more: string[]) => HTMLElement} */
  const button = (label, verb, isHarsh = true, ...more) => {
    const words = withValues(["service", verb], name, ...more);
    const click = () => runNow({ title: `${label}: ${name}`, words, isHarsh, verb: label });
    return make("button", { click, "aria-haspopup": "dialog" }, `${label}…`);
  };
  const examine = kind && button("Examine nodes", "verify", false);
  if (service.is_in_maintenance)
    return [button("End maintenance", "unmaintenance", false), examine];
  const isUp = state === "running";
  return [
    state === "disabled" && button("Start", "start", false),
    isUp && button("Restart", "restart"),
    isUp && !is_replicated && nodes.length === 1 && button("Move", "move"),
    state !== "disabled" && button("Stop", "stop"),
    button("Maintenance", "maintenance", false),
    examine,
    kind && make("a.button", { href: linkTo("add-service", kind, { change: name }) }, "Change"),
    kind && removeButton(name),
  ];
}

/** @param {string} name */
function removeButton(name) {
  async function click() {
    const page = location.hash; // The button is drawn again when the service has stopped.
    const title = `Stop and remove ${name}. Its data is kept`;
    const done = await runNow({
      title,
      words: withValues(["service", "remove"], name),
      isHarsh: true,
      verb: "Remove",
    });
    if (done?.is_ok && location.hash === page) redirect("services");
  }
  return make("button.harsh", { click, "aria-haspopup": "dialog" }, "Remove…");
}

/** @param {Database} database */
export function replication(database) {
  if (!database.members) return []; // Its recipe gives no such details.
  return [
    make("h2", "Replication"),
    make("p", `Mode: ${database.mode_text}`),
    warnings(database.warnings),
    table(
      "Replication",
      ["Node", "Role", "State", ...(mayChange() ? ["Actions"] : [])],
      database.members.map((member) => {
        const { node, role, state, lag_bytes, lag_ms, problem, activity, pending_restart } = member;
        const lag = lag_bytes !== null && `lag ${lag_bytes} bytes, ${duration(lag_ms ?? 0)}`;
        const pending = pending_restart.length && `pending restart (${pending_restart.join(", ")})`;
        const facts = [activity || state, lag, pending, problem].filter(Boolean).join("; ");
        return [node, role, facts, ...(mayChange() ? [roleButton(database, member)] : [])];
      }),
    ),
    database.members
      .filter((each) => each.last_rejoin)
      .map((each) => make("p", `Last rejoin of ${each.node}: ${each.last_rejoin}`)),
  ];
}

/** @type {(database: Database, member: Member) => import("../core/dom.js").Child} */
function roleButton({ name, primary }, { node, role, state, activity }) {
  /** @type {(label: string, title: string, ...words: string[]) => HTMLElement} */
  const button = (label, title, ...words) => {
    const click = () =>
      runNow({
        title,
        words: withValues(["service", ...words], name, node),
        isHarsh: true,
        verb: label,
      });
    const attributes = { click, "aria-haspopup": "dialog", "aria-label": `${label}: ${node}` };
    return make("button", attributes, `${label}…`);
  };
  if (role === "primary" || role === "offline" || activity) return null;
  if (!primary) {
    const title = `Promote ${node}, and lose the commits that only other nodes have`;
    return button("Force promotion", title, "switchover", "--accept-data-loss");
  }
  return state === "streaming"
    ? button("Make primary", `Switch ${name} over to ${node}`, "switchover")
    : button("Rejoin", `Rebuild ${node} as a standby of ${name}`, "rejoin");
}
