// Reading the configuration and the descriptions of options from the node, with their types.

import { readDraft } from "../change/pending.js";
import { read } from "../core/node.js";

/** @typedef {import("./values.js").Values} Values */
/** @typedef {{id: string, as_string: string, options: Values}} Rule */
/** @typedef {{id: string, rule: Rule | null, nvpairs: {name: string, value: string}[]}} PairSet */
/** @typedef {{id: string, meta_attributes: PairSet[], instance_attributes: PairSet[]}} Owner */

/**
 * @typedef {Owner & Record<"name" | "interval", string> &
 *   Record<"timeout" | "role" | "on_fail" | "description" | "start_delay" | "interval_origin",
 *     string | null> & Record<"enabled" | "record_pending", boolean | null>} Operation
 * @typedef {{standard: string, provider: string | null, type: string}} AgentName
 * @typedef {Owner & {agent_name: AgentName, operations: Operation[], utilization: PairSet[]}} Primitive
 * @typedef {Owner & {member_ids: string[]}} Group
 * @typedef {Owner & {member_id: string | null}} Wrapper A clone or a bundle.
 * @typedef {Owner & {path: string, description: string | null, recipients: (Owner & {value: string})[]}} Alert
 * @typedef {{id: string, roles: string[]}} Holder A user or a group of users.
 * @typedef {{id: string, description: string | null, permissions: Values[]}} Role
 * @typedef {{id: string, index: number, devices: string[]} &
 *   Partial<Record<"target" | "target_pattern" | "target_attribute" | "target_value", string>>} Level
 */

/**
 * Which of the keys a constraint has depends on its kind.
 * @typedef {Partial<Record<"resource_id" | "resource_pattern" | "role" | "with_resource_id" |
 *   "resource_role" | "with_resource_role" | "node_attribute" | "first_resource_id" |
 *   "then_resource_id" | "first_action" | "then_action", string | null>> & {
 *   resource_sets?: {resources_ids: string[]}[],
 *   attributes: {constraint_id: string, rules?: Rule[], lifetime?: Rule[]} &
 *     Partial<Record<"symmetrical" | "require_all", boolean | null>> &
 *     Partial<Record<"score" | "node" | "resource_discovery" | "influence" | "kind" | "ticket" |
 *       "loss_policy", string | null>>}} Constraint
 */

/**
 * The output of `pcs config --json`.
 * @typedef {object} Configuration
 * @property {string[]} nodes
 * @property {{uname: string, instance_attributes: PairSet[], utilization: PairSet[]}[]} node_attributes
 * @property {{primitives: Primitive[], groups: Group[], clones: Wrapper[], bundles: Wrapper[]}} resources
 * @property {Record<string, Constraint[]>} constraints
 * @property {Record<string, Level[]>} fencing_levels
 * @property {Alert[]} alerts
 * @property {PairSet[]} resource_defaults
 * @property {PairSet[]} operation_defaults
 * @property {PairSet[]} properties
 * @property {{id: string, idref_list: string[]}[]} tags
 * @property {{is_enabled: boolean, users: Holder[], groups: Holder[], roles: Role[]}} acls
 */

/**
 * A parameter of an agent, a meta attribute or a cluster property.
 * @typedef {object} Parameter
 * @property {string} name
 * @property {string} shortdesc
 * @property {string} [longdesc]
 * @property {string} [type]
 * @property {string | null} [default]
 * @property {string[]} [choices]
 * @property {boolean} [is_required]
 * @property {boolean} [is_advanced]
 * @property {boolean} [is_deprecated]
 * @property {boolean} [is_secret]
 * @property {string[]} [deprecated_by]
 */

/**
 * @typedef {object} Agent
 * @property {string} shortdesc
 * @property {string} longdesc
 * @property {Parameter[]} parameters
 * @property {{name: string}[]} actions
 * @property {Values[]} default_operations
 */

/** The node refused, or what was asked for does not exist. The message is for the user. */
export class Unavailable extends Error {}

/**
 * @param {Promise<{is_ok: boolean, lines: string[], record?: any}>} request
 * @returns {Promise<any>} The callers say which record their command returns.
 */
async function recordOf(request) {
  const { is_ok, lines, record } = await request;
  if (!is_ok || !record) throw new Unavailable(lines.join("\n"));
  return record;
}

/**
 * Return the configuration with the pending edits applied.
 * @returns {Promise<Configuration>}
 */
export const readConfiguration = () => recordOf(readDraft("config", "--json"));

/**
 * @param {string} area `resource` or `stonith`
 * @param {string} name
 * @returns {Promise<Agent>}
 */
export const readAgent = (area, name) => recordOf(read(area, "describe", "--json", "--", name));

/**
 * @param {string} area `resource` or `stonith`
 * @param {string[]} options
 * @returns {Promise<{agents: {name: string, shortdesc: string}[]}>}
 */
export const readAgents = (area, ...options) => recordOf(read(area, "list", "--json", ...options));

/**
 * Return the meta attributes, and the options of operations.
 * @returns {Promise<Record<"resource" | "stonith" | "group" | "clone" | "operation" | "alert", Parameter[]>>}
 */
export const readOptions = () => recordOf(read("resource", "options", "--json"));

/** Return the cluster properties that users may set, and the names of the others. */
export async function readProperties() {
  /**
   * @type {{readonly_properties: string[],
   *   properties_metadata: (Parameter & {advanced: boolean, enum_values: string[] | null})[]}}
   */
  const record = await recordOf(read("property", "describe", "--json"));
  const managed = record.readonly_properties;
  const parameters = record.properties_metadata
    .filter(({ name }) => !managed.includes(name))
    .map((one) => ({ ...one, is_advanced: one.advanced, choices: one.enum_values ?? [] }));
  return { parameters, managed };
}

/**
 * Return the pairs of a set. Commands change an element's first set, so forms show that one.
 * @param {PairSet | undefined} set
 * @returns {Values}
 */
export function pairsIn(set) {
  return Object.fromEntries((set?.nvpairs ?? []).map(({ name, value }) => [name, value]));
}
