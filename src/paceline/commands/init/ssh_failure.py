"""Read the cause of a failed login from ssh's error output, and name the cure."""

import re
import shlex
from dataclasses import dataclass

from paceline.model.text.plain_text import one_line


@dataclass(frozen=True, slots=True, kw_only=True)
class SshFailure:
    """`cause` is a clause, and `advice` has indented lines."""

    cause: str
    advice: str
    has_answered: bool = False
    """The machine's ssh server has answered, so the machine is up."""
    is_about_key: bool = False
    is_unreachable: bool = False


def explain_ssh_failure(
    err: str, *, user: str, host: str, is_under_sudo: bool, lacks_agent: bool
) -> SshFailure:
    """Explain what OpenSSH's client has printed.

    If it ran `is_under_sudo`, the keys and known hosts were root's, and so the cure needs sudo.
    """
    as_root, target = "sudo " * is_under_sudo, shlex.quote(f"{user}@{host}")
    login = f"{as_root}ssh {target} {'sudo -n ' * (user != 'root')}true"
    last = one_line(err.strip().rpartition("\n")[2])
    if "REMOTE HOST IDENTIFICATION HAS CHANGED" in err:
        return SshFailure(
            cause=f"the host key of {host} has changed",
            advice=f"  if {host} was not reinstalled, another machine may be answering for it\n"
            f"  otherwise replace the key:  {as_root}ssh-keygen -R {shlex.quote(host)}; {login}",
            has_answered=True,
            is_about_key=True,
        )
    if "Host key verification failed" in err:
        return SshFailure(
            cause=f"the host key of {host} is not known yet",
            advice=f"  run this once, and accept the key:  {login}",
            has_answered=True,
            is_about_key=True,
        )
    if "Could not resolve hostname" in err:
        advice = f"  add a line 'ADDRESS {host}' to /etc/hosts on every node"
        return SshFailure(cause=f"the name '{host}' cannot be resolved", advice=advice)
    if re.search("No route to host|timed out|Network is unreachable", last):
        advice = f"  check that {host} is running:  ping -c 1 {shlex.quote(host)}"
        return SshFailure(cause=last, advice=advice, is_unreachable=True)
    is_refused = bool(re.search("Permission denied|Too many authentication failures", err))
    advice = f"  this must work without a prompt:  {login}"
    if is_refused:
        advice += f"\n  to install your key there:  {as_root}ssh-copy-id {target}"
    if lacks_agent:
        advice += "\n  if your key is in an ssh agent, use:  sudo --preserve-env=SSH_AUTH_SOCK"
    return SshFailure(cause=last, advice=advice, has_answered=is_refused or "sudo:" in err)
