"""libcfg: Corosync asks before it stops, and is told no while the daemon needs it.

`corosync-cfgtool -H` asks; with `--force`, as its service is stopped, Corosync does not.
"""

import ctypes
from collections.abc import Callable

from paceline.adapters.corosync.client import CallbackClient
from paceline.adapters.corosync.library import (
    Handle,
    Library,
    Result,
    check_result,
)

_REPLY_NO = 0
_ShutdownCallback = ctypes.CFUNCTYPE(None, Handle, ctypes.c_int)


class _Callbacks(ctypes.Structure):
    _fields_ = (("shutdown", _ShutdownCallback),)


class ShutdownVeto(CallbackClient):
    """One connection that Corosync asks whenever somebody wants it to stop."""

    def __init__(self, on_asked: Callable[[], None]) -> None:
        """Connect; `on_asked` is called from inside `dispatch_one` only. Raises CorosyncError."""
        library = Library("libcfg.so.7")
        super().__init__(library, "corosync_cfg")
        initialize = library.declare(
            "corosync_cfg_initialize", ctypes.POINTER(Handle), ctypes.POINTER(_Callbacks)
        )
        self._trackstart = self._declare_request("corosync_cfg_trackstart", Handle, ctypes.c_uint8)
        self._reply = self._declare_request("corosync_cfg_replyto_shutdown", Handle, ctypes.c_int)
        self._on_asked = on_asked
        # The library keeps a pointer to it for as long as the handle lives.
        self._callbacks = _Callbacks(_ShutdownCallback(self._on_shutdown))
        result = initialize(ctypes.byref(self._handle), ctypes.byref(self._callbacks))
        self._finish_opening("corosync_cfg_initialize", result)

    def register(self) -> bool:
        """Begin to be asked; return False if Corosync is synchronizing. Raises CorosyncError."""
        result = self._trackstart(self._handle, 0)
        if result == Result.TRY_AGAIN:
            return False
        check_result("corosync_cfg_trackstart", result)
        return True

    def refuse(self) -> None:
        """Answer no. Corosync rejects the answer if nobody waits for it any more."""
        self._reply(self._handle, _REPLY_NO)

    def _on_shutdown(self, _handle: int, _flags: int) -> None:
        self._guard.run(self._on_asked)
