"""An upgrade in place of a PostgreSQL cluster, as a load balancer and an alert receiver see it.

The packages, systemd, PostgreSQL and HAProxy are real. HAProxy has the manual's configuration.
The nodes begin with the last release. The tests share them and run in order.
"""

import csv
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from real_things import need_programs
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until
from two_systemd_nodes import ADDRESS, run, two_nodes, wait_for
from upgrade_client import AFTERWARDS_S, of_kind, read_observations, start_observer

from paceline.lab.systemd_node import NAME, SystemdNode, why_not
from paceline.lab.upgrade.history import CHECKOUT, RELEASES, Release, unpack
from paceline.lab.upgrade.packages import get_old_package, make_package

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
    pytest.mark.timeout(1800),
]

FRONTEND = """\
defaults
    timeout connect 5s
    timeout client 1m
    timeout server 1m
frontend clients
    bind 127.0.0.1:5000
    default_backend database
listen statistics
    mode http
    bind 127.0.0.1:5001
    stats uri /
"""
SET_UP = (
    "paceline host auth worker1 worker2 -u hacluster -p secret",
    "paceline cluster setup mine worker1 worker2 totem token=10000 --start --wait --force",
    "paceline stonith create power fence_never pcmk_host_list=worker1,worker2 --force",
    f"paceline service add postgresql db --address {ADDRESS}/24 --mode synchronous --take-over",
    "paceline resource create held ocf:heartbeat:Dummy op monitor interval=2s on-fail=block",
    "paceline status wait 120",
)
FENCE_AGENT = """#!/bin/sh
case "$* $(cat)" in
    *metadata*) echo "<resource-agent name=\\"fence_never\\"><parameters/></resource-agent>" ;;
    *action=off* | *action=reboot*) exit 1 ;;
esac"""
COMMIT = "psql postgresql://app:app@127.0.0.1:5000/postgres -c 'insert into t values (1)'"
ROUTES = ("/health", "/promoted/db", "/replica/db", "/resource/db", "/metrics")


@dataclass
class Period:
    """What was observed during some work and shortly after it."""

    lines: list[str] = field(default_factory=list)
    harm: list[str] = field(default_factory=list)
    """Failed commits, a primary that HAProxy has dropped, and servers that were restarted."""


@dataclass(frozen=True)
class Site:
    primary: SystemdNode
    standby: SystemdNode
    client: SystemdNode
    package: Path
    first_upgrades: list[Period] = field(default_factory=list)

    def upgrade(self, node: SystemdNode) -> None:
        done = node.run(f"dpkg -i {self.package}", timeout_s=400)
        assert "Restarted paceline.service" in done.stdout, done.stdout + done.stderr

    def observations(self) -> list[str]:
        return read_observations(self.client)

    def haproxy_counts(self, column: str) -> int:
        """Return a counter of HAProxy for the primary: `chkfail` or `chkdown`."""
        text = run(self.client, "curl -s --noproxy '*' 'http://127.0.0.1:5001/;csv'")
        rows = csv.DictReader(text.splitlines())
        return next(int(row[column]) for row in rows if row["svname"] == self.primary.name)

    def postmasters(self) -> list[str]:
        line = "head -1 /var/lib/postgresql/*/db/postmaster.pid"
        return [run(node, line) for node in (self.primary, self.standby)]

    def wrong_answers(self, lines: list[str]) -> list[str]:
        """Return the observations of routes that were not answered, or not truthfully."""
        refused = {(self.primary.name, "/replica/db"), (self.standby.name, "/promoted/db")}
        wrong = []
        for line in of_kind(lines, "route"):
            _, _, node, route, status, _, *body = line.split()
            is_right = status == ("503" if (node, route) in refused else "200")
            if not is_right or (route == "/metrics" and body):
                wrong.append(line)
        return wrong


def manuals_backend() -> str:
    page = (CHECKOUT / "docs/guide/monitoring.md").read_text()
    return re.findall(r"```text\n(backend database\n.*?)```", page, re.DOTALL)[0].replace(
        "Db", "db"
    )


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    if reason := why_not():
        pytest.skip(reason)
    need_programs("/usr/sbin/haproxy", "/usr/bin/psql")
    old = get_old_package(unpack(RELEASES[-1]))
    new = make_package(Release(folder=CHECKOUT), tmp_path_factory.mktemp("package"))
    with (
        two_nodes(tmp_path_factory) as (one, two),
        CheckedSystemdNode(tmp_path_factory.mktemp(NAME), NAME) as client,
    ):
        client.connect(one)
        for node in (one, two):
            assert node.run(f"dpkg -i {old}", timeout_s=400).returncode == 0
            run(node, "systemctl enable --now paceline-api && echo hacluster:secret | chpasswd")
            run(node, f"echo '{FENCE_AGENT}' | install /dev/stdin /usr/sbin/fence_never")
        for line in SET_UP:
            done = one.run(f"cd /tmp; {line}", timeout_s=400)
            assert done.returncode == 0, done.stdout + done.stderr
        wait_for(one, "paceline service show db", "streaming")
        is_first = "db" in run(one, "paceline monitoring health | grep Promoted")
        found = Site(*((one, two) if is_first else (two, one)), client, new)
        start_client(found)
        for role in ("standby", "primary"):
            with observing(found, f"the last release on the {role}") as period:
                found.upgrade(getattr(found, role))
            found.first_upgrades.append(period)
        yield found


def start_client(site: Site) -> None:
    sql = "create user app superuser password 'app'; create table t (n int)"
    run(site.primary, f'runuser -u postgres -- psql -c "{sql}"')
    run(site.client, f"echo '{FRONTEND}{manuals_backend()}' >/etc/haproxy/haproxy.cfg")
    run(site.client, "systemctl start haproxy")
    start_observer(site.client, site.primary, COMMIT, *ROUTES)
    time.sleep(AFTERWARDS_S)


@contextmanager
def observing(site: Site, what: str) -> Iterator[Period]:
    period = Period()
    skipped, postmasters = len(site.observations()), site.postmasters()
    failed, dropped = site.haproxy_counts("chkfail"), site.haproxy_counts("chkdown")
    yield period
    time.sleep(AFTERWARDS_S)
    lines = period.lines = site.observations()[skipped:]
    commits, routes = of_kind(lines, "request"), of_kind(lines, "route")
    print(
        f"\n{what}: {len(commits)} commits, {len(routes)} requests, the slowest in"
        f" {max(float(line.split()[5]) for line in routes)} s,"
        f" {site.haproxy_counts('chkfail') - failed} failed checks of HAProxy",
        *site.wrong_answers(lines),
        *of_kind(lines, "alert"),
        sep="\n",
    )
    assert commits
    period.harm += (line for line in commits if not line.endswith(" ok"))
    period.harm += ["HAProxy dropped the primary"] * (site.haproxy_counts("chkdown") - dropped)
    period.harm += ["PostgreSQL was restarted"] * (site.postmasters() != postmasters)
    print(*period.harm[-3:], sep="\n")


@contextmanager
def unnoticed(site: Site, what: str) -> Iterator[None]:
    with observing(site, what) as period:
        yield
    assert period.harm == []
    assert site.wrong_answers(period.lines) == []
    assert of_kind(period.lines, "alert") == []


def wait_for_upgrade_event(node: SystemdNode, known: set[str]) -> str:
    """Return the node's new events. A busy machine writes its history late."""

    def find() -> str:
        new = "\n".join(x for x in run(node, "paceline events").splitlines() if x not in known)
        return new if "after its upgrade" in new else ""

    return wait_until(find, f"the upgrade in the history of {node.name}")


@pytest.mark.parametrize("role", ["standby", "primary"])
def test_upgrade_is_not_noticed(site: Site, role: str) -> None:
    nodes = (site.primary, site.standby)
    earlier = [set(run(each, "paceline events").splitlines()) for each in nodes]
    with unnoticed(site, role):
        site.upgrade(getattr(site, role))
    for each, known in zip(nodes, earlier, strict=True):
        history = wait_for_upgrade_event(each, known)
        assert "not responding" not in history
        assert "is down" not in history


def test_upgrade_of_all_nodes_at_once_is_not_noticed(site: Site) -> None:
    with unnoticed(site, "both"), ThreadPoolExecutor() as threads:
        list(threads.map(site.upgrade, (site.primary, site.standby)))


def test_restart_of_the_api_service_is_not_noticed_and_a_stop_leaves_nothing(site: Site) -> None:
    with unnoticed(site, "systemctl restart"):
        for _ in range(3):
            run(site.primary, "systemctl restart paceline-api")
    run(site.standby, "systemctl stop paceline-api")
    assert "2224" not in run(site.standby, "ss -Hltn")
    assert "paceline" not in run(site.standby, "ps -C paceline-api,paceline-watch -o comm || true")
    run(site.standby, "systemctl start paceline-api")


def test_blocked_resource_stays_blocked(site: Site) -> None:
    state = "/run/resource-agents/Dummy-held.state"
    nodes = (site.primary, site.standby)
    holder = next(node for node in nodes if node.run(f"rm {state}").returncode == 0)
    wait_for(holder, "crm_mon -1", "blocked")
    site.upgrade(holder)
    run(holder, "paceline status wait 60")
    assert [node.run(f"test -e {state}").returncode for node in nodes] == [1, 1]
    assert "held_monitor_2000" in run(holder, "cibadmin -Q | grep last_failure")
    run(holder, "paceline resource cleanup held && paceline status wait 60")
    assert 0 in [node.run(f"test -e {state}").returncode for node in nodes]
    time.sleep(AFTERWARDS_S)


def test_upgrade_from_the_last_release_has_failed_no_commit(site: Site) -> None:
    assert [each.harm for each in site.first_upgrades] == [[], []]


@pytest.mark.expects("paceline", "node loss")
def test_restart_that_hangs_is_reported_and_its_node_no_longer_answers_200(site: Site) -> None:
    node, skipped = site.primary, len(site.observations())
    hang = "[Service]\\nExecStartPre=/bin/sleep 600\\n"
    run(
        node,
        f"printf '{hang}' | install -D /dev/stdin /run/systemd/system/paceline.service.d/h.conf",
    )
    run(node, "systemctl daemon-reload && systemctl kill --kill-whom=main -s USR2 paceline")
    wait_for(site.standby, "paceline overview", f"{node.name} is being upgraded")

    def has_seen(*words: str) -> bool:
        return any(all(x in line for x in words) for line in site.observations()[skipped:])

    wait_until(lambda: has_seen("alert", "PROBLEM", node.name), "an alert")
    wait_until(lambda: has_seen(f"{node.name} /promoted/db 503", "not responding"), "503")
