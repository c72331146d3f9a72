"""What can be done to a machine, and what it has that a plain node has not."""

import os
import re
import resource
import signal
import time
from collections.abc import Iterator

import pytest
from on_machines import boots, done, machines, wait_for, wait_until

from paceline.lab.lab import Lab, LabError
from paceline.lab.machines.controller import fence_options

pytestmark = pytest.mark.machines

ONE = "worker1"
FEED_THE_WATCHDOG = """
systemd-run -q sh -c 'while echo; do touch /run/fed; sleep 1; done >/dev/watchdog'
until [ -e /run/fed ]; do sleep 0.2; done"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Made with the limit of open files that a login has."""
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (1024, limits[1]))
    with machines(is_installed=False, stoppable_clocks=True) as made:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
        yield made


def answers_ping(lab: Lab) -> bool:
    return lab.client.run(["ping", "-c", "1", "-W", "2", ONE]).is_ok


def switch(lab: Lab, action: str) -> int:
    """Return how the unchanged fence agent ends."""
    lines = [*fence_options(ONE), "power_wait=0", f"action={action}", ""]
    return lab.client.run(["fence_ipmilan"], text="\n".join(lines)).code


def test_a_machine_has_its_own_kernel_a_sound_systemd_and_nothing_of_ours(lab: Lab) -> None:
    one = lab.node(ONE)
    assert done(one, "systemd-detect-virt; systemctl is-system-running --wait") == "uml\nrunning\n"
    assert one.shell("ls -d /etc/paceline /usr/sbin/fence_lab").out == ""
    done(one, "touch /usr/written-in-a-machine")
    assert not os.path.exists("/usr/written-in-a-machine")


def test_a_machine_reads_more_files_of_the_host_than_a_login_may_hold_open(lab: Lab) -> None:
    done(lab.node(ONE), "find /usr/lib -type f | head -n 1100 | xargs -d '\n' head -c 1 >/dev/null")


def test_a_command_has_its_input_both_outputs_signals_and_an_exit_status(lab: Lab) -> None:
    one, much = lab.node(ONE), "a line\n" * 100_000
    ended = one.run(["sh", "-c", "cat; echo oh >&2; exit 3"], text=much)
    assert (ended.code, ended.out == much, ended.err) == (3, True, "oh\n")
    assert one.run(["true"], text=much).is_ok
    assert one.run(["nothing-like-it"]).code == 127
    with one.start(["sleep", "600"]) as running:
        running.signal(signal.SIGTERM)
        assert running.wait().code == 128 + signal.SIGTERM
    with one.start(["sleep", "601"]):
        wait_for(one, "pgrep -cx sleep", "^1$")
    wait_for(one, "pgrep -cx sleep", "^0$")


def test_a_command_on_a_terminal_gets_one_in_the_machine(lab: Lab) -> None:
    outer, inner = os.openpty()
    with lab.node(ONE).begin(["tty"], files=(inner, inner, inner)):
        assert os.read(outer, 100).startswith(b"/dev/pts/")
    os.close(outer)
    os.close(inner)


def test_one_disk_is_shared_and_one_is_not(lab: Lab) -> None:
    one, two = lab.nodes
    done(one, "echo here | tee /dev/vdb >/dev/vdc; sync")
    assert done(two, "head -qc 4 /dev/vdb /dev/vdc") == "here\0\0\0\0"


@pytest.mark.expects("node loss")
def test_the_unchanged_ipmi_agent_takes_the_power_and_what_was_not_synced_is_lost(lab: Lab) -> None:
    one = lab.node(ONE)
    done(one, "echo kept >/root/synced; sync; echo lost >/root/unsynced")
    assert switch(lab, "off") == 0
    assert (lab.state.power(ONE), switch(lab, "status")) == ("off", 2)
    assert switch(lab, "on") == 0
    assert one.shell("cat /root/synced /root/unsynced").out == "kept\n"
    assert [(each.asker, each.verb) for each in lab.ledger()] == [("bmc1", "off"), ("bmc1", "on")]


def test_a_frozen_machine_answers_pings_and_one_that_hangs_does_not(lab: Lab) -> None:
    lab.freeze(ONE)
    assert answers_ping(lab)
    assert done(lab.node(ONE), "ps -o state= -C systemd-journald") == "T\n"
    lab.hang(ONE)
    assert not answers_ping(lab)
    lab.thaw(ONE)
    wait_for(lab.node(ONE), "systemctl is-system-running", "running")


@pytest.mark.parametrize("stops_clock", [False, True], ids=["jump", "stopped"])
def test_a_pause_outlasts_the_watchdog_and_the_clock_jumps_unless_it_is_stopped(
    lab: Lab, stops_clock: bool
) -> None:
    node, before, pause_s = lab.node(ONE), boots(lab, ONE), 12
    done(node, FEED_THE_WATCHDOG)
    began_s, uptime_s = time.monotonic(), float(node.read_text("/proc/uptime").split()[0])
    lab.pause(ONE, stops_clock=stops_clock)
    assert not answers_ping(lab)
    time.sleep(pause_s)
    lab.thaw(ONE)
    counted_s = float(node.read_text("/proc/uptime").split()[0]) - uptime_s
    assert (time.monotonic() - began_s - counted_s > pause_s) == stops_clock
    done(node, "systemctl stop 'run-*.service'; rm /run/fed")
    assert (answers_ping(lab), boots(lab, ONE)) == (True, before)


def test_a_machine_that_panicked_stays_on_and_dead(lab: Lab) -> None:
    lab.panic(ONE)
    assert "Kernel panic" in lab.console(ONE)
    assert (answers_ping(lab), switch(lab, "status")) == (False, 0)
    with pytest.raises(LabError, match="panicked; crash and boot it first"):
        lab.thaw(ONE)
    lab.crash(ONE)
    lab.boot(ONE)


def test_the_watchdog_resets_a_machine_that_hangs_and_one_that_panicked(lab: Lab) -> None:
    before = {name: boots(lab, name) for name in lab.spec.node_names}
    lab.shell_everywhere(FEED_THE_WATCHDOG)
    lab.hang(ONE)
    lab.panic("worker2")
    wait_until(lambda: all(boots(lab, name) > was for name, was in before.items()), "two resets")
    for node in lab.nodes:
        wait_for(node, "ls /run/fed", "No such file")


def test_a_delay_one_way_and_a_full_disk_last_until_heal(lab: Lab) -> None:
    def round_trip_ms() -> float:
        return float(re.findall(r"= ([\d.]+)/", done(lab.client, f"ping -c 3 -i 0.5 {ONE}"))[0])

    one, before = lab.node(ONE), boots(lab, ONE)
    lab.spoil(ONE, delay_ms=400, is_one_way=True)
    done(one, "systemd-run -q --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
    wait_until(lambda: boots(lab, ONE) > before, "the reboot")
    wait_for(one, "tc qdisc", "netem")
    lab.fill(ONE)
    assert round_trip_ms() > 390
    wait_until(lambda: round_trip_ms() < 790, "a round trip that is delayed only one way")
    assert "No space" in one.shell("head -c 4M /dev/zero >/root/more").err
    lab.heal()
    wait_until(lambda: round_trip_ms() < 390, "a round trip without the delay")
    done(one, "head -c 4M /dev/zero >/root/more")


def test_what_needs_a_kernel_is_refused_for_a_member_without(lab: Lab) -> None:
    with pytest.raises(
        LabError, match="panic requires a separate kernel, which client does not have"
    ):
        lab.panic("client")
