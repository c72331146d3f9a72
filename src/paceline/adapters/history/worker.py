"""The process that keeps the past: whatever hangs or breaks here, the daemon goes on.

    python -m paceline.adapters.history.worker FOLDER AGE_MS_MAX BYTES_MAX

It reads frames (`adapters.process.frames`) until its input ends.
"""

import contextlib
import os
import pickle
import sys
import zlib
from collections.abc import Iterator
from pathlib import Path

import msgspec

from paceline.adapters.history.marks import create_quiet_mark
from paceline.adapters.history.messages import Limits, NoticeTime, ResetHeard, Rest, Resume, Store
from paceline.adapters.history.writer import HistoryFileWriter
from paceline.adapters.process.frames import read_frames, write_frame
from paceline.adapters.process.free_memory import return_free_pages, return_large_blocks
from paceline.adapters.storage.own_files import InstalledFiles
from paceline.history.builder import HistoryBuilder
from paceline.replica.member.reporting.history_feed import Sight

Message = Sight | NoticeTime | ResetHeard | Store | Rest | Resume
State = tuple[HistoryFileWriter, HistoryBuilder]
RELEASE = f"{InstalledFiles().identity}\n".encode()


def main(folder: str, age_ms_max: str, bytes_max: str) -> None:
    """Keep what comes."""
    os.umask(0o077)
    return_large_blocks()
    limits = Limits(age_ms_max=int(age_ms_max), bytes_max=int(bytes_max))
    messages: Iterator[Message] = map(msgspec.msgpack.Decoder(Message).decode, read_frames(0))
    state: State | None = None
    for message in messages:
        if isinstance(message, Resume):
            state = _restore(message.state)
            continue
        writer, builder = state = state or _begin(Path(folder), limits)
        if isinstance(message, Store):
            _answer(writer.write(builder).encode(errors="replace"))
            return_free_pages()
        elif isinstance(message, Rest):
            create_quiet_mark(Path(folder))
            _answer(RELEASE + zlib.compress(pickle.dumps(state), 1))
        elif isinstance(message, NoticeTime):
            builder.notice_ms = message.notice_ms
        elif isinstance(message, ResetHeard):
            builder.hear_reset(message.node, message.reset)
        else:
            builder.see(message)


def _begin(folder: Path, limits: Limits) -> State:
    writer = HistoryFileWriter(folder, limits)
    return writer, HistoryBuilder(writer.recall())


def _restore(saved: bytes) -> State:
    """The saved state never leaves the daemon's memory, so it is safe to unpickle."""
    if not saved.startswith(RELEASE):
        sys.exit("Paceline was upgraded while the history process rested: it starts again")
    state: State = pickle.loads(zlib.decompress(saved.removeprefix(RELEASE)))
    return state


def _answer(content: bytes) -> None:
    with contextlib.suppress(BrokenPipeError):  # The daemon is gone; more may wait.
        write_frame(1, content)


if __name__ == "__main__":
    main(*sys.argv[1:])
