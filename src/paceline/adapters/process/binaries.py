"""Tell whether this node's kernel can load a compiled program.

Sources: elf(5), and the kernel's admin guide to binfmt_misc.
"""

import os
import struct
import sys
from contextlib import suppress
from pathlib import Path

ELF = b"\x7fELF"
FORMATS = Path("/proc/sys/fs/binfmt_misc")
_MACHINES = {
    3: "i386", 21: "ppc64", 22: "s390x", 40: "arm", 62: "x86_64", 183: "aarch64", 243: "riscv",
}  # fmt: skip
_COMPATIBLE = ({"x86_64", "i386"}, {"aarch64", "arm"})
"""A 64-bit kernel can run both, whichever of them the node's own programs are built for."""
_PT_INTERP, _PATH_BYTES_MAX = 3, 4096


def check_binary(path: str, head: bytes) -> None:
    """Raise ValueError if an ELF file, which begins with `head`, cannot be started."""
    with open(sys.executable, "rb") as python:
        own = _machine_of(python.read(64))
    try:
        machine = _machine_of(head)
        if machine != own and {machine, own} not in _COMPATIBLE:
            if is_registered(path, head):
                return  # An emulator may have its own folder of loaders.
            raise ValueError(f"{path} is built for {machine}, but this node is {own}")
        loader = _find_loader(path, head)
    except (struct.error, OverflowError):
        raise ValueError(f"{path} is damaged or incomplete; install it again") from None
    if loader and not os.path.exists(loader):
        raise ValueError(f"{path} is built for another system: its loader {loader} is missing")


def _byte_order(head: bytes) -> str:
    return ">" if head[5:6] == b"\2" else "<"


def _machine_of(head: bytes) -> str:
    (number,) = struct.unpack_from(f"{_byte_order(head)}H", head, 18)
    return _MACHINES.get(number, f"the ELF machine {number}")


def _find_loader(path: str, head: bytes) -> str:
    order, is_64_bit = _byte_order(head), head[4:5] == b"\2"
    start, size, count = struct.unpack_from(
        order + ("32xQ14xHH" if is_64_bit else "28xI10xHH"), head
    )
    entry = struct.Struct(order + ("I4xQ" if is_64_bit else "II"))
    with open(path, "rb", buffering=0) as file:
        for index in range(count):
            kind, offset = entry.unpack(os.pread(file.fileno(), entry.size, start + index * size))
            if kind == _PT_INTERP:
                name = os.pread(file.fileno(), _PATH_BYTES_MAX, offset).partition(b"\0")[0]
                return os.fsdecode(name)
    return ""


def is_registered(path: str, head: bytes) -> bool:
    """Say whether the kernel hands such a file to another program, such as QEMU or Java."""
    for entry in FORMATS.glob("*"):
        with suppress(OSError, ValueError, KeyError):
            state, *lines = entry.read_text().splitlines()
            fields = {name: value for name, _, value in (each.partition(" ") for each in lines)}
            if state == "enabled" and _matches(fields, path, head):
                return True
    return False


def _matches(fields: dict[str, str], path: str, head: bytes) -> bool:
    if "extension" in fields:
        return path.endswith(fields["extension"])
    magic = bytes.fromhex(fields["magic"])
    mask = bytes.fromhex(fields.get("mask", "ff" * len(magic)))
    found = head[int(fields["offset"]) :].ljust(len(magic), b"\0")
    return not any((a ^ b) & bits for a, b, bits in zip(found, magic, mask, strict=False))
