"""The record of which copy of replicated data is current, and how two histories of it are merged.

Before an agent makes a copy writable, it stores an election as the permanent attribute
`RESOURCE-election` of its own node. The value begins with these words, in any order:

    timeline=N     higher than that of every other node's election that the agent knew of
    time=SECONDS   higher than that of the same node's previous election
    follows=...    the time of each other node's election that it knew of, as `NODE:SECONDS,...`,
                   or `none`

Further words belong to the agent. Only a node itself writes its election, so two configurations are
merged by taking each node's later one (`find_later_records`). That loses no election, and the order
of the merges does not matter.

An election *stands* unless another one follows it. Normally exactly one does. If several do, their
nodes were made writable without knowing of each other, and each may have writes that the others
lack. Then only an administrator can choose (`MAY_LOSE`), and the next election follows them all.

Agents run with the system's Python, so this imports only the standard library.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

PROVIDER = "paceline"
"""The agents of this OCF provider hold elections. Another agent ignores records of its name."""
ELECTION, GUARANTEE, ERA, MAY_LOSE = "election", "guarantee", "election-era", "accept-data-loss"
"""Permanent node attributes, each after "RESOURCE-"."""
_RECORD = (f"{{}}-{ELECTION}", f"{{}}-{GUARANTEE}", f"{{}}-{ERA}", "master-{}")
"""An election, and the attributes that are true only together with it."""
_WORDS = re.compile(r"(?:[a-z]+=\S+(?: |$))*")
_NUMBER = re.compile(r"[0-9]{1,11}")
_FOLLOWED = re.compile(r"([^,]+):([0-9]{1,11})(?:,|$)")

Place = tuple[str, str]
"""A node's name, and the name of one of its permanent attributes."""
Followed = tuple[tuple[str, int], ...]
"""Elections, each as its node and its time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Elected:
    """A node's last election. `followed` is None if a release before 0.8.0 has stored it."""

    node: str
    timeline: int
    time_s: int
    followed: Followed | None = None

    def follows(self, other: "Elected") -> bool:
        """Say whether this election was held with the knowledge of another node's."""
        if self.timeline <= other.timeline:
            return False
        return self.followed is None or dict(self.followed).get(other.node, -1) >= other.time_s


def format_followed(followed: Followed) -> str:
    """Return the word `follows=...`."""
    return "follows=" + (",".join(f"{node}:{time_s}" for node, time_s in followed) or "none")


def parse_elected(node: str, value: str) -> Elected | None:
    """Return the election in a node's attribute, or None if that is something else."""
    header = _WORDS.match(value)
    words = dict(word.split("=", 1) for word in (header[0] if header else "").split())
    if not all(_NUMBER.fullmatch(words.get(name, "")) for name in ("timeline", "time")):
        return None
    followed = tuple((x, int(time_s)) for x, time_s in _FOLLOWED.findall(words.get("follows", "")))
    return Elected(
        node=node,
        timeline=int(words["timeline"]),
        time_s=int(words["time"]),
        followed=followed if "follows" in words else None,
    )


def parse_elections(values: Mapping[str, str]) -> tuple[Elected, ...]:
    """Return the readable ones of each node's attribute `ELECTION`, sorted by node."""
    return tuple(filter(None, (parse_elected(node, x) for node, x in sorted(values.items()))))


def find_standing(elections: tuple[Elected, ...]) -> tuple[Elected, ...]:
    """Return the elections that no other one follows."""
    return tuple(x for x in elections if not any(other.follows(x) for other in elections))


def find_rivals(elections: tuple[Elected, ...]) -> tuple[Elected, ...]:
    """Return the elections among which an administrator must choose. Normally there are none."""
    standing = find_standing(elections)
    return standing if len(standing) > 1 else ()


def next_election(node: str, known: tuple[Elected, ...], now_s: int) -> Elected:
    """Return an election of a node that follows all known ones, whatever its clock says."""
    return Elected(
        node=node,
        timeline=max((each.timeline for each in known), default=0) + 1,
        time_s=max([now_s, *(each.time_s + 1 for each in known if each.node == node)]),
        followed=tuple((each.node, each.time_s) for each in known if each.node != node),
    )


def may_be_promoted(
    node: str, elections: tuple[Elected, ...], *, is_promoted: bool, chosen: Iterable[str]
) -> bool:
    """Say whether the elections let a node keep the promoted role, or try to get it.

    `chosen` are the nodes that have the permission `MAY_LOSE`. Among rivals, nothing changes until
    there is one. Then the copy that serves is demoted, even if it is the chosen one, because only
    a new election ends the rivalry.
    """
    standing = [each.node for each in find_standing(elections)]
    if is_promoted and node not in standing and any(each.node == node for each in elections):
        return False
    if len(standing) < 2:
        return True
    permitted = frozenset(chosen)
    return not permitted if is_promoted else node in permitted


def find_later_records(
    kept: Mapping[Place, str], other: Mapping[Place, str]
) -> dict[Place, str | None]:
    """Return what to change in the attributes `kept`, so that they lack no election of `other`.

    None removes an attribute.
    """
    changes: dict[Place, str | None] = {}
    for (node, name), value in sorted(other.items()):
        resource, _, kind = name.rpartition("-")
        theirs = parse_elected(node, value) if kind == ELECTION else None
        if theirs is None:
            continue
        ours = parse_elected(node, kept.get((node, name), ""))
        if ours is None or (ours.time_s, ours.timeline) < (theirs.time_s, theirs.timeline):
            places = ((node, form.format(resource)) for form in _RECORD)
            changes |= {place: other.get(place) for place in places}
    return changes
