"""The work of `config batch` and `cluster apply` grows no faster than the number of commands."""

import cProfile
import json
import pstats
import shlex

import pytest
from tests.commands.config.test_batch import Cluster

STEPS = {
    "create": "resource create new{n} ocf:heartbeat:IPaddr2 ip=10.2.{high}.{low} cidr_netmask=24",
    "group": "resource create new{n} ocf:heartbeat:apache configfile=/etc/{n}.conf --group g{n}",
    "location": "constraint location r{n} prefers worker1=50",
    "rule": "constraint location r{n} rule score=5 '#uname eq worker2'",
    "order": "constraint order hub then r{n}",
    "colocation": "constraint colocation add r{n} with hub",
    "set": "constraint order set hub r{n} setoptions id=set{n}",
    "meta": "resource meta r{n} priority={n}",
    "update": "resource update r{n} ip=10.3.{high}.{low} op monitor interval=20s",
    "disable": "resource disable r{n}",
    "clone": "resource clone r{n}",
    "delete": "resource delete r{n}",
}
EXISTING = "resource create r{n} ocf:heartbeat:IPaddr2 ip=10.1.{high}.{low} --no-default-ops"
HUB = "resource create hub ocf:pacemaker:Dummy"
SIZES = (8, 16, 32)


def lines(step: str, count: int) -> list[str]:
    return [step.format(n=n, high=n // 250, low=n % 250 + 1) for n in range(count)]


def calls_of(pcs: Cluster, line: str) -> int:
    """Return the number of function calls, which unlike time is the same in every run."""
    with cProfile.Profile() as profile:
        pcs.ok(line)
    return pstats.Stats(profile).total_calls


def batch_calls(step: str, count: int, options: str) -> int:
    pcs = Cluster()
    pcs.ok(f"config batch {shlex.join([HUB, *lines(EXISTING, count)])}")
    return calls_of(pcs, f"config batch {options} {shlex.join(lines(step, count))}")


def apply_calls(count: int) -> int:
    pcs = Cluster()
    steps = (EXISTING, STEPS["location"], STEPS["order"], STEPS["meta"])
    commands = [HUB, *(line for step in steps for line in lines(step, count))]
    pcs.files.texts["/c.yaml"] = f"commands: {json.dumps(commands)}"
    return calls_of(pcs, "cluster apply /c.yaml")


def check_linear(small: int, middle: int, large: int) -> None:
    """Twice as many further commands may take twice the further work; squared it is four times."""
    assert (large - middle) / (middle - small) < 2.1


@pytest.mark.parametrize(
    "kind",
    [
        each
        if each in ("create", "order", "update")
        else pytest.param(each, marks=pytest.mark.long)
        for each in STEPS
    ],
)
def test_work_of_a_batch_is_linear(kind: str) -> None:
    batch_calls(STEPS[kind], 2, "")  # This imports the modules.
    check_linear(*(batch_calls(STEPS[kind], count, "") for count in SIZES))


def test_work_of_a_preview_is_linear() -> None:
    options = "--dry-run --no-forecast --based-on 1"
    batch_calls(STEPS["create"], 2, options)
    check_linear(*(batch_calls(STEPS["create"], count, options) for count in SIZES))


def test_work_of_applying_commands_is_linear() -> None:
    apply_calls(2)
    check_linear(*map(apply_calls, SIZES))
