"""No line of the repertoire is always refused: each of its forms succeeds on a calm cluster."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import cycle

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.sim.admins.drawing import Line, fill, fits, forms_of, subjects_of
from paceline.sim.admins.repertoire import REPERTOIRE, Entry, Mark
from paceline.sim.chance import Chance

SEEDS_MAX = 4
FILE = "/root/test.xml"


def cases_of(entry: Entry) -> Iterator[list[str]]:
    """Yield pairs of a line and its undo, so that every form of both occurs."""
    forms, undo = forms_of(entry.line), [form for line in entry.undo for form in forms_of(line)]
    pairs = zip(cycle(forms), cycle(undo or [""]), range(max(len(forms), len(undo))), strict=False)
    return ([form for form in (first, second) if form] for first, second, _ in pairs)


def lines_of(cluster: CalmCluster, entry: Entry, forms: list[str]) -> list[list[Line]]:
    """Return the lines for each resource that they fit."""
    sight = cluster.world.operators.sight(cluster.machine("node1"))
    chance = Chance(cluster.world.seed, "test")
    subjects = [*subjects_of(sight, chance), *subjects_of(sight, chance)]
    return [
        [fill(form, entry.marks, names | {"id": "fresh"}) for form in forms]
        for names in subjects
        if all(fits(form, names) for form in forms)
    ]


def find_error(cluster: CalmCluster, lines: list[Line], *, pause_s: int = 0) -> str:
    for line in lines:
        end = cluster.run(line, on="node1" if cluster.machine("node1").daemon else "node2")
        if end is None or end.status != 0:
            return f"{line}: {end.err if end else 'no exit status'}"
        cluster.wait(pause_s)
    return ""


def is_file_edit(entry: Entry, forms: list[str]) -> bool:
    return Mark.EDITS in entry.marks and all(form.startswith("pcs ") for form in forms)


CASES = [(entry, forms) for entry in REPERTOIRE for forms in cases_of(entry)]


def test_every_edit_succeeds_on_a_file_for_some_resource() -> None:
    def find_error_on_file(lines: list[Line]) -> str:
        files[FILE] = files["/root/saved.xml"]
        on_file = [replace(line, argv=("pcs", "-f", FILE, *line.argv[1:])) for line in lines]
        return find_error(cluster, on_file)

    with calm_cluster() as cluster:
        files = cluster.world.operators.network.hosts["node1"].content
        for entry, forms in CASES:
            if is_file_edit(entry, forms):
                choices = lines_of(cluster, entry, forms)
                assert choices, forms
                is_possible = any(not find_error_on_file(lines) for lines in choices)
                assert is_possible, find_error_on_file(choices[0])


def prepare(cluster: CalmCluster, form: str) -> None:
    """Give a line what it is about: a lost node, a removed one, or a checkpoint."""
    if "$lost" in form:
        cluster.world.devices.trouble = "fail"
        cluster.machine("node3").power_off("by the test")
        cluster.wait(5)
    if form.startswith(("crm_node --remove", "pcs cluster node clear")):
        cluster.do("pcs cluster node remove node3 --skip-offline")
        for node in cluster.world.operators.sight(cluster.machine("node1")).status.nodes:
            for record in node.activations if node.name == "node3" else ():
                cluster.do(f"pcs release {record.resource} node3 --force")
    if "$checkpoint" in form:
        cluster.do("pcs resource disable d")


@pytest.mark.long
@pytest.mark.parametrize(
    ("entry", "forms"),
    [pytest.param(*case, id=case[1][0][:70]) for case in CASES if not is_file_edit(*case)],
)
def test_every_other_line_succeeds_on_a_cluster_for_some_seed(
    entry: Entry, forms: list[str]
) -> None:
    errors = []
    for seed in range(1, SEEDS_MAX + 1):
        with calm_cluster(seed) as cluster:
            prepare(cluster, forms[0])
            choices = lines_of(cluster, entry, forms)
            errors.append(find_error(cluster, choices[0], pause_s=4) if choices else "no fit")
        if not errors[-1]:
            return
    pytest.fail("\n".join(errors))
