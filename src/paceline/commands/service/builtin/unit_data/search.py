"""Search one node for the data of a unit. It changes nothing, and enters no network file system."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from glob import escape
from posixpath import join

from paceline.cib.fencing.shared_disks import colocated_with
from paceline.commands.service.builtin.unit_data.volumes import ASK_MS_MAX, Engine, Stored
from paceline.commands.service.lookup import configured_primitives, parameter_of, read_configured
from paceline.commands.service.recipe import Job
from paceline.commands.service.setups import PATHS_MAX, mount_points
from paceline.commands.service.unit_settings import read_settings, read_variables
from paceline.model.configuration import Clone
from paceline.model.host.mounts import SHARED_TYPES, mounts_of
from paceline.model.host.unit_settings import NEEDS, UnitSettings
from paceline.model.resource_tree import primitives_in
from paceline.model.service.readiness import UnitData
from paceline.model.unit_data import places as rules
from paceline.model.unit_data.containers import find_call
from paceline.model.unit_data.files import CONFIGURATION, SCRIPTS, search_words
from paceline.model.unit_data.places import Place, is_below
from paceline.ports.host_calls import HostChanged, InspectHost, PathKind, PathState, RunProgram

NAMES_MAX = 10
"""Of places with data. A result must stay one small message."""
UNITS_MAX, LINES_MAX, FILES_MAX = 20, 200, 1000
_MOUNTED, _FSTAB = "/proc/self/mounts", "/etc/fstab"
_DATABASE = re.compile(r"(mariadb|mysqld?|postgresql|mongod|redis|valkey)\b.*")
_OWNER_QUERIES = {"debian": ("dpkg-query", "--search")}
_RPM_QUERY = ("rpm", "--query", "--file", "--queryformat", "[: %{FILENAMES}\n]")


def find_unit_data(job: Job, node: str, unit: str) -> UnitData:
    """Return where a unit, and those that belong to it, keep data on a node."""
    tables = job.hosts.inspect((node,), InspectHost(files=(_MOUNTED, _FSTAB)))[node]
    mounted, fstab = (tables.paths[x].text if x in tables.paths else "" for x in (_MOUNTED, _FSTAB))
    foreign = find_foreign_mounts(job)
    search = _Search(
        job=job,
        node=node,
        family=tables.family,
        disks=[each for each in mount_points(job) if each not in foreign],
        foreign=tuple(foreign),
        shared=mounts_of(mounted, SHARED_TYPES),
    )
    units = _with_parts(job, node, unit if "." in unit else f"{unit}.service", unit)
    engine = Engine(
        job=job, node=node, unit="", user="", directory="", variables={}, disks=search.disks
    )
    # A unit that creates a volume comes before the one that uses it.
    local = [x for name in reversed(units) for x in search.find(name, units[name], engine)]
    on_demand = (*mounts_of(fstab, SHARED_TYPES), *mounts_of(mounted, ("autofs",)))
    return UnitData(
        local=tuple(x for x in sorted({*local}) if not is_below(x, {*local} - {x}))[:NAMES_MAX],
        shared=tuple(sorted(search.used)),
        mounts=tuple(x for x in sorted({*search.shared, *on_demand}) if rules.may_hold_data(x)),
    )


def find_foreign_mounts(job: Job) -> dict[str, str]:
    """Return the mount points that need not be on the service's node, each with its resource."""
    configuration = read_configured(job)
    together = colocated_with(configuration, job.name)
    return {
        parameter_of(each, "directory").rstrip("/"): top.id
        for top in configuration.resources
        if not isinstance(top, Clone) and top not in together
        for each in primitives_in((top,))
        if each.agent.agent_type == "Filesystem"
    }


def _with_parts(job: Job, node: str, name: str, asked: str) -> dict[str, UnitSettings]:
    """Return a unit, its instances, containers and volumes, and a database that it starts."""
    settings = read_settings(job, node, asked)
    prefix = re.split("[@.]", name)[0]
    needed = (
        each
        for need in NEEDS
        for each in settings.words(need)
        if name.endswith(".target")
        or each.startswith((f"{prefix}@", f"{prefix}-"))
        or each.endswith("-volume.service")
        or _DATABASE.fullmatch(each)
    )
    managed = {x.agent.agent_type.removesuffix(".service") for x in configured_primitives(job)}
    parts = [
        each
        for each in dict.fromkeys(
            (*settings.words("ConsistsOf"), *settings.words("BoundBy"), *needed)
        )
        if each.endswith(".service") and each.removesuffix(".service") not in managed
    ]
    return {name: settings} | {each: read_settings(job, node, each) for each in parts[:UNITS_MAX]}


@dataclass(slots=True, kw_only=True)
class _Search:
    """The mount points: `disks` move with the service, `foreign` ones with other resources.

    `shared` are those of network file systems.
    """

    job: Job
    node: str
    family: str
    disks: Sequence[str]
    foreign: Sequence[str]
    shared: Sequence[str]
    used: set[str] = field(default_factory=set)
    """Those of `shared` on which a unit has a place."""

    def find(self, unit: str, settings: UnitSettings, engine: Engine) -> Iterator[str]:
        """Yield the names of the places and volumes in which one unit has data."""
        user, home = self._account(settings)
        variables = read_variables(self.job, self.node, settings)
        directory = settings.get("WorkingDirectory").lstrip("!-").replace("~", home) or "/"
        commands = settings.commands(variables)
        commands += self._script_commands(commands)
        places, has_containers, moved_by = [*rules.declared_places(settings)], False, ""
        for words in commands:
            directory = join(directory, words[-1]) if "cd" in words[-2:-1] else directory
            if call := find_call(words):
                has_containers = True
                own = replace(
                    engine, unit=unit, user=user, directory=directory, variables=variables
                )
                for each in own.find_storage(call):
                    if not isinstance(each, Stored):
                        places.append(each)
                    elif not self._moves(each.path):
                        yield each.name
        # The other paths in a container's command are those inside of it.
        if not has_containers:
            named = {
                settings.get("FragmentPath"): [*rules.named_places(settings, commands, variables)]
            }
            named |= self._configured_places(unit, user, commands, variables)
            moved_by = next((x for x in named if any(map(self._is_new_home, named[x]))), "")
            defaults = self._default_places(unit, user, home)
            usual = {each.path for each in defaults}  # A package's own settings name them too.
            places += (*defaults, *self._open_places(settings))
            places += (replace(x, is_default=x.path in usual) for y in named.values() for x in y)
        writable = [each for each in places if rules.is_writable(each, settings)]
        for place, state in self._existing(writable):
            is_free = place.is_declared or user in ("root", state.owner)
            yield from self._with_data(
                place, state, "" if is_free else user, moved_by if place.is_default else ""
            )

    def _run(self, *argv: str) -> HostChanged:
        return self.job.hosts.query(self.node, RunProgram(argv=argv, timeout_ms=ASK_MS_MAX))

    def _inspect(self, paths: Iterable[str]) -> Mapping[str, PathState]:
        own = [x for x in dict.fromkeys(paths) if not is_below(x, (*self.disks, *self.shared))]
        wanted = InspectHost(paths=tuple(map(escape, own[:PATHS_MAX])))
        return self.job.hosts.inspect((self.node,), wanted)[self.node].paths

    def _moves(self, path: str) -> bool:
        """Say whether another node can get at a path, and note the file system that this needs."""
        self.used |= {each for each in self.shared if is_below(path, (each,))}
        return bool(path) and is_below(path, (*self.disks, *self.shared))

    def _is_new_home(self, place: Place) -> bool:
        """Say whether a setting has moved the data, and left old files in the default folders."""
        return place.is_for_data and is_below(place.path, (*self.disks, *self.shared))

    def _account(self, settings: UnitSettings) -> tuple[str, str]:
        """Return the unit's user and home. A missing or dynamic user counts as root."""
        user = settings.get("User")
        if user in ("", "root") or settings.get("DynamicUser") == "yes":
            return "root", "/root"
        fields = self.job.query(self.node, "getent", "passwd", "--", user).out.split(":")
        return (fields[0], fields[5]) if fields[5:] else ("root", "/root")

    def _script_commands(self, commands: Sequence[Sequence[str]]) -> list[list[str]]:
        """Return the lines of the scripts that the commands run, except the system's own."""
        kinds = (*SCRIPTS, "*/bin/*")
        named = (x for each in commands for x in each if x == each[0] or _matches(x, kinds))
        own = (
            x for x in named if x.startswith("/") and not re.match(r"/(usr/(?!local)|s?bin/)", x)
        )
        scripts = [path for path, x in self._inspect(own).items() if x.kind is PathKind.FILE]
        if not scripts:
            return []
        text = self._run("grep", "-hIv", f"--max-count={LINES_MAX}", r"^\s*#", "--", *scripts).out
        lines = re.split(r"[\n;]|&&|\|\|", text.replace("\\\n", " "))
        return [["sh", *(x.strip("\"'") for x in each.split())] for each in lines]

    def _configured_places(
        self, unit: str, user: str, commands: Sequence[Sequence[str]], variables: Mapping[str, str]
    ) -> dict[str, list[Place]]:
        """Return the places that each of the unit's configuration files names."""
        texts = (*(x for each in commands for x in each), *variables.values())
        given = [x for text in texts for x in rules.paths_in(text) if _matches(x, CONFIGURATION)]
        usual = (f"/etc/{x}{end}" for x in rules.names_of(unit, user) for end in ("", ".conf"))
        found: dict[str, list[Place]] = {}
        if paths := self._inspect(given or usual):
            kinds = (f"--include={each}" for each in CONFIGURATION)
            done = self._run("grep", "-RHIsZ", *kinds, r"^[^#;]*/", "--", *paths)
            for path, _, line in (each.partition("\0") for each in done.out.splitlines()):
                found.setdefault(path, []).extend(rules.configured_places(line))
        return found

    def _default_places(self, unit: str, user: str, home: str) -> list[Place]:
        """An instance with a folder of its own does not own that of the other instances."""
        folders = rules.instance_folders(unit, user)
        found = self._inspect(x for each in folders.values() for x in each) if folders else {}
        common = {top for top, own in folders.items() if any(each in found for each in own)}
        return [x for x in rules.default_places(unit, user, home) if x.path not in common]

    def _open_places(self, settings: UnitSettings) -> list[Place]:
        """The link of a descriptor has the mode with which the file was opened (proc_pid_fd(5))."""
        if (pid := settings.get("MainPID")) in ("", "0"):
            return []
        written = ("!", "-name", "[012]", "-perm", "-200", "-printf", "%l\n")
        paths = self._run("find", f"/proc/{pid}/fd", "-type", "l", *written).out.splitlines()
        # Only the active node has them, so they say nothing about the mounts that all nodes need.
        return [x for x in rules.open_places(paths) if not is_below(x.path, self.shared)]

    def _existing(self, places: Sequence[Place]) -> Iterator[tuple[Place, PathState]]:
        """Yield the places that are on the node's own disks, with their links resolved."""
        states = self._inspect(each.path for each in places if not self._moves(each.path))
        paths = [path for path, state in states.items() if not state.is_empty]
        if not paths:
            return
        resolved = self._run("realpath", "--canonicalize-missing", "--", *paths, *self.disks).out
        real = dict(zip((*paths, *self.disks), resolved.splitlines(), strict=False))
        self.disks = list(dict.fromkeys((*self.disks, *(real.get(x, x) for x in self.disks))))
        for place in (each for each in dict.fromkeys(places) if each.path in paths):
            path = real.get(place.path, place.path)
            if rules.may_hold_data(path) and not self._moves(path):
                yield replace(place, path=path), states[place.path]

    def _with_data(
        self, place: Place, state: PathState, writer: str, newer_than: str
    ) -> Iterator[str]:
        """Yield a place if it has data, or cannot be searched. Its first file usually decides."""
        inner = [x for x in (*self.disks, *self.shared) if is_below(x, (place.path,))]
        self.used |= {*inner} & {*self.shared}
        inner += (x for x in self.foreign if x != place.path and is_below(x, (place.path,)))
        is_folder = state.kind is PathKind.DIRECTORY
        words = search_words(
            place, is_folder=is_folder, skipped=inner, writer=writer, newer_than=newer_than
        )
        for action in (("-print", "-quit"), ("-print",)):
            done = self._run(*words, *action)
            files = done.out.splitlines()
            is_unknown = done.has_timed_out or done.status > 1 or len(files) > FILES_MAX
            if is_unknown or self._has_unpackaged(files):
                yield place.path
                return
            if not files:
                return

    def _has_unpackaged(self, files: Sequence[str]) -> bool:
        if not files:
            return False
        shown = self._run(*_OWNER_QUERIES.get(self.family, _RPM_QUERY), "--", *files).out
        return bool({*files} - {line.partition(": ")[2] for line in shown.splitlines()})


def _matches(path: str, patterns: Iterable[str]) -> bool:
    return any(fnmatchcase(path, each) for each in patterns)
