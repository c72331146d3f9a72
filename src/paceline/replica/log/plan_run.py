"""Track the progress of one plan, and decide which of its actions are released next (DESIGN 4).

A plan is a graph of actions, each with its prerequisites. Every member keeps a `PlanRun` and feeds
it the same results in the same order, so all members release the same actions at the same position
of the log. This module only does the bookkeeping. Its caller, `apply_plans`, checks each released
action against the interlock and assigns it to its executor.

    waiting --its prerequisites are done, and the limits leave room--> in flight
    in flight --the expected result--> done
    in flight --any other result, or it was dropped--> failed (its followers keep waiting)
    in flight --it cannot run now, or a newer plan carries it over--> held

A plan may begin while actions of an older one are still in flight. If it wants such an action too,
it carries the action over: that starts out in flight, and does not run again. An action that
conflicts with older work starts out held. A held action never runs in this plan, and is left to the
next one.

A plan is halted by a `Halted` entry or by the end of its view. Actions that are in flight stay so
until their result is delivered, but nothing new is released. The exception is the closing
notifications (`_find_closing`): a clone relies on its instances being notified of an operation that
has happened, such as a promotion. If the view ends before they are sent, the next plan sends them
(`unnotified`).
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
"""How many actions may be in flight at once if the plan sets no `batch-limit`."""
UNLIMITED = -(2**63)
"""The rank of actions that are released regardless of the batch limit: fencings, pseudo-actions and
cluster actions. It sorts before every priority."""
START_LIKE = ("start", "promote", "migrate_to", "migrate_from")
"""Tasks that can make a resource active or promoted somewhere. Their executor runs them only while
no events are waiting, because one of those may be a loss of quorum
(`member.operations.execution`)."""
SHUTDOWN_TASK = "do_shutdown"
"""The cluster action that allows a node's daemon to shut down."""
POST_NOTIFY = "post-"
"""The prefix of `PlannedAction.notify` in a post-notification, as in `post-promote`."""
MIGRATIONS = ("migrate_to", "migrate_from")
CHANGES = (*START_LIKE, "stop", "demote")
"""Tasks that change where a resource runs, or in which role."""
Subject = tuple[str, str]
"""A resource and a node. Two operations with the same subject must not run at the same time."""


class ActionState(StrEnum):
    """The state of one action of a plan. The module's docstring draws the transitions."""

    WAITING = "waiting"
    IN_FLIGHT = "in-flight"
    DONE = "done"
    FAILED = "failed"
    HELD = "held"


class ReleasedAction(Struct, frozen=True, gc=False, kw_only=True):
    """An action that has just been released, and that the caller now has to carry out or skip."""

    action: PlannedAction
    ref: str
    """Its name in the whole cluster: `VIEW/PLAN/ACTION`. Its result will carry the same name."""


def executor_of(action: PlannedAction) -> NodeName:
    """Return the member that the plan wants to run an action: for a remote node, its router."""
    return action.router or action.node


def is_same_work(left: PlannedAction, right: PlannedAction) -> bool:
    """Return whether two actions do the same, so that one in flight can stand in for the other."""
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
    """The progress of one delivered plan.

    Call `prepare`, then `begin`, and then `take_result` for each result. Each method that returns
    actions has already marked them as in flight.

    The graph is built by `prepare`, and stays unchanged until `free_some` discards it. All that
    changes later is rolled back if the entry fails (`tables.Undo`). None of this is part of a
    snapshot, because a plan never outlives its view.
    """

    def __init__(self, state: State, head: Plan, *, number: int, view: str, position: int) -> None:
        """Create a run without actions. `head` is the plan without its actions."""
        undo = state.undo
        self._state = state
        self.head = head
        self.number = number
        self.view = view
        self.position = position
        """The position at which the plan was delivered. Flights from before it are older work."""
        self.is_halted: Cell[bool] = Cell(undo, False)
        """Set by `halt`, and never cleared."""
        self.refused: Cell[int] = Cell(undo, 0)
        """How many refusals by the interlock `apply_plans` has reported for this plan."""
        self.fence_targets: set[NodeName] = set()
        """The nodes that the plan fences. Set by `prepare`."""
        self.actions: dict[ActionId, PlannedAction] = {}
        self._states: Table[ActionId, ActionState] = Table(undo)
        """The state of each action. Filled by `begin`."""
        self._unmet: Table[ActionId, int] = Table(undo)
        """For each action that began as waiting, how many of its prerequisites are not done. Filled
        by `begin`, and counted down by `_finish`."""
        self._ready: list[tuple[int, int]] = []
        """A heap of the waiting actions whose prerequisites are done, as (rank, id). An action
        stays here for as long as a limit leaves no room for it."""
        self._by_ref: Table[str, ActionId] = Table(undo)
        """The actions that were released or carried over, by the name that their result will carry.
        They stay here after that result."""
        self._in_flight_count: Cell[int] = Cell(undo, 0)
        self._exempt_count: Cell[int] = Cell(undo, 0)
        """How many of the actions in flight do not count against the batch limit."""
        self._held_count: Cell[int] = Cell(undo, 0)
        """How many actions are held, plus one if `begin` found the whole plan outdated."""
        self._done_count: Cell[int] = Cell(undo, 0)
        self._closing: Cell[tuple[ActionId, ...]] = Cell(undo, ())
        """The closing notifications and the actions that they wait for. Set once, by `halt`."""
        self._prerequisites: dict[ActionId, tuple[ActionId, ...]] = {}
        self._followers: dict[ActionId, list[ActionId]] = {}
        self._post_notifications: list[ActionId] = []
        self._pre_notifications: list[PlannedAction] = []
        self._unnotified = Unnotified(state)
        self._migrations: dict[NodeName, list[ActionId]] = {}
        """The plan's migration steps, by the node on which they run. Set by `prepare`."""
        self.carried_notifications: frozenset[str] = frozenset()
        """The refs of the pre-notifications that this plan carried over. Set by `begin`."""
        self.connections: list[NodeName] = []
        """The remote nodes on whose connection resources the plan acts. Set by `prepare`."""
        self.fenced_remotes: list[NodeName] = []
        """The remote nodes that the plan fences. Set by `prepare`."""

    def prepare(self, pieces: Iterable[Sequence[PlannedAction]]) -> Steps[None]:
        """Read the plan's actions, piece by piece, and build the graph of their dependencies."""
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
        """Return the actions that must be done before this one, without duplicates.

        A node's shutdown also waits for every other operation of the plan on that node. A probe may
        find a resource that nobody knew of, which must be stopped or recorded before the node
        leaves.
        """
        before = dict.fromkeys(other for other in action.after if other in self.actions)
        if action.task == SHUTDOWN_TASK:
            before |= dict.fromkeys(
                other.id for other in self.actions.values() if _involves_node(other, action.node)
            )
        return tuple(before)

    def begin(self, late: Sequence[PlannedAction] = ()) -> Steps[tuple[ReleasedAction, ...]]:
        """Give each action its first state, and release those that have no prerequisites.

        `late` are the actions whose results were delivered while the plan was being computed, so
        that the scheduler has not seen them. An action that is already in flight is carried over.
        Any other is held in these cases:

        - A late action had the same resource and node.
        - Another operation is in flight for the same resource and node.
        - It would shut a node down while older work is in flight there (`_leaves_early`).
        - It is a start, promotion or migration, and the plan is outdated.

        The plan is outdated if older work, in flight or late, changes a resource on a node where
        the plan changes nothing about it. An example is a stop that the plan no longer wants. The
        resource is then not where the plan assumes, and anything that is started might depend on
        it. The result of the older work leads to another plan.
        """
        flights = _Flights(self._state.flights.values())
        flights.note_carried(self._pre_notifications)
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
        # No undo is needed here: if this entry fails, the whole run is discarded.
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
        """Return the post-notifications of carried-over operations, to the same instances.

        Their instance is busy with the carried-over operation, which would normally hold them. But
        they wait for that operation anyway. If they were held they would be lost, because no later
        plan contains the operation.
        """
        if not self._post_notifications:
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
        """Return whether the plan has an action for the resource and node of each late action.

        If not, it has missed a result, and another plan is needed.
        """
        subjects = {_subject(action) for action in late}
        return not subjects or subjects <= {_subject(action) for action in self.actions.values()}

    def _rank(self, action_id: ActionId) -> tuple[int, int]:
        """Return an action's key in `_ready`: unlimited actions first, then by priority and id."""
        action = self.actions[action_id]
        is_limited = action.kind is ActionKind.RESOURCE
        return (-action.priority if is_limited else UNLIMITED, action_id)

    def _leaves_early(self, action: PlannedAction, flights: "_Flights") -> bool:
        """Return whether the action would make a node leave while older work is in flight there.

        That is the stop of the connection to a remote node to which a resource is migrating, or the
        shutdown of a member with an operation in flight that this plan does not carry over.
        """
        if action.task == "stop" and NodeName(action.resource) in self._state.remotes:
            return action.resource in flights.migrate_targets
        return action.task == SHUTDOWN_TASK and any(
            _involves_node(flight.action, action.node)
            and not any(is_same_work(flight.action, other) for other in self.actions.values())
            for flight in self._state.flights.values()
        )

    def halt(self) -> tuple[ReleasedAction, ...]:
        """Stop releasing actions, except for the closing notifications.

        Return those of them that are ready and that the batch limit leaves room for.
        """
        if self.is_halted.value:
            return ()
        self._closing.value = self._find_closing()
        self.is_halted.value = True
        return self._queue_and_release([])

    def _find_closing(self) -> tuple[ActionId, ...]:
        """Return the closing notifications, and the unfinished actions that they wait for.

        A post-notification is a closing one if it is in flight, or can be reached without beginning
        any new operation. So it reports only work that is done or in flight. The result is found by
        walking back from these notifications through their prerequisites.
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
        """Return the waiting pseudo-actions and post-notifications that need no new operation.

        Each of their prerequisites is done, in flight, or itself in the result.
        """
        begun = (ActionState.DONE, ActionState.IN_FLIGHT)
        missing = {
            action.id: sum(self._states.get(i) not in begun for i in self._prerequisites[action.id])
            for action in self.actions.values()
            if self._states.get(action.id) is ActionState.WAITING
            and (action.kind is ActionKind.PSEUDO or _is_post_notification(action))
        }
        found = [action_id for action_id, count in missing.items() if not count]
        # The list grows during the loop, which makes this a breadth-first search.
        for action_id in found:
            for follower in self._followers.get(action_id, ()):
                if follower in missing:
                    missing[follower] -= 1
                    if not missing[follower]:
                        found.append(follower)
        return frozenset(found)

    def _is_in_flight(self, action_id: ActionId) -> bool:
        return self._states.get(action_id) is ActionState.IN_FLIGHT

    def take_result(self, ref: str, *, is_done: bool) -> tuple[ReleasedAction, ...]:
        """Mark an action in flight as done or failed, and return the actions that this releases.

        A failure releases none of its followers, but it frees a slot for another ready action. A
        result is ignored if its action is not in flight in this plan.
        """
        action_id = self._by_ref.get(ref)
        if action_id is None or not self._is_in_flight(action_id):
            return ()
        self._in_flight_count.value -= 1
        if not is_done:
            self._states.put(action_id, ActionState.FAILED)
            return self._queue_and_release([])
        return self._queue_and_release(self._finish(action_id))

    def hold(self, ref: str) -> None:
        """Change an action in flight to held, so that neither it nor its followers run here."""
        action_id = self._by_ref.get(ref)
        if action_id is not None and self._is_in_flight(action_id):
            self._in_flight_count.value -= 1
            self._held_count.value += 1
            self._states.put(action_id, ActionState.HELD)

    def skip(self, ref: str) -> tuple[ReleasedAction, ...]:
        """Hold a released action that cannot run now, and return those that get its slot."""
        self.hold(ref)
        return self._queue_and_release([])

    def hand_over(self, newer: "PlanRun") -> None:
        """Give up the actions that a newer plan has carried over.

        The newer plan sends their post-notifications. Holding them here prevents duplicates.
        """
        for ref, _ in newer._by_ref.items():
            self.hold(ref)

    def carries(self, ref: str) -> bool:
        """Return whether this plan has released the action, or has carried it over."""
        return ref in self._by_ref

    def finish_without_agent(self, action: PlannedAction) -> tuple[ReleasedAction, ...]:
        """Mark a released action that needs no agent as done, and return what this releases."""
        self._in_flight_count.value -= 1
        return self._queue_and_release(self._finish(action.id))

    def exempt_from_limit(self) -> tuple[ReleasedAction, ...]:
        """Raise the batch limit by one, and return the action that gets the new slot, if any.

        This is for a pseudo-action that stays in flight until its plan is replaced
        (`AWAIT_ANSWER`). It must not keep other actions from running.
        """
        self._exempt_count.value += 1
        return self._queue_and_release([])

    @property
    def is_closing(self) -> bool:
        """Whether the plan is halted, and its closing notifications are not finished yet."""
        return any(map(self._is_in_flight, self._closing.value))

    @property
    def is_complete(self) -> bool:
        """Whether nothing is in flight and nothing more can be released, even if actions failed."""
        if self._in_flight_count.value:
            return False
        return self.is_halted.value or not self._ready

    @property
    def is_done(self) -> bool:
        """Whether every action is done: none has failed, is held or still waits."""
        return self._done_count.value == len(self.actions)

    @property
    def has_held(self) -> bool:
        """Whether an action was held or the plan was outdated, so that another plan is needed."""
        return self._held_count.value > 0

    def unfinished(self) -> Iterator[PlannedAction]:
        """Yield the actions that are not done."""
        for action in () if self.is_done else self.actions.values():
            if self._states.get(action.id) is not ActionState.DONE:
                yield action

    def counts(self) -> dict[str, int]:
        """Return the number of actions in each state."""
        counted = {state.value: 0 for state in ActionState}
        for state in self._states.values():
            counted[state.value] += 1
        return counted

    def free_some(self) -> bool:
        """Discard a few actions of a plan that is no longer used. Return whether any remain."""
        for _ in range(min(STEP_ITEMS, len(self.actions))):
            action_id, _ = self.actions.popitem()
            self._prerequisites.pop(action_id, None)
            self._followers.pop(action_id, None)
        return bool(self.actions)

    def _finish(self, action_id: ActionId) -> list[ActionId]:
        """Mark an action as done, and return the followers whose last prerequisite it was."""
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
        """Add actions to the ready queue, and release as many from it as the limits allow."""
        for action_id in ready:
            self._push(self._rank(action_id))
        return tuple(self._release_ready())

    def _release_ready(self) -> Iterator[ReleasedAction]:
        """Move ready actions to in flight, highest priority first, up to the batch limit.

        A halted plan discards all but its closing notifications from the queue. A migration stays
        in the queue while its node is at `migration-limit`.
        """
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
        """Undo a `_push`."""
        self._ready.remove(key)
        heapify(self._ready)

    def _is_migration_full(self, action: PlannedAction) -> bool:
        """Return whether the action's node is at `migration-limit`. A negative one is no limit."""
        if self.head.migration_limit < 0:
            return False
        running = [
            flight
            for flight in self._state.flights.values()
            if flight.action.task in MIGRATIONS and flight.action.node == action.node
        ]
        # Actions that this plan has just released are not in `state.flights` yet.
        own = sum(map(self._is_in_flight, self._migrations[action.node]))
        older = sum(not self.carries(flight.ref) for flight in running)
        return own + older >= self.head.migration_limit


class _Flights:
    """An index of the older work that is in flight when a plan begins."""

    def __init__(self, flights: Sequence[Flight]) -> None:
        self._by_target: dict[tuple[bool, str], list[Flight]] = {}
        """The flights by the resource, or the node to be fenced, that they act on (`_target`)."""
        self._by_target_and_node: dict[tuple[tuple[bool, str], str], list[Flight]] = {}
        """The same by target and node. A migration is listed for both its source and its target."""
        self.carried: set[str] = set()
        """The refs of the flights that hold no action of the new plan. Set by `note_carried`."""
        self.migrate_targets: frozenset[str] = frozenset(f.action.migrate_target for f in flights)
        for flight in flights:
            self._by_target.setdefault(_target(flight.action), []).append(flight)
            action = flight.action
            for node in dict.fromkeys((action.node, action.migrate_source, action.migrate_target)):
                self._by_target_and_node.setdefault((_target(action), node), []).append(flight)

    def note_carried(self, notifications: Iterable[PlannedAction]) -> None:
        """Find the flights that are identical to pre-notifications of the new plan.

        Such a flight need not hold the operation that it announces, because the operation waits for
        it anyway. A held operation would need another plan, which would notify all nodes again.
        With two nodes whose notifications never end at the same moment, that would repeat forever.
        """
        for action in notifications:
            same = self.find_same(action)
            if same is not None and same.action.meta == action.meta:
                self.carried.add(same.ref)

    def changing(self) -> set[Subject]:
        """Return the resources and nodes for which one of the `CHANGES` is in flight."""
        return {
            _subject(flight.action)
            for flights in self._by_target.values()
            for flight in flights
            if flight.action.kind is ActionKind.RESOURCE and flight.action.task in CHANGES
        }

    def find_same(self, action: PlannedAction) -> Flight | None:
        """Return the flight that does the same as an action of the new plan, if there is one."""
        if not self._by_target or action.kind not in (ActionKind.RESOURCE, ActionKind.FENCE):
            return None
        candidates = self._by_target_and_node.get((_target(action), action.node), [])
        alike = (each for each in candidates if each.action.migrate_target == action.migrate_target)
        return next((each for each in alike if is_same_work(each.action, action)), None)

    def is_busy(self, action: PlannedAction) -> bool:
        """Return whether a flight conflicts with the action.

        That is an operation of the same resource on the same node, a migration of it from or to
        that node, or another fencing of the same node.
        """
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
    """Return whether the member runs this operation, or is the source or target of a migration."""
    return action.kind is ActionKind.RESOURCE and (
        executor_of(action) == node
        or (action.task in MIGRATIONS and node in (action.migrate_target, action.migrate_source))
    )


def _is_post_notification(action: PlannedAction) -> bool:
    return action.kind is ActionKind.RESOURCE and action.notify.startswith(POST_NOTIFY)


def _subject(action: PlannedAction) -> Subject:
    return action.resource, action.node


def _target(action: PlannedAction) -> tuple[bool, str]:
    """Return what an action acts on: (True, node) for a fencing, otherwise (False, resource)."""
    is_fencing = action.kind is ActionKind.FENCE
    return is_fencing, action.node if is_fencing else action.resource
