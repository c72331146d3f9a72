"""Compare the parts of a site that the sync leaves out. Only a user's command does that."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from paceline.commands.service.sync.site import FileNodes
from paceline.model.service.file_state import LEFT_OUT_MAX, LeftOut
from paceline.model.service.readiness import Obstacle
from paceline.ports.file_calls import Fingerprint

DIFFERS, UNCOMPARED = "left-out-differs", "left-out-uncompared"


def compare_left_out(
    nodes: FileNodes, parts: Sequence[LeftOut], first: str, others: Iterable[str]
) -> dict[str, list[Obstacle]]:
    """Return for each of the other nodes which parts are not known to be as on the first."""
    if not (parts and (others := [each for each in others if each != first])):
        return {}
    answers, _ = nodes.ask_each(dict.fromkeys((first, *others), Fingerprint(parts=tuple(parts))))
    found = {node: each.fingerprints for node, each in answers.items()}
    return {node: [*_compare(parts, found, first, node)] for node in others}


def _compare(
    parts: Sequence[LeftOut], found: Mapping[str, Mapping[str, str]], first: str, node: str
) -> Iterator[Obstacle]:
    def uncompared(what: str) -> Obstacle:
        text = f"{what} is not synced, and could not be compared between {first} and {node}"
        return Obstacle(code=UNCOMPARED, text=text)

    for part in parts:
        digests = {found.get(each, {}).get(part.path) for each in (first, node)}
        what = f"the rest of {part.path}" if part.synced else part.path
        if None in digests or not any(digests):
            yield uncompared(what)
        elif len(digests) > 1:
            text = f"{what} is not synced, and differs between {first} and {node}"
            yield Obstacle(code=DIFFERS, text=text)
    if len(parts) >= LEFT_OUT_MAX:
        yield uncompared("whatever else is left out")
