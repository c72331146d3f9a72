"""Have a web server test its configuration, with the arguments of its unit, and read the files."""

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from glob import escape
from ipaddress import ip_interface
from posixpath import dirname

from msgspec.structs import replace

from paceline.commands.service.builtin.web import servers
from paceline.commands.service.builtin.web.servers import Layout
from paceline.commands.service.builtin.web.status_page import STATUS_FILE
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.recipe import Job
from paceline.commands.service.setups import (
    PATHS_MAX,
    find_missing,
    mount_points,
)
from paceline.commands.service.unit_settings import read_pulled_in, read_variables
from paceline.model.host.unit_settings import UnitSettings
from paceline.model.secrecy.masking import masked_output
from paceline.ports.host_calls import HostChanged, InspectHost, PathKind, RunProgram
from paceline.services.server_faults import find_server_faults
from paceline.services.server_text import read_included, read_key_pairs, without_comments

INVALID = "invalid-server-config"
INCLUDE_DEPTH_MAX = 10
KEYS_MAX = 10
"""Each costs two programs at every examination."""
_GENERATED = ("/etc/pki/tls/certs/localhost.crt", "/etc/pki/tls/private/localhost.key")
"""RHEL's httpd-init.service makes these before the first start, if both are missing."""


@dataclass(frozen=True, slots=True, kw_only=True, repr=False)
class ServerFiles:
    """A server's configuration on one node. `texts` are by path, without Paceline's own file."""

    texts: Mapping[str, str]
    unit: UnitSettings
    command: RunProgram
    """The program with the options that select this configuration."""
    is_partial: bool

    @property
    def text(self) -> str:
        """All files, without comments."""
        return without_comments("\n".join(self.texts.values()))


def read_files(
    job: Job, layout: Layout, node: str, program: str, unit: UnitSettings
) -> ServerFiles:
    """Return the configuration, and record an error if it is invalid."""
    variables = read_variables(job, node, unit)
    # The options of a wrapper, such as `sh -c`, are not the server's.
    is_direct = unit.program.rpartition("/")[2] in (
        *layout.programs,
        *layout.processes,
        "apachectl",
    )
    options = servers.read_options(layout, unit.arguments(variables) if is_direct else ())
    words = (word for option in options for word in option)
    command = RunProgram(argv=(program, *words), variables=tuple(variables.items()))
    done = _run(job, node, command, *layout.test)
    mains = [value for name, value in options if name[1] == layout.options[0]]
    if included := read_included(done.out):
        texts = _read(job, node, map(escape, included))
    elif layout.server == "nginx":
        texts = _follow_includes(job, node, mains[-1])
    elif layout.server == "haproxy":
        texts = _read(
            job, node, (x for each in map(escape, mains) for x in (each, f"{each}/*.cfg"))
        )
    else:
        texts = _read(job, node, layout.files)
    is_partial = bool(done.status) and layout.server == "apache"
    files = ServerFiles(texts=texts, unit=unit, command=command, is_partial=is_partial)
    if done.status and not _is_excused(job, done):
        _report(job, layout.server, node, done, files)
    return files


def check_apache_files(job: Job, node: str, files: ServerFiles) -> None:
    """Record a missing key or certificate. Apache does not look for them while it names files."""
    done = _run(job, node, files.command, "-t")
    if not done.status:
        return
    is_before_first_start = (
        any(each in done.err for each in _GENERATED)
        and find_missing(job, node, _GENERATED) == list(_GENERATED)
        and any(each.get("Type") == "oneshot" for each in read_pulled_in(job, node, files.unit))
    )
    if is_before_first_start:
        # The test has ended there, and a cold standby may stay in this state for years.
        named = (path for pair in read_key_pairs(files.text) for path in pair)
        for path in find_missing(job, node, (each for each in named if each not in _GENERATED)):
            message = f"{path}, which apache needs, is missing on {node}"
            job.error("path-missing", message, "Copy it from the node that serves the clients.")
    elif not _is_excused(job, done):
        _report(job, "apache", node, done, files)


def check_keys_and_addresses(job: Job, node: str, files: ServerFiles) -> None:
    """Record what the server's own test does not notice."""
    for fault in find_server_faults(
        files.text,
        node,
        lambda argv: job.query(node, *argv).out,
        virtual_ips=[*virtual_ips(job)],
        keys_max=KEYS_MAX,
    ):
        job.error(fault.code, fault.text, f"{fault.advice}.")


def virtual_ips(job: Job) -> Iterator[str]:
    """Yield the addresses that the cluster moves."""
    for each in configured_primitives(job):
        with suppress(ValueError):
            yield str(ip_interface(parameter_of(each, "ip") or parameter_of(each, "ipv6addr")).ip)


def _run(job: Job, node: str, command: RunProgram, *first: str) -> HostChanged:
    program, *options = command.argv
    return job.hosts.query(node, replace(command, argv=(program, *first, *options)))


def _is_excused(job: Job, done: HostChanged) -> bool:
    """A standby has neither the service's disk nor the virtual IP, which nginx tries to bind."""
    return any(each in done.err for each in ("Cannot assign requested address", *mount_points(job)))


def _report(job: Job, server: str, node: str, done: HostChanged, files: ServerFiles) -> None:
    lines = [each for each in (done.err or done.out).splitlines() if "AH00558" not in each]
    said = masked_output("".join(f"\n  {line}" for line in lines[-5:]), files.text)
    message = f"the configuration of {server} on {node} is invalid:{said}"
    job.error(INVALID, message, "Correct it there.")


def _read(job: Job, node: str, patterns: Iterable[str]) -> dict[str, str]:
    wanted = tuple(each for each in dict.fromkeys(patterns) if each.startswith("/"))[:PATHS_MAX]
    paths = job.hosts.inspect((node,), InspectHost(files=wanted))[node].paths
    return {
        path: state.text
        for path, state in paths.items()
        if state.kind is PathKind.FILE and not path.endswith(STATUS_FILE)
    }


def _follow_includes(job: Job, node: str, main: str) -> dict[str, str]:
    """Read the files of an nginx whose test has failed: it then names none."""
    texts, patterns = dict[str, str](), [escape(main)]
    for _ in range(INCLUDE_DEPTH_MAX):
        new = {path: x for path, x in _read(job, node, patterns).items() if path not in texts}
        texts |= new
        text = without_comments("\n".join(new.values()))
        if not (patterns := servers.read_include_patterns(text, dirname(main))):
            break
    return texts
