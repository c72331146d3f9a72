"""Read which containers a command starts, and what they mount for writing.

Sources: docker-container-run(1), podman-run(1), and the Compose specification, whose normal form
`compose config` prints.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import pairwise
from posixpath import basename

from msgspec import Struct

from paceline.model.host.mounts import SHARED_TYPES

_ENGINES = ("docker", "podman", "nerdctl")
_COMPOSERS = {"docker-compose": "docker", "podman-compose": "podman"}
_FLAG = re.compile(
    r"-[adiqtP]+|--(rm|rmi|replace|init|privileged|read-only(-tmpfs)?|detach|attach|interactive|tty"
    r"|quiet|publish-all|no-[\w-]+|oom-kill-disable|sig-proxy|env-host|http-proxy|tls-verify)"
)
"""The options of `run` and `start` that take no value."""


class Verb(Enum):
    """How a command gets its containers."""

    RUN = "run"
    START = "start"
    COMPOSE = "compose"
    KUBE = "kube"
    VOLUME = "volume"
    """It only creates a volume."""


_VERBS = {"create": Verb.RUN, "play": Verb.KUBE, **{each.value: each for each in Verb}}


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class Call:
    """A command of a container engine. For Compose, `words` is all before its `up`."""

    engine: str
    verb: Verb
    words: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Mount:
    """A container's `target`. `source` is a path or a volume's name; "" for an anonymous volume."""

    source: str
    target: str
    is_writable: bool = True

    @property
    def is_bind(self) -> bool:
        """Whether the source is a path of the host, which may be relative."""
        return self.source.startswith(("/", "."))


class Volume(Struct, frozen=True, kw_only=True, rename="pascal"):
    """A part of what `volume inspect` prints."""

    mountpoint: str = ""
    scope: str = ""
    options: dict[str, str] | None = None

    @property
    def is_local(self) -> bool:
        """Whether its files are on a disk of this node."""
        kind = (self.options or {}).get("type", "")
        return self.scope != "global" and kind not in (*SHARED_TYPES, "tmpfs")

    @property
    def bound_folder(self) -> str:
        """The folder of the host for which the volume is only another name, or ""."""
        options = self.options or {}
        return options.get("device", "") if "bind" in options.get("o", "") else ""


class _Mounted(Struct, frozen=True, kw_only=True, rename="pascal"):
    type: str = ""
    name: str = ""
    source: str = ""
    destination: str = ""
    r_w: bool = True


class _Layers(Struct, frozen=True, kw_only=True, rename="pascal"):
    data: dict[str, str] | None = None


class Container(Struct, frozen=True, kw_only=True, rename="pascal"):
    """A part of what `container inspect` prints."""

    mounts: tuple[_Mounted, ...] | None = None
    graph_driver: _Layers | None = None

    @property
    def own_layer(self) -> str:
        """The folder of the host with what it has written outside its mounts; "" if unknown."""
        return ((self.graph_driver and self.graph_driver.data) or {}).get("UpperDir", "")

    def read_mounts(self) -> Iterator[Mount]:
        """Yield its volumes and bind mounts."""
        for x in (each for each in self.mounts or () if each.type in ("bind", "volume")):
            yield Mount(source=x.name or x.source, target=x.destination, is_writable=x.r_w)


class _ImageSettings(Struct, frozen=True, kw_only=True, rename="pascal"):
    volumes: dict[str, object] | None = None


class Image(Struct, frozen=True, kw_only=True, rename="pascal"):
    """A part of what `image inspect` prints."""

    config: _ImageSettings | None = None

    def read_mounts(self, given: Sequence[Mount]) -> Iterator[Mount]:
        """Yield the anonymous volumes that a container with these mounts gets."""
        covered = {each.target.rstrip("/") for each in given}
        for target in (self.config.volumes if self.config else None) or ():
            if target.rstrip("/") not in covered:
                yield Mount(source="", target=target)


class _ComposedMount(Struct, frozen=True, kw_only=True):
    type: str = "volume"
    source: str = ""
    target: str = ""
    read_only: bool = False


class ComposedService(Struct, frozen=True, kw_only=True):
    """A service in the output of `compose config`."""

    image: str = ""
    volumes: tuple[str | _ComposedMount, ...] = ()
    tmpfs: str | tuple[str, ...] = ()

    def read_mounts(self) -> Iterator[Mount]:
        """Yield its mounts, with the volumes by their keys in the project."""
        for x in self.volumes:
            if isinstance(x, str):
                yield _parse_volume(x)
            else:
                is_writable = x.type in ("bind", "volume") and not x.read_only
                yield Mount(source=x.source, target=x.target, is_writable=is_writable)
        yield from map(_in_memory, (self.tmpfs,) if isinstance(self.tmpfs, str) else self.tmpfs)


class ComposedVolume(Struct, frozen=True, kw_only=True):
    """A volume in the output of `compose config`. It need not exist yet."""

    name: str = ""
    driver_opts: dict[str, str] | None = None


class Project(Struct, frozen=True, kw_only=True):
    """A part of what `compose config` prints."""

    services: dict[str, ComposedService]
    volumes: dict[str, ComposedVolume | None] = {}


def find_call(words: Sequence[str]) -> Call | None:
    """Return what a command asks of a container engine, also behind `sh -c` or `env`."""
    at = next((n for n, x in enumerate(words) if basename(x) in (*_ENGINES, *_COMPOSERS)), None)
    if at is None:
        return None
    program, rest = words[at], tuple(words[at + 1 :])
    engine = _COMPOSERS.get(basename(program), program)
    first = next((each for each in rest if each in _VERBS), "")
    if engine != program or first == "compose":
        end = next((n for n, x in enumerate(rest) if x in ("up", "start", "run")), None)
        before = (program, *rest[:end])
        return None if end is None else Call(engine=engine, verb=Verb.COMPOSE, words=before)
    if not first or {"network", "pod"} & {*rest[: rest.index(first)]}:
        return None
    return Call(engine=engine, verb=_VERBS[first], words=rest[rest.index(first) + 1 :])


def values_of(words: Sequence[str], *options: str) -> list[str]:
    """Return the values of an option, given as `-o VALUE` or `-o=VALUE`."""
    joined = (x.partition("=")[2] for x in words if x.partition("=")[0] in options and "=" in x)
    return [*(value for name, value in pairwise(words) if name in options), *joined]


def operands_of(words: Sequence[str]) -> list[str]:
    """Return the words that may be an image or a container.

    systemd shows no quotes, so some may be the rest of an option's value. The engine knows better.
    """
    return [
        word
        for before, word in pairwise(("", *words))
        if re.fullmatch(r"\w[\w./:@-]*", word)
        and (not before.startswith("-") or "=" in before or _FLAG.fullmatch(before))
    ]


def run_mounts(words: Sequence[str]) -> Iterator[Mount]:
    """Yield the mounts among the arguments of `run`."""
    # The container's own program may have an option -v too.
    given = map(_parse_volume, values_of(words, "-v", "--volume"))
    yield from (each for each in given if each.target.startswith("/"))
    yield from map(_in_memory, values_of(words, "--tmpfs"))
    for text in values_of(words, "--mount"):
        fields = _pairs(text.split(","))
        is_read_only = any(fields.get(x, "false") in ("", "1", "true") for x in ("ro", "readonly"))
        is_stored = fields.get("type", "volume") in ("bind", "volume")
        is_remote = any(f"type={each}" in text for each in SHARED_TYPES)
        yield Mount(
            source=fields.get("source") or fields.get("src", ""),
            target=fields.get("target") or fields.get("destination") or fields.get("dst", ""),
            is_writable=is_stored and not (is_read_only or is_remote),
        )


def created_volumes(words: Sequence[str]) -> Mapping[str, Volume]:
    """Return the volume that the arguments of `volume` would create, by its name."""
    options = _pairs(values_of(words, "-o", "--opt"))
    return {words[-1]: Volume(options=options)} if "create" in words else {}


def _pairs(texts: Sequence[str]) -> dict[str, str]:
    return {name: value for name, _, value in (each.partition("=") for each in texts)}


def _parse_volume(text: str) -> Mount:
    parts = text.split(":")
    source, target, *options = parts if parts[1:2] and parts[1].startswith("/") else ("", *parts)
    is_discarded = {"ro", "O"} & {*",".join(options).split(",")}  # O is Podman's overlay.
    return Mount(source=source, target=target, is_writable=not is_discarded)


def _in_memory(text: str) -> Mount:
    return Mount(source="", target=text.split(":")[0], is_writable=False)
