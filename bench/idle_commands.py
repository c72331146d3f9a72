"""The processor time of ten idle services with a check command.

./dev bench idle_commands [--pairs N] [--no-record]
"""

import os
import time

from alternatives import Comparison, Contender
from idle_services import SETTLING_S, add_services, processor_s, wait_until_healthy
from scenarios import Row

from paceline.lab.troubles.catalog import SERVERS
from paceline.lab.troubles.site import NAMES, Site, open_site

COUNT, SECONDS = 10, 60
PLAN = "service add address vip251 --address 10.20.0.251/24 --stateless --check-command true"
INTRODUCTION = f"""\
## Cost of idle check commands

Percent of one processor on the busier of two nodes, with {COUNT} stateless services of the kind
`address`. Both nodes run each check command, `true`, every 2 s. The *agents* monitor the addresses,
as they do without a check command. The sum leaves out only the commands.
"""


def _children_s(site: Site, node: str, pids: str) -> float:
    """Return the time of the children that these processes have waited for (proc_pid_stat(5))."""
    lines = site.run(node, f"for pid in {pids}; do cat /proc/$pid/stat || :; done").splitlines()
    ticks = (int(each) for line in lines for each in line.rpartition(")")[2].split()[13:15])
    return sum(ticks) / os.sysconf("SC_CLK_TCK")


def _read_s(site: Site, node: str) -> Row:
    api_s, daemon_s = processor_s(site)[NAMES.index(node) :: len(NAMES)]
    main = "$(systemctl show --value --property=MainPID {})".format
    commands_s = _children_s(site, node, "$(pgrep -x paceline-watch)")
    agents_s = _children_s(site, node, main("paceline"))
    return {
        "api": api_s - commands_s,
        "daemon": daemon_s - agents_s,
        "agents": agents_s,
        "sum": api_s + daemon_s - commands_s,
        "commands": commands_s,
    }


def measure(_number: int) -> Row:
    """Return the percentages of the busier node."""
    with open_site(SERVERS["nginx"]) as site:
        site.run(NAMES[0], "paceline service remove web --yes")
        add_services(site, range(COUNT), PLAN)
        wait_until_healthy(site, COUNT)
        time.sleep(SETTLING_S)
        before = {node: _read_s(site, node) for node in NAMES}
        time.sleep(SECONDS)
        rows = [
            {key: 100 * (x - before[node][key]) / SECONDS for key, x in _read_s(site, node).items()}
            for node in NAMES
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
