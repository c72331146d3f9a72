"""How constraints are listed: `constraint config`, and `constraint order config` and its like."""

import json
from collections.abc import Callable

from paceline.cib.edit.constraints import (
    LOCATION,
    iterate_constraints,
)
from paceline.cib.edit.temporary import hide_temporary
from paceline.cib.tree import Element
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
from paceline.commands.request.edit import read_cib
from paceline.commands.request.output_format import output_format
from paceline.display.configuration import constraints as texts
from paceline.display.configuration import constraints_classic as classic
from paceline.display.configuration.constraint_commands import constraint_commands
from paceline.display.configuration.constraint_records import constraint_record
from paceline.model.rights import Right

OPTIONS = ("all", "full", "output-format")


def listing_of(
    lines: Callable[[Request, Element, texts.Shown], list[str]], kinds: tuple[str, ...]
) -> Handler:
    """Return the handler that lists constraints: `lines` as text, those of `kinds` for programs."""

    def handler(request: Request, ports: Ports) -> Outcome:
        if request.arguments:
            raise UsageError
        for_programs = _other_format(request, ports, kinds)
        if for_programs is not None:
            return for_programs
        return _listed(request, lines(request, read_cib(ports), _shown(request, ports)))

    return handler


def _listed(request: Request, lines: list[str]) -> Outcome:
    """Scripts get nothing for an empty list, as from pcs 0.12; a person gets a notice."""
    if not lines and request.is_terminal:
        request.findings.inform("nothing-listed", "No constraints to show")
    return Outcome(text="\n".join(lines))


def _other_format(request: Request, ports: Ports, kinds: tuple[str, ...]) -> Outcome | None:
    """Return constraints as commands or JSON; None where text is wanted. Raises UsageError."""
    wanted = output_format(request)
    if wanted == "text":
        return None
    if request.has("full"):
        raise UsageError(f"option '--full' is not compatible with '{wanted}' output format.")
    root = read_cib(ports)
    shown = _shown(request, ports)
    hidden = frozenset(
        one.get("id", "") for one in iterate_constraints(root, kinds) if shown.hides(one)
    )
    if wanted == "json":
        return Outcome(
            text=json.dumps(constraint_record(root, ports.now_ms(), kinds, skipped=hidden))
        )
    hide_temporary(root)
    commands = constraint_commands(root, request.findings, kinds, skipped=hidden)
    return Outcome(text=";\n".join(commands))


def _is_old(request: Request) -> bool:
    """Say whether the listing has the older layout: who types old words expects it."""
    return request.is_classic or request.words[-1] in ("show", "list")


def _shown(request: Request, ports: Ports) -> texts.Shown:
    return texts.Shown(
        shows_ids=request.has("full"),
        is_classic=request.is_classic,
        now_ms=ports.now_ms(),
        has_expired=request.has("all"),
    )


def all_lines(request: Request, root: Element, shown: texts.Shown) -> list[str]:
    """Return the constraints of all kinds, as text."""
    lines = classic.all_lines if _is_old(request) else texts.all_lines
    return lines(root, shown)


def section_of(tag: str) -> Handler:
    """Return the handler that lists the constraints of one kind."""

    def lines(request: Request, root: Element, shown: texts.Shown) -> list[str]:
        section = classic.section_lines if _is_old(request) else texts.section_lines
        return section(root, tag, shown)

    return listing_of(lines, (tag,))


def location_config(request: Request, ports: Ports) -> Outcome:
    """List location constraints: `[resources [R...] | nodes [N...]]`."""
    if request.arguments and output_format(request) != "text":
        raise UsageError(
            "Output formats other than 'text' are not supported together with grouping and "
            "filtering by nodes or resources"
        )
    for_programs = _other_format(request, ports, (LOCATION,))
    if for_programs is not None:
        return for_programs
    root = read_cib(ports)
    shown = _shown(request, ports)
    only = [word.removeprefix("regexp%").removeprefix("%") for word in request.arguments[1:]]
    is_old = _is_old(request)
    match request.arguments[:1]:
        case ():
            section = classic.section_lines if is_old else texts.section_lines
            lines = section(root, LOCATION, shown)
        case ("resources",):
            lines = _titled(
                (classic.by_resource if is_old else texts.by_resource)(root, only, shown)
            )
        case ("nodes",):
            if not only:
                _tell_of_rules(request, root)
            by_node = classic.by_node if is_old else texts.by_node
            lines = _titled(by_node(root, only, shown))
        case (keyword, *_):
            raise UsageError(f"Unknown keyword '{keyword}'. Allowed keywords: 'nodes', 'resources'")
    return _listed(request, lines)


def _titled(lines: list[str]) -> list[str]:
    return ["Location Constraints:", *lines] if lines else []


def _tell_of_rules(request: Request, root: Element) -> None:
    """Say that constraints with rules belong to no node, where there are any."""
    found = iterate_constraints(root, (LOCATION,))
    if not request.is_classic and any(one.find("rule") is not None for one in found):
        request.findings.warn("rules-hidden", "Constraints with rules are not displayed.")


def list_command(
    words: str, handler: Handler, text: str, *, arguments: str = "", old: str = ""
) -> Command:
    """Declare `WORDS config`, which the words alone mean too; `old` is an older name of it."""
    return Command(
        words=f"{words} config",
        handler=handler,
        needs=Needs.CIB,
        right=Right.READ,
        arguments=arguments,
        options=OPTIONS,
        help=text,
        aliases=(
            Alias(words=words, takes_arguments=False),
            Alias(words=f"{words} show", replaced_by=f"{words} config"),
            *((Alias(words=old, replaced_by=f"{words} config"),) if old else ()),
        ),
    )
