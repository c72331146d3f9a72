"""Members come and go; the cluster's files follow."""

from collections.abc import Mapping
from dataclasses import replace
from types import SimpleNamespace

import pytest
from tests.commands.cluster_line import ClusterLine
from tests.commands.command_line import CibInMemory
from tests.commands.nodes_in_memory import PASSWORD, Asked, MemoryNetwork, ask, ports_of

from paceline.cib.tree import parse_cib
from paceline.commands.cluster import node as cluster_nodes
from paceline.commands.cluster.files import renew_authkey, renew_certificates, show_conf, sync_files
from paceline.commands.cluster.node import add_node, clear, remove_nodes
from paceline.commands.cluster.services import start
from paceline.commands.cluster.setup import set_up
from paceline.commands.dispatch.rendering import render_report
from paceline.commands.host import auth_hosts
from paceline.commands.request.contract import UsageError
from paceline.model.corosync.corosync_conf import ConfNode, parse_corosync_conf, read_nodes
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.model.status import ClusterStatus
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.daemon import Daemon
from paceline.ports.node_calls import FileName, Service


@pytest.fixture
def network() -> MemoryNetwork:
    """A cluster of worker1 and worker2, and worker3 that worker1 knows."""
    made = MemoryNetwork()
    made.add("worker1", "worker2", "worker3")
    ports = ports_of(made, "worker1")
    asked = ask("host auth", "worker1", "worker2", "worker3", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports)
    set_up(ask("cluster setup", "demo", "worker1", "worker2").request, ports)
    made.log.clear()
    return made


def _errors(asked: Asked) -> str:
    return "\n".join(render_report(report) for report in asked.request.findings.reports)


def _members(network: MemoryNetwork, name: str) -> tuple[ConfNode, ...]:
    content = network.nodes[name].files[FileName.COROSYNC_CONF].decode()
    return read_nodes(parse_corosync_conf(content))


def _quorum(network: MemoryNetwork, name: str) -> str | None:
    root = parse_corosync_conf(network.nodes[name].files[FileName.COROSYNC_CONF].decode())
    return next(root.all_named("quorum")).find_option("two_node")


def test_node_that_lacks_the_folder_of_corosyncs_log_is_refused(network: MemoryNetwork) -> None:
    network.nodes["worker3"].log_folders = ("/var/log/cluster",)
    asked = ask("cluster node add", "worker3")
    with pytest.raises(ErrorsHaveOccurredError):
        add_node(asked.request, ports_of(network, "worker1"))
    assert "on worker3:  mkdir /var/log/corosync" in _errors(asked)
    assert network.nodes["worker3"].files == {}


def test_a_node_is_added_on_every_link_with_keys_and_tokens(network: MemoryNetwork) -> None:
    add_node(ask("cluster node add", "worker3").request, ports_of(network, "worker1"))
    for name in network.nodes:
        assert _members(network, name)[2] == ConfNode(
            name="worker3", nodeid=3, addresses=("192.168.222.33", "172.16.1.33")
        )
        assert _quorum(network, name) is None
    first, third = network.nodes["worker1"].files, network.nodes["worker3"].files
    assert third[FileName.COROSYNC_AUTHKEY] == first[FileName.COROSYNC_AUTHKEY]
    assert third[FileName.NODE_CERTIFICATE] == b"certificate of worker3"
    token = network.nodes["worker2"].hosts["worker3"].token
    assert network.nodes["worker3"].issued[token] == "worker2"


def test_members_keep_their_links_and_votes_when_a_node_comes_and_goes(
    network: MemoryNetwork,
) -> None:
    for name in ("worker1", "worker2"):
        files = network.nodes[name].files
        text = files[FileName.COROSYNC_CONF].decode().replace("ring0_addr", "ring2_addr")
        text = text.replace("nodeid: 2", "nodeid: 2\n        quorum_votes: 3")
        files[FileName.COROSYNC_CONF] = text.encode()
    ports = ports_of(network, "worker1")
    before = _members(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    assert _members(network, "worker3")[:2] == before
    assert _members(network, "worker3")[2].links == (1, 2)
    remove_nodes(ask("cluster node remove", "worker3").request, ports)
    assert _members(network, "worker1") == before


def test_a_node_is_not_added_while_another_is_silent(network: MemoryNetwork) -> None:
    network.silent.add("worker2")
    asked = ask("cluster node add", "worker3")
    with pytest.raises(ErrorsHaveOccurredError):
        add_node(asked.request, ports_of(network, "worker1"))
    assert "all nodes must respond when nodes are added or removed" in _errors(asked)
    assert not network.nodes["worker3"].files


def test_a_silent_node_is_left_out_when_asked(network: MemoryNetwork) -> None:
    network.silent.add("worker2")
    asked = ask("cluster node add", "worker3", **{"skip-offline": ""})
    add_node(asked.request, ports_of(network, "worker1"))
    assert "worker2 is not responding and was skipped" in _errors(asked)
    assert len(_members(network, "worker1")) == 3
    assert len(_members(network, "worker2")) == 2


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("worker2",), "is already in the cluster"),
        (("worker3", "addr=192.168.222.33"), "needs one address for each link"),
    ],
)
def test_a_node_that_does_not_fit_is_refused(
    network: MemoryNetwork, words: tuple[str, ...], message: str
) -> None:
    asked = ask("cluster node add", *words)
    with pytest.raises(InvalidRequestError) as raised:
        add_node(asked.request, ports_of(network, "worker1"))
    assert message in f"{raised.value}{_errors(asked)}"
    assert network.log == []


def test_a_node_is_removed_and_two_that_stay_are_two(network: MemoryNetwork) -> None:
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    asked = ask("cluster node remove", "worker3")
    remove_nodes(asked.request, ports)
    assert asked.shown[:2] == [
        "worker3: Stopping Cluster (pacemaker)...",
        "worker3: Successfully destroyed cluster",
    ]
    assert not network.nodes["worker3"].files
    for name in ("worker1", "worker2"):
        assert [node.name for node in _members(network, name)] == ["worker1", "worker2"]
        assert _quorum(network, name) == "1"


@pytest.mark.parametrize(
    ("names", "words"),
    [
        (("worker2", "worker9"), "Node 'worker9' does not appear to exist"),
        (("worker1", "worker2"), "Cannot remove all nodes"),
    ],
)
def test_only_nodes_that_are_there_and_not_all_are_removed(
    network: MemoryNetwork, names: tuple[str, ...], words: str
) -> None:
    asked = ask("cluster node remove", *names)
    with pytest.raises(ErrorsHaveOccurredError):
        remove_nodes(asked.request, ports_of(network, "worker1"))
    assert words in _errors(asked)
    assert network.log == []
    with pytest.raises(UsageError):
        remove_nodes(ask("cluster node remove").request, ports_of(network, "worker1"))


def test_a_new_node_is_started_and_waited_for_where_that_is_wanted(
    network: MemoryNetwork, monkeypatch: pytest.MonkeyPatch
) -> None:
    waited: list[tuple[str, ...]] = []
    monkeypatch.setattr(
        cluster_nodes, "wait_for_nodes", lambda _request, _ports, names: waited.append(names)
    )
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3", start="", enable="", wait="").request, ports)
    assert waited == [("worker3",)]
    node = network.nodes["worker3"]
    assert node.active[Service.PACELINE] and node.enabled[Service.PACELINE]


def test_a_node_that_left_by_itself_is_not_started(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files.clear()
    asked = ask("cluster start", "worker2")
    with pytest.raises(ErrorsHaveOccurredError):
        start(asked.request, ports_of(network, "worker1"))
    assert "worker2: the node is not in a cluster" in _errors(asked)
    assert "pcs cluster node add worker2" in _errors(asked)
    assert not network.nodes["worker2"].active.get(Service.COROSYNC)


def test_a_silent_node_is_removed_only_when_that_is_asked_for(network: MemoryNetwork) -> None:
    network.silent.add("worker2")
    ports = ports_of(network, "worker1")
    asked = ask("cluster node remove", "worker2")
    with pytest.raises(ErrorsHaveOccurredError):
        remove_nodes(asked.request, ports)
    assert "powered off, remove it with --skip-offline" in _errors(asked)
    assert len(_members(network, "worker1")) == 2
    asked = ask("cluster node remove", "worker2", **{"skip-offline": ""})
    remove_nodes(asked.request, ports)
    assert "pcs cluster destroy" in _errors(asked)
    assert len(_members(network, "worker1")) == 1


def test_nothing_is_removed_while_a_node_that_stays_is_silent(network: MemoryNetwork) -> None:
    """It would go on counting the votes of who is gone."""
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    network.silent.add("worker2")
    asked = ask("cluster node remove", "worker3")
    with pytest.raises(ErrorsHaveOccurredError):
        remove_nodes(asked.request, ports)
    assert "worker2" in _errors(asked)
    assert len(_members(network, "worker1")) == 3
    assert network.nodes["worker3"].files


class ForgettingDaemon(Daemon):
    """Forgets nodes, and keeps whether somebody said for certain that they are off."""

    def __init__(self) -> None:
        self.is_off: dict[str, bool] = {}

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        if request["do"] == "forget-node" and not request.get("is_trial"):
            self.is_off[str(request["node"])] = bool(request["is_off"])
        return {"ok": True, "outcome": "acknowledged", "status": {}}


def test_only_a_node_that_said_that_it_has_stopped_counts_as_off(network: MemoryNetwork) -> None:
    """What runs on a silent one would be started elsewhere without fencing."""
    daemon = ForgettingDaemon()
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    network.silent.add("worker3")
    cib = CibInMemory()
    asked = ask("cluster node remove", "worker2", "worker3", **{"skip-offline": ""})
    remove_nodes(asked.request, replace(ports, cib=cib, daemon=daemon))  # type: ignore[arg-type]  # all it asks
    assert daemon.is_off == {"worker2": True, "worker3": False}
    assert [node.get("uname") for node in parse_cib(cib.document).iter("node")] == ["worker1"]


def test_clearing_a_node_fails_if_the_daemon_gives_no_answer(network):
    class DyingDaemon(Daemon):
        def ask(self, request, *, timeout_ms=0):
            raise UnreachableError("the daemon closed the connection")

    ports = replace(ports_of(network, "worker1"), cib=CibInMemory(), daemon=DyingDaemon())
    with pytest.raises(ErrorsHaveOccurredError):
        clear(ask("cluster node clear", "worker7").request, ports)


def test_a_node_that_is_cleared_counts_as_off_only_where_that_is_forced(
    network: MemoryNetwork,
) -> None:
    daemon = ForgettingDaemon()
    ports = replace(ports_of(network, "worker1"), cib=CibInMemory(), daemon=daemon)  # type: ignore[arg-type]  # all it asks
    clear(ask("cluster node clear", "worker7").request, ports)
    clear(ask("cluster node clear", "worker8", force="").request, ports)
    assert daemon.is_off == {"worker7": False, "worker8": True}
    with pytest.raises(ErrorsHaveOccurredError):
        clear(ask("cluster node clear", "worker2").request, ports)
    assert "worker2" not in daemon.is_off


class StrictDaemon(Daemon):
    """Lets nobody take nodes away."""

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        assert request == {
            "do": "forget-node",
            "node": "worker2",
            "is_off": False,
            "is_trial": True,
        }
        return {"ok": False, "code": "not-permitted", "message": "no permission"}


def test_nothing_is_removed_by_a_user_whose_roles_do_not_let_him(network: MemoryNetwork) -> None:
    ports = replace(ports_of(network, "worker1"), daemon=StrictDaemon())  # type: ignore[arg-type]  # all it asks
    with pytest.raises(InvalidRequestError, match="no permission"):
        remove_nodes(ask("cluster node remove", "worker2").request, ports)
    assert not network.log


class HangingDaemon(Daemon):
    """Sees worker2 hang, from the time on when worker3 has left."""

    def __init__(self, network: MemoryNetwork) -> None:
        self.network = network

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        if request["do"] == "forget-node":
            return {"ok": True, "outcome": "acknowledged"}
        assert request == {"do": "state", "parts": ["status"], "with_private": False}
        has_left = not self.network.nodes["worker3"].files
        return {"ok": True, "status": {"behind": ["worker2"] if has_left else ["worker3"]}}


def test_no_votes_are_taken_while_a_node_that_stays_lacks_something(
    network: MemoryNetwork, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster_nodes, "FORGET_MS_MAX", 1)
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    hanging = replace(ports, daemon=HangingDaemon(network))  # type: ignore[arg-type]  # all it asks
    asked = ask("cluster node remove", "worker3", **{"skip-offline": ""})
    with pytest.raises(
        InvalidRequestError, match="worker2 may not have the latest configuration"
    ) as raised:
        remove_nodes(asked.request, hanging)
    assert "pcs cluster node remove worker3 --skip-offline" in str(raised.value)
    assert len(_members(network, "worker1")) == 3


def test_removal_of_an_awaited_node_names_the_command_that_ends_the_wait(network):
    ports = ports_of(network, "worker1")
    add_node(ask("cluster node add", "worker3").request, ports)
    status = ClusterStatus(now_ms=0, is_quorate=False, awaited=("worker3",))
    read = CibSnapshot(document=b"<cib/>", version="1", status=status)
    waiting = replace(ports, cib=SimpleNamespace(read=lambda: read, is_live=True))
    asked = ask("cluster node remove", "worker3", **{"skip-offline": ""})
    with pytest.raises(InvalidRequestError, match="waiting for worker3") as raised:
        remove_nodes(asked.request, waiting)
    assert "pcs stonith confirm worker3" in raised.value.reports[0].advice
    assert len(_members(network, "worker1")) == 3


def test_a_node_does_not_remove_itself(network: MemoryNetwork) -> None:
    asked = ask("cluster node remove", "worker1")
    with pytest.raises(ErrorsHaveOccurredError):
        remove_nodes(asked.request, ports_of(network, "worker1"))
    assert "a node cannot remove itself" in _errors(asked)


def test_sync_sends_this_nodes_configuration(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] = b"totem {\n}\n"
    sync_files(ask("cluster sync").request, ports_of(network, "worker1"))
    assert _members(network, "worker2") == _members(network, "worker1")


def test_it_is_said_who_has_the_new_configuration_when_a_node_does_not_take_it(
    network: MemoryNetwork,
) -> None:
    network.nodes["worker2"].broken.add(FileName.COROSYNC_CONF.value)
    asked = ask("cluster sync")
    with pytest.raises(ErrorsHaveOccurredError):
        sync_files(asked.request, ports_of(network, "worker1"))
    assert "No space left" in _errors(asked)
    assert "only 'worker1' received the new corosync.conf" in _errors(asked)


def test_a_new_key_is_refused_while_corosync_runs(network: MemoryNetwork) -> None:
    ports = ports_of(network, "worker1")
    network.nodes["worker2"].files[FileName.COROSYNC_AUTHKEY] = b"old"
    start(ask("cluster start", "worker2").request, ports)
    asked = ask("cluster authkey corosync")
    with pytest.raises(ErrorsHaveOccurredError):
        renew_authkey(asked.request, ports)
    assert "Corosync is running on worker2" in _errors(asked)
    network.nodes["worker2"].active[Service.COROSYNC] = False
    renew_authkey(ask("cluster authkey corosync").request, ports)
    keys = {network.nodes[n].files[FileName.COROSYNC_AUTHKEY] for n in ("worker1", "worker2")}
    assert len(keys) == 1
    assert b"old" not in keys


def test_new_certificates_go_to_all_members(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files.pop(FileName.NODE_CERTIFICATE)
    asked = ask("pcsd sync-certificates")
    renew_certificates(asked.request, ports_of(network, "worker1"))
    assert asked.shown[1:] == ["worker2: Success", "worker1: Success"]
    assert FileName.NODE_CERTIFICATE in network.nodes["worker2"].files


def test_another_nodes_configuration_is_shown(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] = b"totem {\n}\n"
    outcome = show_conf(ask("cluster corosync", "worker2").request, ports_of(network, "worker1"))
    assert outcome.text == "totem {\n}"


@pytest.mark.parametrize(
    ("word", "named"), [("adr=10.0.0.3", "adr"), ("addr", "addr"), ("worker4", "worker4")]
)
def test_node_is_not_added_with_a_word_that_is_not_understood(
    network: MemoryNetwork, word: str, named: str
) -> None:
    said = ClusterLine(network, "worker1").refused(f"cluster node add worker3 {word}")
    assert f"Unknown options '{named}' for node 'worker3'" in said
    assert network.nodes["worker3"].files == {}
