"""`adopt` takes a PAF cluster over from the real Pacemaker and gives it back; a client writes."""

import paf_guide
import pytest
from real_pacemaker import SETTLE, migrate, start_pacemaker, watching
from real_things import need_programs
from two_systemd_nodes import ADDRESS, DEVICE, INSTALL, run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.extra]

WRITE = paf_guide.psql(ADDRESS, "insert into rows values (1)")
STANDBY = paf_guide.psql(ADDRESS, "select application_name, state from pg_stat_replication")


def start_under_pacemaker(one: SystemdNode, two: SystemdNode) -> None:
    paf_guide.set_up_replication((one, two), run, ADDRESS, DEVICE)
    start_pacemaker(one, two)
    for line in (*paf_guide.DEFAULTS, *paf_guide.resource_lines(ADDRESS)):
        run(one, line)
    wait_for(two, STANDBY, "worker2|streaming")
    wait_for(two, "crm_attribute -N worker2 -l forever -n master-pgsqld -G -q", "1000")
    run(one, SETTLE)


def postmasters(*nodes: SystemdNode) -> list[str]:
    return [run(node, f"head -n 3 {paf_guide.DATA}/postmaster.pid") for node in nodes]


def test_no_write_fails_and_no_server_restarts(tmp_path_factory: pytest.TempPathFactory) -> None:
    need_programs(*paf_guide.PROGRAMS, "/usr/sbin/pacemakerd", "/usr/sbin/fence_dummy")
    with two_nodes(tmp_path_factory) as (one, two):
        start_under_pacemaker(one, two)
        for node in (one, two):
            run(node, INSTALL)
        before = postmasters(one, two)
        run(two, paf_guide.psql(ADDRESS, "create table rows (number int)"))

        with watching(two, WRITE) as writes:
            checked = run(one, "paceline adopt")
            assert "probes with Paceline's tools find pgsqld, pgsql-pri-ip running" in checked
            assert "https_proxy from /etc/default/pacemaker" in checked
            assert "PCMK_logpriority in /etc/default/pacemaker on worker1 has no effect" in checked
            for manager in ("Paceline", "Pacemaker"):
                assert "Promoted: [ worker1 ]" in migrate(one, two, manager)

        assert set(writes) == {"ok"}
        assert int(run(two, paf_guide.psql(ADDRESS, "select count(*) from rows"))) == len(writes)
        assert postmasters(one, two) == before
