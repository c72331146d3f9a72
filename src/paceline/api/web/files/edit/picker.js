// The searchable list of agents, which leads to the form for a new resource or fence device.

import { make } from "../core/dom.js";
import { linkTo } from "../core/router.js";
import { readAgents } from "./records.js";
import { filteredList, orFailure } from "./view.js";

/** @typedef {{name: string, shortdesc: string}} Listed */

/** The agents that most clusters use come first, then the other OCF agents, then the services. */
const RANKS = [
  /^ocf:heartbeat:(IPaddr2|apache|nginx|Filesystem|LVM-activate)$|^fence_(ipmilan|redfish|sbd|scsi|virsh|vmware_rest)$/,
  /^ocf:/,
  /./,
];

/** @param {Listed[]} agents */
function ranked(agents) {
  const rank = (/** @type {Listed} */ { name }) => RANKS.findIndex((one) => one.test(name));
  return agents.toSorted((one, other) => rank(one) - rank(other));
}

/**
 * @param {string} kind The name of the kind in URLs.
 * @param {string} area `resource` or `stonith`
 */
export async function agentPicker(kind, area) {
  /** @param {Listed} agent */
  const row = ({ name, shortdesc }) =>
    make(
      "li",
      make(
        "a.agent",
        { href: linkTo("create", kind, { agent: name }) },
        make("span.what", name),
        make("span.why", shortdesc),
      ),
    );
  const list = filteredList(
    "Find an agent",
    (/** @type {Listed} */ { name, shortdesc }) => `${name} ${shortdesc}`,
    (agents) => make("ul", agents.map(row)),
  );
  list.setItems(ranked((await readAgents(area, "--nodesc")).agents));
  // The first time, the node runs every agent for its description, and that takes seconds.
  // If it fails, the names are enough.
  orFailure(async () => void list.setItems(ranked((await readAgents(area)).agents)));
  const services = make("a", { href: linkTo("add-service") }, "add a service");
  return [
    make(
      "p.intro",
      "Choose the agent that controls it.",
      area === "resource" && [
        " For a web server, a database or a file server, it is easier to ",
        services,
        ".",
      ],
    ),
    list.element,
  ];
}
