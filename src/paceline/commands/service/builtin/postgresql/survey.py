"""Find PostgreSQL on the nodes, and refuse to touch data that the user has not named."""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from functools import partial
from posixpath import dirname

from paceline.commands.service.builtin.postgresql.existing import (
    Existing,
    read_existing,
    read_last_start,
)
from paceline.commands.service.builtin.postgresql.other_servers import check_other_servers
from paceline.commands.service.recipe import Job, OwnFile, report_missing
from paceline.model.postgresql.attributes import ELECTION_FILE, VERSION_MIN
from paceline.ports.host_calls import HostChange, HostInspected, InspectHost, RunProgram

_BIN_DIRS = (
    "/usr/lib/postgresql/*/bin",
    "/usr/pgsql-*/bin",
    "/usr/lib/postgresql*/bin",
    "/usr/bin",
)
_DATA_DIRS = ("/var/lib/postgresql/*/*", "/var/lib/pgsql/data", "/var/lib/pgsql/*/*")
_KEPT_ASIDE = re.compile(r".*\.(incoming|unarchived|(diverged|replaced)-\w+)")
_PLAIN_PATH = re.compile(r"(/[\w.+-]+)+", re.ASCII)
_DEBIAN_CONFIGS = "/etc/postgresql/*/*"


@dataclass(frozen=True, slots=True, kw_only=True)
class Survey:
    """Where the database goes, and what is in its way.

    `config_dir` is set if an existing database has its configuration outside the data directory.
    `occupied` are the standbys whose data is replaced. `units` and `files` keep the system from
    starting a server on the same port or directory. `settings` are kept from an existing database.
    `port_changes` let Debian's `psql` and other clients find it on every node. `closed` is the
    agent's parameter. `check_node` reports the databases that a new node of the service would stop.
    """

    bin_dir: str
    data_dir: str
    config_dir: str
    occupied: tuple[str, ...]
    units: tuple[str, ...]
    files: tuple[OwnFile, ...]
    changes: tuple[tuple[str, HostChange], ...]
    port: str
    closed: str
    check_node: Callable[[str], None]
    settings: Mapping[str, str]
    port_changes: tuple[tuple[str, HostChange], ...]


def survey(job: Job) -> Survey:
    """Inspect all nodes. Raises InvalidRequestError with every reason to refuse.

    The data of a configured service is not looked at: the agent rebuilds a node that lacks it.
    """
    source = "" if job.is_configured else job.answers["from"]
    for name in ("bin-dir", "data-dir", "config-dir"):
        if job.answers[name] and not _PLAIN_PATH.fullmatch(job.answers[name].rstrip("/")):
            job.error("bad-path", f"--{name} may contain only letters, digits and / . _ + -")
    if not job.answers["from"] and (job.answers["config-dir"] or job.answers["replace-data"]):
        job.error("needs-from", "--config-dir and --replace-data apply only together with --from")
    if job.answers["locale"]:
        _check_locale(job, job.answers["locale"])
    job.request.findings.stop_if_errors()
    data_dir, version = _find_existing(job, source) if source else ("", "")
    bin_dir, version, family = _find_programs(job, version)
    home = "/var/lib/postgresql" if family == "debian" else "/var/lib/pgsql"
    data_dir = data_dir or job.answers["data-dir"].rstrip("/") or f"{home}/{version}/{job.name}"
    election = f"{data_dir}/{ELECTION_FILE}"
    wanted = InspectHost(
        paths=(data_dir, dirname(data_dir), f"{data_dir}/postgresql.conf", election),
        files=(f"{_DEBIAN_CONFIGS}/postgresql.conf", f"{_DEBIAN_CONFIGS}/start.conf"),
    )
    hosts = job.inspect(wanted)
    occupied = tuple(node for node, host in hosts.items() if _check_data(job, node, host, data_dir))
    config_dir, existing = "", Existing()
    if source:
        given = read_last_start(job, data_dir)
        config_dir = _find_config(job, hosts[source], data_dir, given.get("config_file", ""))
        job.request.findings.stop_if_errors()
        existing = read_existing(job, bin_dir, data_dir, config_dir, given)
    job.request.findings.stop_if_errors()
    port = job.answers["port"] if job.request.has("port") or not source else existing.port
    rivals = {node: _find_rivals(host, data_dir, port) for node, host in hosts.items()}
    instances = sorted({"-".join(one.split("/")[-2:]) for each in rivals.values() for one in each})
    units = [f"postgresql@{instance}" for instance in instances]
    files = [
        OwnFile(node, f"{folder}/start.conf", "manual\n", outdated="auto\n")
        for node, folders in rivals.items()
        for folder in folders
        if _is_started_at_boot(hosts[node], folder)
    ]
    changes: list[tuple[str, HostChange]] = []
    if source and election in hosts[source].paths:
        # An earlier service left it, and the agent would wait for the votes of that one's nodes.
        changes.append((source, RunProgram(argv=("rm", "-f", election), user="postgres")))
    changes += ((source, each) for each in existing.copies)
    if family != "debian":
        units = ["postgresql", f"postgresql-{version}"]
    check_node = partial(_check_node, job, hosts, data_dir, units)
    for node in () if job.is_configured else job.nodes:
        check_node(node)
    return Survey(
        bin_dir=bin_dir,
        data_dir=data_dir,
        config_dir=config_dir,
        occupied=occupied,
        units=tuple(units),
        files=tuple(files),
        changes=tuple(changes),
        port=port,
        closed=existing.closed,
        check_node=check_node,
        settings=existing.settings,
        port_changes=tuple(_port_changes(hosts, data_dir, port)) if source else (),
    )


def _check_node(
    job: Job, hosts: Mapping[str, HostInspected], data_dir: str, units: list[str], node: str
) -> None:
    """Check the servers of those `units` that have another directory than the service."""
    folders = {
        x: f"/var/lib/pgsql{x.removeprefix('postgresql').replace('-', '/')}/data"
        for x in units
        if "@" not in x
    }
    at_boot = []
    for folder, settings in _debian_instances(hosts[node]).items():
        unit = f"postgresql@{'-'.join(folder.split('/')[-2:])}"
        folders[unit] = settings.get("data_directory", data_dir)
        at_boot += [unit] * _is_started_at_boot(hosts[node], folder)
    if others := {x: folder for x, folder in folders.items() if x in units and folder != data_dir}:
        check_other_servers(job, node, others, at_boot)


def _check_locale(job: Job, locale: str) -> None:
    """A standby without the database's locale does not start."""
    if job.answers["from"]:
        job.error("bad-locale", "--locale applies only to a new database, and not with --from")
        return
    if not re.fullmatch(r"[\w.@-]+", locale, re.ASCII):
        job.error("bad-locale", f"--locale: '{locale}' is not a name such as en_US.UTF-8")
        return
    # The C library lists en_US.UTF-8 as en_US.utf8.
    listed = re.sub(r"\.[^@]+", lambda found: re.sub("[-_]", "", found[0]).lower(), locale)
    for node in job.nodes:
        installed = job.hosts.query(node, RunProgram(argv=("locale", "-a"))).out.split()
        if locale not in installed and listed not in installed:
            advice = "Install it there, or choose one that 'locale -a' lists on every node."
            job.error("not-installed", f"the locale {locale} is not installed on {node}", advice)


def _find_existing(job: Job, node: str) -> tuple[str, str]:
    """Return the data directory and the version of the database on `node`."""
    given = job.answers["data-dir"].rstrip("/")
    patterns = tuple(f"{folder}/PG_VERSION" for folder in ((given,) if given else _DATA_DIRS))
    paths = job.hosts.inspect([node], InspectHost(files=patterns))[node].paths
    found = {dirname(path): state.text.strip() for path, state in sorted(paths.items())}
    folders = [folder for folder in found if given or not _KEPT_ASIDE.fullmatch(folder)]
    if len(folders) != 1:
        what = f"several databases: {', '.join(folders)}" if folders else "no database"
        where = f" in {given}" if given else ""
        job.error("no-database", f"{node} has {what}{where}", "Name its directory with --data-dir.")
        job.request.findings.stop_if_errors()
    return folders[0], found[folders[0]]


def _find_programs(job: Job, version: str) -> tuple[str, str, str]:
    """Return the programs' directory, which all nodes must have, their version, and the family."""
    given = job.answers["bin-dir"].rstrip("/")
    patterns = tuple(f"{folder}/initdb" for folder in ((given,) if given else _BIN_DIRS))
    hosts = job.inspect(InspectHost(paths=patterns, programs=("openssl",)))
    installed = [node for node, host in hosts.items() if host.paths]
    first = job.answers["from"] if version else next(iter(installed), job.nodes[0])
    versions = {}
    for path in sorted(hosts[first].paths):
        printed = job.hosts.query(first, RunProgram(argv=(path, "--version"), user="postgres")).out
        if (found := re.search(r"\) (\d+)", printed)) and version in ("", found[1]):
            versions[dirname(path)] = found[1]
    bin_dir = max(versions, key=lambda folder: int(versions[folder]), default="")
    version = versions.get(bin_dir, version)
    if bin_dir and int(version) < VERSION_MIN:
        job.error("too-old", f"{first} has PostgreSQL {version}; {VERSION_MIN} or later is needed")
    for node, host in hosts.items():
        has_any = node in installed and node != first
        if not (f"{bin_dir}/initdb" in host.paths if bin_dir else has_any):
            what = " ".join(filter(None, ("PostgreSQL", version, given and f"in {given}")))
            package = f"postgresql-{version}" if version else "postgresql"
            server = "postgresql-server"
            report_missing(job, node, host, what, debian=package, redhat=server, suse=server)
        # Debian's package depends on it. The agent makes the key for TLS with it.
        if host.family != "debian" and "openssl" not in host.programs and not job.is_configured:
            report_missing(job, node, host, "openssl", "openssl")
    job.request.findings.stop_if_errors()
    return bin_dir, version, hosts[first].family


def _check_data(job: Job, node: str, host: HostInspected, data_dir: str) -> bool:
    """Report what is wrong with a node's data directory; say whether its data is replaced."""
    state, parent = host.paths.get(data_dir), host.paths.get(dirname(data_dir))
    source = job.answers["from"]
    if (parent is not None and parent.owner != "postgres") or (state and state.is_mount_point):
        job.error(
            "bad-data-dir",
            f"{node}: the user postgres cannot rename {data_dir}, which a base backup requires",
            "Choose a --data-dir that is not a mount point, in a directory that postgres owns.",
        )
    if job.is_configured or node == source or state is None or state.is_empty:
        return False
    if not source:
        advice = f"To replicate that database, add --from {node}. Or choose another --data-dir."
        job.error("has-data", f"{data_dir} on {node} is not empty", advice)
    elif not job.answers["replace-data"]:
        advice = f"To move it aside and copy the database from {source}, add --replace-data."
        job.error("has-data", f"{data_dir} on {node} is not empty", advice)
    return True


def _debian_instances(host: HostInspected) -> Mapping[str, dict[str, str]]:
    """Return the port and data directory of each of Debian's instances, by its directory."""
    setting = re.compile(r"^\s*(port|data_directory)\s*=?\s*'?([^'\s#]+)", re.MULTILINE)
    return {
        dirname(path): {"port": "5432", **dict(setting.findall(state.text))}
        for path, state in sorted(host.paths.items())
        if path.startswith("/etc/postgresql/") and path.endswith("/postgresql.conf")
    }


def _find_rivals(host: HostInspected, data_dir: str, port: str) -> list[str]:
    return [
        folder
        for folder, settings in _debian_instances(host).items()
        if settings["port"] == port or settings.get("data_directory") == data_dir
    ]


def _port_changes(
    hosts: Mapping[str, HostInspected], data_dir: str, port: str
) -> Iterator[tuple[str, HostChange]]:
    """Debian's pg_wrapper(1) takes the port from the instance in /etc/postgresql."""
    for node, host in hosts.items():
        for folder, settings in _debian_instances(host).items():
            if settings.get("data_directory") == data_dir and settings["port"] != port:
                instance = folder.split("/")[-2:]
                yield node, RunProgram(argv=("pg_conftool", *instance, "set", "port", port))


def _is_started_at_boot(host: HostInspected, folder: str) -> bool:
    state = host.paths.get(f"{folder}/start.conf")
    return state is None or bool(re.search(r"^\s*auto\b", state.text, re.MULTILINE))


def _find_config(job: Job, host: HostInspected, data_dir: str, last_used: str) -> str:
    instances = _debian_instances(host)
    if not job.answers["config-dir"] and dirname(last_used) in instances:
        return dirname(last_used)  # A file in the data directory may be left from a restore.
    if job.answers["config-dir"] or f"{data_dir}/postgresql.conf" in host.paths:
        return job.answers["config-dir"].rstrip("/")
    for folder, settings in instances.items():
        if settings.get("data_directory") == data_dir:
            return folder
    message = f"cannot find the postgresql.conf of {data_dir} on {job.answers['from']}"
    job.error("no-config", message, "Name its directory with --config-dir.")
    return ""
