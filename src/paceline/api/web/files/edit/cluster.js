// The forms of cluster properties, defaults, nodes and fencing levels.

import {
  byId,
  metaSections,
  pairsTable,
  pairsText,
  parameterSections,
  rulesNotice,
} from "./kind.js";
import { pairsIn, readOptions, readProperties } from "./records.js";
import { isDevice } from "./resources.js";
import { changesOf, idsOf, ifAny } from "./values.js";

/** @typedef {import("./kind.js").Kind} Kind */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./records.js").Level} Level */
/** @typedef {import("./values.js").Values} Values */

const COMMON_PROPERTIES = [
  "stonith-enabled",
  "stonith-action",
  "no-quorum-policy",
  "maintenance-mode",
];
const COMMON_DEFAULTS = [
  "resource-stickiness",
  "migration-threshold",
  "failure-timeout",
  "timeout",
];
const OPERATION_DEFAULTS = ["timeout", "on-fail", "start-delay", "enabled"];
/** Stands for the set of defaults that does not exist yet. No element can have this id. */
const NEW_SET = "*";
const LEVELS = ["1", "2", "3", "4", "5", "6", "7", "8", "9"];

/** @type {Kind} */
export const properties = {
  noun: "cluster properties",
  list: (configuration) => [
    {
      id: "cluster",
      name: "Cluster properties",
      type: "properties",
      text: pairsText(configuration.properties),
    },
  ],
  async edit(configuration) {
    const { parameters, managed } = await readProperties();
    const all = Object.entries(pairsIn(configuration.properties[0]));
    const pairs = Object.fromEntries(all.filter(([name]) => !managed.includes(name)));
    const offered = parameters.filter(
      ({ name, shortdesc }) => Object.hasOwn(pairs, name) || !shortdesc.startsWith("No effect."),
    );
    return {
      intro: rulesNotice(configuration.properties),
      sections: parameterSections("property", "property", offered, pairs, ({ name }) =>
        COMMON_PROPERTIES.includes(name),
      ),
      commands: (values, before) =>
        ifAny(["property", "set"], changesOf(values, before, "property")),
    };
  },
};

/**
 * @param {"resource" | "operation"} what
 * @param {string[]} start The first words of its commands.
 * @returns {Kind}
 */
function defaultsKind(what, start) {
  const setsOf = (/** @type {Configuration} */ configuration) => configuration[`${what}_defaults`];
  const name = what === "resource" ? "Resource defaults" : "Operation defaults";
  return {
    noun: `${what} defaults`,
    list(configuration) {
      const sets = setsOf(configuration);
      const missing = sets.some(({ rule }) => !rule)
        ? []
        : [{ id: NEW_SET, rule: null, nvpairs: [] }];
      return [...sets, ...missing].map((set, _, all) => ({
        id: set.id,
        name: all.length === 1 || set.id === NEW_SET ? name : `${name} ${set.id}`,
        type: "defaults",
        text: `${pairsText([set]) || "None set"}${set.rule ? ` if ${set.rule.as_string}` : ""}`,
      }));
    },
    async edit(configuration, id) {
      const sets = setsOf(configuration);
      const old = sets.filter((set) => set.id === id);
      const known = (await readOptions())[what].filter(
        (one) => what === "resource" || OPERATION_DEFAULTS.includes(one.name),
      );
      const ofSet = old.length ? ["set", "update", id, "meta"] : ["set", "create", "meta"];
      const isOnlySet = sets.length === old.length && !old[0]?.rule;
      const condition = old[0]?.rule ? `, if \`${old[0].rule.as_string}\`` : "";
      return {
        intro: `These apply to each ${what} that has no value of its own${condition}.`,
        sections: metaSections(known, old, COMMON_DEFAULTS),
        commands: (values, before) =>
          ifAny([...start, ...(isOnlySet ? ["update"] : ofSet)], changesOf(values, before, "meta")),
        removals: old.map(() => ({ label: "Delete", command: [...start, "set", "delete", id] })),
      };
    },
  };
}

export const resourceDefaults = defaultsKind("resource", ["resource", "defaults"]);
export const operationDefaults = defaultsKind("operation", ["resource", "op", "defaults"]);

/** @type {Kind} */
export const node = {
  noun: "node",
  list: ({ node_attributes }) =>
    node_attributes.map((one) => ({
      id: one.uname,
      type: "node",
      text: pairsText([...one.instance_attributes, ...one.utilization]),
    })),
  edit({ node_attributes }, id) {
    const [old] = node_attributes.filter(({ uname }) => uname === id);
    const attributes = pairsIn(old.instance_attributes.find(({ rule }) => !rule));
    return {
      intro: rulesNotice(old.instance_attributes, old.utilization),
      sections: [
        {
          title: "Attributes",
          help: "Rules and fencing levels can refer to these, such as site or rack.",
          parts: [pairsTable("attribute", "attribute", attributes)],
        },
        {
          title: "Utilization",
          help: "What the node provides, such as cpu or memory. This counts only if the property placement-strategy is set.",
          parts: [pairsTable("utilization", "capacity", pairsIn(old.utilization[0]))],
        },
      ],
      commands: (values, before) => [
        ...ifAny(["node", "attribute", id], changesOf(values, before, "attribute")),
        ...ifAny(["node", "utilization", id], changesOf(values, before, "utilization")),
      ],
    };
  },
};

/** @param {Configuration} configuration */
const levelsOf = (configuration) => Object.values(configuration.fencing_levels).flat();

/** @param {Level} level */
function targetOf({ target, target_pattern, target_attribute, target_value }) {
  if (target_pattern) return `regexp%${target_pattern}`;
  return target ?? `attrib%${target_attribute}=${target_value}`;
}

/**
 * @param {Configuration} configuration
 * @param {Level} [old]
 * @returns {import("./kind.js").Section[]}
 */
function levelSections({ nodes, resources }, old) {
  const devices = resources.primitives.filter(isDevice).map(({ id }) => id);
  const parts = [
    {
      name: "target",
      label: "Node to fence",
      isRequired: true,
      value: old && targetOf(old),
      suggestions: nodes,
      help: "A node, regexp%PATTERN or attrib%NAME=VALUE.",
    },
    {
      name: "level",
      label: "Level",
      isRequired: true,
      value: String(old?.index ?? 1),
      choices: LEVELS,
      help: "The cluster tries the lowest level first.",
    },
    {
      name: "devices",
      label: "Devices",
      isRequired: true,
      isOrdered: true,
      chosen: old?.devices ?? [],
      choices: devices,
      help: "They are used in this order, and all must succeed.",
    },
  ];
  return [{ title: "Fencing level", parts }];
}

/** @param {Values} values */
const addLevel = ({ level, target, devices }) => [
  "stonith",
  "level",
  "add",
  level,
  target,
  ...idsOf(devices),
];

/** @type {Kind} */
export const level = {
  noun: "fencing level",
  list: (configuration) =>
    levelsOf(configuration).map((one) => ({
      id: one.id,
      name: `Level ${one.index} for ${targetOf(one)}`,
      type: "fencing level",
      text: one.devices.join(", "),
    })),
  create: (configuration) => ({
    intro: "Levels say which fence devices to try for a node, and in which order.",
    sections: levelSections(configuration),
    subject: (values) => `${values.level} for ${values.target}`,
    commands: (values) => [addLevel(values)],
  }),
  edit(configuration, id) {
    const old = byId(levelsOf(configuration), id);
    const remove = [
      "stonith",
      "level",
      "delete",
      `${old.index}`,
      "target",
      targetOf(old),
      "stonith",
      ...old.devices,
    ];
    return {
      sections: levelSections(configuration, old),
      commands: (values, before) =>
        addLevel(values).join() === addLevel(before).join() ? [] : [remove, addLevel(values)],
      removals: [{ label: "Delete", command: remove }],
    };
  },
};
