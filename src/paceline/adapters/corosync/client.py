"""The base classes of the connections to Corosync's services.

A request blocks without a timeout until Corosync answers, so the daemon's loop must not make one.
"""

import ctypes
from collections.abc import Callable
from typing import Any

from paceline.adapters.corosync.flow_control import FlowControl
from paceline.adapters.corosync.library import (
    DISPATCH_ONE_NONBLOCKING,
    CallbackGuard,
    CorosyncError,
    Handle,
    Library,
    Result,
    check_result,
)


class Client:
    """A connection to one service. After a CorosyncError with code LIBRARY it is of no use."""

    def __init__(self, library: Library, service: str) -> None:
        """Begin without a handle; `service` begins the names of the library's functions (`cpg`)."""
        self._library = library
        self._service = service
        self._finalize = library.declare(f"{service}_finalize", Handle)
        self._handle = Handle(0)
        self._flow = FlowControl(library)  # First, so that it sees every pause of the handle.

    def _finish_opening(self, call: str, result: int) -> None:
        """Take the result of the call that made the handle. Raises CorosyncError."""
        if result != Result.OK:
            self._flow.close()
            raise CorosyncError(call, result)
        if not self._flow.is_connected():
            self.close()
            raise CorosyncError("qb_ipcc_connect", Result.LIBRARY)

    def _declare_request(self, name: str, *argtypes: Any) -> Callable[..., int]:
        """Return a library function that sends its request only while Corosync reads requests."""
        function = self._library.declare(name, *argtypes)

        def request(*arguments: object) -> int:
            self._flow.wait_for_reading()
            return function(*arguments)

        return request

    def is_paused(self) -> bool:
        """Say whether a request would have to wait for Corosync. This never blocks."""
        return self._flow.is_paused()

    def close(self) -> None:
        """Release the handle, also if Corosync has died."""
        self._finalize(self._handle)
        self._flow.close()


class CallbackClient(Client):
    """A connection that also receives events: watch its file descriptor, and dispatch them."""

    def __init__(self, library: Library, service: str) -> None:
        """Begin without a handle."""
        super().__init__(library, service)
        self._fd_get = library.declare(f"{service}_fd_get", Handle, ctypes.POINTER(ctypes.c_int))
        self._dispatch = library.declare(f"{service}_dispatch", Handle, ctypes.c_int)
        self._guard = CallbackGuard()

    def fileno(self) -> int:
        """Return the file descriptor that is readable when there is something to dispatch."""
        fd = ctypes.c_int(-1)
        check_result(f"{self._service}_fd_get", self._fd_get(self._handle, ctypes.byref(fd)))
        return fd.value

    def dispatch_one(self) -> bool:
        """Handle one event; return False if there was none. Raises what a callback raised."""
        result = self._dispatch(self._handle, DISPATCH_ONE_NONBLOCKING)
        self._guard.raise_kept()
        if result in (Result.TRY_AGAIN, Result.TIMEOUT):
            return False
        if result != Result.OK:
            raise CorosyncError(f"{self._service}_dispatch", result)
        return True
