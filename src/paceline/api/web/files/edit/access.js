// The forms of access control: roles with their permissions, and the users and groups that have them.

import { byId, nameField } from "./kind.js";
import { assignments, idsOf, ifAny, rowsOf, without } from "./values.js";

/** @typedef {import("./kind.js").Kind} Kind */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./values.js").Values} Values */

/** @type {Kind} */
export const enforcement = {
  noun: "access control",
  list: ({ acls }) => [
    {
      id: "cluster",
      name: "Access control",
      type: "setting",
      text: acls.is_enabled ? "Roles are enforced." : "Roles are not enforced.",
    },
  ],
  edit: ({ acls }) => ({
    sections: [
      {
        title: "Access control",
        parts: [
          {
            name: "enabled",
            label: "Enforce roles",
            isCheckbox: true,
            value: String(acls.is_enabled),
            help: "Users other than root and hacluster can then do only what their roles allow.",
          },
        ],
      },
    ],
    commands: ({ enabled }, before) =>
      enabled === before.enabled ? [] : [["acl", enabled ? "enable" : "disable"]],
  }),
};

/** @param {Values} permission */
function permissionText({ id: _, kind, ...scope }) {
  return [kind, ...assignments(scope)].join(" ");
}

/**
 * Return a permission as a row. One that no command can make again is fixed.
 * @param {Values} permission
 * @returns {Values}
 */
function permissionRow(permission) {
  const { id, kind, xpath, reference, ...others } = permission;
  if (Object.keys(others).length) return { id, fixed: permissionText(permission) };
  return { id, kind, by: xpath ? "xpath" : "id", target: xpath ?? reference };
}

/**
 * @param {Values[]} rows
 * @returns {import("./kind.js").Section}
 */
const permissionsSection = (rows) => ({
  title: "Permissions",
  help: "To let a role see everything, give it read access to the XPath /cib.",
  parts: [
    {
      name: "permission",
      noun: "permission",
      rows,
      columns: [
        {
          name: "kind",
          label: "Access",
          isRequired: true,
          value: "read",
          choices: ["read", "write", "deny"],
        },
        {
          name: "by",
          label: "Selected by",
          isRequired: true,
          value: "xpath",
          choices: ["xpath", "id"],
        },
        { name: "target", label: "XPath or id", isRequired: true },
      ],
    },
  ],
});

/** @param {Values[]} rows */
const permissionWords = (rows) => rows.flatMap(({ kind, by, target }) => [kind, by, target]);

/** @type {Kind} */
export const role = {
  noun: "role",
  list: ({ acls }) =>
    acls.roles.map(({ id, description, permissions }) => ({
      id,
      type: "role",
      text: [description, ...permissions.map(permissionText)].filter(Boolean).join("; "),
    })),
  create: () => ({
    sections: [
      {
        title: "Role",
        parts: [nameField("operator"), { name: "description", label: "Description" }],
      },
      permissionsSection([{ target: "/cib" }]),
    ],
    subject: ({ id }) => id,
    commands: (values) => [
      [
        ...[
          "acl",
          "role",
          "create",
          values.id,
          ...assignments({ description: values.description }),
        ],
        ...permissionWords(rowsOf(values, "permission")),
      ],
    ],
  }),
  edit: ({ acls }, id) => ({
    sections: [permissionsSection(byId(acls.roles, id).permissions.map(permissionRow))],
    commands(values, before) {
      const [rows, old] = [rowsOf(values, "permission"), rowsOf(before, "permission")];
      return [
        ...without(old, rows).map((row) => ["acl", "permission", "delete", row.id]),
        ...ifAny(["acl", "permission", "add", id], permissionWords(without(rows, old))),
      ];
    },
    removals: [{ label: "Delete", command: ["acl", "role", "delete", id] }],
  }),
};

/**
 * @param {"user" | "group"} word
 * @param {string} noun
 * @returns {Kind}
 */
function holderKind(word, noun) {
  const rolesList = (/** @type {Configuration} */ { acls }, /** @type {string[]} */ chosen) => ({
    name: "roles",
    label: "Roles",
    chosen,
    choices: acls.roles.map(({ id }) => id),
  });
  const name = {
    name: "id",
    label: "Name",
    isRequired: true,
    help: `The name of a system ${word} on the nodes. Users must also be in the group haclient.`,
  };
  return {
    noun,
    list: ({ acls }) =>
      acls[`${word}s`].map(({ id, roles }) => ({ id, type: noun, text: roles.join(", ") })),
    create: (configuration) => ({
      sections: [{ title: "General", parts: [name, rolesList(configuration, [])] }],
      subject: ({ id }) => id,
      commands: ({ id, roles }) => [["acl", word, "create", id, ...idsOf(roles)]],
    }),
    edit(configuration, id) {
      const old = byId(configuration.acls[`${word}s`], id).roles;
      return {
        sections: [{ title: "General", parts: [rolesList(configuration, old)] }],
        commands: ({ roles }) => [
          ...without(idsOf(roles), old).map((one) => [
            "acl",
            "role",
            "assign",
            one,
            "to",
            word,
            id,
          ]),
          ...without(old, idsOf(roles)).map((one) => [
            "acl",
            "role",
            "unassign",
            one,
            "from",
            word,
            id,
          ]),
        ],
        removals: [{ label: "Delete", command: ["acl", word, "delete", id] }],
      };
    },
  };
}

export const user = holderKind("user", "user");
export const userGroup = holderKind("group", "user group");
