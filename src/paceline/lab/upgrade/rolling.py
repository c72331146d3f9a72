"""The run of a rolling upgrade: a step, all well again, and all nodes know the same.

old cluster --step--> mixed or all new --well, agreed--> next step
                                       --bound passed, or not agreed--> broken off
"""

import contextlib
import time
from collections.abc import Callable, Sequence

from paceline.lab import cluster, layout
from paceline.lab.campaign import judge
from paceline.lab.campaign.evidence import look_at, read_all_marks, read_fencings
from paceline.lab.campaign.hands import Hands
from paceline.lab.campaign.rounds import STATUS_PAGE
from paceline.lab.lab import Lab, LabError
from paceline.lab.outages import Outage
from paceline.lab.upgrade.history import Release
from paceline.lab.upgrade.installation import install
from paceline.lab.upgrade.story import LAST_ANSWER_MS_MAX, Act, Result, Step, say, wrong_records
from paceline.model.activation import ActiveRole

WELL_SECONDS_MAX = 180.0
"""From a step until all is well: a lost node is fenced and boots, agents take their time."""
_POLL_SECONDS = 0.5
_PROBE_MS = 10
_CUT_SECONDS = 10.0
_ONCE = "Once"
_SERVICES = (
    "pcs stonith create power fence_lab",
    "pcs resource defaults update resource-stickiness=100",
    "pcs resource create VirtualIP ocf:heartbeat:IPaddr2 ip={address} cidr_netmask=24"
    " op monitor interval=5s --group Web",
    "pcs resource create WebService ocf:heartbeat:apache configfile=/etc/httpd/conf/httpd.conf"
    " statusurl=http://localhost/server-status op monitor interval=10s --group Web",
    f"pcs resource create {_ONCE} ocf:lab:Witness",
    "pcs resource create Everywhere ocf:lab:Witness clone",
    "pcs resource create Store ocf:lab:Stateful promotable",
    "crm_ticket --ticket T --grant --force",
)


class BrokenOffError(Exception):
    """The cluster did not do what it should; the text says what."""


class RollingUpgrade:
    """A cluster of an older release on its way to this one."""

    def __init__(self, lab: Lab, old: Release, tell: Callable[[str], None]) -> None:
        """Describe it; `tell` gets a line for each step."""
        self._lab = lab
        self._old = old
        self._tell = tell
        self._hands = Hands(lab, tell)
        self._changes = 0
        self._acknowledged: list[str] = []
        """What the configuration has to hold."""
        self._older = set(lab.spec.node_names)
        self.results: list[Result] = []
        self.outages: tuple[Outage, ...] = ()
        self.broken_off = ""
        """Why the run ended before its last step; nothing where it did not."""

    def prepare(self) -> None:
        """Make a cluster of the older release, with services of each kind. Raises LabError."""
        lab = self._lab
        for node in lab.nodes:
            install(lab, node, self._old)
            node.write_text("/etc/httpd/conf.d/status.conf", STATUS_PAGE)
            node.write_text("/var/www/html/index.html", f"{node.name}\n")
        cluster.set_up(lab, lambda line: None)
        for line in _SERVICES:
            lab.nodes[0].shell(line.format(address=layout.virtual_address())).check()

    def run(self, steps: Sequence[Step]) -> None:
        """Take all steps under the client's eyes, or up to the one after which all is not well."""
        page = f"http://{layout.virtual_address()}/"
        try:
            self._wait_well()
            with self._lab.client.probe(
                page, interval_ms=_PROBE_MS, silence_ms=LAST_ANSWER_MS_MAX
            ) as probe:
                try:
                    for step in steps:
                        self._take(step)
                finally:
                    self.outages = probe.stop()
        except (BrokenOffError, LabError) as error:
            self.broken_off = str(error)

    def ran_twice(self) -> list[str]:
        """Return a sentence for each time that what may run once ran twice."""
        marks = [mark for mark in read_all_marks(self._lab) if mark.resource == _ONCE]
        losses = self._hands.power_losses + read_fencings(self._lab)
        return [found.what for found in judge.ran_twice(marks, losses, (), is_fencing_on=True)]

    def _take(self, step: Step) -> None:
        owner, begun_ms = self._owner(), _now_ms()
        others = [name for name in self._lab.spec.node_names if name != owner]
        match step.act:
            case Act.UPGRADE if step.is_in_place:
                node = step.node
                self._replace_in_place(node)
            case Act.UPGRADE | Act.DOWNGRADE:
                node = step.node
                self._replace(node, None if step.act is Act.UPGRADE else self._old)
            case Act.FINISH:
                node = step.node
                self._lab.node(node).run(["paceline", "upgrade", "finish"]).check()
            case Act.RESTART:
                node = owner
                self._lab.nodes[0].run(["pcs", "cluster", "stop", "--all"]).check()
                self._lab.nodes[0].run(["pcs", "cluster", "start", "--all", "--wait=60"]).check()
                # A grant does not outlive a stop of the whole cluster.
                self._lab.nodes[0].run(["crm_ticket", "-t", "T", "--grant", "--force"]).check()
            case Act.CRASH:  # whoever fences it switches it on again
                node = owner
                self._hands.cut_power([node])
            case Act.CUT:
                node = others[-1]
                self._lab.cut(node)
                time.sleep(_CUT_SECONDS)
                self._lab.heal(node)
        self._wait_well()
        result = Result(
            step=step,
            node=node,
            begun_ms=begun_ms,
            ended_ms=_now_ms(),
            moved=node == owner and step.act is not Act.FINISH and not step.is_in_place,
        )
        self.results.append(result)
        self._tell(f"{len(self.results)}. {say(result)}")
        self._check_releases()
        self._check_kept()
        self._check_agreed()

    def _replace(self, name: str, release: Release | None) -> None:
        """Do what `docs/releases.md` says for one node; the commands are typed on another one."""
        asked = next(node for node in self._lab.nodes if node.name != name)
        if release is not None:
            self._lab.node(name).run(["paceline", "upgrade", "undo"]).check()
        asked.run(["pcs", "cluster", "stop", name]).check()
        install(self._lab, self._lab.node(name), release)
        (self._older.discard if release is None else self._older.add)(name)
        asked.run(["pcs", "cluster", "start", name, "--wait=60"]).check()

    def _replace_in_place(self, name: str) -> None:
        """Restart only the daemon, as this release; no service may be stopped or started."""
        node, since_ms = self._lab.node(name), _now_ms()
        install(self._lab, node, None)
        node.shell("kill -9 $(pgrep -o -f bin/paceline-daemon)").check()
        self._older.discard(name)
        self._wait_well()
        for mark in read_all_marks(self._lab):
            if mark.at_ms > since_ms and mark.event != "absent":
                raise BrokenOffError(
                    f"restarting a daemon disturbed {mark.resource}: {mark.event} on {mark.node}"
                )

    def _wait_well(self) -> None:
        """Wait until every node sees all others, and nothing is left to do."""
        deadline = time.monotonic() + WELL_SECONDS_MAX
        while missing := self._why_not_well():
            if time.monotonic() > deadline:
                raise BrokenOffError(f"not well after {WELL_SECONDS_MAX:g} s: {missing}")
            time.sleep(_POLL_SECONDS)

    def _why_not_well(self) -> str:
        online = f"Online: [ {' '.join(self._lab.spec.node_names)} ]"
        try:
            for node in self._lab.nodes:
                told = node.run(["pcs", "status", "--classic"])
                if online not in told.out:
                    return f"{node.name} does not see all nodes online"
                waited = node.run(["pcs", "status", "wait", "30"])
                if not waited.is_ok:
                    return f"{node.name}: {waited.err.strip()}"
            if not self._owner():
                return "nobody has the page's address"
            return "" if self._older else "; ".join(self._wrong_records())
        except LabError as error:
            return str(error)

    def _wrong_records(self) -> list[str]:
        """Once all nodes have this release, whatever runs has its record, and nothing else has."""
        look = look_at(self._lab, self._lab.spec.node_names[0])
        if look.error:
            return [look.error]
        found = []
        for node in look.status.nodes:
            recorded = {
                str(record.resource): record.role is ActiveRole.PROMOTED
                for record in node.activations
                if record.agent.agent_class != "stonith"
            }
            found += wrong_records(node.name, recorded, self._running(node.name))
        return found

    def _running(self, name: str) -> dict[str, bool]:
        """Return what really runs on a node, and whether it is promoted."""
        node = self._lab.node(name)
        running = dict.fromkeys(node.run(["ls", "/run/witness"]).out.split(), False)
        if role := node.run(["cat", "/run/stateful/Store"]).out.strip():
            running["Store"] = role == "promoted"
        if name == self._owner():
            running |= {"VirtualIP": False, "WebService": False}
        return running

    def _owner(self) -> str:
        """Return the node that has the page, "" where none has."""
        address = f" {layout.virtual_address()}/"
        for node in self._lab.nodes:
            with contextlib.suppress(LabError):
                if address in node.run(["ip", "-4", "-brief", "address"]).out:
                    return node.name
        return ""

    def _check_agreed(self) -> None:
        """Let each node change something by its own release; then all must know all of it."""
        nodes = self._lab.nodes
        self._acknowledged = []
        for node in nodes:
            self._changes += 1
            self._acknowledged.append(f'name="change" value="{self._changes}"')
            node.run(["pcs", "node", "attribute", node.name, f"change={self._changes}"]).check()
            node.run(["attrd_updater", "-n", "pingd", "-U", str(self._changes)]).check()
        told = {node.run(["cibadmin", "-Q", "-o", "configuration"]).check().out for node in nodes}
        if len(told) != 1:
            raise BrokenOffError("the nodes show different configurations")
        self._check_kept()
        for node in nodes:
            values = node.run(["attrd_updater", "-n", "pingd", "-Q", "-A"]).check().out
            if f'value="{self._changes}"' not in values:
                raise BrokenOffError(f"{node.name} does not know the newest transient attribute")

    def _check_kept(self) -> None:
        """Look for what was acknowledged: the newest changes, and the ticket."""
        for node in self._lab.nodes:
            configuration = node.run(["cibadmin", "-Q", "-o", "configuration"]).check().out
            if not all(change in configuration for change in self._acknowledged):
                raise BrokenOffError(f"{node.name} lacks a change that was acknowledged")
            granted = node.run(["crm_ticket", "--ticket", "T", "--get-attr", "granted"]).check().out
            if granted.strip() != "true":
                raise BrokenOffError(f"{node.name} does not know that the ticket is granted")

    def _check_releases(self) -> None:
        """Look at the processes: a node that runs another release than it should proves nothing."""
        daemon = str(layout.NODE_RELEASE / "bin" / "paceline-daemon")
        older = {node.name for node in self._lab.nodes if node.run(["pgrep", "-f", daemon]).is_ok}
        if older != self._older:
            raise BrokenOffError(f"the older release runs on: {', '.join(sorted(older)) or 'none'}")


def _now_ms() -> float:
    return time.time_ns() / 1e6
