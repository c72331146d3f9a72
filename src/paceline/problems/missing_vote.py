"""Explain a witness's missing vote. The overview, `doctor` and the commands all use these words."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import assert_never

from paceline.model.corosync.missing_vote import NoVote
from paceline.model.health.problem import Remedy


@dataclass(frozen=True, slots=True, kw_only=True)
class Explanation:
    """The cause, as a clause without a full stop, and what to do."""

    cause: str
    remedies: tuple[Remedy, ...]


def repair_command(nodes: Sequence[str], host: str) -> str:
    """Return the command that sets the witness up again, and renews the nodes' certificates."""
    return f"paceline init {' '.join(nodes)} --qdevice {host}"


def explain_missing_vote(
    why: NoVote, where: str, *, host: str, port: int, nodes: Sequence[str], is_whole: bool
) -> Explanation:
    """Explain what the nodes named in `where` have found. `is_whole`: all `nodes` are members."""
    repair = Remedy(text="If that fails, repair it", command=repair_command(nodes, host))
    start = Remedy(text=f"On {host}, start it", command="systemctl start corosync-qnetd")
    firewall = Remedy(text=f"On {host}, open port {port}/tcp in the firewall")
    match why:
        case NoVote.CLIENT_STOPPED:
            cause = f"corosync-qdevice is not running on {where}"
            client = Remedy(
                text=f"On {where}, start it", command="systemctl start corosync-qdevice"
            )
            remedies: tuple[Remedy, ...] = client, repair
        case NoVote.UNKNOWN_NAME:
            cause = f"the name '{host}' cannot be resolved on {where}"
            remedies = (Remedy(text=f"Add a line 'ADDRESS {host}' to /etc/hosts on {where}"),)
        case NoVote.PORT_CLOSED:
            cause = (
                f"port {port}/tcp on {host} is closed for {where}: corosync-qnetd is stopped, or a "
                "firewall rejects the connection"
            )
            remedies = start, firewall, repair
        case NoVote.UNREACHED:
            cause = (
                f"{where} cannot connect to {host} on port {port}/tcp: that host is down or cut "
                "off, or a firewall blocks the port"
            )
            ping = Remedy(text=f"On {where}, see whether it is up", command=f"ping -c 1 {host}")
            other = Remedy(text="If it is lost, replace it", command=repair_command(nodes, "HOST"))
            remedies = ping, firewall, other
        case NoVote.ANSWERS:
            cause = f"{host} answers on port {port}/tcp, but " + (
                f"does not accept {where}. It usually rejects the certificates, because it was "
                "reinstalled or the cluster was renamed"
                if is_whole
                else f"votes for nodes that have no contact with {where}, or rejects the "
                "certificates"
            )
            log = Remedy(text=f"On {host}, read why", command="journalctl -u corosync-qnetd -n 20")
            renew = Remedy(text="While all nodes run, get new certificates", command=repair.command)
            remedies = (renew, log) if is_whole else (log, renew)
        case _:
            assert_never(why)
    return Explanation(cause=cause, remedies=remedies)
