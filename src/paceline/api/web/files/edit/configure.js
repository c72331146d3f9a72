// `#configure/SECTION`: what is configured, with the pending edits applied.

import { onPending } from "../change/pending.js";
import { runNow } from "../change/run.js";
import { make } from "../core/dom.js";
import { mayChange, oneAtATime } from "../core/node.js";
import { failure, heading, loading } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { readConfiguration } from "./records.js";
import { SECTIONS } from "./sections.js";
import { argumentsOf, byName } from "./values.js";
import { filteredList, orFailure } from "./view.js";

/** @typedef {import("./kind.js").Item & {kind: string}} Row */

/** @param {string} current */
function tabs(current) {
  const links = Object.entries(SECTIONS).map(([name, { title }]) =>
    make(
      "a",
      { href: linkTo("configure", name), "aria-current": name === current ? "page" : null },
      title,
    ),
  );
  const pending = mayChange() && make("a", { href: linkTo("changes") }, "Pending edits");
  return make("nav.tabs", { "aria-label": "Configuration" }, links, pending);
}

/** @param {import("./sections.js").Section} section */
function adders({ kinds, links = [] }) {
  const creatable = Object.entries(kinds).filter(([, kind]) => kind.create);
  return [
    links.map(([label, route]) => make("a.button", { href: linkTo(route) }, label)),
    creatable.map(([name, { noun }]) =>
      make("a.button", { href: linkTo("create", name) }, `Add ${noun.replace(/ constraint$/, "")}`),
    ),
  ];
}

/** @param {Row} row */
function rowElement({ kind, id, name = id, type, text, test }) {
  const href = linkTo("edit", `${kind}/${id}`);
  const click = () =>
    test && runNow({ title: `Test ${name}`, verb: "Send a test", words: argumentsOf(test) });
  return make(
    "li.configured",
    mayChange() ? make("a.what", { href }, name) : make("span.what", name),
    make("span.quiet", type),
    make("span.settings", text),
    test && mayChange() && make("button", { click, "aria-label": `Test ${name}` }, "Test"),
  );
}

/** @type {import("../core/router.js").Open} */
export async function open(place, { name }, signal) {
  const current = name || "resources";
  if (!Object.hasOwn(SECTIONS, current)) {
    return place.append(tabs(""), heading("Configure"), failure(["There is no such section."]));
  }
  const section = SECTIONS[current];
  const body = make("div", loading());
  const list = filteredList(
    "Filter",
    (/** @type {Row} */ row) => `${row.name ?? row.id} ${row.type} ${row.text}`,
    (rows) => make("ul", rows.map(rowElement)),
  );
  place.append(
    tabs(current),
    heading(`Configure ${section.title.toLowerCase()}`, mayChange() && adders(section)),
    body,
  );

  async function content() {
    const configuration = await readConfiguration();
    const rows = Object.entries(section.kinds).flatMap(([kind, { list: itemsOf }]) =>
      (itemsOf?.(configuration) ?? []).map((item) => ({ ...item, kind })),
    );
    list.setItems(section.isSorted ? rows.sort((one, other) => byName(one.id, other.id)) : rows);
    return rows.length ? list.element : make("p.card.empty", section.empty);
  }

  const refresh = oneAtATime(async () => {
    const element = await orFailure(content);
    if (element !== body.firstChild) body.replaceChildren(element);
  });
  let isOpen = false;
  onPending(() => isOpen && refresh(), signal);
  isOpen = true;
  await refresh();
}
