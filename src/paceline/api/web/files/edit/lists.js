// The parts of a form that hold several things: a list of ids, and a table of rows.

import { make, rememberFocus } from "../core/dom.js";
import { controlsOf, field } from "./fields.js";
import { without } from "./values.js";

const OFFERED_MAX = 12;

/**
 * Tell the form that a value has changed, as typing does.
 * @param {Element} element
 */
const announce = (element) => element.dispatchEvent(new Event("input", { bubbles: true }));

/** @type {(text: string, label: string, click: () => void) => HTMLButtonElement} */
const button = (text, label, click) =>
  make("button", { type: "button", "aria-label": label, "data-key": label, click }, text);

/**
 * Return the chosen ids, and a search box with buttons that add others.
 * @param {import("./kind.js").List} list
 */
export function idList({ name, label, help, isRequired, isOrdered, choices, chosen: first }) {
  const whole = field({ name, label, help, isRequired });
  const [search] = controlsOf(whole);
  const [shown, offered] = [make("ol.chosen"), make("div.toolbar")];
  let chosen = first;
  const matches = () =>
    without(choices, chosen).filter((id) => id.toLowerCase().includes(search.value.toLowerCase()));

  /** @param {string[]} ids */
  function choose(ids) {
    const refocus = rememberFocus(whole);
    chosen = ids;
    search.value = "";
    announce(search);
    if (!refocus(whole)) (offered.querySelector("button") ?? search).focus();
  }

  /** @type {(id: string, at: number) => HTMLElement} */
  function row(id, at) {
    const moveTo = (/** @type {number} */ to) => () =>
      choose(chosen.toSpliced(at, 1).toSpliced(Math.max(to, 0), 0, id));
    return make(
      "li",
      make("span", isOrdered && `${at + 1}. `, id),
      isOrdered && button("↑", `Move ${id} up`, moveTo(at - 1)),
      isOrdered && button("↓", `Move ${id} down`, moveTo(at + 1)),
      button("Remove", `Remove ${id}`, () => choose(without(chosen, [id]))),
    );
  }

  function draw() {
    const found = matches();
    const adders = found
      .slice(0, OFFERED_MAX)
      .map((id) => button(`+ ${id}`, `Add ${id}`, () => choose([...chosen, id])));
    const more = found.length > OFFERED_MAX ? `and ${found.length - OFFERED_MAX} more` : "";
    search.dataset.chosen = chosen.join(" ");
    shown.replaceChildren(...chosen.map(row));
    offered.replaceChildren(
      ...adders,
      make("span.quiet", found.length ? more : "There is nothing to add."),
    );
  }

  /** @param {KeyboardEvent} event */
  function addOnEnter(event) {
    if (event.target !== search || event.key !== "Enter") return;
    event.preventDefault();
    choose([...chosen, ...matches().slice(0, 1)]);
  }

  search.setAttribute("placeholder", "Find one to add");
  search.addEventListener("input", draw);
  search.before(shown);
  search.after(offered);
  whole.addEventListener("keydown", addOnEnter);
  whole.classList.add("whole-row");
  draw();
  return whole;
}

/**
 * Return rows of fields, with buttons that add and remove a row.
 * @param {import("./kind.js").Table} table
 */
export function rowTable({ name, noun, columns, rows }) {
  let count = 0;
  const adder = make("button", { type: "button", click: add }, `Add ${noun}`);

  /** @param {import("./values.js").Values} values */
  function row(values) {
    const prefix = `${name}/${count++}`;
    const label = `${noun} ${count}`;
    const shown = values.fixed ? [] : columns;
    const kept = without(
      Object.keys(values),
      shown.map((column) => column.name),
    );
    const element = make(
      "div.entry",
      { role: "group", "aria-label": label },
      values.fixed && make("code", values.fixed),
      shown.map((column) =>
        field({
          option: column.name,
          ...column,
          name: `${prefix}/${column.name}`,
          value: values[column.name] ?? column.value,
        }),
      ),
      kept.map((key) =>
        make("input", { type: "hidden", name: `${prefix}/${key}`, value: values[key] }),
      ),
      button("Remove", `Remove ${label}`, () => {
        element.remove();
        adder.focus();
        announce(adder);
      }),
    );
    return element;
  }

  function add() {
    const element = row({});
    adder.before(element);
    controlsOf(element)[0].focus();
    announce(adder);
  }

  return make("div.entries.whole-row", rows.map(row), adder);
}
