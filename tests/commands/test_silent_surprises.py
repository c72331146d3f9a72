"""Commands that used to succeed or fail without saying what the user needed to know."""

from functools import partial
from io import StringIO
from pathlib import Path

import pytest
from tests.commands.command_line import CommandLine, TerminalInMemory
from tests.history.kept_cluster import KeptCluster

from paceline.cli.terminal import LocalTerminal
from paceline.commands.dispatch.run import Session


@pytest.fixture
def cluster(tmp_path: Path) -> KeptCluster:
    return KeptCluster(tmp_path)


def test_create_says_that_nothing_starts_without_a_fence_device(cluster: KeptCluster) -> None:
    def warns(name: str) -> bool:
        status, _, err = cluster.pcs(f"resource create {name} ocf:pacemaker:Dummy")
        assert status == 0
        return f"'{name}' will not start: fencing is enabled, but there is no fence device" in err

    assert not warns("with-device")
    cluster.pcs.ok("config checkpoint restore 1 --force")
    assert warns("without")
    cluster.pcs.ok("property set stonith-enabled=false --force")
    assert not warns("unfenced")


@pytest.mark.parametrize("holder", ["site", "ip", "site-clone"])
def test_clear_names_the_ban_that_still_holds_the_resource(holder: str) -> None:
    pcs = CommandLine()
    for name in ("ip", "web"):
        pcs.ok(f"resource create {name} ocf:pacemaker:Dummy --group site")
    if holder.endswith("-clone"):
        pcs.ok("resource clone site")
    pcs.ok(f"resource ban {holder} worker1")
    asked = "site" if holder.endswith("-clone") else "web"
    assert f"To remove it:  pcs resource clear {holder}\n" in pcs(f"resource clear {asked}")[2]
    assert "still affected" not in pcs(f"resource clear {asked} worker2")[2]
    assert "still affected" not in pcs(f"resource clear {holder}")[2]


def test_confirmation_without_input_names_the_option(
    cluster: KeptCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(TerminalInMemory, "ask", lambda _, *a, **k: LocalTerminal().ask(*a, **k))
    monkeypatch.setattr("sys.stdin", StringIO())
    status, _, err = cluster.pcs("stonith confirm b")
    assert status == 1 and "use --yes to confirm" in err


@pytest.mark.parametrize(
    "line", ["resource defaults", "resource op defaults", "constraint", "constraint location"]
)
def test_empty_list_is_announced_only_on_a_terminal(
    line: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert CommandLine()(line) == (0, "", "")
    monkeypatch.setattr("tests.commands.command_line.Session", partial(Session, is_terminal=True))
    _, out, err = CommandLine()(line)
    assert out == "" and err.startswith("No ")


def test_export_warns_only_if_the_file_has_secrets() -> None:
    pcs = CommandLine()
    pcs.ok("resource create web ocf:pacemaker:Dummy")
    assert pcs("cluster export plain.yaml") == (0, "", "")
    pcs.ok("resource update web password=sesame --force")
    export = "cluster export --with-secrets"
    assert "secrets in clear text. It is readable only by you" in pcs(f"{export} new.yaml")[2]
    assert "keeps the permissions" in pcs(f"{export} plain.yaml --force")[2]


def test_dry_run_blames_the_stop_of_a_deleted_resource_on_the_deletion(
    cluster: KeptCluster,
) -> None:
    said = cluster.pcs.ok("config checkpoint restore 3 --dry-run")
    assert "due to its deletion" in said and "node availability" not in said
