"""Follow the virtual IPs in the kernel, and put back one that something else has removed.

A monitor runs at once when its address leaves its place, and may rest while it stays there
(`model.idle_monitors`). That includes its first run after a successful start or probe. If the
node's own address has gone too, as during `ifdown` and `ifup`, a restart could only fail. The
monitor then runs when that address returns, or at its usual time.

NetworkManager and systemd-networkd remove foreign addresses whenever they apply their settings.
The usual recovery would wait for the next monitor, and then restart all that depends on the
address. Instead, the monitor runs at once, and runs the agent's `start` before it answers.

That cannot make a second copy. The cluster counts the address as active here from a successful
monitor until it gets the result of another operation. The repair takes place within the monitor's
turn, so any other operation comes after it, and one that is merely waiting prevents it. Only a
stateless address can be taken while it is missing here, so the policy asks the network for that.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address

from msgspec.structs import replace

from paceline.adapters.executor.recurring import Recurring
from paceline.adapters.executor.results import Answer
from paceline.adapters.executor.virtual_ip import find_address, find_idle_place
from paceline.adapters.interfaces import Interface, InterfaceWatch, Network, network_of
from paceline.model.identifiers import ResourceId
from paceline.model.operation import Operation
from paceline.model.plan import PlannedAction
from paceline.model.status import OperationOutcome

NETWORK_S_MAX, LOOK_S = 3.0, 0.05
"""How long a repair waits for the node's own address, and how often it looks. An address that is
added first becomes the primary one, and the source of all the node's connections."""
RETRY_S = 1.0
"""The pause after a reading that has failed, as for a lack of file descriptors."""
REPAIRS_MAX, REPAIRS_S = 5, 60.0
"""An address that is removed more often than this counts as failed."""
_IN_PLACE = Answer(outcome=OperationOutcome.DONE, rc=0)

OnAnswer = Callable[[Answer], None]


@dataclass(frozen=True, slots=True, kw_only=True)
class RepairPolicy:
    """Says whether an address may be restored now, and is told when it was.

    `is_free` gets the monitor. It is asked last, when the node's network works again.
    """

    allows: Callable[[ResourceId], Awaitable[bool]]
    is_free: Callable[[PlannedAction], Awaitable[bool]]
    on_restored: Callable[[ResourceId], None]


class AddressRepair:
    """Runs the recurring operations, and follows those that monitor an address."""

    def __init__(
        self, run: Callable[[Operation, OnAnswer], None], hurry: Callable[[Recurring], None]
    ) -> None:
        """`run` runs an agent, and `hurry` makes a recurring operation due."""
        self._run, self._hurry = run, hurry
        self._policy: RepairPolicy | None = None
        self._active: dict[ResourceId, tuple[Recurring, IPv4Address | IPv6Address]] = {}
        self._found: dict[ResourceId, PlannedAction] = {}
        """The start or probe that has just left a resource active, until its first monitor."""
        self._places: dict[bytes, set[tuple[str, str]]] = {}
        """The interfaces and prefix lengths of each address of this machine."""
        self._networks: dict[Network, set[bytes]] = {}
        """The addresses in each network, on the interfaces that work."""
        self._watch: InterfaceWatch | None = None
        """The source of those two. None during a reading, and after one that has failed."""
        self._has_news = asyncio.Event()
        self._repaired_s: list[tuple[ResourceId, float]] = []
        self._tasks: set[asyncio.Task[None]] = set()

    async def follow(self, policy: RepairPolicy | None) -> None:
        """Follow the kernel's addresses until cancelled. Without a policy, none is repaired."""
        watch, self._policy = InterfaceWatch(), policy
        try:
            while True:
                if watch.has_news():
                    self._watch = None
                    with suppress(OSError):
                        if (found := await asyncio.to_thread(watch.read_if_changed)) is not None:
                            self._take(found)
                        self._watch = watch
                self._has_news.clear()
                await asyncio.sleep(LOOK_S)
                await self._wait_for_news(watch.descriptor)
        finally:
            self._policy = self._watch = None
            watch.close()

    async def _wait_for_news(self, descriptor: int | None) -> None:
        if descriptor is None:
            await asyncio.sleep(NETWORK_S_MAX)
            return
        loop = asyncio.get_running_loop()
        loop.add_reader(descriptor, self._has_news.set)
        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(None if self._watch else RETRY_S):
                    await self._has_news.wait()
        finally:
            loop.remove_reader(descriptor)

    def _take(self, interfaces: dict[str, Interface]) -> None:
        before, self._places, self._networks = self._places, {}, {}
        for name, each in interfaces.items():
            for packed, mask in each.addresses:
                network = network_of((packed, mask))
                self._places.setdefault(packed, set()).add((name, str(network.prefixlen)))
                if each.has_carrier:
                    self._networks.setdefault(network, set()).add(packed)
        for monitor, address in self._active.values():
            places = self._places.get(address.packed)
            has_moved = places and not places.issuperset(before.get(address.packed, ()))
            if has_moved or self._is_missing(address):
                self._hurry(monitor)

    def is_in_place(self, monitor: Recurring) -> bool:
        """Say whether a monitor has succeeded, and the kernel still shows all that it looks for."""
        action = monitor.operation.action
        if self._watch is None or monitor.last_rc != 0 or action.resource not in self._active:
            return False
        if self._watch.has_news():
            self._has_news.set()  # The descriptor no longer shows it.
            return False
        return self._was_seen(action, self._active[action.resource][1])

    def _was_seen(self, monitor: PlannedAction, address: IPv4Address | IPv6Address) -> bool:
        return find_idle_place(monitor) in self._places.get(address.packed, ())

    def _is_missing(self, address: IPv4Address | IPv6Address) -> bool:
        return address.packed not in self._places and self._has_network(address)

    def _has_network(self, address: IPv4Address | IPv6Address) -> bool:
        """Say whether an interface that works has another address in this one's network."""
        near = (found for network, found in self._networks.items() if address in network)
        return any(each != address.packed for found in near for each in found)

    def give_up(self, resource: ResourceId) -> None:
        """Repair nothing until a monitor has found this resource active again."""
        self._active.pop(resource, None)
        self._found.pop(resource, None)

    def take_result(self, action: PlannedAction, answer: Answer) -> None:
        """Take the result of an operation that does not recur."""
        if action.task in ("start", "monitor") and _is_success(answer) and find_idle_place(action):
            self._found[action.resource] = action

    def run(self, recurring: Recurring, on_answer: OnAnswer) -> None:
        """Run a recurring operation once. It must have its resource's turn until it answers."""
        action = recurring.operation.action
        found = self._found.pop(action.resource, None)
        if (address := find_address(action)) is None:
            self._run(recurring.operation, on_answer)
            return

        places = self._places

        def answered(answer: Answer) -> None:
            if _is_success(answer):
                self._active[action.resource] = recurring, address
                if places is not self._places and self._is_missing(address):
                    self._hurry(recurring)  # It may have gone after the agent had seen it.
                on_answer(answer)
            else:
                task = asyncio.ensure_future(self._repair(recurring, answer, on_answer))
                self._tasks.add(task)
                task.add_done_callback(self._tasks.discard)

        is_known = found is not None and found.parameters == action.parameters
        if is_known and recurring.idle_ms and self._was_seen(action, address):
            # The next reading has it run if the address has gone since the last one.
            asyncio.get_running_loop().call_soon(answered, _IN_PLACE)
        else:
            self._run(recurring.operation, answered)

    async def _repair(self, monitor: Recurring, failure: Answer, on_answer: OnAnswer) -> None:
        resource, is_restored = monitor.operation.action.resource, False
        try:
            is_restored = failure.outcome is OperationOutcome.DONE and await self._restore(monitor)
        finally:  # Without an answer, the resource's turn would never end.
            if is_restored:
                self.run(monitor, on_answer)
            else:
                self.give_up(resource)
                on_answer(failure)

    async def _restore(self, monitor: Recurring) -> bool:
        loop, action, policy = asyncio.get_running_loop(), monitor.operation.action, self._policy
        resource, began_s = action.resource, loop.time()
        self._repaired_s = [each for each in self._repaired_s if began_s - each[1] < REPAIRS_S]
        repairs = [each for each, _ in self._repaired_s if each == resource]

        def is_wanted() -> bool:
            return (
                self._policy is not None and resource in self._active and not monitor.is_cancelled
            )

        if policy is None or len(repairs) >= REPAIRS_MAX or action.on_fail not in ("", "restart"):
            return False
        if not is_wanted() or not await policy.allows(resource):
            return False
        while is_wanted() and not self._has_network(self._active[resource][1]):
            if loop.time() - began_s > NETWORK_S_MAX:
                return False
            await asyncio.sleep(LOOK_S)
        if not (is_wanted() and await policy.is_free(action) and is_wanted()):
            return False
        self._repaired_s.append((resource, began_s))
        started: asyncio.Future[Answer] = loop.create_future()
        start = replace(action, task="start", interval_ms=0)
        self._run(replace(monitor.operation, action=start), started.set_result)
        if is_restored := _is_success(await asyncio.shield(started)):
            policy.on_restored(resource)
        return is_restored


def _is_success(answer: Answer) -> bool:
    return answer.outcome is OperationOutcome.DONE and answer.rc == 0
