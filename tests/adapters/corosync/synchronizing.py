"""Runs in a node: keeps Corosync synchronizing, and makes the daemon's requests meanwhile.

It prints how many requests Corosync has left unread, which makes it spin. Then it ends the
synchronization or kills Corosync, and prints how many requests failed.
"""

import ctypes
import os
import re
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from paceline.adapters.corosync.cpg import Cpg, CpgCallbacks
from paceline.adapters.corosync.engine import GATHER_KEY
from paceline.adapters.corosync.library import CorosyncError, RingIdStructure
from paceline.adapters.corosync.redundancy import Redundancy
from paceline.adapters.corosync.ring_figures import RingFigures
from paceline.model.corosync.ring_record import LinkSeen

OK = 1
LOG = Path("/var/log/corosync/corosync.log")
DEVICE = b"silent"
SENDING_S = 0.5
"""Time for a request that is not held back to arrive. Too little could only hide the fault."""


def output(*words):
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def unread_requests():
    sockets = [line.split() for line in output("ss", "--unix", "--no-header").splitlines()]
    queues = [int(row[2]) for row in sockets if row[4].startswith(("@cmap", "@cpg"))]
    assert queues
    return sum(map(bool, queues))


class SilentDevice:
    """A quorum device that votes once. Corosync then waits 30 s for it in each new membership."""

    def __init__(self):
        self._library, self._handle = ctypes.CDLL("libvotequorum.so.8"), ctypes.c_uint64()
        assert self._library.votequorum_initialize(ctypes.byref(self._handle), None) == OK
        assert self._library.votequorum_qdevice_register(self._handle, DEVICE) == OK

    def vote(self):
        sequence = re.search(r"Ring ID: +1\.(\w+)", output("corosync-quorumtool", "-s"))[1]
        ring_id = RingIdStructure(1, int(sequence, 16))
        assert self._library.votequorum_qdevice_poll(self._handle, DEVICE, 1, ring_id) == OK

    def leave(self):
        assert self._library.votequorum_qdevice_unregister(self._handle, DEVICE) == OK


def main(ending):
    requests = [
        RingFigures().packets_received(LinkSeen(node_id=1, link=0)),
        RingFigures().others,
        Redundancy().has_device,
        Cpg(CpgCallbacks(deliver=print, group=print, ring=print)).close,
    ]
    device = SilentDevice()
    device.vote()
    output("corosync-cmapctl", "-s", GATHER_KEY, "str", "yes")
    while "waiting for quorum device" not in LOG.read_text():
        time.sleep(0.01)
    with ThreadPoolExecutor(len(requests)) as threads:
        answers = [threads.submit(request) for request in requests]
        time.sleep(SENDING_S)
        print(unread_requests(), "unread")
        if ending == "crash":
            os.kill(int(output("pidof", "corosync")), signal.SIGKILL)
        else:
            device.leave()
    print(sum(isinstance(each.exception(), CorosyncError) for each in answers), "failed")


if __name__ == "__main__":
    main(sys.argv[1])
