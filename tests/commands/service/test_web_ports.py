"""A web server with several ports, or one that is bound to a virtual IP."""

import pytest
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.pairs import Pair
from tests.commands.service.test_add import WEB
from tests.services.still_cluster import StillCluster

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.observation import Outcome
from paceline.ports.host_calls import Listener
from paceline.services.observer import Interfaces


@pytest.fixture
def pair(tmp_path):
    return Pair(tmp_path)


HAPROXY = f"{WEB} --server haproxy"
TWO_PORTS = "listen stats\n mode http\n bind :1936\nfrontend api\n bind :7443\n default_backend b\n"


def test_script_is_told_the_choice_and_a_dialogue_asks(pair):
    pair.install_haproxy(TWO_PORTS)
    said = " ".join(pair.run(f"{HAPROXY} --dry-run").split())
    assert "port 7443 was chosen" in said and "also listens on 1936" in said
    pair.files.write("answers", "192.168.222.30/24\n1936\nn\ny\ny\n")
    pair.run("paceline service add web --server haproxy < answers")
    assert pair.shown("web")["options"]["port"] == "1936"


@pytest.mark.parametrize(("address", "version"), [("192.168.222.30", 4), ("[fd00:0::2]", 6)])
def test_any_port_at_any_virtual_ip_needs_nonlocal_bind(pair, address, version):
    pair.install_haproxy(f"frontend a\n bind *:80\nfrontend b\n bind {address}:7443\n")
    line = f"{HAPROXY} --port 80 --more-addresses fd00::2/64 --stateless"
    assert f"net.ipv{version}.ip_nonlocal_bind=1" in pair.refused(line)
    pair.allow_nonlocal_bind(version)
    pair.run(line)


def test_server_that_listens_only_on_the_virtual_ip_is_ready(pair):
    pair.install_haproxy("frontend a\n bind 192.168.222.30:80 transparent\n")
    pair.run(f"{HAPROXY} --stateless")
    for system in pair.systems:
        system.answer_site = lambda _url, _name: "refused"
        system.listeners = (Listener(address="192.168.222.30", port=80, program="haproxy"),)
    assert "node2: ready" in pair.run("paceline service verify web")
    pair.system("node2").listeners = ()
    assert "on node2 does not answer" in pair.run("paceline service verify web", 1)


def test_failing_command_moves_a_bound_server_without_waiting_for_the_other_check(pair):
    pair.install_haproxy("frontend a\n bind 192.168.222.30:80 transparent\n")
    for system in pair.systems:
        system.programs.add("ask")
    pair.run(f"{HAPROXY} --stateless --check-command ask")
    still, failing = StillCluster(cluster_of(pair.replicas.pcs.read(), 0)), []
    for system, watch in zip(pair.systems, still.watches.values(), strict=True):
        watch.follow_interfaces(Interfaces(addresses=system.addresses), 0)

    def answer(node, question):
        if question.target.command:
            return Outcome.ERROR if node in failing else Outcome.SERVED
        return Outcome.REFUSED if question.place else Outcome.SERVED

    still.answer = answer
    still.wait(5)
    failing.append("node1")
    assert still.seconds_until_marked() <= 4


def test_port_80_comes_before_443_even_without_a_backend(pair):
    pair.install_haproxy(TWO_PORTS.replace("1936", "80").replace("7443", "443"))
    pair.run(HAPROXY)
    assert pair.shown("web")["options"]["port"] == "80"


@pytest.mark.parametrize(
    ("first", "expected"),
    [("root /srv/a", "8081"), ("stub_status", "9000")],
    ids=["site", "status"],
)
@pytest.mark.parametrize("sockets", [(8081, 9000), (9000, 8081)])
def test_first_site_of_the_configuration_gets_the_service(pair, sockets, first, expected):
    """The kernel lists sockets in an order that changes with each boot."""
    for system in pair.systems:
        system.programs.add("nginx")
        system.write(
            "/etc/nginx/nginx.conf",
            f"server {{ listen 8081; location / {{ {first}; }} }}\n"
            "server { listen 9000; root /srv/b; }\n",
        )
        system.units = {"nginx": RUNNING}
        system.listeners = tuple(Listener(address="*", port=x, program="nginx") for x in sockets)
    said = " ".join(pair.run(f"{WEB} --server nginx --take-over --dry-run").split())
    assert f"port {expected} was chosen" in said
