"""Shapes of public keepalived set-ups. Each takes one `service add` per group of addresses."""

import json
import re

import pytest
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.pairs import Pair
from tests.commands.service.test_add import NODES, mistakes
from tests.guide_pages import parse, read

from paceline.ports.host_calls import Listener

A, B, C = (f"192.168.222.{number}" for number in (60, 61, 62))
ALONE, HAPROXY = f"address --address {A}/24", f"web --server haproxy --address {A}/24"
HOME, API = "--prefer node1", f"--check https://{A}:6443/livez"
OWN = "--check-command ask --on-active 'tell up' --on-standby 'tell down'"
STATISTICS = "listen statistics\n mode http\n bind :1936\n"


def frontends(*places):
    return "".join(f"frontend f{n}\n bind {x}\n default_backend b\n" for n, x in enumerate(places))


def shape(name, *services, haproxy="", nodes=2, check=""):
    return pytest.param(services, haproxy, nodes, check, id=name)


SHAPES = (
    shape("database on both nodes", f"{ALONE} --port 3306 {HOME}", check=":3306"),
    shape("API and ingress, each bound", f"{HAPROXY} --more-addresses {B}/24 {HOME}",
          haproxy=frontends(f"{A}:6443", f"{A}:22623", f"{B}:80", f"{B}:443"), check=":6443"),
    shape("bound proxy", f"{HAPROXY} {HOME}", haproxy=frontends(f"{A}:6443"), check=":6443"),
    shape("proxy, HTTPS check", f"{HAPROXY} {API} {HOME}", haproxy=frontends(":6443"),
          check="/livez"),
    shape("test for the leader", f"{ALONE} {OWN} {HOME}"),
    shape("address of a resolver", f"{ALONE} {HOME}"),
    shape("gateway", f"{ALONE} --more-addresses 10.0.0.2/24"),
    shape("proxy, several addresses", f"{HAPROXY} --more-addresses {B},{C} {HOME}",
          haproxy=frontends(":6443"), check=":6443"),
    shape("controller with hooks", f"{ALONE} {OWN} --check-user root"),
    shape("nginx, three homes", f"web --server nginx --address {A}/24 {HOME}",
          f"address b --address {B}/24 --port 80 --prefer node2",
          f"address c --address {C}/24 --port 80 {HOME}", check=":80"),
    shape("nginx", f"web --server nginx --address {A}/24 {HOME}", check=":80"),
    shape("proxy on its own port", f"{HAPROXY} {HOME}", haproxy=frontends(":8443"), check=":8443"),
    shape("proxy, script for the API", f"{HAPROXY} --check-command ask {HOME}",
          haproxy=frontends(":6443"), check=":6443"),
    shape("address on three nodes", f"{ALONE} --prefer node3", nodes=3),
    shape("proxy with statistics", f"{HAPROXY} {HOME}", haproxy=STATISTICS + frontends(":7443"),
          check=":7443"),
    shape("proxy for a cache", f"{HAPROXY} --port 6380 {HOME}", nodes=3,
          haproxy=STATISTICS + frontends(":6380"), check=":6380"),
    shape("IPv4 and IPv6 on different nodes", f"{HAPROXY} {OWN} {HOME}",
          f"address six --address fd00::2/64 --port 443 {OWN} --prefer node2",
          haproxy=frontends(f"{A}:443", "[fd00::2]:443"), check=":443"),
    shape("API without a proxy", f"{ALONE} {API} {HOME}", nodes=3, check="/livez"),
    shape("an address for each role", f"{ALONE} --nodes node1,node2 --prefer node2",
          f"address b --address {B}/24 --nodes node2,node3 --prefer node3", nodes=3),
    shape("proxy for a site", f"{HAPROXY} {HOME}", haproxy=frontends(":80"), check=":80"),
    shape("containers", f"{ALONE} --port 8080", nodes=3, check=":8080"),
)  # fmt: skip


@pytest.mark.long
@pytest.mark.parametrize(("services", "haproxy", "nodes", "check"), SHAPES)
def test_each_service_runs_at_home_and_has_a_successor(tmp_path, services, haproxy, nodes, check):
    cluster = Pair(tmp_path, (*NODES, "node3")[:nodes])
    cluster.install_haproxy(haproxy)
    for version in (4, 6) if A in haproxy else ():
        cluster.allow_nonlocal_bind(version)
    for system in cluster.systems:
        system.programs |= {"ask", "tell", "nginx"}
        system.units["nginx"] = RUNNING
        system.write("/etc/nginx/nginx.conf", "include conf.d/*.conf;\nserver { listen 80; }\n")
        system.write("/etc/nginx/conf.d/empty.conf", "")
        system.listeners = tuple(Listener(address="*", port=x, program="x") for x in (3306, 8080))
    for words in services:
        line = f"paceline service add {words} --stateless --take-over"
        cluster.run(line, is_terminal=False)
        assert not re.search(r"(?m)^\+ ", cluster.run(line, is_terminal=False))
    listed = json.loads(cluster.run("paceline service list --json"))["services"]
    assert len(listed) == len(services) and not mistakes(cluster)
    for each in listed:
        assert each["nodes"] == [each["options"].get("prefer", "node1")]
        assert each["stateless"]["successor"] and each["failover"]["state"] == "yes"
        assert not check or check in each["check"]["url"]


def test_command_of_the_guide_gives_the_address_a_successor(tmp_path):
    pair = Pair(tmp_path)
    for system in pair.systems:
        system.programs |= {"/usr/local/bin/check-app", "/usr/local/bin/now-active"}
    (block,) = (each for each in parse(read("coming-from-keepalived")) if each.language == "sh")
    _, add = block.text.replace("\\\n", "").replace("worker", "node").splitlines()
    pair.run(add)
    assert pair.shown("app")["stateless"]["successor"] == "node2"
