"""The processor time of ten idle services with a check command.

./dev bench idle_commands [--pairs N] [--no-record]
"""

import os
import shlex
import time

from alternatives import Comparison, Contender, lab_name
from readme_cluster import GATEWAY, init_without_fencing
from scenarios import Row

from paceline.lab import Lab, Member
from paceline.lab.postgresql.database import WAIT_S, wait_for

COUNT, SETTLING_S, SECONDS, EXAMPLE = 10, 30, 60, "251"
PLAN = (
    f"paceline service add address vip{EXAMPLE} --address 192.168.222.{EXAMPLE}/24 --stateless"
    " --check-command true --dry-run"
)
INTRODUCTION = f"""\
## Cost of idle check commands

Percent of one processor on the busier of two nodes, with {COUNT} stateless services of the kind
`address`. Both nodes run each check command, `true`, every 2 s. The *agents* monitor the addresses,
as they do without a check command. The sum leaves out only the commands.
"""


def _times_s(node: Member, pattern: str) -> tuple[float, float]:
    """Return the time of some processes, and of their ended children (proc_pid_stat(5))."""
    lines = node.shell(f"for pid in $(pgrep {pattern}); do cat /proc/$pid/stat; done").out
    rows = [[*map(int, line.rpartition(")")[2].split()[11:15])] for line in lines.splitlines()]
    tick_s = 1 / os.sysconf("SC_CLK_TCK")
    return tick_s * sum(sum(x[:2]) for x in rows), tick_s * sum(sum(x[2:]) for x in rows)


def _read_s(node: Member) -> Row:
    _, commands_s = _times_s(node, "-x paceline-watch")
    api_s = sum(_times_s(node, "-f '[p]aceline-api'")) - commands_s
    daemon_s, agents_s = _times_s(node, "-f '[p]aceline(-daemon|[.]adapters)'")
    own = {"api": api_s, "daemon": daemon_s, "agents": agents_s}
    return own | {"sum": sum(own.values()), "commands": commands_s}


def add_services(node: Member) -> None:
    """Apply the commands of `service add` for all at once, and wait until all are healthy."""
    lines = [x for x in node.shell(PLAN).check().out.splitlines() if x.startswith("+ pcs ")]
    commands = (
        line.removeprefix("+ pcs ").replace(EXAMPLE, str(150 + number))
        for number in range(COUNT)
        for line in lines
    )
    node.shell(f"paceline config batch {shlex.join(commands)}", timeout_s=WAIT_S).check()

    def is_healthy() -> bool:
        listed = node.shell("sleep 2; paceline service list").out
        return listed.count(" passing") == listed.count("can fail over") == COUNT

    wait_for("all services", is_healthy)


def measure(_number: int) -> Row:
    """Return the percentages of the busier node."""
    with Lab(lab_name(), nodes=2) as lab:
        lab.shell_everywhere(GATEWAY)
        init_without_fencing(lab)
        add_services(lab.nodes[0])
        time.sleep(SETTLING_S)
        before = [_read_s(node) for node in lab.nodes]
        time.sleep(SECONDS)
        rows = [
            {key: 100 * (x - first[key]) / SECONDS for key, x in _read_s(node).items()}
            for node, first in zip(lab.nodes, before, strict=True)
        ]
    return max(rows, key=lambda row: row["sum"])


COMPARISON = Comparison(
    name="idle_commands",
    introduction=INTRODUCTION,
    contenders=(Contender(name="paceline", title=f"{COUNT} services", measure=measure),),
    columns=(
        ("api", "API service", 1),
        ("daemon", "daemon", 1),
        ("agents", "agents", 1),
        ("sum", "sum", 1),
        ("commands", "commands", 1),
    ),
)
main = COMPARISON.main
section = COMPARISON.section
