"""Draw command lines from the repertoire for a given cluster. Pure: real nodes use it too.

People work in sequences: put a node in maintenance, stop it, end the maintenance. So `draw` returns
a first line, some follow-ups about the same resource and node, and the lines that undo them.
"""

import re
import shlex
from collections.abc import Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from itertools import product
from string import Template

from paceline.cib.nvsets import set_values
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.identifiers import base_name
from paceline.model.status import ClusterStatus, NodeKind
from paceline.sim.admins.repertoire import BATCH_BEGIN, BATCH_END, REPERTOIRE, Entry, Mark
from paceline.sim.chance import Chance

PRIMITIVES_MAX = 14
"""No resource is created beyond this number: each one makes every plan slower."""
NODES_MIN = 2
DRAWS_MAX = 50
FOLLOW_UPS = [(0, 30), (1, 45), (2, 25)]
DISTURBING_FACTOR = 4
UNDO_PERCENT = 75
BATCH_PERCENT = 10
TICKET = "permit"
"""The ticket of a configuration that names none."""

_ALTERNATIVES = re.compile(r"\{([^{}]*)\}")
_CLONES = ("clone", "master")
_ACTIVE_RESULTS = (0, 8)
"""OCF exit statuses: running, running promoted."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    """What administrators know about their machines, apart from the cluster's state."""

    agents: tuple[str, str]
    """Two promotable agents of one class and provider, such as `ocf:lab:Service`."""
    identity: str = "key"
    """The parameter that names the service which an agent runs; its default is the resource id."""
    folder: str = "/root"
    """Where files are saved on a node."""
    untouched: frozenset[str] = frozenset()
    """Ids of resources and fence devices that no line names, with their parents."""
    spares: tuple[str, ...] = ()
    """Machines that can be added to the cluster."""
    successors: tuple[tuple[str, str], ...] = ()
    """Remote nodes, each with the address of a machine that can replace its own."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Sight:
    """What an administrator sees on one node; `checkpoints` are that node's."""

    site: Site
    cib: bytes
    status: ClusterStatus
    checkpoints: tuple[int, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """One command line, ready to run."""

    argv: tuple[str, ...]
    form: str = ""
    """The template that it was made from, with its alternatives chosen."""
    marks: frozenset[Mark] = frozenset()
    on: str = ""
    """The node to type it on; empty for the node whose sight it was drawn from."""
    vouches_off: str = ""
    """A node that the line declares to be off. The runner skips the line unless that is true."""
    files: tuple[tuple[str, bytes], ...] = ()
    """Paths and contents to write first."""
    needs_success: bool = False
    """It is typed only if the line before it has succeeded."""

    def __str__(self) -> str:
        """Return it as it is typed in a shell."""
        return shlex.join(self.argv)


def draw(sight: Sight, chance: Chance, entries: Sequence[Entry] = REPERTOIRE) -> tuple[Line, ...]:
    """Return a sequence of related command lines; it is empty if no entry fits the cluster.

    Run them in order, with pauses. The cluster may refuse any of them.
    """
    is_batch = chance.percent(BATCH_PERCENT)
    usable = [entry for entry in entries if not is_batch or Mark.EDITS in entry.marks] or entries
    subjects = subjects_of(sight, chance)
    for _ in range(DRAWS_MAX):
        first = chance.weighted([(entry, entry.weight) for entry in usable])
        form = chance.pick(forms_of(first.line))
        names = next((each for each in subjects if _all_fit(first, form, each)), None)
        if names is not None:
            break
    else:
        return ()
    count = chance.weighted(FOLLOW_UPS) + is_batch
    steps = [(first, form), *_follow_ups(usable, names, chance, count)]
    done, undone = [], []
    for entry, form in steps:
        own = names | {"id": _fresh_id(chance)}
        done.append(fill(form, entry.marks, own))
        for line in entry.then:
            step = fill(chance.pick(forms_of(line)), entry.marks, own)
            done.append(replace(step, needs_success=True))
        undo = [each for line in entry.undo for each in forms_of(line) if fits(each, own)]
        if undo and chance.percent(UNDO_PERCENT):
            undone.append(fill(chance.pick(undo), entry.marks, own))
    if is_batch and Mark.EDITS in first.marks:
        done = _as_batch(done, names | {"id": _fresh_id(chance)})
    return (*done, *chance.shuffled(undone))


def restore(sight: Sight, first: bytes) -> tuple[Line, ...]:
    """Return the lines that undo all that was drawn: `first` is the configuration before it.

    The cluster keeps the nodes that it has now. Stopped nodes are not started.
    """
    root = parse_cib(first)
    members = {node.name: node for node in sight.status.nodes if node.kind is NodeKind.MEMBER}
    for section in root.iterfind("configuration/nodes"):
        for node in section.findall("node"):
            if node.get("uname") not in members and node.get("type") != "remote":
                section.remove(node)
        for node in parse_cib(sight.cib).iterfind("configuration/nodes/node"):
            exists = node.get("uname") in members or node.get("type") == "remote"
            if exists and section.find(f"node[@uname='{node.get('uname')}']") is None:
                bare = deepcopy(node)
                del bare[:]
                section.append(bare)
    path = f"{sight.site.folder}/first.xml"
    push = ("pcs", "cluster", "cib-push", path, "--config")
    return (
        Line(argv=push, files=((path, serialize(root)),)),
        *(
            Line(argv=("crm_standby", "-N", name, "-l", "reboot", "-D"))
            for name, node in members.items()
            if "standby" in dict(node.attributes)
        ),
    )


def forms_of(template: str) -> list[str]:
    """Return a template once for each combination of its alternatives."""
    parts = _ALTERNATIVES.split(template)
    choices = [part.split("|") if place % 2 else [part] for place, part in enumerate(parts)]
    return [" ".join("".join(chosen).split()) for chosen in product(*choices)]


def _follow_ups(
    entries: Sequence[Entry], names: dict[str, str], chance: Chance, count: int
) -> Iterator[tuple[Entry, str]]:
    weights = [
        (entry, entry.weight * (DISTURBING_FACTOR if Mark.DISTURBS in entry.marks else 1))
        for entry in entries
    ]
    for _ in range(count):
        entry = chance.weighted(weights)
        form = chance.pick(forms_of(entry.line))
        if _all_fit(entry, form, names) and not entry.then:
            yield entry, form


def _all_fit(entry: Entry, form: str, names: dict[str, str]) -> bool:
    return all(fits(each, names) for each in (form, *entry.then))


def _as_batch(lines: list[Line], names: dict[str, str]) -> list[Line]:
    """Return the same edits made to a file, which is then pushed."""
    begin = fill(BATCH_BEGIN, frozenset(), names)
    edits = [
        Line(argv=("pcs", "-f", begin.argv[-1], *line.argv[1:]), needs_success=line.needs_success)
        for line in lines
    ]
    marks = frozenset(mark for line in lines for mark in line.marks)
    return [begin, *edits, fill(BATCH_END, marks, names)]


def fits(form: str, names: dict[str, str]) -> bool:
    """Say whether all placeholders of a form have a value."""
    return all(name in names or name == "id" for name in Template(form).get_identifiers())


def fill(form: str, marks: frozenset[Mark], names: dict[str, str]) -> Line:
    """Return a form as a command line; `names` has the values of its placeholders."""
    return Line(
        argv=tuple(shlex.split(Template(form).substitute(names))),
        form=form,
        marks=marks,
        on=names["node"] if Mark.ON_NODE in marks else "",
        vouches_off=names["lost"] if Mark.VOUCHES_OFF in marks else "",
    )


def _fresh_id(chance: Chance) -> str:
    return f"admin{chance.between(100_000, 999_999)}"


def subjects_of(sight: Sight, chance: Chance) -> list[dict[str, str]]:
    """Return the values of the placeholders: one set per primitive, in a random order."""
    root = parse_cib(sight.cib)
    tops = [top for top in root.iterfind("configuration/resources/*") if _is_free(top, sight.site)]
    common = _cluster_names(sight, root, chance)
    subjects = [
        common | _resource_names(sight, primitive, tops, chance)
        for top in tops
        for primitive in top.iter("primitive")
    ]
    return chance.shuffled(subjects) or [common | _node_names(sight.status, "", chance)]


def _is_free(top: Element, site: Site) -> bool:
    """Say whether lines may name a resource: no fence device, remote node or untouched one."""
    return top.tag in ("primitive", "group", *_CLONES) and not any(
        element.get("id") in site.untouched
        or element.get("class") == "stonith"
        or element.get("type") == "remote"
        or element.get("name") == "remote-node"
        for element in top.iter()
    )


def _cluster_names(sight: Sight, root: Element, chance: Chance) -> dict[str, str]:
    site, primitives = sight.site, list(root.iter("primitive"))
    members = [node for node in sight.status.nodes if node.kind is NodeKind.MEMBER]
    taken = {each.get("id") for each in primitives} | {node.name for node in members}
    away = [str(node.name) for node in members if not node.is_online]
    others = [str(node.name) for node in members if node.name != sight.status.local_node]
    may_remove = sight.status.is_quorate and len(members) > NODES_MIN and len(away) <= 1
    room = PRIMITIVES_MAX - len(primitives)
    names = {"identity": site.identity, "folder": site.folder, "agent": site.agents[0]}
    names |= _picked(
        chance,
        removable=(away or others) if may_remove else [],
        spare=[name for name in site.spares if name not in taken and not away],
        new=[f"new{n}" for n in range(room) if f"new{n}" not in taken],
        ticket=[each.get("ticket", "") for each in root.iter("rsc_ticket")] or [TICKET],
        checkpoint=[str(number) for number in sight.checkpoints],
    )
    for remote, successor in site.successors:
        is_replaced = root.find(f".//primitive[@id='{remote}']//nvpair[@value='{successor}']")
        names |= {"remote": remote, "successor": successor if is_replaced is None else remote}
    lost = [
        node
        for node in members
        if node.is_lost or node.is_unclean or (node.activations and not node.is_member)
    ]
    if lost:
        node = chance.pick(lost)
        recorded = [base_name(each.resource) for each in node.activations]
        names["lost"] = node.name
        names |= _picked(chance, recorded=[each for each in recorded if each not in site.untouched])
    devices = [
        each
        for each in primitives
        if each.get("class") == "stonith" and each.get("id") not in site.untouched
    ]
    if devices:
        device = chance.pick(devices)
        names["device"], names["device_agent"] = device.get("id", ""), device.get("type", "")
        names["device_parameters"] = _parameters(device)
    return names


def _resource_names(
    sight: Sight, primitive: Element, tops: list[Element], chance: Chance
) -> dict[str, str]:
    line = [primitive, *primitive.iterancestors("group", *_CLONES)]
    own, top = primitive.get("id", ""), line[-1]
    agent = ":".join(filter(None, map(primitive.get, ("class", "provider", "type"))))
    first, second = sight.site.agents
    other_agent = second if agent == first else first
    names = {"primitive": own, "top": top.get("id", ""), "parameters": _parameters(primitive)}
    names |= {"agent": agent, "type": agent.rpartition(":")[2]}
    names |= {"other_agent": other_agent, "other_type": other_agent.rpartition(":")[2]}
    if top.tag in _CLONES:
        names |= {"clone": names["top"], "cloned": line[-2].get("id", "")}
        if top.tag == "master" or set_values(top, "meta_attributes").get("promotable") == "true":
            names["promotable"] = names["top"]
    else:
        names["plain"] = names["top"]
    others = chance.shuffled([each for each in tops if each is not top])
    names |= dict(zip(("other", "third"), _ids(others), strict=False))
    names |= _picked(
        chance,
        resource=_ids(line),
        group=_ids([each for each in line if each.tag == "group"]),
        other_group=_ids([each for each in others if each.tag == "group"]),
    )
    return names | _node_names(sight.status, own, chance)


def _node_names(status: ClusterStatus, primitive: str, chance: Chance) -> dict[str, str]:
    """Return `node`, which is usually one where the primitive runs, and another as `target`."""
    members = [node for node in status.nodes if node.kind is NodeKind.MEMBER]
    weights = []
    for node in members:
        rows = [row for row in node.history if base_name(row.resource) == primitive]
        last = max(rows, key=lambda row: row.call_id, default=None)
        runs = last is not None and last.task != "stop" and last.rc in _ACTIVE_RESULTS
        is_promoted = last is not None and (last.task == "promote" or last.rc == _ACTIVE_RESULTS[1])
        weights.append((str(node.name), 1 + 8 * runs + 30 * is_promoted))
    chosen = chance.weighted(weights or [(status.local_node, 1)])
    return {"node": chosen} | _picked(chance, target=[n for n, _ in weights if n != chosen])


def _picked(chance: Chance, **choices: list[str]) -> dict[str, str]:
    return {name: chance.pick(values) for name, values in choices.items() if values}


def _ids(elements: list[Element]) -> list[str]:
    return [element.get("id", "") for element in elements]


def _parameters(primitive: Element) -> str:
    values = set_values(primitive, "instance_attributes")
    return shlex.join(f"{name}={value}" for name, value in values.items())
