"""Options whose effect needs real processes: tools and fence agents beside a whole daemon."""

import dataclasses
import os
import pty
import signal
import subprocess
import sys
import tarfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from tests.daemon.test_whole_daemon import CIB, Node, node

from paceline.daemon import main as daemon

__all__ = ["node"]

PROGRAMS = Path(sys.executable).parent
DEVICE = """<resources><primitive id="power" class="stonith" type="fence_test">
<instance_attributes id="i"><nvpair id="p" name="{}" value="{}"/></instance_attributes>
<operations><op id="s" name="start" interval="0" timeout="1h"/></operations>
</primitive></resources>"""
ALTERNATE_SCREEN = b"\033[?1049h"


def wait_until(is_so: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not is_so():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def configure(node: Node, document: str) -> None:
    node.ask("wait", until="settled")
    assert node.ask("configure", configuration=document, based_on=node.ask("state")["version"])[
        "ok"
    ]


def tool(line: str, folder: Path) -> str:
    name, *arguments = line.split()
    return subprocess.check_output([PROGRAMS / name, *arguments], cwd=folder, text=True)


@pytest.mark.parametrize(
    ("name", "value", "monitor", "tries"),
    [
        ("pcmk_monitor_retries", "3", "exit 1", 3),
        ("pcmk_monitor_timeout", "1s", "sleep 3600", None),
    ],
)
def test_start_of_a_fence_device_fails_after_its_own_retries_or_timeout(
    node: Node,
    monkeypatch: pytest.MonkeyPatch,
    name: str,
    value: str,
    monitor: str,
    tries: int | None,
) -> None:
    """Without the options, the agent is tried twice and may hang for an hour."""
    agent, log, real_folders = node.folder / "fence_test", node.folder / "tries", daemon._folders
    agent.write_text(f"#!/bin/sh\ngrep -q action=monitor || exit 0\necho >>{log}\n{monitor}\n")
    agent.chmod(0o755)
    monkeypatch.setattr(
        daemon,
        "_folders",
        lambda *each: dataclasses.replace(real_folders(*each), fence=(node.folder,)),
    )

    def story() -> None:
        configure(node, CIB.replace("<resources/>", DEVICE.format(name, value)))
        wait_until(lambda: "fail-count-power#start" in str(node.ask("state")["status"]))

    assert node.run(story) == 0
    assert tries is None or log.read_text().count("\n") == tries


def test_crm_mon_in_the_background_rewrites_its_file_at_the_interval(node: Node) -> None:
    @contextmanager
    def in_background(name: str, interval: str) -> Iterator[Path]:
        page, pid_file = node.folder / name, node.folder / f"{name}.pid"
        options = f"--output-to {page} --pid-file {pid_file} --interval {interval}"
        tool(f"crm_mon --daemonize {options}", node.folder)
        wait_until(page.exists)
        try:
            yield page
        finally:
            os.kill(int(pid_file.read_text()), signal.SIGTERM)
            wait_until(lambda: not pid_file.exists())

    def story() -> None:
        with in_background("rarely", "1h") as rarely, in_background("often", "1") as often:
            for count in (1, 2):
                tool(
                    f"crm_attribute --node worker1 --name standby --update {count % 2}", node.folder
                )
                wait_until(lambda c=count: ("standby" in often.read_text()) == (c == 1))
                assert "standby" not in rarely.read_text()

    assert node.run(lambda: (configure(node, CIB), story())[1]) == 0


def test_crm_mon_on_a_terminal_ends_or_prints_plainly_when_asked(node: Node) -> None:
    def first_screen(*options: str) -> tuple[bytes, bool]:
        """Return what it prints up to the node's name, and whether it then ended by itself."""
        ours, theirs = pty.openpty()
        command, environment = [PROGRAMS / "crm_mon", *options], os.environ | {"TERM": "xterm"}
        with subprocess.Popen(command, stdin=theirs, stdout=theirs, env=environment) as monitor:
            shown = b""
            while b"worker1" not in shown:
                shown += os.read(ours, 65536)
            if "--one-shot" not in options:
                monitor.kill()
        os.close(ours)
        os.close(theirs)
        return shown, monitor.returncode == 0

    def story() -> None:
        configure(node, CIB)
        assert ALTERNATE_SCREEN in first_screen()[0]
        assert ALTERNATE_SCREEN not in first_screen("--disable-ncurses")[0]
        assert first_screen("--one-shot")[1]

    assert node.run(story) == 0


def test_crm_report_collects_the_chosen_period_into_the_chosen_place(node: Node) -> None:
    def story() -> None:
        configure(node, CIB)
        tool("crm_report --as-directory --dest now --from 2020-01-01", node.folder)
        tool("crm_report --dest past --from 2020-01-01 --to 2020-01-02", node.folder)
        tool(
            "crm_report --as-directory --dest future --from 2090-01-01 --to 2090-01-02", node.folder
        )

    assert node.run(story) == 0
    with tarfile.open(node.folder / "past.tar.xz") as archive:
        archive.extractall(node.folder)
    for name in ("now", "past", "future"):
        files = [path for path in (node.folder / name).rglob("*") if path.is_file()]
        assert any(b"no-fencing" in path.read_bytes() for path in files)
        logs = "".join(path.read_text() for path in files if path.name == "paceline.log")
        assert ("worker1" in logs) == (name == "now"), name
