"""What each request asks of the replica, and who may ask it."""

import asyncio
import getpass
import json
import struct
from pathlib import Path
from types import SimpleNamespace
from typing import get_args

import pytest
from msgspec.structs import replace
from tests.daemon.test_server import Echo, ask, talk

from paceline.daemon import server
from paceline.daemon.answers import Peer
from paceline.daemon.notes import NoteLog
from paceline.model.identifiers import NodeName
from paceline.ports.daemon_protocol import AskChange, AskConfigure, AskTryConfigure, parse_request
from paceline.replica.events import Submitted
from paceline.replica.requests import (
    ClearHistory,
    Configure,
    ConfirmOff,
    DeclareFailed,
    FenceNode,
    ForgetFencing,
    ForgetNode,
    ReleaseActivation,
    Request,
    SetAttributes,
    SetTicket,
    Shutdown,
)

N2 = NodeName("n2")
CHANGES: tuple[tuple[dict[str, object], Request], ...] = (
    (
        {"do": "set-attributes", "node": "n2", "values": {"a": "++"}},
        SetAttributes(node=N2, values=(("a", "++"),)),
    ),
    (
        {"do": "clear-history", "resources": ["R"], "nodes": ["n2"], "only_failed": False,
         "task": "start", "interval_ms": 10},
        ClearHistory(
            resources=("R",), nodes=(N2,), only_failed=False, task="start", interval_ms=10
        ),
    ),
    (
        {"do": "declare-failed", "resource": "R", "node": "n2"},
        DeclareFailed(resource="R", node=N2),
    ),
    (
        {"do": "set-ticket", "ticket": "T", "values": {"granted": "true"}},
        SetTicket(ticket="T", values=(("granted", "true"),), is_removed=False),
    ),
)  # fmt: skip
"""What users may do whose roles allow it."""
POWERS: tuple[tuple[dict[str, object], Request], ...] = (
    (
        {"do": "fence", "node": "n2", "task": "off", "client": "pcs", "delay_ms": 5},
        FenceNode(target=N2, task="off", client="pcs", delay_ms=5),
    ),
    ({"do": "confirm-off", "node": "n2", "user": "ann"}, ConfirmOff(target=N2, user="ann")),
    ({"do": "forget-fencing", "node": "n2"}, ForgetFencing(target=N2)),
    ({"do": "forget-node", "node": "n2", "is_off": True}, ForgetNode(node=N2, is_off=True)),
    ({"do": "forget-node", "node": "n2"}, ForgetNode(node=N2, is_off=False)),
    (
        {"do": "release", "resource": "R", "node": "n2", "user": "ann"},
        ReleaseActivation(resource="R", node=N2, user="ann"),
    ),
    ({"do": "shutdown"}, Shutdown()),
)
"""What takes nodes away from others, or says that nothing runs on them: for root and hacluster."""


def asked(folder: Path, *requests: dict[str, object]) -> tuple[list[Request], list[object]]:
    """Send requests; return what the replica was asked, and the codes of the answers."""
    codes: list[object] = []

    async def say(
        reader: asyncio.StreamReader, writer: asyncio.StreamWriter, notes: NoteLog
    ) -> None:
        for request in requests:
            codes.append((await ask(reader, writer, request)).get("code", ""))

    heard = talk(folder, say, Echo()).heard
    return [event.request for event in heard if isinstance(event, Submitted)], codes


def signed(request: Request, user: str) -> Request:
    """Add what the daemon knows by itself: who asked for a cleanup, and on which node."""
    if isinstance(request, ClearHistory):
        return replace(request, user=user, origin="n1")
    return request


def test_every_change_reaches_the_replica_as_it_was_meant(tmp_path: Path) -> None:
    meant = (*CHANGES, *POWERS)
    found, codes = asked(tmp_path, *(request for request, _ in meant))
    assert found == [signed(wanted, getpass.getuser()) for _, wanted in meant]
    assert set(codes) == {""}
    kinds = {type(parse_request(json.dumps(request).encode())) for request, _ in meant}
    assert kinds | {AskConfigure, AskTryConfigure} == set(get_args(AskChange))


def test_trial_of_a_configuration_changes_nothing(tmp_path: Path) -> None:
    trial = {"do": "try-configure", "configuration": "<cib/>", "based_on": "1"}
    assert asked(tmp_path, trial) == ([], [""])


@pytest.fixture
def member(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the one who asks be a member of haclient, and no more."""
    peer = Peer(uid=64_999, pid=1, is_trusted=False)
    monkeypatch.setattr(server, "find_peer", lambda _link: peer)


@pytest.mark.usefixtures("member")
def test_member_of_the_group_may_change_but_not_say_who_is_off(tmp_path: Path) -> None:
    found, codes = asked(tmp_path, *(request for request, _ in (*CHANGES, *POWERS)))
    assert found == [signed(wanted, "64999") for _, wanted in CHANGES]
    assert codes == [""] * len(CHANGES) + ["not-permitted"] * len(POWERS)


@pytest.mark.usefixtures("member")
def test_member_of_the_group_changes_things_under_his_own_name(tmp_path: Path) -> None:
    change = {"do": "configure", "based_on": "7", "configuration": "<good/>", "user": "root"}
    [configure], _ = asked(tmp_path, change)
    assert isinstance(configure, Configure)
    assert configure.origin.user == "64999"


def test_who_may_ask_is_known_by_the_kernels_numbers(monkeypatch: pytest.MonkeyPatch) -> None:
    """Root and hacluster are trusted, members of haclient come in, others do not."""
    names = {7: "ann", 8: "bob", 9: "eve"}
    numbers = {"hacluster": SimpleNamespace(pw_uid=5)}
    monkeypatch.setattr(server.pwd, "getpwnam", numbers.__getitem__)
    monkeypatch.setattr(server.pwd, "getpwuid", lambda uid: SimpleNamespace(pw_name=names[uid]))
    group = SimpleNamespace(gr_gid=70, gr_mem=["bob"])
    monkeypatch.setattr(server.grp, "getgrnam", {"haclient": group}.__getitem__)

    def find(uid: int, gid: int) -> bool | None:
        """Return whether the peer is trusted, None where he may not ask at all."""
        credentials = struct.pack("3i", 1, uid, gid)
        link = SimpleNamespace(getsockopt=lambda *_option: credentials)
        peer = server.find_peer(link)  # type: ignore[arg-type]  # all it asks
        return None if peer is None else peer.is_trusted

    monkeypatch.setattr(server.os, "geteuid", lambda: 0)
    assert [find(0, 0), find(5, 5)] == [True, True]
    assert [find(7, 70), find(8, 1), find(9, 1), find(10, 1)] == [False, False, None, None]
