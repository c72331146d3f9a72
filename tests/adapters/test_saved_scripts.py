"""Scripts as editors save them, and their background jobs, as hooks and as checks."""

import asyncio
import os
import signal
import subprocess
import sys
import threading
from codecs import BOM_UTF8
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from tests.harness.waiting import wait_until

from paceline.adapters.alerts.agents import Recipient, run_program
from paceline.adapters.clock import SystemClock
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.host.hook_runner import HookRunner
from paceline.adapters.host.system import LocalSystem
from paceline.adapters.host.user_commands import program_environment, why_refused
from paceline.adapters.process import background_jobs, binaries, job_relay
from paceline.model.service.observation import Outcome
from paceline.model.service.user_commands import UserCommand
from paceline.ports.host_calls import InspectHost
from paceline.services.hooks import Hook

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the files must belong to root")

SH, BASH, PERL = b"echo ran; exit 7\n", b"[[ 1 ]] && echo ran; exit 7\n", b'print "ran"; exit 7;\n'
TRUE = Path("/bin/true").read_bytes()
FOREIGN = TRUE[:18] + b"\x16\0" + TRUE[20:]


def crlf(text):
    return text.replace(b"\n", b"\r\n")


@pytest.fixture
def folder():
    with TemporaryDirectory(dir="/var/lib") as name:
        Path(name).chmod(0o755)
        yield Path(name)


def save(folder, content, name="script", mode=0o755):
    (path := folder / name).write_bytes(content)
    path.chmod(mode)
    return str(path)


def refusal(*argv, user="nobody"):
    return why_refused(user, argv, program_environment({}))


def as_check(*argv):
    return LocalSystem({}).run_check(UserCommand(argv=argv, user="nobody", timeout_ms=60_000))


def as_hook(folder, *argv):
    folders = AgentFolders(tools=folder, runtime=folder, diagnosis=folder / "diagnosis")
    runner = HookRunner(folders, SystemClock(), 1)
    hook = Hook(option="on-active", command=UserCommand(argv=argv, timeout_ms=60_000))
    try:
        return asyncio.run(runner.run("vip", hook))
    finally:
        runner.close()


@pytest.mark.parametrize(
    "content",
    [
        b"#!/bin/sh\n" + SH,
        b"#! /usr/bin/env bash \n" + BASH,
        b"#!/usr/bin/env -S bash -e\n" + BASH,
        b"#!/bin/sh\ncat >/dev/null <<END\nGET / HTTP/1.0\r\n\r\nEND\n" + SH,
        b"#!/usr/bin/perl -w\n" + crlf(PERL),
    ],
)
def test_script_runs_alike_as_a_hook_and_as_a_check(folder, content):
    path = save(folder, content)
    assert refusal(path) == ""
    assert as_hook(folder, path) == as_check(path).text == "exit status 7: ran"


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("#!/bin/sh\n".encode("utf-16"), "UTF-16"),
        (b"#!/bin/fish9\n", "/bin/fish9 is not installed"),
        (b"#!/usr/bin/env python9\n", "python9 is not installed"),
        (b"#!/usr/bin/env bash -e\n", "bash -e is not installed"),
        (b"#!/etc/passwd\n", "/etc/passwd is not executable"),
        (b"MZ\x90\0", "neither a script nor a program for Linux"),
        (FOREIGN, "is built for s390x"),
        (TRUE[:40], "damaged"),
        (TRUE.replace(b"/ld-", b"/no-", 1), "its loader"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_program_that_cannot_start_is_refused_with_the_cause(folder, monkeypatch, content, cause):
    monkeypatch.setattr(binaries, "FORMATS", folder / "none")
    path = save(folder, content)
    assert cause in (why := refusal(path))
    assert why == as_hook(folder, path) == as_check(path).text
    assert as_check(path).outcome is Outcome.CHECKER
    assert refusal("sh", "-c", f'{path} "$PACELINE_STATE"') == why


@pytest.mark.parametrize(
    ("content", "mode", "cause"),
    [
        (SH, 0o755, "has no #! line"),
        (b"#!/bin/sh\n" + SH, 0o644, "is not executable"),
        (b"\n #!/bin/bash\n" + BASH, 0o755, "white space before"),
        (BOM_UTF8 + b"#!/bin/bash\n" + BASH, 0o755, "byte order mark"),
        (crlf(b"#!/bin/sh -e\n" + SH), 0o755, "Windows line endings"),
        (crlf(b"#!/usr/bin/env perl\n" + PERL), 0o755, "Windows line endings"),
        (b"#!/bin/sh\recho ran\rexit 7\r", 0o755, "CR line endings"),
    ],
)
def test_script_fails_alike_everywhere_until_the_advice_is_followed(folder, content, mode, cause):
    path = save(folder, content, "my script", mode)
    why = refusal(path)
    assert cause in why
    assert why == as_hook(folder, path) == as_check(path).text
    assert as_check(path).outcome is Outcome.CHECKER
    assert run_program(Recipient(path=path), {}, "nobody") == why
    asked = LocalSystem({}).inspect(InspectHost(programs=(path,))).find_fault(path)
    assert asked == why or asked.endswith(f"chmod +x '{path}'")
    subprocess.run(["sh", "-c", why.partition("(to fix it: ")[2][:-1]], check=True)
    assert refusal(path) == ""
    assert as_check(path).text == "exit status 7: ran"


def test_program_for_an_emulator_is_accepted(folder, monkeypatch):
    monkeypatch.setattr(binaries, "FORMATS", folder)
    path = save(folder, FOREIGN)
    entry = "{}\ninterpreter /bin/qemu\nflags: F\noffset 18\nmagic {}\nmask fe\n"
    for state, magic, is_known in (("enabled", 17, 1), ("disabled", 17, 0), ("enabled", 18, 0)):
        (folder / "qemu").write_text(entry.format(state, magic))
        assert (refusal(path) == "") == is_known


def test_noexec_mount_is_named(folder):
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "noexec,mode=755", "x", folder]).returncode:
        pytest.skip("cannot mount")
    try:
        path = save(folder, b"#!/bin/sh\n")
        assert "mounted with noexec" in refusal(path)
        assert as_check("sh", path).outcome is Outcome.SERVED
    finally:
        subprocess.run(["umount", folder], check=True)


def test_script_that_the_user_cannot_read_is_refused_but_a_binary_runs(folder, monkeypatch):
    monkeypatch.chdir("/")  # As under systemd.
    path = save(folder, b"#!/bin/sh\n", mode=0o700)
    assert "nobody cannot read" in refusal(path)
    assert refusal(path, user="root") == ""
    assert as_check(save(folder, TRUE, mode=0o700)).outcome is Outcome.SERVED


@pytest.mark.parametrize(
    ("before", "content"),
    [
        ((), b"#!/bin/sh\nexit\nif :; then\r\n:\nfi\n"),
        (("bash",), crlf(b"#!/bin/bash\n: a\n")),
        (("timeout", "5", "sh", "-e"), crlf(b": a\n")),
    ],
)
def test_script_that_would_be_misread_is_refused_when_set_but_still_runs(folder, before, content):
    argv = (*before, save(folder, content))
    assert "Windows line endings" in refusal(*argv)
    assert as_check(*argv).outcome is Outcome.SERVED


def test_script_behind_a_wrapper_must_start_by_itself(folder):
    path = save(folder, crlf(b"#!/usr/bin/perl\n"))
    assert "Windows line endings" in refusal("timeout", "5", path)
    assert refusal("perl", path) == refusal("test", "-x", path) == ""
    assert "does not exist" in refusal("sh", f"{path}.typo")
    assert refusal("sh", f"{folder}/unmounted/script") == ""


@pytest.mark.parametrize("kind", ["hook", "check", "alert"])
def test_background_job_can_write_after_its_program_has_ended(folder, kind):
    (marks := folder / "marks").mkdir()
    marks.chmod(0o777)
    job = f"until [ -e {marks}/go ]; do sleep 0.02; done; seq 99999; seq 9 >&2; touch {marks}/done"
    start = "nohup" if kind != "check" else "setsid"
    wait = f"until [ -e {marks}/up ]; do sleep 0.01; done"
    path = save(folder, f"#!/bin/sh\n{start} sh -ec 'touch {marks}/up; {job}' &\n{wait}\n".encode())
    if kind == "alert":
        assert run_program(Recipient(path=path), {}, "nobody") == ""
    else:
        assert (as_hook(folder, path) if kind == "hook" else as_check(path).text) == ""
    (marks / "go").touch()
    wait_until((marks / "done").exists, "the end of the job")


def test_check_that_leaves_a_stuck_process_each_time_gets_few_relays(folder, monkeypatch):
    monkeypatch.setattr(background_jobs, "RELAYS_MAX", 2)
    (marks := folder / "marks").mkdir()
    marks.chmod(0o777)
    job = f"touch {marks}/$1; while [ -e {marks} ]; do sleep 0.1; done"
    wait = f"until [ -e {marks}/$$ ]; do sleep 0.01; done"
    path = save(folder, f"#!/bin/sh\nsetsid sh -c '{job}' job $$ &\n{wait}\n".encode())
    before = threading.active_count()  # Each relay has a thread that waits for it.
    for _ in range(4):
        assert as_check(path).text == ""
    assert threading.active_count() - before <= 2


def test_hook_can_write_after_its_daemon_was_killed(folder):
    script = f"touch up; until [ -e go ]; do sleep 0.02; done; seq 99999; touch {folder}/done"
    path = save(folder, f"#!/bin/sh -e\ncd {folder}; {script}\n".encode())
    code = f"import {__name__} as t; t.as_hook(t.Path('{folder}'), '{path}')"
    environment = {"PYTHONPATH": os.pathsep.join(sys.path)}
    with subprocess.Popen([sys.executable, "-c", code], env=environment) as daemon:
        children = Path(f"/proc/{daemon.pid}/task/{daemon.pid}/children")
        wait_until(lambda: (folder / "up").exists() and children.read_text().split()[1:], "both")
        daemon.send_signal(signal.SIGKILL)
    (folder / "go").touch()
    wait_until((folder / "done").exists, "the end of the hook")


def test_relay_logs_a_limited_number_of_short_lines(tmp_path, monkeypatch):
    (path := tmp_path / "output").write_bytes(b"one\0\xff\n" + b"x" * 10**6 + b"\n" * 10**6)
    logged = []
    monkeypatch.setattr(job_relay.syslog, "syslog", lambda *words: logged.append(words[-1]))
    with open(os.devnull, "rb") as gate:
        monkeypatch.setattr(job_relay, "GATE", gate.fileno())
        monkeypatch.setattr(job_relay, "OUTPUT", os.open(path, os.O_RDONLY))
        job_relay.relay("vip")
    assert (logged[0], len(logged), max(map(len, logged))) == ("vip: one\ufffd", 201, 1029)
    assert "too much output" in logged[-1]
