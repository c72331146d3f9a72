// #changes: the pending edits, what they would do together, Apply, and Undo afterwards.

import { make, show } from "../core/dom.js";
import { onOverview, sparingly } from "../core/live.js";
import { ask, askPatiently, mayChange, oneAtATime } from "../core/node.js";
import { command, failure, heading, loading, prose, sign } from "../core/parts.js";
import { editCount } from "./bar.js";
import { conflictNotice, distinctConflicts, preview, reportNotices } from "./difference.js";
import { askPending, isOutdated, onPending } from "./pending.js";
import { runNow } from "./run.js";

/** @import { Level, Told } from "../core/records.js" */
/** @import { Edit, Pending, Report, Result } from "./records.js" */

const MOVED =
  "Nothing was applied, because the cluster has changed since the preview. The preview below is new: check it, and apply again.";
const UNKNOWN =
  "The node did not respond, so the edits may or may not have been applied. Check the configuration before you try again.";

/** @type {import("../core/router.js").Open} */
export async function open(place, _address, signal) {
  const title = heading("Pending edits");
  const message = make("div", { role: "status", id: "change-message" });
  const body = make("div", loading());
  place.append(title, message, body);
  if (!mayChange()) {
    body.replaceChildren(make("p.card.empty", "You can only read, so you have no pending edits."));
    return;
  }

  /** @type {Pending} */
  let pending;
  /** @type {{ids: number[], told: Told<Result | null>, code: string} | null} */
  let review = null;
  /** The code of the first preview of these edits. Only the user replaces it with another. */
  let seen = "";
  let isApplying = false;

  const ids = () => pending.edits.map((each) => each.id);
  const draw = () => show(body, [pending, review, isApplying, seen], content);

  const renew = oneAtATime(async () => {
    if (signal.aborted || isApplying || pending.is_applying || pending.edits.length === 0) return;
    const asked = ids();
    const answer = await askPatiently("review");
    const before = review;
    review = { ids: answer.ids ?? asked, told: answer.told ?? answer, code: answer.code ?? "" };
    if (!seen || String(before?.ids) !== String(review.ids)) seen = review.code;
    draw();
    if (String(review.ids) !== String(ids())) await askPending("pending");
  });

  /** @type {(level: Level, lines: string[], reports?: Report[]) => void} */
  function say(level, lines, reports = []) {
    message.replaceChildren(
      ...(lines.length > 0 ? [make(`div.notice.${level}`, sign(level), prose(lines))] : []),
      ...reportNotices(reports),
    );
    const first = title.querySelector("h1");
    first?.setAttribute("tabindex", "-1");
    first?.focus();
  }

  /** @type {(name: "unstage" | "keep", request: object) => Promise<void>} */
  async function alter(name, request) {
    const told = await askPending(name, request);
    seen = "";
    say("broken", told.edits ? [] : told.lines);
    renew();
  }

  function acceptPreview() {
    seen = review?.code ?? "";
    draw();
  }

  async function apply() {
    isApplying = true;
    say("busy", ["Applying the edits. This continues if you leave the page."]);
    draw();
    const told = await ask("apply", { ids: ids(), code: seen });
    /** @type {Report[]} */
    const reports = told.record?.reports ?? [];
    review = null;
    await askPending("pending");
    isApplying = false;
    if (told.is_ok) say("well", ["The edits were applied."], reports);
    else if (told.status === 0) say("warning", [UNKNOWN]);
    else if (isOutdated(told)) say("warning", [MOVED]);
    else
      say("broken", ["The edits were not applied.", ...(told.record ? [] : told.lines)], reports);
    draw();
    renew();
  }

  /** @param {number[]} epochs */
  async function undo(epochs) {
    const words = ["config", "undo", ...epochs.map(String)];
    const ended = await runNow({ title: "Undo the last change", verb: "Undo", words });
    if (ended?.is_ok) say("well", ["The change was undone."]);
  }

  /**
   * @param {Edit} edit
   * @param {Result | null} result
   * @param {boolean} isBusy
   */
  function editRow(edit, result, isBusy) {
    const earlier = pending.edits.slice(0, pending.edits.indexOf(edit));
    const from = earlier.flatMap((each) => each.lines).length;
    const to = from + edit.lines.length;
    const conflicts = distinctConflicts(
      result?.conflicts.filter(
        ({ command }) => command !== null && command >= from && command < to,
      ) ?? [],
    );
    const remove = () => alter("unstage", { ids: [edit.id] });
    const keep = () => alter("keep", { ids: [edit.id], epoch: result?.epoch });
    const choices = make(
      "div.offers",
      make("button", { click: remove }, "Keep theirs, and remove my edit"),
      make("button", { click: keep }, "Overwrite with my edit"),
    );
    const label = `Remove: ${edit.title}`;
    return make(
      "li.padded",
      make(
        "div.spread",
        make("p.what", edit.title),
        make("button", { click: remove, disabled: isBusy, "aria-label": label }, "Remove"),
      ),
      edit.lines.map(command),
      reportNotices(result?.commands.slice(from, to).flatMap((each) => each.reports) ?? []),
      conflicts.map((each) => conflictNotice(each, each === conflicts.at(-1) && choices)),
    );
  }

  function content() {
    const { edits, applied } = pending;
    if (edits.length === 0) return [applied && lastChange(applied, undo), nothingPending()];
    const told = String(review?.ids) === String(ids()) ? review?.told : null;
    const result = told?.record ?? null;
    const isBusy = isApplying || pending.is_applying;
    const hasFailed = result?.commands.some((each) =>
      each.reports.some((one) => one.severity === "error"),
    );
    const isReady = !isBusy && told?.is_ok && result && result.differences.length > 0;
    const isNew = isReady && review?.code !== seen;
    const blocked = hasFailed
      ? "Remove the edit that no longer works."
      : result?.conflicts.length && "Resolve the conflict above first.";
    return [
      make("p.quiet", `${editCount(edits.length)}. They are applied together, or not at all.`),
      make(
        "div.card.list.edits",
        make(
          "ul",
          edits.map((each) => editRow(each, result, isBusy)),
        ),
      ),
      !told && !isBusy && make("p.empty", { role: "status" }, "Calculating the preview …"),
      told && !result && [failure(told.lines), make("button", { click: renew }, "Try again")],
      result && !hasFailed && preview(result, "h2"),
      make(
        "div.toolbar.decision",
        make(
          "button.primary",
          { id: "apply", disabled: !isReady || isNew, click: apply },
          isBusy ? "Applying …" : "Apply",
        ),
        make(
          "button.harsh",
          { disabled: isBusy, click: () => alter("unstage", { ids: ids() }) },
          "Discard all",
        ),
        blocked && make("span.quiet", blocked),
        isNew && [
          make(
            "span.quiet",
            { role: "status" },
            "The cluster has changed, and so has the preview.",
          ),
          make("button", { click: acceptPreview }, "I have read the new preview"),
        ],
      ),
    ];
  }

  const first = await askPending("pending");
  if (!first.edits) return body.replaceChildren(failure(first.lines));
  onPending((now) => {
    pending = now;
    draw();
    renew();
  }, signal);
  const renewSparingly = sparingly(renew, signal);
  let isFirst = true;
  onOverview(() => {
    if (!isFirst) renewSparingly();
    isFirst = false;
  }, signal);
}

const nothingPending = () =>
  make(
    "p.card.empty",
    "No edits are pending. What you edit is collected here until you apply it. Earlier changes are among the ",
    make("a", { href: "#checkpoints" }, "checkpoints"),
    ".",
  );

/**
 * @param {{titles: string[], epochs: number[]}} applied
 * @param {(epochs: number[]) => unknown} undo
 */
function lastChange({ titles, epochs }, undo) {
  return make(
    "div.card.padded.spread.applied",
    make(
      "div",
      make("p.quiet", "Your last change"),
      make(
        "ul",
        titles.map((each) => make("li", each)),
      ),
    ),
    make("button", { click: () => undo(epochs), "aria-haspopup": "dialog" }, "Undo…"),
  );
}
