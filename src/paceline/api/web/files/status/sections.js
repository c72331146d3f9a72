// The sections of a `Detail`, and asking the node for one.

import { make } from "../core/dom.js";
import { live, onOverview, sparingly } from "../core/live.js";
import { askPatiently } from "../core/node.js";
import { prose, sign } from "../core/parts.js";
import { clock, duration } from "../core/time.js";
import { rowLinks } from "./links.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Detail, Row, Section, Subject } from "../core/records.js" */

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
  return sections.map((each) =>
    make("section", make("h2", each.title), make("div.card.padded", FORMS[each.form](each))),
  );
}

/** @type {Record<Section["form"], (section: Section) => Child>} */
const FORMS = {
  prose: ({ lines }) => prose(lines),
  listing: ({ lines }) => make("pre", lines.join("\n")),
  rows: ({ rows }) =>
    make(
      "ul.rows",
      rows.map((each) => row(each, null)),
    ),
  scale: ({ rows }) =>
    make(
      "ul.rows",
      rows.map((each) => row(each, bar(each, rows))),
    ),
};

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
