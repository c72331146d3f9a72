// Doing something: first what the cluster would do, and only then the button that does it.

import { byId, make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { ask, mayChange, oneAtATime } from "../core/node.js";
import { command, prose, sign } from "../core/parts.js";

const ANSWER_MS_MAX = 30000;
const UNKNOWN =
  "The node did not respond, so the command may or may not have taken effect. Check the status before you try again.";

let turn = 0; // An answer counts only while nothing else was asked since.
let isDeciding = false;

/** Return the button for an `Offer`; none for who only looks. */
export function offerButton(offer, name) {
  const attributes = { click: () => open(offer, name), "aria-haspopup": "dialog" };
  return (
    mayChange() && make(offer.is_harsh ? "button.harsh" : "button", attributes, `${offer.label}…`)
  );
}

/** Ask what would happen; again whenever the cluster has changed. */
const renewAction = oneAtATime(async () => {
  if (!byId("action").open || !isDeciding) return;
  const mine = turn;
  const told = await ask("foresee", { command: byId("choices").value }, ANSWER_MS_MAX);
  if (mine !== turn) return;
  if (told.is_ok) tell("off", "Preview: nothing has been changed yet", told.lines);
  else tell("broken", "This action is not possible", told.lines);
  byId("confirm").disabled = !told.is_ok;
});

onOverview(renewAction);

function open(offer, name) {
  const choices = byId("choices");
  choices.replaceChildren(
    ...offer.choices.map((each) => make("option", { value: each.command }, each.label)),
  );
  Object.assign(choices, { hidden: offer.choices.length < 2, disabled: false, onchange: foresee });
  const className = offer.is_harsh ? "primary harsh" : "primary";
  Object.assign(byId("confirm"), {
    textContent: offer.label,
    className,
    hidden: false,
    onclick: act,
  });
  byId("action-title").textContent = `${offer.label}: ${name}`;
  byId("cancel").textContent = "Cancel";
  byId("action").showModal();
  isDeciding = true;
  foresee();
}

function tell(level, heading, lines = []) {
  show(byId("foreseen"), [heading, lines], () => [
    make(`p.standing.${level}`, sign(level), heading),
    prose(lines),
  ]);
}

function foresee() {
  turn += 1;
  byId("confirm").disabled = true;
  show(byId("action-command"), byId("choices").value, command);
  tell("busy", "Calculating the preview …");
  renewAction();
}

async function act() {
  const mine = ++turn;
  isDeciding = false;
  byId("confirm").hidden = byId("choices").disabled = true;
  byId("cancel").textContent = "Close";
  byId("cancel").focus();
  tell("busy", "In progress", ["The command continues if you close this dialog."]);
  const told = await ask("act", { command: byId("choices").value });
  if (mine !== turn) return;
  if (told.is_ok) tell("well", "Done", told.lines);
  else if (told.status === 0) tell("warning", "Result unknown", [UNKNOWN]);
  else tell("broken", "Failed", told.lines);
  if (!told.is_ok && !byId("action").open) byId("action").showModal();
}
