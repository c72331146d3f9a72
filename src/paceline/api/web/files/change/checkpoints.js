// #checkpoints: who changed the configuration, and when. #checkpoints/N: the differences to another version.

import { make, show } from "../core/dom.js";
import { onOverview, sparingly } from "../core/live.js";
import { mayChange, oneAtATime, read } from "../core/node.js";
import { command, failure, fold, heading, loading } from "../core/parts.js";
import { linkTo, setQuery } from "../core/router.js";
import { clock } from "../core/time.js";
import { authorOf, differences, explained, nameOf } from "./difference.js";
import { runNow } from "./run.js";

/** @import { ConfigChange } from "./records.js" */
/** @typedef {{number: number, replaced_ms: number, change: ConfigChange | null, epoch: number | null, is_live_record: boolean}} Checkpoint */
/** @typedef {{checkpoints: Checkpoint[], live: {change: ConfigChange | null, epoch: number | null, is_live_record: boolean}}} Listing */

const LIVE = "live";
const NAMED_MAX = 3;

const readList = () => read("config", "checkpoint", "list", "--json");

/** @type {import("../core/router.js").Open} */
export function open(place, { name, query }, signal) {
  return name ? openOne(place, name, query.get("to") ?? LIVE, signal) : openList(place, signal);
}

/** @type {(place: HTMLElement, signal: AbortSignal) => void} */
function openList(place, signal) {
  const body = make("div", loading());
  const note =
    "The node saves the configuration after every change, and keeps the last 100 versions.";
  place.append(heading("Checkpoints"), make("p.quiet", note), body);
  const renew = oneAtATime(async () => {
    const told = await readList();
    show(body, told, () => (told.is_ok ? list(told.record, renew) : failure(told.lines)));
  });
  onOverview(sparingly(renew, signal), signal);
}

/** @param {ConfigChange} change */
function summary({ things }) {
  const { intents, others } = explained(things, "done");
  const all = [...intents, ...others.map((each) => `${each.change} ${nameOf(each)}`)];
  const named = all.slice(0, NAMED_MAX);
  const more = all.length - named.length;
  return `${named.join(", ")}${more ? `, and ${more} more` : ""}`;
}

/** @type {(listing: Listing, renew: () => unknown) => HTMLElement} */
function list({ checkpoints, live }, renew) {
  if (checkpoints.length === 0) return make("p.card.empty", "There are no checkpoints yet.");
  /** @param {number} epoch */
  const undo = (epoch) =>
    runNow({ title: "Undo this change", verb: "Undo", words: ["config", "undo", `${epoch}`] }).then(
      renew,
    );
  /** @param {{number?: number, replaced_ms?: number} & Listing["live"]} version */
  function row({ number, replaced_ms, change, epoch, is_live_record }) {
    const name = number
      ? make("a.what", { href: linkTo("checkpoints", `${number}`) }, `Checkpoint ${number}`)
      : make("span.what", "Now");
    const when = change
      ? `${clock(change.time_ms)}${change.node && ` on ${change.node}`}`
      : replaced_ms && `until ${clock(replaced_ms)}`;
    return make(
      "li.padded",
      make("p.spread", name, make("span.quiet", when)),
      change &&
        fold(
          "made",
          `change-${epoch}`,
          [make("strong", authorOf(change)), ` ${summary(change)}`],
          () => [
            differences(change.things, `${epoch}`),
            mayChange() &&
              epoch !== null &&
              !is_live_record &&
              make(
                "p.offers",
                make(
                  "button",
                  { click: () => undo(epoch), "aria-haspopup": "dialog" },
                  "Undo this change…",
                ),
              ),
          ],
        ),
    );
  }
  const shown = checkpoints.filter((each) => !each.is_live_record).reverse();
  const note = `Not shown: ${checkpoints.length - shown.length} in which only an agent's records changed.`;
  return make(
    "div",
    make("div.card.list.edits", make("ul", [live, ...shown].map(row))),
    shown.length < checkpoints.length && make("p.quiet.aside", note),
  );
}

/** @type {(place: HTMLElement, number: string, to: string, signal: AbortSignal) => Promise<void>} */
async function openOne(place, number, to, signal) {
  const words = ["config", "checkpoint", "restore", number];
  const title = `Restore checkpoint ${number}`;
  const restore = () => runNow({ title, verb: "Restore", isHarsh: true, words }).then(renew);
  const button = make(
    "button",
    { click: restore, "aria-haspopup": "dialog", hidden: true },
    "Restore…",
  );
  const body = make("div", loading());
  place.append(heading(`Checkpoint ${number}`, mayChange() && button), body);

  const select = make("select", { id: "compared", change: compare });
  const found = make("div", loading());
  function compare() {
    setQuery({ to: select.value === LIVE ? "" : select.value });
    renew();
  }
  const renew = oneAtATime(async () => {
    const diff = ["config", "checkpoint", "diff", number, select.value, "--mask-secrets"];
    const told = await read(...diff, "--json");
    show(found, [diff, told], () => [
      told.is_ok ? differences(told.record.differences) : failure(told.lines),
      make("h2", "Equivalent command"),
      command(`pcs ${diff.join(" ")}`),
    ]);
  });

  const told = await readList();
  /** @type {string[]} */
  const numbers =
    told.record?.checkpoints.map((/** @type {Checkpoint} */ each) => `${each.number}`) ?? [];
  if (!numbers.includes(number)) {
    return body.replaceChildren(
      failure(told.is_ok ? ["This node has no such checkpoint."] : told.lines),
    );
  }
  const others = numbers.filter((each) => each !== number).reverse();
  select.append(
    make("option", { value: LIVE }, "the configuration now"),
    ...others.map((each) =>
      make("option", { value: each, selected: each === to }, `checkpoint ${each}`),
    ),
  );
  button.hidden = false;
  body.replaceChildren(make("label.compared", "Changes from this checkpoint to", select), found);
  onOverview(sparingly(renew, signal), signal);
}
