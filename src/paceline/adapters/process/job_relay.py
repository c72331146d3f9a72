"""The process that reads the output of background jobs, and logs a limited amount of it.

`background_jobs` starts it as a file, so it imports only the standard library. It ends with the
last job, and outlives a restart of the daemon.
"""

import os
import sys
import syslog
import time

OUTPUT, GATE = 0, 3
"""Its descriptors. Its starter reads the output until it closes the gate, or dies."""
IDENTIFIER = "paceline-job"
LINE_BYTES_MAX, READ_BYTES = 1024, 64 * 1024
LINES_MAX, PERIOD_S = 200, 600
"""At most 30 MB a day, also in a syslog without limits. More could also make the journal drop the
daemon's messages, because its rate limit applies to the whole unit."""


def relay(label: str) -> None:
    """Log each line after the label; without a label, drop all."""
    os.read(GATE, 1)
    os.set_blocking(OUTPUT, True)
    syslog.openlog(IDENTIFIER, facility=syslog.LOG_DAEMON)
    left, until_s = 0, 0.0
    with open(OUTPUT, "rb") as output:
        while line := output.readline(LINE_BYTES_MAX):
            if label and time.monotonic() >= until_s:
                left, until_s = LINES_MAX, time.monotonic() + PERIOD_S
            if not left:
                output.read1(READ_BYTES)
                continue
            text = line.replace(b"\0", b"").decode(errors="replace").rstrip()
            syslog.syslog(syslog.LOG_INFO, f"{label}: {text}")
            if not (left := left - 1):
                pause_s = until_s - time.monotonic()
                syslog.syslog(f"{label}: too much output; it is dropped for {pause_s:.0f} s")


if __name__ == "__main__":
    relay(sys.argv[1])
