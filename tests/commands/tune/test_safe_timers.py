"""Timers are safe by default: on virtual machines, in clouds, and without fencing."""

from collections.abc import Callable

import pytest
from tests.commands.cluster_line import ClusterLine
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, MemoryPeers, Stopped
from tests.commands.quorum_reports import ReportingEngine

from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import load_tool
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_record import DAY_MS, Seen
from paceline.model.corosync.ring_timers import read_timers
from paceline.model.status import ClusterStatus
from paceline.ports.cib_store import CibSnapshot, PushOutcome
from paceline.ports.daemon import Daemon
from paceline.ports.node_calls import FileName, RingRead, Service

QUICK, VIRTUAL, DEFAULT = (1000, 400), (3000, 2200), (3000, 3600)
CIB = (
    '<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>'
    "<crm_config>{}</crm_config><nodes/><resources/><constraints/></configuration></cib>"
)
UNFENCED = (
    '<cluster_property_set id="s"><nvpair id="p" name="stonith-enabled" value="false"/>'
    "</cluster_property_set>"
)


class Cluster(ReportingEngine):
    """n1 and n2, and a spare n3. It is also their Corosync and their configuration."""

    is_live = True

    def __init__(self, words: str = "", **platforms: str) -> None:
        super().__init__("")
        self.network = MemoryNetwork()
        self.network.add("n1", "n2", "n3")
        for name, platform in platforms.items():
            self.network.nodes[name].platform = platform
        self.document, self.reloads = CIB.format("").encode(), 0
        self.seen = Seen(watched_ms=DAY_MS, busy_ms=DAY_MS)
        self._now_ms = 0
        self.pcs = ClusterLine(
            self.network, "n1", cib=self, open_engine_tools=lambda: self, now_ms=self._tick
        )
        self.pcs.ok(f"host auth n1 n2 n3 -u hacluster -p '{PASSWORD}'")
        _, out, err = self.pcs(f"cluster setup shop n1 n2 {words}")
        self.said = out + err
        self.network.nodes["n1"].active[Service.COROSYNC] = True
        self._form_ring()

    @property
    def timers(self) -> tuple[int, int]:
        (text,) = {self.network.nodes[n].files[FileName.COROSYNC_CONF] for n in ("n1", "n2")}
        timers = read_timers(parse_corosync_conf(text.decode()))
        return timers.token_ms, timers.consensus_ms

    def _tick(self) -> int:
        self._now_ms += DAY_MS
        return self._now_ms

    def reload(self) -> None:
        self.reloads += 1
        self._form_ring()

    def _form_ring(self) -> None:
        token, consensus = self.timers
        for node in self.network.nodes.values():
            node.ring = RingRead(
                token_ms=token, consensus_ms=consensus, members=2, breaks=0, seen=self.seen
            )

    def read(self) -> CibSnapshot:
        return CibSnapshot(self.document, "1", ClusterStatus(now_ms=0, is_quorate=True))

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        self.document = document
        return PushOutcome()

    def tool(self, name: str, *words: str) -> str:
        """Run a low-level tool; return its standard error."""
        lines: list[str] = []
        ports = ToolPorts(
            daemon=Stopped(),
            cib=self,
            environment={},
            read_file=lambda path: b"",
            read_input=bytes,
            write_err=lines.append,
            now_ms=self._tick,
            open_node=lambda: self.network.node("n1"),
            open_peers=lambda: MemoryPeers(self.network, "n1"),
            open_engine_tools=lambda: self,
        )
        said = guard(load_tool(name), name, words, ports)
        assert said.status == 0, said
        return "\n".join(lines)


@pytest.mark.parametrize(
    ("platforms", "words", "timers", "why"),
    [
        ({}, "", QUICK, "longest stall"),
        ({"n2": "virtual"}, "", VIRTUAL, "n2 is a virtual machine"),
        ({"n1": "virtual", "n2": "virtual"}, "", VIRTUAL, "detected within 5.2 s"),
        ({"n2": "virtual"}, "n3", (3650, 4380), "Corosync defaults"),
        ({"n2": "virtual"}, "quorum auto_tie_breaker=1", DEFAULT, "Corosync defaults"),
        ({"n2": "virtual"}, "totem token=3000", DEFAULT, ""),
        ({"n1": "virtual", "n2": ""}, "", DEFAULT, "Corosync defaults"),
        ({"n2": ""}, "", DEFAULT, "n2 does not report"),
        ({"n2": "metal"}, "", DEFAULT, "PACELINE_PLATFORM on n2 is 'metal'"),
        ({"n2": "gcp"}, "", (20_000, 24_000), "Google Cloud"),
        ({"n1": "gcp", "n2": "azure"}, "", (30_000, 36_000), "n2 runs on Azure"),
        ({"n1": "aws"}, "transport udpu", (30_000, 36_000), "AWS"),
        ({"n1": "aws"}, "totem join=60", (30_000, 36_000), "AWS"),
        (
            {"n1": "aws"},
            "totem token=5000",
            (5000, 6000),
            "Warning: The token timeout of 5000 ms is kept",
        ),
        ({"n1": "aws"}, "totem token=40000", (40_000, 48_000), ""),
    ],
)
def test_setup_chooses_timers_by_the_slowest_platform(
    platforms: dict[str, str], words: str, timers: tuple[int, int], why: str
) -> None:
    cluster = Cluster(words, **platforms)
    assert cluster.timers == timers
    assert why in cluster.said


@pytest.mark.parametrize(
    ("platforms", "words", "token_ms"),
    [
        ({}, "", 1000),
        ({"n3": "virtual"}, "", 3000),
        ({"n3": "azure"}, "", 30_000),
        ({"n1": "gcp", "n3": "aws"}, "", 30_000),
        ({"n1": "aws", "n3": "gcp"}, "", 30_000),
        ({"n3": "virtual"}, "totem token=1000", 1000),
    ],
)
def test_platform_of_an_added_node_counts(
    platforms: dict[str, str], words: str, token_ms: int
) -> None:
    cluster = Cluster(words, **platforms)
    cluster.pcs.ok("cluster node add n3")
    assert cluster.timers[0] == token_ms + 650


def test_tune_stays_at_the_vendors_token_even_when_forced() -> None:
    cluster = Cluster(n2="gcp")
    assert "n2 runs on Google Cloud" in cluster.pcs.ok("tune --apply --force")
    assert cluster.timers == (20_000, 24_000)


def test_cluster_of_an_older_release_in_a_cloud_is_told_and_tuned_up() -> None:
    cluster = Cluster()
    cluster.network.nodes["n2"].platform = "azure"
    assert (
        "warn  timers        the token timeout is 1000 ms, but n2 runs on Azure"
        in cluster.pcs("doctor")[1]
    )
    cluster.pcs.ok("tune --apply")
    assert cluster.timers == (30_000, 36_000)


def test_tune_makes_a_virtual_machine_quicker_only_after_seeing_it_under_load() -> None:
    cluster = Cluster(n2="virtual")
    for busy_ms, timers in ((0, VIRTUAL), (DAY_MS, (500, 200))):
        cluster.seen = seen_busy(busy_ms)
        cluster.reload()
        cluster.pcs.ok("tune --apply --watch 1")
        assert cluster.timers == timers


@pytest.mark.parametrize(
    ("line", "timers"),
    [
        ("cluster node add n3", (3650, 4380)),
        ("quorum device add model net host=n3 algorithm=ffsplit", DEFAULT),
        ("cluster config update totem token=10000", (10_000, 12_000)),
        ("cluster config update totem token= consensus=", DEFAULT),
    ],
)
def test_timers_of_two_virtual_machines_end_with_a_third_vote_or_another_token(
    line: str, timers: tuple[int, int]
) -> None:
    cluster = Cluster(n1="virtual", n2="virtual")
    if "device" in line:
        cluster.network.nodes["n3"].serve_as_witness()
    assert cluster.timers == VIRTUAL
    cluster.pcs.ok(line)
    assert cluster.timers == timers
    assert b"knet_p" not in cluster.network.nodes["n2"].files[FileName.COROSYNC_CONF]
    assert "warn  timers" not in cluster.pcs("doctor")[1]


def test_timers_of_two_virtual_machines_stay_without_fencing_and_without_a_warning() -> None:
    cluster = Cluster(n1="virtual", n2="virtual")
    assert cluster.pcs("property set stonith-enabled=false")[2] == ""
    assert cluster.timers == VIRTUAL
    assert "timeouts are short" not in cluster.pcs.ok("status --full")
    assert "  timers  " not in cluster.pcs("doctor")[1]


def test_existing_virtual_machines_keep_the_default_timers_when_tune_has_seen_no_load() -> None:
    cluster = Cluster(n1="virtual", n2="virtual")
    cluster.seen = seen_busy(0)
    cluster.pcs.ok("cluster config update totem token= consensus=")
    cluster.pcs.ok("tune --apply --watch 1")
    assert cluster.timers == DEFAULT


def seen_busy(busy_ms: int) -> Seen:
    return Seen(watched_ms=DAY_MS, busy_ms=busy_ms)


@pytest.mark.parametrize(
    "turn_off",
    [
        lambda cluster: cluster.pcs("property set stonith-enabled=false")[2],
        lambda cluster: cluster.pcs("property set fencing-enabled=off")[2],
        lambda cluster: cluster.pcs("config batch 'property set stonith-enabled=false'")[2],
        lambda cluster: cluster.tool("crm_attribute", "-n", "stonith-enabled", "-v", "false"),
        lambda cluster: cluster.tool("cibadmin", "-C", "-o", "crm_config", "-X", UNFENCED),
    ],
)
def test_turning_fencing_off_undoes_the_timers_of_setup(turn_off: Callable[[Cluster], str]) -> None:
    cluster = Cluster()
    assert "default timeouts replace the short ones" in turn_off(cluster)
    assert (cluster.timers, cluster.reloads) == (DEFAULT, 2)
    assert b"knet_ping" not in cluster.network.nodes["n2"].files[FileName.COROSYNC_CONF]


@pytest.mark.parametrize(
    "line", ["property set stonith-enabled=false --dry-run", "property set stonith-timeout=9"]
)
def test_other_changes_leave_the_timers_alone(line: str) -> None:
    cluster = Cluster()
    assert cluster.pcs(line)[2] == ""
    assert cluster.timers == QUICK


@pytest.mark.parametrize("is_tuned", [True, False])
def test_timers_that_a_user_chose_stay_with_a_warning_whose_advice_works(is_tuned: bool) -> None:
    cluster = Cluster("totem token=5000" if is_tuned else "totem token=1000 consensus=400")
    if is_tuned:
        cluster.seen = seen_busy(0)
        cluster.reload()
        cluster.pcs.ok("tune --apply --watch 1")
    err = cluster.pcs("property set stonith-enabled=false")[2]
    assert "resources can run on two nodes at once" in err
    assert cluster.timers == QUICK
    assert "resources can run on two nodes at once" in cluster.pcs.ok("status --full")
    cluster.pcs.ok(err.split("'")[-2].removeprefix("pcs "))
    assert cluster.timers == DEFAULT
    assert b"#" not in cluster.network.nodes["n2"].files[FileName.COROSYNC_CONF]


def test_timers_stay_the_same_everywhere_and_are_reported_when_a_node_does_not_answer() -> None:
    cluster = Cluster()
    cluster.network.silent.add("n2")
    status, _, err = cluster.pcs("property set stonith-enabled=false")
    assert (status, cluster.timers) == (0, QUICK)
    assert "could not be changed on n2" in err
    assert "resources can run on two nodes at once" in cluster.pcs.ok("status")
    assert "warn  timers        Fencing is disabled" in cluster.pcs("doctor")[1]


# Watchdogs


DEVICE_ADD = "quorum device add {} model net host=n3 algorithm=ffsplit"


def guarded(*, reset_s: int, fencing_s: int) -> Cluster:
    cluster = Cluster()
    cluster.network.nodes["n3"].serve_as_witness()
    set_watchdogs(cluster, reset_s=reset_s, fencing_s=fencing_s)
    return cluster


def set_watchdogs(cluster: Cluster, *, reset_s: int, fencing_s: int) -> None:
    pair = f'name="stonith-watchdog-timeout" value="{fencing_s}s"'
    options = UNFENCED.replace('name="stonith-enabled" value="false"', pair)
    cluster.document = CIB.format(options).encode()
    for node in cluster.network.nodes.values():
        node.watchdog_fencing_ms = 1000 * fencing_s
    cluster.network.nodes["n2"].watchdog_ms = 1000 * reset_s


@pytest.mark.parametrize(("reset_s", "fencing_s"), [(5, 10), (5, 40), (0, 33)])
def test_quorum_device_is_refused_when_watchdogs_would_not_outlast_its_vote(
    reset_s: int, fencing_s: int
) -> None:
    cluster = guarded(reset_s=reset_s, fencing_s=fencing_s)
    err = cluster.pcs.refused(DEVICE_ADD.format("--force"))
    assert "PACELINE_WATCHDOG_TIMEOUT to at least 17" in err
    assert (cluster.reloads, cluster.network.nodes["n1"].device_keys) == (0, "")
    cluster.pcs.ok(DEVICE_ADD.format("sync_timeout=5000"))


@pytest.mark.parametrize(
    "line", ["quorum device update sync_timeout=40000", "cluster config update totem token=9000"]
)
def test_longer_waits_are_refused_when_watchdogs_would_not_outlast_them(line: str) -> None:
    cluster = guarded(reset_s=20, fencing_s=40)
    cluster.pcs.ok(DEVICE_ADD.format(""))
    cluster.pcs.ok("cluster stop --all")
    assert "too short" in cluster.pcs.refused(line)


@pytest.mark.parametrize(("reset_ms", "status"), [("5000", 1), ("20000", 0)])
def test_property_set_knows_the_quorum_device(reset_ms: str, status: int) -> None:
    cluster = guarded(reset_s=0, fencing_s=0)
    cluster.pcs.ok(DEVICE_ADD.format(""))

    class WatchdogDaemon(Daemon):
        def ask(self, request, *, timeout_ms=0):
            return {"ok": True, "internals": {"watchdog-ms": reset_ms}}

    daemon = WatchdogDaemon()
    pcs = ClusterLine(cluster.network, "n1", cib=cluster, daemon=daemon)
    assert pcs("property set stonith-watchdog-timeout=40s")[0] == status


def test_existing_cluster_with_short_watchdog_times_is_told() -> None:
    cluster = guarded(reset_s=20, fencing_s=40)
    cluster.pcs.ok(DEVICE_ADD.format(""))
    assert "too short" not in cluster.pcs.ok("status") + cluster.pcs("doctor")[1]
    set_watchdogs(cluster, reset_s=5, fencing_s=10)
    assert "stonith-watchdog-timeout=10s: too short" in cluster.pcs.ok("status")
    assert "FAIL  watchdog      stonith-watchdog-timeout=10s and" in cluster.pcs("doctor")[1]


# sbd


@pytest.mark.parametrize("count", [1, 2, 3])
def test_sbd_enable_and_doctor_warn_of_fewer_than_three_devices(count: int) -> None:
    cluster = Cluster()
    disks = [f"/dev/disk{number}" for number in range(count)]
    for node in cluster.network.nodes.values():
        node.disks = dict.fromkeys((*disks, "/dev/watchdog"), "")
    status, _, err = cluster.pcs(f"stonith sbd enable device={' device='.join(disks)}")
    assert (status, "resets every node" in err) == (0, count < 3)
    assert ("resets every node" in cluster.pcs("doctor")[1]) is (count < 3)


@pytest.mark.parametrize("line", ["doctor", "property set stonith-watchdog-timeout=24s"])
def test_running_sbd_without_a_disk_is_named_with_the_way_to_watchdogs(line: str) -> None:
    cluster = guarded(reset_s=0, fencing_s=0)
    for node in cluster.network.nodes.values():
        node.files[FileName.SBD_CONFIG] = b"SBD_DEVICE=\n"
        node.active[Service.SBD] = True
    status, out, err = cluster.pcs(line)
    assert (status, "sbd without a disk is not supported" in out + err) == (1, True)
    assert "stonith sbd disable" in out + err


def test_doctor_finds_a_node_that_would_not_read_its_sbd_message() -> None:
    cluster = Cluster()
    device = b'<resources><primitive id="pill" class="stonith" type="fence_sbd"/></resources>'
    cluster.document = cluster.document.replace(b"<resources/>", device)
    cluster.pcs.ok("cluster start --all")
    cluster.network.nodes["n1"].active[Service.SBD] = True
    assert cluster.pcs("doctor")[1].count("FAIL  sbd           not running") == 1
