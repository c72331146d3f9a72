"""Corosync's C libraries as Python functions: they fill in what their callers point to."""

import ctypes
import os
from collections import deque
from collections.abc import Callable
from typing import Any

from paceline.adapters.corosync.library import Result

TRY_AGAIN, NO_SECTIONS = 6, 27
DESCRIPTOR = os.eventfd(0)
"""Always writable and never readable, like the socket of an idle Corosync."""


class CorosyncLibraries:
    """Stands for `Library`: each function answers OK unless `answers` has another result for it.

    `waiting` are the callbacks of the next dispatches, `finalized` how many handles were let go.
    """

    def __init__(self) -> None:
        """Begin with an empty table of keys."""
        self.answers: dict[str, int] = {}
        self.keys: dict[str, tuple[int, bytes]] = {}
        self.waiting: deque[Callable[[], None]] = deque()
        self.model: Any = None
        self.votes: dict[str, int] = {}
        self.calls: list[tuple[str, Any]] = []
        self.finalized = 0
        self._iterated: list[str] = []

    def __call__(self, _soname: str) -> "CorosyncLibraries":
        return self

    def declare(self, name: str, *_argtypes: Any, returns: Any = None) -> Callable[..., int]:
        """Return the function."""
        action = getattr(self, f"_{name.partition('_')[2]}", lambda *_given: None)

        def call(*given: Any) -> int:
            if name in self.answers:
                return self.answers[name]
            result = action(*given)
            return Result.OK if result is None else result

        return call

    def _finalize(self, _handle: object) -> None:
        self.finalized += 1

    def _fd_get(self, _handle: object, number: Any) -> None:
        number._obj.value = DESCRIPTOR

    def _local_get(self, _handle: object, number: Any) -> None:
        number._obj.value = 3

    def _dispatch(self, _handle: object, how: int) -> int | None:
        assert how == 4, "one thing, without waiting"
        if not self.waiting:
            return TRY_AGAIN
        self.waiting.popleft()()
        return None

    def _model_initialize(self, _handle: object, model: int, given: Any, *_more: object) -> None:
        assert model == given._obj.model == 1
        self.model = given._obj

    # cpg

    def _join(self, _handle: object, name: Any) -> None:
        self.calls.append(("join", name._obj.value[: name._obj.length]))

    def _leave(self, _handle: object, name: Any) -> None:
        self.calls.append(("leave", name._obj.value[: name._obj.length]))

    def _mcast_joined(self, _handle: object, order: int, vector: Any, count: int) -> None:
        assert (order, count) == (2, 1)
        base = ctypes.c_void_p.from_buffer(vector._obj).value  # the field itself ends at a zero
        self.calls.append(("send", ctypes.string_at(base or 0, vector._obj.length)))

    # quorum and votequorum

    def _trackstart(self, _handle: object, flags: int) -> None:
        self.calls.append(("track", flags))

    def _getinfo(self, _handle: object, node_id: int, details: Any) -> None:
        for name, value in {**self.votes, "node_id": node_id}.items():
            setattr(details._obj, name, value)

    # cfg

    def _cfg_initialize(self, _handle: object, callbacks: Any) -> None:
        self.model = callbacks and callbacks._obj

    def _cfg_dispatch(self, handle: object, how: int) -> int | None:
        return self._dispatch(handle, how)

    def _cfg_finalize(self, handle: object) -> None:
        self._finalize(handle)

    def _cfg_replyto_shutdown(self, _handle: object, answer: int) -> None:
        self.calls.append(("may stop", answer))

    # cmap

    def _get(self, _handle: object, name: bytes, buffer: Any, length: Any, kind: Any) -> int | None:
        if name.decode() not in self.keys:
            return Result.NOT_EXIST
        value_type, raw = self.keys[name.decode()]
        if kind is not None:
            kind._obj.value = value_type
        length._obj.value = len(raw)
        if buffer is not None:
            ctypes.memmove(buffer, raw, len(raw))
        return None

    def _set(self, _handle: object, name: bytes, value: bytes, length: int, kind: int) -> None:
        self.keys[name.decode()] = (kind, value[:length])

    def _iter_init(self, _handle: object, prefix: bytes | None, _iterator: object) -> None:
        begin = (prefix or b"").decode()
        self._iterated = [name for name in self.keys if name.startswith(begin)]

    def _iter_next(self, _handle: object, _iterator: object, name: Any, *_more: object) -> int:
        if not self._iterated:
            return NO_SECTIONS
        name.value = self._iterated.pop().encode()
        return Result.OK

    def _track_add(
        self, _handle: object, key: bytes, flags: int, tell: Any, _data: object, _tracker: object
    ) -> None:
        self.calls.append(("track", (key, flags)))
        self.tell = tell
