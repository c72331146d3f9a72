"""Old and new members share a ring, and going back just works: the old release reads what we write.

A field may be added to what is sent or stored; the old release passes it over. A new kind of entry
or record, or another meaning of an old field, waits until the upgrade is finished
(`docs/guide/upgrading.md`).
"""

import json
from pathlib import Path

from old_release import TODAY, Release

HERE = Path(__file__).parent
READ, WRITE = HERE / "read_samples.py", HERE / "write_samples.py"


def is_within(found: object, written: object) -> bool:
    """Say whether all that was understood is what was written; more may have been written."""
    if isinstance(found, dict) and isinstance(written, dict):
        return all(name in written and is_within(found[name], written[name]) for name in found)
    if isinstance(found, list) and isinstance(written, list):
        return len(found) == len(written) and all(map(is_within, found, written))
    return found == written


def without_new_questions(written: str, old: Release) -> str:
    """Leave out calls and requests that the old release has not: it refuses them, and goes on.

    Also the entry that is only sent when no old release is a member.
    """
    known = {(x["kind"], x["class"]) for x in map(json.loads, old.run(WRITE).splitlines())}
    questions = ("request", "node request", "node answer")
    return "\n".join(
        json.dumps(sample)
        for sample in map(json.loads, written.splitlines())
        if sample["class"] != "Rearmed"
        if sample["kind"] not in questions or (sample["kind"], sample["class"]) in known
    )


def test_old_release_reads_whatever_this_one_sends_or_stores(old: Release) -> None:
    written = without_new_questions(TODAY.run(WRITE), old)
    understood = old.run(READ, given=written)
    wrong = {}
    for line, answer in zip(written.splitlines(), understood.splitlines(), strict=True):
        sample, found = json.loads(line), json.loads(answer)
        if not is_within(found.get("content", "nothing"), sample["content"]):
            wrong[f"{sample['kind']} {sample['class']}"] = found
    assert wrong == {}


def test_equal_states_have_equal_digests_in_both_releases(old: Release) -> None:
    """Members whose digest is another one than the others' begin anew, again and again."""
    samples = old.run(WRITE).splitlines()
    [state] = [line for line in samples if json.loads(line)["kind"] == "state"]
    digests = {json.loads(release.run(READ, given=state))["digest"] for release in (old, TODAY)}
    assert len(digests) == 1
