// `#resource/NAME`, `#node/NAME` and `#cluster`: the page of one thing, kept up to date.

import { offerButton } from "../change/run.js";
import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { failure, heading, sign } from "../core/parts.js";
import { copiesOf, entriesOf, rowsOf } from "./catalog.js";
import { pageLinks } from "./links.js";
import { resourceOrGroup, resourceRow, shortList } from "./lists.js";
import { drawSections, onDetail } from "./sections.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Detail, Overview, Subject } from "../core/records.js" */

const RESOURCES_SHOWN = 8;

/** @type {import("../core/router.js").Open} */
export function open(place, { kind, name }, signal) {
  const subject = { kind, name };
  const title = name || "Cluster";
  const [top, problems, sections] = [make("div"), make("div"), make("div")];
  const related = make("section");
  place.append(make("div", { id: "detail" }, top, problems, related, sections));
  show(top, title, () => [heading(title), make("p.quiet", { role: "status" }, "Loading …")]);
  onOverview((overview) => showRelated(related, subject, overview), signal);
  onDetail(
    subject,
    (detail, lines) => {
      show(top, detail ? { ...detail, sections: null } : lines, () =>
        detail ? summary(detail, subject) : [heading(title), failure(lines)],
      );
      const all = detail?.sections ?? [];
      const count = all[0]?.title === "Problems" ? 1 : 0;
      show(problems, all.slice(0, count), drawSections);
      show(sections, all.slice(count), drawSections);
    },
    signal,
  );
}

/** @type {(detail: Detail, subject: Subject) => Child} */
function summary({ title, level, state, offers }, subject) {
  const buttons = offers.map((each) => offerButton(each, title));
  return [
    heading(title),
    make(`p.standing.${level}`, sign(level), state),
    make("div.actions", make("div.toolbar", buttons), make("div.links", pageLinks(subject))),
  ];
}

/**
 * Show the resources of a node or the members of a group. A resource's own row links to its node
 * and its group.
 * @type {(place: HTMLElement, subject: Subject, overview: Overview) => void}
 */
function showRelated(place, { kind, name }, overview) {
  const copies = copiesOf(overview);
  if (kind === "node") {
    const rows = rowsOf(entriesOf(copies.filter((each) => each.node === name)), "");
    show(place, rows.length > 0 && rows, () => [
      make("h2", "Resources"),
      shortList("related", rows, RESOURCES_SHOWN, resourceOrGroup),
    ]);
  } else if (kind === "resource") {
    const entries = entriesOf(copies.filter((each) => [each.name, each.parent].includes(name)));
    show(place, entries.length > 0 && entries, () => [
      make("h2", entries[0].name === name ? "Placement" : "Members"),
      shortList("related", entries, RESOURCES_SHOWN, resourceRow),
    ]);
  }
}
