// The bar below every view: how many edits are pending, and which commands still run.

import { byId, loadStyle, make, show } from "../core/dom.js";
import { sign } from "../core/parts.js";
import { address, onNavigate } from "../core/router.js";
import { lostCount, onPending, refreshPending } from "./pending.js";
import { showOutput } from "./run.js";

/** @import { Pending } from "./records.js" */

const RUNNING_MS = 2000;

/** @type {Pending | null} */
let pending = null;
let lost = lostCount;

/** @param {number} count */
export const editCount = (count) => `${count} pending edit${count === 1 ? "" : "s"}`;

async function draw() {
  const count = address().kind === "changes" ? 0 : (pending?.edits.length ?? 0);
  const running = pending?.running ?? [];
  if (count || lost || running.length > 0) await loadStyle("change");
  show(byId("pending"), [count, running, lost], () => [
    lost > 0 &&
      make(
        "div.warning",
        sign("warning"),
        make(
          "p",
          `Your last session ended with ${editCount(lost)}. If you had clicked Apply, see `,
          make("a", { href: "#checkpoints" }, "what was changed"),
          ". Otherwise nothing was applied.",
        ),
        make("button", { click: dismiss }, "Dismiss"),
      ),
    running.map((run) =>
      make(
        "div.busy",
        sign("busy"),
        make("p", run.title),
        make("button", { click: () => showOutput(run), "aria-haspopup": "dialog" }, "Show output"),
      ),
    ),
    count > 0 &&
      make(
        "div.busy",
        make("p", make("strong", editCount(count)), make("span.wide", ", not yet applied")),
        make("a.button.primary", { href: "#changes" }, "Review and apply"),
      ),
  ]);
}

function dismiss() {
  lost = 0;
  draw();
  byId("view").focus({ preventScroll: true });
}

export function startBar() {
  byId("pending").ariaLive = "polite";
  onNavigate(draw);
  onPending((now) => {
    pending = now;
    draw();
  });
  refreshPending();
  setInterval(
    () => (pending?.running.length || pending?.is_applying) && refreshPending(),
    RUNNING_MS,
  );
}
