"""The real IPMI agents and ipmitool log in to a simulated BMC, and show no secret to `ps`."""

import shutil
import socket
import subprocess
import time
from contextlib import suppress
from pathlib import Path

import pytest
from tests.adapters.test_fence_device_checks import free_port, running
from tests.harness.waiting import wait_until

from paceline.adapters.executor.fence import fence_command
from paceline.lab.machines import controller
from paceline.model.identifiers import NodeName

PASSWORD = "my*secret;9"
KEY = "a key"


def command_of(agent, **parameters):
    return fence_command(
        Path("/usr/sbin", agent),
        operation_id="1",
        task="status",
        target=NodeName("n1"),
        parameters=tuple(parameters.items()),
        timeout_ms=60_000,
        base={"PATH": "/usr/bin:/bin"},
    )


def family_of(pid):
    """Return the arguments of a process and its descendants."""
    with suppress(OSError):
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        own = Path(f"/proc/{pid}/cmdline").read_bytes()
        return {own}.union(*map(family_of, children))
    return set()


def watch(command):
    """Run an agent; return its output, and the arguments that its processes were seen with."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(command.argv, env=command.environment, **pipes) as agent:
        agent.stdin.write(command.input)
        agent.stdin.close()
        seen = set()
        while agent.poll() is None:
            seen |= family_of(agent.pid)
            time.sleep(0.002)
        return agent.stdout.read().decode(), b"\n".join(seen).decode()


@pytest.fixture(scope="module")
def login(tmp_path_factory):
    if not shutil.which("ipmi_sim") or not Path("/usr/sbin/fence_ipmilan").exists():
        pytest.skip("openipmi or fence-agents is not installed")
    folder, port = tmp_path_factory.mktemp("bmc"), free_port(socket.SOCK_DGRAM)
    (folder / "power").write_text("sleep 0.2; echo power:1")
    words = controller.prepare(folder, "worker1", power=f"/bin/sh {folder}/power", port=port)
    text = (folder / "lan.conf").read_text().replace("0.0.0.0", "127.0.0.1")
    (folder / "lan.conf").write_text(text.replace(f'"{controller.PASSWORD}"', f'"{PASSWORD}"'))
    given = {"ip": "127.0.0.1", "ipport": str(port), "lanplus": "1", "cipher": "3"}
    given |= {"username": controller.USER, "verbose": "1"}
    with running(*words):
        ask = command_of("fence_ipmilan", password=PASSWORD, **given)
        wait_until(lambda: "Status: ON" in watch(ask)[0], lambda: watch(ask)[0], seconds=30)
        yield given


@pytest.mark.large
@pytest.mark.parametrize(
    ("agent", "secret"),
    [
        ("fence_ipmilan", {"password": PASSWORD}),
        ("fence_idrac", {"passwd": f'"{PASSWORD}"', "use_sudo": "1"}),
        ("fence_ilo3", {"password_script": "printf 'my*secret;%s \\r\\n' 9"}),
    ],
)
def test_agent_logs_in_without_the_password_in_any_arguments(login, agent, secret):
    said, arguments = watch(command_of(agent, **login, **secret))
    assert "Status: ON" in said
    assert "/usr/bin/ipmitool\0" in arguments
    assert "\0-P\0\0" in arguments  # ipmitool overwrites a password, but only after its start.
    assert PASSWORD not in arguments + said


@pytest.mark.large
def test_wrong_password_is_still_refused(login):
    assert "Status: ON" not in watch(command_of("fence_ipmilan", password="other", **login))[0]


def test_own_ipmitool_gets_the_password_and_the_key_from_its_environment(tmp_path):
    (own := tmp_path / "ipmitool").write_text('#!/bin/sh\necho "$*|$IPMITOOL_PASSWORD|$IPMI_KGKEY"')
    own.chmod(0o755)
    key = f"{KEY.encode().hex()}0000"
    command = command_of("fence_imm", password=PASSWORD, hexadecimal_kg=key, ipmitool_path=str(own))
    action, path = command.input.decode().splitlines()
    argv = (path.removeprefix("ipmitool_path="), "-P", "")
    done = subprocess.run(argv, env=command.environment, capture_output=True, text=True, check=True)
    assert (action, done.stdout) == ("action=status", f"-P  -E -K|{PASSWORD}|{KEY}\n")


def test_agent_reports_a_missing_ipmitool_itself():
    command = command_of("fence_ipmilan", password="x", ipmitool_path="/nowhere")
    assert b"ipmitool_path=/nowhere\n" in command.input
