"""Run commands on another machine with the user's own ssh client."""

import os
import shlex
import shutil
from collections.abc import Mapping, Sequence

from paceline.adapters.process.as_user import words_as_user
from paceline.adapters.process.run_command import RC_NOT_STARTED, run_bounded
from paceline.adapters.process.user_ids import ids_of
from paceline.ports.setup import SshResult
from paceline.ports.waits import Waits

COMMAND_MS_MAX = 300_000
_OPTIONS = ("-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10")
"""Batch mode refuses a host whose key is not known yet, and never asks for a password."""


class SshClient:
    """OpenSSH's `ssh`."""

    def __init__(self, environment: Mapping[str, str], waits: Waits) -> None:
        """Keep the user's environment: it names their ssh agent."""
        self._environment, self._waits = environment, waits

    def run(
        self, user: str, host: str, words: Sequence[str], stdin: bytes = b"", local_user: str = ""
    ) -> SshResult:
        """Run a command as root on a host, through `sudo` for another user.

        With `local_user`, ssh runs as that user. It finds their home by their id, but the
        programs that their configuration names, such as a `ProxyCommand`, go by `HOME`.
        """
        program = shutil.which("ssh", path=self._environment.get("PATH"))
        if program is None:
            return SshResult(RC_NOT_STARTED, err="ssh is not installed")
        remote = shlex.join(words if user == "root" else ("sudo", "-n", *words))
        argv: tuple[str, ...] = (program, *_OPTIONS, "-l", user, "--", host, remote)
        environment = dict(self._environment)
        if local_user:
            if (ids := ids_of(local_user)) is None:
                return SshResult(RC_NOT_STARTED, err=f"there is no user {local_user}")
            argv = words_as_user(argv, ids)
            home = os.path.expanduser(f"~{local_user}")
            environment |= {"HOME": home, "USER": local_user, "LOGNAME": local_user}
        done = run_bounded(argv, environment, COMMAND_MS_MAX, stdin, waits=self._waits)
        out, err = (each.decode(errors="replace") for each in (done.out, done.err))
        return SshResult(done.rc, out, "timed out" if done.has_timed_out else err)
