"""A machine's baseboard controller: OpenIPMI's `ipmi_sim`, which speaks IPMI over the network.

It is a member of the lab with addresses of its own, so it can be cut off or crash like any other.
For the power it calls this module's `main`, which asks the keeper.

Source: ipmi_lan(5), ipmi_sim_cmd(5).
"""

import sys
from collections.abc import Mapping
from pathlib import Path

from paceline.lab import layout, wire
from paceline.lab.spawning import spawn
from paceline.lab.wire import Request

USER = "admin"
PASSWORD = "secret"
_FOLDER = Path("/run/ipmi")
_PORT = 623
_SWITCH_TIMEOUT_S = 30.0
_VERBS = {("power", "0"): "off", ("power", "1"): "on", ("reset", "1"): "reboot"}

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
    words = prepare(_FOLDER, node, power=f"/usr/sbin/paceline-lab-power {node}")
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
    """Answer the simulator: `NODE get power`, `NODE set power 0|1`, `NODE set reset 1`."""
    match sys.argv[1:]:
        case [node, "get", "power"]:
            verb = "status"
        case [node, "set", what, value] if (what, value) in _VERBS:
            verb = _VERBS[what, value]
        case _:
            return 1
    request = Request(verb=verb, words=(node,))
    answer = wire.ask(layout.NODE_RUN / "power.sock", request, timeout_s=_SWITCH_TIMEOUT_S)
    if answer.out:
        print(f"power:{int(answer.out == 'on')}")
    return 1 if answer.err else 0
