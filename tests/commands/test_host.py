"""Nodes get to know each other."""

import pytest
from tests.commands.nodes_in_memory import PASSWORD, Asked, MemoryNetwork, ask, ports_of

from paceline.commands.dispatch.rendering import render_report
from paceline.commands.host import (
    auth_cluster,
    auth_hosts,
    deauth_holders,
    deauth_hosts,
    parse_places,
)
from paceline.commands.peers.introducing import revoke_tokens_of_remote
from paceline.commands.request.contract import UsageError
from paceline.model.errors import InvalidRequestError
from paceline.ports.node_calls import Authenticate, FilesRead, GetFiles
from paceline.runtime.node_actions import perform


def _network(*names: str) -> MemoryNetwork:
    network = MemoryNetwork()
    network.add(*names)
    return network


def _errors(asked: Asked) -> str:
    return "\n".join(render_report(report) for report in asked.request.findings.reports)


def test_auth_lets_every_node_drive_every_other() -> None:
    network = _network("worker1", "worker2", "worker3")
    asked = ask("cluster auth", "worker1", "worker2", "worker3", answers=("hacluster", PASSWORD))
    auth_cluster(asked.request, ports_of(network, "worker1"))
    assert asked.shown[:2] == ["Username: ", "Password: "]
    assert asked.shown[2:] == [f"worker{n}: Authorized" for n in (1, 2, 3)]
    assert not asked.request.findings.reports
    for name, node in network.nodes.items():
        for other in network.nodes:
            if other != name:
                token = node.hosts[other].token
                assert network.nodes[other].issued[token] == name


def test_auth_with_local_gives_the_other_nodes_no_tokens() -> None:
    network = _network("worker1", "worker2")
    asked = ask("cluster auth", "worker1", "worker2", u="hacluster", p=PASSWORD, local="")
    auth_cluster(asked.request, ports_of(network, "worker1"))
    assert "worker2" in network.nodes["worker1"].hosts
    assert not network.nodes["worker2"].hosts


def test_auth_does_not_ask_when_user_and_password_are_given() -> None:
    network = _network("worker1")
    asked = ask("host auth", "worker1", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert asked.shown == ["worker1: Authorized"]


def test_auth_names_port_and_commands_when_a_node_is_silent() -> None:
    network = _network("worker1", "worker2")
    network.silent.add("worker2")
    asked = ask("cluster auth", "worker1", "worker2", u="hacluster", p=PASSWORD)
    auth_cluster(asked.request, ports_of(network, "worker1"))
    assert asked.shown == ["worker1: Authorized"]
    text = _errors(asked)
    assert text.startswith("Error: Unable to communicate with worker2\n")
    assert "192.168.222.32 port 2224/tcp: connection timed out" in text
    assert "firewall-cmd --permanent --add-port=2224/tcp" in text
    assert "ufw allow 2224/tcp" in text
    assert "nft insert rule" in text


def test_auth_names_the_node_when_the_password_is_wrong() -> None:
    network = _network("worker1")
    asked = ask("cluster auth", "worker1", u="hacluster", p="guess")
    auth_cluster(asked.request, ports_of(network, "worker1"))
    assert _errors(asked) == "Error: worker1: Username and/or password is incorrect"
    assert not network.nodes["worker1"].issued


def test_auth_says_who_answered_when_a_name_leads_to_another_node() -> None:
    network = _network("worker1", "worker2")
    network.misled["worker2"] = "worker1"
    asked = ask("host auth", "worker2", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert "identifies itself as 'worker1', use --force to override" in _errors(asked)
    assert not network.nodes["worker1"].hosts


def test_auth_says_that_a_name_is_unknown() -> None:
    network = _network("worker1")
    asked = ask("host auth", "nobody", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert "the name 'nobody' cannot be resolved on this node" in _errors(asked)


def test_auth_names_the_address_that_is_none() -> None:
    network = _network("worker1")
    asked = ask("host auth", "nobody", "addr=10.0.0.1x", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert "'10.0.0.1x', the address given for nobody, is not" in _errors(asked)


def test_auth_names_the_options_that_no_host_has() -> None:
    asked = ask("host auth", "worker1", "port=1", "x=2", "worker2", "addr=10.0.0.1", "y=3")
    with pytest.raises(InvalidRequestError) as caught:
        auth_hosts(asked.request, ports_of(_network("worker1"), "worker1"))
    assert [report.message for report in caught.value.reports] == [
        "Unknown options port, x for host 'worker1'",
        "Unknown options y for host 'worker2'",
    ]
    assert not asked.shown


def test_auth_tells_who_could_not_keep_the_others() -> None:
    """Its commands would fail later, and nobody would know why."""
    network = _network("worker1", "worker2")
    asked = ask("host auth", "worker1", "worker2", u="hacluster", p=PASSWORD)
    network.nodes["worker2"].broken.add("hosts")
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert "worker2: internal error: see journalctl -u paceline-api on that node" in _errors(asked)


def test_auth_warns_when_a_clock_is_apart() -> None:
    network = _network("worker1", "worker2")
    network.nodes["worker2"].clock_ms = -62_000
    asked = ask("host auth", "worker2", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    assert asked.shown == ["worker2: Authorized"]
    assert "Warning: worker2: its clock is 62.0 s behind this node's" in _errors(asked)


def test_auth_refuses_another_key_than_was_pinned() -> None:
    network = _network("worker1", "worker2")
    first = ask("host auth", "worker2", u="hacluster", p=PASSWORD)
    auth_hosts(first.request, ports_of(network, "worker1"))
    local = network.nodes["worker1"]
    (known,) = local.hosts.values()
    local.hosts = {"worker2": type(known)(**{**_fields(known), "fingerprint": "another"})}
    again = ask("host auth", "worker2", u="hacluster", p=PASSWORD)
    auth_hosts(again.request, ports_of(network, "worker1"))
    assert "has changed since it was last authenticated" in _errors(again)
    assert again.shown == []


def _fields(host: object) -> dict[str, object]:
    names = ("name", "address", "port", "token", "fingerprint")
    return {name: getattr(host, name) for name in names}


def test_deauth_voids_the_tokens_on_the_other_side() -> None:
    network = _network("worker1", "worker2")
    ports = ports_of(network, "worker1")
    auth_hosts(ask("host auth", "worker2", u="hacluster", p=PASSWORD).request, ports)
    asked = ask("host deauth", "worker2")
    deauth_hosts(asked.request, ports)
    assert not network.nodes["worker1"].hosts
    assert not network.nodes["worker2"].issued
    assert not asked.request.findings.reports


def test_tokens_given_to_a_host_are_voided_here() -> None:
    network = _network("worker1", "worker2")
    asked = ask("host auth", "worker1", "worker2", u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    ports = ports_of(network, "worker2")
    assert set(network.nodes["worker2"].issued.values()) == {"worker1"}
    deauth_holders(ask("pcsd deauth", "worker1").request, ports)
    assert not network.nodes["worker2"].issued
    with pytest.raises(UsageError):
        deauth_holders(ask("pcsd deauth").request, ports)


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (("n1", "addr=10.0.0.1", "n2"), [("n1", "10.0.0.1", 2224), ("n2", "", 2224)]),
        (("n1", "addr=10.0.0.1:3000"), [("n1", "10.0.0.1", 3000)]),
        (("n1", "addr=[fe80::1]:1"), [("n1", "fe80::1", 1)]),
        (("n1", "addr=fe80::1"), [("n1", "fe80::1", 2224)]),
    ],
)
def test_hosts_are_read_with_their_addresses(
    words: tuple[str, ...], expected: list[tuple[str, str, int]]
) -> None:
    found = [(place.name, place.address, place.port) for place in parse_places(words)]
    assert found == expected


@pytest.mark.parametrize(
    ("words", "error", "message"),
    [
        (("addr=10.0.0.1", "n1"), UsageError, "wrong usage"),
        (("n1", "address=10.0.0.1"), InvalidRequestError, "Unknown options address for host 'n1'"),
        (("n1", "addr=a:0"), InvalidRequestError, "Invalid port number '0'"),
        (("n1", "addr=a:65536"), InvalidRequestError, "Invalid port number '65536'"),
        (("n1", "n2", "n1"), InvalidRequestError, "used more than once: 'n1'"),
    ],
)
def test_wrong_hosts_are_refused_before_anybody_is_asked(
    words: tuple[str, ...], error: type[Exception], message: str
) -> None:
    with pytest.raises(error, match=message):
        parse_places(words)


def _with_remote_nodes(*remote: str) -> MemoryNetwork:
    """Return two members, whose configuration has these remote nodes, and hosts far1 and far2."""
    network = _network("worker1", "worker2", "far1", "far2")
    _configure_remote(network, *remote)
    return network


def _configure_remote(network: MemoryNetwork, *remote: str) -> None:
    each = '<primitive id="{}" class="ocf" provider="pacemaker" type="remote"/>'
    resources = f"<resources>{''.join(map(each.format, remote))}</resources>"
    for name in ("worker1", "worker2"):
        document = f"<cib><configuration>{resources}</configuration></cib>"
        network.nodes[name].configuration = document.encode()


def _auth(network: MemoryNetwork, local: str, *names: str) -> Asked:
    asked = ask("host auth", *names, u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, local))
    return asked


def _driven_by(network: MemoryNetwork, name: str) -> set[str]:
    asked = [(other, GetFiles(names=())) for other in network.nodes if other != name]
    answers = ports_of(network, name).open_peers().ask(asked, FilesRead)
    return {other for other, answer in answers if isinstance(answer, FilesRead)}


@pytest.mark.parametrize("local", ["worker1", "desk"])
def test_auth_gives_remote_nodes_no_token(local: str) -> None:
    network = _with_remote_nodes("far1", "far2")
    network.add("desk")
    asked = _auth(network, local, "worker1", "worker2", "far1", "far2")
    assert "far1 is a remote node or a witness: it gets no token" in _errors(asked)
    assert "Error" not in _errors(asked)
    assert [host.token for host in network.nodes["far1"].hosts.values()] == [""]
    assert _driven_by(network, "worker2") == {"worker1", "far1", "far2"}


def test_remote_nodes_that_are_authenticated_together_do_not_drive_each_other() -> None:
    network = _with_remote_nodes("far1", "far2")
    _auth(network, "worker1", "far1", "far2")
    assert _driven_by(network, "far1") == set()
    assert _driven_by(network, "worker1") == {"far1", "far2"}


def test_token_from_before_a_host_became_a_remote_node_does_not_count() -> None:
    network = _with_remote_nodes()
    _auth(network, "worker1", "worker1", "worker2", "far1")
    assert _driven_by(network, "far1") == {"worker1", "worker2"}
    _configure_remote(network, "far1")
    assert _driven_by(network, "far1") == set()


def test_password_buys_a_remote_node_no_token() -> None:
    member = _with_remote_nodes("far1").node("worker1")
    with pytest.raises(InvalidRequestError, match=r"'FAR1\.example\.com' is a remote node"):
        perform(
            Authenticate(user="hacluster", password=PASSWORD, holder="FAR1.example.com"), member
        )


def test_new_remote_node_loses_its_tokens_and_accepts_none_of_other_remote_nodes() -> None:
    network = _with_remote_nodes()
    request = _auth(network, "worker1", "worker1", "worker2", "far1", "far2").request
    peers = ports_of(network, "worker1").open_peers()
    revoke_tokens_of_remote(
        request, peers, "far2", members=("worker1", "worker2"), remote=("far1",)
    )
    assert _driven_by(network, "far2") == set()
    assert "far2" not in _driven_by(network, "far1")
    assert _driven_by(network, "worker2") == {"worker1", "far1", "far2"}
