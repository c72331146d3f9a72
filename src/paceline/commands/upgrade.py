"""`upgrade`: say that all nodes have the new release, or that one is to go back.

A release writes what the one before cannot read only between `finish` and `undo`
(`docs/guide/upgrading.md`). What is allowed is a cluster property; what each node reads,
its daemon says.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from paceline.cib.edit.option_edits import set_options
from paceline.cib.options.cluster_options import FORMAT
from paceline.cib.parse.options import option_sets_of, own_value
from paceline.cib.tree import Element, parse_cib
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import edit_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.snapshots import status_of
from paceline.model.errors import UnreachableError
from paceline.model.rights import Right


@dataclass(frozen=True, slots=True, kw_only=True)
class Version:
    """A daemon's version. `commit` is None for a build from files without git."""

    number: str
    commit: str | None
    is_dirty: bool

    @classmethod
    def parse(cls, text: str) -> "Version":
        """Read `paceline-0.8.0`, `paceline-0.8.0+g1a2b3c4d`, or the latter with `.dirty`."""
        number, _, build = text.removeprefix("paceline-").partition("+g")
        commit, _, state = build.partition(".")
        return cls(number=number, commit=commit or None, is_dirty=state == "dirty")

    def __str__(self) -> str:
        changes = " with uncommitted changes" if self.is_dirty else ""
        return f"{self.number} (commit {self.commit or 'unknown'}{changes})"


@dataclass(frozen=True, slots=True, kw_only=True)
class Formats:
    """What may be written, and which format each node here reads at most.

    `missing` are nodes that are not here, so that nobody knows what they read. `behind` may still
    have the format from before the last change on their disks. `versions` are those of the running
    daemons.
    """

    allowed: int
    read: dict[str, int]
    missing: tuple[str, ...]
    behind: tuple[str, ...]
    versions: dict[str, Version]

    @property
    def newest(self) -> int:
        """The newest format that any node reads."""
        return max(self.read.values())

    def older_nodes(self) -> tuple[str, ...]:
        """Return the nodes that do not read the newest one."""
        return tuple(name for name, form in self.read.items() if form < self.newest)


def show(request: Request, ports: Ports) -> Outcome:
    """`upgrade status`: what is written, what each node runs and reads, and the next step."""
    if request.arguments:
        raise UsageError
    formats = _read_formats(ports)
    if wants_json(request):
        return as_json(
            {
                "format": formats.allowed,
                "formats_read": formats.read,
                "missing": formats.missing,
                "behind": formats.behind,
                "versions": {
                    name: {"version": one.number, "commit": one.commit, "dirty": one.is_dirty}
                    for name, one in formats.versions.items()
                },
            }
        )
    lines = [f"Data format in use: {formats.allowed}"]
    lines += [
        f"  {name} reads up to format {form}, and runs {formats.versions[name]}"
        for name, form in formats.read.items()
    ]
    lines += [f"  {name} is offline" for name in formats.missing]
    return Outcome(text="\n".join([*lines, _next_step(formats, request.program)]))


def finish(request: Request, ports: Ports) -> Outcome:
    """`upgrade finish`: let the newest format be written; refused while a node may not read it."""
    if request.arguments:
        raise UsageError
    formats = _read_formats(ports)
    for name in formats.missing:
        request.findings.error(
            "node-missing",
            f"'{name}' is offline, and may have an older release: start it ('{request.program} "
            f"cluster start {name}') or remove it ('{request.program} cluster node remove {name}')",
        )
    for name in formats.older_nodes():
        request.findings.error(
            "node-older",
            f"'{name}' has an older release, which reads format {formats.read[name]} and not "
            f"{formats.newest}: upgrade it first",
        )
    request.findings.stop_if_errors()
    if formats.newest <= formats.allowed:
        return Outcome(text=_next_step(formats, request.program))
    _allow(request, ports, formats.newest)
    return Outcome(
        text=f"The upgrade is finished: the cluster now uses data format {formats.newest}"
    )


def undo(request: Request, ports: Ports) -> Outcome:
    """`upgrade undo`: write the format before this one again, so that nodes may go back."""
    if request.arguments:
        raise UsageError
    formats = _read_formats(ports)
    if formats.allowed > 1:
        _allow(request, ports, formats.allowed - 1)
        formats = _read_formats(ports)
    return Outcome(text=_next_step(formats, request.program))


def _next_step(formats: Formats, program: str) -> str:
    """Return what these formats mean for somebody who upgrades, or goes back."""
    if formats.newest > formats.allowed:
        back = "Every node can be downgraded to the previous release."
        if late := [*formats.missing, *(n for n in formats.behind if n not in formats.missing)]:
            back = (
                "Do not downgrade these nodes yet, because they may still have the newer "
                f"format on disk: {', '.join(late)}."
            )
        return f"{back} When all nodes are upgraded: {program} upgrade finish"
    if formats.allowed > 1:
        return f"Before you downgrade a node to the previous release: {program} upgrade undo"
    return (
        "There is no newer data format: there is nothing to finish, and every node can be "
        "downgraded."
    )


def _read_formats(ports: Ports) -> Formats:
    """Ask this node's daemon. Raises UnreachableError."""
    snapshot = ports.cib.read()
    status = status_of(snapshot, ports.now_ms())
    figures = ports.daemon.internals().values
    read = {name: int(form) for name, form in _by_node(figures, "formats-read").items()}
    versions = _by_node(figures, "node-versions")
    if not read:
        raise UnreachableError("the cluster has not agreed on its membership yet")
    return Formats(
        allowed=_allowed(parse_cib(snapshot.document)),
        read=read,
        missing=tuple(
            str(node.name) for node in status.nodes if node.node_id and node.name not in read
        ),
        behind=tuple(map(str, status.behind)),
        versions={name: Version.parse(text) for name, text in versions.items()},
    )


def _by_node(internals: Mapping[str, str], name: str) -> dict[str, str]:
    """Return one of the daemon's internals that has the form `NODE=VALUE NODE=VALUE`."""
    pairs = (one.rpartition("=") for one in internals.get(name, "").split())
    return {node: value for node, _, value in pairs}


def _allowed(root: Element) -> int:
    word = own_value(option_sets_of(root), FORMAT)
    return int(word) if word.isdecimal() else 1


def _allow(request: Request, ports: Ports, form: int) -> None:
    def change(root: Element) -> str:
        set_options(root, {FORMAT: str(form)})
        return ""

    edit_cib(request, ports, change)


COMMANDS = (
    Command(
        words="upgrade status",
        handler=show,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="Show each node's version, the data formats that it supports, and the next step of "
        "the upgrade.",
    ),
    Command(
        words="upgrade finish",
        handler=finish,
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        options=("force",),
        help="Finish a rolling upgrade when all nodes run the new release. The cluster then uses "
        "a data format that older releases cannot read.",
    ),
    Command(
        words="upgrade undo",
        handler=undo,
        needs=Needs.CLUSTER,
        right=Right.WRITE,
        options=("force",),
        help="Return to the previous data format. Run this before you downgrade a node.",
    ),
)
