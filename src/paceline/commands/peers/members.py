"""This node's corosync.conf, or the file that stands for it: the only reader, and its words.

Each failure has one wording everywhere: the file, the reason, the next command.
"""

from collections.abc import Sequence

from paceline.commands.request.contract import Ports
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf, read_nodes
from paceline.model.errors import InvalidRequestError, refusal

NO_CLUSTER = "no-cluster"
"""The code of the report that there is no corosync.conf."""


def read_conf_text(ports: Ports) -> str:
    """Return corosync.conf as it stands there. Raises InvalidRequestError with the reason."""
    path = ports.corosync_conf_path
    try:
        return ports.files.read(path)
    except FileNotFoundError as problem:
        raise refusal(
            NO_CLUSTER,
            f"Unable to read Corosync configuration '{path}': No such file or directory",
            advice="  this node is not in a cluster; to create one:  paceline init NODE NODE",
        ) from problem
    except OSError as problem:
        raise refusal(
            "conf-unreadable",
            f"Unable to read Corosync configuration '{path}': {problem.strerror or problem}",
            advice=f"  check the file:  ls -l {path}",
        ) from problem
    except ValueError as problem:
        raise _broken(path, problem) from problem


def read_conf(ports: Ports) -> Section:
    """Return what corosync.conf says. Raises InvalidRequestError with the reason."""
    try:
        return parse_corosync_conf(read_conf_text(ports))
    except ValueError as problem:
        raise _broken(ports.corosync_conf_path, problem) from problem


def read_cluster_conf(ports: Ports) -> Section:
    """Return what corosync.conf says, where it names nodes. Raises InvalidRequestError."""
    conf = read_conf(ports)
    if not read_nodes(conf):
        raise refusal(
            "no-nodes",
            f"Corosync configuration '{ports.corosync_conf_path}' has no nodelist",
            advice="  add one (man 5 corosync.conf), or run on a node that has the correct file:  "
            "pcs cluster sync",
        )
    return conf


def cluster_names(ports: Ports) -> tuple[str, ...]:
    """Return the names of the cluster's nodes, at least one. Raises InvalidRequestError."""
    return tuple(node.name for node in read_nodes(read_cluster_conf(ports)))


def _broken(path: str, problem: ValueError) -> InvalidRequestError:
    return refusal(
        "conf-broken",
        f"Unable to parse Corosync configuration '{path}': {problem}",
        advice="  fix the file, or run on a node that has the correct file:  pcs cluster sync",
    )


def awaited_nodes(ports: Ports) -> list[str]:
    """Return the absent nodes that may have a newer configuration than the daemons here."""
    awaited = ports.daemon.state("status").status.get("awaited", ())
    return [str(node) for node in awaited] if isinstance(awaited, Sequence) else []
