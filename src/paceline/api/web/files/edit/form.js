// Draws a form (kind.js), shows its commands as the user types, and adds them to the changes.

import { stage } from "../change/pending.js";
import { make, show } from "../core/dom.js";
import { command, failure, sentence } from "../core/parts.js";
import { go, linkTo } from "../core/router.js";
import { checkRequired, controlsOf, field, showErrors, valuesOf } from "./fields.js";
import { idList, rowTable } from "./lists.js";
import { argumentsOf, MASK, shellLine } from "./values.js";

/** @import { Form, Part, Removal, Section } from "./kind.js" */
/** @import { Command, Values } from "./values.js" */

/** Stands for a typed secret while commands are made. MASK would count as unchanged. */
const HIDDEN = "[hidden]";

/** @param {Part} part */
function partElement(part) {
  if ("columns" in part) return rowTable(part);
  return "chosen" in part ? idList(part) : field(part);
}

/**
 * @param {Section} section
 * @param {HTMLElement[]} parts
 */
function sectionElement({ title, help, isFolded }, parts) {
  const body = [help && make("p.quiet", help), make("div.fields", parts)];
  return isFolded
    ? make("details.card.padded", make("summary", make("h2", title)), body)
    : make("section.card.padded", make("h2", title), body);
}

/**
 * Return the values to show in command lines: without the secrets that were typed.
 * @param {Element} element
 * @returns {Values}
 */
function shownValues(element) {
  const typed = controlsOf(element).filter((one) => one.type === "password" && one.value);
  return { ...valuesOf(element), ...Object.fromEntries(typed.map(({ name }) => [name, HIDDEN])) };
}

/** One open form. */
class Editor {
  #lines = make("div.lines");
  #problems = make("div", { tabindex: -1 });
  #force = make("input", { type: "checkbox" });
  #override = make("label.check", { hidden: true }, this.#force, "Do it anyway (--force)");
  /** @type {Map<Part, HTMLElement>} */
  #parts = new Map();

  /**
   * @param {Form} form
   * @param {{verb: string, subject: string, section: string}} about
   * @param {AbortSignal} signal
   */
  constructor(form, about, signal) {
    this.form = form;
    this.about = about;
    this.signal = signal;
    const sections = form.sections.filter(({ parts }) => parts.length);
    this.element = make(
      "form.editor",
      {
        novalidate: true,
        input: (/** @type {Event} */ event) => this.#changed(event),
        submit: (/** @type {SubmitEvent} */ event) => this.#submit(event),
      },
      make(
        "div.sections",
        sections.map((section) => this.#section(section)),
      ),
      this.#summary(sections.length > 0),
    );
    this.#hideUnusedParts();
    this.before = valuesOf(this.element);
    this.#update();
  }

  /** @param {Section} section */
  #section(section) {
    const parts = section.parts.map((part) => {
      const element = partElement(part);
      this.#parts.set(part, element);
      return element;
    });
    return sectionElement(section, parts);
  }

  /** @param {boolean} hasFields */
  #summary(hasFields) {
    const removals = (this.form.removals ?? []).map((one) =>
      make("button.harsh", { type: "button", click: () => this.#remove(one) }, one.label),
    );
    return make(
      "section.card.padded.summary",
      hasFields && [make("h2", "Commands"), this.#lines],
      this.#problems,
      this.#override,
      make(
        "div.toolbar",
        hasFields && make("button.primary", { value: "review" }, "Review and apply"),
        hasFields && make("button", { value: "add" }, "Add to pending edits"),
      ),
      make(
        "div.toolbar.removals",
        make("a.button", { href: linkTo("configure", this.about.section) }, "Cancel"),
        removals,
      ),
    );
  }

  #hideUnusedParts() {
    const values = valuesOf(this.element);
    for (const [part, element] of this.#parts) element.hidden = part.when?.(values) === false;
  }

  /** @param {Command[]} commands */
  #argumentsOf = (commands) => commands.map((one) => argumentsOf(one, this.#force.checked));

  /** @param {Event} event */
  #changed({ target }) {
    // --force was offered for the errors of other values, and must not hide new ones.
    if (target !== this.#force) {
      this.#force.checked = false;
      this.#override.hidden = true;
    }
    this.#update();
  }

  #update() {
    this.#hideUnusedParts();
    const commands = this.form.commands(shownValues(this.element), this.before);
    const masked = this.#argumentsOf(commands).map((one) =>
      shellLine(one).replaceAll(HIDDEN, MASK),
    );
    show(this.#lines, masked, (lines) =>
      lines.length ? lines.map(command) : make("p.quiet", "Nothing has been changed yet."),
    );
  }

  /** @param {SubmitEvent} event */
  #submit(event) {
    event.preventDefault();
    this.#problems.replaceChildren();
    if (!checkRequired(this.element)) return;
    const values = valuesOf(this.element);
    const { verb, subject } = this.about;
    const title = `${verb} ${subject} ${this.form.subject?.(values) ?? ""}`.trim();
    const isReviewed = event.submitter?.getAttribute("value") === "review";
    this.#stage(title, this.form.commands(values, this.before), isReviewed);
  }

  /** @param {Removal} removal */
  #remove({ label, command: words }) {
    this.#stage(`${label.split(" ")[0]} ${this.about.subject}`, [words], false);
  }

  /**
   * @param {string} title
   * @param {Command[]} wanted
   * @param {boolean} isReviewed
   */
  async #stage(title, wanted, isReviewed) {
    if (this.element.ariaBusy === "true") return;
    const commands = this.#argumentsOf(wanted);
    if (!commands.length) return this.#refuse(["Nothing has been changed yet."]);
    this.element.ariaBusy = "true";
    const { is_ok, reports } = await stage({ title, commands });
    this.element.ariaBusy = "false";
    if (this.signal.aborted) return;
    if (is_ok) return isReviewed ? go("changes") : go("configure", this.about.section);
    const errors = reports.filter(({ severity }) => severity === "error");
    if (errors.some((one) => one.is_forceable)) this.#override.hidden = false;
    const others = showErrors(this.element, errors);
    if (others.length)
      this.#refuse(
        others.map(({ message }) => message),
        others.length === errors.length,
      );
  }

  /** @param {string[]} messages */
  #refuse(messages, takesFocus = true) {
    this.#problems.replaceChildren(failure(messages.flatMap((one) => one.split("\n"))));
    if (takesFocus) this.#problems.focus();
  }
}

/**
 * Return a form with its introduction.
 * @param {ConstructorParameters<typeof Editor>} parameters
 */
export function formElements(...parameters) {
  const [{ intro, details }] = parameters;
  return [
    make(
      "div.intro",
      intro && make("p", sentence(intro)),
      details && make("details.field-help", make("summary", "More"), make("p", details)),
    ),
    new Editor(...parameters).element,
  ];
}
