"""Run the services' `--on-active` and `--on-standby` when this node's addresses change."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from ipaddress import ip_address

from paceline.adapters.host.hook_runner import HookRunner
from paceline.adapters.interfaces import InterfaceWatch
from paceline.cib.parse.document import read_configuration
from paceline.model.errors import InvalidRequestError
from paceline.model.health.node_report import HookFault
from paceline.model.service.user_commands import ON_ACTIVE, ON_STANDBY
from paceline.services.hooks import Hooked, HookQueues, read_hooked

LOOK_S = 1.0
"""How often the configuration is compared. The kernel reports a new address at once."""
_SIGNS = (f"{ON_ACTIVE}=".encode(), f"{ON_STANDBY}=".encode())


class Hooks:
    """Each service's hooks run one after the other, and beside those of other services."""

    def __init__(
        self,
        node: str,
        runner: HookRunner,
        read_document: Callable[[], bytes],
        say: Callable[[str, str, str], None],
    ) -> None:
        """Begin to follow the configuration. `say` logs a level, a code and a message."""
        self._node, self._runner, self._read_document, self._say = node, runner, read_document, say
        self._queues = HookQueues(runner.finished)
        self._document = b""
        self._configured: dict[str, Hooked | None] = {}
        self._kernel: InterfaceWatch | None = None
        self._present: set[str] = set()
        self._running: dict[str, asyncio.Task[None]] = {}
        self._faults: dict[str, HookFault] = {}
        self._following = asyncio.ensure_future(self._follow())

    def faults(self) -> tuple[HookFault, ...]:
        """Return the last hook of each service, if it has failed. Any thread."""
        return tuple(self._faults.copy().values())

    async def close(self, *, waits: bool) -> None:
        """Stop following. A node that leaves the cluster `waits` for the hooks that are due."""
        self._following.cancel()
        if self._kernel is not None:
            self._look(self._kernel)
            if self._kernel.descriptor is not None:
                asyncio.get_running_loop().remove_reader(self._kernel.descriptor)
            self._kernel.close()
        if waits:
            await asyncio.gather(*self._running.values())
        for task in self._running.values():
            task.cancel()
        self._runner.close()

    async def _follow(self) -> None:
        for line in await self._runner.settle_orphans():
            self._say("warning", "orphan-settled", line)
        while True:
            if (document := self._read_document()) != self._document:
                self._document = document
                if self._kernel or self._runner.finished or any(x in document for x in _SIGNS):
                    with suppress(InvalidRequestError, ValueError):
                        self._configured = await asyncio.to_thread(self._read, document)
                        self._kernel = self._kernel or self._subscribe()
            if self._kernel is not None:
                self._look(self._kernel)
            await asyncio.sleep(LOOK_S)

    def _read(self, document: bytes) -> dict[str, Hooked | None]:
        return read_hooked(read_configuration(document), self._node)

    def _subscribe(self) -> InterfaceWatch:
        kernel = InterfaceWatch()
        if kernel.descriptor is not None:
            asyncio.get_running_loop().add_reader(kernel.descriptor, self._look, kernel)
        return kernel

    def _look(self, kernel: InterfaceWatch) -> None:
        try:
            interfaces = kernel.read_if_changed()
        except OSError:
            return  # The next look reads them.
        if interfaces is not None:
            packed = (address for each in interfaces.values() for address, _ in each.addresses)
            self._present = {str(ip_address(each)) for each in packed}
        self._queues.follow(self._configured, self._present)
        for service in (*self._runner.finished, *self._faults):
            if not self._queues.is_followed(service):
                self._runner.forget(service)
                self._faults.pop(service, None)
        for service in self._queues.due:
            if service not in self._running:
                self._running[service] = asyncio.ensure_future(self._run_due(service))

    async def _run_due(self, service: str) -> None:
        while hook := self._queues.take(service):
            failure, what = await self._runner.run(service, hook), f"--{hook.option} of {service}"
            self._faults.pop(service, None)
            if failure:
                self._faults[service] = HookFault(service=service, option=hook.option, why=failure)
                self._say("warning", "hook-failed", f"{what} has failed ({failure})")
            elif hook.command:
                self._say("notice", "hook-finished", f"{what} has finished")
        del self._running[service]
