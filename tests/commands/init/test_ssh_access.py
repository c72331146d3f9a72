"""How `paceline init` uses ssh under sudo. `tests/lab/test_rhel_layout.py` has the real ssh."""

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.commands.init.test_init import Bare

from paceline.ports.setup import SshResult

INIT = "init node1 node2"
DENIED = SshResult(255, err="Permission denied (publickey).")


class WithSsh(Bare):
    """`answers` has what the first ssh command gives, by the local user who runs it."""

    def __init__(self, folder: Path, answers: dict[str, SshResult]) -> None:
        super().__init__(folder)
        self.answers, self.logins = answers, []

    def ssh(self, user, _host, words, _stdin=b"", local_user=""):
        self.logins.append((local_user, user))
        if words[0] == "paceline":
            return SshResult(1, err="stopped by the test")
        return self.answers.get(local_user, DENIED)

    def _ports(self, places):
        return replace(super()._ports(places), open_ssh=lambda: SimpleNamespace(run=self.ssh))


def test_user_of_sudo_is_suggested_but_not_tried_when_root_has_no_access(tmp_path: Path) -> None:
    hosts = WithSsh(tmp_path, {})
    assert "--ssh-user alice" in hosts(INIT, 1, SUDO_USER="alice")
    assert hosts.logins == [("", "root")]
    assert "--ssh-user" not in hosts(INIT, 1, SUDO_USER="root") + hosts(INIT, 1)


@pytest.mark.parametrize(("owner", "tried"), [("", ["", ""]), ("alice", ["", "alice", "alice"])])
def test_keys_that_open_a_machine_are_kept(tmp_path: Path, owner: str, tried: list[str]) -> None:
    hosts = WithSsh(tmp_path, {owner: SshResult(0)})
    said = hosts(f"{INIT} --ssh-user admin", 1, SUDO_USER="alice")
    assert "node2: reached with ssh as admin" in said
    assert ("with the keys of alice" in said) == bool(owner)
    assert hosts.logins == [(each, "admin") for each in tried]


def test_advice_for_a_failed_login_includes_sudo_and_the_agent(tmp_path: Path) -> None:
    said = WithSsh(tmp_path, {})(f"{INIT} --ssh-user admin", 1, SUDO_USER="alice")
    assert "ssh admin@node2 sudo -n true" in said
    assert "sudo --preserve-env=SSH_AUTH_SOCK" in said


def test_machine_without_paceline_gets_the_command_for_its_own_system(tmp_path: Path) -> None:
    answer = SshResult(66, out='ID="rhel"\n', err="Authorized users only.")
    assert "on node2:  dnf install ./paceline-" in WithSsh(tmp_path, {"": answer})(INIT, 1)


CHANGED = "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\r\nHost key verification failed."


@pytest.mark.parametrize("option", ["", " --ssh-user root"])
@pytest.mark.parametrize(
    ("err", "cause", "cure"),
    [
        ("Host key verification failed.", "is not known yet", "key:  ssh root@node2 true"),
        (CHANGED, "host key of node2 has changed", "ssh-keygen -R node2; ssh root@node2 true"),
        ("root@node2: Permission denied (publickey).", "denied", "ssh-copy-id root@node2"),
        ("ssh: connect to host node2 port 22: No route to host", "No route", "ping -c 1"),
    ],
)
def test_failure_of_ssh_is_not_blamed_on_a_firewall(tmp_path, option, err, cause, cure) -> None:
    hosts = WithSsh(tmp_path, {"": SshResult(255, err=err)})
    hosts.network.silent.add("node2")
    said = hosts(INIT + option, 1)
    assert cause in said and cure in said
    assert "firewall-cmd" not in said and "@@" not in said


def test_host_key_is_accepted_as_root_if_init_runs_under_sudo(tmp_path: Path) -> None:
    hosts = WithSsh(tmp_path, {"": SshResult(255, err="Host key verification failed.")})
    assert "sudo ssh root@node2 true" in hosts(INIT, 1, SUDO_USER="alice")
