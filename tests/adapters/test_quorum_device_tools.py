"""The quorum device's tools, with programs that note how they were called."""

import grp
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from paceline.adapters.auth.certificates import NodeCertificates
from paceline.adapters.node_paths import NodePaths, node_paths
from paceline.adapters.programs.qdevice import NssTools
from paceline.model.errors import UnreachableError

AUTHORITY, _ = NodeCertificates(node_paths({}), name="arbiter").make_authority("arbiter")


@pytest.fixture
def tools(tmp_path: Path) -> NssTools:
    """Tools whose programs are in a folder of the test."""
    paths = NodePaths(
        state=tmp_path / "state",
        runtime=tmp_path / "run",
        corosync=tmp_path / "corosync",
        uidgid=tmp_path / "corosync" / "uidgid.d",
        booth=tmp_path / "booth",
        sbd_config=tmp_path / "etc" / "sbd",
    )
    return NssTools(paths, {"PATH": str(tmp_path / "bin")})


def _program(folder: Path, name: str, script: str) -> None:
    program = folder / "bin" / name
    program.parent.mkdir(exist_ok=True)
    program.write_text(f"#!/bin/sh\n{script}\n")
    program.chmod(0o755)


def test_a_request_begins_anew_and_is_read_from_where_the_tool_leaves_it(
    tools: NssTools, tmp_path: Path
) -> None:
    database = tmp_path / "corosync/qdevice/net/nssdb"
    database.mkdir(parents=True)
    (database / "cert9.db").write_bytes(b"old")
    script = f'[ $1 = -i ] && mkdir {database} && cp "$3" {database}/ca\n'
    script += f'[ $1 = -r ] && echo "$3" > {database}/qdevice-net-node.crq\nexit 0'
    _program(tmp_path, "corosync-qdevice-net-certutil", script)
    assert tools.make_request(AUTHORITY, "shop") == b"shop\n"
    assert (database / "ca").read_bytes() == AUTHORITY
    assert not (database / "cert9.db").exists()
    tools.forget()
    assert not database.exists()


def test_a_first_request_needs_no_folders(tools: NssTools, tmp_path: Path) -> None:
    folder = tmp_path / "corosync/qdevice/net"
    script = f"mkdir -p {folder}/nssdb && echo new > {folder}/nssdb/qdevice-net-node.crq"
    _program(tmp_path, "corosync-qdevice-net-certutil", f"cd {folder} && {script}")
    assert tools.make_request(AUTHORITY, "shop") == b"new\n"


def test_database_stays_where_the_authority_is_no_certificate(
    tools: NssTools, tmp_path: Path
) -> None:
    database = tmp_path / "corosync/qdevice/net/nssdb"
    database.mkdir(parents=True)
    with pytest.raises(UnreachableError, match="not in PEM format"):
        tools.trust(b"an error page")
    assert database.exists()


def test_requests_of_nodes_that_ask_at_once_are_not_mixed_up(
    tools: NssTools, tmp_path: Path
) -> None:
    database = tmp_path / "corosync/qnetd/nssdb"
    database.mkdir(parents=True)
    _program(tmp_path, "corosync-qnetd-certutil", f'cp "$3" {database}/cluster-$5.crt; sleep 0.05')
    requests = [b"one", b"two", b"three"]
    with ThreadPoolExecutor(len(requests)) as pool:
        assert list(pool.map(lambda request: tools.sign(request, "shop"), requests)) == requests


def test_the_copy_of_the_key_goes(tools: NssTools, tmp_path: Path) -> None:
    database = tmp_path / "corosync/qdevice/net/nssdb"
    database.mkdir(parents=True)
    bundle = database / "qdevice-net-node.p12"
    _program(tmp_path, "corosync-qdevice-net-certutil", f'cp "$3" {bundle}')
    tools.accept(b"certificate", "shop")
    assert not bundle.exists()


def test_what_a_failing_tool_says_is_told(tools: NssTools, tmp_path: Path) -> None:
    _program(tmp_path, "corosync-qnetd-certutil", "echo no room >&2; exit 3")
    with pytest.raises(UnreachableError, match=r"^no room$"):
        tools.set_up_arbiter()


@pytest.mark.parametrize("name", ["", "a b", "-i", "../x", "x" * 70])
def test_a_name_that_a_tool_would_misread_is_refused(tools: NssTools, name: str) -> None:
    with pytest.raises(UnreachableError, match="is not a valid name for a cluster"):
        tools.sign(b"request", name)


def test_arbiter_tells_of_itself_and_of_its_clusters(tools: NssTools, tmp_path: Path) -> None:
    _program(tmp_path, "corosync-qnetd-tool", 'echo "$*"')
    _program(tmp_path, "corosync-qdevice-tool", 'echo "$*"')
    assert tools.arbiter_text(is_full=False) == "-s\n-l\n"
    assert tools.arbiter_text(is_full=True, cluster="shop") == "-s -v\n-l -v -c shop\n"
    assert [tools.device_text(is_full=full) for full in (False, True)] == ["-s\n", "-s -v\n"]


def test_arbiter_is_set_up_where_its_database_is(
    tools: NssTools, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The host may have the arbiter's group, and only root could give files to it.
    monkeypatch.setattr("grp.getgrnam", lambda name: grp.getgrgid(os.getegid()))
    database = tmp_path / "corosync/qnetd/nssdb"
    assert not tools.is_arbiter_set_up()
    tools.remove_arbiter()
    with pytest.raises(FileNotFoundError, match="qnetd-cacert"):
        tools.authority()
    _program(tmp_path, "corosync-qnetd-certutil", f"[ $1 = -i ] && mkdir -p {database}")
    tools.set_up_arbiter()
    (database / "cert9.db").touch()
    (database / "qnetd-cacert.crt").write_bytes(b"authority")
    assert tools.is_arbiter_set_up()
    assert tools.authority() == b"authority"
    tools.remove_arbiter()
    assert not database.exists()
