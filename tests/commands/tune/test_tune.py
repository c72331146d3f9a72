"""Timers through a cluster's life: as set up, tuned, and when its nodes or its token change."""

import itertools
import json
from collections.abc import Callable
from dataclasses import replace

import pytest
from msgspec import structs
from tests.commands.nodes_in_memory import PASSWORD, ContentEngine, MemoryNetwork, ask, ports_of

from paceline.commands.cluster.config import update
from paceline.commands.cluster.node import add_node
from paceline.commands.cluster.services import start
from paceline.commands.cluster.setup import set_up
from paceline.commands.host import auth_hosts
from paceline.commands.quorum.config import quorum_update
from paceline.commands.request.contract import Handler, UsageError
from paceline.commands.tune.tune import tune
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_record import DAY_MS, LinkSeen, Seen
from paceline.model.corosync.ring_timers import read_timers
from paceline.model.errors import InvalidRequestError
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.node_calls import FileName, RingRead

CALM = Seen(watched_ms=DAY_MS, busy_ms=DAY_MS)
UNFENCED = 'name="stonith-enabled" value="false"'


def links(count: int, *, pongs: int = 10_000, delay_us: int = 200) -> tuple[LinkSeen, ...]:
    return tuple(
        LinkSeen(node_id=2, link=n, pings=10_000, pongs=pongs, delay_us=delay_us)
        for n in range(count)
    )


class Cluster(ContentEngine):
    """Two nodes and a spare one; it is their Corosync and their configuration, too."""

    def __init__(self, *words: str, standstill_ms: int | None = 6) -> None:
        self.network = MemoryNetwork()
        self.network.add("n1", "n2", "n3")
        self.network.nodes["n2"].standstill_ms = standstill_ms
        self.seen, self.breaks, self.members = CALM, 0, 2
        self.property = 'name="stonith-enabled" value="true"'
        self.loaded: list[tuple[int, int]] = []
        self.on_reload: Callable[[], None] = lambda: None
        self.ports = replace(ports_of(self.network, "n1"), open_engine_tools=lambda: self)
        self.run(auth_hosts, "n1", "n2", "n3", u="hacluster", p=PASSWORD)
        self.said = self.run(set_up, "shop", "n1", "n2", *words)

    def run(self, handler: Handler, *words: str, **options: str) -> str:
        asked = ask("any", *words, **options)
        text = handler(asked.request, self.ports).text
        return "\n".join([*asked.shown, text])

    def tune(self, **options: str) -> str:
        self.run(start, all="")
        self._form_ring()
        self.ports = replace(self.ports, cib=self, now_ms=itertools.count(0, DAY_MS).__next__)
        return self.run(tune, **options)

    @property
    def text(self) -> str:
        (content,) = {self.network.nodes[n].files[FileName.COROSYNC_CONF] for n in ("n1", "n2")}
        return content.decode()

    @property
    def timers(self) -> tuple[int, int]:
        timers = read_timers(parse_corosync_conf(self.text))
        return timers.token_ms, timers.consensus_ms

    def reload(self) -> None:
        self.loaded.append(self.timers)
        self.on_reload()
        self._form_ring()

    def _form_ring(self) -> None:
        token, consensus = self.timers
        for node in self.network.nodes.values():
            node.ring = RingRead(
                token_ms=token,
                consensus_ms=consensus,
                members=self.members,
                breaks=self.breaks,
                seen=self.seen,
            )

    def read(self) -> CibSnapshot:
        pairs = f'<cluster_property_set id="s"><nvpair id="p" {self.property}/>'
        inner = f"<crm_config>{pairs}</cluster_property_set></crm_config>"
        return CibSnapshot(f"<cib><configuration>{inner}</configuration></cib>".encode(), "1")


@pytest.mark.parametrize(
    ("standstill_ms", "timers", "why"),
    [
        (0, (1000, 400), "measurement was 6 ms"),
        (120, (1500, 600), "measurement was 120 ms"),
        (900, (3000, 3600), "Corosync defaults"),
        (None, (3000, 3600), "n2 does not allow real-time"),
    ],
)
def test_measuring_only_raises_the_timers_of_a_new_cluster(
    standstill_ms: int | None, timers: tuple[int, int], why: str
) -> None:
    cluster = Cluster(standstill_ms=standstill_ms)
    assert cluster.timers == timers
    assert why in cluster.said


@pytest.mark.parametrize(
    "words",
    ["totem token=3000", "totem join=60", "transport udp", "transport knet link pong_count=3"],
)
def test_setup_adds_nothing_when_somebody_chose(words: str) -> None:
    cluster = Cluster(*words.split())
    assert cluster.timers == (3000, 3600)
    assert "ping" not in cluster.text


def test_token_by_hand_brings_corosyncs_own_other_timers_back() -> None:
    cluster = Cluster()
    cluster.run(update, "totem", "token=10000")
    assert cluster.timers == (10_000, 12_000)
    assert "ping" not in cluster.text


@pytest.mark.parametrize("is_tuned", [True, False])
def test_third_node_comes_with_a_consensus_above_the_token(is_tuned: bool) -> None:
    cluster = Cluster("totem", "token=1000", "consensus=200")
    if is_tuned:
        cluster.tune(apply="")
    cluster.run(add_node, "n3")
    assert cluster.timers == (1650, 1980)


def test_short_consensus_goes_with_two_node() -> None:
    cluster = Cluster()
    cluster.run(quorum_update, "auto_tie_breaker=1")
    assert cluster.timers == (1000, 1200)


@pytest.mark.parametrize(
    ("seen", "loaded"),
    [
        ({}, [(500, 900), (500, 200)]),
        ({"standstills": {300: 1}}, [(800, 600), (800, 300)]),
        ({"silences": {1000: 1}}, [(2000, 1000)]),
        ({"links": links(2, pongs=9800)}, [(600, 800), (600, 300)]),
        ({"links": links(1, pongs=9800)}, [(800, 600), (800, 300)]),
        ({"links": links(2, delay_us=120_000)}, [(1500, 600)]),
        ({"busy_ms": 0}, []),
        ({"watched_ms": 1000}, []),
    ],
)
def test_timers_follow_what_was_seen_and_quicker_ones_are_tried_at_the_old_total(
    seen: dict[str, object], loaded: list[tuple[int, int]]
) -> None:
    cluster = Cluster()
    cluster.seen = structs.replace(CALM, **seen)
    cluster.tune()
    cluster.tune(apply="", **{"dry-run": ""})
    assert cluster.loaded == []
    cluster.tune(apply="")
    assert cluster.loaded == loaded


def test_without_fencing_it_goes_below_the_default_timers_only_when_asked() -> None:
    cluster = Cluster("totem", "token=3000")
    cluster.property = UNFENCED
    assert "would start resources twice" in cluster.tune(apply="", force="")
    assert cluster.timers == (3000, 3600)
    cluster.tune(apply="", **{"without-fencing": ""})
    assert cluster.timers == (500, 200)


def test_advice_that_keeps_the_token_says_what_else_would_change() -> None:
    cluster = Cluster("totem", "token=5000", "consensus=2500")
    cluster.property = UNFENCED
    said = cluster.tune()
    rows = [line.split("  ")[0] for line in said.splitlines() if line.startswith("5000 + 2500")]
    assert len(set(rows)) == len(rows) == 2
    assert "Add --apply to set other link timers" in said and "2500 ms as before" in said


def test_programs_are_told_the_false_alarms_of_each_step() -> None:
    cluster = Cluster()
    cluster.seen = structs.replace(CALM, standstills={400: 2, 600: 1}, silences={500: 1})
    told = json.loads(cluster.tune(json=""))
    assert [each["by_pauses"] for each in told["verdicts"]][:3] == [6, 2, 0]
    assert told["advised"]["token_ms"] == 1500


@pytest.mark.parametrize(
    ("name", "value"), [("breaks", 1), ("members", 1), ("seen", Seen(standstills={300: 1}))]
)
def test_old_file_is_back_when_the_trial_fails(name: str, value: object) -> None:
    cluster = Cluster()
    before = cluster.text
    cluster.on_reload = lambda: setattr(cluster, name, value)
    with pytest.raises(InvalidRequestError, match="failed the test"):
        cluster.tune(apply="")
    assert (cluster.text, cluster.loaded) == (before, [(500, 900), (1000, 400)])


def test_no_node_is_lost_sooner_when_one_goes_away_in_the_trial() -> None:
    cluster = Cluster()
    cluster.on_reload = lambda: cluster.network.silent.add("n2")
    with pytest.raises(InvalidRequestError):
        cluster.tune(apply="")
    assert cluster.timers == (500, 900)


def test_timers_are_not_raised_past_watchdogs_unless_forced() -> None:
    cluster = Cluster()
    cluster.property = 'name="stonith-watchdog-timeout" value="10s"'
    cluster.seen = structs.replace(CALM, standstills={3000: 1})
    with pytest.raises(InvalidRequestError):
        cluster.tune(apply="")
    cluster.tune(apply="", force="")
    assert cluster.loaded == [(5000, 2500)]


@pytest.mark.parametrize(
    ("words", "changed", "why"),
    [
        ("transport udp", {}, "statistics of the knet transport"),
        ("totem hold=200", {}, "sets hold"),
        ("", {"members": 1}, "sees only 1 of 2 nodes"),
        ("", {"seen": Seen(standstills={60_000: 1})}, "none of these"),
    ],
)
def test_nothing_changes_when_it_cannot_be_tuned(
    words: str, changed: dict[str, object], why: str
) -> None:
    cluster = Cluster(*words.split())
    vars(cluster).update(changed)
    with pytest.raises(InvalidRequestError, match=why):
        cluster.tune(apply="")
    assert cluster.loaded == []


@pytest.mark.parametrize(
    "options", [{"days": "0"}, {"days": "x"}, {"watch": "5"}, {"apply": "", "json": ""}]
)
def test_wrong_words_are_refused(options: dict[str, str]) -> None:
    with pytest.raises(UsageError):
        Cluster().tune(**options)
