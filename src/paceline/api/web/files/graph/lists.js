// The graph in words: what blocks what, a component's relations, and resources without any.

import { make } from "../core/dom.js";
import { fold, sentence, sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { stateText } from "./picture.js";

/** @import { Blockage, Entry, Relation } from "./records.js" */

const CAUSES_SHOWN = 3;
const PATHS_SHOWN = 3;

/** @param {string} id A ticket has a space in its id, and no view of its own. */
const focusLink = (id) => (id.includes(" ") ? id : make("a", { href: linkTo("graph", id) }, id));

/**
 * Return a list of the first items, with the others folded.
 * @template T
 * @param {string} key
 * @param {T[]} items
 * @param {number} count
 * @param {(item: T) => Element} draw
 */
function firstOf(key, items, count, draw) {
  const rest = items.length > count + 1 ? items.slice(count) : [];
  return [
    make("ul", items.slice(0, items.length - rest.length).map(draw)),
    rest.length > 0 && fold("rest", key, `${rest.length} more`, () => make("ul", rest.map(draw))),
  ];
}

/** @param {string[]} names */
function path([blocked, ...others]) {
  const steps = others.map((name, at) => [
    make("span.quiet", at ? ", which is blocked by " : " is blocked by "),
    focusLink(name),
  ]);
  return make("li.path", focusLink(blocked), steps);
}

/** @param {Blockage[]} blockages */
export function causes(blockages) {
  /** @param {Blockage} blockage */
  const draw = ({ cause, reason, paths, alike }) =>
    make(
      "li.cause",
      sign("broken"),
      make(
        "div",
        make("p.what", focusLink(cause)),
        make("p.why", sentence(reason)),
        paths.length > 0 && firstOf(`paths ${cause}`, paths, PATHS_SHOWN, path),
        alike.length > 0 &&
          fold("rest", `alike ${cause}`, `The same goes for ${alike.length} more`, () =>
            alike.map((name, at) => [at > 0 && ", ", focusLink(name)]),
          ),
      ),
    );
  return [
    make("h2", "Root causes"),
    make("div.card.list", firstOf("causes", blockages, CAUSES_SHOWN, draw)),
  ];
}

/** @param {Relation[]} relations */
export function relationList(relations) {
  return make(
    "ul.relations",
    relations.map(({ text, source, is_blocking }) =>
      make("li", text, " ", make("small", source), is_blocking && make("b", " ⚠ blocking")),
    ),
  );
}

/** @param {Entry[]} entries */
export function entryList(entries) {
  return make(
    "ul.entries",
    entries.map((each) =>
      make("li", sign(each.level), focusLink(each.id), make("span.quiet", stateText(each))),
    ),
  );
}
