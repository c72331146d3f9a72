// #add-service[/KIND]: a form for each recipe of `paceline service add`, made from its declaration.

import { showRecord, withValues } from "../checks/reading.js";
import { make } from "../core/dom.js";
import { live } from "../core/live.js";
import { mayChange } from "../core/node.js";
import { failure, heading } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { field } from "../edit/fields.js";
import { commandForm, optionsOf, readOnly } from "./form.js";

/** @typedef {{name: string, help: string, type: string, is_required: boolean, default: string, choices: string[]}} Option */
/** @typedef {{kind: string, help: string, options: Option[]}} Recipe See commands/service/recipe.py. */

/** What `service add` would ask on a terminal. The preview shows the steps that they permit. */
const PERMISSIONS = {
  "take-over": "Stop and disable its units where they run outside the cluster",
  "open-ports": "Open its port in the nodes' firewalls",
};

/** @type {import("../core/router.js").Open} */
export function open(place, { name: kind }) {
  const result = make("div");
  place.append(heading(kind ? `Add a service: ${kind}` : "Add a service"), result);
  if (!mayChange()) return result.append(readOnly());
  showRecord(
    result,
    ["service", "kinds", "--json"],
    (/** @type {{kinds: Recipe[]}} */ { kinds }) => {
      if (!kind) return choices(kinds);
      const recipe = kinds.find((each) => each.kind === kind);
      return recipe
        ? recipeForm(recipe)
        : [failure([`There is no recipe '${kind}'.`]), choices(kinds)];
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

/** @param {Option} option */
function optionField(option) {
  const { name, type, choices } = option;
  const members = live.overview?.columns.filter((each) => each.kind === "member");
  return field({
    name,
    label: name[0].toUpperCase() + name.slice(1).replaceAll("-", " "),
    help: option.help,
    default: option.default,
    isRequired: option.is_required,
    isCheckbox: type === "flag",
    choices:
      type === "node" ? members?.map((each) => each.name) : choices.length ? choices : undefined,
  });
}

/** @param {Recipe} recipe */
function recipeForm({ kind, help, options }) {
  const named = (/** @type {boolean} */ isFlag) =>
    options.filter((each) => (each.type === "flag") === isFlag).map((each) => each.name);
  return commandForm({
    label: "Add the service",
    back: linkTo("services"),
    fields: [
      make("p", help, " Its software must be installed on the nodes."),
      options.filter((each) => each.is_required).map(optionField),
      field({
        name: "service name",
        label: "Name",
        help: "Name of the service and its resources (default: from its kind or its unit)",
      }),
      options.filter((each) => !each.is_required).map(optionField),
      Object.entries(PERMISSIONS).map(([name, label]) =>
        field({ name, label, isCheckbox: true, value: "true" }),
      ),
    ],
    action: (values) => {
      const given = optionsOf(values, named(false), [...named(true), ...Object.keys(PERMISSIONS)]);
      return {
        title: `Add a service: ${kind}`,
        words: withValues(["service", "add", kind, ...given], values["service name"].trim()),
      };
    },
    onDone: () => go("services"),
  });
}
