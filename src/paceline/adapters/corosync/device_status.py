"""Ask corosync-qdevice which connection to the quorum device it has.

This is the request of `corosync-qdevice-tool -sv`, without a process for each reading.

Source: qdevice-ipc.c and qdevice-net-ipc-cmd.c of corosync-qdevice 3.0.
"""

import asyncio
import re
from pathlib import Path

SOCKET = Path("/run/corosync-qdevice/corosync-qdevice.sock")
ANSWER_S_MAX = 3
"""Less than the time after which other members suspect one whose `Hello` is missing."""
_CONNECTED = re.compile(rb"^State:\s+Connected$.*^Connected since:\s+([\dT:-]+)$", re.M | re.S)


async def read_connection(socket: Path = SOCKET) -> str:
    """Return the time at which the present connection began, as its name; "" if there is none.

    Raises OSError if corosync-qdevice does not run, or does not answer in time.
    """
    async with asyncio.timeout(ANSWER_S_MAX):
        reader, writer = await asyncio.open_unix_connection(socket)
        try:
            writer.write(b"status verbose\n")
            found = _CONNECTED.search(await reader.read())
        finally:
            writer.close()
    return found[1].decode() if found else ""
