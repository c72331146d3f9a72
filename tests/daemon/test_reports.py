"""Members share their reports without a new plan, and what goes into a report is read rightly."""

import asyncio
import ctypes
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from cryptography import x509
from msgspec.structs import replace

from paceline.adapters.agents.installed import is_installed
from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.auth.expiry import expiry_ms
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.host.boot_units import boot_links, is_enabled
from paceline.adapters.host.disks import shortage_of
from paceline.adapters.interfaces import Interface, InterfaceMemory, read_interfaces
from paceline.adapters.node_paths import node_paths
from paceline.daemon import reports
from paceline.daemon.reports import REPEAT_MS, Reporter, ReportExchange
from paceline.model.health.node_report import MIB, REPORT_ATTRIBUTE, DeadInterface, NodeReport
from paceline.replica.identity import Identity
from paceline.replica.member.reporting.status import SharedReports

NODES = ("n1", "n2")


class Ring:
    """Two members that look every two seconds; a request is delivered at once."""

    def __init__(self) -> None:
        self.members = {name: ReportExchange(self.identity(name, 1)) for name in NODES}
        self.found = {name: NodeReport(node=name) for name in NODES}
        self.clocks_ms = dict.fromkeys(NODES, 1_800_000_000_000)
        self.shared = SharedReports(can_share=True, incarnations=dict.fromkeys(NODES, 1), texts={})
        self.now_ms = 0

    @staticmethod
    def identity(name: str, incarnation: int) -> Identity:
        return Identity(node=name, node_id=1, boot_id="b", incarnation=incarnation, version="")

    def look(self, times: int = 1) -> int:
        """Return how many requests were sent."""
        sent = 0
        for _ in range(times):
            self.now_ms += 2000
            for name, member in self.members.items():
                times_ms = {"now_ms": self.now_ms, "wall_ms": self.clocks_ms[name] + self.now_ms}
                if request := member.update(self.found[name], self.shared, **times_ms):
                    assert request.is_private
                    text = dict(request.values)[REPORT_ATTRIBUTE]
                    self.shared = self.shared._replace(texts={**self.shared.texts, name: text})
                    sent += 1
        return sent

    def known_on(self, name: str) -> dict[str, NodeReport]:
        return {each.node: each for each in self.members[name].receive(self.shared, self.now_ms)}


def test_report_is_sent_when_it_changes_and_otherwise_rarely() -> None:
    ring = Ring()
    assert (ring.look(), ring.look(100)) == (2, 0)
    ring.found["n2"] = replace(ring.found["n2"], not_at_boot=("paceline",))
    assert ring.look(5) == 1
    assert ring.known_on("n1")["n2"].not_at_boot == ("paceline",)
    assert ring.look(REPEAT_MS // 2000) == 2


def test_without_a_view_nothing_is_sent_and_each_knows_its_own() -> None:
    ring = Ring()
    ring.shared = ring.shared._replace(can_share=False)
    assert ring.look(3) == 0
    assert list(ring.known_on("n1")) == ["n1"]


@pytest.mark.parametrize(
    ("facts", "others", "removed"),
    [
        ({}, {}, []),
        ({"api_down_since_ms": 1}, {"n2": ()}, []),
        ({"api_down_since_ms": 1}, {}, ["paceline-avoid-a", "paceline-avoid-b"]),
        (
            {"api_down_since_ms": 1, "dead_interfaces": (DeadInterface(name="eth0"),)},
            {},
            ["paceline-avoid-b"],
        ),
    ],
)
def test_only_member_ends_its_marks_if_no_api_service_can(facts, others, removed) -> None:
    own = (("paceline-avoid-a", "no-carrier"), ("paceline-avoid-b", "failed"), ("pingd", "1"))
    shared = SharedReports(True, {"n1": 1}, {}, attributes={"n1": own, **others})
    request = (
        Ring().members["n1"].update(NodeReport(node="n1", **facts), shared, now_ms=0, wall_ms=0)
    )
    assert request is not None
    assert [name for name, value in request.values if value is None] == removed


def test_report_of_an_earlier_daemon_is_ignored() -> None:
    ring = Ring()
    ring.look(2)
    ring.shared = ring.shared._replace(incarnations={"n1": 1, "n2": 2})
    assert list(ring.known_on("n1")) == ["n1"]


@pytest.mark.parametrize("text", ["", "{", "[]", '{"node": 1}'])
def test_damaged_report_is_ignored_and_replaced(text: str) -> None:
    ring = Ring()
    ring.look(2)
    ring.shared = ring.shared._replace(texts={**ring.shared.texts, "n2": text})
    assert list(ring.known_on("n1")) == ["n1"]
    assert (ring.look(2), list(ring.known_on("n1"))) == (1, ["n1", "n2"])


@pytest.mark.parametrize(("step_s", "behind", "ahead"), [(60, "n1", "n2"), (-60, "n2", "n1")])
def test_clock_that_is_set_is_noticed_until_it_is_set_back(
    step_s: int, behind: str, ahead: str
) -> None:
    ring = Ring()
    ring.look(2)
    ring.clocks_ms["n2"] += 1000 * step_s
    ring.look(3)
    ((name, seconds),) = ring.known_on(ahead)[behind].clocks_ahead
    assert name == ahead
    assert 57 < seconds <= 60
    assert ring.look(20) == 0
    ring.clocks_ms["n2"] -= 1000 * step_s
    ring.look(3)
    assert not any(each.clocks_ahead for each in ring.known_on("n1").values())


@pytest.mark.parametrize(
    ("size_mib", "free_mib", "inodes", "flags", "expected"),
    [
        (256, 200, 999, 0, None),
        (256, 20, 999, 0, ("space", False)),
        (256, 0, 999, 0, ("space", True)),
        (5, 4, 999, 0, None),
        (1_000_000, 50_000, 999, 0, None),
        (256, 200, 0, 0, ("inodes", True)),
        (256, 200, 999, os.ST_RDONLY, ("writes", True)),
    ],
)
def test_disk_shortage(
    size_mib: int, free_mib: int, inodes: int, flags: int, expected: object
) -> None:
    usage = (MIB, MIB, size_mib, free_mib, free_mib, 1000, inodes, inodes, flags, 255)
    assert shortage_of(os.statvfs_result(usage)) == expected


def test_unit_is_enabled_by_its_link_also_under_an_alias_unless_masked(tmp_path: Path) -> None:
    assert boot_links(tmp_path / "none") is None
    wants = tmp_path / "multi-user.target.wants"
    wants.mkdir()
    for name in ("mariadb.service", "nginx.service"):
        (wants / name).symlink_to(f"/lib/systemd/system/{name}")
    (tmp_path / "mysql.service").symlink_to("/lib/systemd/system/mariadb.service")
    (tmp_path / "nginx.service").symlink_to(os.devnull)
    links = boot_links(tmp_path) or frozenset()
    names = ("mariadb", "mysql", "nginx", "apache2")
    assert [x for x in names if is_enabled(f"{x}.service", links, (tmp_path,))] == list(names[:2])


def test_interface_is_remembered_when_it_loses_its_address_with_its_carrier() -> None:
    memory, address = InterfaceMemory(), (bytes((192, 0, 2, 1)), bytes((255, 255, 255, 0)))
    memory.update(
        {"e": Interface(is_enabled=True, has_carrier=True, addresses=frozenset({address}))}
    )
    assert memory.dead() == ()
    for _ in range(2):
        memory.update({"e": Interface(is_enabled=True, has_carrier=False)})
    assert memory.dead() == (DeadInterface(name="e", networks=("192.0.2.0/24",)),)
    assert memory.find("192.0.2.1") == ("e", ("192.0.2.0/24",))
    assert "lo" not in read_interfaces(ctypes.CDLL(None))


def test_expiry_is_that_of_the_certificate(tmp_path: Path) -> None:
    paths = node_paths({"PACELINE_STATE_DIR": str(tmp_path)})
    NodeCertificates(paths, name="n1").ensure_own()
    pem = paths.node_certificate.read_bytes()
    assert (
        expiry_ms(pem) == 1000 * x509.load_pem_x509_certificate(pem).not_valid_after_utc.timestamp()
    )
    assert (expiry_ms(b""), expiry_ms(pem[:200])) == (0, 0)


def test_agents_and_programs_are_found_without_running_them(tmp_path: Path) -> None:
    agent = tmp_path / "resource.d/own/app"
    agent.parent.mkdir(parents=True)
    agent.touch(mode=0o755)
    folders = AgentFolders(tools=tmp_path, ocf_root=tmp_path)
    there = ("ocf:own:app", "ocf:pacemaker:controld", "ocf:pacemaker:remote", "sh", str(agent))
    missing = ("ocf:own:other", "stonith:fence_none", "systemd:none-such", "lsb:none", "/bin/none")
    assert tuple(x for x in there + missing if is_installed(x, folders, {})) == there


IN_OWN_NETWORK = """
import select, subprocess
from paceline.adapters.interfaces import InterfaceWatch
watch = InterfaceWatch()
assert watch.read_if_changed() is not None
for change, is_news in (
    ("link add one type veth peer two", True),
    ("addr add 192.0.2.1/24 dev one", True),
    ("addr change 192.0.2.1/24 dev one valid_lft 80 preferred_lft 80", False),
    ("link set one up", True),
    ("addr add 192.0.2.2/24 dev one", True),
    ("addr del 192.0.2.2/24 dev one", True),
    ("addr add 192.0.2.2/24 dev one", True),
    ("addr add 192.0.2.2/25 dev one", True),
    ("addr add 192.0.2.2/25 dev two", True),
    ("addr add 2001:db8::1/64 dev one nodad", True),
    ("addr add 2001:db8::2/64 dev one nodad", True),
    ("addr del 192.0.2.1/24 dev one", True),
):
    assert watch.read_if_changed() is None
    subprocess.run(["ip", *change.split()], check=True)
    select.select([watch.descriptor], [], [], 10)
    assert (watch.read_if_changed() is not None) == is_news, change

def renew(times, then=""):
    line = "addr replace 192.0.2.9/24 dev two valid_lft 80 preferred_lft 80\\n"
    subprocess.run(["ip", "-batch", "-"], input=line * times + then, text=True, check=True)

renew(1)
assert watch.read_if_changed() is not None
renew(300)
assert not watch.has_news()
renew(20_000, then="addr del 192.0.2.9/24 dev two")  # The queue has no room for the deletion.
assert watch.read_if_changed() is not None
renew(1)
assert watch.read_if_changed() is not None
"""


def test_interfaces_are_read_only_after_a_change() -> None:
    unshare = ["unshare", "--map-root-user", "--net"]
    if subprocess.run([*unshare, "true"], check=False).returncode:
        pytest.skip("no network namespace can be made")
    subprocess.run([*unshare, sys.executable, "-c", IN_OWN_NETWORK], check=True)


@pytest.mark.parametrize("change", ["report", "cluster", "clock", "a minute"])
def test_look_wakes_the_loop_only_after_a_change(
    change: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(reports, "LOOK_MS", 1)
    world = SimpleNamespace(looks=0, woken=0, report=NodeReport(node="n1"), now_ms=0, wall_ms=0)

    def look(*_: object, **_times: int) -> NodeReport:
        world.looks += 1
        return world.report

    async def wait_for_whole() -> None:
        world.woken += 1

    async def wait_for_looks() -> None:
        wanted = world.looks + 20
        while world.looks < wanted:  # noqa: ASYNC110  # The looks are made in a thread.
            await asyncio.sleep(0.001)

    driver = SimpleNamespace(
        changes=0, replica=SimpleNamespace(configuration=b""), wait_for_whole=wait_for_whole
    )

    async def story() -> None:
        clock = SimpleNamespace(now_ms=lambda: world.now_ms, wall_ms=lambda: world.wall_ms)
        check = SimpleNamespace(look=look, close=lambda: None)
        shared = SharedReports(can_share=False, incarnations={}, texts={})
        reporter = Reporter(driver, Ring.identity("n1", 1), clock, check, lambda: shared)
        task = asyncio.create_task(reporter.run(pytest.fail))
        await wait_for_looks()
        await wait_for_looks()
        assert world.woken == 1
        if change == "report":
            world.report = replace(world.report, link_count=2)
        elif change == "cluster":
            driver.changes += 1
        elif change == "clock":
            world.wall_ms += reports.CLOCK_STEP_MS + 1
        else:
            world.now_ms = world.wall_ms = reports.UNCHANGED_MS_MAX
        while world.woken == 1:
            await wait_for_looks()
        task.cancel()

    asyncio.run(story())
