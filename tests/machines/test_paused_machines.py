"""A unit with a disk on two virtual machines with a witness and `softdog`, of which one is paused.

The unit flushes one file for each request before it answers. The client notes each answer.
"""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from mariadb_on_drbd import SLOW_DOWN, follow
from on_machines import (
    QUICK_RESYNC,
    SOFTDOG_FIRES,
    Writer,
    boots,
    done,
    pair_with_witness,
    wait_for,
    wait_until,
)
from tests.guide_pages import section
from tests.harness.history import find_reset

from paceline.lab import cluster
from paceline.lab.lab import Lab, Member
from paceline.lab.machines.controller import SLOW_OPTION

pytestmark = [
    pytest.mark.machines,
    pytest.mark.long,
    pytest.mark.timeout(3600),
    pytest.mark.safety("0.8.0"),
]

ADDRESS, FOLDER = "192.168.222.40", "/srv/notes"
ADD = f"paceline service add unit notes --unit notes --address {ADDRESS}/24 --directory {FOLDER}"
ON_SHARED_DISK = f"{ADD} --device /dev/vdb --format ext4"
PREPARE = f"""cat >/usr/local/bin/notes <<END
import os, socket
listener = socket.create_server(("", 8000))
while True:
    with listener.accept()[0] as client:
        try:
            client.settimeout(5)
            name = client.recv(4096).split()[1].decode()
            file = os.open("{FOLDER}" + name, os.O_WRONLY | os.O_CREAT)
            os.fsync(file)
            os.close(file)
            client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n")
        except (OSError, IndexError):
            pass
END
printf '[Service]\\nExecStart=/usr/bin/python3 -IS /usr/local/bin/notes\\n' \\
    >/etc/systemd/system/notes.service
echo 'global {{ usage-count no; }} {QUICK_RESYNC}' >/etc/drbd.d/global_common.conf
echo PACELINE_PLATFORM=virtual >>/etc/paceline/paceline.conf
systemctl daemon-reload"""
BOTH_ONLINE = r"Online: \[ worker1 worker2 \]"
RESET_WAIT_S = 90


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with pair_with_witness(PREPARE, stoppable_clocks=True) as lab:
        yield lab


@contextmanager
def service(lab: Lab, add: str) -> Iterator[None]:
    one = lab.nodes[0]
    print(done(one, f"{add} --wait=400 2>&1"))
    done(one, SLOW_DOWN.rpartition("\n")[0])  # Its last line is for a service with a check.
    lab.shell_everywhere("sync")
    yield
    wait_for(one, "crm_mon -1", BOTH_ONLINE)
    done(one, "paceline service remove notes --yes")


def run_on(lab: Lab, name: str) -> tuple[Member, Member]:
    """Bring the service to a node; return that, and its partner."""
    node = lab.node(name)
    (partner,) = (each for each in lab.nodes[:2] if each.name != name)
    wait_for(node, "crm_mon -1", BOTH_ONLINE)
    done(node, "pcs status wait 400")
    if not invocation(node):
        done(node, f"paceline service move notes {name}; pcs status wait 400")
    return node, partner


def invocation(node: Member) -> str:
    """Return what identifies this run of the unit, or ""."""
    line = "! systemctl -q is-active notes || systemctl show --value -p InvocationID notes"
    return done(node, line).strip()


@contextmanager
def client(lab: Lab, host: str, notes: Path) -> Iterator[Writer]:
    """Write files that are named after `notes` and its folder."""
    put = f"curl -fsm 3 http://{host}:8000/{notes.parent.name}-{notes.name}-$i"
    writer = Writer(lab.client, f"until {put}; do sleep 0.2; done", notes)
    with writer.running:
        yield writer


def check_files(node: Member, *books: Path) -> None:
    wanted = {f"{x.parent.name}-{x.name}-{n}" for x in books for n in x.read_text().split()}
    assert wanted and wanted - set(done(node, f"ls {FOLDER}").split()) == set()


def resume_until_reset(lab: Lab, node: Member, notes: Path) -> bool:
    """Resume a stale node while a client writes to it, as one without an ARP entry may.

    Return whether `softdog` has reset it. After a jump of the clock, that can happen before any
    process has run, and then nothing records the reason.
    """
    before, fired = boots(lab, node.name), lab.console(node.name).count(SOFTDOG_FIRES)

    def has_fired() -> bool:
        return lab.console(node.name).count(SOFTDOG_FIRES) > fired

    def is_reset() -> bool:
        return has_fired() or boots(lab, node.name) > before

    with client(lab, node.address, notes):
        lab.thaw(node.name)
        wait_until(is_reset, f"the reset of {node.name}", seconds=RESET_WAIT_S)
    if boots(lab, node.name) == before:
        lab.crash(node.name)  # User-mode Linux can get stuck in a restart from an interrupt.
        lab.boot(node.name)
    return has_fired()


@pytest.fixture(scope="class")
def notes_on_drbd(lab: Lab) -> Iterator[None]:
    one = lab.nodes[0]
    follow(lab.nodes[:2], section("shared-storage", "DRBD")[:1], one)
    done(one, "drbdadm wait-connect data; drbdadm new-current-uuid --clear-bitmap data/0")
    with service(lab, f"{ADD} --drbd data --format ext4"):
        yield


@pytest.mark.usefixtures("notes_on_drbd")
class TestDrbd:
    @pytest.mark.parametrize(
        ("paused", "clock"),
        [("worker1", "stopped"), ("worker2", "stopped"), ("worker1", "jump"), ("worker2", "jump")],
    )
    def test_paused_primary_resets_and_the_healthy_copy_goes_on(
        self, lab: Lab, tmp_path: Path, paused: str, clock: str
    ) -> None:
        node, partner = run_on(lab, paused)
        books, partners_boots = (tmp_path / "address", tmp_path / "stale"), boots(lab, partner.name)
        with client(lab, ADDRESS, books[0]) as writer:
            writer.wait_for_more()
            lab.pause(paused, stops_clock=clock == "stopped")
            writer.wait_for_more()
            healthy = invocation(partner)
            is_by_softdog = resume_until_reset(lab, node, books[1])
            wait_for(partner, "crm_mon -1", BOTH_ONLINE)
            wait_for(partner, "drbdadm dstate data", "^UpToDate/UpToDate")
            wait_until(lambda: "drbd-fence" not in done(partner, "pcs constraint --full"), "DRBD")
            writer.wait_for_more()
        assert healthy and invocation(partner) == healthy
        assert boots(lab, partner.name) == partners_boots
        check_files(partner, *books)
        assert "Split-Brain" not in done(partner, "dmesg")
        assert (is_by_softdog and clock == "jump") or find_reset(partner, paused)

    def test_returning_node_does_not_take_the_service_from_one_that_was_forced_to_go_on(
        self, lab: Lab, tmp_path: Path
    ) -> None:
        first, survivor = run_on(lab, "worker1")
        lab.crash(survivor.name)
        wait_for(first, "pcs constraint --full", "drbd-fence-by-handler")
        lab.crash(first.name)
        lab.boot(survivor.name)
        wait_for(survivor, "crm_mon -1", "Failed Fencing Actions")
        done(survivor, f"pcs stonith confirm {first.name} --force")
        wait_for(survivor, "crm_mon -1", "Unpromoted")
        done(survivor, "drbdadm primary --force data; drbdadm secondary data; pcs resource refresh")
        with client(lab, ADDRESS, tmp_path / "address") as writer:
            writer.wait_for_more()
            serving = invocation(survivor)
            lab.boot(first.name)
            wait_for(survivor, "crm_mon -1", BOTH_ONLINE)
            done(survivor, "pcs status wait 400")
            writer.wait_for_more()
        assert serving and invocation(survivor) == serving
        check_files(survivor, tmp_path / "address")
        assert f"ne {survivor.name}" in done(survivor, "pcs constraint --full")


def add_power_switches(lab: Lab) -> None:
    """Like a hypervisor, they end a paused machine."""
    for node in lab.nodes[:2]:
        create = cluster.fence_device_command(node.name)
        timeouts = "pcmk_reboot_timeout=400 pcmk_monitor_timeout=400 pcmk_status_timeout=400"
        done(lab.nodes[0], f"{create} {SLOW_OPTION} {timeouts} --force")


def remove_power_switches(lab: Lab) -> None:
    done(lab.nodes[0], "pcs stonith delete ipmi-worker1 ipmi-worker2 --force")


def watchdog_wait_s(node: Member) -> int:
    shown = done(node, "crm_attribute -Gq -n stonith-watchdog-timeout")
    return int(shown.strip().removesuffix("s"))


def test_shared_disk_is_refused_with_watchdogs_alone(lab: Lab) -> None:
    one = lab.nodes[0]
    refused = one.shell(ON_SHARED_DISK, timeout_s=400)
    assert not refused.is_ok and "paused" in refused.err
    assert "notes" not in done(one, "pcs resource config")
    assert not one.shell("blkid -p /dev/vdb").is_ok


@pytest.fixture(scope="class")
def notes_on_shared_disk(lab: Lab) -> Iterator[None]:
    add_power_switches(lab)
    with service(lab, ON_SHARED_DISK):
        yield


@pytest.mark.usefixtures("notes_on_shared_disk")
class TestSharedDisk:
    @pytest.mark.parametrize(("paused", "clock"), [("worker1", "stopped"), ("worker2", "jump")])
    def test_wait_for_the_watchdog_does_not_replace_a_slow_device(
        self, lab: Lab, tmp_path: Path, paused: str, clock: str
    ) -> None:
        node, partner = run_on(lab, paused)
        lab.slow_fencing(2 * watchdog_wait_s(node))
        with client(lab, ADDRESS, tmp_path / "address") as writer:
            writer.wait_for_more()
            lab.pause(paused, stops_clock=clock == "stopped")
            wait_for(partner, f"findmnt {FOLDER}", FOLDER)
            assert lab.state.power(paused) != "paused"
            lab.slow_fencing(0)
            healthy = wait_until(lambda: invocation(partner), "the unit's start")
            wait_for(partner, "crm_mon -1", BOTH_ONLINE)
            writer.wait_for_more()
        assert invocation(partner) == healthy
        check_files(partner, tmp_path / "address")

    @pytest.fixture
    def watchdogs_alone(self, lab: Lab) -> Iterator[None]:
        """As a service that an earlier release has added."""
        remove_power_switches(lab)
        yield
        add_power_switches(lab)

    @pytest.mark.usefixtures("watchdogs_alone")
    @pytest.mark.parametrize(("paused", "clock"), [("worker2", "stopped"), ("worker1", "jump")])
    def test_service_with_watchdogs_alone_waits_and_loses_no_file(
        self, lab: Lab, tmp_path: Path, paused: str, clock: str
    ) -> None:
        node, partner = run_on(lab, paused)
        wait_for(partner, "paceline overview", "paused")
        with client(lab, ADDRESS, tmp_path / "address") as writer:
            writer.wait_for_more()
            lab.pause(paused, stops_clock=clock == "stopped")
            wait_for(partner, "paceline overview", f"stonith confirm {paused}")
            time.sleep(2 * watchdog_wait_s(partner))
            assert not partner.shell(f"findmnt {FOLDER}").is_ok
            if clock == "jump":
                resume_until_reset(lab, node, tmp_path / "stale")
            else:
                lab.crash(paused)
                done(partner, f"paceline stonith confirm {paused} --yes")
                writer.wait_for_more()
                lab.boot(paused)
            wait_for(partner, "crm_mon -1", BOTH_ONLINE)
            writer.wait_for_more()
        (active,) = (each for each in (node, partner) if invocation(each))
        check_files(active, *tmp_path.iterdir())
