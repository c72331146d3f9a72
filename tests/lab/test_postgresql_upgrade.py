"""A PostgreSQL service that the agent of an earlier release has made goes on under today's."""

import base64
import json
import subprocess

import paf_guide
import pytest
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for
from paceline.lab.upgrade.history import unpack

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

AGENTS = "/usr/lib/ocf/resource.d"
DATA = f"/var/lib/postgresql/{paf_guide.VERSION}/db"
VERIFIED = f"cat {DATA}/paceline.verified"
GUARANTEE = "pcs node attribute worker1 | grep 'exact copies' || true"
OLD = """set -e
mkdir /root/paceline-old && base64 -d | tar -xz --no-same-owner -C /root/paceline-old
cp -a {agents} /root/agents && mkdir /root/agents/paceline && mount --bind /root/agents {agents}
printf '#!/bin/sh\\nexec /root/paceline-old/paceline/adapters/own_agents/paceline/{name} "$@"\\n' \
  | install /dev/stdin {agents}/paceline/{name}
"""
"""An installed agent takes precedence over Paceline's own."""
ADD = """set -e
pcs cluster cib /root/cib
pcs -f /root/cib resource create db ocf:paceline:paf bindir={bin} pgdata={data} address={address} \
  'nodes={nodes}' initial_primary=worker1 clients=192.168.222.0/24 synchronous={mode} rejoin=auto \
  replication_password=secret meta migration-threshold=INFINITY failure-timeout=120s
pcs -f /root/cib resource promotable db meta notify=true paceline-service=db \
  paceline-service-kind=postgresql paceline-service-resources=db-ip \
  'paceline-service-options=address={address}/24 {option}rejoin=auto data-dir={data} port=5432'
pcs -f /root/cib resource create db-ip ocf:heartbeat:IPaddr2 ip={address} cidr_netmask=24
pcs -f /root/cib constraint colocation add db-ip with Promoted db-clone score=INFINITY
pcs -f /root/cib constraint order promote db-clone then start db-ip symmetrical=false
pcs -f /root/cib constraint order demote db-clone then stop db-ip symmetrical=false
pcs -f /root/cib constraint location add first db-clone worker2 -INFINITY
pcs cluster cib-push /root/cib --config --wait=300
pcs constraint delete first
"""


def install_old_agent(lab: CheckedLab, commit: str, name: str) -> None:
    """Copy the release to the nodes, which do not see the host's files below /root."""
    archive = subprocess.check_output(["tar", "-cz", "-C", unpack(commit).source, "paceline"])
    script = OLD.format(agents=AGENTS, name=name)
    for node in lab.nodes:
        node.run(["sh", "-c", script], text=base64.b64encode(archive).decode()).check()


@pytest.mark.parametrize("mode", ["true", "false"])
def test_service_of_the_first_agent_goes_on_after_stop_upgrade_and_start(mode: str) -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgu", nodes=2, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        install_old_agent(lab, "e5f0b36f", "paf")
        nodes = " ".join(f"{each.name}={each.address}" for each in lab.nodes)
        option = "synchronous=yes " * (mode == "true")
        values = {"bin": paf_guide.BIN, "data": DATA, "address": ADDRESS, "option": option}
        database.shell("worker1", ADD.format(nodes=nodes, mode=mode, **values))
        streams = "select state from pg_stat_replication"
        wait_for("a standby", lambda: database.administer("worker1", streams) == "streaming")
        database.create_schema("worker1")
        database.shell("worker1", "pcs resource disable db-clone --wait=300")
        lab.shell_everywhere(f"rm -rf {AGENTS}/paceline")
        database.shell("worker1", "pcs resource enable db-clone --wait=300")
        assert database.wait_until_whole() == "worker1"
        with database.clients():
            before = database.postmasters()
            # A service that never chose a mode becomes adaptive.
            wait_for("commits that wait", lambda: database.ask("show synchronous_standby_names"))
            wait_for("their guarantee", lambda: "copies=2" in database.shell("worker1", GUARANTEE))
            database.shell("worker1", "paceline service set db work_mem=9MB")
            assert (database.ask("show work_mem"), database.postmasters()) == ("9MB", before)
            shown = json.loads(
                database.shell("worker1", "paceline service show db --output-format=json")
            )
            assert (shown["max_lag_bytes"], shown["warnings"]) == (None, [])
            assert shown["mode"] == ("synchronous" if mode == "true" else "adaptive")
            database.strike(lambda: lab.crash("worker1"))
            lab.boot_fenced("worker1")
            assert database.wait_until_whole() == "worker2"
            database.wait_for_commits()
            assert database.judge() == []


def test_primary_that_a_diverged_node_has_misled_waits_again_after_the_upgrade() -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgu", nodes=2, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        install_old_agent(lab, "0db21573", "postgresql")
        database.add("--mode=synchronous", "--rejoin=auto")
        database.cut_replication("worker1")
        database.write_ahead("worker1")
        database.strike(lambda: lab.crash("worker1"))
        wait_for("a new primary", lambda: database.find_primary(0) == "worker2")
        lab.boot_fenced("worker1")
        assert database.judge_isolated(database.wait_until_whole()) != []

        before = database.postmasters()
        lab.shell_everywhere(f"rm -rf {AGENTS}/paceline")
        wait_for("the repair", lambda: " sound " in database.shell("worker2", VERIFIED))
        assert database.judge_isolated("worker2") == []
        assert database.postmasters() == before
        with database.clients():
            database.wait_for_commits()
            database.strike(lambda: lab.crash("worker2"))
            wait_for("a new primary", lambda: database.find_primary(0) == "worker1")
            lab.boot_fenced("worker2")
            database.wait_until_whole()
            assert database.judge() == []


@pytest.mark.parametrize("order", [("worker1", "worker2"), ("worker2", "worker1")])
def test_replication_becomes_encrypted_without_a_restart(order: tuple[str, str]) -> None:
    need_programs(*paf_guide.PROGRAMS)
    with CheckedLab("pgu", nodes=2, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        install_old_agent(lab, "797ed361", "postgresql")
        database.add()
        streams = "select ssl from pg_stat_replication join pg_stat_ssl using (pid)"
        streams += " where state = 'streaming'"
        assert database.administer("worker1", streams) == "f"
        with database.clients():
            before = database.postmasters()
            for node in order:
                database.shell(node, f"rm -r {AGENTS}/paceline")
                wait_for("TLS", lambda n=node: database.administer(n, "show ssl") == "on")
                database.wait_for_commits()
            wait_for("an encrypted stream", lambda: database.administer("worker1", streams) == "t")
            assert "sslmode=require" in database.administer("worker2", "show primary_conninfo")
            database.wait_for_commits()
            assert (database.postmasters(), database.judge()) == (before, [])
            database.shell("worker1", "paceline service switchover db")
            database.shell("worker1", "paceline service rejoin db worker1 --base-backup")
            assert (database.wait_until_whole(), database.judge()) == ("worker2", [])
