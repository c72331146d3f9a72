"""Give root ssh access between a lab's members, as an administrator's own machines often have."""

import shlex
from collections.abc import Sequence

from paceline.lab.lab import Member

_SECONDS_MAX = 300
_KEY = "/root/.ssh/id_ed25519"
_HOST_KEY = "/etc/ssh/ssh_host_ed25519_key"
_SERVER = f"""\
set -e
mkdir -p /etc/ssh /run/sshd; mkdir -p -m 700 /root/.ssh
cat >>/root/.ssh/authorized_keys
[ -e {_HOST_KEY} ] || ssh-keygen -q -t ed25519 -N '' -f {_HOST_KEY}
printf '%s\\n' 'HostKey {_HOST_KEY}' 'PermitRootLogin yes' 'StrictModes no' >/etc/ssh/sshd_config
[ -e /run/sshd.pid ] || /usr/sbin/sshd </dev/null &>/dev/null
cat {_HOST_KEY}.pub
"""


def allow_ssh(client: Member, servers: Sequence[Member]) -> None:
    """Let root on `client` log in to the servers, until they reboot. Raises LabError."""
    making = (
        f"mkdir -p -m 700 /root/.ssh; [ -e {_KEY} ] || ssh-keygen -q -t ed25519 -N '' -f {_KEY}"
    )
    key = _run(client, f"{making}; cat {_KEY}.pub")
    for server in servers:
        known = shlex.quote(f"{server.name} {_run(server, _SERVER, key).strip()}")
        _run(client, f"echo {known} >>/root/.ssh/known_hosts")


def _run(member: Member, script: str, text: str = "") -> str:
    done = member.run(["bash", "-c", script], text=text, timeout_s=_SECONDS_MAX)
    done.check()
    return done.out
