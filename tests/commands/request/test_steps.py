"""Composite commands: their steps and their questions."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from tests.commands.command_line import CommandLine, TerminalInMemory

from paceline.adapters.storage.local_files import LocalFiles
from paceline.commands import storage
from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.request.contract import Command, Needs, Outcome
from paceline.commands.request.questions import ask_secret, ask_value, ask_yes_no
from paceline.commands.request.steps import Steps
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right
from paceline.ports.waits import SilentWaits

ADDRESS = ("resource", "create", "vip", "IPaddr2", "ip=10.0.0.9")
GROUP = ("resource", "group", "add", "web", "vip")


@pytest.fixture
def composite(monkeypatch):
    """Return a function that runs a handler as a command with these options."""

    def run(pcs, body, options="", *, typed=None):
        def handler(request, ports):
            if typed is not None:
                request = replace(request, is_terminal=True, ask=lambda *_: typed.pop(0))
            return Outcome(text=str(body(request, ports) or ""))

        declared = ("dry-run", "color=<color>", "sure[=yes|no]", "password-file=<file>")
        command = Command(
            words="storage try", handler=handler, help="", needs=Needs.CLUSTER,
            right=Right.WRITE, options=declared,
        )  # fmt: skip
        monkeypatch.setattr(storage, "COMMANDS", (command,))
        return pcs(f"storage try {options}")

    return run


def test_step_is_printed_and_run(composite):
    pcs = CommandLine()
    status, out, _ = composite(pcs, lambda *both: Steps(*both).run(*ADDRESS).out)
    assert (status, out) == (0, "+ pcs resource create vip IPaddr2 ip=10.0.0.9\n")
    assert 'id="vip"' in pcs.text


def test_wait_of_a_step_counts_from_its_own_beginning(monkeypatch):
    spent = SimpleNamespace(outer_ms=0, seen=[])

    class Waited(SilentWaits):
        def spent_ms(self):
            return spent.outer_ms

    def outer(request, ports):
        spent.outer_ms = 200_000
        Steps(request, ports).run("storage", "inner")
        return Outcome()

    def inner(request, ports):
        spent.outer_ms += 10_000
        spent.seen.append(request.waits.spent_ms())
        return Outcome()

    commands = (
        Command(
            words=f"storage {x.__name__}",
            handler=x,
            help="",
            needs=Needs.CLUSTER,
            right=Right.WRITE,
        )
        for x in (outer, inner)
    )
    monkeypatch.setattr(storage, "COMMANDS", tuple(commands))
    session = Session(program="pcs", user="root", cwd="/", environment={}, waits=Waited())
    terminal, make_ports = TerminalInMemory(), CommandLine()._ports
    run_words(("storage", "outer"), session=session, terminal=terminal, make_ports=make_ports)
    assert spent.seen == [10_000]


def test_failed_step_names_the_command_and_masks_its_password(composite):
    words = ("stonith", "create", "bmc", "fence_lab", "password=hunter2")
    status, out, err = composite(CommandLine(), lambda *both: Steps(*both).run(*words))
    assert status == 1
    assert "Error: 'pcs stonith create bmc fence_lab password=********' failed:\n  Error: " in err
    assert "hunter2" not in out + err


def test_configure_is_one_change(composite):
    pcs = CommandLine()
    assert composite(pcs, lambda *both: Steps(*both).configure([ADDRESS, GROUP]))[0] == 0
    assert pcs.cib.pushes == 1
    assert '<group id="web">' in pcs.text


def test_configure_changes_nothing_if_a_later_command_fails(composite):
    pcs = CommandLine()
    status, _, err = composite(pcs, lambda *both: Steps(*both).configure([ADDRESS, ADDRESS]))
    assert (status, pcs.cib.pushes) == (1, 0)
    assert "already exists" in err


def test_command_on_the_copy_can_change_nothing_else(composite):
    words = ("host", "deauth", "worker2")
    status, _, err = composite(CommandLine(), lambda *both: Steps(*both).configure([words]))
    assert (status, "does more than edit the configuration" in err) == (1, True)


def test_dry_run_prints_and_checks_all_steps_and_changes_nothing(composite):
    pcs, done = CommandLine(), []

    def body(request, ports):
        steps = Steps(request, ports)
        steps.configure([ADDRESS])
        steps.configure([GROUP])
        steps.run("property", "set", "maintenance-mode=true")
        steps.do("worker2: reboot", lambda: done.append(True))

    status, out, _ = composite(pcs, body, "--dry-run")
    assert (status, pcs.cib.pushes, done) == (0, 0, [])
    assert [line[:2] for line in out.splitlines()] == ["+ "] * 4


def color(request, _ports):
    return ask_value(request, "color", "Color", choices=("red", "blue"))


def test_option_answers_a_question_and_is_checked(composite):
    assert composite(CommandLine(), color, "--color red") == (0, "red\n", "")
    assert (
        "--color: 'x' is not one of: red, blue" in composite(CommandLine(), color, "--color x")[2]
    )


def test_question_without_a_terminal_names_its_option(composite):
    status, _, err = composite(CommandLine(), color)
    assert status == 1
    assert "--color red|blue" in err


def test_invalid_answer_is_asked_again(composite):
    status, out, _ = composite(CommandLine(), color, typed=["green", "blue"])
    assert (status, out) == (0, "Invalid answer: 'green' is not one of: red, blue\nblue\n")


@pytest.mark.parametrize(
    ("options", "typed", "agrees"),
    [("", None, False), ("--sure", None, True), ("--sure=no", [], False), ("", [""], True)],
)
def test_only_an_option_or_a_person_agrees(composite, options, typed, agrees):
    def body(request, _ports):
        return str(ask_yes_no(request, "sure", "Sure?", default=True, is_required=True))

    assert composite(CommandLine(), body, options, typed=typed)[1] == f"{agrees}\n"


@pytest.mark.parametrize(("options", "agrees"), [("", True), ("--color red", False)])
def test_optional_question_is_asked_only_after_a_required_one(composite, options, agrees):
    def body(request, ports):
        color(request, ports)
        return str(ask_yes_no(request, "sure", "Sure?", default=True))

    assert composite(CommandLine(), body, options, typed=["red", ""])[1] == f"{agrees}\n"


def test_secret_is_the_first_line_of_its_file(composite):
    pcs = CommandLine()
    pcs.files.texts["pw"] = " two words\nrest\n"

    def body(request, ports):
        return ask_secret(request, ports, "password-file", "Password")

    assert composite(pcs, body, "--password-file pw")[1] == " two words\n"


def test_huge_password_file_is_refused_before_it_is_read() -> None:
    request = SimpleNamespace(value=lambda _option: "/dev/zero")
    ports = SimpleNamespace(files=LocalFiles("/"))
    with pytest.raises(InvalidRequestError, match=r"not a password file: .* larger than 65536"):
        ask_secret(request, ports, "password-file", "Password")
