"""Procedures: several command lines that only make sense together. Only swarm runs draw them.

The lines are templates, as in `repertoire`. A procedure ends at its first line that fails.
"""

from paceline.sim.admins.repertoire import OPERATIONS, Entry, Mark

UPGRADE_APPLICATION = "upgrade-application"
"""Not a real command: `upgrade-application RESOURCE HOME` stands for work that is done by hand."""


def _steps(weight: int, line: str, *then: str, marks: tuple[Mark, ...] = ()) -> Entry:
    return Entry(weight, line, (), frozenset(marks), then)


HANDS_OFF = (
    _steps(10, "pcs node maintenance $node"),
    _steps(5, "pcs resource unmanage $top"),
)
"""Nobody undoes these before the run ends, so a node that stops leaves its services running."""

REPLACE_REMOTE = _steps(
    10, "{pcs resource update $remote server=|crm_resource -r $remote -p server -v }$successor"
)
"""Give a remote node another machine."""

_DELETE = "pcs resource delete $primitive --force"
_CREATE = f"pcs resource create $new $agent $parameters {OPERATIONS}"
_UPGRADE = (
    f"{UPGRADE_APPLICATION} $primitive /srv/$id",
    "pcs resource update $primitive home=/srv/$id",
    "pcs resource refresh {--force|$primitive --strict}",
)

PROCEDURES = (
    # Create a service again under another id; restoring an older configuration swaps it back.
    _steps(10, _DELETE, _CREATE, marks=(Mark.EDITS,)),
    _steps(6, "pcs cluster cib $folder/$id.xml", _DELETE, _CREATE,
           "pcs cluster cib-push $folder/$id.xml --config"),
    # Upgrade an application in maintenance, as docs/guide/patching.md describes.
    _steps(6, "pcs property set maintenance-mode=true", *_UPGRADE,
           "pcs property set maintenance-mode=false"),
    _steps(4, "pcs resource meta $top maintenance=true", *_UPGRADE,
           "pcs resource meta $top maintenance="),
    # Work on a node's cluster software while its services keep running.
    _steps(6, "pcs node maintenance $node", "pcs cluster stop $node --force",
           "pcs cluster start $node", "pcs node unmaintenance $node"),
)  # fmt: skip
