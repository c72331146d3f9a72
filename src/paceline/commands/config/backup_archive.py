"""The format of a backup: pcs's archive, with more files under `paceline/`.

pcs and earlier releases ignore the names that they do not know, so they can restore the rest.
"""

import bz2
import io
import tarfile
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.request.archives import archive_of
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf, read_nodes
from paceline.model.errors import refusal
from paceline.model.values.plain_name import is_plain_name
from paceline.ports.node_calls import FILE_BYTES_MAX, INSTANCE_LENGTH_MAX, File, FileName, Service

LAYOUT, LAYOUT_NUMBER = "version.txt", b"1"
"""The file with the number of pcs's layout, and the only number there is."""
OWN_LAYOUT, OWN_LAYOUT_NUMBER = "paceline/version.txt", b"1"
"""Missing in the backups of pcs and of releases before 0.2.0."""
CIB = "cib.xml"
ENGINE_FILES = {
    "corosync.conf": FileName.COROSYNC_CONF,
    "corosync_authkey": FileName.COROSYNC_AUTHKEY,
    "pacemaker_authkey": FileName.REMOTE_AUTHKEY,
}
"""Name in the archive -> file that a running cluster depends on."""
CLUSTER_FILES = {
    **ENGINE_FILES,
    "paceline/ca.crt": FileName.CLUSTER_CA,
    "paceline/ca.key": FileName.CLUSTER_CA_KEY,
    "paceline/disaster-recovery": FileName.DR_CONFIG,
}
"""Name in the archive -> file that is the same on all nodes."""
CLUSTER_FOLDERS = {
    "uidgid.d": FileName.COROSYNC_UIDGID,
    "paceline/secrets": FileName.RESOURCE_SECRET,
    "paceline/booth": FileName.BOOTH_CONFIG,
    "paceline/booth-keys": FileName.BOOTH_KEY,
}
"""Folder in the archive -> kind of file that has instances."""
NODES_FOLDER = "paceline/nodes"
NODE_FILES = {"sbd": FileName.SBD_CONFIG, "paceline.conf": FileName.DAEMON_SETTINGS}
"""Name in a node's folder -> file that differs between nodes."""
ENABLED = "enabled"
"""In a node's folder: the services that start at boot, one a line."""
BOOT_SERVICES = (Service.COROSYNC, Service.PACELINE, Service.SBD)
CIB_BYTES_MAX = 64 << 20
ARCHIVE_BYTES_MAX = CIB_BYTES_MAX + 8 * FILE_BYTES_MAX
"""Compressed or not: a larger one is no backup of a cluster."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeBackup:
    """One node's own files, and its services that start at boot."""

    files: tuple[File, ...] = ()
    enabled: tuple[Service, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Backup:
    """A backup's content. `is_complete` is false for one of pcs or of an earlier release."""

    cib: Element
    files: tuple[File, ...]
    by_node: Mapping[str, NodeBackup] = field(default_factory=dict)
    is_complete: bool = True

    def files_of(self, *names: FileName) -> tuple[File, ...]:
        """Return the cluster's files of these kinds."""
        return tuple(file for file in self.files if file.name in names)

    def conf(self) -> Section:
        """Return corosync.conf. Raises ValueError where it is damaged."""
        return parse_corosync_conf(self.files_of(FileName.COROSYNC_CONF)[0].content.decode())

    def nodes(self) -> tuple[str, ...]:
        """Return the nodes of corosync.conf. Raises ValueError where it is damaged."""
        return tuple(node.name for node in read_nodes(self.conf()))


def write_archive(backup: Backup, now_ms: int) -> bytes:
    """Return the compressed archive."""
    return archive_of(_entries(backup), mode="w:bz2", now_ms=now_ms)


def _entries(backup: Backup) -> Iterator[tuple[str, bytes]]:
    yield LAYOUT, LAYOUT_NUMBER
    yield CIB, serialize(backup.cib)
    for name, kind in CLUSTER_FILES.items():
        yield from ((name, file.content) for file in backup.files_of(kind))
    for folder, kind in CLUSTER_FOLDERS.items():
        yield from ((f"{folder}/{file.instance}", file.content) for file in backup.files_of(kind))
    names = {kind: name for name, kind in NODE_FILES.items()}
    for node, own in backup.by_node.items():
        for file in own.files:
            yield f"{NODES_FOLDER}/{node}/{names[file.name]}", file.content
        yield f"{NODES_FOLDER}/{node}/{ENABLED}", "\n".join(own.enabled).encode()
    yield OWN_LAYOUT, OWN_LAYOUT_NUMBER


def read_archive(content: bytes) -> Backup:
    """Return what a backup holds. Raises InvalidRequestError where it is none, or damaged."""
    try:
        parts = _members(content)
    except (tarfile.TarError, OSError, EOFError, ValueError) as problem:
        raise _no_backup(str(problem)) from problem
    if parts.get(LAYOUT, b"").strip() != LAYOUT_NUMBER:
        raise _no_backup(f"its layout ({LAYOUT}) is missing or not {LAYOUT_NUMBER.decode()}")
    for name in (CIB, "corosync.conf"):
        if name not in parts:
            raise _no_backup(f"there is no {name} in it")
    try:
        conf = parse_corosync_conf(parts["corosync.conf"].decode())
        nodes = tuple(node.name for node in read_nodes(conf))
    except ValueError as problem:
        raise _no_backup(f"its corosync.conf is damaged: {problem}") from problem
    if not nodes:
        raise _no_backup("its corosync.conf has no nodes")
    return Backup(
        cib=parse_cib(parts[CIB]),
        files=tuple(_cluster_files(parts)),
        by_node={
            node: _node_backup(parts, f"{NODES_FOLDER}/{node}")
            for node in nodes
            if f"{NODES_FOLDER}/{node}/{ENABLED}" in parts
        },
        is_complete=OWN_LAYOUT in parts,
    )


def _cluster_files(parts: Mapping[str, bytes]) -> Iterator[File]:
    for name, kind in CLUSTER_FILES.items():
        if name in parts:
            yield File(name=kind, content=parts[name])
    for name, content in parts.items():
        folder, _, instance = name.rpartition("/")
        if folder not in CLUSTER_FOLDERS or instance.startswith("."):
            continue
        if not is_plain_name(instance) or len(instance) > INSTANCE_LENGTH_MAX:
            raise _no_backup(f"{name!r} is not a valid file name")
        yield File(name=CLUSTER_FOLDERS[folder], content=content, instance=instance)


def _node_backup(parts: Mapping[str, bytes], folder: str) -> NodeBackup:
    enabled = parts[f"{folder}/{ENABLED}"].decode(errors="replace").split()
    return NodeBackup(
        files=tuple(
            File(name=kind, content=parts[f"{folder}/{name}"])
            for name, kind in NODE_FILES.items()
            if f"{folder}/{name}" in parts
        ),
        enabled=tuple(service for service in BOOT_SERVICES if service.value in enabled),
    )


def _members(content: bytes) -> dict[str, bytes]:
    """Return the files in an archive that have a place. Raises what bz2 and tarfile raise."""
    reader = bz2.BZ2Decompressor()
    plain = reader.decompress(content, ARCHIVE_BYTES_MAX)
    if not reader.eof:
        raise ValueError("it is too large or truncated")
    parts = {}
    with tarfile.open(fileobj=io.BytesIO(plain), mode="r:") as archive:
        for entry in archive:
            name = entry.name
            is_known = name in (LAYOUT, CIB, *ENGINE_FILES)
            if not entry.isfile() or not (is_known or name.startswith(("paceline/", "uidgid.d/"))):
                continue
            if entry.issparse() or entry.size > (CIB_BYTES_MAX if name == CIB else FILE_BYTES_MAX):
                raise ValueError(f"{name!r} is too large")
            file = archive.extractfile(entry)
            parts[name] = file.read() if file is not None else b""
    return parts


def _no_backup(why: str) -> Exception:
    return refusal(
        "no-backup", f"unable to restore the cluster: the file is not a valid backup: {why}"
    )
