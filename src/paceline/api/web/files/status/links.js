// The links from the status pages to the other views: editing, the graph, logs.

import { make } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { linkTo } from "../core/router.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Row, Subject } from "../core/records.js" */

/** @type {(label: string, ...target: Parameters<typeof linkTo>) => HTMLElement} */
const button = (label, ...target) => make("a.button", { href: linkTo(...target) }, label);

/** @type {typeof button} */
const link = (label, ...target) => make("a", { href: linkTo(...target) }, label);

export const resourcesLinks = () =>
  mayChange() && [
    button("Add service", "add-service"),
    button("Add resource", "create", "resource"),
  ];

export const nodesLinks = () => [
  mayChange() && button("Add node", "add-node"),
  button("Web certificate", "certificate"),
];

/** Return what a cluster without resources shows in their place. */
export function firstSteps() {
  const text = make("p", "This cluster has no resources yet.");
  return make("div.card.empty", text, make("div.toolbar", resourcesLinks()));
}

/** @type {(subject: Subject) => Child} */
export function pageLinks({ kind, name }) {
  if (kind === "cluster") return link("Properties", "configure", "properties");
  const editing = mayChange() && [
    link("Edit", "edit", `${kind}/${name}`),
    link("Add constraint", "create", "constraint", { [kind]: name }),
  ];
  const constraints = link("Constraints", "configure", "constraints", { q: name });
  if (kind === "resource")
    return [editing, constraints, link("Graph", "graph", name), link("Logs", "logs", name)];
  return [editing, constraints, mayChange() && link("Remove node", "remove-node", name)];
}

/** @type {(row: Row) => Child[]} */
export function rowLinks({ incident, resource, node, time_ms: time, took_ms: took }) {
  const logs = linkTo("logs", resource, {
    node,
    time: String(time || ""),
    took: String(took || ""),
  });
  return [
    incident && make("a", { href: linkTo("episode", incident) }, `incident ${incident}`),
    resource && node && make("a", { href: logs }, "logs"),
  ];
}
