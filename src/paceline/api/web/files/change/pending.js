// The edits that are collected and not yet applied. The node keeps them, because they may have passwords.

import { askPatiently, mayChange, oneAtATime, session } from "../core/node.js";
import { onNavigate } from "../core/router.js";

/** @import { Told } from "../core/records.js" */
/** @import { Pending, Report, Result } from "./records.js" */

const KEY = "paceline-pending";
const events = new EventTarget();

/** @type {Pending | null} */
let pending = null;
/** @type {number | null} The epoch of the configuration when the open view first read it. */
let seenEpoch = null;

/** @type {{token: string, count: number} | null} */
const kept = JSON.parse(localStorage.getItem(KEY) ?? "null");
/** How many edits ended with the previous session. */
export const lostCount = kept && kept.token !== session()?.token ? kept.count : 0;

onNavigate(() => (seenEpoch = null));
addEventListener("storage", ({ key }) => key === KEY && refreshPending());

/**
 * Call `listener` as soon as the pending edits are known, and whenever they change.
 * @param {(pending: Pending) => unknown} listener
 * @param {AbortSignal} [signal]
 */
export function onPending(listener, signal) {
  const call = () => pending && !signal?.aborted && listener(pending);
  events.addEventListener("change", call, { signal });
  call();
}

/**
 * Send a request that is answered with the pending edits.
 * @param {"pending" | "unstage" | "keep"} name
 * @param {object} [request]
 */
export async function askPending(name, request) {
  const told = await askPatiently(name, request);
  if (!told.edits) return told;
  const { edits, applied, is_applying, running } = told;
  const fresh = { edits, applied, is_applying, running };
  if (JSON.stringify(fresh) === JSON.stringify(pending)) return told;
  pending = fresh;
  localStorage.setItem(KEY, JSON.stringify({ token: session()?.token, count: edits.length }));
  events.dispatchEvent(new Event("change"));
  return told;
}

export const refreshPending = oneAtATime(async () => mayChange() && askPending("pending"));

/**
 * Run a command that changes nothing on the configuration with the pending edits. Secrets are masked.
 * @param {...string} words
 * @returns {Promise<Told>}
 */
export async function readDraft(...words) {
  const answer = await askPatiently("read-draft", { words });
  seenEpoch ??= answer.epoch ?? null;
  return { ...(answer.told ?? answer), status: answer.status };
}

/**
 * Check an edit on top of the pending ones, and add it if it has no error.
 * @param {{title: string, commands: string[][]}} edit
 * @returns {Promise<{is_ok: boolean, reports: Report[]}>}
 */
export async function stage({ title, commands }) {
  const told = await askPatiently("stage", { title, commands, epoch: seenEpoch });
  /** @type {Result | null} */
  const result = told.record;
  if (!result) return { is_ok: false, reports: [error("refused", told.lines.join("\n"))] };
  await askPending("pending");
  const earlier = (pending?.edits ?? []).flatMap((each) => each.lines).length;
  const own = result.commands.slice(told.is_ok ? -commands.length : earlier);
  const reports = [...own.flatMap((each) => each.reports), ...result.reports];
  if (!told.is_ok && !reports.some((each) => each.severity === "error")) {
    const message = "An earlier pending edit no longer works. Review the pending edits first.";
    reports.push(error("earlier-edit", message));
  }
  return { is_ok: told.is_ok, reports };
}

/** @type {(code: string, message: string) => Report} */
const error = (code, message) => ({
  severity: "error",
  code,
  message,
  advice: "",
  facts: [],
  is_forceable: false,
});

/**
 * Say whether the node has refused a command because its preview no longer holds, and has done
 * nothing. See commands/dispatch/previewed.py.
 * @param {{lines: string[]}} ended
 */
export const isOutdated = ({ lines }) =>
  lines.includes("Error: the cluster has changed since the preview, so nothing was changed");
