"""Units as resources under a real systemd, with fencing on: a failed stop would fence the node.

The tests share one node, and the last one shuts it down.
"""

import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.harness.labs import CheckedSystemdNode
from tests.harness.waiting import wait_until

from paceline.lab.systemd_node import SystemdNode

pytestmark = pytest.mark.lab

PROGRAMS = Path(sys.executable).parent
LOG = "/var/log/paceline/paceline.log"
SLEEPS = "[Service]\nExecStart=/bin/sleep infinity\n"
RECORDS_ITS_STOP = "ExecStop=/bin/sh -c '{}echo %n >> /run/stopped'\n"
UNITS = {
    "web.service": SLEEPS,
    "app@.service": SLEEPS + RECORDS_ITS_STOP.format("sleep 1; "),
    "masked.service": SLEEPS,
    "removed.service": SLEEPS,
    "job.service": "[Service]\nType=oneshot\nExecStart=/bin/true\n",
    "job.timer": "[Timer]\nOnCalendar=yearly\n",
    "job.path": "[Path]\nPathExists=/run/never\n",
    "job.socket": "[Socket]\nListenStream=/run/job.sock\n",
    "job.target": "[Unit]\n",
    "job.slice": "[Slice]\n",
    "run-data.mount": "[Mount]\nWhat=tmpfs\nWhere=/run/data\nType=tmpfs\n",
    "missing.service": "[Service]\nExecStart=/usr/local/bin/not-there\n",
    "unmet.service": f"[Unit]\nConditionPathExists=/run/never\n{SLEEPS}",
    "brief.service": "[Service]\nExecStart=/bin/sleep 0.3\n",
    "typo.service": "[Service]\nType=forking\n"
    "ExecStart=/bin/sh -c 'echo syntax error in /etc/typo.conf:7 >&2; exit 1'\n",
    "slow.service": f"{SLEEPS}ExecStop=/bin/sh -c 'until [ -e /run/go ]; do sleep 0.1; done'\n",
    "disk.service": f"[Unit]\nBefore=pacemaker.service\n{SLEEPS}{RECORDS_ITS_STOP.format('')}",
    "first-half.target": "[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\n"
    "After=shutdown.target\n",
}
FENCE_AGENT = """#!/bin/sh
case "$* $(cat)" in
*metadata*) echo '<resource-agent name="fence_record"><parameters/><actions/></resource-agent>' ;;
*action=monitor*) echo "$https_proxy $no_proxy" > /run/proxy ;;
*action=reboot*|*action=off*) touch /run/fenced; exit 1 ;;
esac
"""


def done(node: SystemdNode, line: str) -> str:
    result = node.run(line)
    assert result.returncode == 0, f"{line}\n{result.stdout}{result.stderr}{tail(node)}"
    return result.stdout


def tail(node: SystemdNode) -> str:
    return node.run(f"tail -n 30 {LOG}; systemctl list-jobs").stdout


def write(files: dict[str, str]) -> str:
    """Return the commands that write these files."""
    return "".join(
        f"install -D /dev/stdin {path} <<'END'\n{text}END\n" for path, text in files.items()
    )


def wait_for(node: SystemdNode, condition: str) -> None:
    wait_until(lambda: not node.run(condition).returncode, lambda: f"{condition}\n{tail(node)}")


def create(node: SystemdNode, more: str = "", **agents: str) -> None:
    lines = [f"paceline resource create {name} {agent} {more}" for name, agent in agents.items()]
    done(node, " && ".join((*lines, "crm_resource --wait")))


def check_nothing_failed(node: SystemdNode, *names: str) -> None:
    failures = f"grep -E 'operation-failed: [a-z]+ ({'|'.join(names)})\\b' {LOG}; ls /run/fenced"
    assert node.run(failures).stdout == ""


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SystemdNode]:
    files = {f"/etc/systemd/system/{name}": text for name, text in UNITS.items()} | {
        "/usr/sbin/fence_record": FENCE_AGENT,
        "/etc/sysconfig/pacemaker": "https_proxy=http://proxy:3128\nPCMK_fail_fast=yes\n",
        "/etc/systemd/system/paceline.service.d/a.conf": "[Service]\nEnvironment=no_proxy=.lan\n",
    }
    with CheckedSystemdNode(tmp_path_factory.mktemp("systemd")) as node:
        done(node, f"{write(files)}{PROGRAMS}/paceline install")
        done(node, "echo hacluster:secret | chpasswd && systemctl start paceline-api disk")
        done(node, "paceline host auth sdnode -u hacluster -p secret")
        done(node, "paceline cluster setup one sdnode --start --wait")
        done(node, "paceline stonith create fence fence_record pcmk_host_list=sdnode --wait=100")
        yield node


def test_agents_get_the_variables_of_pacemaker_s_file_and_of_the_unit(node: SystemdNode) -> None:
    assert done(node, "cat /run/proxy") == "http://proxy:3128 .lan\n"
    assert "PCMK_fail_fast in /etc/sysconfig/pacemaker" in node.run("paceline doctor").stdout
    found = done(node, "cd /run/paceline/sbin && readlink -f fence_record crm_node").split()
    assert found == ["/usr/sbin/fence_record", str(PROGRAMS.resolve() / "crm_node")]


def test_units_of_every_type_start_and_stop(node: SystemdNode) -> None:
    units = ("job.timer", "job.path", "job.socket", "job.target", "job.slice", "run-data.mount")
    names = {unit.partition(".")[2]: f"systemd:{unit}" for unit in units}
    create(node, **names)
    assert done(node, f"systemctl is-active {' '.join(units)}").split() == ["active"] * len(units)
    done(node, f"paceline resource disable {' '.join(names)} --wait=100")
    assert set(node.run(f"systemctl is-active {' '.join(units)}").stdout.split()) == {"inactive"}
    check_nothing_failed(node, *names)


def test_template_is_refused_and_harmless_when_forced(node: SystemdNode) -> None:
    refused = node.run("paceline resource create template systemd:app@")
    assert refused.returncode == 1 and "app@NAME.service" in refused.stderr
    create(node, "--force", template="systemd:app@")
    done(node, "paceline resource delete template")
    assert node.run(f"grep 'operation-failed: stop template' {LOG}; ls /run/fenced").stdout == ""


def test_start_fails_when_the_unit_does_not_stay_up(node: SystemdNode) -> None:
    names = ("missing", "unmet", "job", "brief")
    # If a stalled machine lets one outlive the watch, its monitor brings another start.
    create(node, "op monitor interval=1s", **{name: f"systemd:{name}" for name in names})
    for name in names:
        wait_for(node, f"paceline resource failcount show {name} | grep INFINITY")
    done(node, f"paceline resource disable {' '.join(names)} --wait=100; ! ls /run/fenced")


def test_journal_of_a_failed_unit_reaches_the_overview_and_the_log(node: SystemdNode) -> None:
    create(node, typo="systemd:typo")
    assert "/etc/typo.conf, line 7," in " ".join(node.run("paceline overview").stdout.split())
    wait_for(node, "paceline agent-log typo | grep 'syntax error in /etc/typo.conf:7'")
    done(node, "paceline resource delete typo")


def test_masked_and_removed_units_that_run_are_stopped(node: SystemdNode) -> None:
    create(node, masked="systemd:masked", removed="service:removed.service")
    folder = "cd /etc/systemd/system"
    done(node, f"{folder} && rm masked.service removed.service && systemctl mask masked")
    done(node, "paceline resource refresh masked; crm_resource --wait")
    done(node, "systemctl is-active masked && systemctl is-active removed")
    done(node, "paceline resource disable masked removed --wait=100")
    assert node.run("systemctl is-active masked removed").stdout.split() == ["inactive"] * 2
    check_nothing_failed(node, "masked", "removed")


def test_service_outlasts_reexec_and_a_restart_of_the_bus(node: SystemdNode) -> None:
    create(node, "op monitor interval=200ms timeout=100s", web="systemd:web.service")
    pid = done(node, "systemctl show -p MainPID web")
    done(node, "for i in 1 2 3; do systemctl daemon-reexec; sleep 0.5; done")
    done(node, "systemctl stop dbus.socket dbus.service; sleep 1; systemctl start dbus.service")
    done(node, "sleep 1; crm_resource --wait")
    assert done(node, "systemctl show -p MainPID web") == pid
    done(node, "paceline resource disable web --wait=100")
    check_nothing_failed(node, "web")


def test_stop_succeeds_when_its_job_ends_while_the_bus_is_down(node: SystemdNode) -> None:
    create(node, slow="systemd:slow")
    done(node, "paceline resource disable slow")
    wait_for(node, "systemctl is-active slow | grep -x deactivating")
    done(node, "systemctl stop dbus.socket dbus.service; touch /run/go")
    wait_for(node, "systemctl is-active slow | grep -x inactive")
    done(node, "systemctl start dbus.service; crm_resource --wait")
    check_nothing_failed(node, "slow")


def test_shutdown_stops_resources_before_the_bus_and_before_what_pacemaker_needs(
    node: SystemdNode,
) -> None:
    """`first-half.target` is a reboot up to the point where all services have stopped."""
    create(node, app="systemd:app@one")
    done(node, "systemctl start --no-block --job-mode=replace-irreversibly first-half.target")
    wait_for(node, "systemctl is-active first-half.target")
    assert done(node, "cat /run/stopped").split() == ["app@one.service", "disk.service"]
    assert done(node, "systemctl show -p Result --value paceline") == "success\n"
    done(node, f"grep 'stop app' {LOG} && ! ls /run/paceline/node")
    check_nothing_failed(node, "app")
