"""A command that is played on an excerpt does and says the same as on the whole configuration."""

import random
import shlex
from functools import partial

import pytest
from tests.commands.command_line import EMPTY, CommandLine

from paceline.commands.dispatch.reading import read_words
from paceline.commands.dispatch.run import Places
from paceline.commands.dispatch.working_copy import (
    NEED_ALL_CONSTRAINTS,
    NEED_WHAT_THEY_NAME,
    Attempt,
    WorkingCopy,
)

Said = tuple[int, str, str]

BORROWING = EMPTY.replace(
    "<resources/>",
    """<resources><!-- a note -->
    <primitive id="r0" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="lent"><nvpair id="ip" name="ip" value="10.0.0.1"/>
      </instance_attributes>
      <meta_attributes id="shared"><nvpair id="r2-clone" name="priority" value="1"/>
      </meta_attributes></primitive>
    <template id="model" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="r1" template="model"><meta_attributes id-ref="shared"/></primitive>
    </resources>""",
)
FORMS = (
    *["resource create {r} ocf:pacemaker:Dummy", "resource create {r} IPaddr2 ip=10.0.0.{n}"] * 3,
    "resource create {r} Dummy --group {g}",
    "resource create {r} Dummy --group {g} --before {r}",
    "resource create {r} Dummy clone",
    "resource create {r}-meta_attributes Dummy",
    "resource create {r} Dummy meta remote-node=guest{n} --force",
    "resource create {r} Dummy meta paceline-service=s{n}",
    "resource update {r} ip=10.0.0.{n}",
    "resource update {r} op monitor interval={n}0s id={r}",
    "resource meta {any} priority={n} restart-type=restart",
    "resource meta {any} paceline-service=s{n}",
    "resource utilization {r} cpu={n}",
    "resource op add {r} monitor interval={n}0s role=Started",
    "resource op delete {r} monitor",
    *(f"resource {verb} {{any}}" for verb in ("enable", "disable", "manage", "unmanage")),
    *(f"resource {verb} {{any}}" for verb in ("clone", "promotable", "unclone", "delete")),
    "resource group add {g} {r} {r}",
    "resource group delete {g} {r}",
    "stonith create f{n} fence_lab ip=10.0.0.{n}",
    "stonith update f{n} ip=b",
    "stonith meta f{n} priority={n}",
    "stonith level add {n} worker1 f{n}",
    "tag create t{n} {r} {r}",
    "constraint location {any} prefers worker1={n} guest{n}",
    "constraint location {any} avoids worker2",
    "constraint location regexp%r{n} prefers worker1={n}",
    "constraint location {any} rule constraint-id=c{n} score={n} '#uname eq worker1'",
    "constraint location {any} rule score={n} '#uname eq worker1'",
    "constraint location add c{n} {any} worker1 score={n}",
    "constraint location remove c{n}",
    "constraint rule add c{n} id=rule{n} score=1 '#uname eq worker2'",
    "constraint rule delete rule{n}",
    "constraint delete c{n}",
    *["constraint order {any} then {any}", "constraint colocation add {any} with {any}"] * 2,
    "constraint order delete {r}",
    "constraint colocation delete {r} {r}",
    "constraint order set {r} {r} set {any}",
    "constraint order set r{n} r1{n}",
    "constraint colocation set {r} {any}",
    "constraint ticket add site{n} {any}",
    "constraint ticket set {r} {r} setoptions ticket=site{n}",
    "constraint ticket delete site{n} {r}",
)


class Chance:
    """Fills the places of a form from few names, so that commands often meet."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def __getitem__(self, place: str) -> str:
        forms = {
            "n": ["1", "2", "3"],
            "r": [f"r{number}" for number in (0, 1, 2, 3, 11, 12, 13)],
            "g": ["g{n}"],
            "any": ["{r}", "{r}", "{r}", "{g}", "{r}-clone", "t{n}"],
        }
        return self.random.choice(forms[place]).format_map(self)

    def line(self) -> str:
        force = " --force" * (self.random.random() < 0.2)
        return self.random.choice(FORMS).format_map(self) + force


def run(line: str, document: bytes) -> Attempt[Said]:
    pcs = CommandLine(document.decode())
    said = pcs(line)
    return Attempt(document=pcs.cib.document, is_ok=said[0] == 0, said=said)


def check_same(start: str, lines: list[str]) -> None:
    whole = start.encode()
    ports = CommandLine()._ports(Places(command=None, session=None))
    working = WorkingCopy(whole, ports)
    for line in lines:
        expected = run(line, whole)
        edit = working.play(shlex.split(line), partial(run, line))
        assert edit.said == expected.said, line
        whole = expected.document
    assert working.document() == whole


@pytest.mark.parametrize(
    "seed", [*range(2), *(pytest.param(each, marks=pytest.mark.long) for each in range(2, 60))]
)
def test_random_commands_do_the_same(seed: int) -> None:
    chance = Chance(seed)
    check_same(BORROWING if seed % 2 else EMPTY, [chance.line() for _ in range(150)])


def test_random_commands_include_all_that_get_an_excerpt() -> None:
    routes = (read_words(shlex.split(form.format_map(Chance(0))))[1] for form in FORMS)
    assert {each.command.words for each in routes} >= NEED_WHAT_THEY_NAME | NEED_ALL_CONSTRAINTS


@pytest.mark.parametrize(
    "lines",
    [
        ["resource create x IPaddr2 ip=10.0.0.9"],
        ["resource create x IPaddr2 ip=10.0.0.9 --force", "resource update a ip=10.0.0.9 --force"],
        ["resource meta a priority=1"],
        ["resource meta a paceline-service=shop"],
        ["constraint order a then b"],
        ["constraint order set a b --force", "constraint order set a b --force"],
        ["resource delete a"],
        ["resource delete b"],
        ["resource disable only"],
        ["resource meta adress x=1"],
    ],
    ids=lambda lines: lines[0],
)
def test_what_a_command_does_not_name_still_counts(lines: list[str]) -> None:
    earlier = [
        "resource create address IPaddr2 ip=10.0.0.9 meta paceline-service=shop",
        "resource create a IPaddr2 ip=10.0.0.1",
        *(f"resource create {name} Dummy" for name in ("a-meta_attributes", "b", "c", "last")),
        "tag create only b",
        "constraint order a then b",
        "constraint order set c a",
        "constraint colocation set only c",
        "constraint location last prefers worker1",
    ]
    check_same(EMPTY, [*earlier, *lines])
