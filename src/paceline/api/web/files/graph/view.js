// `#graph[/RESOURCE]`: the dependencies of all resources, or of one, with their live state.

import { make, show } from "../core/dom.js";
import { onOverview, sparingly } from "../core/live.js";
import { read } from "../core/node.js";
import { failure, fold, heading, loading, sign } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { causes, entryList, relationList } from "./lists.js";
import { legend, picture } from "./picture.js";

/** @import { Component, Graph } from "./records.js" */

const COMPONENTS_SHOWN = 12;
/** A picture with more boxes is too large to read, and is folded. */
const BOXES_MAX = 40;

/** @type {import("../core/router.js").Open} */
export function open(place, { name: focus }, signal) {
  const [notice, trouble, drawn] = [make("div"), make("section"), make("div")];
  const names = make("datalist", { id: "graph-names" });
  place.append(make("div.graph", head(focus, names), notice, trouble, drawn));
  notice.append(loading());
  const inFirstOrder = keepOrder();

  async function update() {
    const answer = await read("graph", "--json", ...(focus ? ["--", focus] : []));
    if (signal.aborted) return;
    /** @type {Graph | null} */
    const graph = answer.is_ok ? answer.record : null;
    show(notice, !graph?.has_reasons && { lines: graph ? null : answer.lines }, ({ lines }) =>
      lines
        ? failure(lines)
        : make("p.quiet", "You may read only part of the configuration: causes are not shown."),
    );
    show(trouble, graph?.blockages.length ? graph.blockages : null, causes);
    const offsets = offsetsIn(drawn);
    show(drawn, graph && inFirstOrder(graph.components), (all) => components(all, focus));
    scrollPictures(drawn, offsets);
  }

  const refresh = sparingly(update, signal);
  onOverview(({ columns, inactive }) => {
    const items = [...columns.flatMap((each) => each.items), ...inactive];
    const known = new Set(items.flatMap((each) => [each.parent, each.name]).filter(Boolean));
    show(names, [...known].sort(), (all) => all.map((value) => make("option", { value })));
    refresh();
  }, signal);
}

/**
 * @param {string} focus
 * @param {HTMLElement} names
 */
function head(focus, names) {
  const label = "Resource to focus on";
  const field = make("input", { list: names.id, placeholder: "Resource", "aria-label": label });
  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    go("graph", field.value.trim());
  }
  return heading(
    focus ? `Dependencies of ${focus}` : "Dependencies",
    make("form.toolbar", { submit }, field, names, make("button", "Focus")),
    focus && make("a.button", { href: linkTo("graph") }, "Show all"),
  );
}

/**
 * @param {Component[]} all
 * @param {string} focus
 */
function components(all, focus) {
  if (all.length === 0) return make("p.card.empty", "There are no resources yet.");
  const related = all.filter((each) => focus || each.relations.length > 0);
  const alone = all.filter((each) => !related.includes(each)).flatMap((each) => each.entries);
  const rest = related.slice(COMPONENTS_SHOWN);
  /** @param {Component[]} some */
  const cards = (some) =>
    make(
      "div.components",
      some.map((each) => card(each, focus)),
    );
  return [
    related.length > 0
      ? [legend(), cards(related.slice(0, COMPONENTS_SHOWN))]
      : make("p.card.empty", "No resource depends on another. Groups and constraints appear here."),
    rest.length > 0 && fold("others", "others", `${rest.length} more graphs`, () => cards(rest)),
    alone.length > 0 &&
      fold("others.card", "alone", `Without dependencies (${alone.length})`, () =>
        entryList(alone),
      ),
  ];
}

/**
 * @param {Component} component
 * @param {string} focus
 */
function card(component, focus) {
  const { id, title, level, entries, relations, drawing } = component;
  const scroller = () => make("div.scroller", { "data-key": id }, picture(component, focus));
  const count = drawing.boxes.length;
  return make(
    "section.card.component",
    { "aria-label": title },
    count > 1 && make("h2", sign(level), make("span", title)),
    count <= BOXES_MAX
      ? scroller()
      : [
          make("p.quiet", `${count} resources are connected here. Focus on one to see fewer.`),
          fold("rest", `picture ${id}`, "Picture", scroller),
        ],
    relations.length > 0
      ? fold("rest", `text ${id}`, "As text", () => [entryList(entries), relationList(relations)])
      : make("p.quiet", "It needs no other resource, and none needs it."),
  );
}

/** The node puts problems first. Once they are shown, the components keep their places. */
function keepOrder() {
  /** @type {Map<string, number>} */
  const places = new Map();
  /** @param {Component[]} all */
  return (all) => {
    for (const { id } of all) if (!places.has(id)) places.set(id, places.size);
    return all.toSorted((a, b) => (places.get(a.id) ?? 0) - (places.get(b.id) ?? 0));
  };
}

/**
 * Return the pictures' horizontal offsets, by component.
 * @param {Element} place
 */
function offsetsIn(place) {
  const all = [...place.querySelectorAll(".scroller")];
  return new Map(all.map((each) => [each.getAttribute("data-key"), each.scrollLeft]));
}

/**
 * Scroll each picture to where it was, and a new one to the resource in focus or to its top box.
 * @param {Element} place
 * @param {ReturnType<typeof offsetsIn>} offsets
 */
function scrollPictures(place, offsets) {
  for (const each of place.querySelectorAll(".scroller")) {
    const box = (each.querySelector("[aria-current]") ?? each.querySelector(".entry"))
      ?.parentElement;
    const centred = box ? box.offsetLeft + (box.offsetWidth - each.clientWidth) / 2 : 0;
    each.scrollLeft = offsets.get(each.getAttribute("data-key")) ?? centred;
  }
}
