"""What is looked at on each node before it may be one of a cluster."""

import pytest

from paceline.commands.peers.checks import (
    check_fitness,
    check_not_in_cluster,
    check_own_addresses,
    check_versions_agree,
    leads_away,
    name_trouble,
    was_reached,
)
from paceline.commands.peers.trouble import clock_words, is_clock_apart
from paceline.model.corosync.corosync_conf import ConfNode
from paceline.model.findings import Findings
from paceline.ports.node_calls import (
    Interface,
    KnownHost,
    NodeFacts,
    PeerSeen,
    Service,
    ServiceState,
)

MIB = 1 << 20


def facts(**more: object) -> NodeFacts:
    """Return what a fit node says of itself."""
    interface = Interface(name="eth0", mtu=1500, is_up=True, addresses=("10.0.0.1/24",))
    fields: dict[str, object] = {
        "name": "n1", "time_ms": 0, "version": "1", "corosync_version": "3.1.7",
        "disk_free": 1000 * MIB, "interfaces": (interface,),
    }  # fmt: skip
    return NodeFacts(**(fields | more))  # type: ignore[arg-type]  # a test's short form


def codes(findings: Findings) -> list[str]:
    return [report.code for report in findings.reports]


@pytest.mark.parametrize(
    ("found", "expected"),
    [
        ({}, []),
        ({"missing": ("corosync",)}, ["not-installed"]),
        ({"corosync_version": "2.4.5"}, ["corosync-too-old"]),
        ({"corosync_version": ""}, []),
        ({"disk_free": 0}, ["disk-full"]),
    ],
)
def test_unfit_node_is_told_with_what_is_wrong(
    found: dict[str, object], expected: list[str]
) -> None:
    findings = Findings(is_forced=False)
    check_fitness(findings, "n1", facts(**found))
    assert codes(findings) == expected


def test_node_of_a_cluster_is_known_by_its_services_and_its_files() -> None:
    def state(service: Service, active: str) -> ServiceState:
        return ServiceState(service=service, active=active, enabled="enabled")

    for services, is_in_cluster, count in (
        ((state(Service.COROSYNC, "inactive"), state(Service.NODE_SERVICE, "active")), False, 0),
        ((state(Service.COROSYNC, "active"),), False, 1),
        ((), True, 1),
        ((state(Service.PACELINE, "active"),), True, 2),
    ):
        findings = Findings(is_forced=False)
        check_not_in_cluster(findings, "n1", facts(services=services, is_in_cluster=is_in_cluster))
        assert codes(findings) == ["in-cluster"] * count


def test_address_has_to_be_the_nodes_own_unless_it_is_a_name() -> None:
    findings = Findings(is_forced=False)
    nodes = [
        ConfNode(name="n1", nodeid=1, addresses=("10.0.0.1", "n1-b", "10.0.0.9")),
        ConfNode(name="n2", nodeid=2, addresses=("10.0.0.2",)),
    ]
    check_own_addresses(findings, nodes, {"n1": facts()})
    [report] = findings.reports
    assert report.message.startswith("'10.0.0.9' is not an address of 'n1', which has: 10.0.0.1")


@pytest.mark.parametrize(
    ("state", "key", "reached"),
    [
        ("ok", "", True),
        ("wrong-node", "k2", True),
        ("wrong-node", "k1", False),
        ("wrong-node", "", False),
        ("refused", "k2", False),
    ],
)
def test_node_under_another_name_is_known_by_its_key(state: str, key: str, reached: bool) -> None:
    hosts = [
        KnownHost(name=name, address=name, port=1, token="t", fingerprint=print_)
        for name, print_ in (("n1", "k1"), ("n2", "k2"), ("n3", ""))
    ]
    seen = PeerSeen(name="n2", address="10.0.0.2", port=1, state=state, key=key)
    assert was_reached(seen, hosts) is reached


def test_names_have_to_lead_to_one_address_on_all_nodes() -> None:
    def resolved(*addresses: str) -> NodeFacts:
        return facts(resolved=(("n1", addresses),))

    same = {"n1": resolved("127.0.1.1"), "n2": resolved("10.0.0.1"), "n3": resolved("10.0.0.1")}
    assert name_trouble("n1", same) == ("", "")
    other = same | {"n3": resolved("10.0.0.9")}
    assert (
        "resolves to different addresses: 10.0.0.1 on n2; 10.0.0.9 on n3"
        in name_trouble("n1", other)[0]
    )
    both = same | {"n1": resolved("127.0.1.1", "10.0.0.1")}
    assert name_trouble("n1", both)[1] == (
        "delete the line that gives n1 the address 127.0.1.1 from /etc/hosts on n1"
    )
    none = same | {"n3": resolved()}
    assert name_trouble("n1", none)[0] == "the name 'n1' cannot be resolved on n3"


def test_name_leads_away_when_none_of_its_addresses_is_ours() -> None:
    for addresses, expected in (
        (("10.0.0.1",), ""), (("10.0.0.9", "10.0.0.1"), ""), (("127.0.0.1",), ""),
        (("10.0.0.9",), "10.0.0.9"), ((), ""),
    ):  # fmt: skip
        assert leads_away("n1", facts(resolved=(("n1", addresses),))) == expected


def test_different_versions_are_told_once_for_each_program() -> None:
    findings = Findings(is_forced=False)
    check_versions_agree(findings, {"n1": facts(), "n2": facts(corosync_version="")})
    assert codes(findings) == []
    check_versions_agree(findings, {"n1": facts(), "n2": facts(version="2")})
    check_versions_agree(findings, {"n1": facts(), "n2": facts(corosync_version="3.1.8")})
    assert [report.message for report in findings.reports] == [
        "the nodes have different versions of Paceline: n1 1, n2 2",
        "the nodes have different versions of Corosync: n1 3.1.7, n2 3.1.8",
    ]


def test_clock_is_apart_only_where_the_call_cannot_explain_it() -> None:
    assert clock_words(-62_000) == "62.0 s behind"
    assert clock_words(1_200_000) == "20 min ahead of"
    assert not is_clock_apart(60_000, 60_000)
    assert is_clock_apart(-60_000, 10)
