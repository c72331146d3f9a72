"""What the journal confirms survives a power cut, and only because it is flushed."""

import os
from contextlib import closing

import pytest
from tests.harness.disks import power_cycle

from paceline.adapters.storage.journal import JournalFile
from paceline.replica.effects import WriteJournal


@pytest.mark.parametrize(
    ("removed", "expected"),
    [("", (b"first", b"second")), ("fdatasync", ())],
)
def test_records_are_lost_only_if_the_flush_is_removed(disks, monkeypatch, removed, expected):
    disk = disks[0]
    with closing(JournalFile(disk.root)) as journal:
        journal.open()
        if removed:
            monkeypatch.setattr(os, removed, lambda _file: None)
        journal.append((WriteJournal(sequence=1, records=(b"first", b"second")),))
    power_cycle(disk)
    with closing(JournalFile(disk.root)) as journal:
        assert journal.open().records == expected
