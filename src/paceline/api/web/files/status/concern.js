// A problem with its cause, evidence, remedies and consequences.

import { offerButton } from "../change/run.js";
import { make } from "../core/dom.js";
import { command, fold, sentence, sign } from "../core/parts.js";
import { linkTo } from "../core/router.js";
import { elapsed, moment } from "../core/time.js";
import { acknowledging } from "./acknowledge.js";

/** @import { Child } from "../core/dom.js" */
/** @import { Concern, Overview, Remedy } from "../core/records.js" */

/**
 * Return `shop is DOWN for 45 s`. The duration keeps counting.
 * @param {Concern} each
 * @returns {Child}
 */
const impact = (each) => [
  each.impact,
  each.down_since_ms && [" for ", elapsed(each.down_since_ms)],
];

/**
 * Return the banner at the top. It names the `first` problem, if that affects a service.
 * @param {Pick<Overview, "level" | "headline" | "facts"> & {first: Concern | null}} summary
 */
export function verdict({ level, headline, facts, first }) {
  return make(
    `div.verdict.${level}`,
    sign(level),
    make(
      "div",
      make(
        "h1",
        { "data-title": headline },
        first?.impact ? [impact(first), ": ", make("span.cause", first.title)] : headline,
      ),
      make(
        "ul.facts",
        facts.map((each) => make("li", each)),
      ),
    ),
  );
}

/** @type {(each: Concern, title: Child) => HTMLElement} */
const subjectLink = ({ subject }, title) =>
  make("a.what", { href: linkTo(subject.kind, subject.name) }, title);

/**
 * @param {Concern} each
 * @param {boolean} isHeadline The heading above has already said what the problem is.
 */
export function concern(each, isHeadline) {
  const { id, subject, acknowledged: mark, consequences } = each;
  const title = isHeadline
    ? subject.name || "Cluster"
    : [each.impact && [impact(each), ": "], each.title];
  return make(
    `li.concern.${each.level}`,
    { "data-problem": id },
    sign(each.level),
    make(
      "div",
      make(
        "div.spread",
        subjectLink(each, title),
        make(
          "span.quiet",
          each.since_ms && ["since ", moment(each.since_ms), " · "],
          make("a", { href: linkTo("problem", id), "aria-label": `Link to problem ${id}` }, "link"),
        ),
      ),
      mark &&
        make("p.why", "Acknowledged until ", moment(mark.until_ms), mark.note && `: ${mark.note}`),
      !mark && [
        each.why && make("p.why", sentence(each.why)),
        each.evidence.length > 0 && make("pre.evidence", { tabindex: 0 }, each.evidence.join("\n")),
        make(
          "ol.remedies",
          each.remedies.map((one, at) => make("li", remedy(each, one, at))),
        ),
      ],
      acknowledging(each),
      consequences.length > 0 &&
        fold("consequences", `related ${id}`, `Related (${consequences.length})`, () =>
          make(
            "ul",
            consequences.map((one) =>
              make("li", subjectLink(one, one.title), make("p.why", sentence(one.why))),
            ),
          ),
        ),
    ),
  );
}

/**
 * Return a problem as one line that links to its page.
 * @param {Concern} each
 */
export function concernLine(each) {
  return make(
    `li.concern.${each.level}`,
    { "data-problem": each.id },
    sign(each.level),
    make(
      "a.what",
      { href: linkTo("problem", each.id) },
      each.impact && [impact(each), ": "],
      each.title,
    ),
  );
}

/**
 * Return one remedy. A dangerous one stays folded behind its warning, unless it is the first advice.
 * @type {(each: Concern, remedy: Remedy, at: number) => Child}
 */
function remedy({ id, remedy_offers, subject }, { text, command: line, warning, is_first }, at) {
  const offer = remedy_offers[at];
  const step = () => [
    make("p", sentence(text), line ? ":" : "."),
    line && make("div.help", command(line), offer && offerButton(offer, subject.name || "cluster")),
  ];
  if (warning && is_first) return [make("p.danger", `Danger: ${warning}.`), step()];
  return warning ? fold("danger", `remedy ${id} ${at}`, `Last resort. ${warning}`, step) : step();
}
