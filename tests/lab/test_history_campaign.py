"""At random moments of a campaign of faults, `why --at` later says what `why` said."""

import contextlib
import json
import sys
import threading
from pathlib import Path
from random import Random

import pytest
from tests.harness.labs import CheckedLab

from paceline.lab.campaign.clients import Clients
from paceline.lab.campaign.faults import RESOURCES, draw_rounds, find_kinds
from paceline.lab.campaign.rounds import Campaign
from paceline.lab.lab import LabError, Member

pytestmark = [pytest.mark.lab, pytest.mark.long]

SEED, MOMENTS, ROUNDS_MIN = 7, 200, 5
SPARE = 50
"""A node does not keep its last half second, nor anything while its disk is full."""
NAMES = ("Web", "fence-worker1", "fence-worker2", *RESOURCES)
ASKER = Path(__file__).with_name("why_asker.py").read_text()


def ask(node: Member, *words: str, timeout_s: float) -> list[dict]:
    done = node.run([sys.executable, "-c", ASKER, *words], timeout_s=timeout_s)
    return json.loads(done.check().out)


@pytest.mark.expects("node loss", "corosync", "paceline")
def test_why_at_says_what_why_said(tmp_path: Path) -> None:
    chance, is_over = Random(SEED), threading.Event()
    heard: list[tuple[str, dict]] = []

    def keep_asking(node: Member) -> None:
        while not is_over.wait(0.2):
            with contextlib.suppress(LabError, OSError):  # The node is off, or hangs.
                heard.extend([(node.name, each) for each in ask(node, timeout_s=10)])

    with CheckedLab("why", nodes=2) as lab, lab.booting_at_once():
        names, kinds = lab.spec.node_names, find_kinds([])
        rounds = draw_rounds(SEED, names, 100, kinds=kinds, is_fencing_on=True)
        campaign = Campaign(lab, seed=SEED, is_fencing_on=True, folder=tmp_path, say=print)
        campaign.prepare()
        for node in lab.nodes:
            threading.Thread(target=keep_asking, args=(node,), daemon=True).start()
        try:
            campaign.run(
                (f for n, f in enumerate(rounds) if n < ROUNDS_MIN or len(heard) < MOMENTS + SPARE),
                Clients(lab, seed=SEED, writers=1, resources=RESOURCES, book=tmp_path / "answers"),
            )
        finally:
            is_over.set()
        chosen, kept = chance.sample(heard, MOMENTS + SPARE), []
        for node in lab.nodes:
            node.write_text(
                "/tmp/asked", json.dumps([m for name, m in chosen if name == node.name])
            )
            said = ask(node, "/tmp/asked", *NAMES, timeout_s=600)
            kept += [each for each in said if each["err"].startswith(f"As seen by {node.name}")]
    texts = {each["live"] for each in kept}
    print(f"{len(kept)} of {len(chosen)} moments were kept, with {len(texts)} different texts")
    for each in kept:
        assert each["later"] == each["live"], each["err"]
    assert len(kept) >= MOMENTS
    assert len(texts) >= 10
