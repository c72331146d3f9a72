"""Tests of fencing, as the configuration has them: their schedule, and the marks of one test.

A test puts two things on its node in one change. A standby that ends by itself empties the node,
and keeps other tests out, also where whoever tests is lost. An attribute stays until a test passes.
"""

import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta, tzinfo
from typing import NamedTuple

from paceline.cib.dates import date_of_seconds
from paceline.cib.edit.rule_parsing import DateCompare
from paceline.cib.edit.rules import add_rule
from paceline.cib.nvsets import add_pair, add_set, set_plain_attributes
from paceline.cib.options.node_attributes import FENCE_TEST_PROBLEM
from paceline.cib.parse.option_names import FENCE_TESTS
from paceline.cib.parse.options import option_sets_of, own_value, values_in_force
from paceline.cib.rule_evaluation import Moment
from paceline.cib.tree import Element, nodes, remove
from paceline.model.configuration import Configuration
from paceline.model.status import ClusterStatus
from paceline.model.temporary_change import Owner, Purpose, TemporaryChange
from paceline.model.values.durations import parse_duration_ms

PROBLEM_ATTRIBUTE = FENCE_TEST_PROBLEM
TEST_CLIENT = "stonith test"
"""The client of a test's fencing, in the fencing history."""
NOT_OVER = "it is in progress, or was interrupted"
DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
DAY_MS = 24 * 3600 * 1000
_WINDOW = re.compile(r"([01]?\d|2[0-3]):([0-5]\d)-([01]?\d|2[0-3]):([0-5]\d)")
_SETTINGS = ("every", "window", "days", "zone")


class Schedule(NamedTuple):
    """Each node is to be fenced once in `every_ms`; a test begins within a window only.

    The window opens `opens` after midnight on each of `days` (Monday is 0).
    """

    every_ms: int
    days: frozenset[int]
    opens: timedelta
    lasts: timedelta
    zone: tzinfo

    def is_open(self, now_ms: int) -> bool:
        """Say whether a test may begin."""
        since = datetime.fromtimestamp(now_ms // 1000, self.zone).replace(tzinfo=None) - self.opens
        open_for = timedelta(hours=since.hour, minutes=since.minute)
        return since.weekday() in self.days and open_for < self.lasts


def parse_schedule(text: str) -> Schedule:
    """Read `every=90d window=02:00-04:00 [days=sat,sun] [zone=Europe/Berlin]`.

    Raises ValueError with what is wrong.
    """
    given = {name: value for name, _, value in (word.partition("=") for word in text.split())}
    if unknown := [name for name in given if name not in _SETTINGS]:
        raise ValueError(f"'{unknown[0]}' is not one of {', '.join(_SETTINGS)}")
    every_ms = parse_duration_ms(given.get("every", "0"))
    if every_ms < DAY_MS:
        raise ValueError("every= must be at least one day, for example 90d")
    window = _WINDOW.fullmatch(given.get("window", ""))
    if window is None:
        raise ValueError("window= must be a time range, for example 02:00-04:00")
    opens, closes = (timedelta(hours=int(window[n]), minutes=int(window[n + 1])) for n in (1, 3))
    if opens == closes:
        raise ValueError("the window must not start and end at the same time")
    days = given["days"].lower().split(",") if "days" in given else DAYS
    if not set(days) <= set(DAYS):
        raise ValueError(f"days= must be a list of days from {','.join(DAYS)}")
    lasts = (closes - opens) % timedelta(days=1)
    return Schedule(every_ms, frozenset(map(DAYS.index, days)), opens, lasts, _zone(given))


def _zone(given: Mapping[str, str]) -> tzinfo:
    name = given.get("zone", "UTC")
    if name == "UTC":
        return UTC
    from zoneinfo import ZoneInfo  # slow to load, and `status` comes here

    try:
        return ZoneInfo(name)
    except (KeyError, OSError, ValueError) as problem:
        raise ValueError(f"'{name}' is not a time zone name such as Europe/Berlin") from problem


def find_schedule(text: str) -> Schedule | None:
    """Return the schedule; None where there is none, or it was spoilt by hand."""
    try:
        return parse_schedule(text)
    except ValueError:
        return None


def schedule_text(root: Element) -> str:
    """Return the schedule as it was given, "" for none."""
    return own_value(option_sets_of(root), FENCE_TESTS)


def mark(
    root: Element, name: str, *, problem: str, standby_until_ms: int = 0, owner: Owner | None = None
) -> None:
    """Replace the marks of a node; without a problem and a time none is left.

    The standby ends with its `owner`, or at the latest at that time.
    """
    for node in (each for each in nodes(root) if each.get("uname") == name):
        standby = _standby_id(node.get("id", ""))
        for old in [one for one in node if one.get("id") == standby]:
            remove(old)
        set_plain_attributes(root, node, {PROBLEM_ATTRIBUTE: problem})
        if standby_until_ms:
            nvset = add_set(root, node, "instance_attributes", (), set_id=standby)
            nvset.set("score", "INFINITY")  # It comes before a `standby=off`.
            until = DateCompare(operation="lt", date=date_of_seconds(standby_until_ms // 1000))
            add_rule(root, nvset, until, f"{standby}-rule")
            add_pair(root, nvset, "standby", "on")
            if owner is not None:
                nvset[-1].set("id", TemporaryChange(Purpose.TEST, name, owner).id)


def under_test(configuration: Configuration, now_ms: int) -> tuple[str, ...]:
    """Return the nodes that a test keeps on standby."""
    return tuple(
        node.name
        for node in configuration.nodes
        for nvset in node.attributes
        if nvset.id == _standby_id(node.id) and values_in_force((nvset,), Moment(now_ms))
    )


def is_fencing_a_test(status: ClusterStatus, name: str) -> bool:
    """Say whether a test's fencing of the node is in progress."""
    last = next((each for each in reversed(status.fencing) if each.target == name), None)
    return last is not None and (last.client, last.state) == (TEST_CLIENT, "pending")


def _standby_id(node_id: str) -> str:
    return f"nodes-{node_id}-fence-test"
