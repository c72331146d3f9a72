// What the views of this folder share: loading, failing, and a list with a filter.

import { make, show } from "../core/dom.js";
import { mayChange } from "../core/node.js";
import { failure, heading, loading } from "../core/parts.js";
import { address, setQuery } from "../core/router.js";
import { Unavailable } from "./records.js";

/** @import { Child } from "../core/dom.js" */

const PAGE_SIZE = 50;

/**
 * Return what `draw` returns, or the reason why the node cannot provide it.
 * @template T
 * @param {() => Promise<T>} draw
 */
export async function orFailure(draw) {
  try {
    return await draw();
  } catch (error) {
    if (error instanceof Unavailable) return failure(error.message.split("\n"));
    throw error;
  }
}

/**
 * Fill a view that is only for users who may change the cluster.
 * @param {HTMLElement} place
 * @param {string} title
 * @param {(rename: (title: string) => void) => Promise<Child>} draw
 */
export async function openEditing(place, title, draw) {
  const [head, body] = [heading(title), loading()];
  place.append(head, body);
  const rename = (/** @type {string} */ text) => head.querySelector("h1")?.replaceChildren(text);
  const refusal = failure(["This session is read-only, so it cannot change the configuration."]);
  body.replaceWith(make("div", mayChange() ? await orFailure(() => draw(rename)) : refusal));
}

/**
 * Return a search box and the items that match it, a page at a time. The URL keeps the filter.
 * @template T
 * @param {string} label
 * @param {(item: T) => string} textOf
 * @param {(items: T[]) => Child} draw
 */
export function filteredList(label, textOf, draw) {
  /** @type {T[]} */
  let items = [];
  let limit = PAGE_SIZE;
  const value = address().query.get("q");
  const box = make("input", {
    type: "search",
    name: "filter",
    "aria-label": label,
    placeholder: label,
    value,
    input: filter,
  });
  const [count, list] = [make("span.quiet", { role: "status" }), make("div.card.list")];
  const more = make("button.plain.more", { click: showMore }, "Show more");

  function filter() {
    limit = PAGE_SIZE;
    setQuery({ q: box.value });
    update();
  }

  function showMore() {
    const known = list.querySelectorAll("a").length;
    limit += PAGE_SIZE;
    update();
    (list.querySelectorAll("a")[known] ?? box).focus();
  }

  function update() {
    const words = box.value.toLowerCase().split(/\s+/);
    const found = items.filter((one) =>
      words.every((word) => textOf(one).toLowerCase().includes(word)),
    );
    count.textContent = `${Math.min(limit, found.length)} of ${items.length}`;
    more.hidden = found.length <= limit;
    show(list, found.slice(0, limit), (some) =>
      some.length ? draw(some) : make("p.empty", "Nothing matches."),
    );
  }

  return {
    element: make("div", make("div.filter", box, count), list, more),
    /** @param {T[]} all */
    setItems(all) {
      items = all;
      update();
    },
  };
}
