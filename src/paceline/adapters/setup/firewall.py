"""Read and change the rules of firewalld (its default zone) and ufw."""

import re
import shlex
from collections.abc import Sequence

from paceline.adapters.setup.programs import Programs
from paceline.model.errors import refusal
from paceline.model.host.firewall import FIREWALLD, UFW, in_ufw_syntax, opening_commands
from paceline.model.text.plain_text import one_line

_UFW_RULE = re.compile(r"^(\d+(?:[:,]\d+)*)(?:/(\w+))?(?: \([^()]*\))?(?<!\(v6\)) +ALLOW IN", re.M)
"""An incoming IPv4 rule of `ufw status verbose`: `80,443/tcp (WWW Full)  ALLOW IN  Anywhere`."""
_SERVICES = {
    "high-availability": ("2224/tcp", "5403/tcp", "5405-5412/udp"),
    "http": ("80/tcp",),
    "https": ("443/tcp",),
    "nfs": ("2049/tcp",),
    "postgresql": ("5432/tcp",),
}
"""The services of firewalld that open ports which Paceline asks about."""


def read_firewall(programs: Programs, ports: Sequence[str]) -> tuple[str, tuple[str, ...]]:
    """Return the active firewall ("" for none), and the ports that it has no rule for."""
    if programs.run("firewall-cmd", "--state").rc == 0:
        return FIREWALLD, tuple(port for port in ports if not _is_open_in_firewalld(programs, port))
    status = programs.output("ufw", "status", "verbose")
    if re.search(r"^Status: active", status, re.MULTILINE):
        return UFW, tuple(port for port in ports if not _is_open_in_ufw(status, port))
    return "", ()


def _is_open_in_ufw(status: str, port: str) -> bool:
    """A rule may list ports and ranges, and may leave out the protocol."""
    numbers, _, protocol = port.partition("/")
    wanted = _span(in_ufw_syntax(numbers))
    spans = (
        _span(each)
        for listed, only in _UFW_RULE.findall(status)
        if only in ("", protocol)
        for each in listed.split(",")
    )
    is_listed = any(first <= wanted[0] and wanted[1] <= last for first, last in spans)
    return is_listed or "Default: allow (incoming)" in status


def _span(text: str) -> tuple[int, int]:
    first, _, last = text.partition(":")
    return int(first), int(last or first)


def _is_open_in_firewalld(programs: Programs, port: str) -> bool:
    """Ask for the permanent rules too: a port that is open only now is closed after fencing."""
    services = (f"--query-service={name}" for name, has in _SERVICES.items() if port in has)
    return any(
        all(programs.run("firewall-cmd", *when, query).rc == 0 for when in ((), ("--permanent",)))
        for query in (f"--query-port={port}", *services)
    )


def open_ports(programs: Programs, ports: Sequence[str]) -> None:
    """Open the ports. Raises InvalidRequestError."""
    firewall, _ = read_firewall(programs, ())
    if not firewall:
        raise refusal("no-firewall", "neither firewalld nor ufw is active")
    for words in opening_commands(firewall, ports):
        done = programs.run(*words)
        if done.rc != 0:
            said = one_line((done.err or done.out).decode(errors="replace"))
            raise refusal("firewall-failed", f"'{shlex.join(words)}' failed: {said}")
