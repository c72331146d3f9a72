// `#history`: the incidents that any member has recorded, newest first.

import { make, show } from "../core/dom.js";
import { onOverview, sparingly } from "../core/live.js";
import { ask, pause, TOO_MANY } from "../core/node.js";
import { failure, heading, loading, sign } from "../core/parts.js";
import { incidentRow, shortList } from "./lists.js";

/** @import { Happening, Told } from "../core/records.js" */

const ROWS_SHOWN = 20;
const ANSWER_MS_MAX = 15000;
const RETRY_MS = 1000;
const RENEW_MS = 30000;

/** @type {Told<{happenings: Happening[], missing_nodes: string[]} | null> | null} The last answer, shown until there is a newer one. */
let ofAll = null;

/** @type {import("../core/router.js").Open} */
export function open(place, _address, signal) {
  const list = make("div", { id: "happenings" });
  place.append(heading("Incidents"), list);
  /** @param {Happening[]} all */
  function rows(all) {
    if (all.length > 0) return shortList("incidents", all, ROWS_SHOWN, incidentRow);
    if (!ofAll) return loading();
    return ofAll.is_ok ? make("p.card.empty", "Nothing has happened yet.") : failure(ofAll.lines);
  }
  onHistory(
    (all) => show(list, [all, ofAll?.lines, missingNodes()], () => [missingNotice(), rows(all)]),
    signal,
  );
}

export const missingNodes = () => ofAll?.record?.missing_nodes?.join(", ") ?? "";

/** Return a notice if a node that may have recorded more could not be asked. */
export const missingNotice = () =>
  missingNodes() &&
  make(
    "div.notice.warning",
    sign("warning"),
    make("p", `The records of ${missingNodes()} are missing, so incidents may be too.`),
  );

/**
 * Call `listener` at each change with the history of all members, preceded by what this node has seen since.
 * @param {(all: Happening[]) => void} listener
 * @param {AbortSignal} signal
 */
export function onHistory(listener, signal) {
  /** @type {Happening[] | null} */
  let own = null;
  function call() {
    const known = ofAll?.record?.happenings ?? [];
    const newer = own?.filter((each) =>
      known.every((one) => one.name !== each.name && one.time_ms < each.time_ms),
    );
    const updated = known.map((each) => own?.find((one) => one.name === each.name) ?? each);
    listener([...(newer ?? []), ...updated]);
  }
  const renew = sparingly(async () => {
    ofAll = await ask("history", {}, ANSWER_MS_MAX);
    if (!signal.aborted) call();
    if ([0, TOO_MANY].includes(ofAll.status)) renew();
    await pause(RETRY_MS);
  }, signal);
  onOverview(({ happenings }) => {
    // During a failover the members are not asked: this node's own record is enough.
    const isCalm = happenings[0]?.level !== "busy";
    if (!own || (isCalm && JSON.stringify(happenings) !== JSON.stringify(own))) renew();
    own = happenings;
    call();
  }, signal);
  // A member that has just joined may answer for its past only later.
  const timer = setInterval(renew, RENEW_MS);
  signal.addEventListener("abort", () => clearInterval(timer));
}
