// The other clusters that this node is authenticated to, beside its own.

import { make, show } from "../core/dom.js";
import { live, onOverview } from "../core/live.js";
import { ask, pageOf, pause, TOO_MANY } from "../core/node.js";
import { sign } from "../core/parts.js";
import { counted } from "./lists.js";

/** @import { Neighbour, Overview } from "../core/records.js" */

const ANSWER_MS_MAX = 15000;
const RENEW_MS = 10000;
const RENEW_WITHOUT_OTHERS_MS = 60000;
const NAMES_SHOWN_MAX = 6;

/**
 * Keep `place` up to date. It stays empty if the node knows no other cluster.
 * @param {HTMLElement} place
 * @param {AbortSignal} signal
 */
export async function followClusters(place, signal) {
  /** @type {Neighbour[]} */
  let neighbours = [];
  const draw = () =>
    show(place, neighbours.length > 0 && [live.overview, neighbours], () => [
      make("h2", "All clusters"),
      make(
        "div.grid",
        live.overview?.cluster && cluster(live.overview, "#"),
        neighbours.map((each) => cluster(each.overview, pageOf(each.address, each.port))),
      ),
    ]);
  onOverview(draw, signal);
  while (!signal.aborted) {
    const told = await ask("others", {}, ANSWER_MS_MAX);
    const mayBeSome = neighbours.length > 0 || told.status === TOO_MANY;
    neighbours = told.record?.clusters ?? [];
    draw();
    await pause(mayBeSome || neighbours.length > 0 ? RENEW_MS : RENEW_WITHOUT_OTHERS_MS);
  }
}

/** @type {(overview: Overview, href: string) => HTMLElement} */
function cluster(overview, href) {
  const [first] = overview.concerns;
  return make(
    `article.card.node.${overview.level}`,
    make(
      "h3",
      make(
        "a.head",
        { href },
        make("span.name", overview.cluster || overview.node),
        sign(overview.level),
      ),
    ),
    make("p.until", first && !first.title ? first.what : overview.headline),
    make(
      "ul",
      overview.columns.map(({ name, level, state, items }) =>
        make(
          `li.item.${level}`,
          sign(level),
          make(
            "span.name",
            name,
            " ",
            make(
              "small",
              items.length > NAMES_SHOWN_MAX
                ? counted(items.length, "resource")
                : items.map((each) => each.name).join(", "),
            ),
          ),
          make("span.state", state),
        ),
      ),
    ),
  );
}
