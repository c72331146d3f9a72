// Elements that the views of this folder share.

import { make } from "../core/dom.js";
import { prose, sign } from "../core/parts.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Level } from "../core/records.js" */

/**
 * Return a list item with a sign, a title and more about it.
 * @param {Level} level
 * @param {Child} title
 * @param {...Child} more
 */
export const finding = (level, title, ...more) =>
  make("li.finding", sign(level), make("div", make("p.what", title), more));

/** @param {Child[]} items */
export const list = (items) => make("div.card.list", make("ul", items));

/** @type {(level: Level, ...content: Child[]) => HTMLElement} */
export const notice = (level, ...content) =>
  make(`div.notice.${level}`, sign(level), make("div", content));

/** @param {string[]} lines A command's warnings. */
export const warnings = (lines) => lines.length > 0 && notice("warning", prose(lines));

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;
