"""The outside, as a tool that runs in place reaches it."""

import errno
import os
import sys
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, BinaryIO

from paceline.adapters.clients.daemon import ActingDaemon
from paceline.adapters.process.interrupts import SignalInterrupts
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.options import ToolError
from paceline.commands.tools.table import WITHOUT_HISTORY
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import Daemon
from paceline.ports.waits import SILENT, Waits

if TYPE_CHECKING:
    from paceline.ports.agents import AgentLibrary, AgentRunner
    from paceline.ports.engine_tools import EngineTools
    from paceline.ports.node import Node
    from paceline.ports.peers import Peers

INPUT_BYTES_MAX = 512 * 1024 * 1024
"""Settled, 5000 resources on 32 nodes are a CIB of 80 MB."""


def tool_ports(daemon: Daemon, name: str, waits: Waits = SILENT, *, user: str = "") -> ToolPorts:
    """Return the outside as a tool that runs in place reaches it.

    It has the permissions of `user`, or else of CIB_user, or else of this process.
    """
    environment = os.environ
    user = user or environment.get("CIB_user", "")
    if user:
        daemon = ActingDaemon(daemon, user)
    original = environment.get("CIB_file", "")  # Pacemaker's tools spell it so
    has_shadow = bool(environment.get("CIB_shadow"))
    ports = ToolPorts(
        daemon=daemon,
        cib=_store(cib_path(), daemon, name, user),
        environment=environment,
        read_file=_read_file,
        read_input=_read_input,
        write_err=lambda text: print(text, file=sys.stderr, flush=True),
        write_file=_write_file,
        publish_file=lambda path, content: _write_file(path, content, is_public=True),
        remove_file=os.unlink,
        now_ms=lambda: time.time_ns() // 1_000_000,
        pause=lambda wait_ms: time.sleep(wait_ms / 1000),
        load_agents=_load_agents,
        load_runner=lambda: _load_runner(waits),
        open_node=lambda: _open_node(waits),
        open_peers=lambda: _open_peers(waits),
        open_engine_tools=lambda: _open_engine_tools(waits),
        waits=waits,
        interrupts=SignalInterrupts(),
        original_cib=_store(original, daemon, name, user) if has_shadow else None,
        user=user,
        groups_of=_groups_of,
    )
    if not user or ports.cib.is_live:
        return ports
    from paceline.commands.tools.stand_ins import with_restricted_files

    return with_restricted_files(ports, user)


def named_user(name: str, words: Sequence[str]) -> str:
    """Return the user that a tool's arguments ask to act as; "" if none."""
    if name != "cibadmin":
        return ""
    from paceline.commands.tools.cibadmin import user_of

    return user_of(words)


def _groups_of(user: str) -> frozenset[str]:
    from paceline.adapters.auth.accounts import groups_of

    return groups_of(user)


def _load_agents() -> "AgentLibrary":
    from paceline.adapters.agents.metadata import InstalledAgents

    return InstalledAgents(os.environ)


def _load_runner(waits: Waits) -> "AgentRunner":
    from paceline.adapters.agents.manual_run import AgentsByHand

    return AgentsByHand(os.environ, waits)


def _open_node(waits: Waits) -> "Node":
    from paceline.runtime.wiring import make_node

    return make_node(os.environ, waits)


def _open_peers(waits: Waits) -> "Peers":
    from paceline.runtime.wiring import make_peers

    return make_peers(os.environ, waits)


def _open_engine_tools(waits: Waits) -> "EngineTools":
    from paceline.runtime.wiring import make_engine_tools

    return make_engine_tools(os.environ, waits)


def _write_file(path: str, content: bytes, *, is_public: bool = False) -> None:
    from paceline.adapters.storage.local_files import MODE_PRIVATE, MODE_PUBLIC, replace_file

    folder = os.path.dirname(path) or "."
    os.makedirs(folder, mode=0o700, exist_ok=True)
    if os.path.exists(path) and not os.access(folder, os.W_OK):
        with open(path, "wb") as file:  # The user may write this file, but none beside it.
            file.write(content)
    else:
        replace_file(path, content, mode_new=MODE_PUBLIC if is_public else MODE_PRIVATE)


def _read_file(path: str) -> bytes:
    with open(path, "rb") as file:
        return _read_all(file, path)


def _read_input() -> bytes:
    try:
        return _read_all(sys.stdin.buffer, "standard input")
    except OSError as problem:
        raise ToolError(f"cannot read standard input: {problem.strerror}") from problem


def _read_all(file: BinaryIO, name: str) -> bytes:
    """Return all of a file, unpacked.

    Raises OSError where it is larger than is read: half would mislead.
    """
    from paceline.adapters.storage.durable_files import read_at_most  # most calls read no file

    size = os.fstat(file.fileno()).st_size
    content = b"" if size > INPUT_BYTES_MAX else read_at_most(file, INPUT_BYTES_MAX + 1)
    if max(size, len(content)) > INPUT_BYTES_MAX:
        raise OSError(errno.EFBIG, os.strerror(errno.EFBIG), name)
    from paceline.adapters.storage.compression import unpack

    try:
        return unpack(content, size_max=INPUT_BYTES_MAX)
    except ValueError as problem:
        raise OSError(errno.EBADMSG, str(problem), name) from problem


def cib_path() -> str:
    """Return the file that stands for the cluster, "" where none does: CIB_shadow, or CIB_file."""
    environment = os.environ
    shadow = environment.get("CIB_shadow", "")  # Pacemaker's tools spell it so
    if not shadow:
        return environment.get("CIB_file", "")
    from paceline.commands.tools.crm_shadow import shadow_path

    return shadow_path(environment, shadow)


def _store(path: str, daemon: Daemon, name: str, user: str) -> CibStore:
    """Return the file at `path`, standard input for "-", or without a path the running cluster."""
    if path == "-":
        from paceline.commands.tools.stand_ins import ReadOnlyCib

        return ReadOnlyCib(_read_input, "standard input")
    if path:
        from paceline.adapters.storage.cib_file import CibFile

        return CibFile(path, shown_path=path, environment=os.environ)
    from paceline.adapters.clients.live_cib import LiveCib

    return LiveCib(
        daemon,
        user=user or _user(),
        client=name,
        wants_durable=True,
        with_history=name not in WITHOUT_HISTORY,
    )


def _user() -> str:
    import pwd

    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return str(os.geteuid())
