// The forms of resources and fence devices, made from their agents' metadata.

import { groupChoices } from "./collections.js";
import {
  byId,
  metaSections,
  nameField,
  pairsTable,
  pairsText,
  paragraphs,
  parameterSections,
  rulesNotice,
} from "./kind.js";
import { newOperations, operationChanges, operationRow, operationsSection } from "./operations.js";
import { pairsIn, readAgent, readOptions, Unavailable } from "./records.js";
import { assignments, changesOf, clause, ifAny, pairsOf, rowsOf } from "./values.js";

/** @typedef {import("./kind.js").Form} Form */
/** @typedef {import("./kind.js").Section} Section */
/** @typedef {import("./records.js").Agent} Agent */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./records.js").Parameter} Parameter */
/** @typedef {import("./records.js").Primitive} Primitive */
/** @typedef {import("./values.js").Command} Command */
/** @typedef {import("./values.js").Values} Values */
/** @typedef {"resource" | "stonith"} Area The first word of the commands. */

/** Few agents mark parameters as advanced, but most list the important ones first. */
const COMMON_COUNT = 6;
/** Fence agents list theirs alphabetically. */
const COMMON_FOR_FENCING =
  /^(ip|username|password|plug|lanplus|devices|ssl_insecure|pcmk_host_(list|map)|pcmk_delay_base)$/;

/** @param {Primitive} primitive */
export const isDevice = (primitive) => primitive.agent_name.standard === "stonith";

/** @param {Primitive} primitive */
function agentOf(primitive) {
  const { standard, provider, type } = primitive.agent_name;
  return isDevice(primitive) ? type : [standard, provider, type].filter(Boolean).join(":");
}

/**
 * Return the sections that new and existing resources have in common.
 * @param {Area} area
 * @param {Agent} agent
 * @param {Primitive} [old]
 * @returns {Promise<Section[]>}
 */
async function sectionsFor(area, agent, old) {
  const options = await readOptions();
  const usual = agent.parameters.filter((one) => !one.is_advanced && !one.is_deprecated);
  const isCommon = (/** @type {Parameter} */ one) =>
    area === "stonith"
      ? COMMON_FOR_FENCING.test(one.name)
      : usual.slice(0, COMMON_COUNT).some(({ name }) => name === one.name);
  const parameters = pairsIn(old?.instance_attributes[0]);
  const operations = old ? old.operations.map(operationRow) : agent.default_operations;
  const meta = area === "stonith" ? [...options.stonith, ...options.resource] : options.resource;
  const needs = pairsIn(old?.utilization[0]);
  const utilization = {
    title: "Utilization",
    help: "How much of a node's capacity it needs, such as cpu or memory. This counts only if the property placement-strategy is set.",
    isFolded: !Object.keys(needs).length,
    parts: [pairsTable("utilization", "requirement", needs)],
  };
  return [
    ...parameterSections("parameter", "parameter", agent.parameters, parameters, isCommon),
    operationsSection(agent, options.operation, operations),
    ...metaSections(meta, old?.meta_attributes ?? []),
    ...(area === "resource" ? [utilization] : []),
  ];
}

/**
 * @param {Area} area
 * @param {Configuration} configuration
 * @param {string} name The agent.
 * @returns {Promise<Form>}
 */
async function createForm(area, configuration, name) {
  const agent = await readAgent(area, name);
  const groups = area === "resource" ? groupChoices(configuration) : [];
  const group = {
    name: "group",
    label: "Group",
    choices: groups,
    help: "It becomes the last member.",
  };
  const parts = [
    nameField(area === "stonith" ? "fence-node1" : "VirtualIP"),
    ...(groups.length ? [group] : []),
    { name: "disabled", label: "Do not start it yet", isCheckbox: true },
  ];
  return {
    intro: `\`${name}\` ${agent.shortdesc}`,
    details: paragraphs(agent.longdesc),
    sections: [{ title: "General", parts }, ...(await sectionsFor(area, agent))],
    subject: (values) => values.id,
    commands: (values, before) => createCommands(area, name, values, before),
  };
}

/**
 * @param {Area} area
 * @param {string} agent
 * @param {Values} values
 * @param {Values} before
 * @returns {Command[]}
 */
function createCommands(area, agent, values, before) {
  const { id, group, disabled } = values;
  const operations = rowsOf(values, "op");
  const isMonitored = operations.some(({ name }) => name === "monitor");
  return [
    [
      ...[area, "create", id, agent],
      ...assignments(pairsOf(values, "parameter")),
      ...newOperations(operations, rowsOf(before, "op")),
      ...clause("meta", assignments(pairsOf(values, "meta"))),
      ...(disabled ? [{ option: "--disabled" }] : []),
    ],
    // `create` always adds a monitor.
    ...(isMonitored ? [] : [[area, "op", "delete", id, "monitor"]]),
    ...ifAny([area, "utilization", id], assignments(pairsOf(values, "utilization"))),
    ...(group ? [["resource", "group", "add", group, id]] : []),
  ];
}

/**
 * @param {Area} area
 * @param {Primitive} old
 * @returns {Promise<Form>}
 */
async function editForm(area, old) {
  const { id } = old;
  const agent = await readAgent(area, agentOf(old)).catch(unknownAgent);
  const notice = rulesNotice(old.instance_attributes, old.meta_attributes, old.utilization);
  return {
    intro: `\`${agentOf(old)}\` ${agent.shortdesc} ${notice}`,
    details: paragraphs(agent.longdesc),
    sections: await sectionsFor(area, agent, old),
    commands: (values, before) => [
      ...ifAny([area, "update", id], changesOf(values, before, "parameter")),
      ...operationChanges(area, id, rowsOf(values, "op"), rowsOf(before, "op")),
      ...ifAny([area, "meta", id], changesOf(values, before, "meta")),
      ...ifAny([area, "utilization", id], changesOf(values, before, "utilization")),
    ],
    removals: [{ label: "Delete", command: [area, "delete", id] }],
  };
}

/**
 * Return a description without parameters: a resource must stay editable if its agent is missing.
 * @param {unknown} error
 * @returns {Agent}
 */
function unknownAgent(error) {
  if (!(error instanceof Unavailable)) throw error;
  const shortdesc = "The agent's description cannot be read on this node.";
  return {
    shortdesc,
    longdesc: error.message,
    parameters: [],
    actions: [],
    default_operations: [],
  };
}

/**
 * @param {Area} area
 * @param {string} noun
 * @returns {import("./kind.js").Kind}
 */
const primitiveKind = (area, noun) => ({
  noun,
  list: ({ resources }) =>
    resources.primitives
      .filter((one) => isDevice(one) === (area === "stonith"))
      .map((one) => ({
        id: one.id,
        type: agentOf(one),
        text: pairsText([...one.instance_attributes, ...one.meta_attributes]),
      })),
  create: (configuration, query) => createForm(area, configuration, query.get("agent") ?? ""),
  edit: ({ resources }, id) => editForm(area, byId(resources.primitives, id)),
});

export const resource = primitiveKind("resource", "resource");
export const device = primitiveKind("stonith", "fence device");
