// `#resource/NAME`, `#node/NAME`, `#episode/NAME` and `#cluster`: the page of one thing, kept up to date.

import { offerButton } from "../change/run.js";
import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { askPatiently, oneAtATime } from "../core/node.js";
import { failure, heading, loading, prose, sign } from "../core/parts.js";
import { clock, duration } from "../core/time.js";
import { copiesOf, entriesOf, rowsOf } from "./catalog.js";
import { pageLinks } from "./links.js";
import { resourceOrGroup, resourceRow, shortList } from "./lists.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Detail, Overview, Row, Section, Subject } from "../core/records.js" */

const RESOURCES_SHOWN = 8;

/** @type {import("../core/router.js").Open} */
export function open(place, { kind, name }, signal) {
  const subject = { kind, name };
  const fallback = kind === "episode" ? `Incident ${name}` : name || "Cluster";
  const [top, related, sections] = [make("div"), make("section"), make("div")];
  place.append(make("div", { id: "detail" }, top, related, sections));
  show(top, fallback, () => [heading(fallback), loading()]);

  const renew = oneAtATime(async () => {
    if (signal.aborted) return;
    const told = await askPatiently("detail", { subject });
    /** @type {Detail | null} */
    const detail = told.is_ok ? told.record : null;
    show(top, detail ? { ...detail, sections: null } : told.lines, () =>
      detail ? summary(detail, subject) : [heading(fallback), failure(told.lines)],
    );
    show(sections, detail?.sections, (all) =>
      all.map((each) =>
        make("section", make("h2", each.title), make("div.card.padded", FORMS[each.form](each))),
      ),
    );
  });
  let isFirst = true;
  onOverview((overview) => {
    showRelated(related, subject, overview);
    if (!isFirst) renew();
  }, signal);
  isFirst = false;
  renew();
}

/** @type {(detail: Detail, subject: Subject) => Child} */
function summary({ title, level, state, offers }, { kind, name }) {
  return [
    heading(title, pageLinks(kind, name)),
    make(`p.standing.${level}`, sign(level), state),
    make(
      "div.offers",
      offers.map((each) => offerButton(each, title)),
    ),
  ];
}

/**
 * Show the resources of a node or the members of a group. A resource's own row links to its node and group.
 * @type {(place: HTMLElement, subject: Subject, overview: Overview) => void}
 */
function showRelated(place, { kind, name }, overview) {
  const entries = entriesOf(
    copiesOf(overview).filter((each) =>
      kind === "node"
        ? each.node === name
        : kind === "resource" && [each.name, each.parent].includes(name),
    ),
  );
  show(place, entries.length > 0 && entries, () =>
    kind === "node"
      ? [
          make("h2", "Resources"),
          shortList("related", rowsOf(entries, ""), RESOURCES_SHOWN, resourceOrGroup),
        ]
      : [
          make("h2", entries[0].name === name ? "Placement" : "Members"),
          shortList("related", entries, RESOURCES_SHOWN, resourceRow),
        ],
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
function row({ level, what, time_ms: timeMs, took_ms: tookMs, said }, drawing) {
  const times = [timeMs && clock(timeMs), tookMs && duration(tookMs)].filter(Boolean);
  return make(
    `li.${level}`,
    sign(level),
    make(
      "div",
      make("div.spread", make("span", what), make("span.quiet", times.join(" · "))),
      drawing,
      said && make("p.why", said),
    ),
  );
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
