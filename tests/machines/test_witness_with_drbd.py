"""MariaDB on DRBD, with a witness and the kernel's `softdog` and no fence device, by the guide."""

import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
from mariadb_on_drbd import INSTALL_MARIADB, PACKAGES, SLOW_DOWN, active_node, follow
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

from paceline.lab.lab import Lab, LabError, Member

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.timeout(3600)]

SQL = (
    f"timeout 20 {PACKAGES}/usr/bin/mariadb --no-defaults --connect-timeout=2 -N"
    " -h 192.168.222.40 -u wordpress -pchange-me wordpress -e"
)


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    if not PACKAGES.is_dir():
        pytest.skip("needs: sh tools/install-packages.sh --more-machines")
    resync = f"echo '{QUICK_RESYNC}' >>/etc/drbd.d/global_common.conf"
    with pair_with_witness(INSTALL_MARIADB + resync) as lab:
        pair = lab.nodes[:2]
        follow(pair, section("wordpress", "Replicate two disks"), pair[0])
        follow(pair, section("wordpress", "Add the database"), pair[0])
        done(pair[0], SLOW_DOWN.replace("{service}", "db"))
        follow(pair, section("wordpress", "Create WordPress's database"), active_node(lab, "db"))
        done(lab.client, f"{SQL} 'create table commits (fault text, number int)'")
        for node in lab.nodes:
            done(node, "sync")
        yield lab


@contextmanager
def surviving(lab: Lab, fault: str, notes: Path) -> Iterator[tuple[Member, Writer]]:
    """Yield the active node, and a client that commits all the time. Then check what is left."""
    victim = active_node(lab, "db")
    (other,) = (each for each in lab.nodes[:2] if each.name != victim.name)
    before = boots(lab, other.name)
    insert = f"{SQL} \"insert into commits values ('{fault}', $i)\""
    writer = Writer(lab.client, f"until {insert}; do sleep 0.2; done", notes)
    with writer.running:
        writer.wait_for_more()
        yield victim, writer
        wait_for(other, "crm_mon -1", r"Online: \[ worker1 worker2 \]")
        wait_for(other, "drbdadm dstate db", "^UpToDate/UpToDate")
        wait_until(lambda: "drbd-fence" not in done(other, "pcs constraint --full"), "DRBD's end")
        writer.wait_for_more()
        acknowledged = writer.acknowledged()
    stored = done(lab.client, f"{SQL} \"select number from commits where fault = '{fault}'\"")
    assert acknowledged <= set(stored.split())
    assert active_node(lab, "db").name == other.name
    assert boots(lab, other.name) == before
    assert not re.search("Split-Brain", done(other, "dmesg"))


def test_database_survives_a_pulled_plug(lab: Lab, tmp_path: Path) -> None:
    with surviving(lab, "plug", tmp_path / "commits") as (victim, writer):
        lab.crash(victim.name)
        writer.wait_for_more()
        lab.boot(victim.name)


def test_database_survives_a_kernel_that_hangs_and_wakes_up(lab: Lab, tmp_path: Path) -> None:
    """`softdog` hangs with its kernel, so the old primary runs again for a moment."""
    with surviving(lab, "hang", tmp_path / "commits") as (victim, writer):
        lab.hang(victim.name)
        writer.wait_for_more()
        with suppress(LabError):  # The reset can come before the machine has answered.
            lab.thaw(victim.name)
        wait_until(lambda: SOFTDOG_FIRES in lab.console(victim.name), "the watchdog's reset")
        lab.crash(victim.name)  # User-mode Linux can get stuck in a restart from an interrupt.
        lab.boot(victim.name)


def test_database_survives_a_partition(lab: Lab, tmp_path: Path) -> None:
    with surviving(lab, "partition", tmp_path / "commits") as (victim, writer):
        lab.cut(victim.name)
        writer.wait_for_more()
        assert "Primary" not in wait_for(victim, "drbdadm role db || echo down", r"\w")
        lab.heal()
