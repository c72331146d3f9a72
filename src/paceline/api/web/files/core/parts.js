// Small elements that many views use.

import { make, makeSvg } from "./dom.js";
import { visit } from "./visit.js";

/** @import { Child } from "./dom.js" */
/** @import { Level } from "./records.js" */

const LEVELS = {
  broken: "Problem",
  busy: "In progress",
  warning: "Warning",
  well: "OK",
  off: "Off",
};
const SIGNS = {
  broken: "M8.5 8.5l7 7m0-7l-7 7",
  busy: "M12 6.5a5.5 5.5 0 1 1-5.5 5.5",
  warning: "M12 7v6m0 4v.01",
  well: "M7.5 12.5l3 3l6-6.5",
  off: "M8 12h8",
};
const COPIED_MS = 1500;

/**
 * Return the icon of a level. Its shape and label say the same as its colour.
 * @param {Level} level
 */
export function sign(level) {
  return make(
    `span.sign.${level}`,
    { role: "img", "aria-label": LEVELS[level] },
    makeSvg(
      "svg",
      { viewBox: "0 0 24 24", "aria-hidden": true },
      makeSvg("path", { d: SIGNS[level] }),
    ),
  );
}

/**
 * Return advice with its commands under the name `paceline`. The API gives them as `pcs`.
 * @param {string} text
 */
const withProgram = (text) =>
  text.replace(/(?<=^|[`'(]|: +|[;&] |\b(?:run|see) )pcs /g, "paceline ");

/**
 * Return a sentence in which text in `backticks` is code.
 * @param {string} text
 */
export function sentence(text) {
  return withProgram(text)
    .split(/`([^`]+)`/)
    .map((piece, at) => (at % 2 ? make("code", piece) : piece));
}

/**
 * Return a command's output as paragraphs. Indented lines stay indented.
 * @param {string[]} lines
 */
export function prose(lines) {
  return make(
    "div.prose",
    lines.map((line) => {
      const kind = /^ +\* /.test(line) ? ".step" : line.startsWith(" ") ? ".inner" : "";
      return make(`p${kind}`, sentence(line.replace(/^ +(\* )?/, "")));
    }),
  );
}

/**
 * Return a command line with a button that copies it.
 * @param {string} given
 */
export function command(given) {
  const line = withProgram(given);
  const code = make("code", line);
  const button = make("button", { type: "button", click, "aria-label": `Copy ${line}` }, "Copy");
  async function click() {
    getSelection()?.selectAllChildren(code);
    button.textContent = await navigator.clipboard.writeText(line).then(
      () => "Copied",
      () => "Selected",
    );
    setTimeout(() => (button.textContent = "Copy"), COPIED_MS);
  }
  return make("div.command", code, button);
}

/**
 * Return the heading of a view, with its buttons. The heading also becomes the title of the tab.
 * @param {string} title
 * @param {...Child} controls
 */
export function heading(title, ...controls) {
  return make("div.heading", make("h1", title), make("div.toolbar", controls));
}

export const loading = () => make("p.empty", { role: "status" }, "Loading …");

/**
 * Return the reason why a view cannot be shown.
 * @param {string[]} lines
 */
export const failure = (lines) =>
  make("div.notice.broken", { role: "alert" }, sign("broken"), prose(lines));

/**
 * Return a <details> whose content is drawn when it is opened. It stays open when the view is drawn
 * again, and when the user comes back to the view.
 * @param {string} classes
 * @param {string} key Unique within the view.
 * @param {Child} summary
 * @param {() => Child} draw
 */
export function fold(classes, key, summary, draw) {
  const { opened } = visit();
  const head = make("summary", { "data-key": key }, summary);
  const whole = make(`details.${classes}`, { open: opened.has(key), toggle }, head);
  function toggle() {
    if (whole.hasAttribute("open")) opened.add(key);
    else opened.delete(key);
    if (opened.has(key) && !head.nextSibling) whole.append(make("div", draw()));
  }
  toggle();
  return whole;
}

/**
 * Return a table whose first column heads the rows. On a phone, each row becomes a block.
 * @param {string} label
 * @param {string[]} heads
 * @param {Child[][]} rows
 */
export function table(label, heads, rows) {
  const row = (/** @type {Child[]} */ [first, ...cells]) =>
    make(
      "tr",
      make("th", { scope: "row" }, first),
      cells.map((cell, at) =>
        make("td", { "data-head": heads[at + 1] }, cell && make("div", cell)),
      ),
    );
  const head = heads.map((each) => make("th", { scope: "col" }, each));
  return make(
    "div.card",
    make(
      "table.table.stacking",
      { "aria-label": label },
      make("thead", make("tr", head)),
      make("tbody", rows.map(row)),
    ),
  );
}
