"""Tell the cluster while this member lacks the key for remote nodes.

The scheduler then keeps connections away from it. A connection that moved here would fail, and
its healthy remote node would be fenced.
"""

import asyncio
from collections.abc import Callable
from itertools import count

from paceline.daemon.driver import Driver
from paceline.model.identifiers import RequestId
from paceline.model.secrecy.remote_key_attribute import NO_REMOTE_KEY
from paceline.replica.identity import Identity
from paceline.replica.requests import SetAttributes

LOOK_MS = 2_000
ANSWER_MS_MAX = 70_000
"""Longer than a request waits for a view."""


async def report_remote_key(
    driver: Driver, identity: Identity, read_key: Callable[[], bytes | None]
) -> None:
    """Keep this node's attribute NO_REMOTE_KEY true to the file, until cancelled."""
    may_be_set = True  # An earlier daemon of this boot may have set it.
    for number in count(1):
        try:
            is_missing = not read_key()
        except OSError:
            is_missing = True
        if is_missing or may_be_set:
            await driver.wait_for_whole()
            nodes = driver.replica.status().nodes
            own = next((each for each in nodes if each.name == identity.node), None)
            is_set = own is not None and NO_REMOTE_KEY in dict(own.attributes)
            may_be_set = is_set or is_missing or own is None or not own.is_online
            if is_set != is_missing:
                name = f"{identity.node}/{identity.boot_id}/{identity.incarnation}/key-{number}"
                values = ((NO_REMOTE_KEY, "true" if is_missing else None),)
                request = SetAttributes(node=identity.node, values=values)
                await driver.submit(RequestId(name), request, timeout_ms=ANSWER_MS_MAX)
        await asyncio.sleep(LOOK_MS / 1000)
