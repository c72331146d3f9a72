"""The run of a rolling upgrade: a step, all well again, and all nodes know the same.

old cluster --step--> mixed or all new --well, agreed--> next step
                                       --bound passed, or not agreed--> broken off
"""

import contextlib
import json
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from paceline.lab import cluster, layout
from paceline.lab.campaign import judge
from paceline.lab.campaign.evidence import look_at, read_all_marks, read_fencings
from paceline.lab.campaign.hands import Hands
from paceline.lab.campaign.rounds import STATUS_PAGE
from paceline.lab.lab import Lab, LabError
from paceline.lab.members import Member
from paceline.lab.outages import Outage
from paceline.lab.upgrade import story
from paceline.lab.upgrade.configuration import (
    CHANGED_ATTRIBUTE,
    GRANT_TICKET,
    MEMBERS,
    REMOTE,
    SECRET,
    SECRET_RESOURCE,
    Configuration,
    differences,
)
from paceline.lab.upgrade.installation import install
from paceline.lab.upgrade.story import LAST_ANSWER_MS_MAX, Act, Result, Step, say, wrong_records
from paceline.model.activation import ActiveRole

WELL_SECONDS_MAX = 180.0
"""From a step until all is well: a lost node is fenced and boots, agents take their time."""
_POLL_SECONDS = 0.5
_PROBE_MS = 10
_CUT_SECONDS = 10.0
_WAIT_FOR_REFUSAL = """timeout 60 sh -c "
until grep -q 'daemon-leaves.*mixes only with' /var/log/paceline/paceline.log; do sleep 0.5; done"
"""
_READ_CONFIGURATION = ("cibadmin", "-Q", "-o", "configuration")


class BrokenOffError(Exception):
    """The cluster did not do what it should; the text says what."""


class RollingUpgrade:
    """A cluster of an older release on its way to this one."""

    def __init__(
        self,
        lab: Lab,
        configuration: Configuration,
        *,
        old: Path,
        new: Path,
        tell: Callable[[str], None],
    ) -> None:
        """Describe it; `old` and `new` are the packages, and `tell` gets a line for each step."""
        self._lab = lab
        self._members = tuple(map(lab.node, MEMBERS))
        self._configuration = configuration
        self._old, self._new = old, new
        self._tell = tell
        self._hands = Hands(lab, tell)
        self._changes = 0
        self._acknowledged: list[str] = []
        """What the configuration has to hold."""
        self._first_configuration = ""
        self._older: set[str] = set()
        self._versions: dict[str, str] = {}
        """What each node's package says that it is."""
        self.results: list[Result] = []
        self.outages: tuple[Outage, ...] = ()
        self.broken_off = ""
        """Why the run ended before its last step; nothing where it did not."""

    def prepare(self) -> None:
        """Make and configure a cluster of the older release. Raises LabError."""
        lab = self._lab
        for node in lab.nodes:
            self._install(node.name, self._old)
            node.write_text("/etc/httpd/conf.d/status.conf", STATUS_PAGE)
            node.write_text("/var/www/html/index.html", f"{node.name}\n")
            for path, text in self._configuration.programs().items():
                node.write_text(path, text, mode="0755")
        cluster.set_up(lab, lambda line: None, cluster.Shape(names={n: n for n in MEMBERS}))
        for line in self._configuration.commands(cluster.PASSWORD):
            done = lab.nodes[0].shell(f"set -e; {line}")
            if not done.is_ok:
                raise LabError(f"the older release refused '{line}':\n{done.out}{done.err}")

    def run(self, steps: Sequence[Step]) -> None:
        """Take all steps under the client's eyes, or up to the one after which all is not well."""
        page = f"http://{layout.virtual_address()}/"
        try:
            self._wait_well()
            self._first_configuration = self._members[0].run(_READ_CONFIGURATION).check().out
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

    def disturbances(self) -> list[str]:
        """Return a sentence for each needless stop or fencing, and for whatever ran twice."""
        marks, fencings = read_all_marks(self._lab), read_fencings(self._lab)
        singles = [mark for mark in marks if mark.resource in self._configuration.singles]
        losses = self._hands.power_losses + fencings
        twice = judge.ran_twice(singles, losses, (), is_fencing_on=True)
        return [*story.disturbances(marks, fencings, self.results), *(each.what for each in twice)]

    def _take(self, step: Step) -> None:
        owner, begun_ms = self._owner(), _now_ms()
        others = [name for name in MEMBERS if name != owner]
        match step.act:
            case Act.UPGRADE if step.is_in_place:
                node = step.node
                self._replace_in_place(node)
            case Act.UPGRADE | Act.DOWNGRADE:
                node = step.node
                self._replace(node, self._new if step.act is Act.UPGRADE else self._old)
            case Act.FINISH:
                node = step.node
                self._lab.node(node).run(["paceline", "upgrade", "finish"]).check()
            case Act.RESTART:
                node = owner
                self._members[0].run(["pcs", "cluster", "stop", "--all"]).check()
                self._start_all()
            case Act.STOP_AND_UPGRADE:
                node = owner
                self._upgrade_alone(others[-1])
                self._stop_and_upgrade(self._lab.node(owner))
            case Act.CRASH:  # whoever fences it switches it on again
                node = owner
                self._hands.cut_power([node])
            case Act.CUT:
                node = others[-1]
                self._lab.cut(node)
                time.sleep(_CUT_SECONDS)
                self._lab.heal(node)
        try:
            self._wait_well()
        finally:  # What a failed step disturbed is not blamed on the step before.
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

    def _start_all(self) -> None:
        first = self._members[0]
        first.run(["pcs", "cluster", "start", "--all", "--wait=60"]).check()
        first.run(["pcs", "status", "wait", "60"]).check()
        first.shell(GRANT_TICKET).check()  # A grant does not outlive a stop of the whole cluster.

    def _upgrade_alone(self, name: str) -> None:
        """Upgrade one node as if the releases could mix. Its daemon must refuse, and exit."""
        node = self._lab.node(name)
        node.run(["pcs", "cluster", "stop"]).check()
        self._install(name, self._new)
        node.run(["pcs", "cluster", "start"]).check()
        node.shell(_WAIT_FOR_REFUSAL).check()

    def _stop_and_upgrade(self, asked: Member) -> None:
        """Upgrade all nodes as in `docs/guide/upgrading.md`."""
        has_remote = self._configuration.has_remote_node
        if has_remote:
            asked.run(["pcs", "resource", "disable", REMOTE, "--wait=60"]).check()
            self._replace_remote(self._new)
        asked.run(["pcs", "cluster", "stop", "--all"]).check()
        for name in sorted(self._older):
            self._install(name, self._new)
        self._start_all()
        if has_remote:
            asked.run(["pcs", "resource", "enable", REMOTE, "--wait=60"]).check()

    def _replace_remote(self, package: Path) -> None:
        node = self._lab.node(REMOTE)
        node.run(["systemctl", "stop", "paceline-remote"]).check()
        self._install(REMOTE, package)
        node.run(["systemctl", "start", "paceline-remote"]).check()

    def _replace(self, name: str, package: Path) -> None:
        """Upgrade one node as in `docs/guide/upgrading.md`; type the commands on another one."""
        node, asked = self._lab.node(name), next(one for one in self._members if one.name != name)
        if name == REMOTE:
            asked.run(["pcs", "resource", "disable", name, "--wait=60"]).check()
            self._replace_remote(package)
            asked.run(["pcs", "resource", "enable", name, "--wait=60"]).check()
            return
        if package == self._old:
            node.run(["paceline", "upgrade", "undo"]).check()
        asked.run(["pcs", "cluster", "stop", name]).check()
        self._install(name, package)
        asked.run(["pcs", "cluster", "start", name, "--wait=60"]).check()
        asked.run(["pcs", "status", "wait", "60"]).check()

    def _replace_in_place(self, name: str) -> None:
        """Restart only the daemon, as this release, while the node's services run on."""
        self._install(name, self._new)
        self._lab.node(name).shell("kill -9 $(pgrep -o -f bin/paceline-daemon)").check()

    def _install(self, name: str, package: Path) -> None:
        self._versions[name] = install(self._lab, self._lab.node(name), package)
        (self._older.add if package == self._old else self._older.discard)(name)

    def _wait_well(self) -> None:
        """Wait until every node sees all others, and nothing is left to do."""
        deadline = time.monotonic() + WELL_SECONDS_MAX
        while missing := self._why_not_well():
            if time.monotonic() > deadline:
                raise BrokenOffError(f"not healthy after {WELL_SECONDS_MAX:g} s: {missing}")
            time.sleep(_POLL_SECONDS)

    def _why_not_well(self) -> str:
        online = f"Online: [ {' '.join(MEMBERS)} ]"
        try:
            for node in self._members:
                told = node.run(["pcs", "status", "--classic"])
                if online not in told.out:
                    return f"{node.name} does not see all nodes online"
                waited = node.run(["pcs", "status", "wait", "30"])
                if not waited.is_ok:
                    return f"{node.name}: {waited.err.strip()}"
            if not self._owner():
                return "no node has the virtual IP"
            running = {name: self._running(name) for name in self._configuration.nodes}
            wrong = self._configuration.wrong_services(running)
            return "; ".join(wrong or ([] if self._older else self._wrong_records(running)))
        except LabError as error:
            return str(error)

    def _wrong_records(self, running: dict[str, dict[str, bool]]) -> list[str]:
        """Once all nodes have this release, whatever runs has its record, and nothing else has."""
        look = look_at(self._lab, self._lab.spec.node_names[0])
        if look.error:
            return [look.error]
        found, owner = [], self._owner()
        for node in look.status.nodes:
            recorded = {
                str(record.resource): record.role is ActiveRole.PROMOTED
                for record in node.activations
                if record.agent.agent_class != "stonith" and record.resource != REMOTE
            }
            page = {"VirtualIP": False, "WebService": False} if node.name == owner else {}
            found += wrong_records(node.name, recorded, running[node.name] | page)
        return found

    def _running(self, name: str) -> dict[str, bool]:
        """Return the lab's services that really run on a node, and whether they are promoted."""
        running = {}
        for line in self._lab.node(name).run(["grep", "-r", "", "/run/service"]).out.splitlines():
            key, _, role = line.removeprefix("/run/service/Service:").rpartition(":")
            # Without its secret, that service would get its resource's name as its key.
            names = {SECRET: SECRET_RESOURCE, SECRET_RESOURCE: f"{key} without its secret"}
            running[names.get(key, key)] = role == "promoted"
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
        nodes = self._members
        self._acknowledged = []
        for node in nodes:
            self._changes += 1
            self._acknowledged.append(f'name="{CHANGED_ATTRIBUTE}" value="{self._changes}"')
            change = f"{CHANGED_ATTRIBUTE}={self._changes}"
            node.run(["pcs", "node", "attribute", node.name, change]).check()
            node.run(["attrd_updater", "-n", "pingd", "-U", str(self._changes)]).check()
        told = {node.run(_READ_CONFIGURATION).check().out for node in nodes}
        if len(told) != 1:
            raise BrokenOffError("the nodes show different configurations")
        self._check_kept()
        for node in nodes:
            values = node.run(["attrd_updater", "-n", "pingd", "-Q", "-A"]).check().out
            if f'value="{self._changes}"' not in values:
                raise BrokenOffError(f"{node.name} does not have the latest transient attribute")

    def _check_kept(self) -> None:
        """Look for what was acknowledged: the whole configuration, and the ticket."""
        for node in self._members:
            configuration = node.run(_READ_CONFIGURATION).check().out
            if changed := differences(self._first_configuration, configuration):
                raise BrokenOffError(f"{node.name}'s configuration {'; '.join(changed)}")
            if not all(change in configuration for change in self._acknowledged):
                raise BrokenOffError(f"{node.name} lacks a change that was acknowledged")
            granted = node.run(["crm_ticket", "--ticket", "T", "--get-attr", "granted"]).check().out
            if granted.strip() != "true":
                raise BrokenOffError(f"{node.name} does not show the ticket as granted")

    def _check_releases(self) -> None:
        """Ask the daemons: a node that runs another release than it should proves nothing."""
        for node in self._members:
            if node.name in self._older:
                continue
            status = json.loads(node.run(["paceline", "upgrade", "status", "--json"]).check().out)
            for name in MEMBERS:
                one = status["versions"][name]
                commit = f"+g{one['commit']}{'.dirty' * one['dirty']}" if one["commit"] else ""
                if (running := one["version"] + commit) != self._versions[name]:
                    raise BrokenOffError(
                        f"{name} has {self._versions[name]} installed, but runs {running}"
                    )


def _now_ms() -> float:
    return time.time_ns() / 1e6
