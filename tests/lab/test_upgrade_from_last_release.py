"""A stateless pair is made with the package of the last release, and upgraded in place."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from real_things import need_programs
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from two_systemd_nodes import ADDRESS, run, two_nodes, wait_for
from upgrade_client import AFTERWARDS_S, of_kind, read_observations, start_observer

from paceline.lab.systemd_node import NAME, SystemdNode
from paceline.lab.upgrade.history import CHECKOUT, RELEASES, HistoryError, Release, unpack
from paceline.lab.upgrade.packages import get_old_package, make_package

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.smoke, pytest.mark.in_order]

Nodes = tuple[SystemdNode, SystemdNode, SystemdNode]
"""The node with the address, the standby, and a client."""
PAGE = "/var/www/html/index.html"
PREPARE = f"""set -e
mkdir -p /var/www/html /var/log/nginx /var/lib/nginx
echo one >{PAGE}
echo hacluster:secret | chpasswd
systemctl enable --now paceline-api"""
SET_UP = (
    "paceline host auth worker1 worker2 -u hacluster -p secret",
    # An installation keeps all processors busy.
    "paceline cluster setup web worker1 worker2 totem token=10000 --start --wait",
    "paceline property set stonith-enabled=false",
    f"paceline service add web --server nginx --address {ADDRESS}/24 --stateless",
    "paceline service sync web",
)
FETCH = f"curl --silent --show-error --fail --max-time 10 --noproxy '*' http://{ADDRESS}/"
UNTOUCHED = "systemctl show -p MainPID nginx corosync; ip -4 -brief address"
CONFIGURATION = "cibadmin --query --scope resources; cibadmin --query --scope constraints"


def install(node: SystemdNode, package: Path) -> str:
    done = node.run(f"dpkg -i {package}", timeout_s=400)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def packages(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, Path]:
    """The package of the last release, and that of this checkout."""
    need_programs("/usr/sbin/nginx", "/usr/bin/dpkg")
    try:
        last = unpack(RELEASES[-1])
    except HistoryError as error:
        pytest.skip(str(error))
    output = tmp_path_factory.mktemp("package")
    return get_old_package(last), make_package(Release(folder=CHECKOUT), output)


@pytest.fixture(scope="module")
def nodes(packages: tuple[Path, Path], tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    with (
        two_nodes(tmp_path_factory) as (one, two),
        CheckedSystemdNode(tmp_path_factory.mktemp(NAME), NAME) as client,
    ):
        client.connect(one)
        for node in (one, two):
            install(node, packages[0])
            run(node, PREPARE)
        for line in SET_UP:
            run(one, line)
        wait_for(one, "paceline service list", "web can fail over to worker")
        start_observer(client, one, FETCH, "/health")
        yield (one, two, client) if f" {ADDRESS}/" in run(one, UNTOUCHED) else (two, one, client)


def test_upgrade_moves_nothing_fails_no_request_and_sends_no_alert(
    nodes: Nodes, packages: tuple[Path, Path]
) -> None:
    active, standby, client = nodes
    before = [run(node, UNTOUCHED) for node in (active, standby)]
    skipped, configuration = len(read_observations(client)), run(active, CONFIGURATION)
    for node in (standby, active):
        assert "Restarted paceline.service" in install(node, packages[1])
    time.sleep(AFTERWARDS_S)
    lines = read_observations(client)[skipped:]
    assert {line.split(maxsplit=2)[2] for line in of_kind(lines, "request")} == {"ok"}
    assert {line.split()[4] for line in of_kind(lines, "route")} == {"200"}
    assert of_kind(lines, "alert") == []
    assert [run(node, UNTOUCHED) for node in (active, standby)] == before
    assert run(active, CONFIGURATION) == configuration


def test_journal_checkpoints_and_history_of_the_last_release_open_whole(nodes: Nodes) -> None:
    for node in nodes[:2]:
        assert "journal-damaged" not in run(node, "cat /var/log/paceline/paceline.log")
        assert "added the web service web" in run(node, "paceline history | xargs -d '\\n'")
        first = run(node, "paceline config checkpoint").split()[1].rstrip(":")
        assert "nginx" in run(node, f"paceline config checkpoint diff {first} live")


def test_api_service_stopped_loading_modules_before_any_was_replaced(nodes: Nodes) -> None:
    """Otherwise a command that is under way loads modules of both releases."""
    for node in nodes[:2]:
        logged = run(node, "journalctl -u paceline-api -o short-unix | grep 'files were replaced'")
        changed = run(node, "find /opt/paceline/libraries/paceline -name '*.py' -printf '%C@\\n'")
        assert float(logged.split()[0]) < min(map(float, changed.split()))


def test_upgraded_pair_syncs_moves_and_sends_alerts(nodes: Nodes) -> None:
    active, standby, client = nodes
    run(active, f"echo two >{PAGE}; paceline service sync web")
    run(active, f"paceline service move web {standby.name}")
    assert f" {ADDRESS}/" in run(standby, UNTOUCHED)
    wait_for(client, FETCH, "two")
    skipped = len(read_observations(client))
    run(active, "echo broken >/etc/nginx/nginx.conf; systemctl kill -s KILL nginx")
    wait_until(lambda: of_kind(read_observations(client)[skipped:], "alert"), "an alert")
