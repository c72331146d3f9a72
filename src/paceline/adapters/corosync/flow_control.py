"""Find out whether Corosync is reading requests, without sending one.

Corosync stops reading while it synchronizes a new membership, which can take 30 s with a quorum
device, and while its send queue is full. A request that arrives then keeps its socket readable,
so Corosync spins, with real-time priority. On one processor that starves the whole node.

Corosync announces the pause with a flag in each client's shared memory, but its libraries heed that
only for multicasts. So we read the flag through an idle connection of our own.
Source: `cs_ipcs_check_for_flow_control` in Corosync, and `qb_ipcc_sendv_recv` in libqb.
"""

import ctypes
import errno
import time

from paceline.adapters.corosync.library import Library, Vector

RETRY_SECONDS_MIN, RETRY_SECONDS_MAX = 0.001, 0.05
_SERVICE = b"cmap"
"""It pauses whenever any service does. Unlike cpg, it sends no events that we must read."""
_HEED_EVERY_PAUSE = 2
_SMALLEST_BUFFER = 0
_LARGER_THAN_ANY_BUFFER = 1 << 30


def retry_seconds(paused_seconds: float) -> float:
    """Return when to try again; nothing signals the end of a pause.

    A failover may be waiting, so this adds at most a tenth. But the daemon has real-time priority
    too, and must not keep a processor busy through a long pause.
    """
    return min(max(paused_seconds / 10, RETRY_SECONDS_MIN), RETRY_SECONDS_MAX)


class FlowControl:
    """An idle libqb connection. It sees the pauses that begin after it was opened.

    Corosync applies no earlier pause to a new connection either.
    """

    def __init__(self, library: Library) -> None:
        """Try to connect, with the libqb that `library` is linked against."""
        pointer, size = ctypes.c_void_p, ctypes.c_size_t
        connect = library.declare("qb_ipcc_connect", ctypes.c_char_p, size, returns=pointer)
        heed = library.declare("qb_ipcc_fc_enable_max_set", pointer, ctypes.c_uint32)
        self._send = library.declare(
            "qb_ipcc_sendv_recv", pointer, ctypes.POINTER(Vector), ctypes.c_uint32, pointer, size,
            ctypes.c_int32, returns=ctypes.c_ssize_t,
        )  # fmt: skip
        self._is_connected = library.declare("qb_ipcc_is_connected", pointer)
        self._disconnect = library.declare("qb_ipcc_disconnect", pointer)
        self._oversized = ctypes.byref(Vector(None, _LARGER_THAN_ANY_BUFFER))
        self._connection: int | None = connect(_SERVICE, _SMALLEST_BUFFER)
        heed(self._connection, _HEED_EVERY_PAUSE)

    def is_connected(self) -> bool:
        """Say whether the connection was made, and Corosync still runs."""
        return bool(self._is_connected(self._connection))

    def is_paused(self) -> bool:
        """Say whether a request would stay unread. This never blocks."""
        # libqb checks the flag first and the size second, so this message is never sent.
        return self._send(self._connection, self._oversized, 1, None, 0, 0) == -errno.EAGAIN

    def wait_for_reading(self) -> None:
        """Block until Corosync reads requests again, or has died during its pause."""
        began = time.monotonic()
        while self.is_paused() and self.is_connected():
            time.sleep(retry_seconds(time.monotonic() - began))

    def close(self) -> None:
        """Disconnect. libqb ignores or rejects calls without a connection."""
        connection, self._connection = self._connection, None
        self._disconnect(connection)
