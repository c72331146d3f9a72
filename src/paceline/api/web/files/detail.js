// The closer look at one thing: a `Detail`, in a drawer that follows the cluster while it is open.

import { offerButton } from "./action.js";
import { ask, oneAtATime } from "./node.js";
import { byId, clock, duration, make, prose, show, sign } from "./parts.js";

const ANSWER_MS_MAX = 20000;

let subject = null;

export function openDetail(chosen) {
  subject = chosen;
  show("detail-body", { lines: ["Loading …"], subject }, problem);
  if (!byId("detail").open) byId("detail").showModal();
  renewDetail();
}

export const renewDetail = oneAtATime(async () => {
  if (!byId("detail").open) return;
  const asked = subject;
  const told = await ask("detail", { subject }, ANSWER_MS_MAX);
  if (asked === subject) show("detail-body", told, told.is_ok ? detail : problem);
});

const title = (text) => make("h2", { id: "detail-title" }, text);
const problem = ({ lines }) => [title(subject.name || "Cluster"), prose(lines)];

function detail({ record }) {
  return [
    title(record.title),
    make(`p.standing.${record.level}`, sign(record.level), record.state),
    make("div.offers", record.offers.map((each) => offerButton(each, record.title))),
    record.sections.map((each) => make("section", make("h3", each.title), FORMS[each.form](each))),
  ];
}

const FORMS = {
  prose: ({ lines }) => prose(lines),
  listing: ({ lines }) => make("pre", lines.join("\n")),
  rows: ({ rows }) => make("ul.rows", rows.map((each) => row(each))),
  scale: ({ rows }) => make("ul.rows", rows.map((each) => row(each, bar(each, rows)))),
};

function row({ level, what, time_ms: timeMs, took_ms: tookMs, said }, drawing) {
  const times = [timeMs && clock(timeMs), tookMs && duration(tookMs)].filter(Boolean);
  return make(`li.${level}`,
    sign(level),
    make("div",
      make("div.spread", make("span", what), make("span.quiet", times.join(" · "))),
      drawing,
      said && make("p.why", said)));
}

/** Return a step drawn to the scale of all. */
function bar(step, steps) {
  const beginMs = Math.min(...steps.map((each) => each.time_ms));
  const wholeMs = Math.max(1, ...steps.map((each) => each.time_ms + each.took_ms - beginMs));
  const filled = make("span");
  filled.style.marginLeft = `${(99 * (step.time_ms - beginMs)) / wholeMs}%`;
  filled.style.width = `${1 + (99 * step.took_ms) / wholeMs}%`;
  return make("div.bar", filled);
}
