// Opens the view that the URL names, and looks after the focus and the scroll position.

import { byId, loadStyle, make, rememberFocus, useViewStyle } from "./dom.js";
import { failure, heading } from "./parts.js";
import { ROUTES } from "./routes.js";
import { visit } from "./visit.js";

/** @typedef {{kind: string, name: string, query: URLSearchParams}} Address */
/** @typedef {URLSearchParams | Record<string, string>} Query Empty values are left out. */
/**
 * A view fills `place`, beginning with an <h1>. `signal` aborts when the user leaves.
 * @typedef {(place: HTMLElement, address: Address, signal: AbortSignal) => void | Promise<void>} Open
 */

const events = new EventTarget();
/** @type {{leave: AbortController, state: import("./visit.js").Visit} | null} */
let shown = null;

/**
 * Return the link to a view.
 * @param {string} kind
 * @param {string} [name]
 * @param {Query} [query]
 */
export function linkTo(kind, name = "", query = {}) {
  const pairs = String(
    new URLSearchParams([...new URLSearchParams(query)].filter(([, value]) => value)),
  );
  const path = encodeURIComponent(name).replaceAll("%3A", ":").replaceAll("%2F", "/");
  return `#${kind}${path && `/${path}`}${pairs && `?${pairs}`}`;
}

/** @returns {Address} What the URL names now. */
export function address() {
  const [, kind, path = "", pairs] = /^#?([^/?]*)(?:\/([^?]*))?\??(.*)/s.exec(location.hash) ?? [];
  // Unlike decodeURIComponent, this accepts a malformed link.
  const name =
    new URLSearchParams(`name=${path.replace(/[&+]/g, encodeURIComponent)}`).get("name") ?? "";
  return { kind, name, query: new URLSearchParams(pairs) };
}

/** @param {string} kind */
export const findRoute = (kind) => (Object.hasOwn(ROUTES, kind) ? ROUTES[kind] : null);

/** @param {string} kind */
const folderOf = (kind) => findRoute(kind)?.module.split("/")[0] ?? "";

/**
 * Open a view, as a click on a link does.
 * @param {Parameters<typeof linkTo>} target
 */
export function go(...target) {
  history.pushState(null, "", linkTo(...target));
  return openView();
}

/**
 * Open a view in place of this one: the back button skips this one.
 * @param {Parameters<typeof linkTo>} target
 */
export function redirect(...target) {
  history.replaceState(null, "", linkTo(...target));
  return openView();
}

/**
 * Keep a view's filters in the URL, without opening it again.
 * @param {Query} query
 */
export function setQuery(query) {
  const { kind, name } = address();
  history.replaceState(history.state, "", linkTo(kind, name, query));
}

/** @param {(address: Address) => void} listener Called whenever a view is opened. */
export function onNavigate(listener) {
  events.addEventListener("navigate", () => listener(address()));
}

/**
 * Fetch a view's module and stylesheet.
 * @param {string} kind
 * @returns {Promise<Open>}
 */
export async function loadView(kind) {
  const route = findRoute(kind);
  if (!route) return explain("Page not found", "The web UI has no page with this address.");
  try {
    const [view] = await Promise.all([
      import(`../${route.module}`),
      loadStyle(folderOf(kind), "views"),
    ]);
    return view.open;
  } catch (error) {
    reportError(error);
    return explain(
      "This page could not be loaded",
      "Check the connection to the node, and reload the page.",
    );
  }
}

/** @type {(title: string, why: string) => Open} */
const explain = (title, why) => (place) => place.append(heading(title), failure([why]));

/** Show the view that the URL names. */
export async function openView() {
  const main = byId("view");
  const isFirst = !shown;
  if (shown) {
    Object.assign(shown.state, {
      scrollY,
      height: main.offsetHeight,
      refocus: rememberFocus(main),
    });
    shown.leave.abort();
  }
  shown = { leave: new AbortController(), state: visit() };
  const { state } = shown;
  const { signal } = shown.leave;
  const target = address();
  const place = make("div", {
    "data-view": target.kind,
    "data-live": Boolean(findRoute(target.kind)?.isLive),
  });
  main.replaceChildren(place);
  // With its former height, the view can be scrolled before its content has arrived.
  main.style.minHeight = state.scrollY ? `${state.height}px` : "";
  scrollTo(0, state.scrollY);
  // Typing in the search box opens the list of resources, and must not be interrupted.
  const isSearching = target.kind === "resources" && document.activeElement === byId("search");
  if (!isFirst && !isSearching) main.focus({ preventScroll: true });
  events.dispatchEvent(new Event("navigate"));

  const open = await loadView(target.kind);
  if (signal.aborted) return;
  useViewStyle(folderOf(target.kind));
  await open(place, target, signal);
  if (signal.aborted || document.activeElement !== main || state.refocus(main)) return;
  const title = place.querySelector("h1");
  title?.setAttribute("tabindex", "-1");
  title?.focus({ preventScroll: true });
}

export function startRouter() {
  history.scrollRestoration = "manual";
  // Browsers send this for a click on a link to a fragment too, and before they scroll.
  window.addEventListener("popstate", openView);
  openView();
}
