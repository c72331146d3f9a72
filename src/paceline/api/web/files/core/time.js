// Times and durations as text. Ages are counted by the node's clock, because the browser's may be wrong.

import { make } from "./dom.js";

let nodeAheadMs = 0;

export const nodeTime = () => Date.now() + nodeAheadMs;

/** @param {number} ms */
export function duration(ms) {
  const seconds = ms / 1000;
  if (ms < 1000) return `${ms} ms`;
  if (seconds < 90) return `${+seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

// Creating a format is slow, and `toLocaleTimeString` does so at each call.
const TIME = new Intl.DateTimeFormat([], { timeStyle: "medium", hourCycle: "h23" });
const DAY = new Intl.DateTimeFormat([], { month: "short", day: "numeric" });

/**
 * Return a time in the browser's zone, with its day unless that is today.
 * @param {number} ms
 */
export function clock(ms) {
  const isToday = new Date(ms).toDateString() === new Date().toDateString();
  return isToday ? TIME.format(ms) : `${DAY.format(ms)}, ${TIME.format(ms)}`;
}

/** @param {HTMLElement} element */
function writeAge(element) {
  const ms = Number(element.dataset.ms);
  const nowMs = nodeTime();
  const age = duration(Math.max(1, Math.round(Math.abs(nowMs - ms) / 1000)) * 1000);
  const text =
    "bare" in element.dataset
      ? age
      : `${clock(ms)} (${ms > nowMs + 1000 ? `in ${age}` : `${age} ago`})`;
  if (element.textContent !== text) element.textContent = text;
  return element;
}

/**
 * Return an element with a time and how long ago that was. It keeps counting.
 * @param {number} ms
 */
export function moment(ms) {
  return writeAge(make("time", { datetime: new Date(ms).toISOString(), "data-ms": ms }));
}

/**
 * Return an element with the time since `ms`. A screen reader does not announce every second.
 * @param {number} ms
 */
export function elapsed(ms) {
  return writeAge(make("time", { "data-ms": ms, "data-bare": "", "aria-live": "off" }));
}

/** @param {number} nowMs The time on the node. */
export function setNodeTime(nowMs) {
  nodeAheadMs = nowMs - Date.now();
}

export function updateAges() {
  for (const each of document.querySelectorAll("time")) if (each.dataset.ms) writeAge(each);
}
