"""Services through a `systemctl`: any program of that name that answers its words."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from paceline.adapters.host.systemctl import SystemctlServices, _kill_by_name
from paceline.ports.node_calls import Service, ServiceAction

PROGRAM = """#!/bin/sh
echo "$@" >> "$PACELINE_LOG"
case "$1" in
    show)
        printf 'UnitFileState=enabled\\nActiveState=active\\n\\n'
        printf 'ActiveState=inactive\\nUnitFileState=\\n' ;;
    start) echo "Job for corosync.service failed." >&2; echo "See more." >&2; exit 1 ;;
esac
"""


@pytest.fixture
def log(tmp_path: Path) -> Path:
    """What systemctl was called with."""
    return tmp_path / "log"


@pytest.fixture
def services(tmp_path: Path, log: Path) -> SystemctlServices:
    """Service control that finds our systemctl."""
    program = tmp_path / "systemctl"
    program.write_text(PROGRAM)
    program.chmod(0o755)
    return SystemctlServices({"PATH": f"{tmp_path}:/usr/bin:/bin", "PACELINE_LOG": str(log)})


def test_what_is_asked_is_passed_on(services: SystemctlServices, log: Path) -> None:
    assert services.act(ServiceAction.STOP, Service.PACELINE) == ""
    assert services.act(ServiceAction.ENABLE, Service.COROSYNC) == ""
    assert log.read_text().splitlines() == ["stop paceline.service", "enable corosync.service"]


def test_daemon_needs_sbd_when_that_is_enabled(services: SystemctlServices, log: Path) -> None:
    assert services.act(ServiceAction.ENABLE, Service.SBD) == ""
    assert log.read_text() == "enable sbd.service\nadd-requires paceline.service sbd.service\n"


def test_watchdog_driver_is_enabled_as_its_unit_says(
    services: SystemctlServices, log: Path
) -> None:
    assert services.act(ServiceAction.ENABLE, Service.WATCHDOG_DRIVER, "softdog") == ""
    assert log.read_text() == "enable paceline-watchdog@softdog.service\n"


def test_only_a_running_daemon_is_restarted_in_place(services: SystemctlServices) -> None:
    assert "cannot be" in services.act(ServiceAction.RESTART_IN_PLACE, Service.COROSYNC)
    assert "not running" in services.act(ServiceAction.RESTART_IN_PLACE, Service.PACELINE)


def test_a_failure_comes_in_one_line(services: SystemctlServices) -> None:
    words = services.act(ServiceAction.START, Service.COROSYNC)
    assert words == "Job for corosync.service failed. See more."


def test_states_are_in_the_order_asked_and_a_missing_unit_is_disabled(
    services: SystemctlServices,
) -> None:
    first, second = services.states((Service.COROSYNC, Service.PACELINE))
    assert (first.service, first.active, first.enabled) == (Service.COROSYNC, "active", "enabled")
    assert (second.service, second.active, second.enabled) == (
        Service.PACELINE,
        "inactive",
        "disabled",
    )


def test_states_are_unknown_without_a_runner(tmp_path: Path) -> None:
    services = SystemctlServices({"PATH": str(tmp_path)})
    (state,) = services.states((Service.COROSYNC,))
    assert (state.active, state.enabled) == ("unknown", "unknown")


def test_only_processes_of_that_name_are_killed(tmp_path: Path) -> None:
    names = [f"paceline-{os.getpid()}"[:14] + letter for letter in "ab"]
    running = []
    for name in names:
        program = tmp_path / name
        shutil.copy("/bin/sleep", program)
        running.append(subprocess.Popen((program, "1000")))
    try:
        assert _kill_by_name(names[0]) == 1
        assert running[0].wait() == -signal.SIGKILL
        assert running[1].poll() is None
    finally:
        for each in running:
            each.kill()
            each.wait()


def test_name_of_an_instance_is_no_path_and_no_option(services: SystemctlServices) -> None:
    for name in ("-x", "a/b", "a b", "x" * 65):
        found = services.act(ServiceAction.START, Service.BOOTH, name)
        assert "is not valid in a service name" in found
