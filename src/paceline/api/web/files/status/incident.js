// `#episode/NAME`, or `#episode?at=SECONDS` for the one at that time: an incident's timeline and reasons.

import { make, show } from "../core/dom.js";
import { failure, heading, loading, sign } from "../core/parts.js";
import { drawSections, onDetail } from "./sections.js";

/** @import { Detail } from "../core/records.js" */

/** @type {import("../core/router.js").Open} */
export function open(place, { name, query }, signal) {
  const body = make("div", { id: "detail" });
  place.append(body);
  const title = `Incident ${name}`.trim();
  show(body, title, () => [heading(title), loading()]);
  const subject = { kind: "episode", name: name || `@${query.get("at")}` };
  onDetail(
    subject,
    (detail, lines) =>
      show(body, [detail, lines], () =>
        detail
          ? [heading(`Incident ${detail.incident}`), drawIncident(detail)]
          : [heading(title), failure(lines)],
      ),
    signal,
  );
}

/** @param {Detail} incident */
export function drawIncident({ level, title, state, sections }) {
  const story = make("div", make("p.what", title), make("p", state));
  return [make(`div.notice.story.${level}`, sign(level), story), drawSections(sections)];
}
