"""What went wrong between two nodes, in words, with the commands that put it right."""

import shlex

from paceline.commands.request.contract import Request
from paceline.commands.request.request_timeout import request_timeout_ms
from paceline.model.health.node_report import CLOCK_APART_MS
from paceline.model.outsiders import Outsider
from paceline.model.reports import Report
from paceline.ports.peers import NO_HOST, PORT, PeerProblem, Trouble

TROUBLE_TEXTS = {
    Trouble.UNKNOWN_NAME: "name not resolved",
    Trouble.REFUSED: "connection refused",
    Trouble.REJECTED: "unreachable",
    Trouble.SILENT: "timed out",
    Trouble.BROKEN: "connection lost",
    Trouble.OTHER_KEY: "host key changed",
    Trouble.NOT_KNOWN: "not authenticated",
    Trouble.NOT_AUTHORIZED: "token not accepted",
    Trouble.NO_SPEAKER: "not Paceline's API service",
    Trouble.REFUSED_CALL: "request refused",
}
"""Each failure in a few words, for messages that have no room for `explain`."""


def answer_limit_ms(request: Request, usual_ms: int) -> int:
    """Return how long a node may take: `--request-timeout`, or what is usual for the call.

    Raises UsageError where the option is no number of seconds.
    """
    return request_timeout_ms(request) or usual_ms


def repeated(request: Request, *, is_forced: bool = False) -> str:
    """Return the command line that repeats this request; `is_forced` adds `--force`."""
    options = {name: value for name, value in request.options.items() if name != "force"}
    if is_forced or request.is_forced:
        options["force"] = ""
    words = [request.program, *request.words, *request.arguments]
    words += [f"--{name}={value}" if value else f"--{name}" for name, value in options.items()]
    return shlex.join(words)


def report_problem(name: str, problem: PeerProblem, *, suspects_firewall: bool = False) -> Report:
    """Return the error for a node that gave no answer. For `suspects_firewall`, see `explain`."""
    # Authenticating again would not give an outsider any rights.
    if problem.trouble is Trouble.REFUSED_CALL or problem.code in tuple(Outsider):
        return Report(
            code=problem.code or "call-refused",
            message=f"{name}: {problem.detail}",
            advice=_REFUSED_ADVICE.get(problem.code, "").format(name=name),
        )
    if problem.trouble in (Trouble.NOT_KNOWN, Trouble.NOT_AUTHORIZED):
        return Report(
            code="not-authorized",
            message=f"Unable to authenticate to {name}"
            + (f": {problem.detail}" if problem.detail else ""),
            advice=f"  to authenticate: pcs host auth {name}",
        )
    return Report(
        code="node-unreachable",
        message=f"Unable to communicate with {name}",
        facts=(("address", problem.address), ("port", str(problem.port))),
        advice=explain(name, problem, suspects_firewall=suspects_firewall),
    )


def explain(
    name: str, problem: PeerProblem, *, observer: str = "", suspects_firewall: bool = False
) -> str:
    """Return what came of looking for a node's service, and what to do, as indented lines.

    `observer` is the node that looked; "" is this one. A caller `suspects_firewall` if the port
    may never have been open. A node that has answered before is far more likely to be down.
    """
    here = f"on {observer}" if observer else "on this node"
    where = f"{problem.address} port {problem.port}/tcp"
    ping = f"check that {name} is running; {here}:  ping -c 1 {problem.address or name}"
    opening = firewall_lines(name, ((problem.port, "tcp"),)) if suspects_firewall else ()
    if_running = f"if it answers, check that its firewall allows port {problem.port}/tcp"
    lines: tuple[str, ...]
    match problem.trouble:
        case Trouble.UNKNOWN_NAME if problem.address not in ("", name):
            lines = (
                f"'{problem.address}', the address given for {name}, is not an IP address and "
                f"cannot be resolved on {observer or 'this node'}",
                f"specify another address: pcs host auth {name} addr=ADDRESS",
            )
        case Trouble.UNKNOWN_NAME:
            lines = (
                f"the name '{name}' cannot be resolved on {observer or 'this node'}",
                f"add a line 'ADDRESS {name}' to /etc/hosts on every node, or specify the address: "
                f"pcs host auth {name} addr=ADDRESS",
            )
        case Trouble.REFUSED:
            lines = (
                f"{where}: connection refused: the API service is not running there"
                + ", or a firewall rejects the connection" * suspects_firewall,
                f"on {name}, start the API service:  systemctl enable --now paceline-api",
                *opening,
            )
        case Trouble.REJECTED if problem.detail == NO_HOST:
            lines = (
                f"no machine answers at {problem.address}: {name} is powered off, is disconnected "
                "from the network, or has another address",
                ping,
            )
        case Trouble.REJECTED:
            lines = (
                f"{where}: unreachable ({problem.detail}): {name} is down, there is no route to "
                "it, or it rejects the connection",
                ping,
                if_running,
                *opening,
            )
        case Trouble.SILENT if problem.detail:
            lines = (
                f"{where}: timed out: {problem.detail}: "
                "the host is overloaded, or its API service is hung",
                f"on {name}:  systemctl restart paceline-api",
            )
        case Trouble.SILENT:
            lines = (
                f"{where}: connection timed out: {name} is down, or packets do not reach it",
                ping,
                if_running,
                *opening,
            )
        case Trouble.OTHER_KEY:
            lines = (
                f"{where}: the host's key differs from the key of '{name}' when it was "
                "authenticated: the name resolves to another machine, the node was reinstalled, "
                "or the connection is being intercepted",
                f"{here}, check what the name resolves to:  getent hosts {name}",
                f"if the node was reinstalled: pcs host deauth {name}, then pcs host auth {name}",
            )
        case Trouble.NO_SPEAKER:
            lines = (
                f"{where}: the service on this port is not Paceline's API service "
                f"({problem.detail})",
                f"on {name}, check what is listening:  ss -ltnp 'sport = :{problem.port}'",
                "if it is pcsd: Paceline cannot communicate with pcsd. Stop it there (systemctl "
                "disable --now pcsd) and install Paceline",
            )
        case _:
            lines = (
                f"{where}: the connection was lost ({problem.detail}); it is unknown whether the "
                "request was carried out",
                f"on {name}:  systemctl status paceline-api",
            )
    return "\n".join(f"  {line}" for line in lines)


def firewall_lines(name: str, ports: tuple[tuple[int, str], ...]) -> tuple[str, ...]:
    """Return the commands that open ports on a node, for each of the usual firewalls."""
    adds = " ".join(f"--add-port={port}/{protocol}" for port, protocol in ports)
    ufw = " && ".join(f"ufw allow {port}/{protocol}" for port, protocol in ports)
    nft = " && ".join(
        f"nft insert rule inet filter input {protocol} dport {port} accept"
        for port, protocol in ports
    )
    return (
        f"on {name}, to open the firewall:",
        f"  firewalld:  firewall-cmd --permanent {adds} && firewall-cmd --reload",
        f"  ufw:        {ufw}",
        f"  nftables:   {nft}",
    )


def wrong_node(name: str, answered: str, address: str, port: int = PORT) -> Report:
    """Return the error for a name that leads to another node."""
    return Report(
        code="wrong-node",
        message=f"{name}: the node at {address}:{port} identifies itself as '{answered}'",
        facts=(("name", name), ("answered", answered), ("address", address)),
        is_forceable=True,
        advice=(
            f"  the name '{name}' resolves to the wrong machine: compare  getent hosts {name}  on "
            "this node with  hostname; ip -brief address  on that one, and correct /etc/hosts"
        ),
    )


def clock_words(clock_ms: int) -> str:
    """Return how a clock stands against ours: `62.0 s behind`."""
    seconds = abs(clock_ms) / 1000
    shown = f"{seconds:.1f} s" if seconds < 600 else f"{seconds / 60:.0f} min"
    return f"{shown} {'behind' if clock_ms < 0 else 'ahead of'}"


def is_clock_apart(clock_ms: int, error_ms: int) -> bool:
    """Say whether two clocks are apart for sure, however long the call took."""
    return abs(clock_ms) - error_ms > CLOCK_APART_MS


def clock_apart(name: str, clock_ms: int) -> str:
    """Return the sentence about a clock that is apart, and what sets it right."""
    return (
        f"{name}: its clock is {clock_words(clock_ms)} this node's\n"
        "  synchronize both with NTP:  timedatectl set-ntp true   (chrony: chronyc makestep)"
    )


_REFUSED_ADVICE = {
    "not-a-cluster-user": "  on {name}:  usermod -aG haclient USER, or use hacluster",
    "account-refused": "  on {name}:  check the account with chage -l USER; renew the password "
    "with passwd USER",
    "changed-meanwhile": "  run the command again; if it fails the same way, first run this on a "
    "node that has the correct file:  pcs cluster sync",
    "no-cluster": "  remove the node and add it again:  pcs cluster node remove {name}; pcs "
    "cluster node add {name} --start",
    "busy": "  wait a minute, then try again",
    "wrong-password": "",
}
