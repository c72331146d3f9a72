"""Check that SELinux lets PostgreSQL use its directory and its port, before it starts on a node.

Source: the module `postgresql` of the targeted policy, and postgresql_selinux(8).
"""

import re
import shlex
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath

from paceline.commands.service.builtin.postgresql.survey import Survey
from paceline.commands.service.recipe import Job
from paceline.model.host.packages import install_advice
from paceline.ports.host_calls import HostInspected, InspectHost

_ENFORCE = "/sys/fs/selinux/enforce"
_PROGRAM_TYPE, _DATA_TYPE, _PORT_TYPE = "postgresql_exec_t", "postgresql_db_t", "postgresql_port_t"
_USUAL_PORT = 5432
_SEMANAGE_PACKAGE = "policycoreutils-python-utils"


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
        for problem, commands in (*_check_data(job, node, host, data_dir), *_check_port(job, node)):
            lacks_tool = "semanage" not in host.programs and "semanage" in "".join(commands)
            first = (install_advice(host, (_SEMANAGE_PACKAGE,)),) if lacks_tool else ()
            advice = "\n    ".join((f"Run on {node}:", *first, *commands))
            if host.paths[_ENFORCE].text.strip() == "1":
                job.error(
                    "selinux-label", f"SELinux on {node} would stop PostgreSQL: {problem}", advice
                )
            else:
                message = f"SELinux on {node} would stop PostgreSQL in enforcing mode: {problem}"
                job.request.findings.warn("selinux-label", f"{message}\n  {advice}")


def _check_data(
    job: Job, node: str, host: HostInspected, data_dir: PurePosixPath
) -> Iterator[tuple[str, list[str]]]:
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
        yield problem, [*commands, f"restorecon -R {parent}"]
        return


def _check_port(job: Job, node: str) -> Iterator[tuple[str, list[str]]]:
    """`semanage` takes seconds, so it is not asked about the port that every policy allows."""
    if (port := int(job.answers["port"])) == _USUAL_PORT:
        return
    ranges = [
        (label, int(low), int(high or low))
        for label, ports in re.findall(
            r"(?m)^(\w+) +tcp +(.*)", job.query(node, "semanage", "port", "--list").out
        )
        for low, high in re.findall(r"(\d+)(?:-(\d+))?", ports)
    ]
    if not any(label == _PORT_TYPE and low <= port <= high for label, low, high in ranges):
        action = "-m" if any(low == high == port for _, low, high in ranges) else "-a"
        command = f"semanage port {action} -t {_PORT_TYPE} -p tcp {port}"
        yield f"port {port} does not have the label {_PORT_TYPE}", [command]


def _label(job: Job, node: str, path: str) -> str:
    return _type_in(job.query(node, "stat", "--dereference", "--format=%C", path).out)


def _type_in(context: str) -> str:
    """Return the type in `user:role:type:level`; "" for anything else."""
    fields = context.strip().split(":")
    return fields[2] if len(fields) > 2 else ""
