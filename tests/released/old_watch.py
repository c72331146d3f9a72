"""The failover by the check of 0.4.0, behind the interface that `paceline sim services` drives.

Its decision, its observer and its choice of checkers are its own code. The threads around them
(`api.service_checks` of that release) are repeated here as steps.
"""

from functools import partial
from importlib import import_module

import msgspec
from tests.released.old_release import old_release
from tests.released.old_replica import modules_of

from paceline.model.service.check_settings import parse_target
from paceline.services.questions import AskNetwork, AskServer, Publish
from paceline.services.survey import Survey, read_watched

RELEASE = "0db21573"
BUSY_MS, NETWORK_MS = 250, 2_000


def old_watch_maker():
    with modules_of(old_release(RELEASE)):
        checks = import_module("paceline.model.service.service_checks")
        failover = import_module("paceline.model.service.service_failover")
    return partial(OldWatch, checks, failover)


class OldWatch:
    def __init__(self, checks, failover, node, _passes):
        self._checks, self._failover, self._node = checks, failover, node
        self.due_ms = self._memory = self._standing = self._observer = self._result = None
        self._configuration = self._open = self._next = None
        self._ask_ms = self._connected_until_ms = self._began_ms = 0
        self._problem, self._is_cut_off, self._dead, self._sent = "", False, (), {}

    def follow(self, snapshot, now_ms):
        if snapshot.configuration is not self._configuration:
            self._configuration = snapshot.configuration
            (self._watched,) = read_watched(snapshot.configuration)
            self._is_managed = Survey(snapshot).is_managed(self._watched, self._node)
        if not self._watched.checks:
            return
        self._check, self._host = self._watched.checks[0], self._watched.addresses[0]
        before, now = self._standing, Survey(snapshot).standing_of(self._watched)
        self._standing = now
        self._unplugged = self._failover.find_unplugged(snapshot.status.nodes, self._host)
        if before is None:
            mark = now.marks[self._node]
            kept = mark if mark in self._failover.FAILED_MARKS else ""
            self._memory, self.due_ms = self._failover.Memory(mark=kept, marked_ms=now_ms), now_ms
        elif (before.holders, before.is_up) != (now.holders, now.is_up):
            self._ask_ms = now_ms
        checkers = self._checks.choose_checkers(
            list(now.published), now.holders, now.results, is_up=now.is_up
        )
        if self._node not in checkers:
            self._observer = self._result = self._open = self._next = None
        elif self._observer is None:
            verdict, self._ask_ms = self._checks.verdict_of(now.results), now_ms
            self._observer = self._checks.Observer(
                node=self._node, check=self._check, before=verdict
            )

    def follow_interfaces(self, interfaces, now_ms):
        self._dead = interfaces.dead

    def take(self, question, reply, *, now_ms, wall_ms):
        if question is not self._open:
            return
        self._open, standing = None, self._standing
        is_local = self._node in standing.holders
        if isinstance(question, AskNetwork):
            is_cut_off = not (reply.others or reply.address)
            self._connected_until_ms = 0 if is_cut_off else now_ms + NETWORK_MS
        else:
            self._problem = "" if reply.outcome.passes else reply.text
            may_be_cause = self._problem and not is_local and not self._unplugged & standing.holders
            is_cut_off = bool(may_be_cause) and standing.marks[self._node] == "no-carrier"
            if not may_be_cause or not standing.is_up:
                self._connected_until_ms = 0
            elif not is_cut_off and now_ms > self._connected_until_ms:
                self._next = AskNetwork(resource="web", address=self._host)
                return
        was_cut_off, self._is_cut_off = self._is_cut_off, is_cut_off
        if self._problem and was_cut_off and not is_cut_off:
            return
        self._result = self._observer.see(
            self._problem,
            is_local=is_local,
            is_cut_off=is_cut_off,
            began_ms=self._began_ms,
            now_ms=wall_ms,
        )
        if self._ask_ms <= now_ms - (wall_ms - self._began_ms):  # No move has woken it meanwhile.
            self._ask_ms = now_ms + self._observer.pause_ms(self._check.interval_ms, wall_ms)

    def step(self, *, now_ms, wall_ms):
        if self._standing is None:
            return []
        result = self._result and msgspec.json.encode(self._result).decode()
        effects = self._ask(now_ms, wall_ms) + self._set("paceline-check-web", result, True)
        if now_ms >= self.due_ms:
            self.due_ms = now_ms + BUSY_MS
            self._memory, mark = self._failover.decide(self._memory, self._evidence(), now_ms)
            if mark != self._standing.marks[self._node]:
                self._sent.pop("paceline-avoid-web", None)
                effects += self._set("paceline-avoid-web", str(mark) or None, False)
        return effects

    def _ask(self, now_ms, wall_ms):
        if self._next:
            self._open, self._next = self._next, None
        elif self._observer and not self._open and now_ms >= self._ask_ms:
            check, self._began_ms = self._check, wall_ms
            self._open = AskServer(
                resource="web",
                check=check.key,
                place="",
                target=parse_target(check.url),
                timeout_ms=check.timeout_ms,
            )
        else:
            return []
        return [self._open]

    def _set(self, name, value, is_private):
        if self._sent.get(name, "") == value:
            return []
        self._sent[name] = value
        return [Publish(node=self._node, values=((name, value),), is_private=is_private)]

    def _evidence(self):
        standing = self._standing
        return self._failover.Evidence(
            node=self._node,
            marks=standing.marks,
            holder=standing.holder,
            is_up=standing.is_up,
            is_managed=self._is_managed,
            host=self._host,
            addresses=self._watched.addresses,
            routes=standing.routes,
            is_ready=self._node not in standing.not_ready,
            is_cut_off=any(x.is_cut_off for x in standing.results if x.node == self._node),
            verdict=self._checks.verdict_of(standing.results),
            dead_interfaces=self._dead,
        )
