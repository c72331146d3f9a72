// `#problem/ID`: one problem. Alerts add `?at=SECONDS`, for the incident of that time. That is shown
// too, and is still there when the problem is over.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { heading, loading, prose } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { concern, verdict } from "./concern.js";
import { drawIncident } from "./incident.js";
import { onDetail } from "./sections.js";

/** @import { Concern, Overview } from "../core/records.js" */

/** @type {import("../core/router.js").Open} */
export function open(place, { name: id, query }, signal) {
  const [now, then] = [make("div"), make("section", { id: "detail" })];
  place.append(now, then);
  onOverview((overview) => {
    const found = overview.concerns.find((root) =>
      [root, ...root.consequences].some((each) => each.id === id),
    );
    show(now, [found, overview.headline], () => (found ? present(found) : over(id, overview)));
  }, signal);

  if (!query.has("at")) return;
  then.append(loading());
  onDetail(
    { kind: "episode", name: `@${query.get("at")}` },
    (detail, lines) =>
      show(then, [detail, lines], () =>
        detail
          ? [
              make(
                "h2",
                make(
                  "a",
                  { href: linkTo("episode", detail.incident) },
                  `Incident ${detail.incident}`,
                ),
              ),
              drawIncident(detail),
            ]
          : [make("h2", "Incident"), make("div.card.padded", prose(lines))],
      ),
    signal,
  );
}

/** @param {Concern} problem */
function present(problem) {
  const summary = { level: problem.level, headline: problem.title, facts: [], first: problem };
  return [verdict(summary), make("ul.card.list", concern(problem, true))];
}

/** @type {(id: string, overview: Overview) => HTMLElement[]} */
function over(id, { headline }) {
  const gone = make("p", "The cluster does not have the problem ", make("code", id), " now.");
  const next = make(
    "p",
    make("a", { href: "#" }, "Overview"),
    `: ${headline} · `,
    make("a", { href: "#history" }, "All incidents"),
  );
  return [heading("This problem is not current"), make("div.card.padded", gone, next)];
}
