// The bar above every view: the sections, their tabs, the menu of a phone, and the search box.

import { byId, make, show } from "./dom.js";
import { address, findRoute, go, linkTo, loadView, onNavigate } from "./router.js";
import { ROUTES, SECTIONS } from "./routes.js";

export const searchBox = /** @type {HTMLInputElement} */ (byId("search"));

/** @param {string | undefined} section */
const tabsOf = (section) =>
  Object.entries(ROUTES).filter(([, route]) => route.tab && route.section === section);

/** @type {(kind: string, label: string | undefined, isCurrent: boolean) => HTMLElement} */
const entry = (kind, label, isCurrent) =>
  make("a", { href: linkTo(kind), "aria-current": isCurrent ? "page" : null }, label);

/** @param {import("./router.js").Address} target */
function showPosition({ kind, query }) {
  const route = findRoute(kind);
  const tabs = route?.tab ? tabsOf(route.section) : [];
  show(byId("sections"), [route?.section], () =>
    SECTIONS.map((section) =>
      tabsOf(section)
        .slice(0, 1)
        .map(([first]) => entry(first, section, section === route?.section)),
    ),
  );
  show(byId("tabs"), tabs.length > 1 && kind, () =>
    tabs.map(([each, { tab }]) => entry(each, tab, each === kind)),
  );
  searchBox.value = (kind === "resources" && query.get("q")) || "";
  setMenu(false);
}

/** @param {boolean} isOpen */
function setMenu(isOpen) {
  byId("menu").ariaExpanded = String(isOpen);
}

/** @param {KeyboardEvent} event */
function focusSearch(event) {
  const isTyping =
    event.target instanceof Element && event.target.matches("input, textarea, select");
  if (
    event.key !== "/" ||
    event.ctrlKey ||
    event.metaKey ||
    isTyping ||
    document.querySelector("dialog[open]")
  )
    return;
  event.preventDefault();
  searchBox.focus();
  searchBox.select();
}

export function startNavigation() {
  onNavigate(showPosition);
  showPosition(address());
  byId("menu").addEventListener("click", () => setMenu(byId("menu").ariaExpanded !== "true"));
  byId("skip").addEventListener("click", () => byId("view").focus());
  document.addEventListener("keydown", focusSearch);
  searchBox.addEventListener("focus", () => loadView("resources"), { once: true });
  // The list of resources listens to the box itself.
  searchBox.addEventListener(
    "input",
    () => address().kind === "resources" || go("resources", "", { q: searchBox.value }),
  );
}
