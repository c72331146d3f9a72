"""Follow the advice during a migration from Pacemaker, with both managers in memory."""

import pytest
from tests.commands.adopt import two_managers
from tests.problems.advice.following import Case, do, follow

from paceline.ports.managers import Side

CASES = {
    "one node is migrated": Case(
        "adoption",
        ["paceline adopt node"],
        on="n1",
        shows="n2 runs Pacemaker.*'paceline adopt node'.*paceline adopt finish",
    ),
}


class Cluster(two_managers.Cluster):
    def type(self, line: str, on: str) -> tuple[int, str]:
        (node,) = (each for each in self.nodes if each.name == on)
        if node.runs is Side.PACELINE:
            node.cib.document = node.get(Side.PACELINE).read().document
        node.program, _, words = line.partition(" ")
        status, out, err = node(words)
        return status, out + err

    def wait(self, seconds: float) -> None:
        pass


@pytest.mark.parametrize("name", CASES)
def test_first_step_works(name: str) -> None:
    follow(Cluster(), CASES[name])


def test_nobody_is_advised_to_break_the_hold() -> None:
    do(cluster := Cluster(), ["paceline adopt node"], "n1")
    assert "stonith-enabled=true" not in cluster.type("paceline overview", "n1")[1]
