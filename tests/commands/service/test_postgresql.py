"""The PostgreSQL recipe and its commands on real replicas, with the nodes' systems in memory."""

import json
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import NODES, RESOURCES, ExampleCluster
from tests.commands.service.hosts_with_postgresql import INITDB, install_postgresql, publish
from tests.commands.service.hosts_with_servers import RUNNING

from paceline.model.postgresql.report import Fault, Phase, Slot, Standby
from paceline.ports.host_calls import HostChanged, PathKind, PathState, RunProgram, WriteFile

ADD = "paceline service add postgresql pg --address 192.168.222.60/24"
MAIN = "/var/lib/postgresql/15/main"


class Cluster(ExampleCluster):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, NODES, RESOURCES[:3])
        install_postgresql(self)
        self.systems = {name: self.network.nodes[name].system for name in NODES}

    def give_database(self, node: str) -> None:
        system = self.systems[node]
        system.paths[MAIN] = PathState(kind=PathKind.DIRECTORY, owner="postgres")
        system.write(f"{MAIN}/PG_VERSION", "15\n")
        system.write("/etc/postgresql/15/main/postgresql.conf", f"data_directory = '{MAIN}' # x\n")
        system.units["postgresql@15-main"] = RUNNING

    def refused(self, line: str) -> str:
        """Run a command that must fail and change nothing."""
        before = self.run("paceline cluster cib scope=configuration")
        said = self.run(line, 1)
        assert self.run("paceline cluster cib scope=configuration") == before
        changes = [change for system in self.systems.values() for change in system.changes]
        assert not any(isinstance(change, WriteFile) for change in changes)
        return said

    def shown(self) -> dict:
        return json.loads(self.run("paceline service show pg --output-format=json"))


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def test_missing_and_old_software_is_named_for_each_node(cluster: Cluster) -> None:
    del cluster.systems["node2"].paths[INITDB]
    said = cluster.refused(ADD)
    assert "Run on node2: apt install postgresql-15" in said
    cluster.systems["node1"].run = lambda _: HostChanged(out="initdb (PostgreSQL) 13.4")
    assert "14 or later" in cluster.refused(ADD)


def test_bad_options_and_a_cluster_without_fencing_are_refused(cluster: Cluster) -> None:
    assert "not a network" in cluster.refused(f"{ADD} --clients everyone")
    assert "only together with --from" in cluster.refused(f"{ADD} --replace-data")
    assert "at least two nodes" in cluster.refused(f"{ADD} --nodes node1")
    assert "may contain only" in cluster.refused(f"{ADD} --data-dir /srv/däta")
    assert "node1 has no database" in cluster.refused(f"{ADD} --from node1")
    cluster.run("paceline property set stonith-enabled=false --force")
    assert "fencing is disabled" in cluster.refused(ADD)
    assert "pcs resource create pg" in cluster.run(f"{ADD} --without-fencing --dry-run")


def test_adaptive_pair_is_warned_that_a_standby_can_take_its_bmc_with_it(cluster: Cluster) -> None:
    def is_warned(options: str) -> bool:
        return "if the standby loses power" in cluster.run(f"{ADD} {options} --dry-run")

    pair = "--nodes node1,node2"
    assert is_warned(f"{pair} --mode adaptive")
    assert not is_warned(f"{pair} --mode asynchronous") and not is_warned("--mode adaptive")
    cluster.run("paceline stonith create pdu fence_apc pcmk_host_list=node1,node2 --force")
    assert not is_warned(f"{pair} --mode adaptive")


def test_existing_data_is_used_or_replaced_only_by_option(cluster: Cluster) -> None:
    cluster.give_database("node2")
    cluster.give_database("node3")
    assert "add --from node2" in cluster.refused(f"{ADD} --data-dir {MAIN}")
    assert f"{MAIN} on node3 is not empty" in cluster.refused(f"{ADD} --from node2")
    said = cluster.run(f"{ADD} --from node2 --replace-data --take-over")
    assert "initial_primary=node2 initial_config=/etc/postgresql/15/main" in said
    assert "node2: systemctl disable --now postgresql@15-main" in said
    assert cluster.systems["node3"].paths["/etc/postgresql/15/main/start.conf"].text == "manual\n"
    assert [line for line in said.splitlines() if "replace-data" in line] == [
        "+ pcs node attribute node3 pg-replace-data=yes"
    ]
    assert cluster.shown()["primary"] == "node2"


def test_records_of_an_earlier_service_are_removed_before_its_data_is_used(
    cluster: Cluster,
) -> None:
    cluster.give_database("node2")
    cluster.systems["node2"].write(f"{MAIN}/paceline.election", "timeline=5 system=1 time=1 Old.")
    cluster.run(
        "paceline node attribute node3 'pg-election=timeline=5 system=1 time=1 Old.' --force"
    )
    said = cluster.run(f"{ADD} --from node2 --take-over")
    assert f"rm -f {MAIN}/paceline.election" in said
    assert (cluster.shown()["primary"], cluster.shown()["last_election"]) == ("node2", None)


def test_switchover_picks_the_least_lag_and_refuses_a_stopped_node(cluster: Cluster) -> None:
    cluster.run(ADD)
    assert "node3 is now the primary" in cluster.run("paceline service switchover pg")
    cluster.run("paceline node standby node2 --wait")
    for line, reason in (
        ("switchover pg node2", "node2 does not stream"),
        ("switchover pg node9", "not a node of pg"),
        ("switchover pg node1 --accept-data-loss", "no loss to accept"),
        ("rejoin pg node3", "node3 is the primary"),
    ):
        assert reason in cluster.refused(f"paceline service {line}")


def test_show_says_when_commits_wait_and_when_nobody_is_promoted(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --synchronous")
    assert cluster.shown()["warnings"] == []
    cluster.run("paceline node standby node2 node3 --wait")
    assert "Commits wait for standbys" in cluster.shown()["warnings"][0]
    cluster.run("paceline resource ban pg-clone node1 --promoted --wait")
    assert "may be only on node2 or node3" in cluster.shown()["warnings"][0]


def test_repeated_add_accepts_the_data_of_the_service_and_still_checks_the_software(
    cluster: Cluster,
) -> None:
    cluster.run(ADD)
    for system in cluster.systems.values():
        system.paths["/var/lib/postgresql/15/pg"] = PathState(kind=PathKind.DIRECTORY)
    assert "already configured" in cluster.run(ADD)
    del cluster.systems["node1"].paths[INITDB]
    assert "Run on node1: apt install postgresql-15" in cluster.refused(ADD)


def as_primary(cluster: Cluster, *streaming: str, **fields: object) -> None:
    rows = tuple(Standby(node=node, state="streaming", lag_bytes=2048) for node in streaming)
    publish(cluster, "node1", phase=Phase.PRIMARY, standbys=rows, **fields)
    cluster.replicas.settle()


def test_standby_that_does_not_stream_is_an_error_and_waiting_commits_are_an_outage(
    cluster: Cluster,
) -> None:
    cluster.run(f"{ADD} --synchronous")
    as_primary(cluster, "node2", standbys_per_commit=1)
    assert "the standby on node3 does not stream" in cluster.run("paceline overview")
    assert "commits wait" in cluster.run("paceline node standby node2 --dry-run")
    assert "node3 does not follow" in cluster.run("paceline cluster patch --yes -- true", 1)
    as_primary(cluster, standbys_per_commit=1)
    assert "pg is DOWN" in cluster.run("paceline overview")
    assert 'commits_waiting{resource="pg"} 1' in cluster.run("paceline monitoring metrics")


def test_forecast_knows_that_two_synchronous_nodes_need_each_other(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --synchronous --nodes node1,node2")
    assert "commits wait" in cluster.run("paceline node standby node2 --dry-run")
    assert "commits wait" in cluster.run("paceline cluster patch --yes -- true", 1)
    cluster.run("paceline service update pg --mode adaptive")
    assert "commits wait" not in cluster.run("paceline node standby node2 --dry-run")
    assert (cluster.shown()["mode"], cluster.shown()["options"].get("synchronous")) == (
        "adaptive",
        None,
    )


def test_faults_and_progress_of_the_agent_are_shown(cluster: Cluster) -> None:
    cluster.run(ADD)
    as_primary(cluster, "node3", faults=(Fault(code="x", text="fsync is off on node1"),))
    publish(cluster, "node2", phase=Phase.COPYING, progress="from node1, 40% of 900 MB")
    cluster.replicas.settle()
    assert "fsync is off on node1" in cluster.run("paceline overview")
    assert "being copied from node1, 40% of 900 MB" in cluster.run("paceline service show pg")


def test_switchover_names_the_slots_that_stay_behind(cluster: Cluster) -> None:
    cluster.run(ADD)
    as_primary(cluster, "node2", slots=(Slot(name="debezium", is_logical=True, restart_lsn=1),))
    said = cluster.run("paceline service switchover pg node2 --dry-run")
    assert "debezium" in said
    assert "Expected outage" in said


def test_only_a_new_asynchronous_service_gets_a_limit_on_lag(cluster: Cluster) -> None:
    assert "is not a size" in cluster.refused(f"{ADD} --max-lag much")
    assert "contradicts" in cluster.refused(f"{ADD} --synchronous --mode adaptive")
    cluster.run(f"{ADD} --mode asynchronous")
    assert cluster.shown()["max_lag_bytes"] == 1 << 20
    cluster.run("paceline service update pg --max-lag none")
    assert cluster.shown()["max_lag_bytes"] is None


def test_set_changes_nothing_unless_every_server_accepts_it(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --synchronous")
    assert "is set by the cluster" in cluster.refused("paceline service set pg port=1")
    assert "needs synchronous_commit" in cluster.refused(
        "paceline service set pg synchronous_commit=off"
    )
    assert "monitors need" in cluster.refused("paceline service set pg update_process_title=off")
    accepting = cluster.systems["node3"].run
    cluster.systems["node3"].run = lambda _: HostChanged(
        status=2, err="ocf-exit-reason:no such unit"
    )
    assert "node3: no such unit" in cluster.refused("paceline service set pg work_mem=64mb")
    cluster.systems["node3"].run = accepting
    cluster.run("paceline service set pg work_mem=64MB --hba 'host all  app all md5'")
    shown = cluster.shown()
    assert (shown["settings"], shown["hba_rules"]) == (
        {"work_mem": "64MB"},
        ["host all app all md5"],
    )
    cluster.run("paceline service set pg work_mem= --remove-hba 'host all app all md5'")
    assert (cluster.shown()["settings"], cluster.shown()["hba_rules"]) == ({}, [])


def test_set_survives_a_huge_number_and_names_its_limit(cluster: Cluster) -> None:
    cluster.run(ADD)
    cluster.systems["node1"].run = lambda _: HostChanged(status=2, err="ocf-exit-reason:too large")
    assert "too large" in cluster.refused(f"paceline service set pg max_wal_senders={'9' * 5000}")
    many = " ".join(f"my.setting{number}=on" for number in range(2000))
    assert "settings together are longer than" in cluster.refused(f"paceline service set pg {many}")


def test_replica_is_known_by_the_names_of_its_resource_and_its_clone(cluster: Cluster) -> None:
    cluster.run(ADD)
    cluster.run("paceline service switchover pg node2")
    health = json.loads(cluster.run("paceline monitoring health --json"))
    assert health["replicas"].keys() == {"pg", "pg-clone"}


@pytest.mark.parametrize(
    ("other", "status", "settings"),
    [("my.b=on", 1, {"my.b": "on"}), ("--hba 'host all x all reject'", 0, {"my.a": "on"})],
)
def test_set_does_not_overwrite_one_that_came_during_its_checks(
    cluster: Cluster, other: str, status: int, settings: dict[str, str]
) -> None:
    cluster.run(ADD)
    system = cluster.systems["node3"]
    accepting = system.run

    def overtake(program: RunProgram) -> HostChanged:
        system.run = accepting
        cluster.run(f"paceline service set pg {other}")
        return accepting(program)

    system.run = overtake
    said = cluster.run("paceline service set pg my.a=on", status)
    assert ("someone else changed resource pg" in said) == bool(status)
    assert cluster.shown()["settings"] == settings
    assert len(cluster.shown()["hba_rules"]) == 1 - status


def test_nodes_are_added_and_removed_but_never_the_primary(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --nodes node1,node2")
    assert "node1 has the primary" in cluster.refused(
        "paceline service update pg --nodes node2,node3"
    )
    cluster.run("paceline service update pg --nodes node1,node3")
    assert {x["node"]: x["role"] for x in cluster.shown()["members"]}.keys() == {"node1", "node3"}
    assert "stopped" not in {each["role"] for each in cluster.shown()["members"]}


def test_mode_can_be_changed_while_a_node_is_down(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --mode synchronous")
    as_primary(cluster)
    cluster.lose("node3")
    cluster.run("paceline service update pg --mode adaptive")
    assert cluster.shown()["mode"] == "adaptive"


@pytest.mark.parametrize("command", ["overview", "service show pg", "service list"])
def test_cut_off_primary_does_not_deny_a_takeover(cluster: Cluster, command: str) -> None:
    cluster.run(f"{ADD} --mode asynchronous")
    as_primary(cluster)
    assert "between the loss of contact and the fencing" in cluster.shown()["mode_text"]
    cluster.run("pcs property set no-quorum-policy=freeze")
    cluster.lose("node2", "node3")
    said = " ".join(cluster.run(f"paceline {command}").split())
    assert "lost contact with node2 and node3, which may fence it and take over" in said
    assert "standby could take over" not in said


@pytest.mark.safety("0.8.0")
@pytest.mark.parametrize(
    ("options", "mode"),
    [
        ("", "adaptive"),
        ("--synchronous", "synchronous"),
        ("--max-lag 1MB", "asynchronous"),
        ("--address 192.168.222.60/24", "adaptive"),
    ],
)
def test_dialogue_and_script_get_the_adaptive_mode_unless_they_choose(
    cluster: Cluster, options: str, mode: str
) -> None:
    cluster.files.write("answers", "192.168.222.60/24\n\n")
    cluster.run(f"paceline service add postgresql pg {options} < answers")
    for again in (ADD, "paceline service update pg --rejoin auto"):
        assert "can lose" not in cluster.run(again)
    assert cluster.shown()["mode"] == mode
