"""A web server on two lab nodes, under Paceline or Pacemaker: made once, disturbed and measured."""

import os
import threading
import time
import xml.etree.ElementTree as ElementTree
from collections.abc import Callable

from scenarios import PAGE, VIRTUAL_IP, Row, Scenario
from stacks import Stack, logged_time

from paceline.lab import Lab
from paceline.lab.cluster import fence_device_command
from paceline.lab.lab import Member, Probe
from paceline.lab.machines.controller import SLOW_OPTION
from paceline.lab.pacemaker import COROSYNC_CONF
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers

TOKEN_MS = 1000
WAIT_SECONDS_MAX = 120.0
POLL_SECONDS = 0.2
STEADY_SECONDS = 0.7
"""How long the page is watched before and after, so that an outage has good answers around it."""
SILENCE_MS = 20
"""Two of the probe's intervals without an answer count as an outage."""
_COROSYNC_LOG = "/var/log/corosync/corosync.log"
_STATUS_PAGE = """<Location /server-status>
    SetHandler server-status
    Require local
</Location>
"""
_SESSION = """
pcs property set stonith-enabled=false
pcs resource create VirtualIP ocf:heartbeat:IPaddr2 ip={address} cidr_netmask=24 op monitor interval=30s
{web}pcs resource create WebService ocf:heartbeat:apache configfile=/etc/httpd/conf/httpd.conf statusurl=http://localhost/server-status op monitor interval={monitor}
{web}pcs constraint colocation add WebService with VirtualIP INFINITY
{web}pcs constraint order VirtualIP then WebService
{web}pcs constraint location WebService prefers worker2=50
pcs resource defaults update resource-stickiness=100
"""  # noqa: E501  # commands as a person types them


class WebCluster:
    """A running cluster of two nodes."""

    def __init__(self, scenario: Scenario, stack: Stack) -> None:
        """Make it; takes up to a minute."""
        self._scenario, self._stack = scenario, stack
        self._has_web = scenario.session == "full"
        name = f"{stack.name[:5]}-{os.getpid()}"
        self._lab = Lab(name, nodes=2, token_ms=TOKEN_MS, controllers=scenario.is_fenced)
        try:
            self._make(scenario.monitor)
        except BaseException:
            self.close()
            raise

    def _make(self, monitor: str) -> None:
        self._lab.up()
        for node in self._lab.nodes:
            node.write_text("/etc/httpd/conf.d/status.conf", _STATUS_PAGE)
            node.write_text("/var/www/html/index.html", f"{node.name}\n")
        self._stack.set_up(self._lab, self._scenario.timers)
        self._prepare_nodes()
        first = self._lab.nodes[0]
        text = _SESSION.format(
            address=VIRTUAL_IP, monitor=monitor, web="" if self._has_web else "# "
        )
        for line in text.strip().splitlines():
            # Turning fencing off would undo the timers of `cluster setup`.
            is_skipped = self._scenario.is_fenced and "stonith-enabled" in line
            if not line.startswith("#") and not is_skipped:
                first.shell(line).check()
        if self._scenario.is_fenced:
            self._lab.slow_fencing(self._scenario.fence_call_s)
            slow = SLOW_OPTION if self._scenario.fence_call_s else ""
            for node in self._lab.nodes:
                options = self._stack.fence_options(node.name, self._scenario.timers)
                first.shell(f"{fence_device_command(node.name)} {options} {slow}").check()
        self._settle()
        if self._scenario.timers == "tuned":
            self._stack.tune(self._lab)

    def timers(self) -> str:
        """Return Corosync's token and consensus timeouts, in milliseconds."""
        timers = read_timers(parse_corosync_conf(self.corosync_conf()))
        return f"{timers.token_ms} + {timers.consensus_ms}"

    def corosync_conf(self) -> str:
        """Return the text of its corosync.conf."""
        return self._lab.nodes[0].read_text(COROSYNC_CONF)

    def close(self) -> None:
        """Remove it."""
        self._lab.down()

    def measure(self, act: str) -> Row:
        """Do one thing to the cluster, measure it, and bring everything back."""
        acts: dict[str, Callable[[], Row]] = {
            "coldstart": self._coldstart,
            "crash": self._crash,
            "crash-each-role": self._crash_each_role,
            "hang-each": self._hang_each,
            "stop": self._stop,
            "move": self._move,
            "kill": self._kill,
        }
        row = acts[act]()
        self._settle()
        return row

    # The acts

    def _coldstart(self) -> Row:
        for node in self._lab.nodes:
            self._lab.crash(node.name)
        for node in self._lab.nodes:
            self._lab.boot(node.name)
        self._prepare_nodes()
        with self._lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            time.sleep(STEADY_SECONDS)
            began = time.time()
            starts = [
                threading.Thread(target=self._stack.start, args=(n,)) for n in self._lab.nodes
            ]
            for start in starts:
                start.start()
            for start in starts:
                start.join()
            self._wait_served()
        return {"served": _first_good(probe) - began}

    def _crash_each_role(self) -> Row:
        """Crash the active node as the coordinator and as the other: only one needs an election."""
        row = {}
        for role in ("coordinator", "other"):
            active, _ = self._active_and_other()
            if (active.name == _coordinator(active)) != (role == "coordinator"):
                self._move()
                self._settle()
            crashed = self._crash()
            row |= {role: crashed["outage"], f"{role}_decided": crashed["decided"]}
            self._settle()
        return row

    def _hang_each(self) -> Row:
        """Hang both nodes in turn: only one of them is fenced with a delay."""
        row = {}
        for _ in self._lab.nodes:
            active, _ = self._active_and_other()
            hung = self._crash()
            row |= {active.name: hung["outage"], f"{active.name}_decided": hung["decided"]}
            self._settle()
        return row

    def _crash(self) -> Row:
        active, survivor = self._active_and_other()
        with self._lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            time.sleep(STEADY_SECONDS)
            began = time.time()
            # With its power on: one that is off already is fenced sooner.
            (self._lab.freeze if self._scenario.is_fenced else self._lab.crash)(active.name)
            self._wait_served_by(survivor)
        row = {"outage": longest_outage(probe, began)}
        membership = logged_time(survivor, _COROSYNC_LOG, "A new membership", began)
        row["membership"] = membership - began
        row["decided"] = self._stack.start_time(survivor, "VirtualIP", began) - membership
        if not self._scenario.is_fenced:
            self._lab.boot(active.name)
        self._wait("its power", lambda: self._lab.state.power(active.name) == "on")
        self._prepare_nodes()
        self._stack.start(active)
        return row

    def _stop(self) -> Row:
        active, survivor = self._active_and_other()
        with self._lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            time.sleep(STEADY_SECONDS)
            began = time.time()
            # By the signal alone. The lab's systemctl is a Python program, which would take CPU
            # from the agents in the very moment that is measured.
            active.shell(self._stack.stop_signal).check()
            self._wait_served_by(survivor)
        self._stack.stop(active)
        self._stack.start(active)
        return {"outage": longest_outage(probe, began)}

    def _move(self) -> Row:
        active, target = self._active_and_other()
        with self._lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            time.sleep(STEADY_SECONDS)
            began = time.time()
            command = ["crm_resource", "--move", "-r", "VirtualIP", "--node", target.name]
            target.run(command).check()
            self._wait_served_by(target)
        active.run(["crm_resource", "--clear", "-r", "VirtualIP"]).check()
        return {"outage": longest_outage(probe, began)}

    def _kill(self) -> Row:
        active, _ = self._active_and_other()
        with self._lab.client.probe(PAGE, silence_ms=SILENCE_MS) as probe:
            # Not in step with the monitor.
            time.sleep(STEADY_SECONDS + (time.time_ns() % 1000) / 1000)
            began = time.time()
            active.shell("pkill -9 -x 'apache2|httpd'").check()
            time.sleep(STEADY_SECONDS)
            self._wait_served()
        active.run(["crm_resource", "--cleanup", "-r", "WebService"]).check()
        return {"outage": longest_outage(probe, began)}

    # Waiting

    def _prepare_nodes(self) -> None:
        """Make booted nodes ready. A web server that is not the cluster's runs on every node."""
        for node in self._lab.nodes:
            self._stack.prepare(node)
            if not self._has_web:
                start_web_server(node)

    def _wait(self, what: str, is_so: Callable[[], bool]) -> None:
        until = time.monotonic() + WAIT_SECONDS_MAX
        while not is_so():
            if time.monotonic() > until:
                raise RuntimeError(f"{what}: not within {WAIT_SECONDS_MAX:g} s\n{self._show()}")
            time.sleep(POLL_SECONDS)

    def _show(self) -> str:
        return self._lab.nodes[0].run(["pcs", "status", "--full"]).out

    def _settle(self) -> None:
        """Wait until both nodes are online and everything runs on one of them."""
        wanted = ("VirtualIP", "WebService") if self._has_web else ("VirtualIP",)

        def is_settled() -> bool:
            for node in self._lab.nodes:
                online, running = _status(node)
                if online != {"worker1", "worker2"}:
                    return False
                if any(len(running.get(name, ())) != 1 for name in wanted):
                    return False
            return True

        self._wait("both nodes online, all started", is_settled)
        self._lab.nodes[0].shell(f"crm_resource --wait --timeout {WAIT_SECONDS_MAX:.0f}s").check()

    def _active_and_other(self) -> tuple[Member, Member]:
        _, running = _status(self._lab.nodes[0])
        active = running["VirtualIP"][0]
        first, second = self._lab.nodes
        return (first, second) if first.name == active else (second, first)

    def _wait_served_by(self, node: Member) -> None:
        """Wait until this node gives the page. Only the client asks: a status would cost CPU."""
        self._wait(f"the page from {node.name}", lambda: self._page() == node.name)
        time.sleep(STEADY_SECONDS)

    def _wait_served(self) -> None:
        self._wait("the page", lambda: bool(self._page()))
        time.sleep(STEADY_SECONDS)

    def _page(self) -> str:
        return self._lab.client.run(["curl", "-s", "-m", "1", PAGE]).out.strip()


def start_web_server(node: Member) -> None:
    """Start Apache outside the cluster's control, unless it runs. The page is the node's name."""
    node.write_text("/var/www/html/index.html", node.name)
    program = "$(command -v apache2 || command -v httpd)"
    node.shell(f"pidof apache2 httpd || {program} -f /etc/httpd/conf/httpd.conf").check()


def _status(node: Member) -> tuple[set[str], dict[str, tuple[str, ...]]]:
    """Return who is online and which resources are Started where, as this node sees it."""
    done = node.run(["crm_mon", "-1", "--output-as=xml"])
    if not done.is_ok:
        return set(), {}
    root = ElementTree.fromstring(done.out)
    online = {
        entry.get("name", "")
        for entry in root.iterfind("./nodes/node")
        if entry.get("online") == "true" and entry.get("pending") == "false"
    }
    running = {
        entry.get("id", ""): tuple(on.get("name", "") for on in entry.iterfind("node"))
        for entry in root.iter("resource")
        if entry.get("role") == "Started" and entry.get("failed") != "true"
    }
    return online, running


def _coordinator(node: Member) -> str:
    root = ElementTree.fromstring(node.run(["crm_mon", "-1", "--output-as=xml"]).check().out)
    return next(root.iter("current_dc")).attrib["name"]


def longest_outage(probe: Probe, since: float) -> float:
    """Return the longest outage that ended after `since`, in seconds."""
    lengths = [out.duration_ms for out in probe.outages if out.ended_ms / 1000 > since]
    return max(lengths, default=0.0) / 1000


def _first_good(probe: Probe) -> float:
    """Return when the outage that was there at the start ended, in seconds since 1970."""
    return probe.outages[0].ended_ms / 1000
