"""Whose rights and home the ssh client gets. A script stands in for `ssh`."""

import os
import pwd
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from paceline.adapters.setup.ssh import SshClient
from paceline.ports.waits import SilentWaits


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_ssh_of_a_local_user_has_their_home_and_keeps_the_agent() -> None:
    with TemporaryDirectory() as folder:  # Other users cannot enter pytest's.
        program = Path(folder, "ssh")
        program.write_text("#!/bin/sh\necho $(/usr/bin/id -un) $USER $HOME $SSH_AUTH_SOCK\n")
        for path in (program, program.parent):
            path.chmod(0o755)
        environment = {"PATH": folder, "USER": "root", "HOME": "/root", "SSH_AUTH_SOCK": "agent"}
        ssh = SshClient(environment, SilentWaits())
        own, other = (ssh.run("admin", "node2", ("true",), b"", x).out for x in ("", "nobody"))
    assert own.split() == ["root", "root", "/root", "agent"]
    assert other.split() == ["nobody", "nobody", pwd.getpwnam("nobody").pw_dir, "agent"]
