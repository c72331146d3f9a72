"""A witness, a booth arbitrator and a removed node cannot administer the cluster."""

import pytest
from msgspec.structs import replace
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.init.test_init import NODES, Bare
from tests.commands.init.test_witness import PAIR, WITNESS
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, MemoryNode, ports_of

from paceline.model.errors import InvalidRequestError
from paceline.ports.node import TokenHolder
from paceline.ports.node_calls import Authenticate, FileName, FilesRead, GetFiles
from paceline.runtime.node_actions import perform

LOGIN = f"-u hacluster -p '{PASSWORD}'"
ADD = "quorum device add model net host={} algorithm=ffsplit"


def managed_by(network: MemoryNetwork, name: str) -> set[str]:
    wanted = GetFiles(names=(FileName.COROSYNC_CONF,))
    asked = [(other, wanted) for other in network.nodes if other != name]
    answers = ports_of(network, name).open_peers().ask(asked, FilesRead)
    return {other for other, answer in answers if isinstance(answer, FilesRead)}


def give_tokens_as_0_7_0_did(network: MemoryNetwork, name: str, nodes) -> None:
    for node in nodes:
        token = network.nodes[node].issue(name, f"key of {name}")
        network.nodes[name].remember([replace(network.nodes[node].hosts[node], token=token)])


def holders(network: MemoryNetwork, *nodes: str) -> set[str]:
    return {holder for node in nodes for holder in network.nodes[node].issued.values()}


@pytest.fixture
def pcs() -> ClusterLine:
    """n1 and n2 are a stopped cluster, and were authenticated together with the others."""
    network = make_cluster("n1", "n2", others=("arbiter", "desk"))
    ClusterLine(network, "arbiter").ok("qdevice setup model net --enable --start")
    return ClusterLine(network, "n1")


@pytest.mark.large
def test_init_gives_the_witness_no_token_and_the_nodes_one_for_it(tmp_path):
    bare = Bare(tmp_path)
    bare(WITNESS)
    assert holders(bare.network, *NODES) == set(NODES)
    assert managed_by(bare.network, "arbiter") == set()
    assert managed_by(bare.network, "node2") == {"node1", "arbiter"}


@pytest.mark.large
def test_init_leaves_no_token_for_a_witness_that_is_a_node_of_another_cluster(tmp_path):
    bare = Bare(tmp_path)
    bare.hosts["arbiter"].files[FileName.COROSYNC_CONF] = b"totem {\n  cluster_name: other\n}\n"
    bare(WITNESS)
    assert bare.voted_for() == list(NODES)
    assert holders(bare.network, "arbiter") == set()


@pytest.mark.large
def test_repeated_init_revokes_the_tokens_of_a_witness_that_0_7_0_has_replaced(tmp_path):
    bare = Bare(tmp_path)
    bare(WITNESS)
    bare.network.silent.add("arbiter")
    bare(f"{PAIR} --qdevice node4")
    bare.network.silent.clear()
    ClusterLine(bare.network, "dr-node1").ok("qdevice setup model net --start")
    ClusterLine(bare.network, "node1").ok(f"host auth dr-node1 {LOGIN}")
    for name in ("arbiter", "node4", "dr-node1"):
        give_tokens_as_0_7_0_did(bare.network, name, NODES)
    bare(PAIR)
    assert holders(bare.network, *NODES) == {*NODES, "dr-node1"}


@pytest.mark.parametrize("host", ["arbiter", "ARBITER", "192.168.222.33"])
def test_host_loses_its_tokens_when_it_becomes_the_witness_under_any_name(pcs, host):
    network = pcs.network
    for node in network.nodes.values():
        node.resolves[host] = ("192.168.222.33",)
    network.nodes["n1"].hosts[host] = replace(network.nodes["n1"].hosts["arbiter"], name=host)
    assert managed_by(network, "arbiter") >= {"n1", "n2"}
    pcs.ok(ADD.format(host))
    assert holders(network, "n1", "n2") == {"n1", "n2", "desk"}


@pytest.mark.parametrize("then", ["quorum device remove", "cluster destroy --all --force"])
def test_token_from_0_7_0_is_refused_at_once_and_does_not_outlast_the_witness(pcs, then):
    pcs.ok(ADD.format("arbiter"))
    give_tokens_as_0_7_0_did(pcs.network, "arbiter", ("n1", "n2"))
    assert not managed_by(pcs.network, "arbiter") & {"n1", "n2"}
    pcs.ok(then)
    assert not managed_by(pcs.network, "arbiter") & {"n1", "n2"}


def test_host_auth_gives_the_witness_no_token(pcs):
    pcs.ok(ADD.format("arbiter"))
    pcs.ok(f"host auth n1 n2 arbiter {LOGIN}")
    assert "arbiter" not in holders(pcs.network, "n1", "n2")
    login = Authenticate(user="hacluster", password=PASSWORD, holder="another-name")
    with pytest.raises(InvalidRequestError, match="is the witness of this cluster"):
        perform(login, pcs.network.node("n1"), source="::ffff:192.168.222.33")


def test_shared_token_counts_from_every_host_but_the_witness(pcs, monkeypatch):
    pcs.ok(ADD.format("arbiter"))
    shared = TokenHolder(name="accepted-token", is_bound=False, is_shared=True)
    monkeypatch.setattr(MemoryNode, "find", lambda *_: shared)
    assert not managed_by(pcs.network, "arbiter") & {"n1", "n2"}
    assert managed_by(pcs.network, "desk") >= {"n1", "n2"}


def test_arbitrator_authenticates_and_fetches_only_the_files_of_booth(pcs):
    booth = b"site = 192.0.2.1\nsite = 192.0.2.2\narbitrator = 192.168.222.33\n"
    pcs.network.nodes["n1"].more_files[FileName.BOOTH_CONFIG, "booth"] = booth
    arbitrator = ClusterLine(pcs.network, "arbiter")
    arbitrator.ok(f"host auth n1 {LOGIN}")
    arbitrator.ok("booth pull n1")
    assert pcs.network.nodes["arbiter"].more_files[FileName.BOOTH_CONFIG, "booth"] == booth
    assert "is a booth arbitrator" in arbitrator.refused("cluster disable n1")
    assert "is a booth arbitrator" in arbitrator.refused("cluster corosync n1")


def test_node_that_is_removed_while_it_is_down_loses_its_tokens():
    network = make_cluster("n1", "n2", "n3")
    network.silent.add("n3")
    ClusterLine(network, "n1").ok("cluster node remove n3 --skip-offline --force")
    assert managed_by(network, "n3") == set()
    assert managed_by(network, "n2") == {"n1"}


def test_renamed_node_keeps_its_tokens(pcs):
    pcs.ok("cluster node rename-corosync n2 second")
    assert "n1" in managed_by(pcs.network, "n2")


def test_witness_that_is_added_as_a_node_manages_the_others(pcs):
    pcs.ok(ADD.format("arbiter"))
    pcs.ok("cluster node add arbiter")
    assert managed_by(pcs.network, "arbiter") >= {"n1", "n2"}


def test_host_behind_the_address_of_the_witness_is_told_that_and_not_to_authenticate(pcs):
    pcs.ok(ADD.format("arbiter"))
    pcs.network.nodes["desk"].addresses = pcs.network.nodes["arbiter"].addresses
    said = ClusterLine(pcs.network, "desk").refused("cluster disable n1")
    assert "or shares its address" in said and "host auth" not in said
