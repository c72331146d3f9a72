"""`service remove --hand-back` starts the software as before, but never twice on the same data."""

from pathlib import Path

import pytest
from msgspec import structs
from tests.commands.service.hosts_with_postgresql import install_postgresql
from tests.commands.service.hosts_with_servers import DISK, RUNNING
from tests.commands.service.pairs import DNS, Pair
from tests.commands.service.test_add import NFS, NODES, WEB

from paceline.commands.service import earlier_units
from paceline.ports.host_calls import HostChanged, UnitState

APACHE = ["systemctl enable apache2", "systemctl start apache2"]
UNBOUND = ["systemctl enable unbound", "systemctl start unbound"]


@pytest.fixture
def pair(tmp_path: Path) -> Pair:
    return Pair(tmp_path)


def hand_back(pair: Pair, name: str, status: int = 0) -> str:
    return pair.run(f"paceline service remove {name} --hand-back --yes", status)


def started(pair: Pair) -> list[list[str]]:
    verbs = ("systemctl enable", "systemctl start")
    return [[each for each in pair.changes(node) if each.startswith(verbs)] for node in NODES]


def test_web_server_returns_as_it_was_also_after_it_was_added_again(pair: Pair):
    pair.system("node2").units["apache2"] = UnitState(is_installed=True, is_active=True)
    pair.run(WEB)
    assert "does not start at boot" in pair.run("paceline service remove web --yes")
    pair.run(WEB)
    assert "+ node1: systemctl enable" in pair.run(
        "paceline service remove web --hand-back --dry-run"
    )
    assert started(pair) == [[], []]
    assert "No node has the address 192.168.222.30/24 any more" in hand_back(pair, "web")
    assert started(pair) == [APACHE, APACHE[1:]]
    assert not any(each.paths[earlier_units.PATH].text for each in pair.systems)


def test_unit_that_was_off_stays_off(pair: Pair):
    for system in pair.systems:
        system.units["unbound"] = UnitState(is_installed=True)
    pair.run(f"{DNS} --warm")
    assert "unbound stays stopped, as it was before" in hand_back(pair, "dns")
    assert started(pair) == [[], []]


def test_warm_unit_of_an_earlier_release_returns_to_all_nodes(pair: Pair):
    pair.run(f"{DNS} --warm")
    for system in pair.systems:
        del system.paths[earlier_units.PATH]
    hand_back(pair, "dns")
    assert started(pair) == [UNBOUND, UNBOUND]


@pytest.mark.safety("0.7.0")
def test_cold_unit_returns_only_to_the_node_that_ran_it_last(pair: Pair):
    pair.system("node2").units["unbound"] = UnitState(is_installed=True)
    pair.run(f"{DNS} --prefer node2")
    assert "run on the others: systemctl enable --now unbound" in hand_back(pair, "dns")
    assert started(pair) == [[], UNBOUND]


def test_stopped_cold_unit_is_not_started_because_its_node_is_unknown(pair: Pair):
    pair.run(DNS)
    pair.run("paceline service stop dns")
    assert "the node that has its latest data" in hand_back(pair, "dns")
    assert started(pair) == [[], []]


def test_timer_of_a_web_server_returns_to_one_node(pair: Pair):
    for system in pair.systems:
        system.units |= {"cron.timer": RUNNING, "cron.service": UnitState(is_installed=True)}
        system.run = lambda _program: HostChanged(out="TimeoutStopUSec=1min 30s\n")
    pair.run(f"{WEB} --timer cron")
    hand_back(pair, "web")
    assert started(pair) == [[f"{each} cron.timer" for each in APACHE], APACHE]


def test_unit_of_an_earlier_service_with_the_same_name_stays_off(pair: Pair):
    disk = f"--device {DISK} --without-fencing --directory /srv/x --format xfs"
    pair.run(f"paceline service add unit dns --unit redis-server {disk}")
    pair.run("paceline service remove dns --yes")
    pair.run(f"{DNS} --warm")
    hand_back(pair, "dns")
    assert started(pair) == [UNBOUND, UNBOUND]


def test_timer_that_the_service_no_longer_has_returns_too(pair: Pair):
    pair.run(DNS)
    for system in pair.systems:
        text = system.paths[earlier_units.PATH].text
        system.write(earlier_units.PATH, f"{text}keys.timer dns enabled stopped\n")
    hand_back(pair, "dns")
    assert started(pair) == [["systemctl enable unbound keys.timer", UNBOUND[1]], []]


@pytest.mark.parametrize(
    ("options", "state"),
    [
        ("", UnitState(is_active=True)),
        (
            f"--device {DISK} --without-fencing --directory /srv/x --format xfs",
            UnitState(is_enabled=True),
        ),
    ],
)
def test_unit_that_is_in_use_on_the_standby_is_refused(pair: Pair, options: str, state: UnitState):
    pair.run(f"{DNS} {options}")
    pair.system("node1").units["unbound"] = RUNNING
    pair.system("node2").units["unbound"] = structs.replace(state, is_installed=True)
    said = pair.refused("paceline service remove dns --hand-back --yes")
    assert "Run on node2: systemctl disable --now unbound" in said
    pair.system("node2").units["unbound"] = UnitState(is_installed=True)
    hand_back(pair, "dns")


def test_database_that_was_started_by_hand_on_one_node_is_left_alone(pair: Pair):
    pair.run(DNS)
    pair.run("paceline service stop dns")
    pair.system("node2").units["unbound"] = RUNNING
    hand_back(pair, "dns")
    assert (started(pair), pair.system("node2").units["unbound"]) == ([[], []], RUNNING)


def test_record_of_another_service_stays(pair: Pair):
    pair.system("node2").units["unbound"] = UnitState(is_installed=True)
    pair.run(f"{DNS} --warm")
    pair.run(WEB)
    hand_back(pair, "web")
    hand_back(pair, "dns")
    assert started(pair) == [APACHE + UNBOUND, APACHE]


@pytest.mark.parametrize(("unit", "tie"), [("srv.mount", "group web"), ("gluster", "clone")])
def test_unit_that_may_provide_data_holds_the_server_back(pair: Pair, unit: str, tie: str):
    pair.run(f"{WEB}{' --warm' * (tie == 'clone')}")
    pair.run(f"pcs resource create data systemd:{unit} {tie} --force")
    if tie == "clone":
        pair.run("pcs constraint order data-clone then web-server-clone")
        pair.system("node2").units["apache2"] = UnitState(is_installed=True, is_active=True)
    assert "the resource data" in hand_back(pair, "web")
    assert started(pair) == [[], []]


FILESYSTEM = f"pcs resource create data Filesystem device={DISK} directory=/srv fstype=xfs"


@pytest.mark.parametrize(
    ("name", "lines", "advice"),
    [
        (
            "dns",
            [f"{DNS} --device {DISK} --without-fencing --directory /srv/x --format xfs"],
            f"{DISK} at /srv/x",
        ),
        ("nfs", [f"{NFS} --format xfs"], "systemctl enable --now nfs-server"),
        ("web", [WEB, f"{FILESYSTEM} group web"], "the resource data"),
        ("web", [WEB, FILESYSTEM, "pcs constraint colocation add web with data"], "resource data"),
        ("web", [WEB, FILESYSTEM, "pcs constraint order data then web"], "the resource data"),
    ],
)
def test_service_with_a_disk_starts_nowhere(pair: Pair, name: str, lines: list[str], advice: str):
    for line in lines:
        pair.run(line)
    assert advice in hand_back(pair, name)
    assert started(pair) == [[], []]


def test_database_starts_nowhere_and_does_not_hold_back_the_server_that_needs_it(pair: Pair):
    install_postgresql(pair)
    pair.run("paceline service add postgresql pg --address 192.168.222.60/24 --without-fencing")
    pair.run(f"{WEB} --needs pg")
    hand_back(pair, "web")
    assert "Run it on one node only" in hand_back(pair, "pg")
    assert started(pair) == [APACHE, APACHE]


def test_unit_that_does_not_start_is_an_error_and_the_other_node_goes_on(pair: Pair):
    pair.run(WEB)
    pair.system("node1").run = lambda x: HostChanged(status=int("start" in x.argv), err="no")
    assert "Then run: systemctl enable --now apache2" in hand_back(pair, "web", 1)
    assert started(pair)[1] == APACHE
