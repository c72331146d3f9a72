"""Memory that many connections took is not kept."""

import subprocess
import sys

STORY = """
from paceline.adapters.process.free_memory import return_large_blocks

def size():
    with open("/proc/self/statm") as file:
        return int(file.read().split()[1]) * 4096

return_large_blocks()
before = size()
for _ in range(3):  # the C library learns at the first time
    blocks, kept = [], []
    for _ in range(256):
        blocks.append(bytearray(256 << 10))
        blocks[-1][::4096] = bytes(64)
        kept.append(bytearray(1000))
    blocks.clear()
print(size() - before < 8 << 20)
"""


def test_large_blocks_go_back_though_small_ones_lie_between() -> None:
    told = subprocess.run([sys.executable, "-c", STORY], capture_output=True, text=True, check=True)
    assert told.stdout.split() == ["True"]


THREADS = """
import threading
from paceline.adapters.process.free_memory import return_free_pages, share_one_heap

def size():
    with open("/proc/self/statm") as file:
        return int(file.read().split()[1]) * 4096

def work():
    with turn:
        blocks = [(bytearray(b"x" * (64 << 10)), bytearray(1000)) for _ in range(128)]
        kept.extend(small for _, small in blocks)
        del blocks
    together.wait()

share_one_heap()
before, kept, turn, together = size(), [], threading.Lock(), threading.Barrier(5)
for _ in range(4):
    threading.Thread(target=work).start()
together.wait()
with_holes = size()
return_free_pages()
print((with_holes - before) >> 20, (size() - before) >> 20)
"""


def test_threads_reuse_each_others_memory_and_free_pages_go_back():
    told = subprocess.run([sys.executable, "-c", THREADS], capture_output=True, check=True)
    with_holes_mib, trimmed_mib = map(int, told.stdout.split())
    assert with_holes_mib < 16  # Each of the four threads needs 8 MiB.
    assert trimmed_mib < 4
