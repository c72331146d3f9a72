"""How the recipe `web` runs a server, and finds out where and how it listens."""

import json
from pathlib import Path

import pytest
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, STATUS_PAGE, WEB, Cluster

from paceline.commands.service import earlier_units
from paceline.commands.service.addresses import is_reached_at
from paceline.commands.service.builtin.web.servers import read_backends, read_listens
from paceline.ports.host_calls import Listener, PathKind, PathState

V4, V6 = "192.0.2.1", "fd00::1"


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


@pytest.mark.parametrize(
    ("server", "text", "at_v4", "at_v6"),
    [
        ("apache", "Listen 80\nListen 0.0.0.0:81\nListen [::]:82 https", [80, 81, 82], [80, 82]),
        ("nginx", "server { listen 80; listen [::]:81; }", [80], [81]),
        ("nginx", "listen [::]:80 ipv6only=off;\nlisten unix:/run/a.sock;", [80], [80]),
        ("nginx", f"listen {V4}; listen 127.0.0.1:81;", [80], []),
        ("haproxy", "bind *:80,*:443\nbind ipv4@:81", [80, 443, 81], []),
        ("haproxy", "listen stats\n bind :::80 v4v6\n bind :::81 v6only", [80], [80, 81]),
    ],
)
def test_configuration_says_which_ports_an_address_has(server, text, at_v4, at_v6):
    sockets = [each.socket for each in read_listens(server, text)]
    found = [[x.port for x in sockets if is_reached_at(x, address)] for address in (V4, V6)]
    assert found == [at_v4, at_v6]


def with_nginx(cluster, text, port, answer_site):
    for system in map(cluster.system, NODES):
        system.programs.add("nginx")
        system.write("/etc/nginx/nginx.conf", text)
        system.units = {"nginx": RUNNING}
        system.listeners = (Listener(address="*", port=port, program="nginx", version=4),)
        system.answer_site = answer_site


def check_of(cluster):
    cluster.run(f"{WEB} --server nginx")
    check = json.loads(cluster.run("paceline service show web --json"))["check"]
    return check["url"], check["host"]


def test_tls_is_found_by_asking_the_server_whatever_its_port(cluster):
    with_nginx(cluster, "include x;", 8443, lambda url, _: "HTTP status 503" * ("https" in url))
    assert check_of(cluster) == ("https://192.168.222.30:8443/", "")


def test_site_that_is_served_only_by_name_is_checked_by_it(cluster):
    def answer(url, name):
        return "the TLS handshake failed" if "https" in url else "" if name else "closed"

    with_nginx(cluster, "listen 80; server_name _ *.test shop.test;", 80, answer)
    assert check_of(cluster) == ("http://192.168.222.30:80/", "shop.test")


def test_ipv6_address_is_refused_for_a_server_that_listens_only_on_ipv4(cluster):
    with_nginx(cluster, "listen 80;", 80, lambda *_: "")
    for number, system in enumerate(map(cluster.system, NODES), start=1):
        system.addresses = (f"fd00::{number}/64",)
    line = "paceline service add web --server nginx --address fd00::30/64"
    assert "does not listen on fd00::30" in cluster.refused(line)


def with_systemd(cluster):
    for system in map(cluster.system, NODES):
        system.paths["/run/systemd/system"] = PathState(kind=PathKind.DIRECTORY)


def test_server_runs_as_its_unit_where_there_is_systemd(cluster):
    with_systemd(cluster)
    assert "web-server systemd:apache2" in cluster.run(WEB)
    assert not any(path == STATUS_PAGE for path in cluster.system("node1").paths)
    cluster.run("paceline service remove web")
    assert [x for x in cluster.system("node1").paths if "paceline" in x] == [earlier_units.PATH]


def test_service_of_an_earlier_release_keeps_its_agent(cluster):
    cluster.run(WEB)
    options = "address=192.168.222.30/24 server=apache port=80"
    cluster.run(f"paceline resource meta web 'paceline-service-options={options}'")
    with_systemd(cluster)
    cluster.run("paceline service update web --address 192.168.222.29")
    assert "web-server (ocf:heartbeat:apache)" in cluster.run("paceline service show web")
    assert not any("service.d" in path for path in cluster.system("node1").paths)


@pytest.mark.parametrize("problem", ["", "HTTP status 404", "HTTP status 503"])
def test_check_is_strict_at_once_only_for_a_site_that_has_a_start_page(cluster, problem):
    with_nginx(cluster, "listen 80;", 80, lambda url, _: "closed" if "https" in url else problem)
    cluster.run(f"{WEB} --server nginx")
    cluster.run("paceline service update web --address 192.168.222.29/24")
    assert ("once it has seen a page" in cluster.run("paceline service show web")) == bool(problem)


def test_check_that_fails_at_once_needs_force(cluster):
    with_nginx(cluster, "listen 80;", 80, lambda url, _: "HTTP status 404" * ("helth" in url))
    cluster.run(f"{WEB} --server nginx")
    line = "paceline service update web --check http://192.168.222.30/helth"
    assert "fails on node1 (HTTP status 404)" in cluster.refused(line)
    cluster.run(line.replace("helth", "health"))
    cluster.run(f"{line} --force")


def test_warm_site_that_has_its_page_only_at_the_virtual_ip_is_ready(cluster):
    with_nginx(cluster, "listen 80;", 80, lambda url, _: "HTTP status 404" * (".30:" not in url))
    assert "can fail over to node2" in cluster.run(f"{WEB} --server nginx --warm")
    assert ", strict" in cluster.run("paceline service show web")


@pytest.mark.parametrize(
    ("text", "backends"),
    [
        ("location / { proxy_pass http://127.0.0.1:8000/app; }", ["8000"]),
        ("server { location / { proxy_pass http://unix:/run/a.sock:/x; } }", ["/run/a.sock"]),
        ("uwsgi_pass unix:///run/a.sock;", ["/run/a.sock"]),
        ("upstream a { server [::1]:81 weight=2; server 10.0.0.1:82; }", ["81"]),
        ('SetHandler "proxy:unix:/run/php/fpm.sock|fcgi://localhost:9000"', ["/run/php/fpm.sock"]),
        ("backend a\n  server one 127.0.0.1:3000 check", ["3000"]),
        ("RewriteRule ^/a(.*) http://0.0.0.0:9001/$1 [P]", ["9001"]),
        ("upstream a { server 127.0.0.1:81; server 127.0.0.1:82 down; }", ["81"]),
        ("listen 8080; proxy_pass http://localhost:8080;", []),
        ("listen unix:/run/own.sock; proxy_pass http://unix:/run/own.sock;", []),
        ("fastcgi_pass unix:/run/$site.sock; proxy_pass http://notlocalhost:81;", []),
    ],
)
def test_local_backends_are_read(text, backends):
    assert read_backends("nginx", text) == backends
