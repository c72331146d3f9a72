"""Read from a node's records what its syncs have covered, so that an upgrade does not change it.

Release 0.5.0 synced every document root, `.git`, and bind mounts. Release 0.6.0 left out the last
two, and each root that is behind a link or inside an application.
"""

from collections.abc import Iterator
from functools import cached_property

from paceline.adapters.service_files.mounts import find_mount_points, has_own_device
from paceline.adapters.service_files.store import State, Store
from paceline.adapters.service_files.tree import Tree, name_of
from paceline.model.service.file_tree import Manifest, Scope, is_folder
from paceline.ports.file_calls import GIT
from paceline.services.files.scope import Coverage


class EarlierSyncs:
    """The past of one service on this node. All methods raise OSError."""

    def __init__(self, store: Store | None = None) -> None:
        """A service without a store has no past."""
        self._store, self._state = store, store.state() if store else State()

    @cached_property
    def _last(self) -> Manifest:
        return self._store.base(self._state).manifest if self._store else Manifest()

    @cached_property
    def _known_roots(self) -> set[bytes]:
        manifests = self._store.find_manifests() if self._store else ()
        return {root for each in manifests for root in each.scope.roots}

    def has_root(self, path: bytes) -> bool:
        """Say whether the last sync had this folder, file or link as a root."""
        return path in self._last.scope.roots

    def has_withheld(self, declared: bytes, real: bytes) -> bool:
        """Say whether 0.6.0 has synced the service without this root, which was never synced.

        Such a site may get its files in another way, and a copy of one part could break it.
        """
        if self._last.scope.withheld is not None:
            return declared in self._last.scope.withheld
        # Release 0.5.0 did not record which paths are configuration.
        is_by_0_6 = bool(self._state.generation and self._state.configuration)
        return is_by_0_6 and real not in self._known_roots

    def has_git(self) -> bool:
        """Say whether the last sync had a repository. Without it, the next `git pull` fails."""
        names = map(name_of, self._last.entries.folders)
        return GIT not in self._last.scope.excludes and GIT.encode() in names

    def find_bind_mounts(self, tree: Tree, scope: Scope) -> Iterator[bytes]:
        """Yield the bind mounts below the roots that the last sync had. Each is a root now."""
        covered = Coverage(scope)
        for path in (x for x in find_mount_points(tree, scope.roots) if x in covered):
            # Release 0.5.0 took a bind mount for a plain folder.
            is_known = self.has_root(path) or not self._state.configuration
            if is_known and is_folder(self._last.entries.get(path)):
                yield from () if has_own_device(tree, path) else (path,)
