// The forms of constraints. No command changes a constraint, so an edit replaces it.

import { constrainable, outermost } from "./collections.js";
import { BOOLEAN } from "./kind.js";
import { assignments } from "./values.js";

/** @typedef {import("./kind.js").Part} Part */
/** @typedef {import("./records.js").Configuration} Configuration */
/** @typedef {import("./records.js").Constraint} Constraint */
/** @typedef {import("./values.js").Values} Values */

/**
 * @typedef {object} ConstraintType
 * @property {string} intro
 * @property {(configuration: Configuration) => Part[]} parts
 * @property {Part[]} options Fields that few users need.
 * @property {(old: Constraint) => Record<string, string | boolean | null | undefined>} valuesOf
 * @property {(values: Values) => string} text
 * @property {(values: Values, configuration: Configuration) => string[]} words The arguments after `constraint TYPE`.
 */

const ROLES = ["Started", "Promoted", "Unpromoted"];
const ACTIONS = ["start", "stop", "promote", "demote"];

/**
 * @param {Configuration} configuration
 * @param {string} name
 * @param {string} label
 * @returns {Part}
 */
function resourceField(configuration, name, label) {
  return { name, label, isRequired: true, choices: constrainable(configuration) };
}

/**
 * Return a score as a form has it: a direction and a size.
 * @param {string | null | undefined} score
 */
function splitScore(score) {
  return { sign: score?.startsWith("-") ? "-" : "+", score: score?.replace(/^[-+]/, "") };
}

/** @param {Values} values */
function signedScore({ sign, score }) {
  const size = score || "INFINITY";
  if (sign === "+") return size;
  return size.startsWith("-") ? size.slice(1) : `-${size.replace(/^\+/, "")}`;
}

/** @param {(string | undefined | false)[]} words */
const present = (...words) => /** @type {string[]} */ (words.filter(Boolean));

/** @param {Values} values */
const isByRule = (values) => values.by === "rule";

/** @param {Values} values */
const scoreAttribute = (values) => (isByRule(values) ? values["score-attribute"] : "");

/** @type {ConstraintType} */
const LOCATION = {
  intro: "Make a resource prefer or avoid nodes.",
  parts: (configuration) => [
    resourceField(configuration, "resource", "Resource"),
    {
      name: "sign",
      label: "Preference",
      when: (values) => !scoreAttribute(values),
      value: "+",
      isRequired: true,
      choices: [
        ["+", "prefers"],
        ["-", "avoids"],
      ],
    },
    {
      name: "by",
      label: "Applies to",
      value: "node",
      isRequired: true,
      choices: [
        ["node", "one node"],
        ["rule", "the nodes that match a rule"],
      ],
    },
    {
      name: "node",
      label: "Node",
      isRequired: true,
      choices: configuration.nodes,
      when: (values) => !isByRule(values),
    },
    {
      name: "rule",
      label: "Rule",
      isRequired: true,
      when: isByRule,
      help: "A condition on node attributes, such as 'site eq berlin' or 'pingd lt 1'.",
    },
    {
      name: "score",
      label: "Score",
      default: "INFINITY",
      when: (values) => !scoreAttribute(values),
      help: "A number is weighed against stickiness and other preferences. INFINITY outweighs them all.",
    },
  ],
  options: [
    {
      name: "role",
      label: "Role",
      choices: ["Promoted", "Unpromoted"],
      help: "For a promotable clone: Promoted chooses where the primary runs.",
    },
    {
      name: "score-attribute",
      label: "score-attribute",
      when: isByRule,
      help: "Take each node's score from this node attribute, such as pingd.",
    },
    {
      name: "resource-discovery",
      label: "resource-discovery",
      default: "always",
      choices: ["always", "never", "exclusive"],
      help: "Whether the cluster probes the resource on these nodes.",
    },
  ],
  valuesOf({ resource_id, resource_pattern, role, attributes }) {
    const [rule] = attributes.rules ?? [];
    return {
      resource: resource_id ?? `regexp%${resource_pattern}`,
      ...splitScore(rule ? rule.options.score : attributes.score),
      by: rule ? "rule" : "node",
      node: attributes.node,
      rule: attributes.rules?.map((one) => one.as_string).join("; "),
      role: rule ? rule.options.role : role,
      "score-attribute": rule?.options["score-attribute"],
      "rule-id": rule?.id,
      "resource-discovery": attributes.resource_discovery,
    };
  },
  text: ({ resource, role, sign, node, rule, score, "score-attribute": attribute }) =>
    present(
      role,
      resource,
      sign === "-" ? "avoids" : "prefers",
      node || `nodes where ${rule}`,
      (attribute || score) && `(${attribute || score})`,
    ).join(" "),
  words(values, { constraints }) {
    const { id, resource, node, role } = values;
    const discovery = assignments({ "resource-discovery": values["resource-discovery"] });
    const attribute = scoreAttribute(values);
    const score = attribute ? "" : signedScore(values);
    if (isByRule(values)) {
      return [
        resource,
        "rule",
        ...assignments({ id: values["rule-id"], "constraint-id": id, role, score }),
        ...assignments({ "score-attribute": attribute }),
        ...discovery,
        values.rule,
      ];
    }
    // Without a role, the command would also replace the constraints for other roles.
    const hasOtherRole = constraints.location.some(
      (one) =>
        one.resource_id === resource &&
        one.attributes.node === node &&
        one.attributes.constraint_id !== id &&
        (one.role ?? "Started") !== "Started",
    );
    const roles = assignments({ role: role || (hasOtherRole ? "Started" : "") });
    if (id || discovery.length || roles.length) {
      return [
        "add",
        id || present("location", resource, node, role).join("-"),
        resource,
        node,
        `score=${score}`,
        ...discovery,
        ...roles,
      ];
    }
    const verb = values.sign === "+" ? "prefers" : "avoids";
    return [resource, verb, values.score ? `${node}=${values.score}` : node];
  },
};

/** @type {ConstraintType} */
const COLOCATION = {
  intro: "Keep a resource on the same node as another one, or away from it.",
  parts: (configuration) => [
    resourceField(configuration, "resource", "Resource"),
    {
      name: "sign",
      label: "Placement",
      value: "+",
      isRequired: true,
      choices: [
        ["+", "runs with"],
        ["-", "runs apart from"],
      ],
    },
    {
      ...resourceField(configuration, "with", "Other resource"),
      help: "The cluster places this one first.",
    },
    {
      name: "score",
      label: "Score",
      default: "INFINITY",
      help: "With INFINITY, the resource stops if this cannot be met. A number is only a preference.",
    },
  ],
  options: [
    { name: "rsc-role", label: "Role of the resource", choices: ROLES },
    { name: "with-rsc-role", label: "Role of the other resource", choices: ROLES },
    {
      name: "node-attribute",
      label: "node-attribute",
      help: "Treat nodes with the same value of this attribute as one place.",
    },
    {
      name: "influence",
      label: "influence",
      choices: BOOLEAN,
      help: "Whether the other resource moves so that this one can run.",
    },
  ],
  valuesOf: (old) => ({
    resource: old.resource_id,
    with: old.with_resource_id,
    ...splitScore(old.attributes.score ?? "0"),
    "rsc-role": old.resource_role,
    "with-rsc-role": old.with_resource_role,
    "node-attribute": old.node_attribute,
    influence: old.attributes.influence,
  }),
  text: (values) =>
    present(
      ...[
        values["rsc-role"],
        values.resource,
        values.sign === "+" ? "runs with" : "runs apart from",
      ],
      ...[values["with-rsc-role"], values.with, values.score && `(${values.score})`],
    ).join(" "),
  words({ resource, with: other, sign, score, ...options }) {
    const signed = signedScore({ sign, score });
    return ["add", resource, "with", other, ...assignments({ score: signed, ...options })];
  },
};

/** @type {ConstraintType} */
const ORDER = {
  intro: "Start one resource after another. They stop in the reverse order.",
  parts: (configuration) => [
    resourceField(configuration, "resource", "First"),
    resourceField(configuration, "next", "Then"),
    {
      name: "kind",
      label: "Kind",
      default: "Mandatory",
      choices: ["Mandatory", "Optional", "Serialize"],
      help: "Mandatory: the second runs only while the first does. Optional: only if both start at the same time. Serialize: in any order, but never at the same time.",
    },
  ],
  options: [
    { name: "first-action", label: "Action of the first", default: "start", choices: ACTIONS },
    { name: "then-action", label: "Action of the second", default: "start", choices: ACTIONS },
    {
      name: "symmetrical",
      label: "symmetrical",
      choices: BOOLEAN,
      help: "Whether the reverse order applies to the opposite actions.",
    },
    {
      name: "require-all",
      label: "require-all",
      choices: BOOLEAN,
      help: "Whether all instances of a clone must be running first.",
    },
  ],
  valuesOf: ({ attributes, ...old }) => ({
    resource: old.first_resource_id,
    next: old.then_resource_id,
    // A score is the old way to give the kind.
    kind: attributes.kind ?? (attributes.score === "0" ? "Optional" : ""),
    "first-action": old.first_action,
    "then-action": old.then_action ?? old.first_action,
    symmetrical: attributes.symmetrical,
    "require-all": attributes.require_all,
  }),
  text: (values) =>
    present(
      `${values["first-action"] || "start"} ${values.resource},`,
      `then ${values["then-action"] || "start"} ${values.next}`,
      values.kind && `(${values.kind})`,
    ).join(" "),
  words: ({ resource, next, "first-action": first, "then-action": second, ...options }) => [
    ...[first || "start", resource, "then", second || "start", next],
    ...assignments(options),
  ],
};

/** @type {ConstraintType} */
const TICKET = {
  intro: "Run a resource only while this site holds a ticket.",
  parts: (configuration) => [
    resourceField(configuration, "resource", "Resource"),
    { name: "ticket", label: "Ticket", isRequired: true },
    {
      name: "loss-policy",
      label: "If the ticket is lost",
      default: "stop",
      choices: ["stop", "demote", "fence", "freeze"],
    },
  ],
  options: [{ name: "role", label: "Role", choices: ROLES }],
  valuesOf: ({ resource_id, role, attributes }) => ({
    resource: resource_id,
    role,
    ticket: attributes.ticket,
    "loss-policy": attributes.loss_policy,
  }),
  text: ({ role, resource, ticket }) =>
    present(role, resource, "needs the ticket", ticket).join(" "),
  words: ({ ticket, role, resource, ...options }) => [
    ...["add", ticket, ...present(role), resource],
    ...assignments(options),
  ],
};

/**
 * Say whether the form can make a constraint again without losing any of it.
 * @param {Constraint} old
 */
function hasForm(old) {
  const { rules = [], lifetime = [] } = old.attributes;
  const hasInstance = Object.entries(old).some(
    ([key, value]) => key.endsWith("_instance") && value !== null,
  );
  const hasOddRule = rules.some(
    ({ id, options, ...rule }) =>
      !(options.score || options["score-attribute"]) ||
      JSON.stringify(rule).includes('"value-source"'),
  );
  const hasRoleBesideRule = old.role && rules.length > 0;
  return !(
    old.resource_sets ||
    lifetime.length ||
    rules.length > 1 ||
    hasInstance ||
    hasOddRule ||
    hasRoleBesideRule
  );
}

/**
 * @param {ConstraintType} type
 * @param {Constraint} old
 * @returns {Values}
 */
function valuesFor(type, old) {
  const all = Object.entries({ ...type.valuesOf(old), id: old.attributes.constraint_id });
  return Object.fromEntries(all.map(([name, value]) => [name, String(value ?? "")]));
}

/**
 * @param {ConstraintType} type
 * @param {Constraint} old
 */
function textFor(type, old) {
  const { resource_sets: sets, role } = old;
  if (sets) return `sets ${sets.map((set) => `(${set.resources_ids.join(", ")})`).join(" ")}`;
  const values = valuesFor(type, old);
  return type.text({ ...values, role: role ?? values.role });
}

/**
 * @param {ConstraintType} type
 * @param {Configuration} configuration
 * @param {Values} values
 * @returns {import("./kind.js").Section[]}
 */
function sectionsFor(type, configuration, values) {
  const filled = (/** @type {Part[]} */ parts) =>
    parts.map((part) => (values[part.name] ? { ...part, value: values[part.name] } : part));
  const id = { name: "id", label: "Id", help: "If this is empty, the cluster chooses one." };
  const isFolded = !type.options.some(({ name }) => values[name] && values[name] !== "start");
  return [
    { title: "Constraint", parts: filled(type.parts(configuration)) },
    { title: "More options", isFolded, parts: filled([...type.options, id]) },
  ];
}

/**
 * @param {string} name
 * @param {ConstraintType} type
 * @returns {import("./kind.js").Kind}
 */
function constraintKind(name, type) {
  const all = (/** @type {Configuration} */ { constraints }) => [
    ...constraints[name],
    ...constraints[`${name}_set`],
  ];
  /** @type {(values: Values, configuration: Configuration) => string[]} */
  const add = (values, configuration) => ["constraint", name, ...type.words(values, configuration)];
  return {
    noun: `${name} constraint`,
    list: (configuration) =>
      all(configuration).map((one) => ({
        id: one.attributes.constraint_id,
        type: name,
        text: textFor(type, one),
      })),
    create: (configuration, query) => ({
      intro: type.intro,
      sections: sectionsFor(type, configuration, {
        resource: outermost(configuration)(query.get("resource") ?? ""),
        node: query.get("node") ?? "",
      }),
      subject: (values) => `"${type.text(values)}"`,
      commands: (values) => [add(values, configuration)],
    }),
    edit(configuration, id) {
      const [old] = all(configuration).filter((one) => one.attributes.constraint_id === id);
      const remove = ["constraint", "delete", id];
      const removals = [{ label: "Delete", command: remove }];
      if (!hasForm(old)) {
        const intro = `\`${textFor(type, old)}\` This constraint uses features that the form does not have. You can delete it here; \`pcs constraint config --full\` shows all of it.`;
        return { intro, sections: [], commands: () => [], removals };
      }
      const stored = valuesFor(type, old);
      /** @type {Values} */
      const kept = stored["rule-id"] ? { "rule-id": stored["rule-id"] } : {};
      return {
        intro: type.intro,
        sections: sectionsFor(type, configuration, stored),
        commands: (values, before) =>
          JSON.stringify(values) === JSON.stringify(before)
            ? []
            : [remove, add({ ...values, ...kept }, configuration)],
        removals,
      };
    },
  };
}

export const location = constraintKind("location", LOCATION);
export const colocation = constraintKind("colocation", COLOCATION);
export const order = constraintKind("order", ORDER);
export const ticket = constraintKind("ticket", TICKET);
