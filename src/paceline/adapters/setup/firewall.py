"""Read and change the rules of firewalld (its default zone) and ufw."""

import re
import shlex
from collections.abc import Sequence

from paceline.adapters.setup.programs import Programs
from paceline.model.errors import refusal
from paceline.model.firewall import FIREWALLD, UFW, in_ufw_syntax, opening_commands
from paceline.model.plain_text import one_line


def read_firewall(programs: Programs, ports: Sequence[str]) -> tuple[str, tuple[str, ...]]:
    """Return the active firewall ("" for none), and the ports that it has no rule for."""
    if programs.run("firewall-cmd", "--state").rc == 0:
        return FIREWALLD, tuple(port for port in ports if not _is_open_in_firewalld(programs, port))
    status = programs.output("ufw", "status")
    if re.search(r"^Status: active", status, re.MULTILINE):
        allowed = re.findall(r"^(\S+)\s+ALLOW", status, re.MULTILINE)
        return UFW, tuple(port for port in ports if in_ufw_syntax(port) not in allowed)
    return "", ()


def _is_open_in_firewalld(programs: Programs, port: str) -> bool:
    """Ask for the permanent rules too: a port that is open only now is closed after fencing."""
    return any(
        all(programs.run("firewall-cmd", *when, query).rc == 0 for when in ((), ("--permanent",)))
        for query in (f"--query-port={port}", "--query-service=high-availability")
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
