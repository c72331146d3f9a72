// The forms of groups, clones, bundles and tags.

import { byId, metaSections, nameField, pairsText, rulesNotice } from "./kind.js";
import { pairsIn, readOptions } from "./records.js";
import {
  assignments,
  byName,
  changesOf,
  clause,
  idsOf,
  ifAny,
  pairsOf,
  without,
} from "./values.js";

/** @typedef {import("./kind.js").Kind} Kind */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./values.js").Command} Command */

const COMMON_FOR_CLONES = ["clone-max", "interleave", "notify"];

/** @param {{id: string}[]} elements */
const ids = (elements) => elements.map(({ id }) => id);

/** @param {Configuration} configuration */
export const groupChoices = ({ resources }) => ids(resources.groups);

/** @param {Configuration} configuration */
const allResources = ({ resources }) => ids(Object.values(resources).flat());

/**
 * Return the clone or bundle that a resource is in, or else the resource itself.
 * @param {Configuration} configuration
 * @returns {(id: string) => string}
 */
export function outermost({ resources }) {
  const outer = new Map();
  for (const one of [...resources.clones, ...resources.bundles]) outer.set(one.member_id, one.id);
  for (const group of resources.groups.filter(({ id }) => outer.has(id))) {
    for (const member of group.member_ids) outer.set(member, outer.get(group.id));
  }
  return (id) => outer.get(id) ?? id;
}

/**
 * Return the resources that a constraint can name: none inside a clone or a bundle.
 * @param {Configuration} configuration
 */
export function constrainable(configuration) {
  const all = allResources(configuration).map(outermost(configuration));
  return [...new Set(all)].sort(byName);
}

/**
 * Return the resources that are in no group, clone or bundle. Fence devices are left out.
 * @param {Configuration} configuration
 */
function looseResources(configuration) {
  const { primitives, groups } = configuration.resources;
  const outer = outermost(configuration);
  const plain = ids(primitives.filter((one) => one.agent_name.standard !== "stonith"));
  const grouped = groups.flatMap((one) => one.member_ids);
  return without(plain, grouped).filter((id) => outer(id) === id);
}

/**
 * @param {Configuration} configuration
 * @param {string[]} chosen
 * @returns {import("./kind.js").List}
 */
const membersList = (configuration, chosen) => ({
  name: "members",
  label: "Members",
  help: "They run on the same node, start in this order, and stop in the reverse order.",
  isRequired: true,
  isOrdered: true,
  chosen,
  choices: [...chosen, ...looseResources(configuration)],
});

/**
 * Return the commands that give a group these members. It is never empty in between.
 * @param {string} id
 * @param {string[]} members
 * @param {string[]} old
 * @returns {Command[]}
 */
function memberChanges(id, members, old) {
  const [added, removed] = [without(members, old), without(old, members)];
  const isInOrder = [...without(old, removed), ...added].join() === members.join();
  const [first, ...rest] = members;
  return [
    ...ifAny(["resource", "group", "add", id], added),
    ...ifAny(["resource", "group", "delete", id], removed),
    ...(isInOrder
      ? []
      : [["resource", "group", "add", id, ...rest, { option: `--after=${first}` }]]),
  ];
}

/** @type {Kind} */
export const group = {
  noun: "group",
  list: ({ resources }) =>
    resources.groups.map(({ id, member_ids }) => ({
      id,
      type: "group",
      text: member_ids.join(", "),
    })),
  create: (configuration) => ({
    sections: [{ title: "Group", parts: [nameField("Website"), membersList(configuration, [])] }],
    subject: ({ id }) => id,
    commands: ({ id, members }) => [["resource", "group", "add", id, ...idsOf(members)]],
  }),
  async edit(configuration, id) {
    const old = byId(configuration.resources.groups, id);
    const options = await readOptions();
    return {
      intro: rulesNotice(old.meta_attributes),
      sections: [
        { title: "Group", parts: [membersList(configuration, old.member_ids)] },
        ...metaSections([...options.group, ...options.resource], old.meta_attributes),
      ],
      commands: (values, before) => [
        ...memberChanges(id, idsOf(values.members), old.member_ids),
        ...ifAny(["resource", "meta", id], changesOf(values, before, "meta")),
      ],
      removals: [
        { label: "Ungroup", command: ["resource", "ungroup", id] },
        { label: "Delete with its members", command: ["resource", "delete", id] },
      ],
    };
  },
};

/** @type {Kind} */
export const clone = {
  noun: "clone",
  list: ({ resources }) =>
    resources.clones.map(({ id, member_id, meta_attributes }) => ({
      id,
      type: pairsIn(meta_attributes[0]).promotable === "true" ? "promotable clone" : "clone",
      text: `of ${member_id} ${pairsText(meta_attributes)}`,
    })),
  async create(configuration) {
    const options = await readOptions();
    const outer = outermost(configuration);
    const groups = groupChoices(configuration).filter((id) => outer(id) === id);
    const choices = [...looseResources(configuration), ...groups];
    const parts = [
      { name: "resource", label: "Resource or group", isRequired: true, choices },
      {
        name: "id",
        label: "Name",
        help: "If this is empty, -clone is added to the resource's name.",
      },
      {
        name: "promotable",
        label: "Promotable",
        isCheckbox: true,
        help: "One instance is promoted, such as the primary of a database.",
      },
    ];
    const known = [
      ...options.clone.filter(({ name }) => name !== "promotable"),
      ...options.resource,
    ];
    return {
      intro: "A clone runs a resource on several nodes at the same time.",
      sections: [{ title: "Clone", parts }, ...metaSections(known, [], COMMON_FOR_CLONES)],
      subject: ({ resource }) => `of ${resource}`,
      commands: (values) => [
        [
          ...["resource", values.promotable ? "promotable" : "clone", values.resource],
          ...(values.id ? [values.id] : []),
          ...clause("meta", assignments(pairsOf(values, "meta"))),
        ],
      ],
    };
  },
  async edit({ resources }, id) {
    const old = byId(resources.clones, id);
    const options = await readOptions();
    const known = [...options.clone, ...options.resource];
    return {
      intro: `A clone of \`${old.member_id}\`. ${rulesNotice(old.meta_attributes)}`,
      sections: metaSections(known, old.meta_attributes, COMMON_FOR_CLONES),
      commands: (values, before) =>
        ifAny(["resource", "meta", id], changesOf(values, before, "meta")),
      removals: [
        { label: "Unclone", command: ["resource", "unclone", id] },
        { label: "Delete with its resource", command: ["resource", "delete", id] },
      ],
    };
  },
};

/** @type {Kind} */
export const bundle = {
  noun: "bundle",
  list: ({ resources }) =>
    resources.bundles.map(({ id, member_id }) => ({ id, type: "bundle", text: member_id ?? "" })),
  edit: (_, id) => ({
    intro: "Bundles have no form. To change this one, use `pcs resource bundle update`.",
    sections: [],
    commands: () => [],
    removals: [{ label: "Delete", command: ["resource", "delete", id] }],
  }),
};

/**
 * @param {Configuration} configuration
 * @param {string[]} chosen
 * @returns {import("./kind.js").List}
 */
const taggedList = (configuration, chosen) => ({
  name: "members",
  label: "Resources",
  isRequired: true,
  chosen,
  choices: allResources(configuration),
});

/** @type {Kind} */
export const tag = {
  noun: "tag",
  list: ({ tags }) =>
    tags.map(({ id, idref_list }) => ({ id, type: "tag", text: idref_list.join(", ") })),
  create: (configuration) => ({
    intro: "A tag names several resources, so that one command can enable or disable them all.",
    sections: [{ title: "Tag", parts: [nameField("shop"), taggedList(configuration, [])] }],
    subject: ({ id }) => id,
    commands: ({ id, members }) => [["tag", "create", id, ...idsOf(members)]],
  }),
  edit(configuration, id) {
    const old = byId(configuration.tags, id).idref_list;
    return {
      sections: [{ title: "Tag", parts: [taggedList(configuration, old)] }],
      commands: ({ members }) =>
        ifAny(
          ["tag", "update", id],
          [
            ...clause("add", without(idsOf(members), old)),
            ...clause("remove", without(old, idsOf(members))),
          ],
        ),
      removals: [{ label: "Delete", command: ["tag", "delete", id] }],
    };
  },
};
