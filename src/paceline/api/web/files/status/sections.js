// The sections of a `Detail`, and asking the node for one.

import { make } from "../core/dom.js";
import { live, onOverview, sparingly } from "../core/live.js";
import { askPatiently } from "../core/node.js";
import { fold, prose, sign } from "../core/parts.js";
import { clock, duration } from "../core/time.js";
import { rowLinks } from "./links.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Detail, Row, Section, Subject } from "../core/records.js" */

const LINES_MAX = 40;
const LINES_SHOWN = 15;

/**
 * Call `listener` with the details of a thing, now and when the cluster has changed.
 * @param {Subject} subject
 * @param {(detail: Detail | null, lines: string[]) => void} listener `lines` say why there are none.
 * @param {AbortSignal} signal
 */
export function onDetail(subject, listener, signal) {
  const renew = sparingly(async () => {
    const told = await askPatiently("detail", { subject });
    listener(told.is_ok ? told.record : null, told.lines);
  }, signal);
  // An incident can be shown even without an overview.
  if (!live.overview) renew();
  onOverview(renew, signal);
}

/** @param {Section[]} sections */
export function drawSections(sections) {
  return sections.map((each) => {
    const card = () => make("div.card.padded", shortened(each));
    return each.is_folded
      ? fold("section", `section ${each.title}`, each.title, card)
      : make("section", make("h2", each.title), card());
  });
}

/**
 * Return a section's content. Most of a long one is folded.
 * @param {Section} section
 */
function shortened(section) {
  const count = section.lines.length + section.rows.length;
  if (count <= LINES_MAX) return content(section, 0, count);
  const rest = () => content(section, LINES_SHOWN, count);
  return [
    content(section, 0, LINES_SHOWN),
    fold("rest", section.title, `${count - LINES_SHOWN} more`, rest),
  ];
}

/** @type {(section: Section, begin: number, end: number) => Child} */
function content({ form, lines, rows }, begin, end) {
  if (form === "prose") return prose(lines.slice(begin, end));
  if (form === "listing") return make("pre", lines.slice(begin, end).join("\n"));
  const drawn = rows
    .slice(begin, end)
    .map((each) => row(each, form === "scale" && bar(each, rows)));
  return make("ul.rows", drawn);
}

/** @type {(row: Row, drawing: Child) => HTMLElement} */
function row(each, drawing) {
  const times = [each.time_ms && clock(each.time_ms), each.took_ms && duration(each.took_ms)];
  const notes = [...times, ...rowLinks(each)]
    .filter(Boolean)
    .map((one, at) => [at > 0 && " · ", one]);
  const text = make("div.spread", make("span", each.what), make("span.quiet", notes));
  const said = each.said && make("p.why", each.said);
  return make(`li.${each.level}`, sign(each.level), make("div", text, drawing, said));
}

/**
 * Return a step drawn to the scale of all steps.
 * @type {(step: Row, steps: Row[]) => HTMLElement}
 */
function bar(step, steps) {
  const beginMs = Math.min(...steps.map((each) => each.time_ms));
  const wholeMs = Math.max(1, ...steps.map((each) => each.time_ms + each.took_ms - beginMs));
  const filled = make("span");
  filled.style.marginLeft = `${(99 * (step.time_ms - beginMs)) / wholeMs}%`;
  filled.style.width = `${1 + (99 * step.took_ms) / wholeMs}%`;
  return make("div.bar", filled);
}
