"""The log: what is taken is written in order, with its time; what is not grave enough is not."""

import re
import threading
from pathlib import Path

import pytest

from paceline.adapters.clock import SystemClock
from paceline.daemon.notes import SUBSCRIBERS_MAX, NoteLog
from paceline.daemon.settings import Settings
from paceline.replica.effects import Note

LINE = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\S+ n1 (\w+): (.*)")


def lines_of(folder: Path) -> list[tuple[str, str]]:
    text = (folder / "paceline.log").read_text(encoding="utf-8")
    return [match.groups() for line in text.splitlines() if (match := LINE.fullmatch(line))]


def test_notes_of_the_level_and_above_are_written_in_order(tmp_path: Path) -> None:
    log = NoteLog(Settings(log_dir=tmp_path), node="n1", clock=SystemClock(), is_journal=False)
    log.set_level("info")
    log.write(Note(level="debug", code="small", message="no"))
    for number in range(500):
        log.write(Note(level="info", code="decided", message=f"{number}", facts=(("why", "x"),)))
    log.set_level("warning")
    log.say("notice", "later", "no")
    log.say("error", "broken", "two\nlines", position="4")
    log.say("error", "loud", "\x1b[31mred\rover")
    log.close()
    expected = [("info", f"decided: {number} (why=x)") for number in range(500)]
    assert lines_of(tmp_path) == [
        *expected,
        ("error", "broken: two | lines (position=4)"),
        ("error", "loud: \\x1b[31mred\\x0dover"),
    ]
    assert log.lost == 0


def test_only_so_many_follow_the_notes_and_who_leaves_makes_room(tmp_path: Path) -> None:
    log = NoteLog(Settings(log_dir=tmp_path), node="n1", clock=SystemClock(), is_journal=False)
    assert log.subscribe("loud") is None
    following = [log.subscribe("info") for _ in range(SUBSCRIBERS_MAX)]
    assert None not in following
    assert log.subscribe("info") is None
    assert following[0] is not None
    log.unsubscribe(following[0])
    assert log.subscribe("info") is not None
    log.close()


def test_strangers_read_no_log_also_when_a_new_file_was_begun(tmp_path: Path) -> None:
    (tmp_path / "paceline.log").write_text("full\n" * 100)
    settings = Settings(log_dir=tmp_path, log_bytes_max=100)
    log = NoteLog(settings, node="n1", clock=SystemClock(), is_journal=False)
    log.say("error", "agent-said", "wrong password hunter2")
    log.close()
    modes = {each.name: each.stat().st_mode & 0o777 for each in tmp_path.iterdir()}
    assert modes == {"paceline.log": 0o640, "paceline.log.1": 0o640}


def test_last_words_are_written_when_the_writer_gets_its_turn_after_the_end(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """They say why a daemon could not start."""

    class Late(threading.Thread):
        """Runs only when it is waited for."""

        def start(self) -> None:
            pass

        def join(self, timeout: float | None = None) -> None:
            self.run()

    with monkeypatch.context() as patch:
        patch.setattr(threading, "Thread", Late)
        log = NoteLog(Settings(log_dir=tmp_path), node="n1", clock=SystemClock(), is_journal=False)
    log.say("error", "no-start", "why")
    log.close()
    assert lines_of(tmp_path) == [("error", "no-start: why")]
