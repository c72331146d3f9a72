"""Store the adaptive mode for databases that have none (`services.database_mode`)."""

import asyncio
from functools import partial
from uuid import uuid4

from paceline.cib.parse.document import read_configuration
from paceline.daemon.answers import Answerer
from paceline.daemon.driver import Driver
from paceline.daemon.late_edit import LOOK_MS, submit_change
from paceline.daemon.notes import NoteLog
from paceline.model.errors import InvalidRequestError
from paceline.model.identifiers import RequestId
from paceline.replica.requests import ClearHistory
from paceline.services.database_mode import find_due, find_without_mode, with_adaptive_mode
from paceline.services.databases import would_restart

CLIENT = "upgrade"
LEVEL_MIN = 9
PAUSE_S = 5.0
IDLE_MS = 3_600_000
_DATABASE_PARAMETER = b"initial_primary"


async def keep_default_mode(driver: Driver, answerer: Answerer, notes: NoteLog) -> None:
    """Look after each change of the configuration: a restore can bring such a service back."""
    replica, settled = driver.replica, ""
    refreshed: set[str] = set()

    def has_changed() -> bool:
        return replica.version != settled

    while True:
        await driver.wait_until(has_changed, timeout_ms=IDLE_MS)
        await asyncio.sleep(PAUSE_S)
        version = replica.version
        try:
            is_settled = await look(driver, answerer, notes, refreshed)
        except InvalidRequestError as problem:
            notes.say("error", "mode-refused", f"a database stays asynchronous: {problem}")
            is_settled = True
        settled = version if is_settled else ""


async def look(driver: Driver, answerer: Answerer, notes: NoteLog, refreshed: set[str]) -> bool:
    """Take one step on the coordinator. Return True if no database lacks a mode.

    A database that would restart is first probed again, once. It is then added to `refreshed`.
    """
    await driver.wait_for_whole()
    replica = driver.replica
    if _DATABASE_PARAMETER not in replica.configuration:
        return True
    configuration = await asyncio.to_thread(read_configuration, replica.configuration)
    if not find_without_mode(configuration):
        return True
    await driver.wait_for_whole()
    status = replica.status_for_client(with_private=False, with_history=True)
    if replica.level < LEVEL_MIN or status.coordinator != status.local_node:
        return False
    found = await asyncio.to_thread(find_due, configuration, status)
    due = [name for name in found if not would_restart(status, name)]
    if unprepared := tuple(sorted({*found} - {*due} - refreshed)):
        refreshed.update(unprepared)
        refresh = ClearHistory(resources=unprepared, only_failed=False, user="the cluster")
        await driver.submit(RequestId(f"{CLIENT}/{uuid4()}"), refresh, timeout_ms=LOOK_MS)
    elif due:
        change = partial(with_adaptive_mode, databases=due)
        if await submit_change(change, driver, answerer, client=CLIENT):
            text = f"no mode was chosen for {', '.join(due)}, so commits now wait for a standby"
            notes.say("notice", "mode-adaptive", text)
    return False
