// #add-node: the form of `paceline cluster node join`.

import { withValues } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { heading, sentence } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { field } from "../edit/fields.js";
import { commandForm, folded, optionsOf, readOnly } from "./form.js";

/** @import { Field } from "../edit/fields.js" */

/** @type {Field[]} */
const MACHINE = [
  { name: "node name", label: "Name", isRequired: true, help: "The machine's host name" },
  {
    name: "password",
    label: "Password",
    isRequired: true,
    isSecret: true,
    help: "Of the user below, on the new machine. It is not stored.",
  },
  { name: "user", label: "User", default: "hacluster", help: "A member of the group haclient" },
  {
    name: "addresses",
    label: "Addresses",
    help: "One for each Corosync link, separated by spaces (default: the address of its name)",
  },
  {
    name: "open-ports",
    label: "Open the cluster's ports in its firewall",
    isCheckbox: true,
    value: "true",
  },
];

/** @type {Field[]} */
const FENCING = [
  {
    name: "fencing",
    label: "Method",
    default: "as on the other nodes",
    choices: [
      ["ipmi", "BMC, by IPMI"],
      ["redfish", "BMC, by Redfish"],
      ["vmware", "VMware vCenter"],
      ["libvirt", "libvirt host"],
      ["proxmox", "Proxmox VE"],
    ],
  },
  {
    name: "fence-address",
    label: "Address of the BMC or hypervisor",
    help: "Default: the BMC that the machine reports, or the cluster's hypervisor",
  },
  { name: "fence-user", label: "User on the device", default: "as on the other devices" },
  {
    name: "fence password",
    option: "fence-password-file",
    label: "Password on the device",
    isSecret: true,
    help: "Needed for a new device",
  },
  { name: "fence-plug", label: "Plug", help: "Its name on the device, if its UUID is not found" },
  { name: "fence-insecure", label: "Do not verify the device's certificate", isCheckbox: true },
];
const OPTIONS = ["user", "fencing", "fence-address", "fence-user", "fence-plug"];

/** @type {import("../core/router.js").Open} */
export function open(place) {
  place.append(heading("Add a node"), mayChange() ? nodeForm() : readOnly());
}

const nodeForm = () =>
  commandForm({
    label: "Add the node",
    back: linkTo("nodes"),
    fields: [
      make(
        "p",
        sentence(
          "The machine needs Paceline, a running `paceline-api` that is reachable on port 2224, and a password for `hacluster`. It is checked before anything is changed.",
        ),
      ),
      MACHINE.filter((each) => each.isRequired).map(field),
      folded("Fencing", [
        make(
          "p.why",
          "Leave this empty if an existing device or a watchdog can fence the new node.",
        ),
        FENCING.map(field),
      ]),
      folded("More settings", MACHINE.filter((each) => !each.isRequired).map(field)),
    ],
    action: (values) => {
      const name = values["node name"].trim();
      const addresses = values.addresses.split(/[\s,]+/).filter(Boolean);
      const secret = values["fence password"];
      const options = optionsOf(values, OPTIONS, ["open-ports", "fence-insecure"]);
      if (secret) options.push("--fence-password-file=-");
      return {
        title: `Add the node ${name}`,
        words: withValues(
          ["cluster", "node", "join", ...options],
          name,
          ...addresses.map((each) => `addr=${each}`),
        ),
        answers: secret ? [values.password, secret] : [values.password],
      };
    },
    onDone: () => go("nodes"),
  });
