"""Make the C library return free memory to the system. Source: mallopt(3), malloc_trim(3).

With a C library that lacks these calls, nothing happens.
"""

import contextlib
import ctypes

_M_MMAP_THRESHOLD = -3
_M_ARENA_MAX = -8
LARGE_BYTES = 128 * 1024


def return_large_blocks() -> None:
    """Let the C library give large blocks back as soon as they are free.

    By itself it learns to keep them: the buffers of 256 connections with TLS are 64 MiB.
    """
    with contextlib.suppress(AttributeError):
        ctypes.CDLL(None).mallopt(_M_MMAP_THRESHOLD, LARGE_BYTES)


def share_one_heap() -> None:
    """Let all threads use one heap; by default each keeps the most that it ever needed."""
    with contextlib.suppress(AttributeError):
        ctypes.CDLL(None).mallopt(_M_ARENA_MAX, 1)


def return_free_pages() -> None:
    """Give back the free pages that lie between blocks in use."""
    with contextlib.suppress(AttributeError):
        ctypes.CDLL(None).malloc_trim(0)
