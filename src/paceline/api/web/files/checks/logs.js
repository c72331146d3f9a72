// #logs/RESOURCE?node=NODE&time=MS&took=MS: agent output and log lines, of one operation or the newest.

import { make } from "../core/dom.js";
import { failure, heading } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { clock, nodeTime } from "../core/time.js";
import { list, warnings } from "./parts.js";
import { onRequest, showRecord, withValues } from "./reading.js";

/** @typedef {{node: string, time_ms: number, resource: string, task: string, result: string, output: string}} Run */
/** @typedef {{node: string, time_ms: number, level: string, text: string}} Line */

// An operation's decision comes shortly before it, and the clocks of the nodes may differ a little.
const MARGIN_MS = 5000;
/** @type {Record<string, string>} */
const TONES = { error: ".broken", warning: ".warning" };

/** @type {import("../core/router.js").Open} */
export function open(place, { name, query }) {
  if (!name) {
    place.append(heading("Logs"), failure(["Open a resource, and choose Logs there."]));
    return;
  }
  const node = query.get("node");
  const timeMs = Number(query.get("time")) || 0;
  const reachMs = (Number(query.get("took")) || 0) + MARGIN_MS;
  const again = make("button", "Refresh");
  const status = make("p.quiet", { role: "status" });
  const result = make("div");
  place.append(
    heading(
      `Logs of ${name}`,
      (node || timeMs) && make("a.button", { href: linkTo("logs", name) }, "All nodes, newest"),
      make("a.button", { href: linkTo("resource", name) }, "Resource"),
      again,
    ),
    status,
    result,
  );
  onRequest(again, status, "Asking the nodes.", async () => {
    const options = [
      node ? `--node=${node}` : "",
      timeMs ? `--since=@${(timeMs - reachMs) / 1000}` : "",
      timeMs && timeMs + reachMs < nodeTime() ? `--until=@${(timeMs + reachMs) / 1000}` : "",
    ].filter(Boolean);
    await showRecord(result, withValues(["logs", "--json", ...options], name), draw);
    const when = timeMs ? `around ${clock(timeMs)}` : `until ${clock(nodeTime())}`;
    return `From ${node || "all nodes"}, ${when}, newest first. Passwords are masked.`;
  });
}

/** @param {{runs: Run[], lines: Line[], notes: string[]}} logs */
const draw = ({ runs, lines, notes }) => [
  warnings(notes),
  make("h2", "Agent output"),
  runs.length
    ? list(runs.map(run).reverse())
    : make(
        "p.card.empty",
        "The agent printed nothing. A monitor is logged only when its result or output changes.",
      ),
  make("h2", "Cluster log"),
  lines.length
    ? make("ul.card.padded.log", lines.map(line).reverse())
    : make("p.card.empty", "No log line names this resource."),
];

/** @param {Run} each */
const run = ({ node, time_ms, resource, task, result, output }) =>
  make(
    "li.padded.run",
    make(
      "div.spread",
      make("p.what", `${task} of ${resource} on ${node}`),
      make("span.quiet", `${result} · ${clock(time_ms)}`),
    ),
    make("pre", output),
  );

/** @param {Line} each */
const line = ({ node, time_ms, level, text }) =>
  make(
    `li${TONES[level] ?? ""}`,
    make("span.quiet", `${clock(time_ms)} ${node}`),
    make("code", `${level}: ${text}`),
  );
