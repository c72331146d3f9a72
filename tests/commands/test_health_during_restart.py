"""While the daemon restarts, health checks get its last state, and other clients wait."""

import json
import os
import socket
import threading
import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.restart_file import RestartFile
from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports
from paceline.model.errors import UnreachableError
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus
from paceline.runtime.wiring import make_ports

CIB = """<cib epoch="1" admin_epoch="0" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<clone id="db-clone"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>
</meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>
</resources><constraints/></configuration></cib>"""
PROMOTED = HistoryEntry(
    entry_id="db_last_0", resource="db", agent_class="ocf", provider="heartbeat",
    agent_type="Stateful", task="promote",
)  # fmt: skip
UP = {"is_member": True, "is_online": True, "is_expected": True, "is_seen": True}
STATUS = ClusterStatus(
    now_ms=1,
    is_quorate=True,
    coordinator="n1",
    local_node="n1",
    nodes=(
        NodeStatus(name="n1", node_id=1, history=(PROMOTED,), **UP),
        NodeStatus(name="n2", node_id=2, **UP),
    ),
)


def quorum_text(flags: str, *members: int) -> str:
    rows = "".join(f"         {each}          1 n{each}\n" for each in members)
    return (
        f"Highest expected: 2\nQuorum:           1\nFlags:            2Node {flags}\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def promoted(folder: Path, corosync: str, *, is_running: bool = False) -> list[str]:
    def ports_for(places: Places) -> Ports:
        ports = replace(make_ports(places), open_engine_tools=lambda: tools)
        if not is_running:
            return ports
        daemon = SimpleNamespace(is_live=True, read=ports.read_during_restart)
        return replace(ports, cib=daemon, read_during_restart=lambda: None)

    tools, out = SimpleNamespace(quorum_text=lambda: corosync), []
    environment = {"PACELINE_RUNTIME_DIR": str(folder)}
    run_words(
        ("monitoring", "health", "--output-format=json"),
        session=Session(program="pcs", user="root", cwd="/", environment=environment),
        terminal=SimpleNamespace(out=out.append, err=print),
        make_ports=ports_for,
    )
    return json.loads("".join(out))["promoted"]


def store_state(folder: Path, cib: str = CIB, age_s: int = 0) -> None:
    status = msgspec.to_builtins(STATUS) | {"now_ms": int((time.time() - age_s) * 1000)}
    state = {"ok": True, "version": "1", "configuration": cib, "status": status}
    RestartFile(str(folder)).write(state)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    store_state(tmp_path)
    return tmp_path


def test_primary_stays_promoted_while_corosync_keeps_its_members_and_quorum(folder: Path) -> None:
    assert promoted(folder, quorum_text("Quorate", 1, 2)) == ["db", "db-clone"]
    assert promoted(folder, quorum_text("Quorate", 1)) == []
    assert promoted(folder, quorum_text("", 1, 2)) == []
    assert promoted(folder, "Cannot initialize CMAP service") == []


def test_last_state_ends_with_a_short_grace_time(folder: Path) -> None:
    grace = """<crm_config><cluster_property_set id="o">
    <nvpair id="g" name="daemon-grace" value="10s"/></cluster_property_set></crm_config>"""
    store_state(folder, CIB.replace("<crm_config/>", grace), age_s=11)
    assert promoted(folder, quorum_text("Quorate", 1, 2)) == []


def test_last_state_names_no_primary_that_a_fabric_device_may_have_fenced(folder: Path) -> None:
    device = """<primitive id="disks" class="stonith" type="fence_scsi"><meta_attributes id="d">
    <nvpair id="u" name="provides" value="unfencing"/></meta_attributes></primitive></resources>"""
    store_state(folder, CIB.replace("</resources>", device))
    assert promoted(folder, quorum_text("Quorate", 1, 2)) == []
    assert promoted(folder, quorum_text("Quorate", 1, 2), is_running=True)


def test_overdue_restart_counts_for_nothing(folder: Path) -> None:
    os.utime(folder / "restarting", (time.time() - 26,) * 2)
    assert promoted(folder, quorum_text("Quorate", 1, 2)) == []
    with pytest.raises(UnreachableError):
        DaemonClient({"PACELINE_RUNTIME_DIR": str(folder)}).state()


def test_read_that_the_old_daemon_drops_is_answered_by_the_new_one(folder: Path) -> None:
    def serve() -> None:
        for answer in (b"", b'{"ok":true,"version":"new"}\n'):
            server = socket.create_server(str(folder / "daemon.sock"), family=socket.AF_UNIX)
            with server, server.accept()[0] as link:
                (folder / "daemon.sock").unlink()
                link.recv(1000)
                link.sendall(answer)

    threading.Thread(target=serve, daemon=True).start()
    assert DaemonClient({"PACELINE_RUNTIME_DIR": str(folder)}).state().version == "new"
