// The table of a resource's operations, and the commands that change them.

import { pairsText } from "./kind.js";
import { pairsIn } from "./records.js";
import { assignments, clause, without } from "./values.js";

/** @typedef {import("./values.js").Command} Command */
/** @typedef {import("./values.js").Values} Values */

const ROLES = ["Started", "Stopped", "Promoted", "Unpromoted"];
const NOT_OPERATIONS = ["meta-data", "metadata", "validate-all"];

/**
 * @param {import("./records.js").Agent} agent
 * @param {import("./records.js").Parameter[]} options
 * @param {Values[]} rows
 * @returns {import("./kind.js").Section}
 */
export function operationsSection(agent, options, rows) {
  const actions = new Set(
    without(
      agent.actions.map(({ name }) => name),
      NOT_OPERATIONS,
    ),
  );
  const onFail = options.find(({ name }) => name === "on-fail")?.choices;
  const columns = [
    {
      name: "name",
      label: "Action",
      option: "operation name",
      isRequired: true,
      suggestions: [...actions],
    },
    { name: "interval", label: "Interval" },
    { name: "timeout", label: "Timeout" },
    { name: "role", label: "Role", choices: ROLES },
    { name: "on-fail", label: "On failure", choices: onFail },
  ];
  const advice = agent.default_operations.map(({ name, role, interval, timeout }) =>
    [
      name,
      role && `(${role})`,
      name === "monitor" && `every ${interval}`,
      timeout && `within ${timeout}`,
    ]
      .filter(Boolean)
      .join(" "),
  );
  return {
    title: "Operations",
    help: advice.length ? `The agent recommends: ${advice.join(", ")}.` : "",
    isFolded: true,
    parts: [{ name: "op", noun: "operation", columns, rows }],
  };
}

/**
 * Return an operation as a row. An operation is changed by replacing it, so one with attributes
 * that `op add` cannot set is fixed.
 * @param {import("./records.js").Operation} operation
 * @returns {Values}
 */
export function operationRow(operation) {
  const { id, name, interval, timeout, role, description, enabled } = operation;
  const sets = [...operation.instance_attributes, ...operation.meta_attributes];
  const level = pairsIn(operation.instance_attributes[0]).OCF_CHECK_LEVEL;
  const extras = pairsText(sets);
  const isFixed = extras && (extras !== `OCF_CHECK_LEVEL=${level}` || sets.some((set) => set.rule));
  const all = {
    ...{ id, name, interval, timeout, role, description, enabled },
    "on-fail": operation.on_fail,
    "start-delay": operation.start_delay,
    "interval-origin": operation.interval_origin,
    "record-pending": operation.record_pending,
    OCF_CHECK_LEVEL: level,
    ...(isFixed ? { fixed: [name, ...assignments({ interval }), extras].join(" ") } : {}),
  };
  return Object.fromEntries(Object.entries(all).map(([key, value]) => [key, String(value ?? "")]));
}

/**
 * Return the arguments for one operation. It gets a new id, because an id names the interval.
 * @param {Values} row
 */
function wordsOf({ id: _, name, ...options }) {
  const interval = options.interval || (name === "monitor" ? "60s" : "0s");
  return [name, ...assignments({ ...options, interval })];
}

/**
 * Return the arguments of `create` for these operations. That command adds the agent's
 * recommendations for each action that is not named, so only changed actions are.
 * @param {Values[]} rows
 * @param {Values[]} recommended
 * @returns {Command}
 */
export function newOperations(rows, recommended) {
  const names = (/** @type {Values[]} */ some) => some.map(({ name }) => name);
  if (without(names(recommended), names(rows)).length) {
    return [...clause("op", rows.flatMap(wordsOf)), { option: "--no-default-ops" }];
  }
  const changed = names([...without(rows, recommended), ...without(recommended, rows)]);
  return clause("op", rows.filter(({ name }) => changed.includes(name)).flatMap(wordsOf));
}

/**
 * @param {string} area
 * @param {string} resource
 * @param {Values[]} rows
 * @param {Values[]} before
 * @returns {Command[]}
 */
export function operationChanges(area, resource, rows, before) {
  // An operation that is borrowed from another resource has no id.
  const naming = (/** @type {Values} */ { id, name, fixed: _, OCF_CHECK_LEVEL: __, ...options }) =>
    id ? [id] : [resource, name, ...assignments(options)];
  return [
    ...without(before, rows).map((row) => [area, "op", "delete", ...naming(row)]),
    ...without(rows, before).map((row) => [area, "op", "add", resource, ...wordsOf(row)]),
  ];
}
