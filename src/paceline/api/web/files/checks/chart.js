// A service's availability as a timeline. The table of outages beside it has the same as text.

import { make, makeSvg } from "../core/dom.js";
import { linkTo } from "../core/router.js";
import { clock, duration } from "../core/time.js";

/** @typedef {"up" | "unplanned" | "planned" | "no-data"} State */
/** @typedef {{began_ms: number, ended_ms: number, state: State, incident: string}} Period */
/** @typedef {{since_ms: number, until_ms: number}} Window */

/** In the order of drawing: short periods are widened, and an outage must not be covered. */
export const STATES = {
  "no-data": "No data",
  up: "Up",
  planned: "Planned downtime",
  unplanned: "Unplanned downtime",
};
const WIDTH = 1000;
const BAR_WIDTH_MIN = 5;
/** Colour is not the only difference: each state has its own height. */
const HEIGHTS = { "no-data": 2, up: 12, planned: 22, unplanned: 32 };

/** @param {Period} period */
export const isOutage = ({ state }) => state === "planned" || state === "unplanned";

/**
 * Return the timeline. Its outages link to their incidents.
 * @param {Period[]} periods
 * @param {Window} window
 * @param {string} label
 */
export function chart(periods, { since_ms, until_ms }, label) {
  const scale = WIDTH / Math.max(1, until_ms - since_ms);
  /** @param {Period} period */
  function bar(period) {
    const { began_ms, ended_ms, state, incident } = period;
    const width = Math.max((ended_ms - began_ms) * scale, state === "no-data" ? 0 : BAR_WIDTH_MIN);
    const x = Math.min((began_ms - since_ms) * scale, WIDTH - width);
    const height = HEIGHTS[state];
    const text = `${STATES[state]}: ${duration(ended_ms - began_ms)} from ${clock(began_ms)}`;
    const y = (HEIGHTS.unplanned - height) / 2;
    const shape = makeSvg(`rect.${state}`, { x, y, width, height }, makeSvg("title", text));
    // The keyboard reaches the same links in the table.
    return incident
      ? makeSvg("a", { href: linkTo("episode", incident), tabindex: -1 }, shape)
      : shape;
  }
  const bars = Object.keys(STATES).map((state) =>
    periods.filter((each) => each.state === state).map(bar),
  );
  const viewBox = `0 0 ${WIDTH} ${HEIGHTS.unplanned}`;
  const picture = makeSvg(
    "svg",
    { viewBox, preserveAspectRatio: "none", "aria-hidden": true },
    bars,
  );
  return make("div.chart", picture, make("span.unseen", label));
}

/** @param {Window} window */
export const axis = ({ since_ms, until_ms }) =>
  make("p.spread.quiet", make("span", clock(since_ms)), make("span", clock(until_ms)));

/** @param {Record<State, number>} [totalsMs] Shows each state's total. */
export const legend = (totalsMs) =>
  make(
    "ul.legend",
    /** @type {State[]} */ (["up", "unplanned", "planned", "no-data"]).map((state) =>
      make(
        "li",
        make(`span.swatch.${state}`),
        STATES[state],
        totalsMs && make("strong", totalsMs[state] ? duration(totalsMs[state]) : "none"),
      ),
    ),
  );
