"""`logs`: one resource's entries from the logs of all nodes."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.nodes_in_memory import MemoryNetwork

from paceline.adapters.host.report_files import LocalReportFiles
from paceline.ports.log_calls import RUNS_MAX, ReadLogs
from paceline.ports.node import Node

AGENTS = """\
2026-01-01T00:00:01.000+00:00 web start: done, rc=1, 12 ms
2026-01-01T00:00:01.000+00:00 web start> error: no port
2026-01-01T00:00:01.000+00:00 web start> password=hunter2-hunter2
2026-01-01T00:00:02.000+00:00 web2 start: done, rc=0, 5 ms
2026-01-01T00:00:02.000+00:00 web2 start> like web
\0\0\0 web damaged by a crash
2026-01-01T00:00:09.000+00:00 vip:1 notify pre-stop: done, rc=0, 5 ms
2026-01-01T00:00:09.000+00:00 vip:1 notify pre-stop> a > b
"""
DAEMON = """\
2026-01-01T00:00:00.000+00:00 node2 info: operation-began: start web on node2
2026-01-01T00:00:03.000+00:00 node2 info: operation-began: start web-ip on node2
"""


@pytest.fixture
def files(tmp_path: Path) -> LocalReportFiles:
    (tmp_path / "agents.log").write_text(AGENTS)
    (tmp_path / "paceline.log.1").write_text(DAEMON)
    return LocalReportFiles({"PACELINE_LOG_DIR": str(tmp_path)})


def test_entries_are_those_of_the_resource_without_secrets(files: LocalReportFiles) -> None:
    found = files.read_logs(ReadLogs(resources=("web",)))
    assert [(run.task, run.result, run.output) for run in found.runs] == [
        ("start", "done, rc=1, 12 ms", "error: no port\npassword=********")
    ]
    assert [line.text for line in found.lines] == ["operation-began: start web on node2"]


def test_only_the_newest_runs_are_sent(files: LocalReportFiles, tmp_path: Path) -> None:
    (tmp_path / "agents.log.1").write_text(AGENTS * RUNS_MAX)
    found = files.read_logs(ReadLogs(resources=("web",)))
    assert (len(found.runs), found.is_cut) == (RUNS_MAX, True)


def test_group_has_its_members_entries_and_a_silent_node_is_named(
    files: LocalReportFiles, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = ExampleCluster(tmp_path)
    plain = MemoryNetwork.node

    def node(network: MemoryNetwork, name: str) -> Node:
        found = plain(network, name)
        return replace(found, read_logs=files.read_logs) if name == "node2" else found

    def logs(options: str) -> list[tuple[str, str]]:
        record = json.loads(cluster.run(f"paceline logs website --json {options}"))
        return [(run["node"], run["output"].split()[0]) for run in record["runs"]]

    monkeypatch.setattr(MemoryNetwork, "node", node)
    assert logs("") == [("node2", "error:"), ("node2", "a")]
    assert logs("--since 2026-01-01T00:00:05Z") == [("node2", "a")]
    assert logs("--until 2026-01-01T00:00:05Z") == [("node2", "error:")]
    assert logs("--node node1") == []
    cluster.network.silent.add("node3")
    text = cluster.run("paceline logs web")
    assert "node2 web start: done, rc=1, 12 ms\n    error: no port" in text
    assert "The logs of node3 are missing" in text
