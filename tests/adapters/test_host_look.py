"""What is seen of this machine, with made-up programs; and datagrams from one end to the other."""

import socket
import threading
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from programs_of_others import Programs

from paceline.adapters.clients.peer_https import LinkError
from paceline.adapters.host import facts as host_look
from paceline.adapters.host.facts import LocalHostLook
from paceline.adapters.node_paths import NodePaths
from paceline.ports.node_calls import Datagrams, DatagramsTried, FileName, TryDatagrams
from paceline.ports.peers import Greeting, PeerProblem, Place, Trouble

ADDRESSES = """[{"ifname":"lo","flags":["LOOPBACK","UP"],"mtu":65536,"addr_info":
[{"local":"127.0.0.1","prefixlen":8,"scope":"host"}]},
{"ifname":"eth0","flags":["BROADCAST","UP"],"mtu":1500,"addr_info":
[{"local":"10.0.0.1","prefixlen":24,"scope":"global"},
{"local":"fe80::1","prefixlen":64,"scope":"link"}]},
{"ifname":"eth1","flags":["BROADCAST"]}]"""
LINKS = """Local node ID 1, transport knet
LINK ID 0 udp
	addr	= 10.0.0.1
	status:
		nodeid:          1:	localhost
		nodeid:          2:	connected
LINK ID
LINKS 7 udp
LINK ID 1 udp
	status:
		nodeid:          2:	disconnected"""
CONF = b"""totem {
    cluster_name: demo
}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 10.0.0.1
    }
}
"""


class Files:
    """The cluster's files that are there."""

    def __init__(self) -> None:
        self.known = {FileName.COROSYNC_CONF: CONF}

    def read(self, name: FileName) -> bytes | None:
        return self.known.get(name)

    def has_cluster_state(self) -> bool:
        return True


class Services:
    """No service runs."""

    def states(self, services: object) -> tuple[()]:
        return ()


@pytest.fixture
def look(tmp_path: Path, programs: Programs) -> LocalHostLook:
    """Return a look whose programs and folders are the test's."""
    paths = NodePaths(
        state=tmp_path / "not" / "yet" / "there",
        runtime=tmp_path / "run",
        corosync=tmp_path / "corosync",
        uidgid=tmp_path / "corosync" / "uidgid.d",
        booth=tmp_path / "booth",
        sbd_config=tmp_path / "etc" / "sbd",
    )
    return LocalHostLook(paths, Files(), Services(), programs.environment)  # type: ignore[arg-type]  # all it asks


def test_interfaces_links_and_versions_are_read_from_the_programs_words(
    look: LocalHostLook, programs: Programs
) -> None:
    programs.make("ip", says=ADDRESSES)
    programs.make("corosync", says="Corosync Cluster Engine, version '3.1.7'\nCopyright 'x'")
    programs.make("corosync-cfgtool", says=LINKS)
    programs.make("ufw")
    facts = look.facts(("127.0.0.1",))
    assert [(each.name, each.is_up, each.mtu) for each in facts.interfaces] == [
        ("eth0", True, 1500),
        ("eth1", False, 0),
    ]
    assert facts.interfaces[0].addresses == ("10.0.0.1/24",)
    assert facts.links == ((0, 2, "connected"), (1, 2, "disconnected"))
    assert facts.corosync_version == "3.1.7"
    assert facts.resolved == (("127.0.0.1", ("127.0.0.1",)),)
    assert (facts.cluster_name, facts.cluster_nodes) == ("demo", ("n1",))
    assert [name for name, _ in facts.engine_files] == [FileName.COROSYNC_CONF.value]
    assert facts.disk_free > 0


def test_machine_without_anything_says_what_is_missing(
    look: LocalHostLook, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(host_look, "_NEEDED_AGENT", (tmp_path / "IPaddr2", "resource-agents"))
    facts = look.facts(())
    assert facts.missing == ("corosync", "iproute2", "kmod", "resource-agents")
    assert (facts.interfaces, facts.links, facts.corosync_version) == ((), (), "")
    assert facts.firewall == ""


def test_program_that_fails_tells_nothing(look: LocalHostLook, programs: Programs) -> None:
    programs.make("ip", says=ADDRESSES, status=1)
    assert look.facts(()).interfaces == ()
    programs.make("ip", says="no JSON")
    assert look.facts(()).interfaces == ()


def _is_taken(port: int) -> bool:
    """Not by binding it: that would take it from the listener, now and then."""
    tables = (table.read_text() for table in Path("/proc/net").glob("udp*"))
    return any(f":{port:04X} " in table for table in tables)


ADDRESSES_HERE = ("127.0.0.1", "::1") if socket.has_dualstack_ipv6() else ("127.0.0.1",)


@pytest.mark.parametrize("address", ADDRESSES_HERE)
def test_largest_datagram_that_arrives_is_told_of_each_sender(
    look: LocalHostLook, monkeypatch: pytest.MonkeyPatch, address: str
) -> None:
    now = [0.0]
    clock = SimpleNamespace(monotonic=lambda: now[0], sleep=lambda _seconds: None)
    monkeypatch.setattr(host_look, "time", clock)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as link:
        link.bind(("127.0.0.1", 0))
        port = link.getsockname()[1]
    heard: list[DatagramsTried] = []
    wanted = TryDatagrams(role=Datagrams.LISTEN, token="token", port=port, wait_ms=5000)
    listening = threading.Thread(target=lambda: heard.append(look.try_datagrams(wanted)))
    listening.start()
    while listening.is_alive() and not _is_taken(port):
        time.sleep(0.001)
    for token, sizes in (("token", (1400, 100)), ("other", (1500,)), ("end", (10,))):
        now[0] = 10.0 if token == "end" else 0.0
        sent = TryDatagrams(
            role=Datagrams.SEND, token=token, port=port, addresses=(address,), sizes=sizes,
            wait_ms=1,
        )  # fmt: skip
        assert look.try_datagrams(sent).problem == ""
    listening.join()
    assert heard == [DatagramsTried(heard=((address, 1400),))]


def test_port_that_is_taken_is_told(look: LocalHostLook) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as link:
        link.bind(("", 0))
        wanted = TryDatagrams(role=Datagrams.LISTEN, token="t", port=link.getsockname()[1])
        assert look.try_datagrams(wanted).problem == "Address already in use"


def test_other_node_is_known_by_the_name_that_it_gives(
    look: LocalHostLook, monkeypatch: pytest.MonkeyPatch
) -> None:
    def greet(place: Place) -> Greeting:
        if place.port == 1:
            raise LinkError(PeerProblem(trouble=Trouble.REFUSED, address="10.0.0.3", port=1))
        return Greeting(
            name="n1", version="1", address="10.0.0.1", port=place.port, fingerprint="key",
            clock_ms=5, clock_error_ms=2,
        )  # fmt: skip

    monkeypatch.setattr("paceline.adapters.clients.peer_https.greet", greet)
    targets = (("n1", "10.0.0.1", 2224), ("n2", "10.0.0.1", 2224), ("n3", "10.0.0.3", 1))
    right, wrong, refused = look.probe(targets).seen
    assert right.detail == ""
    assert (right.state, right.key, right.clock_ms, right.clock_error_ms) == ("ok", "key", 5, 2)
    assert (wrong.name, wrong.state, wrong.detail) == ("n2", "wrong-node", "n1")
    assert (refused.name, refused.state, refused.address) == ("n3", "refused", "10.0.0.3")


def test_folders_for_corosyncs_log_are_told_where_they_are(
    look: LocalHostLook, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(host_look, "COROSYNC_LOG_FOLDERS", (f"{tmp_path}/none", str(tmp_path)))
    assert look.facts(()).log_folders == (str(tmp_path),)


@pytest.mark.parametrize("wait_ms", [300, 10**9])
def test_datagrams_are_spread_over_the_time_that_is_asked_for_up_to_a_limit(
    look: LocalHostLook, monkeypatch: pytest.MonkeyPatch, wait_ms: int
) -> None:
    pauses: list[float] = []
    monkeypatch.setattr(host_look, "time", SimpleNamespace(sleep=pauses.append))
    look.try_datagrams(TryDatagrams(role=Datagrams.SEND, token="t", port=1, wait_ms=wait_ms))
    assert 0 < sum(pauses) * 1000 < min(wait_ms, host_look.DATAGRAM_WAIT_MS_MAX)
