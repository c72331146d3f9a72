"""Ring frames in FIPS mode, where RHEL's Python has no BLAKE2."""

import asyncio
import hashlib
import random

import pytest
from corosync_in_memory import CorosyncInMemory
from test_engine_in_memory import Member, until
from tests.fips_mode import enter_fips_mode

from paceline.adapters.corosync import engine as engine_module
from paceline.adapters.corosync.checksum_choice import ChecksumChoice
from paceline.adapters.corosync.framing import pack
from paceline.model.identifiers import NodeId
from paceline.replica.events import GroupChanged, MemberAddress

ONE, TWO = (MemberAddress(node_id=NodeId(number), pid=1) for number in (1, 2))
DIGEST = slice(20, 28)


def test_frame_has_blake2_also_in_fips_mode(monkeypatch: pytest.MonkeyPatch) -> None:
    expected = hashlib.blake2b(b"entry", digest_size=8).digest()
    enter_fips_mode(monkeypatch)
    assert pack(b"entry").frame(1, 0)[DIGEST] == expected


def test_sha256_is_sent_only_while_one_member_needs_it(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    usual = pack(b"entry").frame(1, 0)
    enter_fips_mode(monkeypatch)
    in_fips_mode = pack(b"entry").frame(1, 0)
    choice = ChecksumChoice()
    choice.group_changed((ONE, TWO), (ONE,))
    for sender, frame, is_sha256 in (
        (ONE, usual, False),
        (TWO, usual, False),
        (ONE, in_fips_mode, True),
        (TWO, usual, True),
    ):
        choice.hear(sender, frame)
        assert choice.is_sha256 is is_sha256
    choice.group_changed((ONE, TWO), (TWO,))
    assert choice.is_sha256
    choice.group_changed((TWO,), ())
    assert not choice.is_sha256


def test_members_in_fips_mode_change_to_sha256_and_deliver_everything(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    enter_fips_mode(monkeypatch)
    monkeypatch.setattr(engine_module, "Connection", CorosyncInMemory().connect)
    large = random.Random(1).randbytes(300_000)

    async def story() -> None:
        one, two = Member(), Member()
        one.engine.start()
        await until(lambda: bool(one.told(GroupChanged)))
        two.engine.start()
        await until(lambda: len(one.told(GroupChanged)) == 2 and bool(two.told(GroupChanged)))
        assert one.engine.internals()["checksum"] == "blake2b"
        assert one.engine.send(b"hello") and two.engine.send(b"hello")
        await until(lambda: len(one.entries()) == len(two.entries()) == 2)
        assert one.engine.internals()["checksum"] == "sha256"
        monkeypatch.delattr(
            "paceline.adapters.storage.checksums._compress"
        )  # The slow way is not taken.
        assert one.engine.send(b"small") and one.engine.send(large)
        await until(lambda: len(two.entries()) == 4)
        assert two.entries()[2:] == [b"small", large]
        one.engine.close()
        two.engine.close()

    asyncio.run(story())
