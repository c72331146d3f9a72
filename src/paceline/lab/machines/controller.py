"""A machine's baseboard controller: OpenIPMI's `ipmi_sim`, which speaks IPMI over the network.

It is a member of the lab with addresses of its own, so it can be cut off or crash like any other.
For the power it calls a script, which asks this module's `main` through two named pipes, and that
asks the keeper. `main` stays: an off is three questions, and a start of Python for each would be
most of a fencing's time.

Source: ipmi_lan(5), ipmi_sim_cmd(5).
"""

import os
import shlex
import sys
from collections.abc import Mapping
from pathlib import Path

from paceline.lab import layout, wire
from paceline.lab.spawning import spawn
from paceline.lab.wire import Request, WireError

USER = "admin"
PASSWORD = "secret"
_CALL_S = layout.NODE_RUN / layout.FENCE_CALL_S
SLOW_OPTION = "password_script=" + shlex.quote(
    f"test -e {_CALL_S} && xargs -a {_CALL_S} sleep; echo {PASSWORD}"
)
"""Makes a `fence_ipmilan` device obey `Lab.slow_fencing`. It is quoted for a shell.

The agent runs this script once in each call, before it contacts the BMC. The BMC itself cannot add
that time: a call has one or many IPMI sessions, and ipmitool takes a late answer for a lost packet.
"""
_FOLDER = Path("/run/ipmi")
_ASKED, _TOLD = _FOLDER / "asked", _FOLDER / "told"
_PORT = 623
_SWITCH_TIMEOUT_S = 30.0
_VERBS = {"get power": "status", "set power 0": "off", "set power 1": "on", "set reset 1": "reboot"}

_POWER = f"""\
echo "$*" >{_ASKED}
read -r status words <{_TOLD}
[ -z "$words" ] || echo "$words"
exit "$status"
"""
_SETTINGS = """\
name "{node}"
set_working_mc 0x20
startlan 1
  addr 0.0.0.0 {port}
  priv_limit admin
  allowed_auths_admin md5
  guid {number:032x}
endlan
chassis_control "{power}"
user 2 true "{user}" "{password}" admin 10 md5
"""
_COMMANDS = """\
mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0 1 0 0x80 0 0
mc_enable 0x20
"""


def fence_options(node: str) -> tuple[str, ...]:
    """Return the options with which `fence_ipmilan` switches a machine."""
    return (
        f"ip={layout.controller_of(node)}", f"username={USER}", f"password={PASSWORD}",
        # To the agent's own choice of ciphers the simulator gives no answer.
        "lanplus=1", "cipher=3", f"pcmk_host_list={node}",
    )  # fmt: skip


def start(member: str, environment: Mapping[str, str]) -> None:
    """Start the simulator in the member that is a controller. Raises OSError."""
    node = layout.controlled_by(member)
    _FOLDER.mkdir()
    os.mkfifo(_ASKED)
    os.mkfifo(_TOLD)
    power = _FOLDER / "power"
    power.write_text(_POWER)
    simulator = prepare(_FOLDER, node, power=f"/bin/sh {power}")
    for words in (["/usr/sbin/paceline-lab-power", node], simulator):
        spawn(words, environment=environment, files=(0, 1, 2))


def prepare(folder: Path, node: str, *, power: str, port: int = _PORT) -> list[str]:
    """Write a simulator's files; return the words that run it. `power` is what it calls."""
    number = layout.host_number(layout.controller_of(node))
    settings, commands = folder / "lan.conf", folder / "commands"
    settings.write_text(
        _SETTINGS.format(
            node=node, number=number, port=port, power=power, user=USER, password=PASSWORD
        )
    )
    commands.write_text(_COMMANDS)
    return ["ipmi_sim", "-n", "-c", str(settings), "-f", str(commands), "-s", str(folder)]


def main() -> int:
    """Answer the simulator's questions about the node that is named, one after the other."""
    while True:
        question = _ASKED.read_text().strip()
        _TOLD.write_text(_answer(sys.argv[1], question) + "\n")


def _answer(node: str, question: str) -> str:
    """Return the exit status of the simulator's script, and what it is to print."""
    if question not in _VERBS:
        return "1"
    request = Request(verb=_VERBS[question], words=(node,))
    try:
        answer = wire.ask(layout.NODE_RUN / "power.sock", request, timeout_s=_SWITCH_TIMEOUT_S)
    except (OSError, WireError):
        return "1"
    if answer.err:
        return "1"
    return f"0 power:{int(answer.out == 'on')}" if answer.out else "0"
