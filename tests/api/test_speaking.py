"""How a wait is told: on a terminal, elsewhere, and beside what the command prints."""

import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from tests.commands.command_line import TerminalInMemory
from tests.commands.told_waits import ToldWaits

from paceline.model.errors import UnreachableError
from paceline.model.reports import Report
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon
from paceline.ports.waits import SILENT
from paceline.runtime.progress import ERASE, AwaitedDaemon, SpeakingTerminal, WaitText
from paceline.runtime.wiring import make_engine_tools, make_node


class Echo(Daemon):
    """A daemon that answers how long it may take."""

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        return {"ms": timeout_ms}


def test_terminal_has_one_line_that_fits() -> None:
    text = WaitText(40)
    assert text.tell(["A starts."], 1.2) == f"{ERASE}Still waiting (1 s). A starts."
    assert text.tell(["A starts."], 1.7) == ""
    assert text.tell(["B\n" * 50, "C"], 2) == ERASE + r"Still waiting (2 s). B\x0aB\x0a... (+1)"
    assert (text.erase(), text.erase()) == (ERASE, "")


def test_elsewhere_news_come_soon_and_the_same_rarely() -> None:
    text = WaitText(0)
    told = "".join(text.tell(["A." if second < 3 else "B."], second) for second in range(1, 60))
    assert told == "Still waiting (1 s). A.\nStill waiting (6 s). B.\nStill waiting (36 s). B.\n"


def test_what_will_not_end_is_told_at_once_and_once() -> None:
    text = WaitText(0, "paceline")
    endless = Report(code="endless", message="A is blocked.", advice="  pcs resource cleanup A")
    text.tell(["A stops."], 1)
    assert text.tell([endless], 2) == (
        "Still waiting, and this will not resolve on its own. A is blocked.\n"
        "  paceline resource cleanup A\n"
    )
    assert text.tell([endless], 20) == ""


def test_inner_wait_is_told_where_the_outer_knows_nothing_and_gives_way_to_output() -> None:
    has_spoken = threading.Event()

    class Heard(TerminalInMemory):
        def err(self, text: str) -> None:
            super().err(text)
            has_spoken.set()

    def look() -> list[str]:
        raise UnreachableError("no cluster")

    heard = Heard()
    terminal = SpeakingTerminal(heard, program="pcs", columns=80, quiet_s=0.01)
    with terminal.saying(look), terminal.saying("A starts."):
        assert has_spoken.wait(60)
        terminal.out("done\n")
    assert f"A starts.{ERASE}done\n" in heard.screen
    assert heard.shown_out == "done\n" and heard.shown_err.endswith(ERASE)


@pytest.mark.parametrize(("limit_ms", "first_ms"), [(None, 60_000), (0, 60_000), (1000, 1000)])
def test_limit_shortens_only_readings_before_a_change(limit_ms: int | None, first_ms: int) -> None:
    daemon = AwaitedDaemon(Echo(), SILENT, limit_ms)
    given = [daemon.ask({"do": kind})["ms"] for kind in ("state", "configure", "state")]
    assert given == [first_ms, 60_000, 60_000]


def test_look_for_reasons_does_not_hang_with_the_daemon() -> None:
    daemon = AwaitedDaemon(Echo(), SILENT, None)
    with ThreadPoolExecutor() as beside:
        assert beside.submit(daemon.ask, {"do": "state"}).result() == {"ms": 0}


def test_other_programs_are_named_without_their_words(tmp_path: Path) -> None:
    names = ("booth", "sbd", "corosync-qdevice-tool", "corosync-cfgtool")
    for name in names:
        (tmp_path / name).symlink_to("/bin/true")
    environment, waits = {"PATH": str(tmp_path)}, ToldWaits()
    node = make_node(environment, waits)
    node.booth.ask("grant", "booth", ticket="T")
    node.sbd.header("disk")
    node.quorum_device.device_text(is_full=False)
    make_engine_tools(environment, waits).reload()
    assert waits.told == [f"`{name}` is still running." for name in names]


def test_overdue_command_goes_on_unheard_and_with_its_whole_time() -> None:
    heard, has_gone = TerminalInMemory(), threading.Event()
    terminal = SpeakingTerminal(heard, program="paceline", columns=0)
    terminal.count_from(-3_600_000)
    terminal.keep_limit(5000, has_gone.set)
    assert has_gone.wait(60)
    terminal.out("done\n")
    terminal.err("Warning\n")
    assert heard.screen.startswith("Error: the command has not finished after 5 s.")
    assert heard.screen.endswith("check:  paceline status; paceline config\n")
    assert (terminal.spent_ms(), terminal.end()) == (0, False)


def test_time_stands_still_when_it_is_the_users_turn() -> None:
    terminal = SpeakingTerminal(TerminalInMemory(), program="pcs", columns=0)
    with terminal.users_turn():
        before_ms = terminal.spent_ms()
        threading.Event().wait(0.01)
        assert terminal.spent_ms() == before_ms
