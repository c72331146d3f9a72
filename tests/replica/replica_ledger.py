"""One member's log, fed with entries by hand: for tests of what a single entry does."""

from msgspec.structs import replace
from replica_bus import result_of
from replica_plans import action

from paceline.model.operation import Operation
from paceline.model.plan import Plan
from paceline.model.status import HistoryEntry
from paceline.replica.activations import proven_by
from paceline.replica.events import MemberAddress, RingId
from paceline.replica.log.entries import (
    AttributesSet,
    Durable,
    FenceReported,
    Halted,
    Hello,
    HistoryCleared,
    HoldChange,
    HoldStep,
    Planned,
    Reported,
    Results,
    encode_entry,
)
from paceline.replica.log.happenings import Garbled, Refused
from paceline.replica.log.history_rows import entry_id_of
from paceline.replica.log.log import Log
from paceline.replica.log.tables import State
from paceline.replica.member.operations.results import report_result
from paceline.replica.member.reporting.status import read_status
from paceline.replica.member.settings import read_settings
from paceline.replica.packed_plans import pack_plan
from paceline.replica.remote.messages import CONNECTION_AGENT, Hold

IDS = {"n1": 1, "n2": 2, "n3": 3}
NOW_MS = 1_790_000_000_000


def address(name):
    return MemberAddress(IDS[name], 10)


def migration(number, task, source, target, resource="A", **more):
    """Return one half of a live migration."""
    half = action(number, task, resource, source if task == "migrate_to" else target, **more)
    return replace(half, migrate_source=source, migrate_target=target)


def connection(number, task, member, node="far", **more):
    """Return an operation on the connection to a remote node."""
    return replace(action(number, task, node, member, **more), agent=CONNECTION_AGENT)


def history_row(task, resource="A", *, call_id=1, interval_ms=0, **more):
    """Return a row of a history, under the id that its operation has."""
    entry_id = more.pop(
        "entry_id", entry_id_of(action(0, task, resource, "", interval_ms=interval_ms))
    )
    return HistoryEntry(
        entry_id=entry_id,
        resource=resource,
        agent_class=more.pop("agent_class", "ocf"),
        provider="heartbeat",
        agent_type="Dummy",
        task=task,
        call_id=call_id,
        interval_ms=interval_ms,
        **more,
    )


class Ledger:
    """The log of n1 in a cluster of three; it begins in an opened view of `names`."""

    def __init__(self, *names):
        self.state = State(b"<cib/>")
        self.log = Log(self.state, 1)
        self.now_ms = NOW_MS
        self.lives = dict.fromkeys(IDS, ("first", 1))
        self.happened = ()
        self._numbers = 0
        self.view(*(names or IDS))

    def number(self):
        self._numbers += 1
        return self._numbers

    def hello(self, name, names, ring=None, **more):
        core, ring = self.state.core.value, ring or names
        boot_id, incarnation = self.lives[name]
        fields = {
            "node": name,
            "node_id": IDS[name],
            "boot_id": boot_id,
            "incarnation": incarnation,
            "number": self.number(),
            "version": "0.1.0",
            "members": tuple(map(address, names)),
            "ring_id": RingId(1, 8),
            "ring_nodes": tuple(IDS[each] for each in ring),
            "is_quorate": len(ring) > 1,
            "quorum_votes": 2,
            "votes": tuple((node_id, 1) for node_id in IDS.values()),
            "nodes": tuple((node_id, each) for each, node_id in IDS.items()),
            "lineage": core.lineage,
            "promised": core.promised,
            "voters": core.voters,
            "position": core.position,
            "digest": self.state.digest(),
            "time_ms": self.now_ms,
        }
        return Hello(**(fields | more))

    def view(self, *names, ring=None, is_opened=True, **said):
        """Form a view of these daemons; `said` changes the Hellos of members, by name."""
        self.log.group_changed(tuple(map(address, names)))
        for name in names:
            self.deliver(self.hello(name, names, ring, **said.get(name, {})), name)
        happened = self.happened
        if is_opened and self.log.view.is_quorate:
            core = self.state.core.value
            for name in names:
                self.send(Durable, name, lineage=core.lineage, promised=core.promised)
        self.happened = happened

    def deliver(self, entry, sender="n1"):
        """Return the code with which the entry is refused, or an empty text."""
        self.happened = self.log.deliver(address(sender), encode_entry(entry))
        assert not self.told(Garbled)
        return next((each.code for each in self.told(Refused)), "")

    def send(self, kind, sender="n1", **fields):
        """Deliver an entry in the current view; fields that do not matter are filled in."""
        boot_id, incarnation = self.lives.get(fields.get("node") or fields.get("target"), ("", 0))
        usual = {
            "view": self.log.view.id,
            "request_id": f"request-{self.number()}",
            "time_ms": self.now_ms,
            "boot_id": boot_id,
            "incarnation": incarnation,
            "number": self.number(),
            "user": "root",
            "client": "pcs",
            "origin": sender,
        }
        usual = {name: value for name, value in usual.items() if name in kind.__struct_fields__}
        return self.deliver(kind(**(usual | fields)), sender)

    def plan(self, *actions, head=None, **fields):
        """Deliver a plan that was computed from the state as it is, after halting the last."""
        run, coordinator = self.log.plans.run, self.log.view.coordinator
        if run is not None and not run.is_complete:
            self.send(Halted, coordinator, plan=run.number)
        plan = pack_plan(Plan(actions=actions, **(head or {})))
        assert not self.send(
            Planned, coordinator, plan=plan, **{"based_position": self.position, **fields}
        )

    def flight(self, task, node=None):
        return next(
            each
            for each in self.state.flights.values()
            if each.action.task == task and node in (None, each.action.node)
        )

    def report(self, sender, **fields):
        return self.send(Results, sender, node=sender, results=(Reported(**fields),))

    def finish(self, task, node=None, rc=0, **fields):
        """Deliver the result of the operation in flight, as its member would report it."""
        flight = self.flight(task, node)
        operation = Operation(
            operation_id="op", action=flight.action, call_id=self.number(), node=flight.action.node
        )
        result = result_of(operation, rc, 0)
        reported = report_result(
            flight, result, is_settling=True, is_start_failure_fatal=True, recurring=()
        )
        proof = proven_by(
            flight.action, result.entry.outcome, result.entry.rc, None, is_first=False
        )
        reported = replace(reported, proofs=(proof,) if proof else (), **fields)
        assert not self.send(Results, flight.executor, node=flight.executor, results=(reported,))

    def run(self, task, resource, node, rc=0, **more):
        """Plan one operation and deliver its result."""
        self.plan(action(1, task, resource, node, **more))
        self.finish(task, node, rc)

    def fenced(self, target, task="reboot", **fields):
        """Deliver the end of the fencing in flight."""
        flight = self.flight(task, target)
        fields = {"is_done": True, **fields}
        return self.send(FenceReported, flight.executor, ref=flight.ref, target=target, **fields)

    def set(self, node, **values):
        self.send(AttributesSet, node=node, values=tuple(values.items()))

    def clear(self, **fields):
        usual = {"resources": (), "nodes": (), "only_failed": True, "task": "", "interval_ms": None}
        self.send(HistoryCleared, **(usual | fields))

    def take(self, member="n2", *, boot_id="far-1", deeds=()):
        """Let a member connect to the remote node `far`; return its hold."""
        self.plan(connection(1, "start", member))
        hold = Hold(epoch=1, position=self.position, member=member, node="far")
        change = HoldChange(hold=hold, step=HoldStep.TAKEN, boot_id=boot_id, deeds=deeds)
        self.finish("start", member, change=change)
        return hold

    def step(self, hold, step):
        self.report(hold.member, node=hold.member, change=HoldChange(hold=hold, step=step))

    # Looking

    @property
    def position(self):
        return self.state.core.value.position

    @property
    def wants_plan(self):
        """Whether the last entry calls for a new plan."""
        return self.log.plans.wanted_at == self.position

    def told(self, kind):
        return [each for each in self.happened if isinstance(each, kind)]

    def flying(self):
        return sorted(
            f"{each.action.task} {each.action.node}" for each in self.state.flights.values()
        )

    def rows(self, node):
        return [each.entry_id for each in self.state.history_of(node).values()]

    def attributes(self, node):
        return dict(self.state.attributes.get(node) or ())

    def records(self):
        return sorted(
            f"{each.resource} {each.node} {each.role}"
            for records in self.state.activations.values()
            for each in records
        )

    def presence(self, node):
        return self.state.nodes.get(node).presence

    def reach(self):
        return self.state.remotes.get("far").reach

    def answer(self, request_id):
        return self.state.answers.get(request_id).answer

    def status(self, node, **settings):
        """Return a node as the scheduler sees it under these cluster properties."""
        status = read_status(
            self.state,
            self.log.view,
            replace(read_settings(b""), **settings),
            local_node="n1",
            is_quorate=True,
            awaited=(),
            behind=(),
            now_ms=0,
        )
        return next((each for each in status.nodes if each.name == node), None)
