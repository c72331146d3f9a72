"""`resource defaults`, `resource op defaults`, `stonith ...`: defaults of meta attributes."""

import json
from dataclasses import dataclass

from paceline.cib.edit.option_messages import bad_score, check_option_names
from paceline.cib.edit.rule_checks import check_condition
from paceline.cib.edit.rule_effects import MARKS, Effect, effect_of_all
from paceline.cib.edit.rule_parsing import (
    Condition,
    Joined,
    OnResource,
    RuleKind,
    RuleSyntaxError,
    parse_rule,
)
from paceline.cib.edit.rules import add_rule
from paceline.cib.names import check_new_id
from paceline.cib.nvsets import add_set, pair_name, pairs_of, update_set
from paceline.cib.shared import resolved
from paceline.cib.tree import Element, find_by_id, find_section, get_section, remove, unique_id
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import (
    Alias,
    Command,
    Handler,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.notices import (
    RESOURCE_META,
    STONITH_META,
    note_meta_without_effect,
    note_rule_in_words,
    warn_of_unchecked_meta,
)
from paceline.commands.request.output_format import output_format
from paceline.display.configuration.commands import defaults_commands
from paceline.display.configuration.resource_records import set_records
from paceline.display.configuration.resources import quote
from paceline.display.configuration.rule_lines import rule_lines
from paceline.model.rights import Right
from paceline.model.values.scores import parse_score

META = "meta_attributes"


@dataclass(frozen=True, slots=True)
class Section:
    """Which defaults: of resources or of operations."""

    tag: str
    rule_kind: RuleKind


RESOURCES = Section("rsc_defaults", RuleKind.RESOURCE_DEFAULTS)
OPERATIONS = Section("op_defaults", RuleKind.OPERATION_DEFAULTS)


def _warn(request: Request) -> None:
    request.findings.warn(
        "defaults-overridden",
        "Defaults do not apply to resources which override them with their own defined values",
    )


def _is_for_primitives(rule: Condition | None) -> bool:
    """Say whether the rule names agents and nothing else, so that it fits only what has one."""
    if isinstance(rule, Joined):
        return all(_is_for_primitives(part) for part in rule.parts)
    return isinstance(rule, OnResource)


def _note_meta(
    request: Request, section: Section, values: dict[str, str], rule: Condition | None = None
) -> None:
    """Say what has no effect: known only where a rule leaves nothing but primitives."""
    if section is not RESOURCES or not values:
        return
    if _is_for_primitives(rule):
        note_meta_without_effect(
            request, values, kind="Resource / stonith", known=RESOURCE_META | STONITH_META
        )
    else:
        warn_of_unchecked_meta(request, "bundle / clone / group / resource")


def _config(section: Section) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        if request.arguments:
            raise UsageError
        root, now_ms = read_cib(ports), ports.now_ms()
        wanted = output_format(request)
        if wanted != "text" and not (request.has("all") or request.has("no-expire-check")):
            _drop_expired(root, section, now_ms)
        if wanted == "json":
            owner = get_section(root, section.tag)
            record = {tag: set_records(owner, tag, now_ms) for tag in ("instance_attributes", META)}
            return Outcome(text=json.dumps(record))
        if wanted == "cmd":
            prefix = "resource defaults" if section is RESOURCES else "resource op defaults"
            return Outcome(text=";\n".join(defaults_commands(root, section.tag, prefix)))
        if request.is_classic:
            return Outcome(text=_classic_text(_sets(root, section)))
        lines = listing(
            root, section, shows_ids=request.has("full"), shows_expired=request.has("all"),
            now_ms=None if request.has("no-expire-check") else now_ms,
        )  # fmt: skip
        if not lines and request.is_terminal:
            request.findings.inform("nothing-listed", "No defaults set")
        return Outcome(text="\n".join(lines))

    return handler


def _drop_expired(root: Element, section: Section, now_ms: int) -> None:
    """Take the sets away that hold no longer: from what was read to be shown."""
    for nvset in _sets(root, section):
        if effect_of_all(nvset, now_ms) is Effect.EXPIRED:
            remove(nvset)


def _sets(root: Element, section: Section) -> list[Element]:
    found = find_section(root, section.tag)
    return [] if found is None else list(found.iterfind("*"))


def listing(
    root: Element,
    section: Section,
    *,
    shows_ids: bool,
    shows_expired: bool = True,
    now_ms: int | None = None,
) -> list[str]:
    """Return the lines of the sets of defaults; without `now_ms` no rule counts as expired."""
    lines: list[str] = []
    for nvset in _sets(root, section):
        effect = Effect.UNKNOWN if now_ms is None else effect_of_all(nvset, now_ms)
        if effect is not Effect.EXPIRED or shows_expired:
            lines += _set_lines(nvset, effect, shows_ids=shows_ids, now_ms=now_ms)
    return lines


def _classic_text(sets: list[Element]) -> str:
    """Return the defaults as pcs 0.9 shows them."""
    lines = [f"{name}={value}" for nvset in sets for name, value in sorted(pairs_of(nvset).items())]
    return "\n".join(lines) if lines else "No defaults set"


def _set_lines(nvset: Element, effect: Effect, *, shows_ids: bool, now_ms: int | None) -> list[str]:
    nvset = resolved(nvset)
    label = "Meta Attrs" if nvset.tag == META else "Attributes"
    score = f" score={nvset.get('score')}" if nvset.get("score") else ""
    lines = [f"{label}{MARKS.get(effect, '')}: {nvset.get('id')}{score}"]
    for pair in sorted(nvset.iterfind("nvpair"), key=pair_name):
        source = resolved(pair)
        mark = f" (id: {source.get('id')})" if shows_ids else ""
        lines.append(f"  {pair_name(pair)}={quote(source.get('value', ''))}{mark}")
    for rule in nvset.iterfind("rule"):
        lines += [f"  {line}" for line in rule_lines(rule, shows_ids=shows_ids, now_ms=now_ms)]
    return lines


def _set_values(section: Section, *, is_old_form: bool = False) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        changes = parse_pairs(request.arguments)
        if is_old_form and not request.is_classic:
            words = " ".join(request.words)
            request.findings.deprecate(
                "deprecated-command",
                "This command is deprecated and will be removed. Please use "
                f"'{request.program} {words} update' instead.",
            )
        if not changes:
            return Outcome()

        def change(root: Element) -> str:
            _refuse_several(request, root, section)
            _warn(request)
            if not is_old_form:  # the releases that have it say nothing of this
                _note_meta(request, section, changes)
            return _update_first(root, section, changes)

        edit_cib(request, ports, change)
        return Outcome()

    return handler


def _refuse_several(request: Request, root: Element, section: Section) -> None:
    """End the request where there are several sets: nobody can say which one is meant."""
    found = find_section(root, section.tag)
    if found is not None and len(found.findall(META)) > 1:
        # `stonith defaults` are the same ones, and pcs names them so.
        words = " ".join(("resource", *(one for one in request.words[1:] if one != "update")))
        request.findings.error(
            "sets-several",
            f"Several options sets exist, please use the '{request.program} {words} set update' "
            "command and specify an option set ID",
        )
        request.findings.stop_if_errors()


def _update_first(root: Element, section: Section, changes: dict[str, str]) -> str:
    owner = get_section(root, section.tag)
    nvset = owner.find(META)
    if nvset is None and not any(changes.values()):
        return ""
    if nvset is None:
        set_id = unique_id(root, f"{section.tag}-{META}")
        nvset = add_set(root, owner, META, (), set_id=set_id)
    update_set(root, nvset, changes, has_short_ids=True)
    return ""


def _show_or_set(section: Section) -> Handler:
    """Return the handler of the bare words: a listing, or pairs in the old form."""
    show, change = _config(section), _set_values(section, is_old_form=True)

    def handler(request: Request, ports: Ports) -> Outcome:
        if not any("=" in word for word in request.arguments):
            return show(request, ports)
        return change(request, ports)

    return handler


def _create_set(section: Section) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        first, sections = split_sections(request.arguments, ("meta", "rule"))
        options = parse_pairs(first)
        values = parse_pairs(sections.get("meta", ()))
        rule_text = " ".join(sections.get("rule", ()))
        if len(sections.get("rule", ())) > 1:
            note_rule_in_words(request)

        def change(root: Element) -> str:
            findings = request.findings
            findings.extend(check_option_names(options, ("id", "score"), is_forceable=True))
            set_id = options.get("id") or unique_id(root, f"{section.tag}-{META}")
            if "id" in options:
                findings.extend(check_new_id(root, set_id))
            score = options.get("score", "")
            if score:
                try:
                    parse_score(score)
                except ValueError:
                    findings.add(bad_score(score))
            rule = None
            if rule_text:
                try:
                    rule = parse_rule(rule_text, section.rule_kind)
                    findings.extend(tuple(check_condition(rule)))
                except RuleSyntaxError as problem:
                    findings.error("rule-invalid", str(problem))
            _note_meta(request, section, values, rule)
            findings.stop_if_errors()
            _warn(request)
            nvset = add_set(root, get_section(root, section.tag), META, (), set_id=set_id)
            for name, value in options.items():
                if name != "id" and value:
                    nvset.set(name, value)
            if rule is not None:
                add_rule(root, nvset, rule, f"{set_id}-rule")
            update_set(root, nvset, dict(sorted(values.items())), has_short_ids=True)
            return ""

        edit_cib(request, ports, change)
        return Outcome()

    return handler


def _find_set(request: Request, root: Element, section: Section, wanted: str) -> Element | None:
    owner = find_section(root, section.tag)
    for nvset in () if owner is None else owner.iterfind("*"):
        if wanted in (nvset.get("id"), nvset.get("id-ref")):
            return nvset
    elsewhere = find_by_id(root, wanted)
    if elsewhere is not None and elsewhere.tag in (META, "instance_attributes"):
        request.findings.error(
            "set-elsewhere",
            f"{elsewhere.tag} '{wanted}' exists but does not belong to '{section.tag}'",
        )
        return None
    what = f"'{wanted}' is not an options set"
    if elsewhere is None:
        what = f"options set '{wanted}' does not exist"
    request.findings.error("set-unknown", what)
    return None


def _delete_set(section: Section) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        def change(root: Element) -> str:
            found = [_find_set(request, root, section, wanted) for wanted in request.arguments]
            request.findings.stop_if_errors()
            for nvset in found:
                if nvset is not None:
                    remove(nvset)
            return ""

        edit_cib(request, ports, change)
        return Outcome()

    return handler


def _update_set(section: Section) -> Handler:
    def handler(request: Request, ports: Ports) -> Outcome:
        if not request.arguments:
            raise UsageError
        wanted, *rest = request.arguments
        first, sections = split_sections(rest, ("meta",))
        if first:
            raise UsageError
        changes = parse_pairs(sections.get("meta", ()))

        def change(root: Element) -> str:
            nvset = _find_set(request, root, section, wanted)
            request.findings.stop_if_errors()
            _note_meta(request, section, changes)
            _warn(request)
            if nvset is not None:
                update_set(root, nvset, changes, has_short_ids=True)
            return ""

        edit_cib(request, ports, change)
        return Outcome()

    return handler


def _commands(prefix: str, section: Section, what: str) -> tuple[Command, ...]:
    listing = ("all", "full", "no-expire-check", "output-format")
    return (
        Command(
            words=prefix,
            handler=_show_or_set(section),
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments="[<name>=<value>...]",
            options=(*listing, "force"),
            help=f"List the defaults for {what}. With name=value arguments, set them (a "
            "deprecated form of 'update').",
        ),
        Command(
            words=f"{prefix} config",
            handler=_config(section),
            needs=Needs.CIB,
            right=Right.READ,
            options=listing,
            help=f"List the defaults for {what}.",
            aliases=(Alias(words=f"{prefix} show"),),
        ),
        Command(
            words=f"{prefix} update",
            handler=_set_values(section),
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments="<name>=<value>...",
            options=("force",),
            help=f"Change the defaults for {what}. An empty value removes a default.",
        ),
        Command(
            words=f"{prefix} set create",
            handler=_create_set(section),
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments="[id=<id>] [score=<score>] [meta [<name>=<value>]...] [rule <expression>]",
            options=("force",),
            help=f"Create a set of defaults for {what}. A rule limits which of them it applies to.",
        ),
        Command(
            words=f"{prefix} set delete",
            handler=_delete_set(section),
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments="<set id>...",
            help="Delete sets of defaults.",
            aliases=(Alias(words=f"{prefix} set remove"),),
        ),
        Command(
            words=f"{prefix} set update",
            handler=_update_set(section),
            needs=Needs.CIB,
            right=Right.WRITE,
            arguments="<set id> [meta [<name>=<value>]...]",
            help="Change a set of defaults. An empty value removes a default.",
        ),
    )


COMMANDS = (
    *_commands("resource defaults", RESOURCES, "resources"),
    *_commands("resource op defaults", OPERATIONS, "operations"),
    *_commands("stonith defaults", RESOURCES, "resources and fence devices"),
    *_commands("stonith op defaults", OPERATIONS, "operations"),
)
