// The dialog of a command: first what the cluster would do, then the button that does it, then the output.

import { byId, loadStyle, make, show } from "../core/dom.js";
import { announceEnd, onOverview } from "../core/live.js";
import { ask, askPatiently, oneAtATime, pause } from "../core/node.js";
import { command, fold, prose, sign } from "../core/parts.js";
import {
  conflictNotice,
  preview,
  reportNotices,
  takeParagraphs,
  withOutageFirst,
} from "./difference.js";
import { isOutdated, refreshPending } from "./pending.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Level, Told } from "../core/records.js" */
/** @import { Result, Running } from "./records.js" */
/** @typedef {{is_ok: boolean, lines: string[]}} Ended */
/** @typedef {{label: string, request: {command: string} | {words: string[], answers: string[]}}} Choice */

const UNKNOWN =
  "The node did not respond, so the command may or may not have taken effect. Check the status before you try again.";
const FOLLOW_MS_MAX = 15000;
const SILENT_TRIES_MAX = 20;
const RETRY_MS = 1000;
const STEPS_FOLDED_MIN = 4;

const dialog = /** @type {HTMLDialogElement} */ (byId("action"));
const select = /** @type {HTMLSelectElement} */ (byId("choices"));
const confirm = /** @type {HTMLButtonElement} */ (byId("confirm"));
const cancel = byId("cancel");

/** Aborts when the dialog is taken for another command. */
let use = new AbortController();

await loadStyle("change");
// A form that has succeeded opens another page behind the dialog, which sends no such event.
window.addEventListener("popstate", () => dialog.close());

/** @param {string} title */
function open(title) {
  use.abort();
  use = new AbortController();
  byId("action-title").textContent = title;
  if (!dialog.open) dialog.showModal();
  return use.signal;
}

/**
 * @param {Level} level
 * @param {string} heading
 * @param {unknown} [shown] What `draw` shows.
 * @param {() => Child} [draw]
 */
function tell(level, heading, shown = null, draw = () => null) {
  show(byId("foreseen"), [heading, shown], () => [
    make(`p.standing.${level}`, sign(level), heading),
    draw(),
  ]);
}

/** @param {string[]} lines Output in which each step of the command begins with `+`. */
function withStepsFolded(lines) {
  const steps = lines.filter((line) => line.startsWith("+ "));
  const [intents, others] = takeParagraphs(
    lines.filter((line) => !line.startsWith("+ ")),
    "This would ", // See display/changes.py.
  );
  const rest = withOutageFirst(others);
  const isFolded = steps.length >= (intents.length > 0 ? 1 : STEPS_FOLDED_MIN);
  const count = `${steps.length} ${steps.length === 1 ? "step" : "steps"}`;
  return [
    intents.length > 0 && make("div.intents", prose(intents)),
    prose(isFolded ? rest : [...rest, ...steps]),
    isFolded && fold("steps", "steps", count, () => prose(steps)),
  ];
}

/** @param {Told<Result | null> | null} told null if the command has no preview. */
function tellPreview(told) {
  if (!told) return tell("off", "Nothing has been changed yet. This command has no preview.");
  const { is_ok, record, lines } = told;
  const draw = () =>
    record
      ? [
          record.conflicts.map((each) => conflictNotice(each)),
          reportNotices(record.commands.flatMap((each) => each.reports)),
          is_ok ? preview(record, "h3") : reportNotices(record.reports),
        ]
      : withStepsFolded(lines);
  if (is_ok) tell("off", "Preview: nothing has been changed yet", told, draw);
  else tell("broken", "This action is not possible", told, draw);
}

/**
 * Ask the user whether to run a command, and run it. The node refuses it unless it still does what
 * the preview showed.
 * @param {{title: string, verb: string, isHarsh: boolean, choices: Choice[]}} wanted
 * @param {number} [refused] The choice that was just refused for that reason.
 * @returns {Promise<Ended | null>}
 */
export function decide(wanted, refused) {
  const { title, verb, isHarsh, choices } = wanted;
  const signal = open(title);
  const deciding = new AbortController();
  const until = { signal: AbortSignal.any([signal, deciding.signal]) };
  const chosen = () => choices[select.selectedIndex].request;
  let line = "";
  /** The code of the preview that the user was shown. Only the user replaces it with another. */
  let seen = "";
  let isRecord = false;

  const renew = oneAtATime(async () => {
    if (until.signal.aborted) return;
    const request = chosen();
    const answer = await askPatiently("preview", request);
    if (until.signal.aborted || request !== chosen()) return;
    const told = answer.line ? answer.told : answer;
    line = answer.line ?? "";
    show(byId("action-command"), line, command);
    if (seen && answer.code && answer.code !== seen) return tellMoved();
    seen ||= answer.code ?? "";
    isRecord = Boolean(told?.record);
    tellPreview(told);
    confirm.disabled = Boolean(told && (!told.is_ok || told.record?.differences.length === 0));
  });

  function tellMoved() {
    confirm.disabled = true;
    tell("warning", "The cluster has changed since the preview, so nothing was done", null, () =>
      make("p.offers", make("button", { click: begin }, "Show the new preview")),
    );
  }

  function begin() {
    if (byId("foreseen").contains(document.activeElement)) cancel.focus();
    seen = "";
    confirm.disabled = true;
    show(byId("action-command"), null, command);
    tell("busy", "Calculating the preview …");
    renew();
  }

  select.replaceChildren(...choices.map((each) => make("option", each.label)));
  Object.assign(select, { hidden: choices.length < 2, disabled: false });
  const className = isHarsh ? "primary harsh" : "primary";
  Object.assign(confirm, { textContent: verb, className, hidden: false });
  cancel.textContent = "Cancel";
  select.addEventListener("change", begin, until);
  // Other previews examine the nodes or log in to them, which is not repeated at every change.
  onOverview(() => line && (isRecord || "command" in chosen()) && renew(), until.signal);
  select.selectedIndex = refused ?? 0;
  if (refused === undefined) begin();
  else tellMoved();

  return new Promise((resolve) => {
    let isConfirmed = false;
    async function run() {
      confirm.disabled = isConfirmed = true;
      deciding.abort();
      showRunning();
      const started = await ask("start", { ...chosen(), title, code: seen });
      const ended = started.id ? await follow(started.id, signal) : tellEnd(started, signal);
      resolve(isOutdated(ended) && !signal.aborted ? decide(wanted, select.selectedIndex) : ended);
    }
    confirm.addEventListener("click", run, until);
    // The event comes late, when the dialog may be open again for another command.
    dialog.addEventListener("close", () => dialog.open || deciding.abort(), until);
    until.signal.addEventListener("abort", () => isConfirmed || resolve(null));
  });
}

/**
 * Show the output of a command that runs.
 * @param {Running} run
 */
export function watch(run) {
  const signal = open(run.title);
  select.hidden = true;
  show(byId("action-command"), run.line, command);
  showRunning();
  return follow(run.id, signal);
}

function showRunning() {
  confirm.hidden = select.disabled = true;
  cancel.textContent = "Close";
  cancel.focus();
  tellProgress([]);
}

/** @param {string[]} lines */
function tellProgress(lines) {
  tell("busy", "In progress", lines, () => [
    prose(lines.filter(Boolean)),
    make("p.quiet", "The command continues if you close this dialog or the browser."),
  ]);
}

/**
 * @param {number} id
 * @param {AbortSignal} signal After it, the dialog shows something else.
 * @returns {Promise<Ended>}
 */
async function follow(id, signal) {
  refreshPending();
  /** @type {string[]} */
  const lines = [];
  for (let silent = 0; ; ) {
    const told = await ask("follow", { id, count: lines.length }, FOLLOW_MS_MAX);
    silent = told.status === 0 ? silent + 1 : 0;
    if (silent > 0 && silent < SILENT_TRIES_MAX) {
      await pause(RETRY_MS);
      continue;
    }
    if (told.status !== 200) return tellEnd({ status: 0, is_ok: false, lines }, signal);
    lines.push(...told.lines);
    if (told.is_ok !== null) return tellEnd({ ...told, lines }, signal);
    if (signal.aborted) continue;
    keepAtEnd(() => tellProgress([...lines, told.waiting]));
  }
}

/** @param {() => void} draw Adds output, which is followed unless the user has scrolled up. */
function keepAtEnd(draw) {
  const place = byId("foreseen");
  const isAtEnd = place.scrollHeight - place.scrollTop - place.clientHeight < 2;
  draw();
  if (isAtEnd) place.scrollTop = place.scrollHeight;
}

/**
 * @param {Ended & {status: number}} told
 * @param {AbortSignal} signal
 */
function tellEnd({ status, is_ok, lines }, signal) {
  refreshPending();
  announceEnd();
  if (signal.aborted) return { is_ok, lines };
  if (is_ok) tell("well", "Done", lines, () => prose(lines));
  else if (status === 0) tell("warning", "Result unknown", lines, () => prose([UNKNOWN, ...lines]));
  else tell("broken", "Failed", lines, () => prose(lines));
  byId("foreseen").scrollTop = 0;
  if (!is_ok && !dialog.open) dialog.showModal();
  return { is_ok, lines };
}
