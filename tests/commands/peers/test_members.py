"""Whoever needs corosync.conf and finds none that is right says so in the same words."""

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster

from paceline.ports.node_calls import FileName

NO_NODES = b"totem {\n    version: 2\n}\n"
FAILURES = {
    "missing": (
        None,
        "Error: Unable to read Corosync configuration '/etc/corosync/corosync.conf': No such file "
        "or directory\n"
        "  this node is not in a cluster; to create one:  paceline init NODE NODE\n",
    ),
    "broken": (
        b"totem {\nversion 2\n}\n",
        "Error: Unable to parse Corosync configuration '/etc/corosync/corosync.conf': line 2:"
        " expected 'name: value' or a section\n  fix the file, or run on a node that has the"
        " correct file:  pcs cluster sync\n",
    ),
    "no text": (
        b"totem {\n\xff\xfe\n}\n",
        "Error: Unable to parse Corosync configuration '/etc/corosync/corosync.conf': 'utf-8' "
        "codec can't decode byte 0xff in position 8: invalid start byte\n"
        "  fix the file, or run on a node that has the correct file:  pcs cluster sync\n",
    ),
    "without nodes": (
        NO_NODES,
        "Error: Corosync configuration '/etc/corosync/corosync.conf' has no nodelist\n"
        "  add one (man 5 corosync.conf), or run on a node that has the correct file:  pcs "
        "cluster sync\n",
    ),
}
FOR_ANY_CONF = (
    "cluster config",
    "quorum config",
    "quorum update wait_for_all=1",
    "quorum device remove",
)
FOR_NODES = (
    "cluster start",
    "cluster stop --all",
    "cluster sync",
    "cluster auth -u hacluster -p x",
    "cluster node add worker3",
    "cluster node remove worker2",
    "cluster node clear worker3",
    "cluster link add worker1=10.0.0.1",
    "pcsd status",
    "pcsd sync-certificates",
    "stonith sbd disable",
)


def _prompt(conf: bytes | None) -> ClusterLine:
    network = make_cluster("worker1", "worker2", others=("worker3",))
    files = network.nodes["worker1"].files
    if conf is None:
        del files[FileName.COROSYNC_CONF]
    else:
        files[FileName.COROSYNC_CONF] = conf
    return ClusterLine(network, "worker1")


@pytest.mark.parametrize("failure", FAILURES)
def test_each_failure_has_one_wording_whatever_is_asked(failure: str) -> None:
    conf, words = FAILURES[failure]
    pcs = _prompt(conf)
    for line in (*FOR_NODES, *(FOR_ANY_CONF if conf != NO_NODES else ())):
        assert pcs.refused(line) == words, line
    assert pcs.network.log == []


def test_a_file_without_nodes_is_shown_all_the_same() -> None:
    assert "Cluster Name:" in _prompt(NO_NODES).ok("cluster config")


def test_a_broken_file_is_printed_as_it_is() -> None:
    assert _prompt(b"totem {\nversion 2\n").ok("cluster corosync") == "totem {\nversion 2\n"


def test_doctor_names_a_broken_file_and_looks_at_what_it_knows() -> None:
    conf, words = FAILURES["broken"]
    status, out, err = _prompt(conf)("doctor")
    assert (status, err) == (1, words)
    assert "worker2:" in out


class LockedFiles:
    """Files that this user may not read."""

    def read(self, path: str) -> str:
        raise PermissionError(13, "Permission denied", path)


def test_a_file_that_may_not_be_read_says_so() -> None:
    pcs = ClusterLine(make_cluster("worker1"), "worker1", files=LockedFiles())
    assert pcs.refused("cluster config") == (
        "Error: Unable to read Corosync configuration '/etc/corosync/corosync.conf': Permission "
        "denied\n"
        "  check the file:  ls -l /etc/corosync/corosync.conf\n"
    )
