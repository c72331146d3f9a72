"""Settings with which PostgreSQL reloads, and passes `postgres -C`, but does not start."""

import os
from collections.abc import Iterator, Mapping
from pathlib import Path

NAMES = (
    "ssl", "ssl_cert_file", "ssl_key_file", "ssl_ca_file", "unix_socket_directories",
    "max_connections", "superuser_reserved_connections", "max_replication_slots", "shared_buffers",
)  # fmt: skip
"""The settings that are examined, with values as `pg_settings` has them."""
_BLOCK_BYTES = 8192
_MEMORY = Path("/proc/meminfo")


def find_start_obstacles(values: Mapping[str, str], data: Path, slots: int) -> Iterator[str]:
    """Yield why a server with this many replication slots would not start.

    Call it with the server's rights. A setting that `values` lacks is not examined.
    """
    if values.get("ssl") == "on":
        for name in ("ssl_cert_file", "ssl_key_file", "ssl_ca_file"):
            if values.get(name) and (fault := _find_file_fault(name, data / values[name])):
                yield f"{name} {values[name]} {fault}"
    for folder in (x.strip(' "') for x in values.get("unix_socket_directories", "").split(",")):
        if folder.startswith("/") and not os.access(folder, os.W_OK, effective_ids=True):
            yield f"the socket directory {folder} is missing, or postgres cannot write to it"
    numbers = {name: int(value) for name, value in values.items() if value.isdecimal()}
    reserved = numbers.get("superuser_reserved_connections", 0)
    if numbers.get("max_connections", reserved + 1) <= reserved:
        yield f"max_connections must be more than superuser_reserved_connections ({reserved})"
    if numbers.get("max_replication_slots", slots) < slots:
        yield f"max_replication_slots must be at least {slots}"
    if numbers.get("shared_buffers", 0) * _BLOCK_BYTES > _memory_bytes():
        yield "shared_buffers is more than the memory and swap of this node"


def _find_file_fault(name: str, path: Path) -> str:
    try:
        with path.open("rb") as file:
            state = os.fstat(file.fileno())
    except OSError as error:
        return f"cannot be read by postgres: {error.strerror}"
    # Source: "Secure TCP/IP Connections with SSL" in PostgreSQL's manual.
    is_exposed = name == "ssl_key_file" and state.st_mode & (0o077 if state.st_uid else 0o037)
    return "needs the mode 0600, or 0640 if root owns it" if is_exposed else ""


def _memory_bytes() -> int:
    rows = (line.split() for line in _MEMORY.read_text(encoding="ascii").splitlines())
    return sum(int(row[1]) << 10 for row in rows if row[0] in ("MemTotal:", "SwapTotal:"))
