"""Describe how a server is set up on a node, so that the nodes can be compared."""

import hashlib
import re
from collections.abc import Iterable, Mapping
from glob import escape

from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.recipe import Job
from paceline.model.readiness import Setup
from paceline.ports.host_calls import InspectHost, PathKind, RunProgram

PATHS_MAX = 200
"""Of each kind. A result must stay one small message."""
DIGEST_LENGTH = 8
_COMMENT = re.compile(r"(^|\s)#.*", re.MULTILINE)
_PROGRAM = re.compile(r"^ExecStart=[-@:+!]*(/[^\s$%\\]+)(?:\s|$)", re.MULTILINE)


def without_comments(text: str) -> str:
    """Return a configuration without its comments."""
    return _COMMENT.sub("", text)


def mount_points(job: Job) -> list[str]:
    """Return the folders that the cluster mounts. A standby does not have what is in them."""
    mounts = (x for x in configured_primitives(job) if x.agent.agent_type == "Filesystem")
    return [folder for each in mounts if (folder := parameter_of(each, "directory").rstrip("/"))]


def _on_own_disk(job: Job, paths: Iterable[str]) -> tuple[str, ...]:
    mounted = tuple(f"{each}/" for each in mount_points(job))
    return tuple(x for x in dict.fromkeys(paths) if not f"{x}/".startswith(mounted))[:PATHS_MAX]


def read_setup(
    job: Job,
    node: str,
    texts: Mapping[str, str],
    *,
    version: str = "",
    folders: Iterable[str] = (),
    certificates: Iterable[str] = (),
) -> Setup:
    """Return the setup of a server whose configuration files have these texts."""
    own = _on_own_disk(job, folders)
    wanted = InspectHost(
        paths=tuple(map(escape, own)), certificates=_on_own_disk(job, certificates)
    )
    host = job.hosts.inspect((node,), wanted)[node]
    filled = {p for p, x in host.paths.items() if x.kind is PathKind.DIRECTORY and not x.is_empty}
    digests = {path: _digest(texts[path], node) for path in _on_own_disk(job, texts)}
    return Setup(
        version=version,
        files=tuple((path, digest) for path, digest in digests.items() if digest),
        folders=tuple((each, each in filled) for each in own),
        certificates=tuple(host.certificates.items()),
    )


def _digest(text: str, node: str) -> str:
    own_name = rf"(?<![\w-]){re.escape(node.partition('.')[0])}(?![\w-])"
    words = re.sub(own_name, "NODE", without_comments(text)).split()
    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:DIGEST_LENGTH] if words else ""


def read_unit(job: Job, node: str, unit: str) -> dict[str, str]:
    """Return a unit's files by path, without those in /run. Its missing program is an error."""
    shown = job.hosts.query(node, RunProgram(argv=("systemctl", "cat", "--", unit))).out
    _, *parts = re.split(r"(?:^|(?<=\n\n))# (/\S+\.\w+)\n", shown)
    texts = {
        path.removeprefix("/usr") if path.startswith("/usr/lib/") else path: text
        for path, text in zip(parts[::2], parts[1::2], strict=True)
        if not path.startswith("/run/")
    }
    last = _PROGRAM.findall("\n".join(texts.values()))[-1:]
    for program in _on_own_disk(job, last):
        if not job.hosts.inspect((node,), InspectHost(programs=(program,)))[node].programs:
            message = f"{program}, the program of {unit}, is missing on {node} or is not executable"
            job.error("program-missing", message, "Install it there.")
    return texts
