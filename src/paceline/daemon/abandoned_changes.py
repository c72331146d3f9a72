"""End the temporary changes whose commands are gone (`model.temporary_change`).

A daemon checks the processes of its own node. The changes of another node end when that node is
known to be down, or has lost its daemon: a command waits only for a planned restart. Every daemon
does this, because the coordinator may be of an older release; only one of their changes is taken.
"""

import asyncio
import os
from collections.abc import Callable, Collection

import msgspec

from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.temporary import end_changes, find_temporary
from paceline.cib.tree import parse_cib
from paceline.daemon.answers import Answerer, Driven, Peer, ProcessStamp, RunAside
from paceline.model.status import ClusterStatus
from paceline.model.temporary_change import PREFIX, Owner, TemporaryChange, spelled
from paceline.ports.daemon_protocol import AskConfigure
from paceline.replica.member.settings import read_settings

CLIENT = "end-of-command"
LOOK_MS = 250
"""Between two looks while there is a temporary change. It can add to the time of a failover."""
RETRY_MS = 2000
IDLE_MS = 3_600_000
_PREFIX = PREFIX.encode()


def is_gone(owner: Owner, status: ClusterStatus, stamp_of: ProcessStamp) -> bool:
    """Say whether a command has ended. One on a lost node may go on until the node is fenced."""
    if owner.node == spelled(status.local_node):
        return stamp_of(owner.pid) != owner.stamp
    node = next((each for each in status.nodes if spelled(each.name) == owner.node), None)
    if node is None:
        return True
    return not node.is_restarting and (node.is_silent or not (node.is_online or node.is_unclean))


def has_temporary_changes(configuration: bytes) -> bool:
    """Say, without parsing, whether a configuration may have a temporary change."""
    return _PREFIX in configuration


class AbandonedChanges:
    """Looks for temporary changes without an owner, and submits their end."""

    def __init__(
        self,
        driver: Driven,
        answerer: Answerer,
        say: Callable[[str, str, str], None],
        run_aside: RunAside = asyncio.to_thread,
    ) -> None:
        """`say` logs a level, a code and a message."""
        self._driver, self._answerer = driver, answerer
        self._say, self._run_aside = say, run_aside
        self._version, self._refusal = "", ""
        self._changes: list[TemporaryChange] = []

    async def run(self) -> None:
        """Look until cancelled. Without a temporary change, only a new configuration wakes it."""
        replica = self._driver.replica
        while True:
            try:
                pause_ms = LOOK_MS if await self.look() else RETRY_MS
            except OSError:  # No process can be checked now; for example, descriptors are short.
                pause_ms = RETRY_MS
            await asyncio.sleep(pause_ms / 1000)
            if not self._changes:
                await self._driver.wait_until(
                    lambda: replica.version != self._version, timeout_ms=IDLE_MS
                )

    async def look(self) -> bool:
        """Try once to end what is abandoned. Return False if the cluster refuses that."""
        await self._driver.wait_for_whole()
        replica = self._driver.replica
        running, version = replica.configuration, replica.version
        if version != self._version:
            is_any = has_temporary_changes(running)
            self._changes = await self._run_aside(_read_changes, running) if is_any else []
            self._version = version
        if not self._changes:
            return True
        # The status is read after the configuration, so it knows the node of every owner.
        await self._driver.wait_for_whole()
        status = replica.status_for_client(with_private=False, with_history=False)
        gone = [x for x in self._changes if is_gone(x.owner, status, self._answerer.stamp_of)]
        if not gone or not status.coordinator:
            return True
        if not status.is_quorate and read_settings(running).no_quorum_policy != "ignore":
            return False
        ended = await self._run_aside(_without, running, gone)
        return await self._submit(ended, version, gone)

    async def _submit(self, ended: bytes, version: str, gone: list[TemporaryChange]) -> bool:
        ask = AskConfigure(configuration=ended.decode(), based_on=version, client=CLIENT)
        line = await self._answerer.answer(ask, Peer(uid=os.getuid(), pid=0, is_trusted=True))
        answer = msgspec.json.decode(line, type=dict[str, object])
        if answer["ok"]:
            self._refusal = ""
            for each in gone:
                text = f"ended a temporary change, because its command is gone: {each.describe()}"
                self._say("notice", "temporary-change-ended", text)
        elif answer["code"] != "version-moved":
            if (why := str(answer["message"])) != self._refusal:
                text = f"cannot end a temporary change yet ({gone[0].describe()}): {why}"
                self._say("warning", "temporary-change-stays", text)
            self._refusal = why
            return False
        return True


def _read_changes(configuration: bytes) -> list[TemporaryChange]:
    return [change for _, change in find_temporary(parse_cib(configuration))]


def _without(running: bytes, gone: Collection[TemporaryChange]) -> bytes:
    root = parse_cib(running)
    end_changes(root, gone.__contains__)
    return with_comments(root, running)
