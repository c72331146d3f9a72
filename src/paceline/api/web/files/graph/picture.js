// Draws a component at the node's coordinates. Lines are SVG; boxes and labels are HTML above it.

import { make, makeSvg } from "../core/dom.js";
import { sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";

/** @import { Box, Component, Entry, Frame, Leg, Link } from "./records.js" */

const HEADS = { arrow: "M0 0L10 5L0 10z", bar: "M1 0h3v10h-3z" };

/** @param {Entry} entry */
export function stateText({ state, kind, blocked_by }) {
  if (blocked_by.length === 0) return state || kind;
  return `${state === "stopped" ? "" : `${state}, `}blocked by ${blocked_by.join(", ")}`;
}

/**
 * @param {HTMLElement} element
 * @param {Frame} frame
 */
function at(element, { x, y, width, height }) {
  element.style.cssText = `left:${x}px;top:${y}px;width:${width}px;height:${height}px`;
  return element;
}

/**
 * @param {Leg} leg
 * @param {Pick<Link, "is_mandatory" | "is_apart">} link
 */
function line({ path, is_target, is_blocking }, { is_mandatory, is_apart }) {
  const head = `graph-${is_apart ? "bar" : "arrow"}${is_blocking ? "-blocking" : ""}`;
  return makeSvg(`path.leg${is_blocking ? ".blocking" : ""}${is_mandatory ? "" : ".optional"}`, {
    d: path,
    "marker-end": is_target ? `url(#${head})` : null,
  });
}

/** @param {Link} link */
function label({ frame, lines, relations, is_blocking }) {
  const title = relations.map((each) => `${each.text} [${each.source}]`).join("\n");
  const texts = lines.map((text, row) => make("span", is_blocking && !row && "⚠ ", text));
  const whole = `div.label${is_blocking ? ".blocking" : ""}`;
  // Screen readers get the relations as sentences, below the picture.
  return at(make(whole, { title, "aria-hidden": true }, texts), frame);
}

/**
 * @param {Entry} entry
 * @param {number} height
 * @param {string} focus
 */
function row(entry, height, focus) {
  const { id, kind, level, state } = entry;
  const whole = make(
    `${kind === "ticket" ? "div" : "a"}.entry.${state ? level : "parent"}`,
    {
      href: kind === "ticket" ? null : linkTo("resource", id),
      title: `${id}: ${stateText(entry)}`,
      "aria-current": id === focus ? "true" : null,
    },
    state && sign(level),
    make("b", id),
    make("span.state", stateText(entry)),
  );
  whole.style.height = `${height}px`;
  return whole;
}

/**
 * @param {Component} component
 * @param {string} focus The resource to point out.
 */
export function picture({ entries, drawing: { width, height, boxes, links } }, focus) {
  /** @param {Box} box */
  function rows({ rows }) {
    const own = entries.filter((each) => Object.hasOwn(rows, each.id));
    return own.map((each) => row(each, rows[each.id].height, focus));
  }
  const lines = links.flatMap((link) => link.legs.map((leg) => line(leg, link)));
  // The Tab key follows the order in which the boxes are read.
  const ordered = boxes.toSorted((a, b) => a.frame.y - b.frame.y || a.frame.x - b.frame.x);
  const whole = make(
    "div.picture",
    makeSvg("svg", { width, height, "aria-hidden": true }, lines),
    links.map(label),
    ordered.map((box) => at(make("div.box", rows(box)), box.frame)),
  );
  whole.style.width = `${width}px`;
  return whole;
}

/** Return the legend. It also defines the arrowheads of all pictures. */
export function legend() {
  const markers = Object.entries(HEADS).flatMap(([name, d]) =>
    [false, true].map((isBlocking) =>
      makeSvg(
        isBlocking ? "marker.blocking" : "marker",
        {
          id: `graph-${name}${isBlocking ? "-blocking" : ""}`,
          viewBox: "0 0 10 10",
          refX: 8,
          refY: 5,
          markerWidth: isBlocking ? 13 : 10,
          markerHeight: isBlocking ? 13 : 10,
          markerUnits: "userSpaceOnUse",
          orient: "auto",
        },
        makeSvg("path", { d }),
      ),
    ),
  );
  /** @type {(text: string, how: Partial<Link>, ...more: Element[]) => Element} */
  const item = (text, { is_mandatory = true, is_apart = false, is_blocking = false }, ...more) => {
    const leg = { path: "M1 8H28", is_target: true, is_blocking };
    const size = { width: 34, height: 16, "aria-hidden": true };
    return make("li", makeSvg("svg", size, more, line(leg, { is_mandatory, is_apart })), text);
  };
  return make(
    "ul.legend.quiet",
    { "aria-label": "Legend" },
    item("points to what it needs", {}, makeSvg("defs", markers)),
    item("stays apart from", { is_apart: true }),
    item("optional", { is_mandatory: false }),
    item("⚠ blocks it now", { is_blocking: true }),
    make("li", "A group starts from top to bottom."),
  );
}
