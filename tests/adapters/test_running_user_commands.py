"""The commands of services, with real files and processes."""

import asyncio
import os
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from tests.harness.waiting import wait_until

from paceline.adapters.clock import SystemClock
from paceline.adapters.executor.environment import AgentFolders
from paceline.adapters.host.hook_runner import HookRunner
from paceline.adapters.host.system import LocalSystem
from paceline.adapters.process.spawn import has_living_members
from paceline.model.service.observation import Outcome
from paceline.model.service.user_commands import UserCommand
from paceline.services.hooks import Hook

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the files must belong to root")


def check(*argv, user="nobody", timeout_ms=60_000):
    variables = (("PACELINE_SERVICE", "dns"),)
    command = UserCommand(
        argv=(*map(str, argv),), user=user, timeout_ms=timeout_ms, variables=variables
    )
    return LocalSystem({"SECRET": "x"}).run_check(command)


@pytest.fixture
def script():
    with TemporaryDirectory(dir="/var/lib") as folder:
        path = Path(folder, "check")
        path.write_text("#!/bin/sh\n")
        path.chmod(0o755)
        path.parent.chmod(0o755)
        assert check(path).outcome is Outcome.SERVED
        yield path


def test_it_runs_as_its_user_and_the_last_line_of_a_long_output_is_kept():
    line = 'seq 100000; echo "$(id -un) $PWD $PACELINE_SERVICE$SECRET $0" >&2; exit 3'
    assert check("sh", "-c", line, "$(id)").text == "exit status 3: nobody / dns $(id)"


def test_endless_command_times_out_and_nothing_is_left_behind():
    assert check("sh", "-c", "trap '' TERM; yes", timeout_ms=200).text.startswith("timed out")
    group = int(check("sh", "-c", "sleep 900 & echo $$; exit 1").text.split()[-1])
    wait_until(lambda: not has_living_members(group), "the end of its group")


@pytest.mark.parametrize("before", [(), ("sh",), ("timeout", "5")])
@pytest.mark.parametrize(
    "spoil",
    [
        lambda path: path.chmod(0o775),
        lambda path: os.chown(path, 1, 0),
        lambda path: path.parent.chmod(0o757),
        lambda path: os.chown(path.parent, 1, 0),
    ],
)
def test_program_that_others_can_change_is_refused(script, spoil, before):
    spoil(script)
    answer = check(*before, script)
    assert answer.outcome is Outcome.CHECKER
    assert f"others than root can change {script}" in answer.text


def test_link_or_interpreter_in_an_open_folder_is_refused(script):
    (shared := script.with_name("shared")).mkdir()
    shared.chmod(0o777)
    (shared / "sh").symlink_to("/bin/sh")
    script.with_name("link").symlink_to("shared/sh")
    script.write_text(f"#!{shared}/sh\n")
    for program in (script, script.with_name("link")):
        assert f"{shared} is writable" in check(program).text


def test_missing_program_or_user_says_nothing_about_the_service():
    assert {check("not-there").outcome, check("true", user="not-there").outcome} == {
        Outcome.CHECKER
    }


def test_only_a_hook_that_succeeded_is_remembered_for_the_next_daemon(tmp_path):
    folders = AgentFolders(tools=tmp_path, runtime=tmp_path, diagnosis=tmp_path / "diagnosis")
    for line, timeout_ms, failure in (
        ("true", 60_000, ""),
        ("echo no route; exit 2", 60_000, "exit status 2: no route"),
        ("sleep 900", 100, "timed out"),
    ):
        command = UserCommand(argv=("sh", "-c", line), timeout_ms=timeout_ms)
        hook, runner = (
            Hook(option="on-active", command=command),
            HookRunner(folders, SystemClock(), 1),
        )
        assert asyncio.run(runner.run("vip", hook)) == failure
        runner.close()
        assert HookRunner(folders, SystemClock(), 2).finished == ({} if failure else {"vip": hook})


def test_script_that_others_could_create_or_that_a_shell_starts_is_refused(script):
    assert check("sh", "-c", f"{script} now; true").outcome is Outcome.SERVED
    assert check("sh", "-c", f"{script}$UNSET").outcome is Outcome.SERVED
    script.parent.chmod(0o757)
    for words in ((script.with_name("missing"),), ("-c", f"{script} now")):
        assert "others than root can change" in check("sh", *words).text


def test_interpreter_of_a_wrapped_script_is_checked(script):
    (interpreter := script.with_name("interpreter")).write_text("#!/bin/sh\n")
    interpreter.chmod(0o775)
    script.write_text(f"#!{interpreter}\n")
    assert f"can change {interpreter}" in check("timeout", "5", script).text


def test_check_has_its_own_session_and_so_no_terminal_of_root():
    assert check("sh", "-c", "set -- $(cat /proc/$$/stat); [ $6 = $$ ]").outcome is Outcome.SERVED


def test_wrapper_finds_no_program_in_a_folder_that_others_can_change(script):
    system = LocalSystem({"PATH": f".::{script.parent}"})
    wrapped = UserCommand(argv=("timeout", "5", script.name), timeout_ms=60_000)
    assert system.run_check(wrapped).outcome is Outcome.SERVED
    script.parent.chmod(0o775)
    assert system.run_check(wrapped).text.startswith("exit status 127")
    shown = UserCommand(argv=("sh", "-c", "echo $PATH; false"), timeout_ms=60_000)
    assert system.run_check(shown).text.startswith("exit status 1: /usr/sbin:/usr/bin:")
