"""Fencing levels: which devices fence whom, in which order."""

import json

import pytest
from tests.commands.command_line import CommandLine


@pytest.fixture
def pcs() -> CommandLine:
    """Return a cluster with two devices, a resource, and a level for each kind of target."""
    pcs = CommandLine()
    for name in ("F", "G"):
        pcs.ok(f"stonith create {name} fence_lab ip=10.0.0.1")
    pcs.ok("resource create A ocf:pacemaker:Dummy")
    pcs.ok("stonith level add 2 worker1 G")
    pcs.ok("stonith level add 1 worker1 F G")
    pcs.ok("stonith level add 1 regexp%worker.* F")
    pcs.ok("stonith level add 3 attrib%rack=7 G id=mine")
    return pcs


def test_levels_are_listed_by_target_and_in_their_order(pcs: CommandLine) -> None:
    assert pcs.ok("stonith level").splitlines() == [
        "Target (node): worker1",
        "  Level 1: F G",
        "  Level 2: G",
        "Target (regexp): worker.*",
        "  Level 1: F",
        "Target (attribute): rack=7",
        "  Level 3: G",
    ]
    record = json.loads(pcs.ok("stonith level config --output-format=json"))
    assert [one["id"] for one in record["target_node"]] == ["fl-worker1-2", "fl-worker1-1"]
    [by_attribute] = record["target_attribute"]
    assert by_attribute == {
        "id": "mine", "target_attribute": "rack", "target_value": "7", "index": 3, "devices": ["G"],
    }  # fmt: skip
    assert len(record["target_regex"]) == 1


@pytest.mark.parametrize(
    ("words", "left"),
    [
        ("delete 1", ["worker1 2", "rack 3"]),
        ("delete 1 target worker1", ["worker1 2", "worker.* 1", "rack 3"]),
        ("delete 1 target regexp%worker.*", ["worker1 2", "worker1 1", "rack 3"]),
        ("delete 1 stonith F G", ["worker1 2", "worker.* 1", "rack 3"]),
        ("delete 1 target worker1 stonith F G", ["worker1 2", "worker.* 1", "rack 3"]),
        ("clear", []),
        ("clear target worker1", ["worker.* 1", "rack 3"]),
        ("clear target attrib%rack=7", ["worker1 2", "worker1 1", "worker.* 1"]),
        ("clear stonith G", ["worker1 1", "worker.* 1"]),
    ],
)
def test_only_what_is_named_goes(pcs: CommandLine, words: str, left: list[str]) -> None:
    pcs.ok(f"stonith level {words}")
    record = json.loads(pcs.ok("stonith level config --output-format=json"))
    found = [
        f"{one.get('target') or one.get('target_pattern') or one.get('target_attribute')} "
        f"{one['index']}"
        for kind in ("target_node", "target_regex", "target_attribute")
        for one in record[kind]
    ]
    assert found == left


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("add 0 worker1 F", "'0' is not a valid level"),
        ("add 10 worker1 F", "'10' is not a valid level"),
        ("add 1 worker9 F", "Node 'worker9' does not appear to exist"),
        ("add 1 worker1 H", "Stonith resource(s) 'H' do not exist"),
        ("add 1 worker1 A", "does not accept resources"),
        ("add 1 worker1 F id=mine", "mine"),
        ("add 1 worker1 F G", "already exists"),
        ("add 1 worker1 F x=y", "Unknown option 'x'"),
        ("add 1 group%a F", "'group' is not an allowed type"),
        ("delete 4", "Fencing level at level '4' does not exist"),
        ("delete 1 target worker2", "Fencing level for 'worker2' at level '1' does not exist"),
        ("delete 2 stonith F", "with device(s) 'F' does not exist"),
        ("delete 1 target", "Missing value after 'target'"),
        ("clear target worker2", "Fencing level for 'worker2' does not exist"),
        ("clear target worker1 stonith F", "Only one of 'target' and 'stonith'"),
        ("clear target worker1 worker2", "At most one target"),
        ("clear worker1", "Usage: pcs stonith level clear"),
        ("clear stonith", "Missing value after 'stonith'"),
        ("delete", "Usage: pcs stonith level delete"),
        ("add 1 %worker9 F", "Node 'worker9' does not appear to exist"),
        ("add 1 worker1", "Usage: pcs stonith level add"),
    ],
)
def test_what_makes_no_sense_is_refused_and_changes_nothing(
    pcs: CommandLine, line: str, words: str
) -> None:
    before = pcs.text
    status, _out, err = pcs(f"stonith level {line}")
    assert status == 1
    assert words in err
    assert pcs.text == before


@pytest.mark.parametrize(
    ("words", "left"),
    [("clear worker1", 2), ("clear F,G", 3), ("delete 1 worker1 F G", 3), ("delete 2 G", 3)],
)
def test_classic_words_need_no_keyword(pcs: CommandLine, words: str, left: int) -> None:
    classic = CommandLine(pcs.text, style="classic")
    classic.ok(f"stonith level {words}")
    assert classic.text.count("<fencing-level ") == left


def test_levels_that_name_what_is_gone_are_found(pcs: CommandLine) -> None:
    pcs.ok("stonith level verify")
    pcs.ok("stonith level add 4 worker9 H --force")
    status, _out, err = pcs("stonith level verify")
    assert status == 1
    assert "'H' do not exist" in err
    assert "'worker9' does not appear" in err


def test_the_section_stays_when_the_last_level_goes(pcs: CommandLine) -> None:
    pcs.ok("stonith level clear")
    assert b"<fencing-topology/>" in pcs.cib.document


def test_commas_separate_devices(pcs: CommandLine) -> None:
    pcs.ok("stonith level add 4 worker2 F,G")
    assert "Level 4: F G" in pcs.ok("stonith level")


@pytest.mark.parametrize("verb", ["verify", "config"])
def test_what_is_about_all_levels_takes_no_node(pcs: CommandLine, verb: str) -> None:
    pcs.ok(f"stonith level {verb}")
    status, _out, err = pcs(f"stonith level {verb} worker1")
    assert status == 1
    assert "Usage:" in err
