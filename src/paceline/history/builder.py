"""Takes in what a history feed saw, moment by moment, and has what is to be stored of it.

    at rest --a cause, or a decision to do something--> in an episode --the cluster rests--> at rest

Attributes change all day, and mostly nothing comes of it: they are causes only where it does.
The same holds for cleanups.
"""

from collections import deque
from collections.abc import Sequence
from typing import assert_never

from msgspec.structs import replace

from paceline.cib.tree import parse_cib
from paceline.display.checks import check_text
from paceline.display.dates import length_text
from paceline.display.history import AFTER_UPGRADE, downtime_length
from paceline.display.history_entries import is_planned
from paceline.display.reasons.fencing import reset_text
from paceline.foresight.duration import agent_of, task_of, times_of
from paceline.foresight.outage import outages_by
from paceline.history import causes
from paceline.history.client_outages import (
    SAME_INCIDENT_MS_MAX,
    Began,
    ClientOutages,
    Doubted,
    Ended,
)
from paceline.history.databases import CommitWait, CommitWaits
from paceline.history.effects import Effects
from paceline.history.episode import CANCELLED, DONE_WORDS, OpenEpisode, count_actions
from paceline.history.intents.comparison import Configured, configured_in
from paceline.history.intents.finder import find_intents
from paceline.history.pages import Memory, Pages
from paceline.history.picture import Change, Picture, Tables
from paceline.history.secrets import KeptConfiguration
from paceline.history.services import Services, may_others_go_on
from paceline.history.takeovers import Takeover, Takeovers
from paceline.history.unseen import Interruption, find_interruptions, find_stayed
from paceline.model.health.reset import Reset
from paceline.model.history import NODE_RESET, STOPPED_OUTSIDE, Episode, HistoryEvent, Outage
from paceline.model.identifiers import base_name
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.model.replan_reasons import replan_text
from paceline.model.service.retries import RETRIED
from paceline.model.serving import Service
from paceline.model.status import (
    ClusterStatus,
    FencingRecord,
    NodeStatus,
    OperationOutcome,
    last_real_fencings,
)
from paceline.replica.log.entries import Flight
from paceline.replica.log.history_rows import entry_id_of
from paceline.replica.member.fencing.summary import devices_ms
from paceline.replica.member.reporting.history_feed import (
    ActionsSeen,
    FlightsSeen,
    Glance,
    RowsSeen,
    Sight,
)

RUNS_KEPT = 5
"""Measured times of one task: their median passes over two odd ones, and soon follows a change."""
NAMES_MEASURED_MAX = 10_000
POSITIONS_KEPT = 10_000
"""Moments that may pass while a plan is computed."""
UNSTORED_MAX = 10_000
"""Events that wait for a disk, and a hundredth of it episodes."""
SLIGHT_CAUSES_MAX = 5
FIRST_WAIT_MS_MAX = 60_000
"""A primary reports within this time of its promotion that it waits for its first standby."""
NO_RESULT = "no result"


class HistoryBuilder:
    """The past of one life of a daemon."""

    def __init__(self, memory: Memory) -> None:
        """Go on from `memory`, which is kept up."""
        self.memory = memory
        self.notice_ms = 0
        """How long Corosync takes to give a node up."""
        self._pages = Pages(is_whole=True, is_after_gap=True)
        self._tables, self._picture = Tables(), Picture()
        self._services = Services(self._picture, memory.last_served)
        self._now_ms = 0
        self._configuration = (0, KeptConfiguration(time_ms=0, document=b""))
        self._configured: Configured | None = None
        self._view = ""
        self._has_engine = False
        self._agreed: ClusterStatus | None = None
        """The last status of an established view: between views nothing is told."""
        self._positions: deque[tuple[int, int]] = deque(maxlen=POSITIONS_KEPT)
        self._actions: list[PlannedAction] = []
        self._wanted: tuple[int, str] | None = None
        self._slight: deque[HistoryEvent] = deque(maxlen=SLIGHT_CAUSES_MAX)
        self._began_ms: dict[str, int] = {}
        self._gone_ms: dict[str, int] = {}
        """When the nodes went that are lost; what ran on a remote one counts until it is fenced."""
        self._fencings: list[FencingRecord] = []
        """Those that ended in this moment."""
        self._episode: OpenEpisode | None = None
        self._clients = ClientOutages()
        self._takeovers = Takeovers()
        self._effects = Effects()
        self._commits = CommitWaits()
        self._waiting_in: dict[str, OpenEpisode | Episode] = {}
        """For each database, the episode of its last promotion, or in which a wait last began."""
        self._lost_in: dict[str, tuple[str, OpenEpisode | Episode]] = {}
        """For each node, its boot id when it was last lost, and the episode of that."""
        self._answering: tuple[str, ...] = ()
        self._check_events: dict[str, HistoryEvent] = {}
        self._last_failover: Episode | None = None
        """The last episode that ended and had an outage."""

    # What is to be stored

    def pages(self) -> Pages:
        """Return what is to be stored; `turn_page` or `miss_page` must follow."""
        if self._episode is not None:
            self._pages.episodes[self._episode.number] = self._episode.as_value()
        if self._configured is not None:
            is_unknown = self._agreed is not None and may_others_go_on(self._agreed)
            things = self._configured.things
            every = self._services.last_served(is_length_unknown=is_unknown)
            kept = (each for each in every if ("resource", base_name(each.resource)) in things)
            self.memory.last_served = tuple(kept)
        return self._pages

    def turn_page(self, *, is_whole: bool) -> None:
        """The pages were stored; with `is_whole` the next ones need none before them."""
        self._pages = Pages(is_whole=is_whole)

    def miss_page(self) -> None:
        """The pages could not be stored: the moments are lost, the newest of the rest waits."""
        self._pages = Pages(
            events=self._pages.events[-UNSTORED_MAX:],
            episodes=dict(tuple(self._pages.episodes.items())[-UNSTORED_MAX // 100 :]),
            configurations=dict([self._configuration]),
            is_whole=True,
            is_after_gap=True,
        )

    # What was seen

    def see(self, sight: Sight) -> None:
        """Take in the next sight."""
        match sight:
            case RowsSeen():
                self._tables.see_rows(sight)
            case FlightsSeen():
                self._tables.see_flights(sight)
            case ActionsSeen():
                self._actions += sight.actions
            case Glance():
                self._tell_moment(sight, self._keep_moment(sight))
                self._tables.clear_news()
                self._actions, self._fencings = [], []
            case _:
                assert_never(sight)

    def hear_reset(self, node: str, reset: Reset) -> None:
        """Add what a node says after its boot to the episode of its loss, which may have ended.

        It says that for its whole boot, so only a loss of its previous boot counts.
        """
        if node not in self._lost_in:
            return
        boot_id, episode = self._lost_in.pop(node)
        if any((x.name, x.boot_id) == (node, boot_id) for x in self._picture.outline.status.nodes):
            return
        event = HistoryEvent(
            time_ms=self._now_ms, kind=NODE_RESET, text=reset_text(node, reset), node=node
        )
        cause = self._pages.events[-1] = replace(self._number(event), episode=episode.number)
        if isinstance(episode, OpenEpisode):
            episode.causes.append(cause)
        else:
            self._store_ended(replace(episode, causes=(*episode.causes, cause)))

    def _keep_moment(self, glance: Glance) -> Change:
        pages, numbers = self._pages, self.memory.numbers
        numbers.moment += 1
        self._now_ms = glance.time_ms
        self._positions.append((glance.position, numbers.moment))
        if glance.configuration is not None:
            kept = KeptConfiguration(time_ms=glance.time_ms, document=glance.configuration)
            self._configuration = (numbers.moment, kept)
            pages.configurations[numbers.moment] = kept
        change = Change(
            moment=numbers.moment,
            time_ms=glance.time_ms,
            configuration=self._configuration[0],
            outline=glance.outline and self._picture.share_fencing(glance.outline),
            rows=self._tables.changed_rows(),
            records=glance.records,
        )
        self._picture.apply(change)
        is_whole = pages.is_whole and not pages.changes
        pages.changes.append(self._picture.as_whole(change) if is_whole else change)
        return change

    def _tell_moment(self, glance: Glance, change: Change) -> None:
        status = self._picture.outline.status
        # What a new view brings has happened earlier, among the others.
        is_new_view, self._view = glance.view != self._view, glance.view
        before = [each for each in self._agreed.nodes if each.is_online] if self._agreed else []
        observed = [each.name for each in before]
        had_engine, self._has_engine = self._has_engine, glance.has_engine
        if had_engine and not glance.has_engine:
            self._tell_cause(causes.corosync_event(status.local_node, self._now_ms))
        if glance.view and status is not self._agreed:
            self._tell_status(status)
        if glance.configuration is not None:
            self._tell_change(glance.configuration, is_taken_over=is_new_view)
        if not is_new_view:
            self._tell_failures(status)
        unseen = self._tell_interruptions(before) if is_new_view else []
        taken = self._takeovers.find_new(self._tables, observed, self._now_ms, self.notice_ms)
        started = self._find_started()
        for each in taken:
            self._tell_cause(each.as_event()).take_over(each)
            self._tell_outage(each.as_outage())
        for flight in self._tables.ended:
            self._end_flight(flight)
        if glance.cleanup is not None:
            self._slight.append(self._number(causes.cleanup_event(glance.cleanup, self._now_ms)))
        if glance.based_position is not None:
            self._tell_decision(glance.based_position)
        for flight in self._tables.begun:
            self._begin_flight(flight)
        if glance.wanted and self._wanted is None:
            self._wanted = (self._now_ms, replan_text(glance.wanted))
        for outage in self._follow_services(change, unseen, started):
            if all(each.resource != outage.resource for each in taken):
                self._tell_outage(outage)
        for resource, node in self._services.left_running.items():
            self._tell_left_running(resource, node)
        if glance.view and (change.rows or change.outline):
            self._follow_commits(status, started)
        if glance.answering is not None:
            self._answering = glance.answering
        for outage in self._services.follow_answers(self._answering, self._now_ms, self.notice_ms):
            self._tell_answer(outage)
        for news in self._clients.follow(status.checks, self._now_ms) if glance.view else ():
            self._tell_check(news)
        episode = self._episode
        if change.rows or change.outline or glance.configuration is not None:
            effects = episode.effects if episode else {}
            for outage in self._effects.follow(effects, self._services.nodes, status, self._now_ms):
                if episode is not None:
                    episode.note_outage(outage)
        if episode is not None and glance.view:
            self._end_if_over(episode, status, is_at_rest=glance.is_at_rest)

    def _end_if_over(
        self, episode: OpenEpisode, status: ClusterStatus, *, is_at_rest: bool
    ) -> None:
        episode.had_quorum = status.is_quorate
        last = episode.causes[-1]
        has_left = (last.kind, last.node) == ("node-left", status.local_node)
        if is_at_rest or has_left or episode.is_full:
            self._tell("episode-ended", f"incident {episode.number} ended")
            # The others go on without this node, and may bring back what it has stopped.
            is_cut = has_left and any(each.is_online for each in status.nodes)
            ended = replace(episode.as_value(self._now_ms), is_cut=is_cut)
            self._store_ended(ended)
            self._episode = None
            if ended.has_fault:
                self._services.note_fault()
            elif is_planned(ended):
                self._services.note_planned(ended.outages)

    def _store_ended(self, episode: Episode) -> None:
        """A check that passes again, or commits that go on, may still add to it."""
        number = episode.number
        self._pages.episodes[number] = episode
        if episode.outages and not (self._last_failover and self._last_failover.number > number):
            self._last_failover = episode
        self._waiting_in |= {x: episode for x, e in self._waiting_in.items() if e.number == number}
        for node, (boot_id, lost_in) in self._lost_in.items():
            if lost_in.number == number:
                self._lost_in[node] = boot_id, episode

    def _find_started(self) -> set[Service]:
        """Return what the actions bring up that end in this moment."""
        ended = (each.action for each in self._tables.ended)
        return {
            Service(each.resource, each.task == "promote")
            for each in ended
            if each.task in ("start", "promote")
        }

    def _follow_services(
        self, change: Change, unseen: Sequence[Interruption], started: set[Service]
    ) -> list[Outage]:
        """What was stopped and started again out of sight has changed no offer, but was down."""
        offers, stopped_ms = self._services.nodes, {x[:2]: x.began_ms for x in unseen}
        found = list(
            self._services.follow(
                change, lambda *place: stopped_ms.get(place) or self._get_gone_ms(place[0]), started
            )
        )
        return found + [
            Outage(resource=x.resource, began_ms=x.began_ms, ended_ms=self._now_ms, node=x.node)
            for x in unseen
            if offers.get(Service(x.resource)) == {x.node}
        ]

    def _get_gone_ms(self, node: str) -> int:
        """Return when what is missed on a node ended: a fenced one may be back before its loss."""
        if node in self._gone_ms:
            return self._gone_ms[node]
        fenced_ms = self._episode and self._episode.find_fencing_ms(node, self._now_ms)
        return fenced_ms or self._now_ms

    # Causes

    def _tell_status(self, status: ClusterStatus) -> None:
        before, self._agreed = self._agreed, status
        kept = self.memory.last_fenced  # All of it stays: the wrong clock may be the present one.
        self.memory.last_fenced = kept | last_real_fencings(status.fencing, kept, self._now_ms)
        if before is None:
            node = status.local_node
            is_upgraded = any(each.name == node and each.is_restarting for each in status.nodes)
            when = AFTER_UPGRADE if is_upgraded else ""
            text = f"{node} joined the cluster{when}"
            began = HistoryEvent(time_ms=self._now_ms, kind="began", text=text, node=node)
            episode = self._tell_cause(began)
            if any(each.name == node and each.incarnation == 1 for each in status.nodes):
                self._lost_in[node] = "", episode
            return
        known = frozenset(before.fencing)
        self._fencings = [one for one in status.fencing if one.completed_ms and one not in known]
        in_ring = {node.name for node in before.nodes if node.is_member}
        in_ring -= {node.name for node in status.nodes if node.is_member}
        for event in causes.status_events(before, status, self._now_ms):
            if event.kind == "attribute":
                self._slight.append(self._number(event))
                continue
            episode = self._tell_cause(event)
            self._follow_loss(event, before, episode)
            if event.kind == "node-lost" and event.node in in_ring and self._has_engine:
                gone_ms = episode.notice_loss(event.node, self._now_ms, self.notice_ms)
                self._gone_ms[event.node] = gone_ms
            elif event.kind == "node-lost":
                self._gone_ms[event.node] = self._now_ms
            elif event.kind == "node-joined":
                self._gone_ms.pop(event.node, None)

    def _follow_loss(
        self, event: HistoryEvent, before: ClusterStatus, episode: OpenEpisode
    ) -> None:
        """Remember where a reset would belong. A node may also be back before it is missed."""
        if event.kind in ("daemon-lost", "node-lost", "node-left", "node-joined"):
            boot_id = next((each.boot_id for each in before.nodes if each.name == event.node), "")
            is_back = event.kind == "node-joined"
            if not is_back or (boot_id and self._lost_in.get(event.node, ("",))[0] != boot_id):
                self._lost_in[event.node] = boot_id, episode

    def _tell_interruptions(self, before: Sequence[NodeStatus]) -> list[Interruption]:
        others, offers = find_stayed(before, self._picture.outline.status), self._services.nodes
        found = find_interruptions(self._tables, offers, others, self._now_ms, self.notice_ms)
        for first in {each.node: each for each in reversed(found)}.values():
            self._tell_cause(first.as_event())
        return found

    def _tell_failures(self, status: ClusterStatus) -> None:
        for (node, _, entry_id), row in self._tables.results.items():
            if entry_id.endswith("_last_failure_0"):
                episode = self._tell_cause(causes.failure_event(node, row, self._now_ms))
                self._effects.note_result(episode.effects, node, row, status)
            elif self._episode and row.task == "stop" and STOPPED_OUTSIDE in row.exit_reason:
                self._effects.note_result(self._episode.effects, node, row, status)

    def _tell_change(self, configuration: bytes, *, is_taken_over: bool) -> None:
        root = parse_cib(configuration)
        before, self._configured = self._configured, configured_in(root)
        self._effects.configure(self._configured)
        if before is None:
            return
        found = find_intents(before, self._configured)
        for thing in found.changed:
            if thing not in before.things:
                self._services.forget(thing.name)
        origin = self._picture.outline.status.last_change
        event = causes.change_event(origin, found, self._now_ms, is_taken_over=is_taken_over)
        self._tell_cause(causes.with_epochs(event, root))

    def _tell_cause(self, event: HistoryEvent) -> OpenEpisode:
        episode = self._open()
        episode.causes.append(self._number(event))
        return episode

    def _open(self) -> OpenEpisode:
        if self._episode is None:
            self.memory.numbers.episode += 1
            key = f"{self._view}/{self._positions[-1][0]}"
            self._episode = OpenEpisode(self.memory.numbers.episode, key)
        return self._episode

    def _get_episode(self, otherwise: str) -> OpenEpisode:
        """Return the episode that goes on, or a new one for a cause that no event has told."""
        text = self._wanted[1] if self._wanted is not None else otherwise
        cause = HistoryEvent(time_ms=self._now_ms, kind="reconsidered", text=text)
        return self._episode or self._tell_cause(cause)

    # What comes of them

    def _tell_decision(self, based_position: int) -> None:
        count = count_actions(self._actions)
        if count and self._slight:
            self._open().causes += self._slight
        if count or self._episode is not None:
            episode = self._get_episode("a time-based rule or a failure timeout took effect")
            inputs = (moment for at, moment in reversed(self._positions) if at <= based_position)
            episode.decide(
                self._actions,
                moment=next(inputs, 0),
                wanted_ms=self._wanted[0] if self._wanted is not None else self._now_ms,
                time_ms=self._now_ms,
            )
            if count:
                episode.expect(self._expect())
                self._tell("decided", f"scheduled {count} action{'s' * (count != 1)}")
        self._wanted = None
        self._slight.clear()
        for each in self._actions:  # The start is in the next plan.
            if ("why", RETRIED) in each.facts:
                text = f"{each.resource} is tried again on {each.node}, because {RETRIED}"
                event = HistoryEvent(time_ms=self._now_ms, kind="reconsidered", text=text)
                self._slight.append(self._number(event))

    def _expect(self) -> dict[Service, int | None]:
        """Return how long services will be away, reckoned as `--dry-run` does it."""
        away, now_ms = self._services.away_since_ms, self._now_ms
        plan = Plan(actions=tuple(self._actions))
        times = times_of(plan, self._picture.status(now_ms), self.memory.timings)
        found: dict[Service, int | None] = {}
        for outage in outages_by(plan, times, self._services.nodes, away):
            service = Service(outage.resource, outage.is_promotion)
            if outage.away_ms is not None:
                so_far_ms = now_ms - away.get(service, now_ms)
                found[service] = None if outage.unknown else so_far_ms + outage.away_ms
        return found

    def _begin_flight(self, flight: Flight) -> None:
        action = flight.action
        is_new = flight.ref.startswith(self._view)  # Else it began before, among the others.
        if is_new:
            self._began_ms[flight.ref] = self._now_ms
        if is_new and action.kind is ActionKind.FENCE and not action.id:
            meta = dict(action.meta)
            who = f"{meta.get('client')} on {meta.get('origin')}"
            text = f"{who} asked the cluster to {task_of(action)} {action.node}"
            self._tell_cause(
                HistoryEvent(time_ms=self._now_ms, kind="fence-asked", text=text, node=action.node)
            )
        if count_actions((action,)):
            self._get_episode("pending actions continued").begin(flight, self._now_ms)

    def _end_flight(self, flight: Flight) -> None:
        action, problem = flight.action, self._problem_of(flight.action)
        task, node, resource = task_of(action), action.node, action.resource
        began_ms = self._began_ms.pop(flight.ref, None)
        if self._episode is not None:
            self._episode.end(flight, self._now_ms, problem)
            if not problem and task in ("start", "promote"):
                status = self._picture.outline.status
                self._effects.note_start(self._episode.effects, resource, status)
            if not problem and (change := self._effects.find_standby_change(resource, node, task)):
                self._episode.standbys[change.service, node] = change
        # While a node is lost, the start of a stateless address also waits for the network.
        is_usual = not (action.probed_address and self._gone_ms)
        if not problem and is_usual and began_ms is not None and began_ms <= self._now_ms:
            self._measure(action, self._devices_ms(action) or self._now_ms - began_ms)
        if not problem and (word := DONE_WORDS.get(task)):
            text = f"{resource} was {word} on {node}" if resource else f"{node} was {word}"
            self._tell(word, text, node=node, resource=resource)
        elif action.kind is ActionKind.FENCE and problem.startswith(CANCELLED):
            self._tell("fencing-cancelled", f"the fencing of {node} was {problem}", node=node)
        elif action.kind is ActionKind.FENCE and problem != NO_RESULT:
            self._tell("fencing-failed", f"could not {task} {node}: {problem}", node=node)
        if not problem and (taken := self._takeovers.find_resolved(task, resource, node)):
            self._tell_given_up(taken, node)

    def _tell_given_up(self, taken: Takeover, node: str) -> None:
        """The successor gives way only if no host has heard it, so the clients had never left."""
        resource = taken.resource
        if node == taken.holder:
            text = f"{node} gave up {resource}, which it and {taken.node} had both held"
        elif self._episode and taken.holder in self._services.nodes.get(Service(resource), ()):
            self._episode.withdraw_outage(taken.as_outage())
            text = f"{node} gave up {resource}; {taken.holder} had kept it, so that was no downtime"
        else:
            return
        self._tell("address-given-up", text, node=node, resource=resource)

    def _problem_of(self, action: PlannedAction) -> str:
        """Return what was wrong with an action that ended in this moment."""
        if action.kind is ActionKind.FENCE:
            ended = [each for each in self._fencings if each.target == action.node]
            if not ended:
                return NO_RESULT
            if ended[-1].is_cancelled:
                return CANCELLED + ended[-1].exit_reason
            return "" if ended[-1].state == "done" else ended[-1].exit_reason or "failed"
        results, place = self._tables.results, (action.node, action.resource)
        failure = results.get((*place, f"{action.resource}_last_failure_0"))
        if failure is not None and failure.task == action.task:
            return causes.problem_of(failure)
        row = results.get((*place, entry_id_of(action)))
        is_done = row is not None and row.outcome is OperationOutcome.DONE
        return "" if is_done or action.task == "notify" else NO_RESULT

    def _devices_ms(self, action: PlannedAction) -> int:
        """Return what the devices took for a fencing that a person asked for, or else 0.

        Its target was a member, so its end also waited for Corosync to notice the loss.
        """
        if action.kind is not ActionKind.FENCE or action.id:
            return 0
        ended = [each for each in self._fencings if each.target == action.node]
        return devices_ms(ended[-1].exit_reason) if ended else 0

    def _measure(self, action: PlannedAction, length_ms: int) -> None:
        timings, task = self.memory.timings, task_of(action)
        for table, name in (
            (timings.of_resources, base_name(action.resource) or action.node),
            (timings.of_agents, agent_of(action)),
        ):
            tasks = table[name] = table.pop(name, {})  # The newest stands last.
            tasks[task] = [*tasks.get(task, ()), length_ms][-RUNS_KEPT:]
            if len(table) > NAMES_MEASURED_MAX:
                del table[next(iter(table))]

    def _tell_outage(self, outage: Outage) -> None:
        name = outage.service
        episode = self._get_episode(f"a monitor reported a state change of {outage.resource}")
        episode.note_outage(outage)
        self._effects.note(episode.effects, outage.resource, self._picture.outline.status)
        if outage.ended_ms:
            length = downtime_length([outage])
            text = f"{name} is running again on {outage.node}"
            text += "" if outage.is_length_unknown else f" after {length} of downtime"
            self._tell("service-back", text, node=outage.node, resource=outage.resource)
        else:
            self._tell("service-away", f"{name} is down", resource=outage.resource)

    def _tell_left_running(self, resource: str, node: str) -> None:
        episode = self._get_episode(f"{node} left")
        episode.left_running.append(resource)
        self._effects.note_left_running(
            episode.effects, resource, node, self._picture.outline.status
        )

    def _tell_answer(self, outage: Outage) -> None:
        """An outage that an earlier episode has stored can only be ended, not withdrawn."""
        name = outage.resource
        if not outage.ended_ms:
            text = f"{name} no longer answers from the node that is out of contact"
            self._tell_cause(
                HistoryEvent(time_ms=self._now_ms, kind="resource-failed", text=text, resource=name)
            )
        episode = self._get_episode(f"a probe reported a state change of {name}")
        if outage.ended_ms != outage.began_ms:
            self._tell_outage(outage)
            return
        if not episode.withdraw_outage(outage):
            episode.note_outage(outage)
        text = f"{name} is held by a node that is out of contact, so that was no downtime"
        self._tell("address-held", text, resource=name)

    def _follow_commits(self, status: ClusterStatus, started: set[Service]) -> None:
        for name in {str(each.get("resource")) for each in status.databases}:
            if Service(name, is_promotion=True) in started and self._episode is not None:
                self._waiting_in[name] = self._episode
        offers = self._services.nodes
        for wait in self._commits.follow(status, offers, self._get_gone_ms, self._now_ms):
            self._tell_commit_wait(wait, status)

    def _tell_commit_wait(self, wait: CommitWait, status: ClusterStatus) -> None:
        """A wait usually outlasts its episode. That of a new primary belongs to its promotion."""
        event, last = wait.as_event(), self._waiting_in.get(wait.resource)
        is_recent = isinstance(last, Episode) and self._now_ms - last.ended_ms <= FIRST_WAIT_MS_MAX
        goes_on = bool(wait.ended_ms) or (wait.is_first and is_recent)
        if goes_on or self._episode is not None:
            self._tell(event.kind, event.text, node=wait.node, resource=wait.resource)
        else:
            self._tell_cause(event)
        if not goes_on:
            self._waiting_in[wait.resource] = self._open()
        episode = self._waiting_in[wait.resource]
        if isinstance(episode, OpenEpisode):
            self._effects.note_commit_wait(episode.effects, wait, status)
        else:
            effects = {each.service: each for each in episode.effects}
            self._effects.note_commit_wait(effects, wait, status)
            self._store_ended(replace(episode, effects=tuple(effects.values())))

    def _tell_check(self, news: Began | Ended | Doubted) -> None:
        match news:
            case Began(failure):
                text = f"{failure.resource} stopped answering clients: {check_text(failure)}"
                self._tell("check-failed", text, node=failure.node, resource=failure.resource)
                self._check_events[failure.resource] = self._pages.events[-1]
            case Doubted(result):
                self._check_events.pop(result.resource, None)
                text = f"{result.resource} does not count as down: {check_text(result)}"
                self._tell("check-doubted", text, node=result.node, resource=result.resource)
            case Ended():
                self._tell_recovery(news)
            case _:
                assert_never(news)

    def _tell_recovery(self, end: Ended) -> None:
        """An outage belongs to the failover that ended it; without one it is its own episode."""
        failure = end.failure
        name, node = failure.resource, failure.node
        # The checking nodes' clocks may differ.
        ended_ms = max(end.ended_ms, failure.since_ms + 1)
        outage = Outage(resource=name, began_ms=failure.since_ms, ended_ms=ended_ms, node=node)
        cause, last = self._check_events.pop(name), self._last_failover
        is_open = self._episode is not None and bool(self._episode.as_value().outages)
        if (
            not is_open
            and last
            and last.ended_ms >= max(outage.began_ms, self._now_ms - SAME_INCIDENT_MS_MAX)
        ):
            effects = {each.service: each for each in last.effects}
            self._effects.note_client_outage(effects, failure, last.outages)
            outages = (*last.client_outages, outage)
            self._store_ended(replace(last, client_outages=outages, effects=(*effects.values(),)))
        else:
            episode = self._open()
            episode.causes += [] if is_open else [cause]
            episode.client_outages.append(outage)
            self._effects.note_client_outage(episode.effects, failure, episode.as_value().outages)
        text = f"{name} answers clients again after {length_text(ended_ms - outage.began_ms)}"
        self._tell("check-recovered", text, node=end.node, resource=name)

    # Events

    def _tell(self, kind: str, text: str, *, node: str = "", resource: str = "") -> None:
        """Add an event that follows from the episode's cause."""
        cause = self._episode.causes[0].text if self._episode is not None else ""
        event = HistoryEvent(time_ms=self._now_ms, kind=kind, text=text, cause=cause)
        self._number(replace(event, node=node, resource=resource))

    def _number(self, event: HistoryEvent) -> HistoryEvent:
        self.memory.numbers.event += 1
        episode = self._episode.number if self._episode is not None else 0
        self._pages.events.append(replace(event, number=self.memory.numbers.event, episode=episode))
        return self._pages.events[-1]
