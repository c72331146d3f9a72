"""`cibsecret`: the value is on the nodes, the configuration has only a mark."""

import pytest
from tests.commands.nodes_in_memory import MemoryNetwork, MemoryPeers
from tests.commands.tools.tool_bench import CIB, STATUS, Bench

from paceline.commands.tools.cibsecret import cibsecret
from paceline.commands.tools.contract import Said
from paceline.ports.node_calls import FileName, KnownHost

MARK = b'value="lrm://"'


class Place:
    """Two nodes that know each other, and the tool on the first."""

    def __init__(self) -> None:
        self.network = MemoryNetwork()
        self.network.add("n1", "n2")
        token = self.network.nodes["n2"].issue("n1")
        host = KnownHost(name="n2", address="", port=2224, token=token, fingerprint="")
        self.network.nodes["n1"].remember((host,))
        for node in self.network.nodes.values():
            node.files[FileName.CLUSTER_CA] = b"authority"
            node.files[FileName.NODE_CERTIFICATE] = f"certificate of {node.name}".encode()
        self.bench = Bench()
        self.bench.ports = self.bench.ports._replace(
            open_node=lambda: self.network.node("n1"),
            open_peers=lambda: MemoryPeers(self.network, "n1"),
        )

    def run(self, *words: str) -> Said:
        return self.bench.run(cibsecret, *words)

    def kept(self, node: str) -> dict[str, bytes]:
        files = self.network.nodes[node].more_files
        return {name: files[kind, name] for kind, name in files if kind is FileName.RESOURCE_SECRET}

    @property
    def document(self) -> bytes:
        return self.bench.store.document


def test_value_is_set_on_all_nodes_and_a_mark_in_the_configuration() -> None:
    place = Place()
    assert place.run("set", "A", "passwd", "s3cret") == Said()
    assert place.kept("n1") == place.kept("n2") == {"A:passwd": b"s3cret"}
    assert MARK in place.document
    assert b"s3cret" not in place.document
    assert place.run("get", "A", "passwd").out == "s3cret"
    assert place.run("check", "A", "passwd").status == 0
    assert place.run("delete", "A", "passwd").status == 0
    assert place.kept("n1") == place.kept("n2") == {}
    assert b"passwd" not in place.document


def test_plain_value_is_stashed_and_brought_back() -> None:
    place = Place()
    plain = b'<instance_attributes id="a"><nvpair id="a1" name="passwd" value="old"/></'
    place.bench.store.document = CIB.replace(
        b'type="Dummy"/>', b'type="Dummy">' + plain + b"instance_attributes></primitive>"
    )
    assert place.run("set", "A", "passwd", "new").status == 108
    assert place.run("get", "A", "passwd").status == 105
    stashed = place.run("stash", "A", "passwd")
    assert stashed.status == 0
    assert "older versions of the configuration" in stashed.err
    assert place.kept("n2") == {"A:passwd": b"old"}
    assert MARK in place.document
    assert place.run("stash", "A", "passwd").status == 108
    assert place.run("unstash", "A", "passwd").status == 0
    assert place.kept("n2") == {}
    assert b'value="old"' in place.document


def test_node_that_is_away_gets_the_values_when_they_are_sent_again() -> None:
    place = Place()
    place.network.silent.add("n2")
    said = place.run("set", "A", "passwd", "s3cret")
    assert said.status == 0
    assert "cibsecret sync" in said.err
    assert place.run("sync").status == 1
    place.network.silent.clear()
    other = place.run("check", "A", "passwd")
    assert (other.status, other.err) == (104, "n2: has no value")
    assert place.run("sync") == Said()
    assert place.run("check", "A", "passwd").status == 0


def test_without_the_configuration_only_the_files_change() -> None:
    place = Place()
    assert place.run("-C", "set", "anything", "passwd", "x").status == 0
    assert place.kept("n2") == {"anything:passwd": b"x"}
    assert place.document == CIB


@pytest.mark.parametrize(
    ("words", "status"),
    [
        ("set A passwd", 64), ("get A", 64), ("-C stash A passwd", 64), ("forget A passwd", 64),
        ("-C", 64), ("set A ../../x y", 64), ("set nothing passwd x", 105), ("get A passwd", 105),
    ],
)  # fmt: skip
def test_wrong_words_change_nothing(words: str, status: int) -> None:
    place = Place()
    said = place.run(*words.split())
    assert said.status == status
    assert said.err
    assert place.kept("n1") == {}
    assert place.document == CIB


def running(name):
    """Return a place where A has this secret and runs on n2."""
    place = Place()
    assert place.run("set", "A", name, "one") == Said()
    nodes = [dict(node) for node in STATUS["nodes"]]
    nodes[1]["activations"] = [{"resource": "A:0", "node": "n2"}]
    ask = place.bench.daemon.ask
    place.bench.daemon.ask = lambda request, **limits: (
        {**ask(request, **limits), "status": {**STATUS, "nodes": nodes}}
    )
    return place


@pytest.mark.parametrize("line", ["set A state two", "-C set A state two", "-C delete A state"])
@pytest.mark.safety("0.2.0")
def test_value_that_may_identify_a_running_copy_is_not_changed(line):
    place = running("state")
    said = place.run(*line.split())
    assert said.status == 107
    assert "pcs resource disable A --wait" in said.err
    assert place.kept("n2") == {"A:state": b"one"}
    assert place.run("set", "A", "state", "one").status == 0
    assert place.run("--force", *line.split()).status == 0
    assert place.kept("n2") != {"A:state": b"one"}


def test_password_of_a_running_resource_can_be_changed():
    place = running("passwd")
    assert place.run("set", "A", "passwd", "two") == Said()


@pytest.mark.parametrize("command", ["delete", "unstash"])
@pytest.mark.parametrize("name", ["state", "passwd"])
def test_value_stays_on_the_nodes_for_the_stop_of_a_running_copy(command, name):
    place = running(name)
    said = place.run(command, "A", name)
    assert (said.status, MARK in place.document) == (0, False)
    assert f"cibsecret -C --force delete A {name}" in said.err
    assert place.kept("n2") == {f"A:{name}": b"one"}


@pytest.mark.parametrize("line", ["sync", "set A state two"])
def test_value_of_the_node_that_runs_the_copy_counts_and_not_the_local_one(line):
    place = running("state")
    place.network.nodes["n1"].more_files[FileName.RESOURCE_SECRET, "A:state"] = b"two"
    assert place.run(*line.split()).status == 107
    assert place.kept("n2") == {"A:state": b"one"}
    assert place.run("--force", *line.split()).status == 0
    assert place.kept("n2") == {"A:state": b"two"}


def test_idle_node_with_an_outdated_value_gets_the_running_one():
    place = running("state")
    place.network.nodes["n1"].more_files[FileName.RESOURCE_SECRET, "A:state"] = b"old"
    assert place.run("set", "A", "state", "one").status == 0
    assert place.kept("n1") == {"A:state": b"one"}


@pytest.mark.parametrize("name", ["key", "api_token", "bypass", "password_file"])
def test_key_or_token_may_identify_a_running_copy(name):
    assert running(name).run("set", "A", name, "two").status == 107
