"""Watch all services from one node. The API service and the simulator both drive this class.

The driver passes in the cluster's state, the interfaces and the replies. After each of these, and
at `due_ms`, it calls `step` and carries out the effects in order. Questions run side by side.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface

from paceline.model.configuration import Configuration
from paceline.model.resource_tree import virtual_ips
from paceline.model.service.check_result import RESULT_PREFIX
from paceline.model.service.decision import AVOID_PREFIX, DECISION_PREFIX
from paceline.model.service.observation import OBSERVATION_PREFIX, Passes
from paceline.model.service.preference import FAILBACK_PREFIX
from paceline.model.service.server_answer import ANSWER_PREFIX
from paceline.model.snapshot import Snapshot
from paceline.services.observer import Interfaces
from paceline.services.questions import (
    AbortConnections,
    Effect,
    Publish,
    Question,
    Reply,
    SavePasses,
)
from paceline.services.service_watch import ServiceWatch, Wanted
from paceline.services.survey import Survey, read_watched

RESEND_MS = 2_000
"""A change that the cluster's state does not show by then is sent again."""
EARLIER_PASSES_MAX = 200
_PREFIXES = (OBSERVATION_PREFIX, RESULT_PREFIX, DECISION_PREFIX, AVOID_PREFIX, FAILBACK_PREFIX)


class NodeWatch:
    """All that one node does for the checks and the failover of services.

    `now_ms` is by the monotonic clock, and `wall_ms` counts from 1970.
    """

    def __init__(self, passes: Passes) -> None:
        """`passes` is from the last `SavePasses` of an earlier process."""
        self._passes, self._interfaces = passes, Interfaces()
        self._configuration: Configuration | None = None
        self._survey: Survey | None = None
        self._services: dict[str, ServiceWatch] = {}
        self._leftovers: list[str] = []
        self._sent: dict[tuple[str, str], tuple[str | None, int]] = {}
        self._aborted: dict[str, set[str]] = {}

    @property
    def due_ms(self) -> int | None:
        """When `step` has work without any news; None if nothing is watched."""
        return min((min(x.look_ms, x.ask_ms) for x in self._services.values()), default=None)

    def follow(self, snapshot: Snapshot, now_ms: int) -> None:
        """Take the cluster's state, with the private attributes among the others.

        Pass the same `Configuration` object for as long as it does not change.
        """
        self._survey = survey = Survey(snapshot)
        if snapshot.configuration is not self._configuration:
            self._configuration, known = snapshot.configuration, self._services
            self._services = {
                each.resource: known[each.resource]
                if each.resource in known and known[each.resource].watched == each
                else ServiceWatch(each, survey, self._passes)
                for each in read_watched(snapshot.configuration)
            }
            self.follow_interfaces(self._interfaces, now_ms)
        for service in self._services.values():
            service.follow(survey, now_ms)
        self._leftovers = [
            name
            for name in survey.attributes.get(survey.node, ())
            for prefix in _PREFIXES
            if name.startswith(prefix) and name.removeprefix(prefix) not in self._services
        ]

    def follow_interfaces(self, interfaces: Interfaces, now_ms: int) -> None:
        """Take this node's interfaces, at first and after each change."""
        self._interfaces = interfaces
        resources = self._configuration.resources if self._configuration else ()
        moving = {*virtual_ips(resources).values()}.union(
            *(x.watched.addresses for x in self._services.values() if x.watched.has_own_addresses)
        )
        fixed = tuple(x for x in interfaces.addresses if str(ip_interface(x).ip) not in moving)
        for service in self._services.values():
            service.observer.follow_interfaces(replace(interfaces, addresses=fixed), now_ms)
            service.look_ms = now_ms

    def take(self, question: Question, reply: Reply, *, now_ms: int, wall_ms: int) -> None:
        """Take the reply to a question. Every question must get one."""
        if service := self._services.get(question.resource):
            service.take(question, reply, now_ms, wall_ms)

    def step(self, *, now_ms: int, wall_ms: int) -> list[Effect]:
        """Look at the services that have news or are due, and return what is to be done."""
        if (survey := self._survey) is None:
            return []
        self._sent = {key: x for key, x in self._sent.items() if now_ms - x[1] < RESEND_MS}
        effects: list[Effect] = []
        own: dict[str, str | None] = dict.fromkeys(self._leftovers)
        for service in self._services.values():
            if service.look_ms <= now_ms:
                wanted = service.look(now_ms, wall_ms)
                own |= wanted.attributes
                effects += self._act(survey, service.watched.resource, wanted, now_ms)
                effects += self._save(service.observer.passes)
        due = (each for each in self._services.values() if each.ask_ms <= now_ms)
        return [
            *(question for each in due for question in each.ask(now_ms)),
            *effects,
            *self._publish(survey, survey.node, self._answers(survey), now_ms, is_private=False),
            *self._publish(survey, survey.node, own, now_ms, is_private=True),
        ]

    def _answers(self, survey: Survey) -> dict[str, str | None]:
        """Return the attributes of the warm servers. Those that nobody asks any more go."""
        present = (x for x in survey.attributes.get(survey.node, ()) if x.startswith(ANSWER_PREFIX))
        wanted = (pair for each in self._services.values() for pair in each.server_answer.items())
        return dict.fromkeys(present) | dict(wanted)

    def _act(self, survey: Survey, name: str, wanted: Wanted, now_ms: int) -> Iterator[Effect]:
        for node, mark in wanted.marks.items():
            values = {AVOID_PREFIX + name: str(mark) or None}
            yield from self._publish(survey, node, values, now_ms, is_private=False)
        values = {FAILBACK_PREFIX + name: wanted.failback}
        yield from self._publish(survey, survey.node, values, now_ms, is_private=False)
        for node in wanted.silent:
            values = dict.fromkeys((RESULT_PREFIX + name, DECISION_PREFIX + name))
            yield from self._publish(survey, node, values, now_ms, is_private=True)
        for address in sorted(wanted.dead_addresses - self._aborted.get(name, set())):
            yield AbortConnections(address=address)
        self._aborted[name] = wanted.dead_addresses

    def _publish(
        self,
        survey: Survey,
        node: str,
        values: dict[str, str | None],
        now_ms: int,
        *,
        is_private: bool,
    ) -> list[Publish]:
        """Return the change for the values that a node does not have, and was not just sent."""
        present = survey.attributes.get(node, {})
        changed = tuple(
            (name, value)
            for name, value in values.items()
            if value != self._sent.get((node, name), (present.get(name), 0))[0]
        )
        self._sent.update({(node, name): (value, now_ms) for name, value in changed})
        return [Publish(node=node, values=changed, is_private=is_private)] if changed else []

    def _save(self, more: Passes) -> list[SavePasses]:
        """The passes of a stopped service are kept too, so only the oldest are dropped."""
        known = self._passes
        if all(x in known.passed for x in more.passed) and all(
            x in known.served for x in more.served
        ):
            return []
        own = [each.observer.passes for each in self._services.values()]
        self._passes = Passes(
            passed=_with_earlier([key for each in own for key in each.passed], known.passed),
            served=_with_earlier([key for each in own for key in each.served], known.served),
        )
        return [SavePasses(passes=self._passes)]


def _with_earlier(present: list[str], earlier: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(dict.fromkeys((*present, *earlier)))[: len(present) + EARLIER_PASSES_MAX]
