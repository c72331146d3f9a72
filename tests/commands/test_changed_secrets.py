"""A parameter that `cibsecret` keeps stays out of the configuration when it is changed."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster

from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.node_calls import FileName
from paceline.ports.peers import PeerProblem, Trouble
from paceline.runtime.user_ports import CheckedPeers

RESOURCES = (
    "stonith create bmc fence_ipmilan ip=192.0.2.1 pcmk_host_list=node1,node2 --force",
    "resource create app ocf:pacemaker:Dummy",
)
UPDATE = "pcs stonith update bmc password=n3w-one"


class Cluster(ExampleCluster):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, ("node1", "node2"), RESOURCES)
        self.run("cibsecret set bmc password old")

    def stored(self, instance: str = "bmc:password") -> list[str]:
        hosts = (self.network.nodes[name] for name in ("node1", "node2"))
        return [each.more_files[FileName.RESOURCE_SECRET, instance].decode() for each in hosts]

    def shows(self, text: str) -> bool:
        return text in self.run("pcs cluster cib")


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


@pytest.mark.parametrize(
    "line",
    [
        UPDATE,
        "crm_resource -r bmc -p password -v n3w-one",
        f"paceline config batch '{UPDATE}'",  # The web UI applies its forms in this way.
    ],
)
def test_typed_password_goes_to_the_nodes(cluster: Cluster, line: str) -> None:
    said = cluster.run(line)
    assert "stored as a secret" in said and "config undo" not in said
    assert cluster.stored() == ["n3w-one"] * 2
    assert cluster.shows("lrm://") and not cluster.shows("n3w-one")


def test_other_parameters_of_the_command_are_changed_and_can_be_undone(cluster: Cluster) -> None:
    cluster.run("cibsecret set app passwd old")
    line = "resource update app passwd=n3w-one fake=other --force"
    said = cluster.run(f"paceline config batch '{line}' --output-format=json")
    result = json.loads(said.splitlines()[-1])
    assert cluster.stored("app:passwd") == ["n3w-one"] * 2
    assert cluster.shows('value="other"') and not cluster.shows("n3w-one")
    cluster.run(f"paceline config undo {result['epochs'][0]}")
    assert not cluster.shows('value="other"')


def test_dry_run_says_what_would_happen_and_stores_nothing(cluster: Cluster) -> None:
    assert "stays a secret" in cluster.run(f"{UPDATE} --dry-run")
    assert cluster.stored() == ["old"] * 2


def test_node_that_is_down_is_named(cluster: Cluster) -> None:
    cluster.network.silent.add("node2")
    assert "node2 did not get the new secret" in cluster.run(UPDATE)
    assert cluster.stored() == ["n3w-one", "old"]


def test_password_that_this_node_cannot_store_is_taken_back(cluster: Cluster) -> None:
    ports_for = cluster._ports

    def with_full_disk(places: Places) -> Ports:
        ports = ports_for(places)
        peers = ports.open_peers()
        ask, failure = peers.ask, ("node1", PeerProblem(trouble=Trouble.REFUSED_CALL))
        peers.ask = lambda asked, kind: [failure, *ask([x for x in asked if x[0] != "node1"], kind)]
        return replace(ports, open_peers=lambda: peers)

    cluster._ports = with_full_disk
    assert "this node did not store it" in cluster.run(UPDATE, 1)
    assert cluster.stored() == ["old"] * 2


@pytest.mark.parametrize("code", ["refused", "version-moved"])
def test_refused_change_keeps_the_old_password(cluster: Cluster, code: str) -> None:
    ask = cluster.ask
    cluster.ask = lambda request, **_: (
        {"ok": False, "code": code, "message": "no"}
        if request["do"] == "configure"
        else ask(request)
    )
    cluster.run(f"{UPDATE} ip=192.0.2.2", 1)
    assert cluster.stored() == ["old"] * 2


def test_user_who_may_not_write_secrets_is_refused(cluster: Cluster) -> None:
    ports_for = cluster._ports

    def check(right: Right) -> None:
        raise refusal("not-permitted", f"alice lacks the right {right.name}")

    def limited(places: Places) -> Ports:
        ports = ports_for(places)
        return replace(ports, open_peers=lambda: CheckedPeers(ports.open_peers(), check))

    cluster._ports = limited
    assert "run as root:  cibsecret set bmc password VALUE" in cluster.run(UPDATE, 1)
    assert cluster.stored() == ["old"] * 2 and not cluster.shows("n3w-one")


def test_tool_that_acts_for_another_user_changes_no_secret(cluster: Cluster) -> None:
    ports_for = cluster._tool_ports
    cluster._tool_ports = lambda *given: ports_for(*given)._replace(user="alice")  # CIB_user
    said = cluster.run("crm_resource -r bmc -p password -v n3w-one", 1)
    assert "acts for user 'alice'" in said
    assert cluster.stored() == ["old"] * 2 and not cluster.shows("n3w-one")


def test_secret_that_may_identify_a_running_copy_is_configured_with_a_warning(
    cluster: Cluster,
) -> None:
    cluster.run("cibsecret set app fake old")
    assert "cibsecret stash app fake" in cluster.run("pcs resource update app fake=n3w")
    assert cluster.stored("app:fake") == ["old"] * 2 and cluster.shows("n3w")


@pytest.mark.parametrize("push", ["pcs cluster cib-push new.xml", "cibadmin --replace -x new.xml"])
def test_file_is_stored_as_it_is_with_a_warning(cluster: Cluster, push: str) -> None:
    cluster.run("pcs cluster cib new.xml")
    assert "as plain text" in cluster.run(UPDATE.replace("pcs", "pcs -f new.xml"))
    assert "cibsecret stash bmc password" in cluster.run(push)
    assert cluster.stored() == ["old"] * 2 and cluster.shows("n3w-one")


def test_secret_can_still_be_ended_or_removed(cluster: Cluster) -> None:
    assert cluster.run("cibsecret unstash bmc password") == ""
    assert cluster.shows('value="old"')
    cluster.run("cibsecret stash bmc password")
    cluster.run("pcs stonith update bmc password=")
    assert not cluster.shows("lrm://")
