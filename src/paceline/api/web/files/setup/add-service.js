// #add-service[/KIND][?change=NAME]: forms for `service add` and `update`, from a recipe's declaration.

import { warnings } from "../checks/parts.js";
import { showRecord, withValues } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { live } from "../core/live.js";
import { mayChange } from "../core/node.js";
import { failure, heading } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { field } from "../edit/fields.js";
import { commandForm, folded, optionsOf, readOnly } from "./form.js";

/** @import { Values } from "../edit/values.js" */
/** @typedef {{name: string, label: string, help: string, type: string, is_required: boolean, is_usual: boolean, is_advanced: boolean, can_be_none: boolean, default: string, proposed: string, choices: string[]}} Option */
/** @typedef {{kind: string, help: string, options: Option[], changeable: string[]}} Recipe See commands/service/recipe.py. */
/** @typedef {{kind: string, problem: string}} Unusable */

/** What `service add` would ask on a terminal. The preview shows the steps that they permit. */
const PERMISSIONS = {
  "take-over": "Take the software over where it is already running (stops it there)",
  "open-ports": "Open its port in the nodes' firewalls",
};

/** @type {import("../core/router.js").Open} */
export function open(place, { name: kind, query }) {
  const [result, changed] = [make("div"), query.get("change")];
  const title = changed ? `Change ${changed}` : kind ? `Add a service: ${kind}` : "Add a service";
  place.append(heading(title), result);
  if (!mayChange()) return result.append(readOnly());
  showRecord(
    result,
    ["service", "kinds", "--json"],
    (/** @type {{kinds: Recipe[], unusable: Unusable[]}} */ { kinds, unusable }) => {
      const ignored = unusable.map(
        (each) => `A recipe for '${each.kind}' is ignored: ${each.problem}`,
      );
      if (!kind) return [warnings(ignored), choices(kinds)];
      const recipe = kinds.find((each) => each.kind === kind);
      if (!recipe)
        return [failure([`This node has no recipe '${kind}'.`, ...ignored]), choices(kinds)];
      if (!changed) return recipeForm(recipe);
      const form = make("div");
      const words = withValues(["service", "show", "--json"], changed);
      showRecord(form, words, (service) => changeForm(recipe, service));
      return form;
    },
  );
}

/** @param {Recipe[]} recipes */
const choices = (recipes) => [
  make(
    "ul.recipes",
    recipes.map(({ kind, help }) =>
      make(
        "li",
        make(
          "a.card.padded",
          { href: linkTo("add-service", kind) },
          make("span.what", kind),
          make("span.why", help),
        ),
      ),
    ),
  ),
  make(
    "p.quiet",
    "For anything else, ",
    make("a", { href: linkTo("create", "resource") }, "create a resource"),
    ".",
  ),
];

const isFlag = (/** @type {Option} */ { type }) => type === "flag" || type === "switch";

/** @type {(option: Option, value?: string) => import("../core/dom.js").Child} */
function optionField(option, value) {
  const { name, label, type, choices } = option;
  const members = live.overview?.columns.filter((each) => each.kind === "member");
  return field({
    name,
    label,
    value: isFlag(option) && value ? "true" : value,
    help: option.help,
    default: option.default,
    isRequired: option.is_required || Boolean(option.proposed && value),
    isCheckbox: isFlag(option),
    choices:
      type === "node" ? members?.map((each) => each.name) : choices.length ? choices : undefined,
  });
}

/** @param {keyof typeof PERMISSIONS} name */
const permissionField = (name) => field({ name, label: PERMISSIONS[name], isCheckbox: true });

/** Say whether a form shows an option without being asked. */
const comesFirst = (/** @type {Option} */ each) =>
  each.is_required || each.is_usual || Boolean(each.proposed);

/** A refusal is explicit, so that the preview already says what cannot be done without it. */
const permissionsOf = (/** @type {Values} */ values) =>
  Object.keys(PERMISSIONS).map((name) => `--${name}${values[name] ? "" : "=no"}`);

/** @param {Recipe} recipe */
function recipeForm({ kind, help, options }) {
  const named = (/** @type {boolean} */ wantsFlags) =>
    options.filter((each) => isFlag(each) === wantsFlags).map((each) => each.name);
  const fieldsOf = (/** @type {(option: Option) => boolean} */ isShown) =>
    options.filter(isShown).map((each) => optionField(each, each.proposed));
  return commandForm({
    label: "Add the service",
    back: linkTo("services"),
    fields: [
      make("p", help, " Its software must be installed on the nodes."),
      fieldsOf((each) => each.is_required),
      fieldsOf((each) => !each.is_required && comesFirst(each)),
      field({
        name: "service name",
        label: "Name",
        help: "Name of the service and its resources (default: from its kind or its unit)",
      }),
      // Packages start their servers, so most services need this. An address has no server.
      kind !== "address" && permissionField("take-over"),
      folded("More settings", [
        fieldsOf((each) => !comesFirst(each) && !each.is_advanced),
        permissionField("open-ports"),
      ]),
      folded(
        "Advanced settings",
        fieldsOf((each) => !comesFirst(each) && each.is_advanced),
      ),
    ],
    action: (values) => {
      const given = [...optionsOf(values, named(false), named(true)), ...permissionsOf(values)];
      return {
        title: `Add a service: ${kind}`,
        words: withValues(["service", "add", kind, ...given], values["service name"].trim()),
      };
    },
    onDone: () => go("services"),
  });
}

/** @type {(recipe: Recipe, service: {name: string, options: Record<string, string>}) => HTMLElement} */
function changeForm({ options, changeable }, { name, options: present }) {
  const shown = options.filter((each) => changeable.includes(each.name));
  const members = live.overview?.columns.filter((each) => each.kind === "member") ?? [];
  const fieldsOf = (/** @type {boolean} */ isFirst) =>
    shown
      .filter((each) => isFirst === (comesFirst(each) || Boolean(present[each.name])))
      .map((each) => optionField(each, present[each.name]));
  /** What an emptied field means. */
  const emptied = (/** @type {Option} */ { name, type, can_be_none }) => {
    if (can_be_none) return "none";
    if (name === "nodes") return members.map((each) => each.name).join(",");
    return type === "switch" ? "no" : ["addresses", "names"].includes(type) ? "none" : "";
  };
  return commandForm({
    label: "Change the service",
    back: linkTo("services", name),
    fields: [
      fieldsOf(true),
      folded("More settings", [
        fieldsOf(false),
        permissionField("take-over"),
        permissionField("open-ports"),
        field({
          name: "force",
          label: "Go on if a new check fails now, or a new port is not found",
          isCheckbox: true,
        }),
      ]),
    ],
    action: (values) => {
      const given = shown.flatMap((each) => {
        const value = isFlag(each) && values[each.name] ? "yes" : values[each.name].trim();
        const isChanged = value !== (present[each.name] ?? "");
        return isChanged ? [`--${each.name}=${value || emptied(each)}`] : [];
      });
      given.push(...optionsOf(values, [], ["force"]));
      const words = withValues(["service", "update", ...given, ...permissionsOf(values)], name);
      return { title: `Change ${name}`, words };
    },
    onDone: () => go("services", name),
  });
}
