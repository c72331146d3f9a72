"""Describe how a server is set up on a node, so that the nodes can be compared."""

import hashlib
import re
from collections.abc import Iterable, Mapping
from glob import escape
from itertools import chain

from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.recipe import Job
from paceline.model.errors import InvalidRequestError
from paceline.model.service.readiness import Setup
from paceline.model.values.booleans import is_true
from paceline.ports.host_calls import InspectHost, PathKind, RunProgram

PATHS_MAX = 200
"""Of each kind. A result must stay one small message."""
KEYS_MAX = 10
"""Each costs two programs at every examination."""
DIGEST_LENGTH = 8
_INDEX_PAGES = ("index.html", "index.htm", "index.php")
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
    return texts | _read_surroundings(job, node, unit, "\n".join(texts.values()))


def _read_surroundings(job: Job, node: str, unit: str, text: str) -> dict[str, str]:
    """Report what a unit needs and the node lacks. Return its environment files."""

    def values(name: str) -> list[str]:
        """An empty value drops the earlier ones. Those with a specifier are left out."""
        listed = "\n".join(re.findall(rf"(?m)^{name}[ \t]*=[ \t]*(.*?)[ \t]*$", text))
        return [x for x in f"\n{listed}\n".rpartition("\n\n")[2].split("\n") if x and "%" not in x]

    is_dynamic = any(map(is_true, values("DynamicUser")[-1:]))
    for name, table in () if is_dynamic else (("User", "passwd"), ("Group", "group")):
        for account in (each for each in values(name)[-1:] if each != "root"):
            if job.hosts.query(node, RunProgram(argv=("getent", table, "--", account))).status:
                message = f"the {name.lower()} {account}, which {unit} needs, is missing on {node}"
                job.error("account-missing", message, "Create it there.")
    files = values("EnvironmentFile")
    made_by_systemd = any(
        values(f"{x}Directory") for x in ("State", "Runtime", "Root", "Cache", "Logs")
    )
    needed = (*files, *([] if made_by_systemd else values("WorkingDirectory")[-1:]))
    kept = _on_own_disk(
        job, (x.removeprefix("-") for x in files if not x.lstrip("-").startswith("/run/"))
    )
    needed = _on_own_disk(job, (x for x in needed if re.match(r"/(?!run/)[^*?]*$", x)))
    wanted = InspectHost(paths=tuple(map(escape, needed)), files=kept)
    found = job.hosts.inspect((node,), wanted)[node].paths if needed or kept else {}
    for path in (each for each in needed if each not in found):
        job.error(
            "path-missing", f"{path}, which {unit} needs, is missing on {node}", "Create it there."
        )
    return {path: state.text for path, state in found.items() if state.text}


def check_keys(job: Job, node: str, pairs: Iterable[tuple[str, str]]) -> None:
    """Report a certificate that does not belong to its key, where `openssl` can read both."""
    usable = [pair for pair in pairs if len(_on_own_disk(job, pair)) == 2][:KEYS_MAX]
    if (
        not usable
        or not job.hosts.inspect((node,), InspectHost(programs=("openssl",)))[node].programs
    ):
        return
    for certificate, key in usable:
        first, second = (
            job.hosts.query(node, RunProgram(argv=("openssl", *words))).out
            for words in (
                ("x509", "-noout", "-pubkey", "-in", certificate),
                ("pkey", "-pubout", "-passin", "pass:", "-in", key),
            )
        )
        if first and second and first != second:
            message = f"the certificate {certificate} on {node} does not match the key {key}"
            job.error("key-mismatch", message, "Copy both from the node that serves the clients.")
