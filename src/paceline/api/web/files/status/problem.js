// `#problem/ID`: one problem.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { heading } from "../core/parts.js";
import { concern } from "./concern.js";

/** @type {import("../core/router.js").Open} */
export function open(place, { name: id }, signal) {
  onOverview(({ concerns }) => {
    const found = concerns.find((root) =>
      [root, ...root.consequences].some((each) => each.id === id),
    );
    show(place, [found], () =>
      found
        ? [heading(found.what.replace(/\.$/, "")), make("ul.card.list", concern(found, true))]
        : [
            heading("This problem is over"),
            make("p.card.empty", `The cluster does not have the problem ${id} now.`),
          ],
    );
  }, signal);
}
