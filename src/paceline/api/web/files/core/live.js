// Follows the cluster: the node answers at each change, and otherwise confirms the overview every second.

import { ask, oneAtATime, pause, SIGNED_OUT, setWriteRights } from "./node.js";
import { leave } from "./sign-in.js";
import { setNodeTime } from "./time.js";

/** @import { Overview } from "./records.js" */

const ANSWER_MS_MAX = 15000;
const RETRY_MS = 1000;
const RESTS_PER_RUN = 4;
const REST_MS_MAX = 5000;

const events = new EventTarget();

/** The newest overview, when the node last confirmed it, and why the last request failed, if it did. */
export const live = { overview: /** @type {Overview | null} */ (null), confirmedMs: 0, error: "" };

/**
 * Call `listener` with the overview as soon as there is one, and at each change.
 * @param {(overview: Overview) => unknown} listener
 * @param {AbortSignal} [signal] Ends the calls.
 */
export function onOverview(listener, signal) {
  const call = () => live.overview && !signal?.aborted && listener(live.overview);
  events.addEventListener("change", call, { signal });
  call();
}

/**
 * Return a function that runs `work`, for a view that reads again when the cluster changes. It
 * waits while the tab is hidden, and rests longer than the last run took: a failover needs the
 * node's processors more. When a command of this user has ended, it reads at once.
 * @param {() => Promise<unknown>} work
 * @param {AbortSignal} signal
 */
export function sparingly(work, signal) {
  let wake = () => {};
  let isWanted = false;
  const run = oneAtATime(async () => {
    if (document.hidden) {
      await new Promise((done) =>
        document.addEventListener("visibilitychange", done, { once: true }),
      );
    }
    if (signal.aborted) return;
    const beganMs = performance.now();
    isWanted = false;
    await work();
    if (isWanted) return;
    await new Promise((done) => {
      wake = () => done(null);
      setTimeout(wake, Math.min(RESTS_PER_RUN * (performance.now() - beganMs), REST_MS_MAX));
    });
  });
  function hurry() {
    isWanted = true;
    wake();
    run();
  }
  events.addEventListener("end", hurry, { signal });
  return run;
}

/** Tell the views that a command of this user has ended. */
export const announceEnd = () => events.dispatchEvent(new Event("end"));

/** @param {() => void} onAnswer Called after each request, also after a failed one. */
export async function follow(onAnswer) {
  live.confirmedMs = Date.now();
  for (let seen = ""; ; ) {
    const askedMs = Date.now();
    const answer = await ask("look", { seen }, ANSWER_MS_MAX);
    if (answer.status === SIGNED_OUT) return leave(answer.lines[0]);
    if (Date.now() - askedMs > 2 * ANSWER_MS_MAX) continue; // The device slept, so the answer is old.
    const told = answer.id ? answer.told : answer;
    live.error = told && !told.is_ok ? told.lines.join(" ") || "The node refused the request." : "";
    seen = live.error ? "" : answer.id;
    if (!live.error) {
      live.confirmedMs = Date.now();
      setNodeTime(answer.now_ms);
      if (told) {
        live.overview = told.record;
        setWriteRights(!told.record.is_read_only);
        events.dispatchEvent(new Event("change"));
      }
    }
    onAnswer();
    if (live.error) await pause(RETRY_MS);
  }
}
