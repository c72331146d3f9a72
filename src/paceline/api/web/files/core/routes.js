// The views. `#KIND/NAME?QUERY` opens the module of KIND, with the style.css of its folder.
// A view module exports `open(place, {kind, name, query}, signal)`; see router.js.

/**
 * @typedef {object} Route
 * @property {string} module Its path below /page/.
 * @property {string} section The entry of the navigation that it belongs to.
 * @property {string} [tab] Lists it in the navigation. A section links to its first tab, and shows
 *   its tabs if it has several.
 * @property {boolean} [isLive] It shows the cluster's state, and is greyed out while that is out of date.
 */

/** The navigation, in order. A section without a tab is left out. */
export const SECTIONS = [
  "Overview",
  "Resources",
  "Nodes",
  "Services",
  "Graph",
  "Configure",
  "Checks",
  "History",
];

/** @type {Record<string, Route>} */
export const ROUTES = {
  "": { module: "status/overview.js", section: "Overview", tab: "Overview", isLive: true },
  cluster: { module: "status/detail.js", section: "Overview", isLive: true },
  problem: { module: "status/problem.js", section: "Overview", isLive: true },

  resources: {
    module: "status/resources.js",
    section: "Resources",
    tab: "Resources",
    isLive: true,
  },
  resource: { module: "status/detail.js", section: "Resources", isLive: true },

  nodes: { module: "status/nodes.js", section: "Nodes", tab: "Nodes", isLive: true },
  node: { module: "status/detail.js", section: "Nodes", isLive: true },

  configure: { module: "edit/configure.js", section: "Configure", tab: "Configure" },
  create: { module: "edit/create.js", section: "Configure" },
  edit: { module: "edit/edit.js", section: "Configure" },

  graph: { module: "graph/view.js", section: "Graph", tab: "Graph", isLive: true },

  certificate: { module: "certificate/view.js", section: "Nodes" },
  "add-node": { module: "setup/add-node.js", section: "Nodes" },
  "remove-node": { module: "setup/remove-node.js", section: "Nodes" },

  services: { module: "checks/services.js", section: "Services", tab: "Services", isLive: true },
  "add-service": { module: "setup/add-service.js", section: "Services" },

  doctor: { module: "checks/doctor.js", section: "Checks", tab: "Doctor" },
  foresee: { module: "checks/foresee.js", section: "Checks", tab: "What if" },
  fencing: { module: "checks/fencing.js", section: "Checks", tab: "Fencing", isLive: true },
  logs: { module: "checks/logs.js", section: "Resources" },

  history: { module: "status/history.js", section: "History", tab: "Incidents" },
  checkpoints: { module: "change/checkpoints.js", section: "History", tab: "Checkpoints" },
  episode: { module: "status/incident.js", section: "History" },

  changes: { module: "change/review.js", section: "Configure" },
};
