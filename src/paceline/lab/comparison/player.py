"""Take the steps of a comparison in a lab, and observe each from outside the nodes."""

import contextlib
import re
import time
from collections.abc import Sequence
from dataclasses import replace
from typing import assert_never

from paceline.lab import layout
from paceline.lab.campaign.copies import find_copies
from paceline.lab.campaign.evidence import now_ms, read_all_marks, read_fencings
from paceline.lab.campaign.hands import Hands
from paceline.lab.cluster import fence_device_command
from paceline.lab.comparison.configuration import find_changes
from paceline.lab.comparison.judge import Effect, observe, role_name
from paceline.lab.comparison.procedures import (
    AGENT,
    PLACED,
    PROMOTABLE,
    RESOURCE_LINES,
    Action,
    Step,
    preference_lines,
)
from paceline.lab.comparison.products import Product
from paceline.lab.lab import Lab, LabError, Member
from paceline.lab.machines.controller import SLOW_OPTION

_SETTLE_S_MAX = 90.0
_QUIET_S = 1.0
"""No agent and no power switch has acted for so long in a settled cluster."""
_NOTICE_S = 4.0
"""A fault is noticed by then: longer than the monitors' intervals and Corosync's token."""
_SILENT = (
    Action.POWER_CUT, Action.HANG, Action.PARTITION, Action.LINK_CUT, Action.KILL_MANAGER,
    Action.KILL_COROSYNC, Action.CRASH, Action.STOP_BY_HAND, Action.START_BY_HAND,
)  # fmt: skip
_FENCE_OPTIONS = f"power_wait=0 {SLOW_OPTION}"
_FENCE_DELAY = "pcmk_delay_base=4s"
_NODE = re.compile(r'<node name="([^"]+)" id="\d+" (online=[^>]*)>')
_STATUS = "timeout 10 crm_mon -1 --output-as=xml"
_CONFIGURATION = "timeout 10 cibadmin --query --scope configuration"
_LOOK_TIMEOUT_S = 30.0


class Player:
    """One product's cluster in one lab."""

    def __init__(self, lab: Lab, product: Product) -> None:
        """Describe it; `set_up` makes the cluster."""
        self._lab = lab
        self._product = product
        self._hands = Hands(lab, lambda line: None)
        self._configuration = ""
        self._stopped_by_hand: list[str] = []
        self._fence_call_ms = 0
        self._cut_off: set[str] = set()

    def set_up(self) -> None:
        """Make the cluster and its resources. Raises LabError."""
        self._product.set_up(self._lab)
        first, *others = self._lab.spec.node_names
        for line in (
            # The delay decides a partition of two nodes in the same way for both products.
            f"{fence_device_command(first)} {_FENCE_OPTIONS} {'' if others[1:] else _FENCE_DELAY}",
            *(f"{fence_device_command(node)} {_FENCE_OPTIONS}" for node in others),
            "pcs property set dc-deadtime=8s",
            *RESOURCE_LINES,
            *preference_lines(self._lab.spec.node_names),
        ):
            self._command(line)
        self._settle()
        self._configuration = self._command(_CONFIGURATION)

    def reset(self, like: Effect | None = None) -> Effect:
        """Return to the first configuration, with the services where `like` has them.

        Otherwise a difference in one episode would spoil the next. Raises LabError if the cluster
        does not get there.
        """
        self._repair()
        self._start(self._lab.spec.node_names)
        self._settle()
        node = self._running()[0]
        words = ["cibadmin", "--replace", "--scope", "configuration", "--xml-pipe"]
        node.run(words, text=self._configuration).check()
        self._settle()
        if "<failure " in node.shell(_STATUS).out:
            self._command("crm_resource --cleanup")
            self._settle()
        movable = {f"{PROMOTABLE}-clone --promoted": role_name(PROMOTABLE), **PLACED}
        for resource, service in movable.items():
            wanted = dict(like.running).get(service) if like else None
            if wanted and self._hosts(service) != [wanted]:
                self._command(f"crm_resource --move --node {wanted} --resource {resource}")
                self._settle()
                self._command(f"crm_resource --clear --resource {resource.split()[0]}")
                self._settle()
        found = self._observe(now_ms())
        if like and found.running != like.running:
            raise LabError(f"cannot begin as the other product did: {found} is not {like}")
        return found

    def play(self, step: Step) -> Effect:
        """Take a step, and return what it did by the time that the cluster had settled."""
        begun_ms, error = now_ms(), ""
        try:
            self._act(step)
        except LabError as failure:
            error = " ".join(str(failure).split())
        if step.action in _SILENT:
            time.sleep(_NOTICE_S)
        is_settled = self._settle()
        effect = self._observe(begun_ms)
        return replace(effect, changes=self._find_changes(), error=error, is_settled=is_settled)

    # ---- actions ----

    def _act(self, step: Step) -> None:
        lab, product = self._lab, self._product
        running = [node for node in self._running() if node.name in step.nodes]
        match step.action:
            case Action.COMMAND:
                self._command(step.words)
            case Action.START:
                self._start(step.nodes)
            case Action.STOP | Action.REBOOT:
                if running:
                    product.stop(running)
                if step.action is Action.REBOOT:
                    self._hands.cut_power(step.nodes)
            case Action.POWER_CUT:
                self._hands.cut_power(step.nodes)
            case Action.HANG:
                lab.freeze(step.nodes[0])
            case Action.PARTITION | Action.LINK_CUT:
                device = layout.PUBLIC.device if step.action is Action.LINK_CUT else ""
                for other in {*lab.spec.node_names} - {*step.nodes}:
                    lab.cut(step.nodes[0], other, device=device)
                if step.action is Action.PARTITION:
                    self._cut_off.add(step.nodes[0])
            case Action.KILL_MANAGER | Action.KILL_COROSYNC:
                is_manager = step.action is Action.KILL_MANAGER
                for node in running:
                    find = product.controller if is_manager else "pgrep -x corosync"
                    node.shell(f"kill -9 $({find})").check()
            case Action.CRASH:
                self._call_agent(step.service, "die", self._hosts(step.service)[:1])
            case Action.STOP_BY_HAND:
                self._stopped_by_hand = self._hosts(step.service)
                self._call_agent(step.service, "stop", self._stopped_by_hand)
            case Action.START_BY_HAND:
                self._call_agent(step.service, "start", step.nodes or self._stopped_by_hand)
            case Action.MISBEHAVE:
                for name in self._hosts(step.service)[:1]:
                    file = lab.paths.misbehaviour(name, step.service)
                    file.parent.mkdir(exist_ok=True)
                    file.write_text(f"{step.words}\n")
            case Action.SLOW_FENCING:
                self._slow_fencing(int(step.words))
            case Action.REPAIR:
                self._repair()
            case _:
                assert_never(step.action)

    def _command(self, line: str) -> str:
        for node in self._running():
            return node.shell(line).check().out
        raise LabError("the cluster runs on no node")

    def _start(self, names: Sequence[str]) -> None:
        running = [node.name for node in self._running()]
        missing = [name for name in names if name not in running]
        for name in missing:
            if self._lab.state.power(name) == "frozen":
                self._hands.cut_power([name])
            try:
                self._lab.boot(name)
            except LabError:
                # Not checked first: a slow fence device may switch it on at any moment.
                if self._lab.state.power(name) != "on":
                    raise
        for name in missing:
            self._product.start(self._lab.node(name))

    def _call_agent(self, service: str, action: str, names: Sequence[str]) -> None:
        line = f"OCF_RESOURCE_INSTANCE={service} /usr/lib/ocf/resource.d/lab/{AGENT} {action}"
        for name in names:
            self._lab.node(name).shell(line).check()

    def _slow_fencing(self, call_s: int) -> None:
        self._fence_call_ms = 1000 * call_s
        self._lab.slow_fencing(call_s)

    def _repair(self) -> None:
        self._lab.heal()
        self._slow_fencing(0)
        self._cut_off.clear()
        self._hands.repair_agents()

    # ---- observations ----

    def _observe(self, since_ms: int) -> Effect:
        fencings = read_fencings(self._lab)
        copies = find_copies(read_all_marks(self._lab), [*fencings, *self._hands.power_losses])
        recent = [each for each in fencings if each.begun_ms >= since_ms]
        return replace(
            observe(copies, since_ms=since_ms),
            fenced=tuple(sorted(each.node for each in recent)),
            fenced_after_ms={each.node: each.begun_ms - since_ms for each in reversed(recent)},
            fence_call_ms=self._fence_call_ms,
        )

    def _find_changes(self) -> tuple[str, ...] | None:
        """Return how the configuration differs from the first one, if a node has quorum."""
        for node in self._running():
            with contextlib.suppress(LabError):
                if _has_quorum(node):
                    return find_changes(self._configuration, node.shell(_CONFIGURATION).check().out)
        return None

    def _hosts(self, service: str) -> list[str]:
        """Return where a service runs; a node on which it is promoted comes first."""
        running = self._observe(now_ms()).running
        return [node for each in (role_name(service), service) for name, node in running
                if name == each]  # fmt: skip

    def _running(self) -> list[Member]:
        """Return the nodes on which Corosync and the cluster manager run."""
        found, state = [], self._lab.state
        line = f"pgrep -x corosync && {self._product.manager}"
        for node in self._lab.nodes:
            with contextlib.suppress(LabError):
                if state.power(node.name) == "on" and node.shell(line).is_ok:
                    found.append(node)
        return found

    def _settle(self) -> bool:
        """Wait until the cluster is idle and nothing acts; return False after the timeout."""
        deadline = time.monotonic() + _SETTLE_S_MAX
        while time.monotonic() < deadline:
            is_idle = self._is_idle()
            before = self._activity()
            time.sleep(_QUIET_S)
            if is_idle and self._activity() == before:
                return True
        return False

    def _activity(self) -> int:
        actions = [mark for mark in read_all_marks(self._lab) if mark.event != "absent"]
        return len(actions) + len(read_fencings(self._lab))

    def _is_idle(self) -> bool:
        """Say whether the cluster knows which nodes run, and has no action left."""
        running = self._running()
        try:
            quorate = [node for node in running if _has_quorum(node)]
            if not quorate:
                # It cannot fence, so it keeps nodes unclean. It may still have services to stop.
                for node in running:
                    time.sleep(_NOTICE_S)
                    node.shell("timeout 10 crm_resource --wait", timeout_s=_LOOK_TIMEOUT_S)
                return not any(map(_has_quorum, running))
            status = quorate[0].shell(_STATUS, timeout_s=_LOOK_TIMEOUT_S).out
            nodes = _NODE.findall(status)
            online = {name for name, facts in nodes if facts.startswith('online="true"')}
            if online & self._cut_off and online - self._cut_off:
                return False  # Corosync has not noticed the partition yet.
            return (
                '<current_dc present="true"' in status
                and 'with_quorum="true"' in status
                and online == {node.name for node in running}
                and not any('unclean="true"' in f or 'pending="true"' in f for _, f in nodes)
                and quorate[0].shell("timeout 20 crm_resource --wait").is_ok
            )
        except LabError:
            return False  # The node was fenced meanwhile.


def _has_quorum(node: Member) -> bool:
    text = node.shell("timeout 10 corosync-quorumtool -s", timeout_s=_LOOK_TIMEOUT_S).out
    return re.search(r"^Quorate:\s+Yes", text, re.MULTILINE) is not None
