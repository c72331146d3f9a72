"""Check that SELinux lets PostgreSQL use its directory and its port, before it starts on a node.

Source: the module `postgresql` of the targeted policy, and postgresql_selinux(8).
"""

import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath
from typing import NamedTuple

from paceline.commands.service.builtin.postgresql.survey import Survey
from paceline.commands.service.recipe import Job, Option, OptionType
from paceline.model.host.packages import install_advice
from paceline.ports.host_calls import HostInspected, InspectHost, RunProgram

WRONG_LABEL = "selinux-label"
"""It is a guess: a local policy can allow other labels."""
OWN_POLICY = Option(
    name="own-selinux-policy",
    label="Own SELinux policy",
    is_advanced=True,
    help="Go on although the data directory or the port lacks PostgreSQL's usual SELinux label",
    type=OptionType.FLAG,
    is_saved=False,
)
_ENFORCE = "/sys/fs/selinux/enforce"
_PROGRAM_TYPE, _DATA_TYPE, _PORT_TYPE = "postgresql_exec_t", "postgresql_db_t", "postgresql_port_t"
_USUAL_PORT = 5432
_SEMANAGE_PACKAGE = "policycoreutils-python-utils"
_SEMANAGE_MS_MAX = 10_000
"""The examination of all the node's services waits for it."""


class _Finding(NamedTuple):
    problem: str
    commands: Sequence[str]
    is_seen: bool = True
    """False if the label could not be read."""


def check_selinux(job: Job, found: Survey, nodes: Sequence[str]) -> None:
    """Record the labels that would stop the server: errors if SELinux enforces, else warnings."""
    data_dir = PurePosixPath(found.data_dir)
    folders = tuple(map(str, (data_dir, *data_dir.parents)))
    wanted = InspectHost(files=(_ENFORCE,), paths=folders, programs=("semanage",))
    for node, host in job.hosts.inspect(nodes, wanted).items():
        if _ENFORCE not in host.paths:
            continue
        # Programs with another label, such as the PostgreSQL project's, are not confined.
        if _label(job, node, f"{found.bin_dir}/postgres") != _PROGRAM_TYPE:
            continue
        for finding in (*_check_data(job, node, host, data_dir), *_check_port(job, node)):
            _report(job, node, host, finding)


def _report(job: Job, node: str, host: HostInspected, finding: _Finding) -> None:
    lacks_tool = "semanage" not in host.programs and "semanage" in "".join(finding.commands)
    first = (install_advice(host, (_SEMANAGE_PACKAGE,)),) if lacks_tool else ()
    advice = "\n    ".join((f"  Run on {node}:", *first, *finding.commands))
    is_enforcing = host.paths[_ENFORCE].text.strip() == "1"
    verb, when = "would" if finding.is_seen else "may", "" if is_enforcing else " in enforcing mode"
    message = f"SELinux on {node} {verb} stop PostgreSQL{when}: {finding.problem}"
    if not (is_enforcing and finding.is_seen) or job.answers[OWN_POLICY.name]:
        job.request.findings.warn(WRONG_LABEL, f"{message}\n{advice}")
    elif job.is_configured:
        job.request.findings.error(WRONG_LABEL, message, is_forceable=True, advice=advice)
    else:
        advice += f"\n  If your own policy allows this, add --{OWN_POLICY.name}."
        job.request.findings.error(WRONG_LABEL, message, advice=advice)


def _check_data(
    job: Job, node: str, host: HostInspected, data_dir: PurePosixPath
) -> Iterator[_Finding]:
    """A base backup is made beside the data directory, so the parent's label matters too.

    A directory that does not exist yet inherits the label of the nearest one that does.
    """
    parent = str(data_dir.parent)
    nearest = next((str(each) for each in data_dir.parents if str(each) in host.paths), "/")
    for folder in (each for each in (nearest, str(data_dir)) if each in host.paths):
        if (label := _label(job, node, folder)) in ("", _DATA_TYPE):
            continue
        commands = [] if nearest == parent else [f"install -d -o postgres -g postgres {parent}"]
        if _type_in(job.query(node, "matchpathcon", "-n", parent).out) != _DATA_TYPE:
            pattern = shlex.quote(re.sub(r"[.+]", r"\\\g<0>", parent) + "(/.*)?")
            commands.append(f"semanage fcontext -a -t {_DATA_TYPE} {pattern}")
        problem = f"{data_dir} needs the label {_DATA_TYPE}, but {folder} has {label}"
        yield _Finding(problem, [*commands, f"restorecon -R {parent}"])
        return


def _check_port(job: Job, node: str) -> Iterator[_Finding]:
    """`semanage` takes seconds, so it is not asked about the port that every policy allows."""
    if (port := int(job.answers["port"])) == _USUAL_PORT:
        return
    listing = RunProgram(argv=("semanage", "port", "--list"), timeout_ms=_SEMANAGE_MS_MAX)
    listed = job.hosts.query(node, listing)
    ranges = [
        (label, int(low), int(high or low))
        for label, ports in re.findall(r"(?m)^(\w+) +tcp +(.*)", listed.out)
        for low, high in re.findall(r"(\d+)(?:-(\d+))?", ports)
    ]
    if not any(label == _PORT_TYPE and low <= port <= high for label, low, high in ranges):
        action = "-m" if any(low == high == port for _, low, high in ranges) else "-a"
        command = f"semanage port {action} -t {_PORT_TYPE} -p tcp {port}"
        if ranges and not listed.status:
            yield _Finding(f"port {port} does not have the label {_PORT_TYPE}", [command])
        else:
            problem = f"port {port} needs the label {_PORT_TYPE}, and semanage listed no labels"
            yield _Finding(problem, [command], is_seen=False)


def _label(job: Job, node: str, path: str) -> str:
    return _type_in(job.query(node, "stat", "--dereference", "--format=%C", path).out)


def _type_in(context: str) -> str:
    """Return the type in `user:role:type:level`; "" for anything else."""
    fields = context.strip().split(":")
    return fields[2] if len(fields) > 2 else ""
