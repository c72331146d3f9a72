// Requests to the node that served this page (api/web/site.py), and the session with it.

/** @import { Told } from "./records.js" */
/** @typedef {{token: string, user: string, may_act: boolean}} Session */

const KEY = "paceline-session";
const READ_MS_MAX = 120000;
const BUSY_TRIES_MAX = 20;
const BUSY_PAUSE_MS = 500;
export const SIGNED_OUT = 401;
export const TOO_MANY = 429;

/** @returns {Session | null} null if nobody is signed in. */
export function session() {
  return JSON.parse(localStorage.getItem(KEY) ?? "null");
}

/** @param {Session | null} value */
export function keepSession(value) {
  localStorage.setItem(KEY, JSON.stringify(value));
}

let hasWriteRights = false;

/** @param {boolean} value Whether ACLs allow the user any change. Each overview says so. */
export function setWriteRights(value) {
  hasWriteRights = value;
}

/** Say whether to show the controls that change something. The server checks again. */
export function mayChange() {
  return hasWriteRights && Boolean(session()?.may_act);
}

/**
 * Send a request. Never throws: if no answer comes, `status` is 0.
 * @param {string} name
 * @param {object} [request]
 * @param {number} [waitMs] 0 waits without a timeout.
 * @returns {Promise<Told>}
 */
export async function ask(name, request = {}, waitMs = 0) {
  try {
    const response = await fetch(`/page/${name}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Authorization: `Bearer ${session()?.token}` },
      body: JSON.stringify(request),
      signal: waitMs ? AbortSignal.timeout(waitMs) : null,
    });
    const answer = await response.json();
    return { lines: [answer.message ?? ""], ...answer, status: response.status };
  } catch {
    return { status: 0, is_ok: false, lines: ["The node is not responding."], record: null };
  }
}

/**
 * Send a request that changes nothing, and retry while the node is too busy for it.
 * @param {string} name
 * @param {object} [request]
 */
export async function askPatiently(name, request = {}) {
  for (let tries = 1; ; tries += 1) {
    const told = await ask(name, request, READ_MS_MAX);
    if (told.status !== TOO_MANY || tries === BUSY_TRIES_MAX) return told;
    await pause(BUSY_PAUSE_MS);
  }
}

/**
 * Run a command that changes nothing. It needs a row in api/web/reads.py.
 * @param {...string} words
 */
export const read = (...words) => askPatiently("read", { words });

/** @param {number} ms */
export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Return a function that runs `work`. Calls during a run cause one more run after it.
 * @param {() => Promise<unknown>} work
 */
export function oneAtATime(work) {
  let isWanted = false;
  let isRunning = false;
  return async () => {
    isWanted = true;
    if (isRunning) return;
    isRunning = true;
    try {
      while (isWanted) {
        isWanted = false;
        await work();
      }
    } finally {
      isRunning = false;
    }
  };
}

/**
 * Return the address of the web UI of another host.
 * @param {string} host
 * @param {string | number} [port]
 */
export function pageOf(host, port = location.port) {
  return `https://${host.includes(":") ? `[${host}]` : encodeURIComponent(host)}:${port}/`;
}

/** Say whether the browser comes through a tunnel, so that the names of other nodes lead nowhere. */
export const isTunnelled = () => ["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
