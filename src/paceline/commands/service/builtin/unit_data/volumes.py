"""Ask a node's container engine, or Compose, where the containers of a unit write."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from posixpath import basename, join, normpath
from typing import TypeVar

import msgspec

from paceline.commands.service.recipe import Job
from paceline.model.unit_data.containers import (
    Call,
    Container,
    Image,
    Mount,
    Project,
    Verb,
    Volume,
    created_volumes,
    operands_of,
    run_mounts,
    values_of,
)
from paceline.model.unit_data.places import Place, is_below, is_scratch, may_hold_data
from paceline.ports.host_calls import HostChanged, RunProgram

ASK_MS_MAX = 15_000
"""All of a node's examinations have a minute together."""
_NOT_WRITTEN = ("/etc", "/usr")
"""What a container mounts there is usually its configuration or its content."""
_Shown = TypeVar("_Shown")


@dataclass(frozen=True, slots=True, kw_only=True)
class Stored:
    """Storage that is there to keep data, so it counts even while it is empty.

    `path` is where it is on the node, if that is known.
    """

    name: str
    path: str = ""


@dataclass(slots=True, kw_only=True, repr=False)
class Engine:
    """The container engine of a node, as a unit's commands reach it.

    `disks` are the mount points of the cluster. `planned` are the volumes that the unit creates.
    """

    job: Job
    node: str
    unit: str
    user: str
    directory: str
    variables: Mapping[str, str]
    disks: Sequence[str]
    planned: dict[str, Volume] = field(default_factory=dict)

    def find_storage(self, call: Call) -> Iterator[Place | Stored]:
        """Yield the writable bind mounts, local volumes and layers of a command's containers."""
        mounts = self._compose(call) if call.verb is Verb.COMPOSE else self._mounts(call)
        if mounts is None:
            yield Stored(name=f"the volumes that '{' '.join(call.words)} config' fails to list")
        for mount in mounts or ():
            if mount.is_writable and not is_scratch(mount.target):
                yield from self._storage(call.engine, mount)
        if call.verb is Verb.START:  # A container that is created at each start keeps nothing.
            found = self._inspect(
                call.engine, "container", operands_of(call.words), list[Container]
            )
            for layer in filter(None, (each.own_layer for each in found)):
                yield Place(path=layer, is_declared=True)
                yield Place(path=f"{layer}/var/lib", is_for_data=True, is_declared=True)

    def _mounts(self, call: Call) -> list[Mount]:
        engine, words = call.engine, call.words
        if call.verb is Verb.VOLUME:
            self.planned |= created_volumes(words)
            return []
        if call.verb is Verb.KUBE:
            label = f"label=PODMAN_SYSTEMD_UNIT={self.unit}"
            listed = self._run(engine, "ps", "--all", "--quiet", "--filter", label)
            return self._of_containers(engine, listed.out.split())
        if call.verb is Verb.START:
            return self._of_containers(engine, operands_of(words))
        others = [x.split(":")[0] for x in values_of(words, "--volumes-from") if ":ro" not in x]
        given = [*run_mounts(words), *self._of_containers(engine, others)]
        return self._with_image(engine, operands_of(words), given)

    def _of_containers(self, engine: str, names: Sequence[str]) -> list[Mount]:
        found = self._inspect(engine, "container", names, list[Container])
        return [mount for each in found for mount in each.read_mounts()]

    def _with_image(self, engine: str, names: Sequence[str], given: list[Mount]) -> list[Mount]:
        # A short word such as `9` would match the start of some image's id.
        names = [each for each in names if not re.fullmatch("[0-9a-f]{1,11}", each)]
        images = self._inspect(engine, "image", names, list[Image])
        return [*given, *(images[0].read_mounts(given) if images else ())]

    def _compose(self, call: Call) -> list[Mount] | None:
        """Return None if Compose fails, unless its files are on a disk that is not mounted here."""
        import yaml  # Slow to load.

        done = self._run(*call.words, "config")
        try:
            project = msgspec.convert(yaml.safe_load(done.out), Project)
        except (yaml.YAMLError, msgspec.ValidationError):
            files = values_of(call.words, "-f", "--file", "--project-directory") or [""]
            is_away = any(is_below(join(self.directory, each), self.disks) for each in files)
            return [] if is_away else None
        names = {key: (each and each.name) or key for key, each in project.volumes.items()}
        for key, volume in project.volumes.items():
            self.planned[names[key]] = Volume(options=volume.driver_opts if volume else None)
        return [
            replace(mount, source=names.get(mount.source, mount.source))
            for each in project.services.values()
            for mount in self._with_image(call.engine, each.image.split(), [*each.read_mounts()])
        ]

    def _storage(self, engine: str, mount: Mount) -> Iterator[Place | Stored]:
        if mount.is_bind:
            yield from self._bound(mount.source, mount.target)
        elif not mount.source:
            yield Stored(name=f"the anonymous volume at {mount.target}")
        else:
            name = mount.source
            found = self._inspect(engine, "volume", (name,), list[Volume])
            volume = found[0] if found else self.planned.get(name, Volume())
            # The engine's volumes, or just this one, may be on a disk that is not mounted here.
            ends = ("/volumes", f"/volumes/{name}", f"/volumes/{name}/_data")
            if volume.bound_folder:
                yield from self._bound(volume.bound_folder, mount.target)
            elif volume.is_local and (found or not any(x.endswith(ends) for x in self.disks)):
                yield Stored(name=f"the volume {name}", path=volume.mountpoint)

    def _bound(self, source: str, target: str) -> Iterator[Place]:
        path = normpath(join(self.directory, source))
        is_single_file = "." in basename(target) and basename(target) == basename(path)
        if may_hold_data(path):
            is_for_data = not (is_single_file or is_below(target, _NOT_WRITTEN))
            yield Place(path=path, is_for_data=is_for_data, is_declared=True)

    def _inspect(
        self, engine: str, what: str, names: Sequence[str], shown: type[list[_Shown]]
    ) -> list[_Shown]:
        """Return those that exist. The engine prints them also if it fails for the others."""
        with suppress(msgspec.DecodeError):
            if names:
                done = self._run(engine, what, "inspect", "--", *names)
                return msgspec.json.decode(done.out, type=shown)
        return []

    def _run(self, *argv: str) -> HostChanged:
        directory = self.directory if "config" in argv[-1:] else "/"
        program = RunProgram(
            argv=("env", f"--chdir={directory}", *argv),
            user=self.user,
            variables=tuple(self.variables.items()),
            timeout_ms=ASK_MS_MAX,
        )
        return self.job.hosts.query(self.node, program)
