"""A cluster of three real nodes whose services are watched from outside, for several tests in turn.

What runs is read from the log of `ocf:lab:Service` and the power switch, never from the cluster.
"""

import time
from collections.abc import Callable

from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.campaign.copies import Copy, find_copies, overlaps
from paceline.lab.campaign.evidence import Mark, read_all_marks, read_fencings
from paceline.lab.cluster import set_up
from paceline.lab.lab import LabError

SERVICE = "ocf:lab:Service"
WAIT_SECONDS = 60
EMPTY_CIB = "/root/empty.xml"
NEW_CIB = "/root/new.xml"
DAEMON_PID = "pgrep -o -f bin/paceline-daemon"


class WatchedCluster:
    """Commands are typed on worker1, which no test takes down unless it stops all nodes."""

    def __init__(self, lab: CheckedLab) -> None:
        self.lab = lab
        self._since_ms = 0
        set_up(lab, lambda line: None)
        self.run(f"pcs stonith create power fence_lab && pcs cluster cib {EMPTY_CIB}")

    # ---- before and after a test ----

    def begin(self) -> None:
        """Forget what happened in earlier tests."""
        self._since_ms = time.time_ns() // 1_000_000

    def empty(self) -> None:
        """Delete all services. A copy that the cluster has forgotten runs on and fails the test."""
        self.run(f"pcs cluster cib-push {EMPTY_CIB} --config")
        self.settle()
        assert not self._lasting(), self.story("still running after all resources were deleted")

    # ---- what an administrator does ----

    def run(self, script: str, node: str = "worker1") -> str:
        """Run shell lines that must all succeed, and return their output."""
        done = self.lab.node(node).shell(f"set -e\n{script}", timeout_s=2 * WAIT_SECONDS)
        assert done.is_ok, self.story(f"{script}\n{done.out}{done.err}")
        return done.out

    def change(self, script: str) -> None:
        """Run shell lines, and wait until the cluster has done all that it is going to do."""
        self.run(script)
        self.settle()

    def push(self, script: str) -> None:
        """Make the changes of several commands in one step."""
        self.run(f"""
            pcs cluster cib >{NEW_CIB}
            (
                pcs() {{ command pcs -f {NEW_CIB} "$@"; }}
                export CIB_file={NEW_CIB}
                {script}
            )
            pcs cluster cib-push {NEW_CIB} --config
        """)

    def settle(self) -> None:
        self.run(f"crm_resource --wait --timeout {WAIT_SECONDS}s")

    def create(self, resource: str, node: str, options: str = "") -> None:
        """Create a service that prefers a node, and wait until it runs there."""
        self.push(
            f"pcs resource create {resource} {SERVICE} {options}\n"
            f"pcs constraint location add prefer-{resource} {resource} {node} 50"
        )
        self.settle()
        assert self.nodes_of(resource) == [node], self.story(f"{resource} is not on {node}")

    def wait_online(self) -> None:
        online = f"Online: [ {' '.join(self.lab.spec.node_names)} ]"
        self.wait(lambda: online in self.run("pcs status --classic || true"), "all nodes online")
        self.settle()

    # ---- faults ----

    def misbehave(self, node: str, resource: str, how: str) -> None:
        path = self.lab.paths.misbehaviour(node, resource)
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"{how}\n")

    def behave(self, node: str, resource: str) -> None:
        self.lab.paths.misbehaviour(node, resource).unlink()

    def kill_daemon(self, node: str) -> None:
        """Kill a node's daemon, and keep it down until `start_daemon`."""
        self.run(f"kill -9 $({DAEMON_PID}); systemctl stop paceline", node)

    def start_daemon(self, node: str) -> None:
        self.run("systemctl start paceline", node)
        self.wait(lambda: self.lab.node(node).shell("crm_resource --wait").is_ok, "the daemon")
        self.wait_online()

    # ---- what really happened since the test began ----

    def marks(self) -> list[Mark]:
        return [mark for mark in read_all_marks(self.lab) if mark.at_ms >= self._since_ms]

    def times(self, resource: str, event: str) -> list[int]:
        return [m.at_ms for m in self.marks() if (m.resource, m.event) == (resource, event)]

    def copies(self) -> list[Copy]:
        return find_copies(self.marks(), read_fencings(self.lab))

    def _lasting(self) -> list[Copy]:
        return [copy for copy in self.copies() if copy.ended_ms is None]

    def nodes_of(self, resource: str) -> list[str]:
        return sorted(c.node for c in self._lasting() if c.resource == resource)

    def services(self) -> list[str]:
        return sorted(str(copy) for copy in self._lasting())

    def fenced(self) -> list[str]:
        return [loss.node for loss in read_fencings(self.lab) if loss.begun_ms >= self._since_ms]

    def check_never_twice(self) -> None:
        """Fail if anything ever had a second copy."""
        twice = [
            f"{copy} beside {', '.join(map(str, others))}"
            for copy, others in overlaps(self.copies())
        ]
        assert not twice, self.story(f"ran twice: {twice}")

    def check_interlock_was_not_needed(self) -> None:
        """Fail if the scheduler planned a second copy, and only the interlock prevented it."""
        found = self.run("grep interlock-refused /var/log/paceline/paceline.log || true")
        assert not found, self.story(found)

    def wait(self, is_so: Callable[[], object], what: str) -> None:
        wait_until(is_so, lambda: self.story(what))

    def story(self, problem: str) -> str:
        """Return a failure's message: the problem, the agents' log, and the cluster's view."""
        lines = [
            f"{(mark.at_ms - self._since_ms) / 1000:6.2f} {mark.node} {mark.service} {mark.event}"
            for mark in self.marks()
            if mark.event != "absent"
        ]
        try:
            view = self.lab.nodes[0].shell("pcs status; tail -n 30 /var/log/paceline/paceline.log")
        except LabError as error:
            return "\n".join([problem, *lines, str(error)])
        return "\n".join([problem, *lines, view.out, view.err])
