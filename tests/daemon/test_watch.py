"""Waiting for a change at the daemon's socket."""

import asyncio
from pathlib import Path

from tests.daemon.test_server import ask, talk

from paceline.daemon.notes import NoteLog
from paceline.daemon.server import SOCKET_NAME


def test_watch_ends_with_a_change_and_keeps_its_mark_without(tmp_path: Path) -> None:
    async def say(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, _: NoteLog) -> None:
        mark = (await ask(reader, writer, {"do": "watch"}))["mark"]
        watch = {"do": "watch", "seen": mark}
        assert (await ask(reader, writer, {**watch, "timeout_ms": 10}))["mark"] == mark
        waiting = asyncio.create_task(ask(reader, writer, {**watch, "timeout_ms": 60_000}))
        other = await asyncio.open_unix_connection(str(tmp_path / SOCKET_NAME))
        await ask(*other, {"do": "clear-history"})
        assert (await waiting)["mark"] != mark
        other[1].close()

    talk(tmp_path, say)
