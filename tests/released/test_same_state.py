"""Members of two releases reach the same state from the same entries.

What an entry does may change only with a new feature level. Members compare digests of their state
from time to time; here they do so every few entries, through faults.
"""

import sys

import pytest
from tests.released.old_replica import Classes, OldReplica, modules_of

from paceline.replica import Replica
from paceline.sim.run import run_seed
from paceline.sim.world import RunOptions

LOG = "paceline.replica.log.log"
FAULTS = ("crash", "cut", "kill-daemon", "shutdown", "freeze", "agent", "race", "power-all")
REMOTE_FAULTS = ("remote-crash", "remote-cut", "remote-move", "remote-leave")


@pytest.mark.parametrize("remotes", [0, 1])
def test_old_and_new_members_agree_on_the_state(old, remotes, monkeypatch):
    today = Classes()
    monkeypatch.setattr(sys.modules[LOG], "DIGEST_EVERY", 10)
    with modules_of(old):
        before = Classes()
        monkeypatch.setattr(sys.modules[LOG], "DIGEST_EVERY", 10)

    def make(identity, stored):
        is_old = identity.node_id % 2 == seed % 2
        return OldReplica(before, today, identity, stored) if is_old else Replica(identity, stored)

    kinds = FAULTS + (REMOTE_FAULTS if remotes else ())
    options = RunOptions(nodes=3, count=12, kinds=kinds, remotes=remotes, guests=remotes)
    for seed in (1, 2):
        result = run_seed(seed, options, make=make)
        assert not [text for _, _, text in result.lines if "state-differs" in text]
        assert not result.violations, result.violations[0]
