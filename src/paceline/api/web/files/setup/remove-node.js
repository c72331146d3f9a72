// #remove-node/NAME: the form of `pcs cluster node remove`, `remove-remote` or `remove-guest`.

import { stage } from "../change/pending.js";
import { showRecord, withValues } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { live } from "../core/live.js";
import { isTunnelled, mayChange, pageOf } from "../core/node.js";
import { failure, heading } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { field } from "../edit/fields.js";
import { commandForm, optionsOf, readOnly } from "./form.js";

/** @import { Coverage } from "../checks/fencing.js" */

/** @type {import("../core/router.js").Open} */
export function open(place, { name }) {
  const result = make("div");
  place.append(heading(`Remove the node ${name}`), result);
  if (!mayChange()) return result.append(readOnly());
  const kind = live.overview?.columns.find((each) => each.name === name)?.kind;
  if (kind === "remote" || kind === "guest") return result.append(remoteForm(name, kind));
  showRecord(result, ["stonith", "coverage", "--json"], (/** @type {Coverage} */ coverage) => {
    const members = coverage.nodes.filter((each) => each.is_member).map((each) => each.name);
    if (!members.includes(name)) return failure([`'${name}' is not a full node of this cluster.`]);
    if (members.length === 1) return failure(["The last node cannot be removed."]);
    if (name === coverage.local_node) return elsewhere(name, members);
    const own = coverage.devices.filter((each) => !each.is_asked && String(each.targets) === name);
    return removalForm(
      name,
      own.map((each) => each.id),
    );
  });
}

/** @type {(name: string, members: string[]) => HTMLElement} */
const elsewhere = (name, members) =>
  make(
    "div.card.padded.setup",
    make(
      "p",
      `${name} serves this page, and a node cannot remove itself. Continue on another node:`,
    ),
    make(
      "div.toolbar",
      members
        .filter((each) => each !== name)
        .map((each) =>
          isTunnelled()
            ? make("span", each)
            : make("a.button", { href: pageOf(each) + linkTo("remove-node", name) }, each),
        ),
    ),
  );

/** @type {(name: string, kind: string) => HTMLElement} */
const remoteForm = (name, kind) =>
  commandForm({
    label: "Remove the node",
    back: linkTo("node", name),
    isHarsh: true,
    fields: [
      make(
        "p",
        `This stops the cluster's resources on the ${kind} node ${name}, and removes it from the cluster.`,
      ),
      field({ name: "skip-offline", label: "Go on if it does not respond", isCheckbox: true }),
    ],
    action: (values) => ({
      title: `Remove the node ${name}`,
      words: withValues(
        ["cluster", "node", `remove-${kind}`, ...optionsOf(values, [], ["skip-offline"])],
        name,
      ),
    }),
    onDone: () => go("nodes"),
  });

/** @type {(name: string, devices: string[]) => HTMLElement} */
const removalForm = (name, devices) =>
  commandForm({
    label: "Remove the node",
    back: linkTo("node", name),
    isHarsh: true,
    fields: [
      make(
        "p",
        `This stops the cluster on ${name}, so that its resources move to other nodes, and deletes its cluster configuration and keys. The data of its services is kept.`,
      ),
      field({
        name: "skip-offline",
        label: "Go on if nodes do not respond",
        isCheckbox: true,
        help: "Only if you are sure that they are powered off",
      }),
      devices.length > 0 &&
        field({
          name: "devices",
          label: `Afterwards, delete its fence device ${devices.join(", ")}`,
          isCheckbox: true,
          value: "true",
          help: "This becomes a pending change, which you review and apply",
        }),
    ],
    action: (values) => ({
      title: `Remove the node ${name}`,
      words: withValues(
        ["cluster", "node", "remove", ...optionsOf(values, [], ["skip-offline"])],
        name,
      ),
    }),
    onDone: async (values) => {
      const title = `Delete the fence device of ${name}`;
      const commands = [["stonith", "delete", ...devices]];
      const isStaged = values.devices && (await stage({ title, commands })).is_ok;
      go(isStaged ? "changes" : "nodes");
    },
  });
