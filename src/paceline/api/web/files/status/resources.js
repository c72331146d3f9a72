// `#resources?q=&state=&node=&agent=`: all resources in a compact list, with search and filters.

import { make, show } from "../core/dom.js";
import { onOverview } from "../core/live.js";
import { searchBox } from "../core/navigation.js";
import { heading } from "../core/parts.js";
import { setQuery } from "../core/router.js";
import { copiesOf, entriesOf, filtered, matcher, rowsOf, STATES } from "./catalog.js";
import { resourcesLinks } from "./links.js";
import { counted, resourceOrGroup, shortList } from "./lists.js";
import { nodeRow } from "./nodes.js";

/** @import { Column } from "../core/records.js" */
/** @import { Copy, Filter } from "./catalog.js" */

const ROWS_SHOWN = 20;
const NODES_SHOWN = 3;
// Safari refuses more than 100 changes of the URL in 30 seconds.
const URL_DELAY_MS = 300;

/** @type {import("../core/router.js").Open} */
export function open(place, { query }, signal) {
  /** @type {Filter} */
  const filter = {
    q: searchBox.value,
    state: query.get("state") ?? "",
    node: query.get("node") ?? "",
    agent: query.get("agent") ?? "",
  };
  const filters = make("div.filters");
  const count = make("p.quiet.count", { role: "status" });
  const results = make("div", { id: "results" });
  /** @type {Copy[]} */
  let copies = [];
  /** @type {Column[]} */
  let columns = [];
  place.append(heading("Resources", resourcesLinks()), filters, count, results);

  function showResults() {
    const search = filter.q.trim();
    const entries = entriesOf(filtered(copies, filter));
    const matches = matcher(search);
    const nodes = search ? columns.filter((each) => matches(each.name)) : [];
    const total = counted(new Set(copies.map((each) => each.name)).size, "resource");
    const isNarrowed = Object.values(filter).some(Boolean);
    show(count, [isNarrowed, entries.length, total], () =>
      isNarrowed
        ? [`${entries.length} of ${total} · `, make("a", { href: "#resources" }, "Show all")]
        : total,
    );
    show(results, { entries, nodes, search, isNarrowed }, () => [
      nodes.length > 0 && shortList("nodes", nodes, NODES_SHOWN, (each) => nodeRow(each, [])),
      entries.length > 0 &&
        shortList(`rows ${search}`, rowsOf(entries, search), ROWS_SHOWN, resourceOrGroup),
      entries.length + nodes.length === 0 &&
        make("p.card.empty", isNarrowed ? "Nothing matches." : "There are no resources yet."),
    ]);
    results.dataset.query = filter.q;
  }

  /** @type {(key: keyof Filter, value: string) => void} */
  const choose = (key, value) => {
    filter[key] = value;
    setQuery(filter);
    showResults();
  };

  onOverview((overview) => {
    copies = copiesOf(overview);
    columns = overview.columns;
    const choices = {
      nodes: columns.map((each) => each.name),
      agents: [...new Set(copies.map((each) => each.agent))].sort(),
    };
    show(filters, choices, ({ nodes, agents }) => [
      select(
        "State",
        Object.keys(STATES),
        filter.state,
        (value) => choose("state", value),
        (key) => STATES[key]?.label,
      ),
      select("Node", nodes, filter.node, (value) => choose("node", value)),
      select("Agent", agents, filter.agent, (value) => choose("agent", value)),
    ]);
    showResults();
  }, signal);

  let timer = 0;
  const keepSearch = () => signal.aborted || setQuery(filter);
  searchBox.addEventListener(
    "input",
    () => {
      filter.q = searchBox.value;
      showResults();
      clearTimeout(timer);
      timer = setTimeout(keepSearch, URL_DELAY_MS);
    },
    { signal },
  );
  // A click on a result may come before the timer.
  place.addEventListener("click", keepSearch);
  searchBox.addEventListener(
    "keydown",
    (event) => {
      const first = /** @type {HTMLElement | null} */ (results.querySelector("a, summary"));
      if (!first || !["Enter", "ArrowDown"].includes(event.key)) return;
      event.preventDefault();
      first.focus();
      if (event.key === "Enter") first.click();
    },
    { signal },
  );
  keepSearch();
}

/**
 * @param {string} label
 * @param {string[]} values
 * @param {string} chosen It is offered even if the cluster no longer has it.
 * @param {(value: string) => void} choose
 * @param {(value: string) => string | undefined} [labelOf]
 */
function select(label, values, chosen, choose, labelOf) {
  const options = [...new Set(["", ...values, chosen])].map((value) =>
    make(
      "option",
      { value, selected: value === chosen },
      value ? (labelOf?.(value) ?? value) : "All",
    ),
  );
  const id = `filter-${label.toLowerCase()}`;
  return make(
    "div",
    make("label", { for: id }, label),
    make("select", { id, change: ({ target }) => choose(target.value) }, options),
  );
}
