"""What was edited while the cluster was stopped becomes a change as soon as there is a quorum."""

import asyncio
import os
from collections.abc import Callable
from functools import partial

import msgspec
from msgspec.structs import replace

from paceline.adapters.storage.offline_cib import Edit, StoppedCib
from paceline.cib.diff.offline_edit import with_edit
from paceline.daemon.answers import Answerer, Peer
from paceline.daemon.driver import Driver
from paceline.daemon.notes import NoteLog
from paceline.model.errors import InvalidRequestError, refusal
from paceline.ports.daemon_protocol import AskConfigure
from paceline.ports.planner import Planner
from paceline.replica.effects import ComputePlan
from paceline.replica.member.settings import read_settings

HOLD_S_MAX = 10.0
"""How long plans wait for the edit: a cluster that cannot take it has to run all the same."""
LOOK_MS = 60_000
RETRY_S = 0.1
PASSING = frozenset({"version-moved", "no-quorum", "no-view", "no-answer", "busy"})
"""Answers after which it is tried again."""


class LateEdit:
    """Submits the edit that waits on this node, if any.

    It stands before the planner: the edit may be what keeps a resource from starting, so this node
    makes no plan for a quorate cluster until it is in, and starts no stateless service alone.
    A node that has only a witness's vote may store no change. It plans as if it had no quorum,
    for as long as that lasts.
    """

    def __init__(self, files: StoppedCib, planner: Planner, notes: NoteLog) -> None:
        """Look whether an edit waits."""
        self._files, self._planner, self._notes = files, planner, notes
        self._edit: Edit | None = None
        try:
            self._edit = files.find_edit()
        except OSError as problem:
            notes.say(
                "warning",
                "edit-unreadable",
                f"cannot check for offline edits of the configuration: {problem}",
            )
        self._is_holding = self._edit is not None
        self._held: ComputePlan | None = None
        self._is_deferred = False
        """The edit cannot be stored until an awaited node returns."""
        self._timer: asyncio.TimerHandle | None = None

    def compute(self, request: ComputePlan) -> None:
        """Have a plan computed, now or after the edit; the replica drops one that is outdated."""
        status = request.status
        if status.awaited and self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self._is_holding and status.is_quorate and not (self._is_deferred and status.awaited):
            self._held = request
            if self._timer is None and not status.awaited:
                self._timer = asyncio.get_running_loop().call_later(HOLD_S_MAX, self._let_plan)
        else:
            self._held = None
            if self._is_holding:
                request = replace(request, status=replace(status, is_pair=False, is_quorate=False))
            self._planner.compute(request)

    async def close(self) -> None:
        """End the planner."""
        await self._planner.close()

    async def bring_in(self, driver: Driver, answerer: Answerer) -> None:
        """Submit the edit until it is taken or refused; the log says which."""
        if self._edit is None:
            return
        what = f"the offline edit of {self._files.path}"
        try:
            while not await self._submit(self._edit, driver, answerer):  # noqa: ASYNC110  # a pause between attempts
                await asyncio.sleep(RETRY_S)
        except InvalidRequestError as problem:
            kept = await asyncio.to_thread(self._files.put_aside)
            self._notes.say(
                "error", "edit-refused", f"{what} was rejected and saved as {kept.name}: {problem}"
            )
        else:
            await asyncio.to_thread(self._files.clear)
            self._notes.say("notice", "edit-taken", f"{what} was applied")
        self._let_plan()

    def _let_plan(self) -> None:
        self._is_holding = False
        if self._held is not None:
            self.compute(self._held)

    async def _submit(self, edit: Edit, driver: Driver, answerer: Answerer) -> bool:
        """Try once; say whether the configuration has the edit now. Raises InvalidRequestError."""

        def is_ready() -> bool:
            status = driver.replica.status()
            return status.is_quorate and not (self._is_deferred and status.awaited)

        if not await driver.wait_until(is_ready, timeout_ms=LOOK_MS):
            return False
        change = partial(with_edit, before=edit.before, after=edit.after)
        try:
            return await submit_change(change, driver, answerer, client="cib.xml")
        except InvalidRequestError as problem:
            if problem.reports[0].code != "copy-awaited":
                raise
        self._notes.say(
            "warning",
            "edit-deferred",
            f"the offline edit of {self._files.path} cannot be stored while the other node may "
            "have a newer configuration, so nothing starts here. Start that node; or, if it is "
            "off for good, run:  pcs quorum unblock",
        )
        self._is_deferred = True
        if self._held is not None:
            self.compute(self._held)
        return False


async def submit_change(
    change: Callable[[bytes], bytes | None], driver: Driver, answerer: Answerer, *, client: str
) -> bool:
    """Try once to change the running configuration; say whether it has the change now.

    `change` returns None if there is nothing to do. Raises InvalidRequestError.
    """
    replica = driver.replica

    def can_change() -> bool:
        status = replica.status()
        return bool(status.coordinator) and (
            status.is_quorate or read_settings(replica.configuration).no_quorum_policy == "ignore"
        )

    if not await driver.wait_until(can_change, timeout_ms=LOOK_MS):
        return False
    await driver.wait_for_whole()
    running, version = replica.configuration, replica.version
    merged = await asyncio.to_thread(change, running)
    if merged is None:
        return True
    ask = AskConfigure(configuration=merged.decode(), based_on=version, client=client)
    me = Peer(uid=os.getuid(), pid=os.getpid(), is_trusted=True)
    answer = msgspec.json.decode(await answerer.answer(ask, me), type=dict[str, object])
    if not answer["ok"] and answer["code"] not in PASSING:
        raise refusal(str(answer["code"]), str(answer["message"]))
    return bool(answer["ok"])
