"""Compare the parts of a site that the sync leaves out, by each node's fingerprints of them."""

import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from glob import escape

from paceline.model.service.file_state import LEFT_OUT_MAX, FileState, LeftOut
from paceline.model.service.readiness import Obstacle

DIFFERS, UNCOMPARED = "left-out-differs", "left-out-uncompared"


def parts_of(states: Iterable[FileState]) -> list[LeftOut]:
    """Return what any of the nodes leaves out, each path once. Evidence replaces a guess."""
    every = (each for state in states for each in state.left_out)
    found = {each.path: each for each in sorted(every, key=lambda each: not each.is_guess)}
    return [found[path] for path in sorted(found)]


def compare_parts(
    service: str, parts: Sequence[LeftOut], fingerprints: Mapping[str, Mapping[str, str]]
) -> Iterator[Obstacle]:
    """Yield the parts that are not known to be the same on two nodes, given by name."""
    nodes = " and ".join(sorted(fingerprints))
    for part in parts:
        digests = {each.get(part.path) for each in fingerprints.values()}
        what = f"the rest of {part.path}" if part.synced else part.path
        if None in digests or not any(digests):
            text = f"{what} is not synced, and could not be compared between {nodes}"
            yield _with_cure(UNCOMPARED, text, service, part)
        elif len(digests) > 1:
            text = f"{what} is not synced, and differs between {nodes}"
            yield _with_cure(DIFFERS, text, service, part)
    if sum(not each.is_guess for each in parts) >= LEFT_OUT_MAX:
        text = f"further paths may be left out, and were not compared between {nodes}"
        yield Obstacle(code=UNCOMPARED, text=text, advice="Add or exclude those that are named")


def _with_cure(code: str, text: str, service: str, part: LeftOut) -> Obstacle:
    def command(verb: str, path: str) -> str:
        # A name with a backslash is not the file's own.
        word = "PATH" if "\\" in path else path
        return shlex.join(("paceline", "service", "files", verb, service, word))

    exclusion = command("exclude", escape(part.path))
    if not part.addition:
        return Obstacle(code=code, text=text, advice="Exclude it", command=exclusion)
    otherwise = f"If it may differ: {exclusion}"
    if part.synced:
        otherwise = f"If the site needs only {part.synced}: {command('add', part.synced)}"
    return Obstacle(
        code=code,
        text=text,
        evidence=(otherwise,),
        advice="Add it, and then sync from the node that has the right version",
        command=command("add", part.addition),
    )
