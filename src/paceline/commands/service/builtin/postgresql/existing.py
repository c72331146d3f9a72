"""Keep what the clients of an existing database rely on, when `--from` takes it over.

PostgreSQL itself is asked for its settings, so includes and ALTER SYSTEM count, and so does the
command line of its last start. Sources: "postgres" and "Database File Layout" in its manual.
"""

import getopt
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from glob import escape
from posixpath import basename, dirname

from paceline.commands.service.recipe import Job
from paceline.model.errors import refusal
from paceline.model.postgresql.own_settings import RESERVED
from paceline.model.postgresql.slots import OWN_PREFIX
from paceline.ports.host_calls import InspectHost, RunProgram

_SERVER_OPTIONS = "B:bC:c:D:d:EeFf:h:ijk:lN:OPp:r:S:sTt:W:"
_SETTINGS_OF_OPTIONS = {"-p": "port", "-k": "unix_socket_directories", "-l": "ssl"}
_FOR_CLIENTS = ("unix_socket_", "ssl")
"""Other settings on a command line may be meant for one start only, as after a restore."""
_RULE_FILES = {"hba_file": "pg_hba.conf", "ident_file": "pg_ident.conf"}
"""The agent uses these names, in the folder of the configuration."""
_RELATIVE_INCLUDE = re.compile(r'^([^#\n]*[\s,]@|\s*include\w*\s+)"?[^/"\s]', re.MULTILINE)
_TLS_FILES = ("ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file")
_USUAL_SOCKETS = ("/run/postgresql", "/var/run/postgresql")
"""The agent makes this folder."""
_SLOT_LIMIT, _NO_LIMIT = "max_slot_wal_keep_size", "-1"


@dataclass(frozen=True, slots=True, kw_only=True)
class Existing:
    """An existing database: `settings` are those that its files alone would not keep.

    `copies` put its authentication rules where the agent looks for them.
    """

    port: str = ""
    settings: Mapping[str, str] = field(default_factory=dict)
    copies: tuple[RunProgram, ...] = ()


def read_last_start(job: Job, data_dir: str) -> dict[str, str]:
    """Return the settings that were given to the server at its last start, and its present port."""
    node, paths = job.answers["from"], (f"{data_dir}/postmaster.opts", f"{data_dir}/postmaster.pid")
    found = job.hosts.inspect((node,), InspectHost(files=paths))[node].paths
    line, lock = (found[each].text if each in found else "" for each in paths)
    settings = _parse_command_line(line)
    if (port := "".join(lock.splitlines()[3:4])).isdecimal():
        settings["port"] = port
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
            settings[_SETTINGS_OF_OPTIONS[option]] = value or "on"
    return settings


def read_existing(
    job: Job, bin_dir: str, data_dir: str, config_dir: str, given: Mapping[str, str]
) -> Existing:
    """Return what to keep, and report what cannot be kept. Raises InvalidRequestError.

    `given` is the result of `read_last_start`.
    """
    node, folder = job.answers["from"], config_dir or data_dir
    kept = {name: value for name, value in given.items() if name.startswith(_FOR_CLIENTS)}

    def read(name: str) -> str:
        options = (f"--{x}={value}" for x, value in given.items() if x == name)
        argv = (f"{bin_dir}/postgres", "-C", name, "-D", folder, *options)
        done = job.hosts.query(node, RunProgram(argv=argv, user="postgres"))
        if done.status:
            message = f"PostgreSQL on {node} cannot read its configuration in {folder}"
            said = "".join(f"\n  {line}" for line in done.err.splitlines()[-3:])
            advice = "  Correct it, or name the right directory with --config-dir."
            raise refusal("no-config", message + said, advice=advice)
        return done.out.strip()

    tls_files = map(read, _TLS_FILES) if read("ssl") == "on" else ()
    sockets = (each.strip(' "').rstrip("/") for each in read("unix_socket_directories").split(","))
    _check_paths(job, data_dir, [*tls_files, *(x for x in sockets if x not in _USUAL_SOCKETS)])
    if _has_slots(job, data_dir) and read(_SLOT_LIMIT) == _NO_LIMIT:
        kept[_SLOT_LIMIT] = _NO_LIMIT  # The agent's default could end a consumer that lags.
    for message in _find_losses(job, folder, sorted(given.keys() - kept.keys() - RESERVED)):
        job.request.findings.warn("not-kept", message)
    copies = (_copy_rules(job, read(name), f"{folder}/{x}") for name, x in _RULE_FILES.items())
    return Existing(port=read("port"), settings=kept, copies=tuple(filter(None, copies)))


def _check_paths(job: Job, data_dir: str, named: list[str]) -> None:
    """Only the data directory reaches the standbys."""
    paths = [x for x in named if x.startswith("/") and not f"{x}/".startswith(f"{data_dir}/")]
    hosts = job.inspect(InspectHost(paths=tuple(map(escape, paths)))) if paths else {}
    for node, host in hosts.items():
        if missing := [each for each in paths if each not in host.paths]:
            message = f"{node} lacks {', '.join(missing)}, which the database needs to start"
            job.error("path-missing", message, f"Make it there as it is on {job.answers['from']}.")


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


def _find_losses(job: Job, folder: str, options: list[str]) -> Iterator[str]:
    node, path = job.answers["from"], f"{folder}/environment"
    if options:
        yield (
            f"PostgreSQL on {node} was last started with {', '.join(options)} on its command line, "
            f"which the cluster does not use. To set that: paceline service set {job.name} ..."
        )
    found = job.hosts.inspect((node,), InspectHost(files=(path,)))[node].paths
    if path in found and (names := re.findall(r"(?m)^\s*(\w+)", found[path].text)):
        yield f"the cluster starts PostgreSQL without {', '.join(names)} from {path}"
