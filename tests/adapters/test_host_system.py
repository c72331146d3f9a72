"""Inspecting and changing this machine, and who may ask for it."""

import getpass
import os
import socket
from pathlib import Path

import pytest

from paceline.adapters.host.system import LocalSystem, parse_listeners
from paceline.model.errors import InvalidRequestError
from paceline.model.rights import Right
from paceline.ports.host_calls import (
    ChangeHost,
    InspectHost,
    Listener,
    MakeDirectory,
    PathKind,
    RunProgram,
    WriteFile,
)
from paceline.ports.node_calls import NodeRequest, right_of, user_right_of

SYSTEM, USER = LocalSystem(os.environ), getpass.getuser()


def test_written_file_is_found_by_a_pattern_and_read_only_if_asked(tmp_path: Path) -> None:
    folder = tmp_path / "a"
    SYSTEM.change(MakeDirectory(path=str(folder), owner=USER))
    SYSTEM.change(WriteFile(path=f"{folder}/x.conf", text="hello", mode=0o640, owner=USER))
    assert (folder / "x.conf").stat().st_mode & 0o777 == 0o640
    found = SYSTEM.inspect(InspectHost(paths=(f"{folder}/*.conf", str(folder), f"{folder}/no")))
    assert {path: (state.kind, state.text) for path, state in found.paths.items()} == {
        f"{folder}/x.conf": (PathKind.FILE, ""),
        str(folder): (PathKind.DIRECTORY, ""),
    }
    (state,) = SYSTEM.inspect(InspectHost(files=(f"{folder}/*",))).paths.values()
    assert state.text == "hello"


def test_writing_replaces_a_link_instead_of_following_it(tmp_path: Path) -> None:
    (tmp_path / "other").write_text("kept")
    (tmp_path / "link").symlink_to("other")
    SYSTEM.change(WriteFile(path=f"{tmp_path}/link", text="new", owner=USER))
    assert ((tmp_path / "other").read_text(), (tmp_path / "link").read_text()) == ("kept", "new")


@pytest.mark.safety("0.5.0")
def test_disk_is_read_past_a_stale_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = tmp_path / "disk"
    disk.write_bytes(bytes(1 << 20))

    def drop_cache(_fd: int, offset: int, length: int, advice: int) -> None:
        if (offset, length, advice) == (0, 0, os.POSIX_FADV_DONTNEED):
            assert not SYSTEM.change(RunProgram(argv=("mkswap", str(disk)), user=USER)).status

    monkeypatch.setattr(os, "posix_fadvise", drop_cache)
    monkeypatch.setattr("paceline.adapters.host.system._is_disk", lambda _: True)
    assert SYSTEM.inspect(InspectHost(disks=(str(disk),))).disks[str(disk)].content == "swap"


def test_relative_path_is_refused() -> None:
    with pytest.raises(InvalidRequestError, match="not an absolute path"):
        SYSTEM.inspect(InspectHost(paths=("etc",)))


def test_program_gets_its_input_and_a_missing_one_is_reported() -> None:
    assert SYSTEM.change(RunProgram(argv=("cat",), stdin="text", user=USER)).out == "text"
    assert SYSTEM.change(RunProgram(argv=("no-such-program",), user=USER)).status == 127
    assert list(SYSTEM.inspect(InspectHost(programs=("sh", "no-such-program"))).programs) == ["sh"]


def test_listening_socket_is_found() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        found = SYSTEM.inspect(InspectHost(with_network=True)).listeners
        assert server.getsockname() in [(each.address, each.port) for each in found]


def test_wildcard_listeners_keep_their_family() -> None:
    text = (
        'LISTEN 0 511 0.0.0.0:80 0.0.0.0:* users:(("nginx",pid=7,fd=5))\n'
        'LISTEN 0 511 [::]:80 [::]:* users:(("nginx",pid=7,fd=6))\n'
    )
    assert parse_listeners(text) == tuple(
        Listener(address="*", port=80, program="nginx", version=each) for each in (4, 6)
    )


@pytest.mark.parametrize(
    "call",
    [
        InspectHost(files=("/etc/hosts",)),
        InspectHost(paths=("/etc",)),
        InspectHost(disks=("/dev/sdb",)),
        ChangeHost(change=RunProgram(argv=("true",))),
    ],
)
def test_files_and_programs_need_a_member_and_the_right_to_everything(call: NodeRequest) -> None:
    assert (right_of(call), user_right_of(call)) == (Right.MEMBER, Right.EVERYTHING)


def test_programs_and_units_can_be_looked_up_by_a_reader() -> None:
    assert user_right_of(InspectHost(programs=("nginx",), units=("nginx",))) is Right.READ
