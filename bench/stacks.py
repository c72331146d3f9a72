"""The few steps of a failover benchmark that differ between Paceline and Pacemaker."""

import re
import sys
import time
from pathlib import Path

from paceline.lab import Lab, Member, pacemaker
from paceline.lab.cluster import Shape, allow_real_time, set_password, set_up_commands
from paceline.lab.pacemaker import COROSYNC_CONF

SOURCE = Path(__file__).resolve().parents[1] / "src"
_STAMP = re.compile(r"(\w{3} [ \d]\d [\d:]{8})\.(\d{3})")
_STARTED = """
import sys
from paceline.adapters.clients.daemon import DaemonClient
for node in DaemonClient().ask({"do": "state", "parts": ["status"]})["status"]["nodes"]:
    for entry in node["history"]:
        if (node["name"], entry["resource"], entry["task"]) == (sys.argv[1], sys.argv[2], "start"):
            print(entry["last_run_ms"])
"""
TUNE = "paceline tune --apply --watch 15 --force --without-fencing"


class Paceline:
    """Paceline. `timers` is as in `Scenario`."""

    name = "paceline"
    stop_signal = "kill -TERM $(cat /run/paceline/daemon.lock)"

    def set_up(self, lab: Lab, timers: str, shape: Shape | None = None) -> None:
        """Make and start a cluster, by default of all nodes."""
        set_password(lab)
        commands = set_up_commands(lab, shape)
        if timers != "token":
            allow_real_time(lab)
            commands = tuple(c[: c.index("totem")] if "totem" in c else c for c in commands)
        for command in commands:
            if "start" in command:
                # The time of a new membership is read from Corosync's log.
                for node in lab.nodes:
                    node.shell(f"sed -i 's/timestamp: on/timestamp: hires/' {COROSYNC_CONF}")
            if "enable" not in command:
                lab.nodes[0].run(command).check()

    def tune(self, lab: Lab) -> None:
        """Set the shortest timers that the measurements allow."""
        lab.nodes[0].shell(TUNE).check()

    def fence_options(self, victim: str, timers: str) -> str:
        """Return further options for a node's fence device: only the delay that Pacemaker gets."""
        return "pcmk_delay_base=1s" if victim == "worker1" and timers != "default" else ""

    def prepare(self, node: Member) -> None:
        """Do nothing: a node boots with Paceline's programs."""

    def start(self, node: Member) -> None:
        """Start Corosync, then the daemon, as systemd would."""
        node.run(["systemctl", "start", "corosync"]).check()
        node.run(["systemctl", "start", "paceline"]).check()

    def stop(self, node: Member) -> None:
        """Stop the daemon, then Corosync."""
        node.run(["systemctl", "stop", "paceline", "corosync"]).check()

    def start_time(self, node: Member, resource: str, since: float) -> float:
        """Return when the resource's last start on this node began, in seconds since 1970."""
        words = [sys.executable, "-c", _STARTED, node.name, resource]
        return int(node.run(words, environment={"PYTHONPATH": str(SOURCE)}).check().out) / 1000


class Pacemaker:
    """Pacemaker and pcs, with the same methods."""

    name = "pacemaker"
    stop_signal = "pkill -x pacemakerd"
    prepare = staticmethod(pacemaker.take_over)
    start = staticmethod(pacemaker.start)
    stop = staticmethod(pacemaker.stop)

    def __init__(self, tuned_conf: str = "") -> None:
        """Keep the corosync.conf of the tuned Paceline cluster, if there is one."""
        self._tuned_conf = tuned_conf

    def set_up(self, lab: Lab, timers: str) -> None:
        """Make and start a cluster of all nodes."""
        if timers == "tuned":
            pacemaker.configure(lab, self._tuned_conf)
        elif timers == "token":
            pacemaker.set_up(lab, token_ms=lab.spec.token_ms)
        else:
            pacemaker.set_up(lab, is_real_time=True)
        pacemaker.start_all(lab)

    def tune(self, lab: Lab) -> None:
        """Do nothing: the cluster was started with the tuned timers."""

    def fence_options(self, victim: str, timers: str) -> str:
        """Return further options for a node's fence device.

        For the same timers, the agent does not pause after a power command, as with Paceline. On
        both sides, the second node then waits a second before it fences the first.
        """
        if timers == "default":
            return ""
        return "power_wait=0 pcmk_delay_base=1s" if victim == "worker1" else "power_wait=0"

    def start_time(self, node: Member, resource: str, since: float) -> float:
        """Return when the resource's first start after `since` began on this node."""
        return logged_time(node, pacemaker.LOG, f"executing - rsc:{resource} action:start", since)


Stack = Paceline | Pacemaker


def logged_time(node: Member, log: str, text: str, since: float) -> float:
    """Return the time of the first line with this text after `since`, in seconds since 1970."""
    year = time.strftime("%Y", time.localtime(since))
    for line in node.read_text(log).splitlines():
        stamp = _STAMP.match(line)
        if stamp and text in line:
            at = time.mktime(time.strptime(f"{year} {stamp[1]}", "%Y %b %d %H:%M:%S"))
            at += int(stamp[2]) / 1000
            if at > since:
                return at
    raise RuntimeError(f"{log} on {node.name} has no new line with '{text}'")
