"""Describe how a server is set up on a node, so that the nodes can be compared."""

import hashlib
import re
from collections.abc import Iterable, Mapping
from glob import escape
from itertools import chain

from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.recipe import Job
from paceline.commands.service.unit_settings import read_settings
from paceline.model.errors import InvalidRequestError
from paceline.model.host.unit_settings import OWN_FOLDERS, UnitSettings
from paceline.model.service.readiness import Setup
from paceline.ports.host_calls import InspectHost, PathKind, RunProgram
from paceline.services.server_text import without_comments

PATHS_MAX = 200
"""Of each kind. A result must stay one small message."""
DIGEST_LENGTH = 8
_INDEX_PAGES = ("index.html", "index.htm", "index.php")


def mount_points(job: Job) -> list[str]:
    """Return the folders that the cluster mounts. A standby does not have what is in them."""
    mounts = (x for x in configured_primitives(job) if x.agent.agent_type == "Filesystem")
    folders = [parameter_of(each, "directory") for each in mounts]
    folders += () if job.is_configured else (job.answers["directory"],)
    return [folder for each in folders if (folder := each.rstrip("/"))]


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


def read_pages(
    job: Job, node: str, user: str, folders: Iterable[str]
) -> tuple[tuple[str, bool], ...]:
    """Say for each content folder whether this user can read an index page in it."""
    pages = {x: [f"{x}/{name}" for name in _INDEX_PAGES] for x in _on_own_disk(job, folders)}
    if not user or not pages:
        return ()
    words = ("find", "-L", *chain(*pages.values()), "-maxdepth", "0", "-readable")
    try:
        found = set(job.hosts.query(node, RunProgram(argv=words, user=user)).out.splitlines())
    except InvalidRequestError:  # The user was guessed wrong: the server's own test has passed.
        return ()
    return tuple((folder, not found.isdisjoint(paths)) for folder, paths in pages.items())


def _digest(text: str, node: str) -> str:
    own_name = rf"(?<![\w-]){re.escape(node.partition('.')[0])}(?![\w-])"
    words = re.sub(own_name, "NODE", without_comments(text)).split()
    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:DIGEST_LENGTH] if words else ""


def read_unit(job: Job, node: str, unit: str) -> dict[str, str]:
    """Return a unit's files by path, without those in /run. What it needs and lacks is an error."""
    settings = read_settings(job, node, unit)
    _check_accounts(job, node, unit, settings)
    own = (settings.get("FragmentPath"), *settings.words("DropInPaths"))
    needed = [path for path, is_needed in settings.environment_files.items() if is_needed]
    has_own_root = settings.get("RootDirectory") or settings.get("RootImage")
    if not has_own_root and not any(map(settings.get, OWN_FOLDERS)):
        needed.append(settings.get("WorkingDirectory"))  # An optional one begins with "!".
    wanted = InspectHost(
        programs=() if has_own_root else _lasting(job, (settings.program,)),
        paths=_lasting(job, (each for each in needed if each == escape(each))),
        files=_lasting(job, (*map(escape, own), *settings.environment_files)),
    )
    host = job.hosts.inspect((node,), wanted)[node]
    for program in (each for each in wanted.programs if each not in host.programs):
        message = f"{program}, the program of {unit}, is missing on {node} or is not executable"
        job.error("program-missing", message, "Install it there.")
    for path in (each for each in wanted.paths if each not in host.paths):
        message = f"{path}, which {unit} needs, is missing on {node}"
        job.error("path-missing", message, "Create it there.")
    return {
        path.removeprefix("/usr") if path in own and path.startswith("/usr/lib/") else path: x.text
        for path, x in host.paths.items()
        if x.text
    }


def _lasting(job: Job, paths: Iterable[str]) -> tuple[str, ...]:
    """Return the absolute paths that a node should have also while the service is elsewhere."""
    return _on_own_disk(job, (x for x in paths if x.startswith("/") and not x.startswith("/run/")))


def _check_accounts(job: Job, node: str, unit: str, settings: UnitSettings) -> None:
    if settings.get("DynamicUser") == "yes":
        return
    for name, table in (("User", "passwd"), ("Group", "group")):
        account = settings.get(name)
        if account in ("", "root") or account.isdecimal():  # systemd takes any number.
            continue
        if job.hosts.query(node, RunProgram(argv=("getent", table, "--", account))).status:
            message = f"the {name.lower()} {account}, which {unit} needs, is missing on {node}"
            job.error("account-missing", message, "Create it there.")


def find_missing(job: Job, node: str, paths: Iterable[str]) -> list[str]:
    """Return the paths that a node lacks, except on disks that the cluster mounts."""
    own = _on_own_disk(job, paths)
    found = job.hosts.inspect((node,), InspectHost(paths=tuple(map(escape, own))))[node].paths
    return [each for each in own if each not in found]
