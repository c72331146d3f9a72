"""Check that Python and the kernel have the system calls that Paceline needs."""

import errno
import os
import sys

_NEEDED = ("pidfd_open", "P_PIDFD", "memfd_create")
"""A Python lacks these if it was built with the headers of an old kernel, as conda's are."""


def find_unmet_requirement() -> str:
    """Return why Paceline cannot run other programs with this Python, or ""."""
    if missing := ", ".join(f"os.{name}" for name in _NEEDED if not hasattr(os, name)):
        return (
            f"{sys.executable} was built without {missing}, which Paceline needs; install "
            "Paceline with your distribution's python3 instead"
        )
    try:
        os.close(os.pidfd_open(os.getpid()))
    except OSError as error:
        if error.errno in (errno.ENOSYS, errno.EPERM):
            return (
                "the system call pidfd_open is not available; Paceline needs Linux 5.4 or later, "
                "and a container must allow that call"
            )
    return ""
