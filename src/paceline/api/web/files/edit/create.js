// `#create/KIND`: the form for a new element. `?resource=`, `?node=` and `?agent=` fill it in.

import { make } from "../core/dom.js";
import { linkTo } from "../core/router.js";
import { formElements } from "./form.js";
import { agentPicker } from "./picker.js";
import { readConfiguration, Unavailable } from "./records.js";
import { KINDS, SECTIONS } from "./sections.js";
import { openEditing } from "./view.js";

/** The kinds that have an agent, and the first word of their commands. */
const AREAS = new Map([
  ["resource", "resource"],
  ["fence-device", "stonith"],
]);

/**
 * @param {string} current
 * @param {URLSearchParams} query
 */
function constraintTabs(current, query) {
  const tabs = Object.keys(SECTIONS.constraints.kinds).map((name) =>
    make(
      "a",
      { href: linkTo("create", name, query), "aria-current": name === current ? "page" : null },
      name[0].toUpperCase() + name.slice(1),
    ),
  );
  return make("nav.tabs", { "aria-label": "Kind of constraint" }, tabs);
}

/** @type {import("../core/router.js").Open} */
export function open(place, { name, query }, signal) {
  const wanted = name === "constraint" ? "location" : name || "resource";
  const found = KINDS.find((one) => one.name === wanted);
  return openEditing(place, `Add ${found?.kind.noun ?? name}`, async () => {
    if (!found?.kind.create) throw new Unavailable("The web UI has no form with this address.");
    const { kind, section } = found;
    const area = AREAS.get(wanted);
    if (area && !query.get("agent")) return agentPicker(wanted, area);
    const form = await found.kind.create(await readConfiguration(), query);
    return [
      section === "constraints" && constraintTabs(wanted, query),
      formElements(form, { verb: "Add", subject: kind.noun, section }, signal),
    ];
  });
}
