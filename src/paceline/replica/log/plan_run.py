"""A delivered plan under way: what is in flight, done, held; a pure function of the log (DESIGN 4).

waiting --last result it waits for--> in flight --expected result--> done
                                      in flight --failed, not begun--> failed (its followers stay)
waiting --> held, where something moved on that resource and node since the plan was computed

After a Halt, or in another view, nothing new is begun; what is in flight stays so until its one
result. Only what tells of work that is done or in flight goes on (`_find_closing`): a service that
was promoted counts on its partners being told. What the end of the view cuts off is left to the
next plan (`unnotified`).
"""

from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from heapq import heapify, heappop, heappush
from itertools import chain

from msgspec import Struct

from paceline.model.identifiers import ActionId, NodeName
from paceline.model.plan import FENCES_REMOTE, ActionKind, Plan, PlannedAction
from paceline.replica.log.entries import Flight
from paceline.replica.log.tables import Cell, State, Table
from paceline.replica.log.unnotified import Unnotified
from paceline.replica.remote.messages import CONNECTION_AGENT
from paceline.replica.steps import STEP_ITEMS, Steps, in_portions

BATCH_LIMIT_MAX = 1000
"""How many actions may be in flight where the plan sets no limit."""
UNLIMITED = -(2**63)
"""The rank of what the limit is not for: fencing, and what needs no agent."""
START_LIKE = ("start", "promote", "migrate_to", "migrate_from")
"""Tasks that can make a resource active somewhere: released with an empty inbox only."""
SHUTDOWN_TASK = "do_shutdown"
POST_NOTIFY = "post-"
"""What a notification announces when it comes after the work."""
WITH_CARRIED_PRE_NOTIFICATIONS = 2
"""From this feature level on a notification that a plan carries over holds nothing of it."""
WITH_NOTIFICATIONS_AFTER_CARRIED = 4
"""From this level on, work that a plan carries over does not hold the notification that follows."""
WITH_MIGRATION_TARGETS = 4
"""From this level on, a migration in flight is carried over only by one to the same node."""
WITH_EXACT_LIMITS = 4
"""From this level on, migrations that begin together count against `migration-limit`, and an action
that is skipped frees its place at once."""
WITH_QUIET_NOTIFICATIONS = 5
"""From this feature level on, the end of a carried notification calls for no new plan."""
MIGRATIONS = ("migrate_to", "migrate_from")
CHANGES = (*START_LIKE, "stop", "demote")
"""Tasks after which a resource stands elsewhere than before."""
Subject = tuple[str, str]
"""A resource and the node that something is done to it on."""


class ActionState(StrEnum):
    """Where one action of a plan stands."""

    WAITING = "waiting"
    IN_FLIGHT = "in-flight"
    DONE = "done"
    FAILED = "failed"
    HELD = "held"


class ReleasedAction(Struct, frozen=True, gc=False, kw_only=True):
    """An action whose dependencies are done, at this position."""

    action: PlannedAction
    ref: str


def executor_of(action: PlannedAction) -> NodeName:
    """Return the member that carries a resource action out: a remote node's is its router."""
    return action.router or action.node


def is_same_work(left: PlannedAction, right: PlannedAction) -> bool:
    """Say whether an action in flight is what a new plan asks for, so that it is carried over."""
    return (
        left.kind == right.kind
        and left.task == right.task
        and left.resource == right.resource
        and left.node == right.node
        and left.router == right.router
        and left.interval_ms == right.interval_ms
        and left.cancels == right.cancels
        and left.notify == right.notify
        and left.digest == right.digest
    )


class PlanRun:
    """One delivered plan."""

    def __init__(
        self,
        state: State,
        head: Plan,
        *,
        number: int,
        view: str,
        based_position: int,
        position: int,
    ) -> None:
        """Begin without actions; `prepare` takes them in, `begin` makes the first eligible."""
        undo = state.undo
        self._state = state
        self.head = head
        self.number = number
        self.view = view
        self.based_position = based_position
        self.position = position
        self.is_halted: Cell[bool] = Cell(undo, False)
        self.has_failed: Cell[bool] = Cell(undo, False)
        self.refused: Cell[int] = Cell(undo, 0)
        """How many of its actions the interlock has refused."""
        self.fence_targets: set[NodeName] = set()
        self.actions: dict[ActionId, PlannedAction] = {}
        self._states: Table[ActionId, ActionState] = Table(undo)
        self._unmet: Table[ActionId, int] = Table(undo)
        self._ready: list[tuple[int, int]] = []
        self._by_ref: Table[str, ActionId] = Table(undo)
        self._in_flight_count: Cell[int] = Cell(undo, 0)
        self._exempt_count: Cell[int] = Cell(undo, 0)
        self._held_count: Cell[int] = Cell(undo, 0)
        self._done_count: Cell[int] = Cell(undo, 0)
        self._closing: Cell[tuple[ActionId, ...]] = Cell(undo, ())
        self._prerequisites: dict[ActionId, tuple[ActionId, ...]] = {}
        self._followers: dict[ActionId, list[ActionId]] = {}
        self._post_notifications: list[ActionId] = []
        self._pre_notifications: list[PlannedAction] = []
        self._unnotified = Unnotified(state)
        self._migrations: dict[NodeName, list[ActionId]] = {}
        self.carried_notifications: frozenset[str] = frozenset()
        """The notifications of an earlier plan that this one takes over; they hold nothing."""
        self.connections: list[NodeName] = []
        """The remote nodes to whose connections it does something."""
        self.fenced_remotes: list[NodeName] = []

    def prepare(self, pieces: Iterable[Sequence[PlannedAction]]) -> Steps[None]:
        """Take the actions in, and note what waits for what."""
        for piece in pieces:
            for action in piece:
                self.actions[action.id] = action
                self._unnotified.add_planned(action)
                if action.agent == CONNECTION_AGENT:
                    self.connections.append(NodeName(action.resource))
                elif action.kind is ActionKind.FENCE and action.task != "on":
                    self.fence_targets.add(action.node)
                    if FENCES_REMOTE in action.meta:
                        self.fenced_remotes.append(action.node)
                if action.task in MIGRATIONS:
                    self._migrations.setdefault(action.node, []).append(action.id)
            yield
        for portion in in_portions(self.actions.values()):
            for action in portion:
                before = self._prerequisites[action.id] = self._find_prerequisites(action)
                for other in before:
                    self._followers.setdefault(other, []).append(action.id)
                if _is_post_notification(action):
                    self._post_notifications.append(action.id)
                elif action.kind is ActionKind.RESOURCE and action.notify:
                    self._pre_notifications.append(action)
            yield

    def _find_prerequisites(self, action: PlannedAction) -> tuple[ActionId, ...]:
        """Return what must be done first, each once.

        A node is let go only when all else that the plan does there is done: a probe may find
        what nobody knew of, which must be stopped or recorded before the node leaves.
        """
        before = dict.fromkeys(other for other in action.after if other in self.actions)
        if action.task == SHUTDOWN_TASK:
            before |= dict.fromkeys(
                other.id for other in self.actions.values() if _involves_node(other, action.node)
            )
        return tuple(before)

    def begin(self, late: Sequence[PlannedAction] = ()) -> Steps[tuple[ReleasedAction, ...]]:
        """Return the actions that are eligible at once; `late` ended while the plan was computed.

        An action that is in flight already is carried over; one on a resource and node where
        something is in flight, or ended late, is held.

        A resource that is on its way (a stop in flight that this plan does not want any more), or
        was until late, stands elsewhere than the plan takes it to. Nothing is started then, as it
        might be on top of it, and its result brings another plan.
        """
        compares_targets = self._state.core.value.level >= WITH_MIGRATION_TARGETS
        flights = _Flights(self._state.flights.values(), compares_targets=compares_targets)
        if self._state.core.value.level >= WITH_CARRIED_PRE_NOTIFICATIONS:
            flights.note_carried(self._pre_notifications)
        if self._state.core.value.level >= WITH_QUIET_NOTIFICATIONS:
            self.carried_notifications = frozenset(flights.carried)
        exempt = self._notifications_of_carried(flights)
        ended_late = {_subject(action) for action in late}
        changed = {_subject(action) for action in late if action.task in CHANGES}
        changing = flights.changing() | changed
        is_outdated = bool(changing) and not changing <= {
            _subject(action) for action in self.actions.values() if action.task in CHANGES
        }
        self._held_count.value += is_outdated
        in_flight = (flight.action for flight in self._state.flights.values())
        self._unnotified.begin(self.actions.values(), chain(in_flight, late))
        yield
        states: dict[ActionId, ActionState] = {}
        unmet: dict[ActionId, int] = {}
        for portion in in_portions(self.actions.values()):
            for action in portion:
                same = flights.find_same(action)
                if same is not None:
                    states[action.id] = ActionState.IN_FLIGHT
                    self._by_ref.put(same.ref, action.id)
                    self._in_flight_count.value += 1
                elif (
                    _subject(action) in ended_late
                    or (flights.is_busy(action) and action.id not in exempt)
                    or self._leaves_early(action, flights)
                    or (is_outdated and action.task in START_LIKE)
                ):
                    states[action.id] = ActionState.HELD
                    self._held_count.value += 1
                else:
                    states[action.id] = ActionState.WAITING
                    unmet[action.id] = len(self._prerequisites[action.id])
            yield
        self._states.load(states)
        self._unmet.load(unmet)
        # The run is new: there is no way back to note.
        for some_unmet in in_portions(unmet.items()):
            self._ready += [self._rank(action) for action, count in some_unmet if not count]
            yield
        heapify(self._ready)
        released: list[ReleasedAction] = []
        for some in in_portions(self._release_ready()):
            released += some
            yield
        return tuple(released)

    def _notifications_of_carried(self, flights: "_Flights") -> frozenset[ActionId]:
        """Return the notifications that tell an instance of its own operation in flight.

        They wait for that operation. Held, they would be lost: no later plan has the operation.
        """
        if (
            self._state.core.value.level < WITH_NOTIFICATIONS_AFTER_CARRIED
            or not self._post_notifications
        ):
            return frozenset()
        carried = {
            (_subject(action), POST_NOTIFY + action.task)
            for action in self.actions.values()
            if flights.find_same(action) is not None
        }
        notifications = (self.actions[each] for each in self._post_notifications)
        return frozenset(
            each.id for each in notifications if (_subject(each), each.notify) in carried
        )

    def covers(self, late: Iterable[PlannedAction]) -> bool:
        """Say whether the plan does something wherever something ended late: else it missed it."""
        subjects = {_subject(action) for action in late}
        return not subjects or subjects <= {_subject(action) for action in self.actions.values()}

    def _rank(self, action_id: ActionId) -> tuple[int, int]:
        action = self.actions[action_id]
        is_limited = action.kind is ActionKind.RESOURCE
        return (-action.priority if is_limited else UNLIMITED, action_id)

    def _leaves_early(self, action: PlannedAction, flights: "_Flights") -> bool:
        """Say whether a node would be let go while something else is in flight there."""
        if action.task == "stop" and NodeName(action.resource) in self._state.remotes:
            return action.resource in flights.migrate_targets
        return action.task == SHUTDOWN_TASK and any(
            _involves_node(flight.action, action.node)
            and not any(is_same_work(flight.action, other) for other in self.actions.values())
            for flight in self._state.flights.values()
        )

    def halt(self) -> tuple[ReleasedAction, ...]:
        """Begin nothing new; return what tells of work that is done, and only waited for room."""
        if self.is_halted.value:
            return ()
        self._closing.value = self._find_closing()
        self.is_halted.value = True
        return self._queue_and_release([])

    def _find_closing(self) -> tuple[ActionId, ...]:
        """Return what tells of work that is done or in flight, and what of it is in flight.

        These are the notifications after the work that wait, step by step, for nothing that was
        not begun; the points on the way to them; and what all these wait for.
        """
        if not self._post_notifications:
            return ()
        reachable = self._find_reachable()
        closing: dict[ActionId, None] = {}
        to_visit = [
            end for end in self._post_notifications if end in reachable or self._is_in_flight(end)
        ]
        while to_visit:
            action_id = to_visit.pop()
            if action_id in closing or not (
                action_id in reachable or self._is_in_flight(action_id)
            ):
                continue
            closing[action_id] = None
            to_visit.extend(self._prerequisites[action_id])
        return tuple(closing)

    def _find_reachable(self) -> frozenset[ActionId]:
        """Return the waiting points and late notifications that only begun work leads to."""
        begun = (ActionState.DONE, ActionState.IN_FLIGHT)
        missing = {
            action.id: sum(self._states.get(i) not in begun for i in self._prerequisites[action.id])
            for action in self.actions.values()
            if self._states.get(action.id) is ActionState.WAITING
            and (action.kind is ActionKind.PSEUDO or _is_post_notification(action))
        }
        found = [action_id for action_id, count in missing.items() if not count]
        for action_id in found:  # It grows while it is looked through.
            for follower in self._followers.get(action_id, ()):
                if follower in missing:
                    missing[follower] -= 1
                    if not missing[follower]:
                        found.append(follower)
        return frozenset(found)

    def _is_in_flight(self, action_id: ActionId) -> bool:
        return self._states.get(action_id) is ActionState.IN_FLIGHT

    def take_result(self, ref: str, *, is_done: bool) -> tuple[ReleasedAction, ...]:
        """An action's one result: return what became eligible by it."""
        action_id = self._by_ref.get(ref)
        if action_id is None or not self._is_in_flight(action_id):
            return ()
        self._in_flight_count.value -= 1
        if not is_done:
            self._states.put(action_id, ActionState.FAILED)
            self.has_failed.value = True
            return self._queue_and_release([])
        return self._queue_and_release(self._finish(action_id))

    def hold(self, ref: str) -> None:
        """Leave out an action that may not be done yet; another plan will have it."""
        action_id = self._by_ref.get(ref)
        if action_id is not None and self._is_in_flight(action_id):
            self._in_flight_count.value -= 1
            self._held_count.value += 1
            self._states.put(action_id, ActionState.HELD)

    def skip(self, ref: str) -> tuple[ReleasedAction, ...]:
        """Hold an action that was eligible; return what only waited for its place."""
        self.hold(ref)
        return (
            self._queue_and_release([]) if self._state.core.value.level >= WITH_EXACT_LIMITS else ()
        )

    def hand_over(self, newer: "PlanRun") -> None:
        """What a newer plan carries over is its own: it tells of it, too."""
        for ref, _ in newer._by_ref.items():
            self.hold(ref)

    def carries(self, ref: str) -> bool:
        """Say whether what is in flight is work of this plan."""
        return ref in self._by_ref

    def finish_without_agent(self, action: PlannedAction) -> tuple[ReleasedAction, ...]:
        """An action that needs no agent was applied where it became eligible."""
        self._in_flight_count.value -= 1
        return self._queue_and_release(self._finish(action.id))

    def exempt_from_limit(self) -> tuple[ReleasedAction, ...]:
        """A point stays in flight, outside the batch limit; return what waited for its place."""
        self._exempt_count.value += 1
        return self._queue_and_release([])

    @property
    def is_closing(self) -> bool:
        """Say whether it was halted, and something may still be told of what it has in flight."""
        return any(map(self._is_in_flight, self._closing.value))

    @property
    def is_complete(self) -> bool:
        """Say whether nothing of it is in flight and nothing can follow."""
        if self._in_flight_count.value:
            return False
        return self.is_halted.value or not self._ready

    @property
    def is_done(self) -> bool:
        """Say whether every action was done."""
        return self._done_count.value == len(self.actions)

    @property
    def has_held(self) -> bool:
        """Say whether something was held, so that another plan is needed."""
        return self._held_count.value > 0

    def unfinished(self) -> Iterator[PlannedAction]:
        """Yield the actions that are not done."""
        for action in () if self.is_done else self.actions.values():
            if self._states.get(action.id) is not ActionState.DONE:
                yield action

    def counts(self) -> dict[str, int]:
        """Return how many actions stand where."""
        counted = {state.value: 0 for state in ActionState}
        for state in self._states.values():
            counted[state.value] += 1
        return counted

    def free_some(self) -> bool:
        """Forget a portion of the actions, as nobody asks for them; say whether there are more."""
        for _ in range(min(STEP_ITEMS, len(self.actions))):
            action_id, _ = self.actions.popitem()
            self._prerequisites.pop(action_id, None)
            self._followers.pop(action_id, None)
        return bool(self.actions)

    def _finish(self, action_id: ActionId) -> list[ActionId]:
        self._states.put(action_id, ActionState.DONE)
        self._done_count.value += 1
        followers = (self.actions[each] for each in self._followers.get(action_id, ()))
        self._unnotified.finished(self.actions[action_id], followers)
        ready: list[ActionId] = []
        for follower in self._followers.get(action_id, ()):
            left = self._unmet.get(follower)
            if left is None:
                continue
            self._unmet.put(follower, left - 1)
            if left == 1:
                ready.append(follower)
        return ready

    def _queue_and_release(self, ready: Sequence[ActionId]) -> tuple[ReleasedAction, ...]:
        """Queue what is ready and return what the limits let go, highest priority first."""
        for action_id in ready:
            self._push(self._rank(action_id))
        return tuple(self._release_ready())

    def _release_ready(self) -> Iterator[ReleasedAction]:
        limit = (self.head.batch_limit or BATCH_LIMIT_MAX) + self._exempt_count.value
        postponed: list[tuple[int, int]] = []
        while self._ready and (
            self._in_flight_count.value < limit or self._ready[0][0] == UNLIMITED
        ):
            key = self._pop()
            action = self.actions[ActionId(key[1])]
            if self.is_halted.value and action.id not in self._closing.value:
                continue
            if action.task in MIGRATIONS and self._is_migration_full(action):
                postponed.append(key)
                continue
            self._in_flight_count.value += 1
            self._states.put(action.id, ActionState.IN_FLIGHT)
            ref = f"{self.view}/{self.number}/{action.id}"
            self._by_ref.put(ref, action.id)
            self._unnotified.released(action)
            yield ReleasedAction(action=action, ref=ref)
        for key in postponed:
            self._push(key)

    def _push(self, key: tuple[int, int]) -> None:
        heappush(self._ready, key)
        self._state.undo.note(lambda: self._take_out(key))

    def _pop(self) -> tuple[int, int]:
        key = heappop(self._ready)
        self._state.undo.note(lambda: heappush(self._ready, key))
        return key

    def _take_out(self, key: tuple[int, int]) -> None:
        self._ready.remove(key)
        heapify(self._ready)

    def _is_migration_full(self, action: PlannedAction) -> bool:
        """Say whether the node has as many migrations as the limit allows (-1: no limit)."""
        if self.head.migration_limit < 0:
            return False
        running = [
            flight
            for flight in self._state.flights.values()
            if flight.action.task in MIGRATIONS and flight.action.node == action.node
        ]
        if self._state.core.value.level < WITH_EXACT_LIMITS:
            return len(running) >= self.head.migration_limit
        # What this plan has just made eligible is not among the flights yet.
        own = sum(map(self._is_in_flight, self._migrations[action.node]))
        older = sum(not self.carries(flight.ref) for flight in running)
        return own + older >= self.head.migration_limit


class _Flights:
    """What is in flight when a plan begins, by the resource or the target that it is about."""

    def __init__(self, flights: Sequence[Flight], *, compares_targets: bool) -> None:
        self._compares_targets = compares_targets
        self._by_target: dict[tuple[bool, str], list[Flight]] = {}
        self._by_target_and_node: dict[tuple[tuple[bool, str], str], list[Flight]] = {}
        """And by node; a migration at both its ends."""
        self.carried: set[str] = set()
        self.migrate_targets: frozenset[str] = frozenset(f.action.migrate_target for f in flights)
        for flight in flights:
            self._by_target.setdefault(_target(flight.action), []).append(flight)
            action = flight.action
            for node in dict.fromkeys((action.node, action.migrate_source, action.migrate_target)):
                self._by_target_and_node.setdefault((_target(action), node), []).append(flight)

    def note_carried(self, notifications: Iterable[PlannedAction]) -> None:
        """Let those flights be in nobody's way that tell just what the plan tells before its work.

        The work waits for them anyway. Held, it would need another plan, which notifies anew: two
        nodes that never end at the same moment would do so for ever.
        """
        for action in notifications:
            same = self.find_same(action)
            if same is not None and same.action.meta == action.meta:
                self.carried.add(same.ref)

    def changing(self) -> set[Subject]:
        """Return where a resource is about to stand elsewhere than it did."""
        return {
            _subject(flight.action)
            for flights in self._by_target.values()
            for flight in flights
            if flight.action.kind is ActionKind.RESOURCE and flight.action.task in CHANGES
        }

    def find_same(self, action: PlannedAction) -> Flight | None:
        """Return the flight that is what the plan asks for, if there is one."""
        if not self._by_target or action.kind not in (ActionKind.RESOURCE, ActionKind.FENCE):
            return None
        candidates = self._by_target_and_node.get((_target(action), action.node), [])
        if self._compares_targets:
            candidates = [
                each for each in candidates if each.action.migrate_target == action.migrate_target
            ]
        return next((each for each in candidates if is_same_work(each.action, action)), None)

    def is_busy(self, action: PlannedAction) -> bool:
        """Say whether something else is in flight for this resource on this node."""
        if (
            not self._by_target
            or action.kind is ActionKind.PSEUDO
            or (action.kind is not ActionKind.FENCE and not action.resource)
        ):
            return False
        for flight in self._by_target_and_node.get((_target(action), action.node), ()):
            other = flight.action
            if action.node == other.node and flight.ref not in self.carried:
                return True
            if other.task in MIGRATIONS and action.node in (
                other.migrate_target,
                other.migrate_source,
            ):
                return True
        return False


def _involves_node(action: PlannedAction, node: NodeName) -> bool:
    """Say whether it is done on the node, or brings a resource to it or away from it."""
    return action.kind is ActionKind.RESOURCE and (
        executor_of(action) == node
        or (action.task in MIGRATIONS and node in (action.migrate_target, action.migrate_source))
    )


def _is_post_notification(action: PlannedAction) -> bool:
    return action.kind is ActionKind.RESOURCE and action.notify.startswith(POST_NOTIFY)


def _subject(action: PlannedAction) -> Subject:
    return action.resource, action.node


def _target(action: PlannedAction) -> tuple[bool, str]:
    is_fencing = action.kind is ActionKind.FENCE
    return is_fencing, action.node if is_fencing else action.resource
