"""Timeouts, refused and forced promotions, base backups, and the removal of a database."""

from pathlib import Path

import pytest
from tests.commands.service.hosts_with_postgresql import on_copy_request, publish
from tests.commands.service.test_postgresql import ADD, MAIN, Cluster

from paceline.model.operation import Operation
from paceline.model.postgresql.report import Fault, Phase
from paceline.replica.requests import SetAttributes

FORCE = "paceline service switchover pg node2 --accept-data-loss"
REJOIN = "paceline service rejoin pg node2 --base-backup"


class Watched(Cluster):
    """Records the database's operations as "TASK NODE". Those in `failing` fail."""

    def __init__(self, folder: Path, options: str = "") -> None:
        super().__init__(folder)
        self.run(f"{ADD} {options}")
        self.done: list[str] = []
        self.failing: set[str] = set()
        self._plain, self.replicas.agent = self.replicas.agent, self._agent

    def _agent(self, operation: Operation) -> int | None:
        node, task = operation.node, operation.action.task
        if operation.action.resource.partition(":")[0] != "pg" or task in ("notify", "monitor"):
            return self._plain(operation)
        self.done.append(f"{task} {node}")
        if f"{task} {node}" in self.failing:
            self.replicas.ask(node, SetAttributes(node=node, values=(("master-pg", "-1000000"),)))
            return 1
        if task == "demote" and f"promote {node}" in self.failing:
            return 0
        return self._plain(operation)

    def lose_primary(self) -> None:
        self.failing |= {"promote node2", "promote node3"}
        self.run("pcs node standby node1")
        self.replicas.settle()
        assert self.shown()["primary"] is None


@pytest.fixture
def cluster(tmp_path: Path) -> Watched:
    return Watched(tmp_path)


def test_refused_promotion_is_not_repeated_and_restarts_no_standby(cluster: Watched) -> None:
    cluster.lose_primary()
    assert cluster.done[2:] == ["promote node2", "demote node2", "promote node3", "demote node3"]
    said = cluster.run("paceline overview")
    assert "resource pg added" in " ".join(said.split())
    assert "delete" not in said
    cluster.failing.clear()
    cluster.set_attributes({"master-pg": "1000"}, node="node2")
    cluster.replicas.settle()
    assert cluster.done[6:] == ["promote node2"]


def test_update_adds_on_fail_and_keeps_what_the_user_has_set(cluster: Watched) -> None:
    for given, expected in (("", "demote"), ("on-fail=restart", "restart")):
        cluster.run(f"pcs resource update pg op promote timeout=700s {given}")
        cluster.run("paceline service update pg")
        assert f"timeout=700s on-fail={expected}" in cluster.run("pcs resource config pg")
    assert cluster.done == []


def test_timeouts_are_stored_as_seconds_and_only_if_given(tmp_path: Path) -> None:
    cluster = Watched(tmp_path, "--disk-timeout 2min --locale en_US.UTF-8")
    stored = [x for x in cluster.run("pcs resource config pg").split() if "_timeout=" in x]
    assert stored == ["disk_timeout=120"]
    assert "locale=en_US.UTF-8" in cluster.run("pcs resource config pg")
    options = "--recovery-timeout none --vote-timeout 20 --consumer-timeout 7s"
    cluster.run(f"paceline service update pg {options}")
    expected = "Timeouts: disk 120s, recovery none, vote 20s, consumer 7s"
    assert expected in cluster.run("paceline service show pg")
    assert cluster.shown()["timeouts_s"]["recovery"] is None


def test_bad_timeouts_and_locales_are_refused(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    for option in ("disk-timeout 4", "disk-timeout 5500ms", "vote-timeout none", "vote-timeout 1h"):
        assert "whole seconds from" in cluster.refused(f"{ADD} --{option}")
    assert "not installed on node3" in cluster.refused(f"{ADD} --locale de_DE.UTF-8")
    assert "not with --from" in cluster.refused(f"{ADD} --locale C --from node1")
    cluster.run(ADD)
    assert "whole seconds" in cluster.refused("paceline service update pg --vote-timeout soon")


def test_base_backup_that_fails_ends_the_command_and_stops_no_standby(cluster: Watched) -> None:
    def copy(node: str) -> None:
        if "pg-discard-old-data=yes" in cluster.run("pcs node attribute"):
            cluster.run(f"pcs node attribute {node} 'pg-rejoined=base backup'")
        else:
            fault = Fault(code="copy-failed", text="it needs 900 MB")
            publish(cluster, node, phase=Phase.STANDBY, faults=(fault,))

    on_copy_request(cluster, lambda _node: None)
    assert "was not copied" in cluster.run(REJOIN, 1)
    on_copy_request(cluster, copy)
    assert "it needs 900 MB" in cluster.run(REJOIN, 1)
    assert "Rebuilt by base backup" in cluster.run(f"{REJOIN} --discard-old-data")
    assert cluster.done == []
    assert "=yes" not in cluster.run("pcs node attribute")


def test_forced_promotion_clears_a_failed_start_and_a_mark(cluster: Watched) -> None:
    cluster.failing.add("start node2")
    cluster.run("pcs node standby node2 --wait")
    cluster.run("pcs node unstandby node2")
    cluster.lose_primary()
    assert "its start has failed" in cluster.run(FORCE, 1)
    cluster.set_attributes({"paceline-avoid-pg-clone": "failed"}, node="node2")
    cluster.failing.clear()
    assert "node2 is now the primary" in cluster.run(FORCE)
    assert "paceline-avoid" not in cluster.run("cibadmin -Q -o status")


def test_forced_promotion_that_cannot_work_is_refused_at_once(cluster: Watched) -> None:
    cluster.lose_primary()
    publish(cluster, "node2", phase=Phase.WAITING)
    cluster.replicas.settle()
    said = cluster.refused(FORCE)
    assert "no usable copy" in said
    assert "switchover pg node3 --accept-data-loss" in said
    for line, reason in (
        ("resource ban pg-clone node2 --promoted", "it is banned"),
        ("node standby node2", "it is in standby"),
        ("resource disable pg-clone", "pg is stopped"),
        ("resource unmanage pg-clone", "unmanaged"),
    ):
        cluster.run(f"pcs {line}")
        assert reason in cluster.refused(FORCE)


@pytest.mark.parametrize(("winner", "writable"), [("node3", "node3"), ("", "node2")])
def test_remove_makes_only_one_copy_writable(tmp_path: Path, winner: str, writable: str) -> None:
    cluster = Cluster(tmp_path)
    cluster.give_database("node2")
    cluster.run(f"{ADD} --from node2 --take-over")
    if winner:
        cluster.run(
            f"pcs node attribute {winner} 'pg-election=timeline=5 system=1 time=1 A' --force"
        )
    lines = cluster.run("paceline service remove pg --yes").splitlines()
    assert [each for each in lines if "standby.signal" in each] == [
        f"+ {writable}: runuser -u postgres -- rm -f {MAIN}/standby.signal"
    ]
