"""The fixed list of a node's files, with the place, owner and mode of each."""

import contextlib
import os
import shutil
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from paceline.adapters.clock import read_boot_id
from paceline.adapters.node_paths import STARTED_FOLDER, NodePaths
from paceline.adapters.storage.boot_files import BootFiles, spare_folder
from paceline.adapters.storage.durable_files import (
    make_folder,
    read_if_there,
    replace_file,
    sync_folder,
)
from paceline.adapters.storage.offline_cib import StoppedCib
from paceline.model.corosync.corosync_conf import is_package_example
from paceline.model.values.plain_name import is_plain_name
from paceline.ports.node_calls import FILE_BYTES_MAX, INSTANCE_LENGTH_MAX, FileName

OTHERS = 0o077
"""The rights of everybody but the owner."""
STRANGERS = 0o027
"""The same where haclient may look."""
_SECRET = (
    "node.key", "tokens", "known-hosts", "cluster", "journal", "cib.xml", "cib.older",
)  # fmt: skip
"""What in the state folder is nobody else's: keys, and passwords in the configuration."""
_KEPT = frozenset({"node.key", "node.crt", "web.pem", "tokens", "known-hosts", "installed.json"})
"""What in the state folder is the node's, not the cluster's."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Place:
    path: Path
    mode: int


@dataclass(frozen=True, slots=True, kw_only=True)
class _Folder:
    """Where files of one kind are, of which there may be several."""

    path: Path
    mode: int
    ending: str = ""


class LocalNodeFiles:
    """The files on this machine's disk."""

    def __init__(self, paths: NodePaths) -> None:
        """Remember where they are; nothing is opened yet."""
        self._paths = paths
        cluster = paths.cluster
        self._folders = {
            FileName.COROSYNC_UIDGID: _Folder(path=paths.uidgid, mode=0o644),
            FileName.BOOTH_CONFIG: _Folder(path=paths.booth, mode=0o644, ending=".conf"),
            FileName.BOOTH_KEY: _Folder(path=paths.booth, mode=0o600),
            FileName.RESOURCE_SECRET: _Folder(path=paths.secrets, mode=0o600),
        }
        self._public = (
            paths.corosync,
            paths.uidgid,
            paths.booth,
            paths.sbd_config.parent,
            paths.settings.parent,
        )
        self._places = {
            FileName.COROSYNC_CONF: _Place(path=paths.corosync / "corosync.conf", mode=0o644),
            FileName.COROSYNC_AUTHKEY: _Place(path=paths.corosync / "authkey", mode=0o400),
            FileName.SBD_CONFIG: _Place(path=paths.sbd_config, mode=0o644),
            FileName.DAEMON_SETTINGS: _Place(path=paths.settings, mode=0o644),
            FileName.DR_CONFIG: _Place(path=cluster / "disaster-recovery", mode=0o600),
            FileName.REMOTE_AUTHKEY: _Place(path=cluster / "remote-authkey", mode=0o400),
            FileName.PACEMAKER_AUTHKEY: _Place(path=paths.pacemaker_authkey, mode=0o400),
            FileName.CLUSTER_CA: _Place(path=cluster / "ca.crt", mode=0o600),
            FileName.CLUSTER_CA_KEY: _Place(path=cluster / "ca.key", mode=0o600),
            FileName.NODE_CERTIFICATE: _Place(path=cluster / "node.crt", mode=0o600),
            FileName.WEB_CERTIFICATE: _Place(path=paths.web_certificate, mode=0o600),
        }

    def read(self, name: FileName, instance: str = "") -> bytes | None:
        """Return the content; None where there is no such file."""
        content = read_if_there(self._place(name, instance).path, size_max=FILE_BYTES_MAX)
        if content is None and name is FileName.REMOTE_AUTHKEY:
            return read_if_there(self._paths.pacemaker_authkey, size_max=FILE_BYTES_MAX)
        return content

    def write(self, name: FileName, content: bytes, instance: str = "") -> None:
        """Replace the file as a whole."""
        place = self._place(name, instance)
        self._make_public(place.path.parent)
        replace_file(place.path, content, mode=place.mode)

    def remove(self, name: FileName, instance: str = "") -> None:
        """Remove the file, if it is there."""
        path = self._place(name, instance).path
        with contextlib.suppress(FileNotFoundError):
            path.unlink()
            sync_folder(path.parent)

    def instances(self, name: FileName) -> tuple[str, ...]:
        """Return which files of a kind are there, sorted."""
        folder = self._folders[name]
        try:
            names = sorted(os.listdir(folder.path))
        except FileNotFoundError:
            return ()
        return tuple(
            found.removesuffix(folder.ending)
            for found in names
            if found.endswith(folder.ending)
            and not found.startswith(".")
            and (folder.path / found).is_file()
        )

    def _place(self, name: FileName, instance: str) -> _Place:
        """Return where a file is. Raises ValueError where `instance` is none of its kind."""
        folder = self._folders.get(name)
        if folder is None:
            if instance:
                raise ValueError(f"there is only one '{name.value}'")
            return self._places[name]
        if not instance or len(instance) > INSTANCE_LENGTH_MAX or not is_plain_name(instance):
            raise ValueError(f"'{instance}' is not a valid name for a '{name.value}'")
        return _Place(path=folder.path / f"{instance}{folder.ending}", mode=folder.mode)

    def _make_public(self, folder: Path) -> None:
        """Make a folder that all may read, as the packages make theirs; others are root's."""
        if folder.is_dir() or folder not in self._public:
            return
        self._make_public(folder.parent)
        make_folder(folder.parent)
        folder.mkdir(mode=0o755, exist_ok=True)
        folder.chmod(0o755)  # The umask may have closed it.
        sync_folder(folder.parent)

    def close_secrets(self) -> tuple[Path, ...]:
        """Take from others what rights they have on secrets; return what was open.

        A `chmod -R` or a restored backup leaves them open.
        """
        state = self._paths.state
        secrets = [place.path for place in self._places.values() if not place.mode & OTHERS]
        secrets.remove(self._paths.pacemaker_authkey)  # A Pacemaker here reads it as hacluster.
        secrets += [state / name for name in _SECRET]
        denied = [(state, STRANGERS), *((path, OTHERS) for path in secrets)]
        found = []
        for path, rights in denied:
            with contextlib.suppress(FileNotFoundError):
                mode = path.stat().st_mode & 0o777
                if mode & rights:
                    path.chmod(mode & ~rights)
                    found.append(path)
        return tuple(found)

    def link_remote_key(self) -> None:
        """Show the key for remote nodes where bundles mount it from, and people copy it from.

        Raises ValueError where another key is there, which is left alone; OSError.
        """
        key, link = self._places[FileName.REMOTE_AUTHKEY].path, self._paths.pacemaker_authkey
        if key.exists() and not os.path.lexists(link):
            link.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            link.symlink_to(key)
        if self.read(FileName.PACEMAKER_AUTHKEY) != self.read(FileName.REMOTE_AUTHKEY):
            raise ValueError(f"{link} is not the cluster's key:  ln -sf {key} {link}")

    def has_cluster_state(self) -> bool:
        """Say whether a cluster's corosync.conf or anything of its state is here."""
        conf = self.read(FileName.COROSYNC_CONF)
        if conf is not None and not is_package_example(conf.decode(errors="replace")):
            return True
        return any(True for _ in self._cluster_state())

    def active_resources(self) -> tuple[str, ...]:
        """Return the resources that have an activation record on this node."""
        spare = spare_folder(self._paths.state, read_boot_id()) / STARTED_FOLDER
        names = BootFiles(self._paths.runtime / STARTED_FOLDER, spare).names()
        return tuple(name.removesuffix(".json") for name in names if name.endswith(".json"))

    def remove_cluster(self) -> None:
        """Remove what is a cluster's, configuration first: a node without it starts nothing."""
        for name in (FileName.COROSYNC_CONF, FileName.COROSYNC_AUTHKEY):
            with contextlib.suppress(FileNotFoundError):
                self._places[name].path.unlink()
        with contextlib.suppress(FileNotFoundError):
            sync_folder(self._paths.corosync)
        StoppedCib(self._paths).clear()
        link = self._paths.pacemaker_authkey
        if link.is_symlink() and link.readlink() == self._places[FileName.REMOTE_AUTHKEY].path:
            link.unlink()
        for path in tuple(self._cluster_state()):
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink(missing_ok=True)
        with contextlib.suppress(FileNotFoundError):
            sync_folder(self._paths.state)

    def _cluster_state(self) -> Iterator[Path]:
        """Give everything in the state folder that goes with the cluster."""
        with contextlib.suppress(FileNotFoundError), os.scandir(self._paths.state) as entries:
            for entry in sorted(entries, key=lambda found: found.name):
                if entry.name not in _KEPT and not entry.name.startswith("."):
                    yield Path(entry.path)
