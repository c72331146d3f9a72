"""No command costs the cluster its witness's vote without saying so, and with the real cause."""

import itertools

import pytest
from msgspec.structs import replace
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.nodes_in_memory import ContentEngine, MemoryNode
from tests.commands.quorum_reports import SILENT, VOTING, report

from paceline.ports.node_calls import FileName, Service

ADD = "quorum device add model net host=arbiter algorithm=ffsplit"
REPAIR = "init n1 n2 --qdevice arbiter"


class Pair(ClusterLine, ContentEngine):
    """The prompt of n1, and a Corosync whose device votes until it `is_rejected`."""

    def __init__(self):
        network = make_cluster("n1", "n2", others=("arbiter", "other"))
        for name in ("arbiter", "other"):
            ClusterLine(network, name).ok("qdevice setup model net --enable --start")
        self.nodes, self.is_rejected, self.on_reload = network.nodes, False, lambda: None
        clock = itertools.count(step=5000)
        super().__init__(
            network, "n1", open_engine_tools=lambda: self,
            monotonic_ms=lambda: next(clock), pause=lambda _: None,
        )  # fmt: skip
        self.run_corosync(True)

    def run_corosync(self, is_active):
        for name in ("n1", "n2"):
            self.nodes[name].active[Service.COROSYNC] = is_active

    def conf(self, name="n2"):
        return self.nodes[name].files[FileName.COROSYNC_CONF].decode()

    def reload(self):
        self.on_reload()

    def quorum_text(self):
        if not self.nodes["n1"].active[Service.COROSYNC]:
            return super().quorum_text()
        if "device {" not in self.conf("n1"):
            return report({1: 1, 2: 1}, expected=2, needed=1)
        device = dict.fromkeys((1, 2), SILENT if self.is_rejected else VOTING)
        return report({1: 1, 2: 1}, expected=3, needed=2, device=device)


@pytest.fixture
def pcs():
    return Pair()


@pytest.fixture
def stopped(pcs):
    pcs.ok(ADD)
    pcs.run_corosync(False)
    return pcs


def test_device_that_one_node_cannot_reach_is_added_only_by_force(pcs):
    pcs.nodes["arbiter"].blocks.add("n2")
    assert "n2 cannot connect to arbiter on port 5403/tcp" in pcs.refused(ADD)
    assert "two_node: 1" in pcs.conf()
    assert not pcs.nodes["n1"].device_keys
    status, _, err = pcs(f"{ADD} --force")
    assert (status, "Warning: the quorum device could not vote" in err) == (0, True)
    assert "host: arbiter" in pcs.conf()


def test_device_that_does_not_vote_is_taken_back_unless_forced(pcs):
    pcs.is_rejected, before = True, pcs.conf()
    assert "was removed again" in pcs.refused(ADD)
    assert pcs.conf() == before
    assert not pcs.nodes["n2"].enabled[Service.QDEVICE]
    status, _, err = pcs(f"{ADD} --force")
    assert (status, REPAIR in err, "host: arbiter" in pcs.conf()) == (0, True, True)


def test_name_of_another_cluster_at_the_witness_is_refused(stopped, monkeypatch):
    clients = 'Cluster "store":\n  Node ID 1:\n    Client address:  192.0.2.7:4000\n'
    monkeypatch.setattr(MemoryNode, "arbiter_text", lambda *_, **__: clients)
    assert "another cluster named 'store'" in stopped.refused("cluster rename store")


def test_rename_gets_certificates_for_the_new_name(stopped):
    stopped.ok("cluster rename store --dry-run")
    assert stopped.nodes["n2"].device_keys.endswith("n2 of shop")
    stopped.ok("cluster rename store")
    assert stopped.nodes["n2"].device_keys.endswith("arbiter signs n2 of store")


def test_rename_that_cannot_get_certificates_names_the_repair(stopped):
    stopped.nodes["n1"].forget(["arbiter"])
    status, _, err = stopped("cluster rename store")
    assert (status, REPAIR in err, "cluster_name: store" in stopped.conf()) == (0, True, True)


def test_update_tries_the_new_host_and_gets_its_certificates(stopped):
    update = "quorum device update model host=other"
    stopped.nodes["other"].active[Service.QNETD] = False
    status, _, err = stopped(update)
    assert (status, "port 5403/tcp on other is closed" in err) == (0, True)
    assert stopped.nodes["n2"].device_keys == "authority of other; other signs n2 of shop"


def test_another_name_of_the_same_witness_needs_no_certificates(stopped):
    stopped.network.aliases["alias"] = "arbiter"
    assert "certificates" not in stopped.ok("quorum device update model host=alias")


def test_node_that_cannot_reach_the_witness_is_added_with_a_warning(pcs):
    pcs.ok(ADD)
    pcs.nodes["arbiter"].blocks.add("other")
    status, _, err = pcs("cluster node add other")
    assert (status, "other cannot connect to arbiter" in err) == (0, True)


def test_sync_of_a_file_with_another_witness_fails_with_the_repair(pcs):
    pcs.ok(ADD)
    pcs.ok("cluster sync")
    edited = pcs.conf().replace("host: arbiter", "host: other")
    pcs.nodes["n1"].files[FileName.COROSYNC_CONF] = edited.encode()
    assert "init n1 n2 --qdevice other" in pcs.refused("cluster sync")


@pytest.mark.parametrize(
    "line",
    [
        "cluster sync",
        "cluster reload corosync",
        "cluster link remove 1",
        "cluster config update totem token=9000",
        "quorum device heuristics remove",
    ],
)
def test_change_that_costs_the_vote_fails_but_not_one_that_found_it_missing(pcs, line):
    pcs.ok(ADD)
    pcs.on_reload = lambda: setattr(pcs, "is_rejected", True)
    assert "the change was made, but now the quorum device does not vote" in pcs.refused(line)
    pcs.ok("cluster sync")


@pytest.mark.parametrize(
    ("node", "service", "cause"),
    [
        ("arbiter", Service.QNETD, "port 5403/tcp on arbiter is closed for n1"),
        ("n1", Service.QDEVICE, "corosync-qdevice is not running on n1"),
        ("other", Service.QNETD, "arbiter answers on port 5403/tcp, but does not accept n1"),
    ],
)
def test_status_and_doctor_name_the_cause_and_the_repair(pcs, node, service, cause):
    pcs.ok(ADD)
    pcs.is_rejected, pcs.nodes[node].active[service] = True, False
    pcs.nodes["n1"].quorum = pcs.quorum_text()
    for line in ("quorum device status", "doctor"):
        _, out, err = pcs(line)
        assert cause in " ".join((out + err).split())
        assert REPAIR in out + err


def test_link_remove_returns_only_when_every_node_has_dropped_the_link(pcs, monkeypatch):
    facts, looks = MemoryNode.facts, itertools.count()

    def slow(node, names):
        is_late = node.name == "n2" and next(looks) < 4
        return replace(facts(node, names), links=((1, 1, "connected"),) if is_late else ())

    monkeypatch.setattr(MemoryNode, "facts", slow)
    pcs.ok("cluster link remove 1")
    assert next(looks) == 5


def test_link_that_a_node_keeps_is_a_failure(pcs):
    pcs.nodes["n2"].links = ((1, 1, "connected"),)
    assert "Corosync on n2 may still use it" in pcs.refused("cluster link remove 1")
