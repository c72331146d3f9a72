"""End the temporary changes whose commands are gone (`model.temporary_change`).

A daemon checks the processes of its own node. The changes of another node end when that node is
known to be down, or has lost its daemon: a command waits only for a planned restart. Every daemon
does this, and only one of their changes is taken.

A stateless service waits neither for fencing nor, in a pair, for quorum. So its restart or move
ends as soon as the command's node is absent, and a lone node of a pair forces that change.
So do nodes that serve with a quorum device's vote, but refuse changes until another one is back.
"""

import asyncio
import os
from collections.abc import Callable, Collection

import msgspec

from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.temporary import end_changes, find_temporary
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.daemon.answers import Answerer, Driven, Peer, ProcessStamp, RunAside
from paceline.model.stateless import STATELESS, find_stateless_parts
from paceline.model.status import ClusterStatus
from paceline.model.temporary_change import PREFIX, Owner, Purpose, TemporaryChange, spelled
from paceline.ports.daemon_protocol import AskConfigure
from paceline.replica.member.settings import read_settings

CLIENT = "end-of-command"
LOOK_MS = 250
"""Between two looks while there is a temporary change. It can add to the time of a failover."""
RETRY_MS = 2000
LONE_LOOKS = 3
"""A lone node forces its change at this look. A living partner has appeared by then."""
_INTERRUPTING = (Purpose.RESTART, Purpose.MOVE, Purpose.COLD)
IDLE_MS = 3_600_000
_PREFIX = PREFIX.encode()


def is_gone(
    owner: Owner, status: ClusterStatus, stamp_of: ProcessStamp, *, needs_fencing: bool = True
) -> bool:
    """Say whether a command has ended. One on a lost node may go on until the node is fenced."""
    if owner.node == spelled(status.local_node):
        return stamp_of(owner.pid) != owner.stamp
    node = next((each for each in status.nodes if spelled(each.name) == owner.node), None)
    if node is None:
        return True
    may_run = node.is_online or (node.is_unclean and needs_fencing)
    return not node.is_restarting and (node.is_silent or not may_run)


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
        self._changes: dict[TemporaryChange, bool] = {}
        """Each with whether it interrupts a stateless service."""
        self._lone_looks = 0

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
            self._changes = await self._run_aside(_read_changes, running) if is_any else {}
            self._version, self._lone_looks = version, 0
        if not self._changes:
            return True
        # The status is read after the configuration, so it knows the node of every owner.
        await self._driver.wait_for_whole()
        status = replica.status_for_client(with_private=False, with_history=False)
        gone = [
            each
            for each, is_stateless in self._changes.items()
            if is_gone(each.owner, status, self._answerer.stamp_of, needs_fencing=not is_stateless)
        ]
        if not gone or not status.coordinator:
            return True
        is_alone = bool(status.awaited) or (status.is_pair and not status.is_quorate)
        self._lone_looks = self._lone_looks + 1 if is_alone else 0
        urgent = [x for x in gone if status.is_quorate or (status.is_pair and self._changes[x])]
        if self._lone_looks >= LONE_LOOKS and urgent:
            return await self._end(urgent, running, version, is_forced=True)
        if not status.is_quorate and read_settings(running).no_quorum_policy != "ignore":
            return False
        return await self._end(gone, running, version, is_forced=False)

    async def _end(
        self, gone: list[TemporaryChange], running: bytes, version: str, *, is_forced: bool
    ) -> bool:
        ended = (await self._run_aside(_without, running, gone)).decode()
        ask = AskConfigure(configuration=ended, based_on=version, client=CLIENT, force=is_forced)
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


def _read_changes(configuration: bytes) -> dict[TemporaryChange, bool]:
    root, is_marked = parse_cib(configuration), STATELESS.encode() in configuration
    parts = find_stateless_parts(read_configuration(root)) if is_marked else ()
    return {x: x.purpose in _INTERRUPTING and x.subject in parts for _, x in find_temporary(root)}


def _without(running: bytes, gone: Collection[TemporaryChange]) -> bytes:
    root = parse_cib(running)
    end_changes(root, gone.__contains__)
    return with_comments(root, running)
