"""Corosync's words on membership and quorum, by running `corosync-quorumtool`."""

import os
import re
import shutil
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path

from paceline.adapters.process.run_command import Completed, run_bounded
from paceline.model.corosync.corosync_conf import Section, parse_corosync_conf, render_corosync_conf
from paceline.model.corosync.votes import DEVICE_VOTES_KEY
from paceline.model.errors import UnreachableError
from paceline.ports.waits import SILENT, Waits

PROGRAM = "corosync-quorumtool"
RELOAD_PROGRAM = "corosync-cfgtool"
MAP_PROGRAM = "corosync-cmapctl"
ENGINE_PROGRAM = "corosync"
FAULT_LINE = re.compile(r" error +\[[A-Z]+ *\] +(?:parse error in config: )?(.*)")
NOT_A_MEMBER = "No valid name found for local host"
"""No fault: a cluster can be set up from a host that is none of its nodes."""
KEY_BYTES = 256
"""As corosync-keygen makes it."""
QUIET = Section(name="logging", options=(("to_syslog", "no"), ("to_stderr", "yes")))
"""A trial says what it finds to us alone: in the log it would look like Corosync's end."""
VOTES_KEYS = "runtime.votequorum"
WAITING_LINE = "runtime.votequorum.wait_for_all_status (u8) = 1"
"""Where Corosync is not told to wait for all, there is no such key."""
CANCEL_KEY = "quorum.cancel_wait_for_all"
"""Keys of Corosync's map. Source: cmap_keys(7)."""
RECOUNT_KEY = "quorum.paceline_recount"
"""Corosync reads its votes again when any key under `quorum.` changes."""
SEARCH_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
ASK_MS_MAX = 10_000
BUSY_RC, BUSY_S_MAX, BUSY_PAUSE_S = 6, 15.0, 0.2
"""Corosync refuses a reload with CS_ERR_TRY_AGAIN while its membership changes."""
HALT_MS_MAX, LEAVE_S = 500, 0.2
"""How long Corosync may take to accept a shutdown, and then to tell the other nodes."""
NOT_QUORATE_RC = 2
"""It answered, and there is no quorum. Source: corosync-quorumtool(8)."""


class QuorumTool:
    """Runs the tool with the environment of the one who asks."""

    def __init__(self, environment: Mapping[str, str], waits: Waits = SILENT) -> None:
        """Look for the tool in PATH, then where systems put it."""
        self._path = f"{environment.get('PATH', '')}:{SEARCH_PATH}"
        self._waits = waits
        self._program = shutil.which(PROGRAM, path=self._path)

    def members_text(self) -> str:
        """Return the table of members. Raises UnreachableError."""
        return self._run("-l")

    def quorum_text(self) -> str:
        """Return quorum, votes and members. Raises UnreachableError."""
        return self._run("-s")

    def quorum_text_for_programs(self) -> str:
        """Return them with all columns, or the tool's own words where Corosync does not run.

        Raises UnreachableError.
        """
        if self._program is None:
            raise UnreachableError(f"{PROGRAM} is not installed")
        done = self._ask(self._program, "-p", "-s")
        return (done.out or done.err).decode(errors="replace")

    def links_text(self) -> str:
        """Run `corosync-cfgtool -s`. Raises UnreachableError."""
        found = shutil.which(RELOAD_PROGRAM, path=self._path)
        out = self._ask(found, "-s").out if found else b""
        if not out:
            raise UnreachableError(f"{RELOAD_PROGRAM} reported no link status")
        return out.decode(errors="replace")

    def reload(self) -> None:
        """Run `corosync-cfgtool -R`. Raises UnreachableError with its words where it fails."""
        found = shutil.which(RELOAD_PROGRAM, path=self._path)
        if found is None:
            raise UnreachableError(f"{RELOAD_PROGRAM} is not installed")
        until = time.monotonic() + BUSY_S_MAX
        while (done := self._ask(found, "-R")).rc == BUSY_RC and time.monotonic() < until:
            time.sleep(BUSY_PAUSE_S)
        words = " ".join((done.out + done.err).decode(errors="replace").split())
        if done.rc != 0:
            raise UnreachableError(f"Corosync did not reload its configuration: {words}")

    def halt(self) -> None:
        """Make Corosync leave its ring now, whatever its clients say. A failure is ignored."""
        found = shutil.which(RELOAD_PROGRAM, path=self._path) or RELOAD_PROGRAM
        if run_bounded((found, "-H", "--force"), {}, HALT_MS_MAX, is_probe=True).rc == 0:
            time.sleep(LEAVE_S)

    def find_conf_fault(self, text: str) -> str:
        """Run `corosync -t`, which reads a file as at a start, and ends."""
        found = shutil.which(ENGINE_PROGRAM, path=self._path)
        if found is None:
            return ""
        conf = parse_corosync_conf(text).with_sections("logging", (QUIET,))
        totem = conf.whole("totem")
        with tempfile.TemporaryDirectory(prefix="corosync-trial-") as folder:
            # A new cluster has no key yet, and Corosync wants to read one.
            key, file = Path(folder, "key"), Path(folder, "corosync.conf")
            key.write_bytes(bytes(KEY_BYTES))
            conf = conf.with_sections("totem", (totem.with_options((("keyfile", str(key)),)),))
            file.write_text(render_corosync_conf(conf))
            done = self._ask(found, "-t", "-c", str(file))
        faults = FAULT_LINE.findall((done.out + done.err).decode(errors="replace"))
        return faults[0] if done.rc != 0 and faults and faults[0] != NOT_A_MEMBER else ""

    def set_expected_votes(self, votes: int) -> None:
        """Run `corosync-quorumtool -e`. Raises UnreachableError with its words where it fails."""
        self._act(PROGRAM, "-e", str(votes))

    def suspend_device_votes(self) -> None:
        """Set them to 0 in Corosync's map. Raises UnreachableError.

        Members agree on the highest count that one of them has, so a joining node restores it.
        The key stays 0 until all are back, and setting it again would by itself go unnoticed.
        """
        self._act(MAP_PROGRAM, "-s", DEVICE_VOTES_KEY, "u32", "0")
        self._act(MAP_PROGRAM, "-s", RECOUNT_KEY, "u8", "1")
        self._act(MAP_PROGRAM, "-d", RECOUNT_KEY)

    def is_waiting_for_all(self) -> bool:
        """Read it from Corosync's map. Raises UnreachableError."""
        return WAITING_LINE in self._act(MAP_PROGRAM, VOTES_KEYS)

    def cancel_waiting_for_all(self) -> None:
        """Set it in Corosync's map. Raises UnreachableError."""
        self._act(MAP_PROGRAM, "-s", CANCEL_KEY, "u8", "1")

    def _act(self, program: str, *words: str) -> str:
        """Run a tool that has to succeed; return what it said."""
        found = shutil.which(program, path=self._path)
        if found is None:
            raise UnreachableError(f"{program} is not installed")
        done = self._ask(found, *words)
        said = " ".join((done.out + done.err).decode(errors="replace").split())
        if done.rc != 0:
            raise UnreachableError(f"{program} failed: {said}")
        return said

    def _run(self, option: str) -> str:
        if self._program is None:
            raise UnreachableError(f"{PROGRAM} is not installed")
        done = self._ask(self._program, option)
        text = done.out.decode(errors="replace")
        if done.rc not in (0, 1, NOT_QUORATE_RC) or not text.strip():
            if self._is_denied():
                raise UnreachableError("permission denied: this user may not query Corosync")
            raise UnreachableError("cluster is not currently running on this node")
        return text

    def _is_denied(self) -> bool:
        """Of Corosync's tools, only the one for its map says why it cannot connect."""
        found = shutil.which(MAP_PROGRAM, path=self._path) if os.geteuid() else None
        return found is not None and b"CS_ERR_ACCESS" in self._ask(found, VOTES_KEYS).err

    def _ask(self, *words: str) -> Completed:
        return run_bounded(words, {"LC_ALL": "C"}, ASK_MS_MAX, waits=self._waits)
