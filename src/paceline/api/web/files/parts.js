// What all views are made of. Text only ever becomes text nodes: nothing here parses HTML.

const LEVELS = { broken: "Problem", busy: "In progress", warning: "Warning", well: "OK", off: "Off" };
const SIGNS = {
  broken: "M8.5 8.5l7 7m0-7l-7 7",
  busy: "M12 6.5a5.5 5.5 0 1 1-5.5 5.5",
  warning: "M12 7v6m0 4v.01",
  well: "M7.5 12.5l3 3l6-6.5",
  off: "M8 12h8",
};
const SVG = "http://www.w3.org/2000/svg";
const COPIED_MS = 1500;

export const byId = (id) => document.getElementById(id);
const present = (children) => [children].flat(Infinity).filter(Boolean);

/** Return an element: `make("p.quiet", {title: "..."}, children...)`. Empty children are left out. */
export function make(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  element.classList.add(...classes);
  if (children[0]?.constructor === Object) {
    for (const [name, value] of Object.entries(children.shift())) {
      if (typeof value === "function") element.addEventListener(name, value);
      else element.setAttribute(name, value);
    }
  }
  element.append(...present(children));
  return element;
}

const drawn = new WeakMap();

/** Fill an element with `draw(value)`, unless it shows that already. The focus stays where it is. */
export function show(id, value, draw) {
  const place = byId(id);
  const text = JSON.stringify(value);
  if (drawn.get(place) === text) return;
  drawn.set(place, text);
  const nameOf = (element) => element.dataset.name ?? element.textContent;
  const focused = place.contains(document.activeElement) && nameOf(document.activeElement);
  place.replaceChildren(...present(value && draw(value)));
  const again = [...place.querySelectorAll("button, a")].find((each) => nameOf(each) === focused);
  again?.focus({ preventScroll: true });
}

/** Return the sign of a level: its shape and its label say what its colour says. */
export function sign(level) {
  const picture = document.createElementNS(SVG, "svg");
  picture.setAttribute("viewBox", "0 0 24 24");
  picture.setAttribute("aria-hidden", "true");
  picture.appendChild(document.createElementNS(SVG, "path")).setAttribute("d", SIGNS[level]);
  return make(`span.sign.${level}`, { role: "img", "aria-label": LEVELS[level] }, picture);
}

/** Return a button that opens the closer look at a thing. */
export function opener(classes, { kind, name }, ...children) {
  const subject = { "data-kind": kind, "data-name": name, "aria-haspopup": "dialog" };
  return make(`button.plain.${classes}`, subject, ...children);
}

/** Return a sentence in which what stands in `backticks` is code. */
export function sentence(text) {
  return text.split(/`([^`]+)`/).map((piece, at) => (at % 2 ? make("code", piece) : piece));
}

/** Return lines of the command line as paragraphs; indented ones stay so. */
export function prose(lines) {
  const paragraph = (line) => {
    const kind = /^ +\* /.test(line) ? ".step" : line.startsWith(" ") ? ".inner" : "";
    return make(`p${kind}`, sentence(line.replace(/^ +(\* )?/, "")));
  };
  return make("div.prose", lines.map(paragraph));
}

/** Return a command with a button that copies it. */
export function command(line) {
  const code = make("code", line);
  const click = async ({ target }) => {
    getSelection().selectAllChildren(code);
    const copied = navigator.clipboard.writeText(line);
    target.textContent = await copied.then(() => "Copied", () => "Selected");
    setTimeout(() => (target.textContent = "Copy"), COPIED_MS);
  };
  return make("div.command", code, make("button", { click, "aria-label": `Copy ${line}` }, "Copy"));
}

export function duration(ms) {
  const seconds = ms / 1000;
  if (ms < 1000) return `${ms} ms`;
  if (seconds < 90) return `${+seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

/** Return a moment in the browser's zone; with its day unless that is today. */
export function clock(ms) {
  const date = new Date(ms);
  const time = date.toLocaleTimeString([], { hourCycle: "h23" });
  if (date.toDateString() === new Date().toDateString()) return time;
  return `${date.toLocaleDateString([], { month: "short", day: "numeric" })}, ${time}`;
}

let nodeNowMs = 0;

function wordAge(element) {
  const ms = +element.dataset.ms;
  const age = duration(Math.max(1, Math.round(Math.abs(nodeNowMs - ms) / 1000)) * 1000);
  const dated = `${clock(ms)} (${ms > nodeNowMs + 1000 ? `in ${age}` : `${age} ago`})`;
  const text = "bare" in element.dataset ? age : dated;
  if (element.textContent !== text) element.textContent = text;
  return element;
}

/** Return a moment and how long ago it was, by the node's clock: the browser's may be wrong. */
export function moment(ms) {
  return wordAge(make("time", { datetime: new Date(ms).toISOString(), "data-ms": ms }));
}

/** Return how long something has lasted. A screen reader is not told of every second. */
export function elapsed(ms) {
  return wordAge(make("time", { "data-ms": ms, "data-bare": "", "aria-live": "off" }));
}

/** Return the part of the URL that names a resource, a node, an episode or a problem. */
export const linkTo = (kind, name) => `#${kind}/${encodeURIComponent(name).replaceAll("%3A", ":")}`;

export function setNodeTime(nowMs) {
  nodeNowMs = nowMs;
  document.querySelectorAll("time[data-ms]").forEach(wordAge);
}
