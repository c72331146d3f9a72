"""A cluster described in files: the commands that make it, read and played on a configuration.

The files hold what `cluster export` and `--output-format cmd` write: commands, ended by `;` or the
line, going on after a backslash, with comments after `#`. Playing them on an empty configuration
gives the one that is wanted; what the files do not speak of stays as it is.
"""

import copy
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from paceline.cib.access.placeholders import restore_secrets
from paceline.cib.diff.compare import Thing, things_of
from paceline.cib.edit.constraints import BY_HAND, LOCATION, iterate_constraints
from paceline.cib.edit.live_records import first_starts, live_record_names
from paceline.cib.options.cluster_options import (
    ACKNOWLEDGED,
    CLUSTER_OPTIONS,
    MONITORING_FROM,
    MONITORING_TOKENS,
    SYNCED,
)
from paceline.cib.tree import (
    Element,
    find_section,
    get_configuration,
    get_section,
    nodes,
    parse_cib,
    remove,
    serialize,
)
from paceline.cib.validate import new_errors
from paceline.commands.cluster.declarative.xml_parts import TOOL, put_part, section_of
from paceline.commands.dispatch.working_copy import Attempt, WorkingCopy
from paceline.commands.request.contract import Ports
from paceline.model.secrecy.masked_command import command_secrets, masked_command
from paceline.model.secrecy.masking import Secrets
from paceline.ports.waits import Waits

GROUPS: dict[str, tuple[str, ...]] = {
    "property": ("crm_config",),
    "node": ("nodes",),
    "resource": ("resources", "constraints", "fencing-topology", "tags"),
    "stonith": ("resources", "constraints", "fencing-topology", "tags"),
    "constraint": ("resources", "constraints", "fencing-topology", "tags"),
    "tag": ("resources", "constraints", "fencing-topology", "tags"),
    "resource defaults": ("rsc_defaults",),
    "stonith defaults": ("rsc_defaults",),
    "resource op defaults": ("op_defaults",),
    "stonith op defaults": ("op_defaults",),
    "alert": ("alerts",),
    "acl": ("acls",),
}
"""First words of commands, and the sections that a file speaks of when it has such a command."""
NODE_STATES = ("standby", "maintenance")
"""What people switch at a node; no description of a cluster changes it."""
MANAGED = frozenset(
    (*(one.name for one in CLUSTER_OPTIONS if one.is_managed), MONITORING_FROM, MONITORING_TOKENS)
) | {ACKNOWLEDGED, SYNCED}
WITHOUT_SECRET = (
    "  Write the real value into the file. To copy a configuration to another cluster, export it "
    "with:  pcs cluster export --with-secrets FILE"
)
EXPORTED_WITHOUT_FORCE = (["constraint"], ["resource", "clone"], ["alert", "recipient"])
"""Commands that the first release exported without the `--force` that they were made with."""


@dataclass(slots=True)
class Forcing:
    """Which refused commands are run again with `--force`, and the warnings that they gave."""

    is_for_all: bool
    warnings: list[str] = field(default_factory=list)

    def covers(self, words: Sequence[str]) -> bool:
        """Say whether this command may be forced."""
        plain = plain_words(words)
        is_known = any(plain[: len(first)] == first for first in EXPORTED_WITHOUT_FORCE)
        return words[0] != TOOL and (self.is_for_all or is_known)


def plain_words(words: Sequence[str]) -> list[str]:
    """Return the words that are no options."""
    return [word for word in words if not word.startswith("-")]


def sections_of(commands: Sequence[Sequence[str]]) -> tuple[str, ...]:
    """Return the sections that commands speak of, in a fixed order."""
    spoken: set[str] = set()
    for words in commands:
        spoken.update(*(group for group in GROUPS.values() if section_of(words) in group))
        plain = plain_words(words)
        for size in (3, 2, 1):
            group = GROUPS.get(" ".join(plain[:size]))
            if group is not None:
                spoken.update(group)
                break
    ordered = dict.fromkeys(name for group in GROUPS.values() for name in group)
    return tuple(name for name in ordered if name in spoken)


def play(
    commands: Sequence[Sequence[str]],
    current: Element,
    waits: Waits,
    ports: Ports,
    forcing: Forcing,
) -> tuple[Element, list[str]]:
    """Return the configuration that the commands make, and what was wrong with them."""
    base = copy.deepcopy(current)
    sections = sections_of(commands)
    records = live_record_names(current)
    for section in sections:
        _empty(base, section, records)
    wanted, problems = run_on(base, commands, waits, ports, forcing)
    if not problems:
        problems = [f"{each}\n{WITHOUT_SECRET}" for each in restore_secrets(wanted, current)]
    _keep_what_is_by_hand(current, wanted, sections)
    _keep_equal(current, wanted, sections)
    _keep_order(current, wanted)
    return wanted, problems or [report.message for report in new_errors(current, wanted)]


def run_on(
    base: Element,
    commands: Sequence[Sequence[str]],
    waits: Waits,
    ports: Ports,
    forcing: Forcing | None = None,
) -> tuple[Element, list[str]]:
    """Return what commands make of a configuration, and what was wrong with them."""
    working = WorkingCopy(serialize(base), ports)
    problems: list[str] = []
    for number, words in enumerate(commands, start=1):
        may_force = forcing is not None and bool(words) and forcing.covers(words)
        attempt = partial(_attempt, words, ports, may_force=may_force)
        with waits.saying(
            f"Checking command {number} of {len(commands)} on a copy of the configuration."
        ):
            said = working.play(words, attempt).said
        if said.problem is not None:
            problems.append(_quoted(words, said.problem))
        if said.if_forced is not None and forcing is not None:
            forcing.warnings.append(_quoted(words, said.if_forced))
    return parse_cib(working.document()), problems


def _quoted(words: Sequence[str], said: str) -> str:
    """Return a command and what it said, without its secrets: this may go to a pipeline's log."""
    line = f"{TOOL} ... {section_of(words)}" if section_of(words) else masked_command(words, "")
    return f"{line.lstrip()}\n{Secrets(command_secrets(words)).mask(said)}"


class _Said(NamedTuple):
    """Why a command failed, or the warnings with which it passed when it was forced."""

    problem: str | None = None
    if_forced: str | None = None


def _attempt(
    words: Sequence[str], ports: Ports, document: bytes, *, may_force: bool
) -> Attempt[_Said]:
    if words and words[0] == TOOL:
        return _put_xml(words, document)
    # An export plays commands that its user has no right to type.
    played = ports.rehearse(words, document, checks_rights=False)
    if played.is_ok:
        return Attempt(document=played.document, is_ok=True, said=_Said())
    if may_force:
        forced = ports.rehearse(("--force", *words), played.document, checks_rights=False)
        if forced.is_ok:
            said = _Said(if_forced=forced.err.strip())
            return Attempt(document=forced.document, is_ok=True, said=said)
    return Attempt(document=played.document, is_ok=False, said=_Said(problem=played.err.strip()))


def _put_xml(words: Sequence[str], document: bytes) -> Attempt[_Said]:
    root = parse_cib(document)
    try:
        put_part(root, words)
    except ValueError as problem:
        return Attempt(document=document, is_ok=False, said=_Said(problem=str(problem)))
    return Attempt(document=serialize(root), is_ok=True, said=_Said())


def _keep_order(current: Element, wanted: Element) -> None:
    """Leave resources and constraints in their order, new ones last: ties are broken by it."""
    for path in ("configuration/resources", "configuration/constraints"):
        places = {one.get("id"): place for place, one in enumerate(current.iterfind(f"{path}/*"))}
        for section in wanted.iterfind(path):
            section[:] = sorted(section, key=lambda one: places.get(one.get("id"), len(places)))


def _empty(root: Element, section: str, records: frozenset[str]) -> None:
    """Take everything out of a section that a description of a cluster says."""
    if section == "nodes":
        for node in nodes(root):
            for nvset in node.findall("instance_attributes"):
                _keep_pairs(nvset, records.union(NODE_STATES))
            for nvset in node.findall("utilization"):
                remove(nvset)
        return
    found = find_section(root, section)
    for child in list(() if found is None else found):
        if child.tag == "cluster_property_set":
            _keep_pairs(child, records | MANAGED)
        else:
            remove(child)


def _keep_pairs(nvset: Element, names: frozenset[str]) -> None:
    for pair in nvset.findall("nvpair"):
        if pair.get("name") not in names:
            nvset.remove(pair)


def _keep_what_is_by_hand(current: Element, wanted: Element, sections: Sequence[str]) -> None:
    """Keep the constraints of move, ban and a first start, as long as their resource is there."""
    if "constraints" not in sections:
        return
    known = {thing.name for thing in things_of(wanted, ("resources",))}
    have = {one.get("id") for one in iterate_constraints(wanted)}
    starts = first_starts(current)
    for one in iterate_constraints(current, (LOCATION,)):
        name = one.get("id", "")
        is_kept = name.startswith(BY_HAND) or name in starts
        if is_kept and name not in have and one.get("rsc") in known:
            get_section(wanted, "constraints").append(copy.deepcopy(one))


def _keep_equal(current: Element, wanted: Element, sections: Sequence[str]) -> None:
    """Put what is the same already in the place of what was made anew: its ids stay."""
    for section in sections:
        old_section, new_section = find_section(current, section), find_section(wanted, section)
        if old_section is None or new_section is None:
            continue
        old_by_id = {one.get("id"): one for one in old_section}
        for new in list(new_section):
            old = old_by_id.get(new.get("id"))
            if old is not None and _alone(section, old) == _alone(section, new):
                new_section.replace(new, copy.deepcopy(old))


def _alone(section: str, element: Element) -> dict[Thing, dict[str, str]]:
    """Return what one element of a section configures."""
    root = parse_cib(b"<cib><configuration/></cib>")
    holder = get_configuration(root).makeelement(section)
    get_configuration(root).append(holder)
    holder.append(copy.deepcopy(element))
    return things_of(root, (section,))
