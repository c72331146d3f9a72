"""A standby's fault counts whichever node is active, and before and after the first sync."""

import json
from copy import copy
from dataclasses import fields

import pytest
from tests.commands.service.pairs import Pair
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_verify import SITE, TROUBLES, answer, titles

from paceline.ports.host_calls import Handshake, Listener, PathKind, PathState

VERIFY, MOVE = "paceline service verify web", "paceline service move web"
VIRTUAL_IP = "192.168.222.30"


def site_on(folder, active, *, is_synced=False, options=""):
    cluster = Cluster(folder)
    for name in NODES:
        system = cluster.system(name)
        system.folder = folder / name
        system.write(SITE, "DocumentRoot /srv/www\nProxyPass /app http://localhost:8000/\n")
        system.paths["/srv/www"] = PathState(kind=PathKind.DIRECTORY)
        (system.folder / "root/srv/www").mkdir(parents=True)
        (system.folder / "root/srv/www/index.html").write_text("first")
    cluster.run(f"{WEB} {options}")
    if active != NODES[0]:
        cluster.run(MOVE)
    if is_synced:
        cluster.run("paceline service sync web")
    return cluster


def block(system):
    system.connect = lambda *_: Handshake.SILENT


def listen_as_backend(system):
    system.listeners += (Listener(address="127.0.0.1", port=8000),)


def leave_port(system):
    system.write("/etc/apache2/ports.conf", "Listen 8080\n")


def add_route(system):
    answer(system, "ip", out="default via 192.168.222.1 dev eth0\n")


ON_ACTIVE = {
    "port 80 of node2 cannot be reached": block,
    "the backend at port 8000 is not running on node2": listen_as_backend,
    "node2 has no default route": add_route,
}
ON_STANDBY = {**TROUBLES, "node2 is not configured to listen on port 80": leave_port}


@pytest.mark.parametrize("is_synced", [False, True])
@pytest.mark.parametrize(("active", "standby"), [NODES, NODES[::-1]])
def test_each_fault_of_the_standby_is_found_and_refuses_a_move(
    tmp_path, active, standby, is_synced
):
    cluster = site_on(tmp_path, active, is_synced=is_synced)
    for node, troubles in ((active, ON_ACTIVE), (standby, ON_STANDBY)):
        system = cluster.system(node)
        for text, cause in troubles.items():
            before = {each.name: copy(getattr(system, each.name)) for each in fields(system)}
            cause(system)
            expected = text.replace("node2", standby)
            assert expected in cluster.run(MOVE, 1)
            assert expected in titles(cluster)["not-ready"]
            for name, value in before.items():
                setattr(system, name, value)
    assert "NOT READY" not in cluster.run(VERIFY)


@pytest.mark.parametrize(("active", "standby"), [NODES, NODES[::-1]])
def test_text_and_json_agree_about_a_blocked_port(tmp_path, active, standby):
    cluster = site_on(tmp_path, active, options="--warm")
    block(cluster.system(active))
    for options in ("--local", ""):
        lines = (f"{VERIFY} {options} --json", f"{VERIFY} {options}")
        record, text = (cluster.run(each, int(not options)) for each in lines)
        is_blocked = any([80, "blocked"] in x["firewall"] for x in json.loads(record)["results"])
        assert is_blocked == (f"{standby}: NOT READY" in text) == (not options)
    assert f"port 80 of {standby}" in cluster.replicas.pcs("overview --json")[1]


def test_move_fails_if_the_port_is_closed_only_at_the_virtual_ip(tmp_path):
    cluster = site_on(tmp_path, "node1")
    cluster.system("node1").connect = lambda address, _: (
        Handshake.SILENT if address == VIRTUAL_IP else Handshake.ACCEPTED
    )
    said = cluster.run(MOVE, 1)
    assert "has moved to node2, but its port 80 cannot be reached there" in said
    assert f"{MOVE} node1" in said


def test_successor_that_is_not_ready_is_not_promised(tmp_path):
    pair = Pair(tmp_path)
    pair.run(f"{WEB} --warm --stateless")
    assert "node2 can take it over at once" in pair.run("paceline service list")
    TROUBLES["is invalid"](pair.system("node2"))
    pair.run(VERIFY, 1)
    listed = pair.run("paceline service list")
    assert "cannot fail over" in listed
    assert "at once" not in listed
