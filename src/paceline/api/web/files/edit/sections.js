// The kinds of configuration elements by their names in URLs, and the sections that list them.

import { enforcement, role, user, userGroup } from "./access.js";
import { alert, mail, program, webhook } from "./alerts.js";
import { level, node, operationDefaults, properties, resourceDefaults } from "./cluster.js";
import { bundle, clone, group, tag } from "./collections.js";
import { colocation, location, order, ticket } from "./constraints.js";
import { device, resource } from "./resources.js";

/**
 * @typedef {object} Section
 * @property {string} title
 * @property {string} [empty] What it says while it lists nothing.
 * @property {boolean} [isSorted] It lists by name, and not by kind.
 * @property {Record<string, import("./kind.js").Kind>} kinds
 * @property {[label: string, route: string][]} [links] Other views that add to it.
 */

/** @type {Record<string, Section>} */
export const SECTIONS = {
  resources: {
    title: "Resources",
    isSorted: true,
    empty:
      "There are no resources yet. A service, such as a web server, creates all that it needs.",
    kinds: { resource, group, clone, bundle },
    links: [["Add service", "add-service"]],
  },
  constraints: {
    title: "Constraints",
    empty: "There are no constraints, so resources run on any node and start in any order.",
    kinds: { location, colocation, order, ticket },
  },
  fencing: {
    title: "Fencing",
    empty:
      "There are no fence devices. The cluster needs fencing to recover safely from a lost node.",
    kinds: { "fence-device": device, "fencing-level": level },
  },
  nodes: { title: "Nodes", kinds: { node }, links: [["Add node", "add-node"]] },
  properties: {
    title: "Properties",
    kinds: {
      properties,
      "resource-defaults": resourceDefaults,
      "operation-defaults": operationDefaults,
    },
  },
  alerts: {
    title: "Alerts",
    empty: "There are no alerts, so nobody is notified of a failure.",
    kinds: { alert, mail, webhook, program },
  },
  access: { title: "Access", kinds: { acl: enforcement, role, user, "user-group": userGroup } },
  tags: { title: "Tags", empty: "There are no tags.", kinds: { tag } },
};

/** Each kind, with its name and its section. */
export const KINDS = Object.entries(SECTIONS).flatMap(([section, { kinds }]) =>
  Object.entries(kinds).map(([name, kind]) => ({ name, section, kind })),
);
