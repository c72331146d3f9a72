"""Figures, health, events, alerts and waits on real nodes. The stories follow one another."""

import json
import math
import re
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from prometheus_client.parser import text_string_to_metric_families
from real_things import need_programs, run, settle
from terminal_screen import Terminal
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.display.metrics.drbd import drbd_families
from paceline.display.metrics.families import metric_lines
from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab, Member

pytestmark = pytest.mark.lab

ROOT = Path(__file__).parents[2]
HERE, THERE = "https://localhost:2224", "https://worker1:2224"
MISBEHAVE = "/run/paceline-lab/misbehave"
ALLOW_CLIENT = "pcs monitoring allow 192.168.222.0/30"
SETUP = """set -e
pcs stonith create power fence_lab
pcs resource create Web ocf:lab:Logged op monitor interval=1s stop on-fail=block --group Shop
pcs constraint location Shop prefers worker1
pcs resource create Db ocf:lab:Stateful promotable
pcs alert webhook http://127.0.0.1:8099/hook --wait=60
"""
OLD_LINKS = r"""#!/bin/sh
corosync-cfgtool -s | sed 's/LINK/Link/; s/ udp$//; s/addr/addr /; s/status:/status = OK/'
"""
"""The exporter finds no link in what Corosync 3.1 prints: it gets the layout that it knows."""
DRBD = """[{"name": "r-0", "role": "Primary",
 "devices": [{"volume": 1, "disk-state": "UpToDate", "quorum": true, "read": 2, "written": 3,
   "al-writes": 4, "bm-writes": 5, "upper-pending": 6, "lower-pending": 7}],
 "connections": [{"peer-node-id": 8, "peer-role": "Secondary", "peer_devices": [{"volume": 1,
   "peer-disk-state": "Inconsistent", "received": 9, "sent": 10, "pending": 11, "unacked": 12,
   "percent-in-sync": 99.5}]}]}]"""
"""Made up, with the names that drbdsetup prints: no kernel of a lab has DRBD 9."""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    """Two nodes with services; each has a webhook's server on its own loopback."""
    with CheckedLab("metrics", nodes=2) as lab:
        set_up(lab, lambda _: None)
        for node in lab.nodes:
            serve_hook(node)
        run(lab.nodes[0], SETUP)
        yield lab


def in_background(node: Member, line: str, output: str) -> None:
    run(node, f"setsid -f sh -c '{line}' >>{output} 2>/dev/null </dev/null")


def serve_hook(node: Member) -> None:
    node.run(["tee", "/root/hook.py"], text=(ROOT / "tests/alert_servers.py").read_text()).check()
    in_background(node, "python3 /root/hook.py 8099", "/root/told")


def told(*nodes: Member) -> list[dict[str, Any]]:
    return [json.loads(line) for node in nodes for line in run(node, "cat /root/told").splitlines()]


def code(asker: Member, words: str) -> int:
    return int(asker.shell(f"curl -skm 30 -o /dev/null -w '%{{http_code}}' {words}").out)


def becomes(look: Callable[[], object], wanted: object) -> None:
    wait_until(lambda: look() == wanted, lambda: f"{look()} is not {wanted}")


def series_of(text: str) -> dict[str, float]:
    """Return what Prometheus' own parser reads, by `name label=value ...`."""
    found = [
        (" ".join((one.name, *sorted(map("=".join, one.labels.items())))), one.value)
        for family in text_string_to_metric_families(text)
        for one in family.samples
    ]
    assert len(dict(found)) == len(found), "no series comes twice"
    return dict(found)


def scrape(node: Member) -> dict[str, float]:
    return series_of(run(node, f"curl -fsk {HERE}/metrics"))


def test_health_follows_a_move_and_figures_tell_of_it(lab: Lab) -> None:
    one, two = lab.nodes
    paths = ("health", "resource/Shop", "promoted/Db", "promoted/Web", "resource/None")
    becomes(lambda: [code(node, f"{HERE}/resource/Web") for node in lab.nodes], [200, 503])
    run(one, "pcs node standby worker1 --wait=60")
    becomes(lambda: [code(two, f"{HERE}/{path}") for path in paths], [200, 200, 200, 503, 503])
    assert {code(one, f"{HERE}/{path}") for path in paths} == {503}
    read = scrape(two)
    assert read["ha_cluster_pacemaker_nodes node=worker1 status=standby type=member"] == 1
    assert read["ha_cluster_corosync_quorum_votes type=total_votes"] == 2
    assert read["paceline_last_fencing_age_seconds node=worker1"] == math.inf
    assert read["paceline_journal_write_seconds_count"] > 0
    run(one, "pcs node unstandby worker1 --wait=60")
    assert not told(*lab.nodes), "what is planned wakes nobody"


def test_other_hosts_need_the_setting_or_a_token_that_only_reads(lab: Lab) -> None:
    paths = ("metrics", "health", "events", "resource/Web")

    def codes(options: str = "") -> set[int]:
        return {code(lab.client, f"{options} {THERE}/{path}") for path in paths}

    assert codes() == {401}
    token = run(lab.nodes[1], "pcs monitoring token create board").strip()
    bearer = f"--oauth2-bearer {token}"
    becomes(lambda: codes(bearer), {200})
    assert token not in run(lab.nodes[0], "pcs cluster cib")
    assert code(lab.client, f"{bearer}0 {THERE}/health") == 401
    assert code(lab.client, f"{bearer} -d '{{}}' {THERE}/v1/services-state") == 401
    run(lab.nodes[1], "pcs monitoring token delete board")
    becomes(lambda: codes(bearer), {401})
    run(lab.nodes[1], ALLOW_CLIENT)
    becomes(codes, {200})
    assert code(lab.nodes[1], f"{THERE}/health") == 401


def test_alert_test_reaches_webhook_and_program(lab: Lab) -> None:
    one = lab.nodes[0]
    run(one, "pcs alert create id=broken path=/bin/false")
    done = one.shell("pcs alert test")
    assert (done.code, done.out) == (1, "webhook: sent to its URL\n"), done.err
    assert "broken: not sent to /bin/false: /bin/false exited with status 1" in done.err
    assert [each["status"] for each in told(one)] == ["firing", "resolved"]
    run(one, "pcs alert delete broken; : >/root/told")


def test_wait_speaks_in_one_line_and_ends_in_time(lab: Lab) -> None:
    one = lab.nodes[0]
    # The agent stands still while it reads from this.
    run(one, f"mkdir -p {MISBEHAVE}; mkfifo {MISBEHAVE}/Slow")
    line = "pcs resource create Slow ocf:lab:Logged op monitor timeout=300s --disabled --wait"
    with closing(Terminal(one, line, "xterm")) as terminal:
        terminal.sees(r"^Still waiting \(\d+ s\)\. [^\n]+\s*$")
        done = one.shell("pcs resource disable Slow --wait=1")
        assert (done.code, done.out, "not settled after 1 s" in done.err) == (1, "", True)
        run(one, f"exec 3>{MISBEHAVE}/Slow; rm {MISBEHAVE}/Slow")
        terminal.sees("ended 0", but_not="Still waiting")


@pytest.mark.long
def test_users_of_the_node_read_no_figures_past_access_control_lists(lab: Lab) -> None:
    one = lab.nodes[0]
    run(one, "pcs acl enable")
    paths = ("metrics", "events", "health")
    becomes(lambda: [code(one, f"{HERE}/{path}") for path in paths], [401, 401, 200])
    run(one, "pcs acl disable")


@pytest.mark.long
def test_reader_of_events_goes_on_where_he_stopped_until_his_token_ends(lab: Lab) -> None:
    one, two = lab.nodes
    curl = f"curl -skN --oauth2-bearer {run(one, 'pcs monitoring token create log').strip()}"
    last = json.loads(run(one, f"curl -fsk {HERE}/events"))["last"]
    run(one, "pcs resource create Early ocf:lab:Logged --wait=60")
    follow = f"{curl} -H Last-Event-ID:{last} {THERE}/events?follow=1; echo ended"
    in_background(two, follow, "/root/events")
    becomes(lambda: "Early" in run(two, "cat /root/events"), True)
    run(one, "pcs resource create Late ocf:lab:Logged --wait=60")
    becomes(lambda: "Late" in run(two, "cat /root/events"), True)
    run(one, "pcs monitoring token delete log")
    becomes(lambda: run(two, "tail -n 1 /root/events"), "ended\n")
    heard = [json.loads(each) for each in re.findall("data: (.*)", run(two, "cat /root/events"))]
    kept = json.loads(run(one, f"pcs events --after {last} --json"))["events"]
    assert heard == kept[: len(heard)] and heard[0]["number"] == last + 1
    assert [code(one, f"{HERE}/events?after={word}") for word in ("-1", 10**9)] == [400, 409]


@pytest.mark.long
def test_crash_of_the_coordinator_is_one_alarm_one_end_and_figures(lab: CheckedLab) -> None:
    chief = json.loads(run(lab.nodes[0], "pcs status --json"))["coordinator"]
    (other,) = (node for node in lab.nodes if node.name != chief)
    run(other, ALLOW_CLIENT)
    lab.crash(chief)
    becomes(lambda: told(other)[-1:] and told(other)[-1]["status"], "resolved")
    assert [each["status"] for each in told(other)] == ["firing", "resolved"], told(other)
    assert f"{chief} was fenced." in told(other)[1]["lines"]
    # The figures come with the end of the episode, when the cluster is at rest.
    fencing = "paceline_last_failover_step_seconds cause=node-lost step=fence"
    becomes(lambda: scrape(other).get(fencing, 0) > 0, True)
    read = scrape(other)
    assert read[f"paceline_last_fencing_age_seconds node={chief}"] < 300
    board = re.findall(r"(?:paceline|ha_cluster)_\w+", (ROOT / "docs/grafana.json").read_text())
    assert set(board) <= {name.split()[0] for name in read}
    lab.boot_fenced(chief)
    becomes(lambda: code(lab.client, f"https://{chief}:2224/health"), 200)
    settle(other)


@pytest.mark.large
def test_every_series_is_that_of_the_real_exporter(lab: Lab) -> None:
    need_programs("/usr/bin/ha_cluster_exporter", "/usr/sbin/sbd")
    one = lab.nodes[0]
    one.run(["tee", "/root/links"], text=OLD_LINKS).check()
    run(one, f"""set -e
        pcs node attribute worker1 rack=1
        pcs resource create Off ocf:lab:Logged clone --disabled
        pcs resource create Each ocf:lab:Logged clone meta globally-unique=true
        echo fail start >{MISBEHAVE}/Bad
        pcs resource create Bad ocf:lab:Logged meta migration-threshold=3 --disabled
        pcs constraint location Bad avoids worker2
        pcs constraint location Db-clone rule role=Promoted score=5 defined rack
        pcs resource enable Bad
        [ ! -b /dev/vdb ] || sbd -d /dev/vdb create
        echo 'SBD_DEVICE="/dev/vdb;/dev/gone"' >/etc/default/sbd
        echo '{DRBD}' >/root/drbd.json
        printf '#!/bin/sh\\ncat /root/drbd.json' >/root/drbdsetup; chmod +x /root/drbdsetup
        chmod +x /root/links
        mkdir -p /run/drbd/splitbrain; : >/run/drbd/splitbrain/drbd-split-brain-detected-r-0-1
    """)  # fmt: skip
    settle(one)
    options = "--web.listen-address=127.0.0.1:9664 --drbdsetup-path=/root/drbdsetup"
    options += " --corosync-cfgtoolpath-path=/root/links"
    in_background(one, f"ha_cluster_exporter {options}", "/dev/null")
    becomes(lambda: code(one, "http://127.0.0.1:9664/metrics"), 200)
    drbd = series_of("\n".join(metric_lines(drbd_families(DRBD.encode(), [("r-0", "1")]))))

    def differences() -> list[tuple[str, float | None, float | None]]:
        theirs = series_of(run(one, "curl -fs http://127.0.0.1:9664/metrics"))
        ours = scrape(one) | drbd
        names = [n for n in theirs | ours if re.match("ha_cluster_(pacemaker|coro|sbd|drbd)", n)]
        names = [n for n in names if n in theirs or "maintenance_mode" not in n]  # new in 1.4
        assert len({name.split()[0] for name in names}) >= 29
        return [(n, theirs.get(n), ours.get(n)) for n in names if theirs.get(n) != ours.get(n)]

    becomes(differences, [])


@pytest.mark.long
def test_stop_that_is_blocked_names_what_helps_and_figures_outlast_it(lab: Lab) -> None:
    one = lab.nodes[0]
    becomes(lambda: code(one, f"{HERE}/resource/Web"), 200)
    run(one, f"{ALLOW_CLIENT}; mkdir -p {MISBEHAVE}; echo fail stop >{MISBEHAVE}/Web")
    with closing(Terminal(one, "pcs cluster stop", "xterm")) as terminal:
        terminal.sees(
            "will not resolve on its own. Web: It is blocked.*then run:  pcs resource cleanup Web"
        )
        late = one.shell("pcs cluster stop --wait=2")
        assert (late.code, "has not finished after 2 s" in late.err) == (1, True)
        run(one, f"rm {MISBEHAVE}/Web; pcs resource cleanup Web")
        terminal.sees("ended 0")
    read = series_of(run(lab.client, f"curl -fsk {THERE}/metrics"))
    assert read["paceline_daemon_up"] == read["ha_cluster_scrape_success collector=pacemaker"] == 0
    assert code(lab.client, f"{THERE}/health") == 503
