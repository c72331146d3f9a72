"""Keep what the clients of an existing database rely on, when `--from` takes it over.

PostgreSQL itself is asked for its settings, so includes and ALTER SYSTEM count, and so does the
command line of its last start. Sources: "postgres" and "Database File Layout" in its manual.
"""

import getopt
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from glob import escape
from posixpath import basename, dirname, join

from paceline.commands.service.builtin.postgresql.access import (
    check_without_tls,
    find_closed,
    read_rules,
)
from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.model.postgresql.own_settings import RESERVED, find_conflict
from paceline.model.postgresql.slots import OWN_PREFIX
from paceline.ports.host_calls import InspectHost, RunProgram

_LISTEN = "listen_addresses"
_FIRST_ADDRESS = "first address"
"""No setting, but the line of `postmaster.pid` that names where the running server listens."""
_SERVER_OPTIONS = "B:bC:c:D:d:EeFf:h:ijk:lN:OPp:r:S:sTt:W:"
_SETTINGS_OF_OPTIONS = {"-p": "port", "-h": _LISTEN, "-k": "unix_socket_directories", "-l": "ssl"}
_FOR_CLIENTS = ("unix_socket_", "ssl")
"""Other settings on a command line may be meant for one start only, as after a restore."""
_RULE_FILES = {"hba_file": "pg_hba.conf", "ident_file": "pg_ident.conf"}
"""The agent uses these names, in the folder of the configuration."""
_RELATIVE_INCLUDE = re.compile(r'^([^#\n]*[\s,]@|\s*include\w*\s+)"?[^/"\s]', re.MULTILINE)
_TLS_FILES = ("ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file")
_LIBRARIES = ("shared_preload_libraries", "session_preload_libraries")
_USUAL_SOCKETS = ("/run/postgresql", "/var/run/postgresql")
"""The agent makes this folder."""
_SLOT_LIMIT, _NO_LIMIT = "max_slot_wal_keep_size", "-1"


@dataclass(frozen=True, slots=True, kw_only=True)
class Existing:
    """An existing database: `settings` are those that its files alone would not keep.

    `copies` put its authentication rules where the agent looks for them. `closed` is the agent's
    parameter.
    """

    port: str = ""
    closed: str = ""
    settings: Mapping[str, str] = field(default_factory=dict)
    copies: tuple[RunProgram, ...] = ()


def read_last_start(job: Job, data_dir: str) -> dict[str, str]:
    """Return the settings that were given to the server at its last start, and where it listens."""
    node, paths = job.answers["from"], (f"{data_dir}/postmaster.opts", f"{data_dir}/postmaster.pid")
    found = job.hosts.inspect((node,), InspectHost(files=paths))[node].paths
    line, lock = (found[each].text if each in found else "" for each in paths)
    settings = _parse_command_line(line)
    if (port := "".join(lock.splitlines()[3:4])).isdecimal():
        settings["port"] = port
        if (first := "".join(lock.splitlines()[5:6])) not in ("*", "0.0.0.0", "::"):
            settings[_FIRST_ADDRESS] = first
    return settings


def _parse_command_line(line: str) -> dict[str, str]:
    """The server writes each argument in double quotes."""
    words = re.findall(r' "(.*?)"(?= "|$)', line)
    split = [y for x in words for y in (("-c", x[2:]) if x.startswith("--") else (x,))]
    try:
        options, _ = getopt.getopt(split, _SERVER_OPTIONS)
    except getopt.GetoptError:
        return {}
    if ("-b", "") in options:
        return {}  # pg_upgrade has started it, with a port and a socket that keep clients out.
    settings = {}
    for option, value in options:
        if option == "-c":
            name, _, given = value.partition("=")
            settings[name.lower().replace("-", "_")] = given
        elif option in _SETTINGS_OF_OPTIONS:
            settings[_SETTINGS_OF_OPTIONS[option]] = "on" if option == "-l" else value
    return settings


def read_existing(
    job: Job, bin_dir: str, data_dir: str, config_dir: str, given: Mapping[str, str]
) -> Existing:
    """Return what to keep, and report what cannot be kept. Raises InvalidRequestError.

    `given` is the result of `read_last_start`.
    """
    node, folder = job.answers["from"], config_dir or data_dir
    kept = {name: value for name, value in given.items() if name.startswith(_FOR_CLIENTS)}

    def read(name: str, *, from_files: bool = False) -> str:
        options = (f"--{x}={value}" for x, value in given.items() if x == name and not from_files)
        argv = (f"{bin_dir}/postgres", "-C", name, "-D", folder, *options)
        done = job.hosts.query(node, RunProgram(argv=argv, user="postgres"))
        if done.status:
            message = f"PostgreSQL on {node} cannot read its configuration in {folder}"
            said = "".join(f"\n  {line}" for line in done.err.splitlines()[-3:])
            advice = "  Correct it, or name the right directory with --config-dir."
            raise refusal("no-config", message + said, advice=advice)
        return done.out.strip()

    rules, has_tls = list(read_rules(job, escape(read("hba_file")))), read("ssl") == "on"
    if not has_tls:
        check_without_tls(job, rules)
    listen = read(_LISTEN)
    if given.get(_FIRST_ADDRESS) not in (None, *re.split(r'[\s,"]+', listen)):
        listen = given[_FIRST_ADDRESS]  # A change of the files still awaits a restart.
    if why := find_conflict({"wal_level": read("wal_level")}, is_synchronous=False):
        job.error("invalid-setting", f"{why} on {node}", "Change that, and restart the server.")
    tls_files = map(read, _TLS_FILES) if has_tls else ()
    libraries = _find_libraries(job, bin_dir, ",".join(map(read, _LIBRARIES)))
    sockets = (each.strip(' "').rstrip("/") for each in read("unix_socket_directories").split(","))
    folders = (each for each in sockets if each not in _USUAL_SOCKETS)
    _check_paths(job, data_dir, [*tls_files, *folders, *libraries])
    if _has_slots(job, data_dir) and read(_SLOT_LIMIT) == _NO_LIMIT:
        kept[_SLOT_LIMIT] = _NO_LIMIT  # The agent's default could end a consumer that lags.
    others = sorted(given.keys() - kept.keys() - RESERVED - {_FIRST_ADDRESS})
    if lost := [name for name in others if read(name) != read(name, from_files=True)]:
        job.error(
            "not-kept",
            f"PostgreSQL on {node} was last started with {', '.join(lost)} on its command line, "
            "which the cluster does not use",
            f"Put that into {folder}/postgresql.conf, or start the server once without it.",
        )
    _warn_of_environment(job, folder)
    copies = (_copy_rules(job, read(name), f"{folder}/{x}") for name, x in _RULE_FILES.items())
    return Existing(
        port=read("port"),
        closed=find_closed(job, listen, rules),
        settings=kept,
        copies=tuple(filter(None, copies)),
    )


def _find_libraries(job: Job, bin_dir: str, listed: str) -> list[str]:
    """Return the files of preloaded libraries, where the distributions have them on the source."""
    node, patterns = job.answers["from"], list[str]()
    for each in re.findall(r'[^\s,"]+', listed):
        name = escape(each.removeprefix("$libdir/").removesuffix(".so"))
        patterns += (join(dirname(bin_dir), x, f"{name}.so") for x in ("lib*", "lib*/pgsql"))
    return sorted(job.hosts.inspect((node,), InspectHost(paths=tuple(patterns)))[node].paths)


def _check_paths(job: Job, data_dir: str, named: list[str]) -> None:
    """Only the data directory reaches the standbys."""
    paths = [x for x in named if x.startswith("/") and not f"{x}/".startswith(f"{data_dir}/")]
    hosts = job.inspect(InspectHost(paths=tuple(map(escape, paths)))) if paths else {}
    for node, host in hosts.items():
        if missing := [each for each in paths if each not in host.paths]:
            message = f"{node} lacks {', '.join(missing)}, which the database needs to start"
            job.error(
                "path-missing",
                message,
                f"Install or make it there as it is on {job.answers['from']}.",
            )


def _has_slots(job: Job, data_dir: str) -> bool:
    node = job.answers["from"]
    slots = job.hosts.inspect((node,), InspectHost(paths=(f"{data_dir}/pg_replslot/*",)))[node]
    return any(not basename(each).startswith(OWN_PREFIX) for each in slots.paths)


def _copy_rules(job: Job, used: str, wanted: str) -> RunProgram | None:
    """Return the program that replaces an unused file of rules with the one that is used."""
    node = job.answers["from"]
    found = job.hosts.inspect((node,), InspectHost(files=(escape(used), wanted)))[node].paths
    if used == wanted or used not in found:
        return None
    if dirname(used) != dirname(wanted) and _RELATIVE_INCLUDE.search(found[used].text):
        message = f"{used} on {node} names other files by relative paths, and cannot be moved"
        job.error("no-config", message, "Use absolute paths in it, which every node must have.")
    if wanted in found and found[wanted].text == found[used].text:
        return None
    return RunProgram(argv=("cp", "--preserve", "--backup=numbered", "--", used, wanted))


def _warn_of_environment(job: Job, folder: str) -> None:
    node, path = job.answers["from"], f"{folder}/environment"
    found = job.hosts.inspect((node,), InspectHost(files=(path,)))[node].paths
    if path in found and (names := re.findall(r"(?m)^\s*(\w+)", found[path].text)):
        message = f"the cluster starts PostgreSQL without {', '.join(names)} from {path}"
        job.request.findings.warn("not-kept", message)
