"""What Corosync's libraries are asked and what their answers mean; real ones: `test_engine`."""

import ctypes
import os
import struct
import threading

import pytest
from corosync_libraries import DESCRIPTOR, TRY_AGAIN, CorosyncLibraries

from paceline.adapters.corosync import cmap, cpg, quorum, shutdown, votequorum
from paceline.adapters.corosync.cmap import Cmap
from paceline.adapters.corosync.connection import Connection, ConnectionCallbacks
from paceline.adapters.corosync.cpg import Cpg, CpgCallbacks
from paceline.adapters.corosync.library import CorosyncError, Library, Result, RingIdStructure
from paceline.adapters.corosync.quorum import Quorum
from paceline.adapters.corosync.shutdown import ShutdownVeto
from paceline.adapters.corosync.votequorum import VoteQuorum
from paceline.model.errors import InvariantError, UnreachableError
from paceline.model.identifiers import NodeId
from paceline.replica.events import Departure, MemberAddress, RingId


@pytest.fixture
def libraries(monkeypatch: pytest.MonkeyPatch) -> CorosyncLibraries:
    """Return libraries that are made up, in the place of the real ones."""
    libraries = CorosyncLibraries()
    for module in (cmap, cpg, quorum, shutdown, votequorum):
        monkeypatch.setattr(module, "Library", libraries)
    return libraries


def test_library_that_is_not_there_is_named_and_wrong_arguments_do_not_reach_it() -> None:
    with pytest.raises(UnreachableError, match=r"libnone\.so is not installed"):
        Library("libnone.so")
    absolute = Library("libc.so.6").declare("abs", ctypes.c_int)
    assert absolute(-3) == 3
    with pytest.raises(ctypes.ArgumentError):
        absolute("three")


# The table of keys


def test_value_is_read_as_its_type_says(libraries: CorosyncLibraries) -> None:
    libraries.keys = {
        "a.number": (6, struct.pack("=I", 7)),
        "a.large": (8, struct.pack("=Q", 1 << 40)),
        "a.text": (11, b"words\0"),
        "b.binary": (12, b"\x01\x02"),
        "b.broken": (6, b"\x01"),
    }
    table = Cmap()
    assert table.fileno() == DESCRIPTOR
    assert [table.find(f"a.{name}") for name in ("number", "large", "text", "none")] == [
        7, 1 << 40, "words", None,
    ]  # fmt: skip
    assert table.find("b.binary") == b"\x01\x02"
    with pytest.raises(CorosyncError, match="cmap_get"):
        table.find("b.broken")
    assert table.keys("a.") == ("a.large", "a.number", "a.text")
    assert len(table.keys()) == 5
    table.set_text("d", "x")
    assert table.find("d") == "x"
    table.close()
    assert libraries.finalized == 1


@pytest.mark.parametrize(
    "function", ["cmap_get", "cmap_set", "cmap_iter_init", "cmap_iter_next", "cmap_track_add"]
)
def test_lost_corosync_is_an_error_and_no_empty_table(
    libraries: CorosyncLibraries, function: str
) -> None:
    table = Cmap()
    libraries.keys["a"] = (11, b"x")
    libraries.answers[function] = Result.LIBRARY
    asked = {
        "cmap_get": lambda: table.find("a"),
        "cmap_set": lambda: table.set_text("a", "y"),
        "cmap_iter_init": table.keys,
        "cmap_iter_next": table.keys,
        "cmap_track_add": lambda: table.track("a", print),
    }[function]
    with pytest.raises(CorosyncError, match=f"{function} failed with 2"):
        asked()


def test_counter_reads_the_current_value_each_time(libraries: CorosyncLibraries) -> None:
    read = Cmap().counter("packets")
    assert read() == 0
    for count in (1 << 40, 7):
        libraries.keys["packets"] = (8, struct.pack("=Q", count))
        assert read() == count
    libraries.answers["cmap_get"] = Result.LIBRARY
    with pytest.raises(CorosyncError, match="cmap_get"):
        read()


def test_changed_key_is_told_from_inside_a_dispatch(libraries: CorosyncLibraries) -> None:
    table, told = Cmap(), []
    table.track("nodelist.", told.append, is_prefix=True)
    table.track("reload", told.append)
    added_deleted_modified, prefix = 7, 8
    assert libraries.calls == [
        ("track", (b"nodelist.", added_deleted_modified | prefix)),
        ("track", (b"reload", added_deleted_modified)),
    ]
    value = cmap._NotifyValue()
    libraries.waiting.append(lambda: libraries.tell(1, 1, 4, b"reload", value, value, None))
    assert table.dispatch_one()
    assert told == ["reload"]
    assert not table.dispatch_one()


@pytest.mark.parametrize("prefix", ["", "quorum.", "runtime."])
def test_keys_that_corosync_resets_cannot_be_tracked(libraries, prefix):
    with pytest.raises(InvariantError, match="can crash"):
        Cmap().track(prefix, print, is_prefix=True)
    assert libraries.calls == []


def test_handle_is_released_if_corosync_dies_while_it_is_opened(libraries):
    libraries.answers["qb_ipcc_is_connected"] = 0
    with pytest.raises(CorosyncError, match="not running"):
        Cmap()
    assert libraries.finalized == 1


# The group


class Heard:
    """What the callbacks of a group told."""

    def __init__(self) -> None:
        self.told: list[object] = []
        self.callbacks = CpgCallbacks(
            deliver=lambda *about: self.told.append(about),
            group=lambda *about: self.told.append(about),
            ring=lambda *about: self.told.append(about),
        )


def test_message_group_and_ring_are_told_as_they_are(libraries: CorosyncLibraries) -> None:
    heard = Heard()
    group = Cpg(heard.callbacks)
    assert (group.fileno(), group.local_node_id()) == (DESCRIPTOR, 3)
    name = ctypes.pointer(cpg._Name(1, b"g"))
    addresses = cpg._Address * 3
    members = addresses((2, 20, 0), (1, 10, 0))
    left = addresses((3, 30, 2), (4, 40, 3), (5, 50, 5))
    joined = addresses((2, 20, 1))
    ids = (ctypes.c_uint32 * 2)(2, 1)
    model = libraries.model
    assert model.flags == 1, "the first ring is told too"
    libraries.waiting.extend((
        lambda: model.deliver(1, name, 1, 10, b"a\0b", 3),
        lambda: model.group(1, name, members, 2, left, 3, joined, 1),
        lambda: model.ring(1, RingIdStructure(1, 8), 2, ids),
    ))  # fmt: skip
    while group.dispatch_one():
        pass
    first, second = (MemberAddress(NodeId(n), n * 10) for n in (1, 2))
    assert heard.told == [
        (first, b"a\0b"),
        (
            (first, second),
            (second,),
            (
                (MemberAddress(NodeId(3), 30), Departure.LEFT),
                (MemberAddress(NodeId(4), 40), Departure.NODE_DOWN),
                (MemberAddress(NodeId(5), 50), Departure.PROCESS_DOWN),
            ),
        ),
        (RingId(1, 8), (1, 2)),
    ]


def test_busy_corosync_is_told_from_a_lost_one(libraries: CorosyncLibraries) -> None:
    group = Cpg(Heard().callbacks)
    assert group.join("paceline")
    assert group.multicast(b"a\0b")
    group.leave("paceline")
    assert libraries.calls == [("join", b"paceline"), ("send", b"a\0b"), ("leave", b"paceline")]
    for function in ("cpg_join", "cpg_mcast_joined", "cpg_dispatch"):
        libraries.answers[function] = TRY_AGAIN
    assert [group.join("g"), group.multicast(b"x"), group.dispatch_one()] == [False] * 3
    for function in ("cpg_join", "cpg_mcast_joined", "cpg_dispatch", "cpg_leave"):
        libraries.answers[function] = Result.LIBRARY
    for ask in (
        lambda: group.join("g"), lambda: group.multicast(b"x"), group.dispatch_one,
        lambda: group.leave("g"),
    ):  # fmt: skip
        with pytest.raises(CorosyncError, match="Corosync is not running"):
            ask()
    libraries.answers["cpg_model_initialize"] = Result.ACCESS
    with pytest.raises(CorosyncError, match="denies access to this user"):
        Cpg(Heard().callbacks)


def test_name_of_a_group_has_its_limits(libraries: CorosyncLibraries) -> None:
    group = Cpg(Heard().callbacks)
    assert group.join("x" * 128)
    for name in ("", "x" * 129):
        with pytest.raises(CorosyncError, match="cpg group name"):
            group.join(name)


def test_what_a_callback_raises_is_raised_by_the_dispatch_once(
    libraries: CorosyncLibraries,
) -> None:
    heard = Heard()

    def fail(*_about: object) -> None:
        raise ValueError("a fault of ours")

    group = Cpg(CpgCallbacks(deliver=fail, group=fail, ring=fail))
    name = ctypes.pointer(cpg._Name(1, b"g"))
    libraries.waiting.append(lambda: libraries.model.deliver(1, name, 1, 10, b"a", 1))
    with pytest.raises(ValueError, match="a fault of ours"):
        group.dispatch_one()
    assert not group.dispatch_one()
    assert heard.told == []


# Quorum and votes


def test_quorum_is_told_with_its_ring(libraries: CorosyncLibraries) -> None:
    told: list[object] = []
    connection = Quorum(lambda *about: told.append(about), lambda *about: told.append(about))
    assert libraries.calls == [("track", 3)], "what is now, and what changes"
    assert connection.fileno() == DESCRIPTOR
    ids = (ctypes.c_uint32 * 2)(2, 1)
    ring, model = RingIdStructure(1, 8), libraries.model
    libraries.waiting.extend((
        lambda: model.quorum(1, 1, ring, 2, ids),
        lambda: model.quorum(1, 0, ring, 2, ids),
        lambda: model.nodelist(1, ring, 2, ids, 0, None, 0, None),
    ))  # fmt: skip
    while connection.dispatch_one():
        pass
    assert told == [(True, RingId(1, 8)), (False, RingId(1, 8)), (RingId(1, 8), (1, 2))]
    libraries.answers["quorum_dispatch"] = Result.BAD_HANDLE
    with pytest.raises(CorosyncError, match="connection to Corosync is closed"):
        connection.dispatch_one()


def test_connection_that_cannot_track_is_let_go(libraries: CorosyncLibraries) -> None:
    libraries.answers["quorum_trackstart"] = Result.LIBRARY
    with pytest.raises(CorosyncError, match="quorum_trackstart"):
        Quorum(print, print)
    assert libraries.finalized == 1


def test_corosync_is_told_no_when_it_asks_whether_it_may_stop(
    libraries: CorosyncLibraries,
) -> None:
    connection = ShutdownVeto(lambda: libraries.calls.append("asked"))
    assert not connection.dispatch_one()
    libraries.waiting.append(lambda: libraries.model.shutdown(1, 0))
    assert connection.dispatch_one()
    connection.refuse()
    assert libraries.calls == ["asked", ("may stop", 0)]
    libraries.answers["corosync_cfg_dispatch"] = Result.LIBRARY
    with pytest.raises(CorosyncError, match="corosync_cfg_dispatch"):
        connection.dispatch_one()


@pytest.mark.parametrize(
    ("flags", "quorate", "two_node", "waits", "device_votes", "device_voting"),
    [
        (1, False, True, False, 0, False),
        (2, True, False, False, 0, False),
        (4, False, False, True, 0, False),
        (64, False, False, False, 5, False),
        (64 | 256, False, False, False, 5, True),
    ],
)
def test_each_flag_of_the_votes_has_its_meaning(
    libraries: CorosyncLibraries, flags: int, quorate: bool, two_node: bool, waits: bool,
    device_votes: int, device_voting: bool,
) -> None:  # fmt: skip
    libraries.votes = {
        "node_votes": 1, "highest_expected": 4, "total_votes": 3, "quorum": 2, "flags": flags,
        "device_votes": 5,
    }  # fmt: skip
    votes = VoteQuorum().find_votes(NodeId(1))
    assert votes is not None
    assert (votes.node_votes, votes.expected, votes.total, votes.quorum) == (1, 4, 3, 2)
    assert (votes.is_quorate, votes.is_two_node, votes.has_wait_for_all) == (
        quorate, two_node, waits,
    )  # fmt: skip
    assert (votes.device_votes, votes.is_device_voting) == (device_votes, device_voting)


def test_unknown_node_has_no_votes_and_a_lost_corosync_is_an_error(
    libraries: CorosyncLibraries,
) -> None:
    connection = VoteQuorum()
    libraries.answers["votequorum_getinfo"] = Result.NOT_EXIST
    assert connection.find_votes(NodeId(9)) is None
    libraries.answers["votequorum_getinfo"] = Result.LIBRARY
    with pytest.raises(CorosyncError):
        connection.find_votes(NodeId(1))


# All of them as one connection

HANDLES = 5


def connect(stopping: threading.Event | None = None) -> Connection:
    told = CpgCallbacks(deliver=print, group=print, ring=print)
    callbacks = ConnectionCallbacks(cpg=told, quorum=print, nodes=print, shutdown=print)
    return Connection("group", callbacks, stopping or threading.Event())


def test_connection_follows_the_nodes_joins_and_leaves_once(libraries: CorosyncLibraries) -> None:
    connection = connect()
    assert connection.address == MemberAddress(node_id=NodeId(3), pid=os.getpid())
    assert len(connection.filenos()) == len(connection.dispatchers())
    for _ in range(2):
        connection.leave()
        connection.close()
    assert [name for name, _ in libraries.calls] == ["track", "track", "track", "join", "leave"]
    assert libraries.finalized == HANDLES


def test_connection_waits_out_a_synchronization_without_reconnecting(libraries):
    answers = [Result.OK, TRY_AGAIN, TRY_AGAIN]
    libraries._cfg_trackstart = lambda *_given: answers.pop()
    connect()
    assert (answers, libraries.finalized) == ([], 0)


def test_connection_that_is_not_let_in_leaves_nothing_open(libraries: CorosyncLibraries) -> None:
    libraries.answers["cpg_join"] = TRY_AGAIN
    stopping = threading.Event()
    stopping.set()
    with pytest.raises(CorosyncError, match="cpg_join"):
        connect(stopping)
    assert libraries.finalized == HANDLES


@pytest.mark.usefixtures("libraries")
@pytest.mark.parametrize("speaking", [Cpg, Quorum])
def test_unread_word_on_the_group_or_on_quorum_is_seen(
    monkeypatch: pytest.MonkeyPatch, speaking: type
) -> None:
    """Nothing is started while one waits: it may say that quorum is lost."""
    descriptors = {kind: os.eventfd(0) for kind in (Cpg, Quorum)}
    for kind in descriptors:
        monkeypatch.setattr(kind, "fileno", lambda self: descriptors[type(self)])
    connection = connect()
    assert not connection.has_waiting()
    os.eventfd_write(descriptors[speaking], 1)
    assert connection.has_waiting()
    for each in descriptors.values():
        os.close(each)
