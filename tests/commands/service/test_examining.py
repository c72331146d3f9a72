"""An examination observes: it connects to ports, and asks systemd and the servers."""

import json
from pathlib import Path

import pytest
from msgspec import structs
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.setup_in_memory import MemorySetup

from paceline.commands.request.snapshots import cluster_of
from paceline.model.service.decision import AVOID_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.ports.host_calls import Handshake, HostChanged, Listener, PathKind, PathState
from paceline.ports.setup_calls import MachineRead

SITE = "/etc/apache2/sites-enabled/site.conf"
VERIFY = "paceline service verify web"
ONE_SHOT = "LoadState=loaded\nType=oneshot\n"


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for system in map(cluster.system, NODES):
        system.paths["/run/systemd/system"] = PathState(kind=PathKind.DIRECTORY)
    return cluster


def install(cluster, server, files):
    for system in map(cluster.system, NODES):
        system.programs.add(server)
        system.units, system.listeners = {server: RUNNING}, ()
        for path, text in files.items():
            system.write(path, text)


def with_wanted_unit(system, wanted, error=""):
    """Apache's unit wants another, and its plain test may fail."""

    def run(program):
        if program.argv[:2] == ("systemctl", "show"):
            return HostChanged(out="Wants=a.service" if program.argv[-1] == "apache2" else wanted)
        is_test = "-t" in program.argv and "DUMP_INCLUDES" not in program.argv
        return HostChanged(status=1, err=error) if error and is_test else HostChanged()

    system.run = run


def tried_from_here(cluster):
    cluster.system("node1").connect = lambda *_: Handshake.ACCEPTED
    (own,) = json.loads(cluster.run(f"{VERIFY} --local --json"))["results"]
    return [each["node"] for each in own.get("connections", ())]


def test_port_of_a_standby_is_tried_from_the_other_node(cluster):
    cluster.run(WEB)
    cluster.system("node1").connect = lambda *_: Handshake.RESET
    assert "port 80" not in cluster.run(VERIFY)
    cluster.system("node1").connect = lambda *_: Handshake.REJECTED
    assert "port 80 of node2 cannot be reached from node1" in cluster.run(VERIFY, 1)
    results = json.loads(cluster.run(f"{VERIFY} --json", 1))["results"]
    assert [each["firewall"] for each in results] == [[[80, "open"]], [[80, "blocked"]]]
    cluster.system("node2").connect = lambda *_: Handshake.SILENT
    assert "whether clients can is unknown" in cluster.run(VERIFY)


def test_server_that_has_stopped_for_standby_mode_is_not_taken_for_a_firewall(cluster):
    cluster.run(f"{WEB} --warm")
    standby = cluster.system("node2")
    standby.listeners = (Listener(address="*", port=80),)
    cluster.run(VERIFY)
    cluster.run("pcs node standby node2")
    standby.listeners, cluster.system("node1").connect = (), lambda *_: Handshake.RESET
    (own,) = json.loads(cluster.run(f"{VERIFY} --local --json"))["results"]
    assert not own.get("connections")


@pytest.mark.parametrize("is_standby", [False, True])
def test_periodic_examination_tries_a_node_whose_result_still_holds(cluster, is_standby):
    cluster.run(f"{WEB} --warm")
    if is_standby:
        cluster.run("pcs node standby node2")
    cluster.system("node2").listeners = () if is_standby else (Listener(address="*", port=80),)
    cluster.run(VERIFY)
    assert tried_from_here(cluster) == ["node2"]


def test_port_of_a_node_that_is_being_fenced_is_not_tried(cluster, monkeypatch):
    def while_fencing(read, now_ms):
        now = cluster_of(read, now_ms)
        nodes = tuple(structs.replace(x, is_unclean=x.name == "node2") for x in now.status.nodes)
        return Snapshot(
            configuration=now.configuration, status=structs.replace(now.status, nodes=nodes)
        )

    cluster.run(WEB)
    cluster.run(VERIFY)
    monkeypatch.setattr("paceline.commands.service.examination_round.cluster_of", while_fencing)
    assert tried_from_here(cluster) == []


def test_https_port_is_offered_and_named_while_it_is_closed(cluster, monkeypatch):
    for system in map(cluster.system, NODES):
        system.write(SITE, "SSLCertificateFile /a.pem\n")
        system.connect = lambda _, port: Handshake.ACCEPTED if port == 80 else Handshake.REJECTED
    monkeypatch.setattr(
        MemorySetup,
        "read_machine",
        lambda _, ports: MachineRead(firewall="ufw", closed_ports=ports),
    )
    assert "443/tcp" in cluster.run(f"{WEB} --open-ports=no")
    assert "port 443 of node1 cannot be reached" in cluster.replicas.pcs("overview --json")[1]


def test_missing_key_is_excused_only_if_the_first_start_makes_it(cluster):
    cluster.run(WEB)
    standby, made = cluster.system("node2"), "/etc/pki/tls/certs/localhost.crt"
    with_wanted_unit(standby, ONE_SHOT, f"file '{made}' does not exist or is empty")
    cluster.run(VERIFY)
    standby.write(SITE, "SSLCertificateFile /a.pem\nSSLCertificateKeyFile /a.key\n")
    assert "/a.key, which apache needs, is missing" in cluster.run(VERIFY, 1)
    standby.write(made, "certificate")
    with_wanted_unit(standby, ONE_SHOT, "file '/etc/pki/tls/private/localhost.key' does not exist")
    assert "localhost.key' does not exist" in cluster.run(VERIFY, 1)


def test_only_a_wanted_unit_that_would_keep_running_excuses_a_backend(cluster):
    for system in map(cluster.system, NODES):
        system.write(SITE, "ProxyPass /app http://127.0.0.1:8080/\n")
    cluster.system("node1").listeners += (Listener(address="127.0.0.1", port=8080),)
    cluster.run(WEB)
    for wanted, status in ((ONE_SHOT, 1), ("LoadState=not-found", 1), ("LoadState=loaded", 0)):
        with_wanted_unit(cluster.system("node2"), wanted)
        cluster.run(VERIFY, status)


def test_nginx_that_cannot_bind_has_the_same_files_and_keeps_its_secrets(cluster):
    files = {
        "/etc/nginx/nginx.conf": "include mime.types; listen 192.168.222.30:80;",
        "/etc/nginx/mime.types": "types {}",
    }
    install(cluster, "nginx", files)

    def tests(node, **said):
        cluster.system(node).run = lambda x: HostChanged(**(said if "-T" in x.argv else {}))

    tests("node1", out="".join(f"# configuration file {path}:\n" for path in files))
    tests("node2", status=1, err="bind() failed (99: Cannot assign requested address)")
    cluster.run(f"{WEB} --server nginx --run-as agent")
    assert "not as on" not in cluster.run(VERIFY)
    tests("node2", status=1, err='invalid port in upstream "user:s3cret@host:8099" in /etc/a:3')
    assert '"user:********@host:8099" in /etc/a:3' in cluster.run(VERIFY, 1)
    assert "s3cret" not in cluster.replicas.pcs("overview --json")[1]


def test_haproxy_is_tested_with_the_arguments_of_its_unit(cluster):
    files = {
        "/etc/haproxy/haproxy.cfg": "global",
        "/etc/sites/a.cfg": "bind :80",
        "/etc/default/haproxy": '#EXTRAOPTS="-f /no"\nEXTRAOPTS="-S /run/a.sock -f /etc/sites"\n',
    }
    install(cluster, "haproxy", files)
    unit = """\
ExecStart={ path=haproxy ; argv[]=haproxy -Ws -f ${CONFIG} $EXTRAOPTS ; ignore_errors=no }
Environment=CONFIG=/etc/haproxy/haproxy.cfg "EXTRAOPTS=-S /run/a.sock"
EnvironmentFiles=/etc/default/haproxy (ignore_errors=yes)
"""
    valid = ("haproxy", "-c", "-f", "/etc/haproxy/haproxy.cfg", "-f", "/etc/sites")
    for system in map(cluster.system, NODES):
        system.run = lambda x: HostChanged(
            status=int("-c" in x.argv and x.argv != valid), out=unit if "show" in x.argv else ""
        )
    assert "can fail over" in cluster.run(f"{WEB} --server haproxy")


def test_drop_in_of_0_4_0_gives_way_unless_it_was_edited(cluster):
    cluster.run(WEB)
    new, old = (f"/etc/systemd/system/apache2.service.d/{x}paceline.conf" for x in ("00-", ""))
    first, second = map(cluster.system, NODES)
    first.write(old, first.paths.pop(new).text)
    second.write(old, second.paths.pop(new).text.replace("=3", "=30"))
    results = json.loads(cluster.run(f"{VERIFY} --json"))["results"]
    assert [each["node"] for each in results if each.get("is_outdated")] == ["node1"]
    cluster.run("paceline service repair")
    assert "TimeoutStopSec=3" in first.paths[new].text
    assert "TimeoutStopSec" not in first.paths[old].text
    assert "TimeoutStopSec=30" in second.paths[old].text


def test_verify_waits_for_an_outdated_mark_and_names_one_that_stays(cluster):
    cluster.run(WEB)
    assert cluster.set_attributes({f"{AVOID_PREFIX}web": "not-ready"}, node="node2").is_ok
    began_ms = cluster.replicas.wall_ms
    assert "it has the mark 'not-ready'" in cluster.run(VERIFY)
    assert cluster.replicas.wall_ms >= began_ms + 2_000


def test_further_services_cost_no_further_programs(cluster):
    system, counts = cluster.system("node1"), []
    system.run = lambda x: HostChanged(
        out="\n".join("Type=simple\n" for _ in x.argv[4:] if "show" in x.argv)
    )
    for number, unit in enumerate(("redis-server", "apache2")):
        cluster.run(f"paceline service add unit --unit {unit} --address 192.168.222.7{number}/24")
        system.changes.clear()
        cluster.run("paceline service verify --local")
        counts.append(len(system.changes))
    assert counts[0] == counts[1] > 0
