"""How each request of the socket is answered."""

import asyncio
import pwd
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import partial
from ipaddress import ip_address
from itertools import count
from typing import ParamSpec, Protocol, TypeVar, assert_never

import msgspec
from msgspec.structs import replace

from paceline.adapters.process.stamps import stamp_of_process
from paceline.adapters.remote.frames import Question
from paceline.cib.access.own_values import find_invalid_attribute
from paceline.cib.access.remote_scope import (
    OwnWork,
    find_own_work,
    readable_share,
    readable_status,
    with_own_change,
)
from paceline.cib.features import adoption_freeze as hold
from paceline.cib.options.node_attributes import TERMINATE
from paceline.daemon.managed import Unmanaged, read_unmanaged
from paceline.daemon.notes import NoteLog
from paceline.daemon.permissions import (
    NOT_OWN_WORK,
    RIGHTS,
    Readable,
    active_on,
    find_refusal,
    find_remote_effect,
    find_remote_refusal,
    find_restricted,
    may_have_effect,
    readable_by,
    reads_all_status,
)
from paceline.daemon.stored_attributes import CLIENT, with_stored
from paceline.daemon.terminate import askers_of, with_asker
from paceline.model.errors import InvalidRequestError, PacelineError
from paceline.model.gateways import Address
from paceline.model.health.node_report import NodeReport
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.replan_reasons import replan_text
from paceline.model.rights import ENABLE, Right
from paceline.model.service.observation import Hearing
from paceline.model.status import ChangeOrigin, ClusterStatus, EngineOutage
from paceline.model.text.plain_text import as_plain_json, as_plain_text
from paceline.model.values.node_name import find_name
from paceline.ports.clock import Clock
from paceline.ports.daemon_protocol import (
    Ask,
    AskChange,
    AskClearHistory,
    AskConfigure,
    AskConfirmOff,
    AskDeclareFailed,
    AskFence,
    AskForgetFencing,
    AskForgetNode,
    AskHear,
    AskIdentify,
    AskInternals,
    AskRelease,
    AskSetAttributes,
    AskSetTicket,
    AskShutdown,
    AskState,
    AskStoreAttributes,
    AskSubscribe,
    AskTryConfigure,
    AskWait,
    AskWatch,
    Goal,
    Part,
    parse_request,
)
from paceline.replica.driven import DrivenReplica
from paceline.replica.identity import Identity
from paceline.replica.member.requests.pending_requests import wants_durable
from paceline.replica.requests import (
    SURVIVORS_ONLY,
    ClearHistory,
    Configure,
    ConfirmOff,
    DeclareFailed,
    FenceNode,
    ForgetFencing,
    ForgetNode,
    Outcome,
    ReleaseActivation,
    Request,
    RequestAnswer,
    SetAttributes,
    SetTicket,
    Shutdown,
)

ANSWER_MS_MAX = 50_000
"""How long a change may take before it is `unknown`; below the clients' own limit of 60 s."""
FENCE_MS_MAX = 3_600_000
"""Fencing has its own, longer limits (devices, retries); this only bounds the waiting."""
ATTRIBUTE_DELAY_MS_MAX = 3_600_000
NAME_LENGTH_MAX = 64
SUBSCRIPTION_LOOK_MS = 100
"""How often a subscription looks for new notes."""
NAMING_INTERNALS = (
    "in-flight", "plan-wanted", "scheduler-failures", "timers", "loop-longest-turns",
)  # fmt: skip
"""The internals whose text may name a resource, an attribute or a ticket."""
HELD = (
    "cannot turn off maintenance mode or enable fencing during a migration from or to Pacemaker: "
    "see 'paceline adopt status', and finish the migration with 'paceline adopt finish'"
)

UNPLANNABLE = (
    "the scheduler cannot compute a plan for this configuration ({error}), so the cluster could "
    "not recover any resource with it. Nothing was changed"
)

Json = dict[str, object]
PlanTrial = Callable[[bytes, bytes, ClusterStatus], Awaitable[str]]
"""Takes the running and the submitted configuration; returns why only the latter has no plan."""
NetworkProbe = Callable[[Address], Awaitable[Hearing | None]]
"""Takes a virtual IP; returns who answers in its network, or None if that cannot be asked."""
ProcessStamp = Callable[[int], str]
"""Returns the stamp of the process with this pid, and "" if none runs."""
_Arguments = ParamSpec("_Arguments")
_Result = TypeVar("_Result")

_NOT_REACHED = {
    Goal.IDLE: "the cluster has not settled",
    Goal.QUORATE: "there is no quorum",
    Goal.SETTLED: "the cluster has not settled, or has no quorum,",
}


class Checker(Protocol):
    """Says what is wrong with a submitted configuration; runs in a thread."""

    def __call__(self, running: bytes, submitted: bytes, *, is_forced: bool) -> str:
        """Return the problems in sentences, empty where there are none."""
        ...


class RunAside(Protocol):
    """Runs slow work without stalling the loop, as `asyncio.to_thread` does."""

    def __call__(
        self,
        work: Callable[_Arguments, _Result],
        /,
        *args: _Arguments.args,
        **kwargs: _Arguments.kwargs,
    ) -> Awaitable[_Result]:
        """Return what the work returns."""
        ...


class Driven(Protocol):
    """The part of `driver.Driver` that answers need; the simulator has its own."""

    @property
    def replica(self) -> DrivenReplica:
        """The replica, for reading."""
        ...

    @property
    def changes(self) -> int:
        """How many events may have changed configuration or status."""
        ...

    @property
    def is_leaving(self) -> bool:
        """Whether the daemon is about to end."""
        ...

    async def submit(
        self, request_id: RequestId, request: Request, *, timeout_ms: int
    ) -> RequestAnswer:
        """Submit a request and return its answer; `unknown` where none comes in time."""
        ...

    async def wait_until(self, is_reached: Callable[[], bool], *, timeout_ms: int) -> bool:
        """Wait until the condition holds; say whether it did in time."""
        ...

    async def wait_for_whole(self) -> None:
        """Wait until the replica may be read."""
        ...

    def internals(self) -> dict[str, str]:
        """Return the driver's own figures."""
        ...


@dataclass(frozen=True, slots=True, kw_only=True)
class Peer:
    """Who asks: by the socket's credentials. `is_trusted`: root or hacluster."""

    uid: int
    pid: int
    is_trusted: bool
    remote: NodeName | None = None
    """The remote node that asks, by its key; then it is no user of this machine."""

    @property
    def user(self) -> str:
        """The account's name, or its number where it has none."""
        if self.remote:
            return f"root@{self.remote}"
        try:
            return pwd.getpwuid(self.uid).pw_name
        except KeyError:
            return str(self.uid)


class Answerer:
    """Answers requests from the driver's replica."""

    def __init__(
        self,
        driver: Driven,
        *,
        identity: Identity,
        notes: NoteLog,
        clock: Clock,
        check_configuration: Checker,
        find_plan_error: PlanTrial | None = None,
        probe_network: NetworkProbe | None = None,
        stamp_of: ProcessStamp | None = None,
        figures: Callable[[], dict[str, str]] = dict,
        is_engine_blocked: Callable[[], bool] = lambda: False,
        is_engine_hung: Callable[[], bool] = lambda: False,
        find_engine_outage: Callable[[], EngineOutage | None] = lambda: None,
        reports: Callable[[], tuple[NodeReport, ...]] = tuple,
        run_aside: RunAside = asyncio.to_thread,
    ) -> None:
        """Answer for this node; `figures` are those of the adapters, for people."""
        self._is_engine_blocked, self._is_engine_hung = is_engine_blocked, is_engine_hung
        self._find_engine_outage = find_engine_outage
        self._figures = figures
        self._reports = reports
        self._run_aside = run_aside
        self._driver = driver
        self._identity = identity
        self._notes = notes
        self._clock = clock
        self._check = check_configuration
        self._find_plan_error = find_plan_error
        self._probe_network = probe_network
        self.stamp_of = stamp_of or partial(stamp_of_process, identity.boot_id)
        self._numbers = count(1)
        self._unmanaged: Unmanaged | None = None

    async def answer(self, ask: Ask, peer: Peer) -> bytes:
        """Return the answer to any request but a subscription, as one JSON line."""
        refused = await self.find_refusal(ask, peer)
        if refused is not None:
            return encode_line(refused)
        match ask:
            case AskState():
                return await self._state(ask, peer)
            case AskStoreAttributes():
                return encode_line(await self._store(ask, peer))
            case AskWait():
                return encode_line(await self._wait(ask, peer))
            case AskWatch():
                return encode_line(await self._watch(ask))
            case AskHear():
                return encode_line(await self._hear(ask))
            case AskIdentify():
                owner = {"node": self._identity.node, "pid": peer.pid}
                return encode_line({"ok": True, **owner, "stamp": self.stamp_of(peer.pid)})
            case AskInternals():
                internals = self._internals() | await self._blanked(ask, peer)
                return encode_line({"ok": True, "internals": internals})
            case AskSubscribe():
                return encode_line(
                    refusal(
                        "bad-request", "a subscription cannot be answered with a single response"
                    )
                )
            case (
                AskConfigure()
                | AskSetAttributes()
                | AskClearHistory()
                | AskDeclareFailed()
                | AskSetTicket()
                | AskFence()
                | AskConfirmOff()
                | AskForgetFencing()
                | AskForgetNode()
                | AskRelease()
                | AskShutdown()
            ):
                return encode_line(await self._change(ask, peer))
            case _:
                assert_never(ask)

    async def answer_remote(self, node: NodeName, question: Question) -> bytes:
        """Return the answer to a remote node's tool; asked of the next holder again, the same."""
        try:
            ask = parse_request(question.request)
            if isinstance(ask, AskChange):
                ask = replace(ask, request_id=f"remote/{node}/{question.name[:NAME_LENGTH_MAX]}")
            return await self.answer(ask, Peer(uid=-1, pid=0, is_trusted=False, remote=node))
        except (InvalidRequestError, UnicodeError) as problem:
            return encode_line(refusal("bad-request", str(problem)))

    async def _work_of(self, node: NodeName) -> OwnWork:
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        active = active_on(replica.status(), node)
        return await self._run_aside(find_own_work, replica.configuration, node, active)

    async def find_refusal(self, ask: Ask, peer: Peer) -> Json | None:
        """Return the answer to who may not ask this, None to who may.

        Of the state everybody gets what he may read.
        """
        if peer.remote:
            problem = find_remote_refusal(OwnWork(peer.remote), ask)
            if problem and isinstance(ask, AskSetAttributes):
                problem = find_remote_refusal(await self._work_of(peer.remote), ask)
            return refusal("not-permitted", problem) if problem else None
        if not peer.is_trusted and RIGHTS[type(ask)] is Right.EVERYTHING:
            return refusal("not-permitted", "only root and hacluster may do this")
        user = find_restricted(ask.user, peer.user, is_trusted=peer.is_trusted)
        if not user or isinstance(ask, AskState):
            return None
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        if isinstance(ask, AskConfigure) and ask.based_on != replica.version:
            # What is looked at here has to be what the change is applied to.
            return refusal(
                "version-moved", "the configuration was changed by someone else in the meantime"
            )
        if RIGHTS[type(ask)] is Right.NOTHING or ENABLE not in replica.configuration:
            return None
        problem = await self._run_aside(
            find_refusal, user, replica.configuration, ask, replica.status()
        )
        return refusal("not-permitted", problem) if problem else None

    async def _blanked(self, ask: Ask, peer: Peer) -> dict[str, str]:
        """Return empty values for the internals that may name what the user may not read."""
        user = find_restricted(ask.user, peer.user, is_trusted=peer.is_trusted)
        running = self._driver.replica.configuration
        if user and not await self._run_aside(reads_all_status, user, running):
            return dict.fromkeys(NAMING_INTERNALS, "")
        return {}

    async def _read_unmanaged(self) -> Unmanaged:
        await self._driver.wait_for_whole()
        replica, known = self._driver.replica, self._unmanaged
        status = replica.status_for_client(with_private=False, with_history=False)
        if known is None or not known.is_current(replica.version, status):
            known = self._unmanaged = await self._run_aside(
                read_unmanaged, replica.configuration, replica.version, status
            )
        return known

    async def _state(self, ask: AskState, peer: Peer) -> bytes:
        user = find_restricted(ask.user, peer.user, is_trusted=peer.is_trusted)
        # This may wait, so it comes first: all that follows is of one moment.
        unmanaged = await self._read_unmanaged() if ask.conditions_of and not user else None
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        parts: Json = {"ok": True, "version": replica.version}
        if Part.CONFIGURATION in ask.parts and replica.internals().get("change-pending"):
            parts["is_pending"] = True
        if unmanaged is not None:
            parts["conditions"] = {
                "is_managed": ask.conditions_of not in unmanaged.resources,
                "barred": unmanaged.barred.get(ask.conditions_of, ()),
                "era": replica.era(),
                "is_vote_needed": replica.is_vote_needed(),
                "has_majority": replica.has_majority(),
                "is_settled": replica.is_settled(),
            }
        status = None
        if Part.STATUS in ask.parts:
            # An ACL's XPath may depend on the history, so filters always get the whole status.
            is_whole = ask.with_history or bool(user or peer.remote)
            status = replica.status_for_client(with_private=ask.with_private, with_history=is_whole)
        shown = Readable(configuration=replica.configuration, status=status)
        # Agents ask for the status alone, often, and have no use for the reports.
        reports = self._reports() if Part.CONFIGURATION in ask.parts and not peer.remote else ()
        if peer.remote:
            status = replace(status, local_node=peer.remote) if status is not None else None
            share, work = replica.configuration, OwnWork(peer.remote)
            # Its clones are read from the configuration, which most requests of agents can skip.
            if Part.CONFIGURATION in ask.parts or (
                status and readable_status(status, work) != status
            ):
                work = await self._work_of(peer.remote)
                status = status and readable_status(status, work)
            if Part.CONFIGURATION in ask.parts:
                share = await self._run_aside(readable_share, share, work)
            shown = Readable(configuration=share, status=status)
        elif user and ENABLE in replica.configuration:
            running = replica.configuration
            shown = await self._run_aside(readable_by, user, running, status or replica.status())
            if reports and not await self._run_aside(reads_all_status, user, running):
                reports = ()
            if shown.configuration is None:
                problem = await self._run_aside(find_refusal, user, running, ask)
                problem = problem or f"user '{user}' has no read permission"
                return encode_line(refusal("not-permitted", problem))
        if Part.CONFIGURATION in ask.parts and shown.configuration is not None:
            parts["configuration"] = shown.configuration.decode()
            if shown.is_partial:
                parts["is_partial"] = True
            if shown.is_read_only:
                parts["is_read_only"] = True
        if Part.STATUS in ask.parts and shown.status is not None:
            status = replace(
                shown.status,
                is_engine_blocked=self._is_engine_blocked(),
                is_engine_hung=self._is_engine_hung(),
                engine_outage=self._find_engine_outage(),
                reports=reports,
            )
            parts["status"] = msgspec.Raw(as_plain_json(msgspec.json.encode(status)))
        return msgspec.json.encode(parts) + b"\n"

    async def _wait(self, ask: AskWait, peer: Peer) -> Json:
        replica = self._driver.replica

        def is_quorate() -> bool:
            return replica.status().is_quorate

        def is_settled() -> bool:
            return replica.is_idle() and is_quorate()

        goals = {Goal.IDLE: replica.is_idle, Goal.QUORATE: is_quorate, Goal.SETTLED: is_settled}
        began_ms = self._clock.now_ms()
        is_reached = await self._driver.wait_until(goals[ask.until], timeout_ms=ask.timeout_ms)
        waited_ms = ask.waited_ms + self._clock.now_ms() - began_ms
        record: Json = {"ok": is_reached, "is_reached": is_reached, "waited_ms": waited_ms}
        if not is_reached:
            record["code"] = "timeout"
            busy = (replica.internals() | await self._blanked(ask, peer))["in-flight"]
            record["message"] = (
                f"{_NOT_REACHED[ask.until]} after {(ask.waited_ms + ask.timeout_ms) / 1000:g} "
                f"s{f'; in progress: {busy}' if busy else ''}"
            )
        return record

    async def _watch(self, ask: AskWatch) -> Json:
        def mark() -> str:
            life = f"{self._identity.boot_id}/{self._identity.incarnation}"
            trouble = self._is_engine_blocked() + self._is_engine_hung()
            return f"{life}/{self._driver.changes}/{trouble}"

        await self._driver.wait_until(lambda: mark() != ask.seen, timeout_ms=ask.timeout_ms)
        return {"ok": True, "mark": mark()}

    async def _hear(self, ask: AskHear) -> Json:
        try:
            address = ip_address(ask.address)
        except ValueError as problem:
            return refusal("bad-request", str(problem))
        hearing = await self._probe_network(address) if self._probe_network else None
        return {"ok": True, "hearing": msgspec.to_builtins(hearing)}

    def _internals(self) -> dict[str, str]:
        return {
            "software": self._identity.version,
            "node": self._identity.node,
            "boot-id": self._identity.boot_id,
            "incarnation": str(self._identity.incarnation),
            **self._driver.internals(),
            **self._figures(),
            "log-lines-lost": str(self._notes.lost),
            **self._driver.replica.internals(),
        }

    async def _store(self, ask: AskStoreAttributes, peer: Peer) -> Json:
        """Try only once: a retry for an agent that was killed could overwrite a later change."""
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        running, version = replica.configuration, replica.version
        is_pending = bool(replica.internals().get("change-pending"))
        try:
            changed = await self._run_aside(with_stored, running, self._identity.node, ask.values)
        except PacelineError as problem:
            return refusal("invalid", str(problem))
        # A repeated request must not succeed merely because the first one is still pending.
        if changed == running and not is_pending:
            return to_record(RequestAnswer(outcome=Outcome.ACKNOWLEDGED, version=version))
        change = AskConfigure(
            configuration=changed.decode(), based_on=version, user=ask.user, client=CLIENT,
            durable=True,
        )  # fmt: skip
        refused = await self.find_refusal(change, peer)
        # Clients wait for this in a promotion. The scheduler reads these attributes as it does
        # transient ones, which get no trial plan either.
        return refused or await self._change(change, peer, needs_trial=False)

    async def _change(self, ask: AskChange, peer: Peer, *, needs_trial: bool = True) -> Json:
        if isinstance(ask, AskTryConfigure) or (isinstance(ask, AskForgetNode) and ask.is_trial):
            return {"ok": True}
        if isinstance(ask, AskConfigure) and peer.remote:
            work = await self._work_of(peer.remote)
            await self._driver.wait_for_whole()
            replica = self._driver.replica
            if ask.based_on != replica.version:
                return refusal(
                    "version-moved", "the configuration was changed by someone else in the meantime"
                )
            whole = await self._run_aside(
                with_own_change, replica.configuration, ask.configuration.encode(), work
            )
            if whole is None:
                return refusal("not-permitted", NOT_OWN_WORK)
            ask = replace(ask, configuration=whole.decode())
        if peer.remote and may_have_effect(self._driver.replica.configuration, ask):
            await self._driver.wait_for_whole()
            replica = self._driver.replica
            problem = await self._run_aside(
                find_remote_effect, peer.remote, replica.configuration, ask, replica.status()
            )
            if problem:
                return refusal("not-permitted", problem)
        if isinstance(ask, AskConfigure):
            problem = await self._run_aside(
                self._check,
                self._driver.replica.configuration,
                ask.configuration.encode(),
                is_forced=ask.force,
            )
            if problem:
                return refusal("invalid", problem)
            if ask.client != hold.CLIENT and await self._run_aside(
                hold.is_broken_by, self._driver.replica.configuration, ask.configuration.encode()
            ):
                return refusal("held", HELD)
            if needs_trial and (error := await self._try_plan(ask)):
                return refusal("invalid", UNPLANNABLE.format(error=error))
            if TERMINATE in ask.configuration:
                await self._name_askers(ask, peer)
        if isinstance(ask, AskSetAttributes) and (problem := find_invalid_attribute(ask.values)):
            return refusal("invalid", problem)
        request = self._to_request(ask, peer)
        name = ask.request_id or self._next_id()
        limit_ms = FENCE_MS_MAX if isinstance(ask, AskFence | AskShutdown) else ANSWER_MS_MAX
        answer = await self._driver.submit(RequestId(name), request, timeout_ms=limit_ms)
        return to_record(answer, must_be_durable=wants_durable(request))

    async def _try_plan(self, ask: AskConfigure) -> str:
        """Return why no plan can be computed after this change. `force` does not skip this."""
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        if self._find_plan_error is None or ask.based_on != replica.version:
            return ""  # The replica refuses a change of another version.
        submitted = ask.configuration.encode()
        return await self._find_plan_error(replica.configuration, submitted, replica.status())

    async def _name_askers(self, ask: AskConfigure, peer: Peer) -> None:
        """Say who sets `terminate`, before the change can lead to a plan."""
        running, submitted = self._driver.replica.configuration, ask.configuration.encode()
        for each in await self._run_aside(askers_of, running, submitted, _author(ask, peer)):
            await self._driver.submit(RequestId(self._next_id()), each, timeout_ms=ANSWER_MS_MAX)

    def _next_id(self) -> str:
        me = self._identity
        return f"{me.node}/{me.boot_id}/{me.incarnation}/client-{next(self._numbers)}"

    def _to_request(self, ask: AskChange, peer: Peer) -> Request:
        match ask:
            case AskConfigure():
                origin = ChangeOrigin(
                    time_ms=self._clock.wall_ms(),
                    user=_author(ask, peer),
                    client=ask.client,
                    node=self._identity.node,
                )
                return Configure(
                    based_on=ask.based_on,
                    configuration=ask.configuration.encode(),
                    origin=origin,
                    is_forced=ask.force,
                    is_repeated=ask.repeated,
                    wants_durable=ask.durable or peer.remote is not None,
                    continues=ask.continues,
                )
            case AskSetAttributes():
                node = self._node(ask.node) if ask.node else peer.remote or self._identity.node
                values = with_asker(self._attributes_as_kept(node, ask.values), _author(ask, peer))
                delay_ms = min(max(0, ask.delay_ms), ATTRIBUTE_DELAY_MS_MAX)
                return SetAttributes(
                    node=node, values=values, delay_ms=delay_ms, is_private=ask.private
                )
            case AskClearHistory():
                return ClearHistory(
                    resources=ask.resources,
                    nodes=tuple(map(self._node, ask.nodes)),
                    only_failed=ask.only_failed,
                    task=ask.task,
                    interval_ms=ask.interval_ms,
                    user=_author(ask, peer),
                    origin=self._identity.node,
                )
            case AskDeclareFailed():
                return DeclareFailed(resource=ask.resource, node=self._node(ask.node))
            case AskSetTicket():
                return SetTicket(
                    ticket=self._ticket_as_kept(ask.ticket),
                    values=tuple(ask.values.items()),
                    is_removed=ask.remove,
                    wants_durable=ask.durable,
                )
            case AskFence():
                return FenceNode(
                    target=self._node(ask.node),
                    task=ask.task,
                    client=ask.client or peer.user,
                    delay_ms=ask.delay_ms,
                )
            case AskConfirmOff():
                return ConfirmOff(target=self._node(ask.node), user=ask.user or peer.user)
            case AskForgetFencing():
                return ForgetFencing(target=self._node(ask.node))
            case AskForgetNode():
                return ForgetNode(node=self._node(ask.node), is_off=ask.is_off)
            case AskRelease():
                user = _author(ask, peer)
                return ReleaseActivation(
                    resource=ask.resource, node=self._node(ask.node), user=user
                )
            case AskShutdown():
                return Shutdown()
            case _:
                assert_never(ask)

    def _node(self, name: str) -> NodeName:
        """Return a node's name as the cluster writes it; people write it in any case."""
        if name == self._identity.node:
            return self._identity.node
        known = (node.name for node in self._driver.replica.status().nodes)
        return NodeName(find_name(name, known) or name)

    def _ticket_as_kept(self, ticket: str) -> str:
        if not _may_be_shown(ticket):
            return ticket
        return _as_kept(ticket, (each.ticket for each in self._driver.replica.status().tickets))

    def _attributes_as_kept(
        self, node: NodeName, values: Mapping[str, str | None]
    ) -> tuple[tuple[str, str | None], ...]:
        if not any(map(_may_be_shown, values)):
            return tuple(values.items())
        nodes = self._driver.replica.status().nodes
        kept = [name for each in nodes if each.name == node for name, _ in each.attributes]
        return tuple((_as_kept(name, kept), value) for name, value in values.items())

    async def follow(self, ask: AskSubscribe, peer: Peer) -> AsyncIterator[bytes]:
        """Yield the answer to a subscription, then its notes, until the caller stops."""
        refused = await self.find_refusal(ask, peer)
        if refused is not None:
            yield encode_line(refused)
            return
        subscription = self._notes.subscribe(ask.level)
        if subscription is None:
            yield encode_line(refusal("busy", "too many subscriptions, or an unknown level"))
            return
        try:
            yield encode_line({"ok": True})
            while not self._driver.is_leaving:
                while subscription.waiting:
                    time_ms, note = subscription.waiting.popleft()
                    record = {**msgspec.structs.asdict(note), "facts": dict(note.facts)}
                    yield encode_line({"note": {"time_ms": time_ms, **record}})
                if subscription.lost:
                    lost, subscription.lost = subscription.lost, 0
                    yield encode_line({"lost": lost})
                await asyncio.sleep(SUBSCRIPTION_LOOK_MS / 1000)
        finally:
            self._notes.unsubscribe(subscription)


def _author(ask: AskChange, peer: Peer) -> str:
    """Return the user in whose name a change is made."""
    return ask.user if ask.user and peer.is_trusted else peer.user


def _may_be_shown(name: str) -> bool:
    """Say whether the name may stand for one with control characters, which is shown like this."""
    return "\\x" in name


def _as_kept(shown: str, kept: Iterable[str]) -> str:
    """Return the name that is kept for one that was shown, so that it can be removed."""
    return next((name for name in kept if as_plain_text(name) == shown), shown)


def to_record(answer: RequestAnswer, *, must_be_durable: bool = False) -> Json:
    """Return a replica's answer as it goes to the client."""
    is_ok = answer.outcome in (Outcome.ACKNOWLEDGED, Outcome.NOT_YET_SAFE)
    record: Json = {
        "ok": is_ok,
        "outcome": answer.outcome.value,
        "code": answer.code,
        "detail": answer.detail,
        "version": answer.version,
    }
    if answer.outcome is Outcome.NOT_YET_SAFE:
        record["waits_for"] = answer.detail
        if must_be_durable and answer.code != SURVIVORS_ONLY:
            message = f"the change is not yet safe and may be lost: waiting for {answer.detail}"
            return {**record, "ok": False, "message": message}
    return record if is_ok else {**record, "message": replan_text(answer.detail) or answer.code}


def refusal(code: str, message: str) -> Json:
    """Return the answer to a request that was not carried out."""
    return {
        "ok": False,
        "outcome": Outcome.REFUSED.value,
        "code": code,
        "detail": message,
        "message": message,
        "version": "",
    }


def encode_line(record: Json) -> bytes:
    """Return a short answer as a line of plain text."""
    return as_plain_json(msgspec.json.encode(record)) + b"\n"
