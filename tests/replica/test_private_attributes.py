"""Private attributes reach every node, and neither the status nor the scheduler sees them."""

import pytest
from msgspec.structs import replace
from replica_ledger import Ledger
from replica_services import NODES, Cluster, clone

from paceline.replica.log.entries import AttributesSet, ConfirmedOff
from paceline.replica.log.happenings import AttributeChanged
from paceline.replica.requests import SetAttributes


class Electing(Cluster):
    """Agents that exchange a value before a promotion, as PostgreSQL's PAF agent does."""

    elections = 0

    def _act(self, action, node):
        meta = dict(action.meta)
        if (meta.get("notify_type"), meta.get("notify_operation")) == ("pre", "promote"):
            self.elections += 1
            assert self.elections < 30, "the promotion never comes"
            for value in (None, "42"):
                request = SetAttributes(node=node, values=(("lsn", value),), is_private=True)
                self.bus.ask(node, request)
        return super()._act(action, node)


def values_of(status, name):
    return {node.name: dict(node.attributes).get(name) for node in status.nodes}


def elected():
    cluster = Electing()
    cluster.configure(clone("db", promotable="true", notify="true"))
    cluster.score("db", worker1=5)
    return cluster


def test_promotion_follows_one_notification_that_writes_private_attributes():
    cluster = elected()
    assert (cluster.elections, cluster.most_promoted) == (len(NODES), 1)


def test_every_node_reads_them_and_no_status_shows_them():
    cluster = elected()
    cluster.stop("worker3")
    cluster.reboot("worker3")
    for node in NODES:
        replica = cluster.bus.replica(node)
        shown = values_of(replica.status_for_client(with_private=True, with_history=True), "lsn")
        assert shown == {"worker1": "42", "worker2": "42", "worker3": None}
        assert values_of(replica.status(), "lsn") == dict.fromkeys(NODES)


def test_status_without_history_differs_only_in_history_and_activations():
    replica = elected().bus.replica("worker1")
    whole = replica.status_for_client(with_private=True, with_history=True)
    assert any(node.history and node.activations for node in whole.nodes)
    nodes = tuple(replace(node, history=(), activations=()) for node in whole.nodes)
    brief = replica.status_for_client(with_private=True, with_history=False)
    assert brief == replace(whole, nodes=nodes)


def set_private(ledger, node, **values):
    ledger.send(AttributesSet, node=node, values=tuple(values.items()), is_private=True)


def private(ledger, node):
    return dict(ledger.state.private_attributes.get(node) or ())


def test_attribute_stays_private_on_all_nodes_without_the_flag():
    ledger = Ledger()
    set_private(ledger, "n1", lsn="1")
    ledger.set("n1", lsn="++")
    ledger.set("n2", lsn="7")
    assert (private(ledger, "n1"), private(ledger, "n2")) == ({"lsn": "2"}, {"lsn": "7"})
    assert not ledger.wants_plan
    assert not ledger.told(AttributeChanged)
    ledger.set("n1", lsn=None)
    assert not private(ledger, "n1")


def test_public_attribute_stays_public():
    ledger = Ledger()
    ledger.set("n1", pingd="1")
    set_private(ledger, "n1", pingd="2")
    assert (ledger.attributes("n1"), private(ledger, "n1")) == ({"pingd": "2"}, {})


@pytest.mark.parametrize("name", ["shutdown", "terminate", "#terminate-by"])
def test_attributes_that_the_cluster_acts_on_are_never_private(name):
    ledger = Ledger()
    set_private(ledger, "n2", **{name: "1"})
    assert (ledger.attributes("n2"), private(ledger, "n2")) == ({name: "1"}, {})


def test_private_attributes_end_when_their_node_is_off():
    ledger = Ledger()
    set_private(ledger, "n3", lsn="1")
    ledger.view("n1", "n2")
    assert private(ledger, "n3")
    ledger.send(ConfirmedOff, target="n3", user="root", origin="n1", time_ms=1)
    assert not private(ledger, "n3")
