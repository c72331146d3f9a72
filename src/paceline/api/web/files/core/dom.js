// Building and updating elements. Text only ever becomes text nodes: nothing here parses HTML.

/** @typedef {Node | string | number | boolean | null | undefined | Children} Child Falsy ones are left out. */
/** @typedef {Child[]} Children */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */
/**
 * The element type for a selector such as "input.wide".
 * @template {string} S
 * @typedef {S extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[S]
 *   : S extends `${infer T extends keyof HTMLElementTagNameMap}.${string}` ? HTMLElementTagNameMap[T]
 *   : HTMLElement} ElementOf
 */

const SVG = "http://www.w3.org/2000/svg";
const FOCUSABLE = "a, button, summary, input, select, textarea, h1, [tabindex]";

/**
 * Return an element that must exist.
 * @param {string} id
 */
export function byId(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`There is no element #${id}.`);
  return found;
}

/**
 * @param {Child} child
 * @returns {(Node | string)[]}
 */
function present(child) {
  if (Array.isArray(child)) return child.flatMap(present);
  return !child ? [] : child instanceof Node ? [child] : [String(child)];
}

/**
 * @param {Element} element
 * @param {string[]} classes
 * @param {(Attributes | Child)[]} content
 */
function fill(element, classes, content) {
  if (classes.length > 0) element.classList.add(...classes);
  const attributes =
    content[0]?.constructor === Object ? /** @type {Attributes} */ (content.shift()) : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element.addEventListener(name, value);
    else if (typeof value === "boolean" && !name.startsWith("aria-"))
      element.toggleAttribute(name, value);
    else if (value !== null && value !== undefined) element.setAttribute(name, String(value));
  }
  element.append(...present(/** @type {Children} */ (content)));
}

/**
 * Return an element: `make("p.quiet", {title: "...", click: listener, hidden: false}, children...)`.
 * The attributes are optional. Falsy children are left out, also the number 0.
 * @template {string} S
 * @param {S} selector
 * @param {...(Attributes | Child)} content
 * @returns {ElementOf<S>}
 */
export function make(selector, ...content) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  fill(element, classes, content);
  return /** @type {ElementOf<S>} */ (element);
}

/**
 * Return an SVG element, as `make` does.
 * @param {string} selector
 * @param {...(Attributes | Child)} content
 */
export function makeSvg(selector, ...content) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElementNS(SVG, tag);
  fill(element, classes, content);
  return element;
}

/** @param {Element} element */
function keyOf(element) {
  const own = element.getAttribute("data-key") ?? (element.id || element.getAttribute("href"));
  return `${element.tagName} ${own ?? (element.matches("h1") ? "" : element.textContent)}`;
}

/**
 * Return a function that focuses the counterpart of the element that has the focus now, after `place`
 * was drawn again. Elements are recognized by `data-key`, `id`, `href` or their text.
 * @param {Element} place
 * @returns {(redrawn: Element) => boolean} It returns whether there was one.
 */
export function rememberFocus(place) {
  const focused = document.activeElement;
  if (!focused || focused === place || !place.contains(focused)) return () => false;
  const key = keyOf(focused);
  /** @param {Element} within */
  const alike = (within) =>
    [...within.querySelectorAll(FOCUSABLE)].filter((each) => keyOf(each) === key);
  const index = alike(place).indexOf(focused);
  return (redrawn) => {
    const all = alike(redrawn);
    const again = /** @type {HTMLElement | undefined} */ (all[index] ?? all[0]);
    if (again?.matches("h1")) again.tabIndex = -1;
    again?.focus({ preventScroll: true });
    return Boolean(again);
  };
}

/** @type {WeakMap<Element, string>} */
const drawn = new WeakMap();

/**
 * Fill an element with `draw(value)`, unless it shows that value already. A falsy value empties it.
 * The focus stays where it is.
 * @template T
 * @param {Element} place
 * @param {T} value
 * @param {(value: Exclude<T, false | null | undefined | "" | 0>) => Child} draw
 */
export function show(place, value, draw) {
  const text = JSON.stringify(value ?? null);
  if (drawn.get(place) === text) return;
  drawn.set(place, text);
  const refocus = rememberFocus(place);
  place.replaceChildren(...present(value ? draw(/** @type {any} */ (value)) : null));
  refocus(place);
}

/** @type {Map<string, Promise<unknown>>} */
const styles = new Map();

/**
 * Load the stylesheet of a folder, once.
 * @param {string} folder
 * @param {"page" | "views"} [scope] "views": it applies only while a view of that folder is shown.
 */
export function loadStyle(folder, scope = "page") {
  const key = `${folder} ${scope}`;
  const own = scope === "views" ? { "data-folder": folder, media: "not all" } : {};
  const loaded =
    styles.get(key) ??
    new Promise((done) => {
      const href = `/page/${folder}/style.css`;
      document.head.append(
        make("link", { rel: "stylesheet", href, ...own, load: done, error: done }),
      );
    });
  styles.set(key, loaded);
  return loaded;
}

/**
 * Apply the stylesheet of one folder's views, and no other folder's: their class names may clash.
 * @param {string} folder
 */
export function useViewStyle(folder) {
  for (const link of document.querySelectorAll("link")) {
    if (link.dataset.folder) link.media = link.dataset.folder === folder ? "all" : "not all";
  }
}
