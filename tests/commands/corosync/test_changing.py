"""Corosync's settings change on every node, or on none."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import partial

import pytest
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, ask, ports_of
from tests.commands.trapped_peers import WAYS, Trap, TrappedPeers

from paceline.commands.cluster.config import update as config_update
from paceline.commands.cluster.link import add_link, remove_links, update_link
from paceline.commands.cluster.services import start
from paceline.commands.cluster.setup import set_up
from paceline.commands.host import auth_hosts
from paceline.commands.quorum.config import quorum_update
from paceline.commands.quorum.votes import set_expected_votes, unblock
from paceline.commands.request.contract import Ports
from paceline.model.corosync.corosync_conf import (
    Section,
    parse_corosync_conf,
    read_link_numbers,
    read_nodes,
)
from paceline.model.corosync.ring_timers import AS_SET_UP
from paceline.model.errors import InvalidRequestError, UnreachableError
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.ports.daemon import Daemon as DaemonPort
from paceline.ports.node_calls import FileName


@dataclass(slots=True)
class Engine:
    """Corosync's tools; remembers what was wanted of it."""

    is_waiting: bool = True
    fault: str = ""
    done: list[str] = field(default_factory=list)

    def reload(self) -> None:
        self.done.append("reload")

    def find_conf_fault(self, text: str) -> str:
        return self.fault if "token: 100\n" in text else ""

    def members_text(self) -> str:
        raise AssertionError("nobody asks for members")

    def quorum_text(self) -> str:
        raise AssertionError("nobody asks for quorum")

    def set_expected_votes(self, votes: int) -> None:
        self.done.append(f"expect {votes}")

    def is_waiting_for_all(self) -> bool:
        return self.is_waiting

    def cancel_waiting_for_all(self) -> None:
        self.done.append("cancel waiting")


class Daemon(DaemonPort):
    """Sees worker1 and not worker2."""

    def ask(self, request: Mapping[str, object], *, timeout_ms: int = 0) -> Mapping[str, object]:
        nodes = [{"name": "worker1", "is_online": True}, {"name": "worker2", "is_online": False}]
        return {"ok": True, "status": {"nodes": nodes}}


@pytest.fixture
def network() -> MemoryNetwork:
    """A stopped cluster of two nodes with two links."""
    made = MemoryNetwork()
    made.add("worker1", "worker2")
    ports = ports_of(made, "worker1")
    auth_hosts(ask("host auth", "worker1", "worker2", u="hacluster", p=PASSWORD).request, ports)
    set_up(ask("cluster setup", "demo", "worker1", "worker2").request, ports)
    return made


def _ports(network: MemoryNetwork, engine: Engine) -> Ports:
    return replace(ports_of(network, "worker1"), open_engine_tools=lambda: engine, daemon=Daemon())


def _confs(network: MemoryNetwork) -> tuple[Section, ...]:
    texts = [node.files[FileName.COROSYNC_CONF].decode() for node in network.nodes.values()]
    return tuple(parse_corosync_conf(text) for text in texts)


def test_quorum_options_change_on_all_nodes_of_a_stopped_cluster(network: MemoryNetwork) -> None:
    quorum_update(ask("quorum update", "wait_for_all=1").request, _ports(network, Engine()))
    for conf in _confs(network):
        assert next(conf.all_named("quorum")).find_option("wait_for_all") == "1"


def test_quorum_options_do_not_change_while_corosync_runs(network: MemoryNetwork) -> None:
    start(ask("cluster start", all="").request, ports_of(network, "worker1"))
    before = _confs(network)
    asked = ask("quorum update", "wait_for_all=1")
    with pytest.raises(ErrorsHaveOccurredError):
        quorum_update(asked.request, _ports(network, Engine()))
    assert "cluster is stopped" in asked.request.findings.reports[0].message
    assert _confs(network) == before


def test_a_token_changes_while_corosync_runs_and_is_read_at_once(network: MemoryNetwork) -> None:
    start(ask("cluster start", all="").request, ports_of(network, "worker1"))
    engine = Engine()
    config_update(
        ask("cluster config update", "totem", "token=5000").request, _ports(network, engine)
    )
    assert engine.done == ["reload", "reload"], "the second makes the pings follow the token"
    for conf in _confs(network):
        assert next(conf.all_named("totem")).find_option("token") == "5000"


def test_sctp_is_taken_with_a_warning(network: MemoryNetwork) -> None:
    asked = ask("cluster link update", "0", "options", "transport=sctp")
    update_link(asked.request, _ports(network, Engine()))
    assert "deprecated" in asked.request.findings.reports[0].message


def test_comments_of_this_node_reach_all_with_a_change(network: MemoryNetwork) -> None:
    files = network.nodes["worker2"].files
    noted = b"# Hall B\n        name: worker2"
    files[FileName.COROSYNC_CONF] = files[FileName.COROSYNC_CONF].replace(b"name: worker2", noted)
    ports = replace(ports_of(network, "worker2"), open_engine_tools=Engine)
    config_update(ask("cluster config update", "totem", "token=5000").request, ports)
    remove_links(ask("cluster link remove", "1").request, ports)
    for node in network.nodes.values():
        assert noted in node.files[FileName.COROSYNC_CONF]


def test_nothing_changes_anywhere_when_corosync_would_not_start_with_it(
    network: MemoryNetwork,
) -> None:
    before = _confs(network)
    asked = ask("cluster config update", "totem", "token=100")
    with pytest.raises(ErrorsHaveOccurredError):
        config_update(asked.request, _ports(network, Engine(fault="Not appropriate token")))
    assert "Not appropriate token" in asked.request.findings.reports[0].message
    assert _confs(network) == before


def test_a_fault_that_was_there_before_keeps_nobody_from_a_change(network: MemoryNetwork) -> None:
    ports = _ports(network, Engine())
    config_update(ask("cluster config update", "totem", "token=100").request, ports)
    ports = _ports(network, Engine(fault="Not appropriate token"))
    config_update(ask("cluster config update", "totem", "join=60").request, ports)
    assert all("join" in str(conf) for conf in _confs(network))


def test_the_old_file_is_back_when_a_running_corosync_refuses_the_new_one(
    network: MemoryNetwork,
) -> None:
    class Stubborn(Engine):
        def reload(self) -> None:
            raise UnreachableError("Corosync did not reload its configuration")

    start(ask("cluster start", all="").request, ports_of(network, "worker1"))
    before = _confs(network)
    asked = ask("cluster config update", "compression", "model=nosuch")
    with pytest.raises(UnreachableError, match="The old file was restored"):
        config_update(asked.request, _ports(network, Stubborn()))
    assert _confs(network) == before


@pytest.mark.parametrize("how", WAYS)
def test_whichever_node_fails_the_old_file_is_back_where_one_can_say(
    network: MemoryNetwork, how: str
) -> None:
    before = _confs(network)
    for at in range(1, 10):
        trap = Trap(how=how, at=at)
        peers = partial(TrappedPeers, network, trap)
        asked = ask("cluster config update", "totem", f"token={5000 + at}")
        try:
            ports = replace(_ports(network, Engine()), open_peers=peers)
            config_update(asked.request, ports)
        except ErrorsHaveOccurredError:
            assert trap.sprung
            codes = [report.code for report in asked.request.findings.reports]
            assert ("conf-differs" in codes) is (how == "gone"), "only who is gone may have another"
        else:
            assert not trap.sprung, "nothing failed: all changes were tried"
            return
        network.silent.clear()
        if how != "gone":
            assert _confs(network) == before
        before = _confs(network)
    raise AssertionError("it goes on changing")


def test_nothing_changes_anywhere_while_a_node_is_silent(network: MemoryNetwork) -> None:
    network.silent.add("worker2")
    before = _confs(network)
    with pytest.raises(ErrorsHaveOccurredError):
        config_update(
            ask("cluster config update", "totem", "token=5000").request, _ports(network, Engine())
        )
    assert _confs(network) == before


def test_a_link_is_added_with_the_lowest_free_number(network: MemoryNetwork) -> None:
    ports = _ports(network, Engine())
    words = ("worker1=10.9.0.31", "worker2=10.9.0.32", "options", "link_priority=5")
    add_link(ask("cluster link add", *words).request, ports)
    for conf in _confs(network):
        assert read_link_numbers(conf) == (0, 1, 2)
        found = [
            dict(link.options) for link in next(conf.all_named("totem")).all_named("interface")
        ]
        assert {"linknumber": "2", "knet_link_priority": "5", **dict(AS_SET_UP.pings)} in found
    remove_links(ask("cluster link remove", "2").request, ports)
    for conf in _confs(network):
        assert read_link_numbers(conf) == (0, 1)


def test_every_problem_of_a_new_link_is_told_at_once(network: MemoryNetwork) -> None:
    used = network.nodes["worker2"].addresses[0]
    asked = ask("cluster link add", f"worker1={used}", "stranger=10.9.0.9", "options", "speed=9")
    with pytest.raises(ErrorsHaveOccurredError):
        add_link(asked.request, _ports(network, Engine()))
    assert [report.code for report in asked.request.findings.reports] == [
        "invalid-options", "no-such-node", "no-address", "address-in-use",
    ]  # fmt: skip


def test_one_of_two_who_change_at_once_is_refused(network: MemoryNetwork) -> None:
    ports = _ports(network, Engine())
    stale = ports.files.read("")
    config_update(ask("cluster config update", "totem", "token=5000").request, ports)

    class StaleFiles:
        """What the slower one had read."""

        def read(self, path: str) -> str:
            return stale

    late = ask("cluster config update", "totem", "join=100")
    with pytest.raises(ErrorsHaveOccurredError):
        config_update(late.request, replace(ports, files=StaleFiles()))  # type: ignore[arg-type]  # only read
    assert "someone else changed it at the same time" in late.request.findings.reports[0].message
    assert all("5000" in str(conf) and "join" not in str(conf) for conf in _confs(network))


def test_an_address_that_its_node_does_not_have_is_refused(network: MemoryNetwork) -> None:
    ports = _ports(network, Engine())
    words = ("worker1=10.9.0.31", "worker2=10.9.0.33")
    asked = ask("cluster link add", *words)
    with pytest.raises(ErrorsHaveOccurredError):
        add_link(asked.request, ports)
    (report,) = asked.request.findings.reports
    assert report.message.startswith(
        "'10.9.0.33' is not an address of 'worker2', which has: 10.9.0.32"
    )
    add_link(ask("cluster link add", *words, force="").request, ports)
    assert read_link_numbers(_confs(network)[1]) == (0, 1, 2)


def test_the_last_link_stays(network: MemoryNetwork) -> None:
    asked = ask("cluster link remove", "0", "1")
    with pytest.raises(ErrorsHaveOccurredError):
        remove_links(asked.request, _ports(network, Engine()))
    assert [report.code for report in asked.request.findings.reports] == ["last-link"]


def test_a_link_in_use_is_updated_only_while_corosync_is_down(network: MemoryNetwork) -> None:
    ports = _ports(network, Engine())
    update_link(ask("cluster link update", "1", "worker2=10.9.0.32").request, ports)
    for conf in _confs(network):
        assert "10.9.0.32" in str(conf)
    start(ask("cluster start", all="").request, ports_of(network, "worker1"))
    with pytest.raises(ErrorsHaveOccurredError):
        update_link(ask("cluster link update", "1", "worker2=10.9.0.3").request, ports)


def test_update_on_a_running_cluster_advises_commands_that_work_there(
    network: MemoryNetwork,
) -> None:
    ports = _ports(network, Engine())
    start(ask("cluster start", all="").request, ports_of(network, "worker1"))
    before, asked = _confs(network), ask("cluster link update", "1", "options", "link_priority=5")
    with pytest.raises(ErrorsHaveOccurredError):
        update_link(asked.request, ports)
    _, removal, addition, _ = asked.request.findings.reports[-1].advice.splitlines()
    remove_links(ask("cluster link remove", *removal.split()[4:]).request, ports)
    add_link(ask("cluster link add", *addition.split()[4:-1]).request, ports)
    assert list(map(read_nodes, _confs(network))) == list(map(read_nodes, before))


def test_expected_votes_are_a_positive_number(network: MemoryNetwork) -> None:
    engine = Engine()
    set_expected_votes(ask("quorum expected-votes", "1").request, _ports(network, engine))
    assert engine.done == ["expect 1"]
    with pytest.raises(InvalidRequestError):
        set_expected_votes(ask("quorum expected-votes", "0").request, _ports(network, engine))


def test_unblock_names_the_way_out_where_nothing_waits_and_there_is_no_quorum(
    network: MemoryNetwork,
) -> None:
    with pytest.raises(InvalidRequestError, match="paceline stonith confirm NODE"):
        unblock(ask("quorum unblock").request, _ports(network, Engine(is_waiting=False)))
