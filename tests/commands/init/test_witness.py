"""`paceline init --qdevice` sets the witness up, and repairs or replaces one that does not vote.

`tests/lab/test_witness_live.py` has a witness with only ssh and the real corosync-qnetd.
"""

import itertools
from dataclasses import replace
from types import SimpleNamespace

import pytest
from tests.commands.init.test_init import INIT, NODES, Bare, steps
from tests.commands.nodes_in_memory import PASSWORD, MemoryNode

from paceline.model.text.tool_output import read_arbiter_clients
from paceline.ports.node_calls import FileName, Service
from paceline.ports.setup import SshResult

PAIR = f"{INIT} --fencing none"
WITNESS = f"{PAIR} --qdevice arbiter"
CLIENTS = """\
Cluster "{name}":
    Algorithm:\t\tFifty-Fifty split (KAP Tie-breaker)
    Node ID 1:
        Client address:\t\t::ffff:192.0.2.7:41234
    Node ID 2:
        Client address:\t\t2001:db8::8:41236
"""


class Killed(BaseException):
    """The command's process ends, and cleans nothing up."""


@pytest.fixture
def bare(tmp_path):
    return Bare(tmp_path)


def conf(bare, node="node1"):
    return bare.hosts[node].files[FileName.COROSYNC_CONF].decode()


def serve_another(monkeypatch, name):
    text = CLIENTS.format(name=name)
    monkeypatch.setattr(MemoryNode, "arbiter_text", lambda *_, **__: text)


def test_addresses_of_clients_are_read_without_their_ports():
    assert read_arbiter_clients(CLIENTS.format(name="a")) == {"a": ["192.0.2.7", "2001:db8::8"]}


@pytest.mark.parametrize("platform", ["virtual", "bare-metal"])
def test_witness_is_set_up_once_and_a_dry_run_prints_the_same_steps(bare, platform):
    bare.host.platform = platform
    planned = steps(bare(f"{WITNESS} --dry-run"))
    assert bare.is_untouched
    assert not bare.hosts["arbiter"].arbiter
    assert steps(bare(WITNESS)) == planned
    assert "arbiter: pcs qdevice setup model net" in planned
    assert bare.hosts["arbiter"].enabled[Service.QNETD]
    assert bare.voted_for() == list(NODES)
    assert steps(bare(WITNESS)) == []


def test_witness_of_other_clusters_keeps_its_ca_and_is_not_restarted(bare, monkeypatch):
    witness = bare.hosts["arbiter"]
    witness.arbiter, witness.active[Service.QNETD], witness.enabled[Service.QNETD] = "CA", 1, 1
    serve_another(monkeypatch, "cluster-node1")
    assert "this one is 'cluster-node1-2'" in bare(WITNESS)
    assert "cluster_name: cluster-node1-2" in conf(bare)
    assert witness.arbiter == "CA"
    assert not [line for line in bare.network.log if "qnetd" in line]


def test_chosen_name_of_another_cluster_is_refused(bare, monkeypatch):
    serve_another(monkeypatch, "shop")
    assert "another cluster named 'shop' (192.0.2.7" in bare(f"{WITNESS} --name shop", 1)
    assert not bare.has_cluster
    bare(f"{PAIR} --name shop")
    assert "cluster rename NAME" in bare(WITNESS, 1)
    assert "two_node: 1" in conf(bare)


class WithPlainWitness(Bare):
    """ssh reaches only the witness, which greets, has no Paceline, and says what it `has`."""

    has, commands = "", ()

    def ssh(self, _user, host, words, _stdin=b"", _local_user=""):
        if host != "arbiter" or "command -v paceline" in words[2]:
            return SshResult(66 if host == "arbiter" else 255)
        self.commands += (words[4:],) if words[4:] else ()
        return SshResult(0, f"installed\n-- output --\n{self.has}\nID=debian\n")

    def _ports(self, places):
        return replace(super()._ports(places), open_ssh=lambda: SimpleNamespace(run=self.ssh))


def test_plain_witness_needs_qnetd_and_gets_its_port_opened_with_consent(tmp_path):
    hosts, line = WithPlainWitness(tmp_path), "init node1 node2 --fencing none --qdevice arbiter"
    hosts(f"host auth node1 node2 -u hacluster -p '{PASSWORD}'")
    assert "on arbiter:  apt install corosync-qnetd" in hosts(line, 1)
    hosts.has = "installed\nset-up\nactive\nenabled\nufw"
    hosts.hosts["arbiter"].blocks.add("node1")
    assert "node1 cannot connect to arbiter on port 5403/tcp" in hosts(line, 1)
    assert not hosts.commands
    hosts(f"{line} --open-ports", 1)
    assert hosts.commands == (("ufw", "allow", "5403/tcp"),)
    assert not hosts.has_cluster


def test_stopped_cluster_gets_its_certificates_before_it_starts(bare):
    bare(WITNESS)
    for name in NODES:
        bare.hosts[name].active = {Service.NODE_SERVICE: True}
    bare.hosts["node2"].forget_device()
    bare.hosts["node2"].enabled[Service.QDEVICE] = False
    done = steps(bare(WITNESS))
    assert "get certificates" in done[0]
    assert bare.voted_for() == list(NODES)


def test_stopped_cluster_keeps_its_certificates(bare):
    bare(WITNESS)
    for name in NODES:
        bare.hosts[name].active = {Service.NODE_SERVICE: True}
    assert steps(bare(WITNESS)) == ["pcs cluster start node1 node2 --wait=180"]


def test_witness_that_was_only_stopped_is_started_and_no_node_is_touched(bare, monkeypatch):
    bare(WITNESS)
    bare.hosts["arbiter"].active[Service.QNETD] = False
    voted_for, looks = bare.voted_for, itertools.count()
    # The nodes need a moment to connect again.
    monkeypatch.setattr(bare, "voted_for", lambda: voted_for() if next(looks) > 5 else [])
    assert steps(bare(WITNESS)) == ["arbiter: systemctl enable --now corosync-qnetd"]


def test_node_keeps_its_vote_while_the_other_gets_a_certificate(bare):
    """If the other's daemon is down, that vote is all that keeps the services running."""
    bare(WITNESS)
    bare.hosts["node2"].forget_device()
    bare.network.log.clear()
    bare(WITNESS)
    assert [x for x in bare.network.log if "stop" in x] == ["node2: stop corosync-qdevice"]
    assert bare.voted_for() == list(NODES)


def test_witness_that_still_does_not_vote_is_a_failure(bare, monkeypatch):
    bare(WITNESS)
    monkeypatch.setattr(bare, "voted_for", list)
    assert "arbiter answers on port 5403/tcp, but does not accept" in bare(WITNESS, 1)
    assert "does not vote" in bare(f"{PAIR} --qdevice node4", 1)


def test_witness_is_recognised_by_its_address(bare):
    bare(WITNESS)
    bare.host.resolves["alias"] = bare.host.resolve("arbiter")
    assert steps(bare(f"{PAIR} --qdevice alias")) == []


def test_witness_that_cannot_be_reached_is_advised_ssh_first(bare):
    bare.network.silent.add("arbiter")
    assert "ssh root@arbiter true" in bare(WITNESS, 1)
    assert not bare.has_cluster


def test_witness_is_not_added_while_a_node_is_cut_off(bare):
    bare(PAIR)
    bare.members = ("node1",)
    assert "no contact with node2" in bare(WITNESS, 1)
    assert "two_node: 1" in conf(bare)


@pytest.mark.parametrize("is_for_both", [True, False])
def test_witness_that_votes_is_not_replaced(bare, is_for_both):
    bare(WITNESS)
    bare.hosts["node2"].active[Service.QDEVICE] = is_for_both
    screen = bare(f"{PAIR} --qdevice node4", 1)
    assert "first stop corosync-qnetd on arbiter" in screen
    assert steps(screen) == []


def test_dead_witness_that_cannot_be_repaired_is_a_failure(bare):
    bare(WITNESS)
    bare.network.silent.add("arbiter")
    screen = bare.run("paceline init node1 node2 --fencing none --qdevice arbiter", 1)
    assert "arbiter cannot be reached" in screen
    assert steps(screen) == []


def test_reinstalled_witness_is_set_up_again(bare):
    bare(WITNESS)
    bare.hosts["arbiter"].arbiter, bare.hosts["arbiter"].active[Service.QNETD] = "", False
    bare(WITNESS)
    assert bare.voted_for() == list(NODES)


def test_witness_is_not_replaced_while_a_node_is_cut_off(bare):
    bare(WITNESS)
    bare.network.silent.add("arbiter")
    bare.members = ("node1",)
    assert "not all nodes are members" in bare(f"{PAIR} --qdevice node4", 1)
    assert bare.host.active[Service.QDEVICE]


@pytest.mark.parametrize("before", [PAIR, WITNESS], ids=["added", "replaced"])
def test_no_interruption_lets_the_nodes_count_votes_differently(bare, monkeypatch, before):
    """Each run is killed one change later than the one before, until one finishes."""
    bare(before)
    bare.network.silent.add("arbiter")
    left = [0]

    def dying(method):
        def change(node, *words):
            if node.name in NODES and (left.append(left.pop() - 1) or left[0] < 0):
                raise Killed
            return method(node, *words)

        return change

    for name in ("act", "write", "make_request"):
        monkeypatch.setattr(MemoryNode, name, dying(getattr(MemoryNode, name)))
    for changes in itertools.count():
        left[0] = changes
        try:
            bare(f"{PAIR} --qdevice node4")
            break
        except Killed:
            nodes = [bare.hosts[name] for name in NODES]
            may_get_vote = [
                x.enabled.get(Service.QDEVICE) or x.active.get(Service.QDEVICE) for x in nodes
            ]
            assert conf(bare) == conf(bare, "node2") or not any(may_get_vote)
    assert changes > 5
    assert "host: node4" in conf(bare, "node2")
    assert bare.voted_for() == list(NODES)
