"""The agents that are installed here: which there are, and the metadata they print.

OCF agents are files under OCF_ROOT/resource.d/PROVIDER, fence agents programs called `fence_*`,
systemd units and LSB scripts have metadata made up for them. What an agent printed is kept by the
digest of its file, so that it runs once only. Linux-HA's fence plug-ins are known to their program
alone, which is asked each time.
"""

import contextlib
import hashlib
import os
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from paceline.adapters.executor.fence_plugins import PROGRAM, PROGRAM_IN_WORDS
from paceline.adapters.executor.service import (
    UNIT_FOLDERS,
    UNIT_TYPES,
    find_name_problem,
    has_unit_file,
    unit_name,
)
from paceline.adapters.own_agents import OWN_AGENTS, command_for_any_user, locate_agent
from paceline.adapters.process.as_user import words_as_user
from paceline.adapters.process.executables import find_fault
from paceline.adapters.process.run_command import run_bounded
from paceline.adapters.process.user_ids import UserIds
from paceline.adapters.remote.metadata import CONNECTION_METADATA
from paceline.adapters.storage.local_files import read_bytes, replace_file
from paceline.model.values.agent_name import AgentName, is_fence_plugin
from paceline.model.values.plain_name import as_plain_name, is_plain_name
from paceline.ports.agents import AgentMetadataError

OCF_ROOT_DEFAULT = "/usr/lib/ocf"
CACHE_DIR_DEFAULT = "/var/cache/paceline"
FENCE_DIR_DEFAULT = "/usr/sbin"
LSB_DIR = "/etc/init.d"
SYSTEMD_RUNS_MARK = "/run/systemd/system"
MADE_UNIT_FOLDERS = tuple(
    Path("/run/systemd", name)
    for name in ("generator.early", "generator", "generator.late", "transient")
)
"""Units that systemd makes itself: of /etc/fstab, of podman's quadlets, by systemd-run."""
CLASSES_WITH_PATHS = ("lsb", "ocf", "service")
METADATA_TIMEOUT_MS = 30_000
PATH_DEFAULT = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

_CONTROLS = bytes(set(range(0x20)) - set(b"\t\n\r"))
_MADE_UP = """<?xml version="1.0"?>
<resource-agent name="{name}" version="0.1">
  <version>1.1</version>
  <longdesc lang="en">{long}</longdesc>
  <shortdesc lang="en">{short}</shortdesc>
  <parameters/>
  <actions>
    <action name="start" timeout="{limit}"/>
    <action name="stop" timeout="{limit}"/>
    <action name="status" timeout="{limit}"/>
    <action name="monitor" timeout="{limit}" interval="{interval}" start-delay="0"/>
    <action name="meta-data" timeout="5s"/>
  </actions>
</resource-agent>
"""


def fence_folders(environment: Mapping[str, str]) -> tuple[str, ...]:
    """Return the folders where fence agents are looked for, in order."""
    own = environment.get("PACELINE_FENCE_DIR") or environment.get("PCS_SUITE_FENCE_DIR", "")
    path = environment.get("PATH") or PATH_DEFAULT
    return _unique([own, FENCE_DIR_DEFAULT, *path.split(":")])


class InstalledAgents:
    """What is installed on this machine."""

    def __init__(
        self,
        environment: Mapping[str, str],
        *,
        asker: UserIds | None = None,
        may_use_paths: Callable[[], bool] = lambda: False,
    ) -> None:
        """Look where the environment says: OCF_ROOT, PATH, PACELINE_FENCE_DIR, and before all
        in PACELINE_METADATA_DIR, a folder of files `STANDARD__PROVIDER__TYPE.xml`.

        With `asker`, agents run with that user's rights when they are asked, else with ours. An
        agent given by its path is then not even looked at, unless `may_use_paths` allows it.
        """
        self._may_use_paths = may_use_paths
        self._asker = asker
        self._ocf_root = environment.get("OCF_ROOT") or OCF_ROOT_DEFAULT
        self._path = environment.get("PATH") or PATH_DEFAULT
        self._fence_dirs = fence_folders(environment)
        self._metadata_dir = environment.get("PACELINE_METADATA_DIR") or environment.get(
            "PCS_SUITE_METADATA_DIR", ""
        )
        self._handed_on = {
            name: value for name, value in environment.items() if name.startswith("PCS_SUITE_")
        }
        self._cache_dir = environment.get("PACELINE_CACHE_DIR") or CACHE_DIR_DEFAULT

    def standards(self) -> tuple[str, ...]:
        """Return the classes that this machine can run."""
        found = ["lsb", "ocf", "service"]
        if self._has_systemd():
            found.append("systemd")
        return tuple(found)

    def providers(self) -> tuple[str, ...]:
        """Return the OCF providers that have a folder, or an agent with metadata in a file."""
        folders = (
            name
            for name in _names(self._resource_dir())
            if os.path.isdir(f"{self._resource_dir()}/{name}")
        )
        return _sorted((*folders, *(provider for provider, _ in self._described("ocf"))))

    def agents(self, agent_class: str, provider: str = "") -> tuple[str, ...]:
        """Return the agents of a class; empty where there are none."""
        match agent_class:
            case "ocf":
                return self._ocf_agents(provider)
            case "stonith":
                return self._fence_agents()
            case "systemd":
                return self._units() if self._has_systemd() else ()
            case "lsb":
                return _executables(LSB_DIR)
            case "service":
                units = self._units() if self._has_systemd() else ()
                return _sorted((*units, *_executables(LSB_DIR)))
            case _:
                return ()

    def metadata(self, agent: AgentName) -> bytes:
        """Return the agent's metadata, without control characters. Raises AgentMetadataError."""
        return self._metadata(agent).translate(None, _CONTROLS)

    def _metadata(self, agent: AgentName) -> bytes:
        if agent.is_path:
            self._check_path(agent)
        elif self._metadata_dir:
            parts = [part for part in (agent.standard, agent.provider, agent.type) if part]
            with contextlib.suppress(OSError, ValueError):
                return read_bytes(f"{self._metadata_dir}/{'__'.join(parts)}.xml")
        match agent.standard:
            case "ocf":
                path = locate_agent(self._resource_dir(), agent.provider, agent.type)
                if str(agent) == "ocf:pacemaker:remote" and not os.path.exists(path):
                    return CONNECTION_METADATA
                return self._ask_agent(path, ("meta-data",), agent)
            case "stonith" if is_fence_plugin(agent.type):
                return self._ask_plugin(agent)
            case "stonith":
                return self._ask_agent(self._fence_path(agent.type), ("-o", "metadata"), agent)
            case "systemd" | "service" | "lsb":
                return self._made_up(agent)
            case other:
                raise AgentMetadataError(f"unknown agent class '{other}'")

    def _check_path(self, agent: AgentName) -> None:
        """Raise AgentMetadataError unless this path may be looked at."""
        if agent.standard not in CLASSES_WITH_PATHS:
            raise AgentMetadataError(f"an agent of class {agent.standard} cannot be given by path")
        if self._asker is not None and not self._may_use_paths():
            raise AgentMetadataError(
                "an agent given by its path needs write permission on the whole configuration"
            )

    def _resource_dir(self) -> str:
        return f"{self._ocf_root}/resource.d"

    def _ocf_agents(self, provider: str) -> tuple[str, ...]:
        if provider and not is_plain_name(provider):
            return ()  # It would list any folder, with our rights.
        providers = (provider,) if provider else self.providers()
        folders = [f"{at}/{one}" for at in (self._resource_dir(), OWN_AGENTS) for one in providers]
        found = [name for folder in folders for name in _executables(folder)]
        described = (name for one, name in self._described("ocf") if one in providers)
        return _sorted((*found, *described))

    def _described(self, standard: str) -> list[tuple[str, str]]:
        """Return provider and type of those agents of a class whose metadata is in a file."""
        parts = (
            name.removesuffix(".xml").split("__")
            for name in (_names(self._metadata_dir) if self._metadata_dir else ())
            if name.endswith(".xml")
        )
        return [(one[1] if len(one) == 3 else "", one[-1]) for one in parts if one[0] == standard]

    def _fence_agents(self) -> tuple[str, ...]:
        found = [
            name
            for folder in self._fence_dirs
            for name in _executables(folder)
            if name.startswith("fence_")
        ]
        with contextlib.suppress(AgentMetadataError):
            found += self._plugins()
        return _sorted((*found, *(name for _, name in self._described("stonith"))))

    def _plugin_program(self) -> str:
        try:
            return self._fence_path(PROGRAM)
        except AgentMetadataError:
            raise AgentMetadataError(f"it needs {PROGRAM_IN_WORDS}") from None

    def _plugins(self) -> list[str]:
        nobody = AgentName(standard="stonith", type=PROGRAM)
        listed = self._run_agent(self._plugin_program(), ("-L",), nobody)
        return [name for name in listed.decode(errors="replace").split() if is_fence_plugin(name)]

    def _ask_plugin(self, agent: AgentName) -> bytes:
        if agent.type not in self._plugins():  # Metadata is printed for any name.
            raise AgentMetadataError(f"'{PROGRAM} -L' does not list this plug-in")
        return self._run_agent(self._plugin_program(), ("-t", agent.type, "-m"), agent)

    def _fence_path(self, agent_type: str) -> str:
        for folder in self._fence_dirs:
            path = f"{folder}/{agent_type}"
            if os.access(path, os.X_OK):
                return path
        raise AgentMetadataError("Agent does not exist or has no metadata")

    def _has_systemd(self) -> bool:
        return os.path.isdir(SYSTEMD_RUNS_MARK)

    def _units(self) -> tuple[str, ...]:
        """Return the units that can be started as they are named, services without the suffix."""
        return _sorted(
            short if unit_name(short := name.removesuffix(".service")) == name else name
            for folder in (*UNIT_FOLDERS, *MADE_UNIT_FOLDERS)
            for name in _names(folder)
            if name.endswith(UNIT_TYPES) and not find_name_problem(name)
        )

    def _check_installed(self, agent: AgentName) -> None:
        """Raise AgentMetadataError unless there is such an init script or unit."""
        if agent.standard != "systemd" and agent.type in _executables(LSB_DIR):
            return
        if agent.standard != "lsb" and self._has_systemd():
            if problem := find_name_problem(unit_name(agent.type)):
                raise AgentMetadataError(problem)
            if has_unit_file(agent.type, (*UNIT_FOLDERS, *MADE_UNIT_FOLDERS)):
                return
        raise AgentMetadataError(
            f"no {agent.standard} agent with this name is installed on this node"
        )

    def _made_up(self, agent: AgentName) -> bytes:
        """Return metadata for what prints none."""
        if agent.is_path:
            if not _is_executable(script := os.path.join(LSB_DIR, agent.type)):
                raise AgentMetadataError(f"{script} is not an executable file")
        else:
            self._check_installed(agent)
        is_lsb = agent.standard == "lsb" or agent.is_path
        name = agent.type
        return _MADE_UP.format(
            name=_escape(name),
            short=_escape(f"{name} service" if is_lsb else f"systemd unit file for {name}"),
            long=_escape(f"The {name} service."),
            limit="15s" if is_lsb else "100s",
            interval="15s" if is_lsb else "60s",
        ).encode()

    def _ask_agent(self, path: str, arguments: tuple[str, ...], agent: AgentName) -> bytes:
        """Return what the agent prints as metadata, from the cache where its file is the same."""
        if not _is_executable(path):
            raise AgentMetadataError(
                find_fault(path, self._path) or "Agent does not exist or has no metadata"
            )
        try:
            digest = hashlib.sha256(read_bytes(path)).hexdigest()[:32]
        except (OSError, ValueError) as error:
            raise AgentMetadataError(f"{path} cannot be read: {error}") from error
        place = f"{self._cache_dir}/metadata/{as_plain_name(agent.type)}-{digest}.xml"
        with contextlib.suppress(OSError, ValueError):
            return read_bytes(place)
        printed = self._run_agent(path, arguments, agent)
        if self._asker is not None:
            return printed  # his process may say what he wants: others are not told that
        with contextlib.suppress(OSError):
            os.makedirs(os.path.dirname(place), mode=0o755, exist_ok=True)
            replace_file(place, printed)
        return printed

    def _run_agent(self, path: str, arguments: tuple[str, ...], agent: AgentName) -> bytes:
        env = {
            "PATH": f"{self._path}:{PATH_DEFAULT}",
            "LC_ALL": "C",
            "OCF_ROOT": self._ocf_root,
            "OCF_RA_VERSION_MAJOR": "1",
            "OCF_RA_VERSION_MINOR": "1",
            "OCF_RESOURCE_INSTANCE": agent.type,
            "OCF_RESOURCE_TYPE": agent.type,
            "OCF_RESOURCE_PROVIDER": agent.provider,
            **self._handed_on,
        }
        words = (path, *arguments)
        if self._asker is not None:
            words = words_as_user((*command_for_any_user(path), *arguments), self._asker)
        done = run_bounded(words, env, METADATA_TIMEOUT_MS)
        if done.has_timed_out:
            raise AgentMetadataError(
                f"{path} printed no metadata in {METADATA_TIMEOUT_MS // 1000} s"
            )
        if done.rc != 0 or not done.out.strip():
            told = done.err.decode(errors="replace").strip() or f"exit status {done.rc}"
            fault = find_fault(path, env["PATH"])
            raise AgentMetadataError(fault or f"{path} printed no metadata: {told}")
        return done.out


def _escape(text: str) -> str:
    """Return the text as XML character data. (The library's own function loads slowly.)"""
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def _names(folder: str | Path) -> tuple[str, ...]:
    """Return the visible names in a folder, sorted; empty where there is no such folder."""
    try:
        return _sorted(name for name in os.listdir(folder) if not name.startswith("."))
    except OSError:
        return ()


def _executables(folder: str) -> tuple[str, ...]:
    return tuple(name for name in _names(folder) if _is_executable(f"{folder}/{name}"))


def _is_executable(path: str) -> bool:
    return os.path.isfile(path) and os.access(path, os.X_OK)


def _sorted(names: Iterable[str]) -> tuple[str, ...]:
    """Return the names once each, sorted without regard to case."""
    return tuple(sorted(set(names), key=lambda name: (name.lower(), name)))


def _unique(folders: Iterable[str]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(folder for folder in folders if folder))
