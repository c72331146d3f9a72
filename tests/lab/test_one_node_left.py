"""The README's cluster after a pulled plug: the lost node cannot be fenced, and nobody confirms."""

import re

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until
from tests.lab.test_stateless_under_load import VIRTUAL_IP, holders, set_up_as_in_the_readme

pytestmark = [pytest.mark.lab, pytest.mark.long]


@pytest.fixture(params=["holder", "standby"])
def unplugged(request):
    with CheckedLab("oneleft", nodes=2, controllers=True) as lab:
        set_up_as_in_the_readme(lab, "ipmi")
        holder = "worker2" if request.param == "holder" else "worker1"
        if holders(lab) != [holder]:
            run(lab, f"paceline service move web {holder}")
        lab.cut("bmc2")
        lab.crash("worker2")
        wait_until(lambda: "UNCLEAN" in run(lab, "crm_mon -1"), "the loss of worker2")
        wait_until(lambda: is_served(lab), "the site")
        yield lab


def run(lab, line):
    print(line)
    return lab.node("worker1").shell(line, timeout_s=180).check().out


def server_pids(lab):
    return set(re.findall(r"pid=(\d+)", run(lab, "ss -ltnp 'sport = :80'")))


def is_served(lab):
    return "the same page" in lab.client.shell(f"curl -s -m 2 --noproxy '*' {VIRTUAL_IP}").out


def check_killed_server_is_restarted(lab):
    before = server_pids(lab)
    run(lab, f"kill -9 {' '.join(before)}")
    wait_until(lambda: server_pids(lab) - before, "a restart")
    wait_until(lambda: is_served(lab), "the site")
    run(lab, "paceline service start web")


def check_restart_brings_the_site_back(lab):
    before = server_pids(lab)
    run(lab, "paceline service restart web")
    assert is_served(lab)
    assert before and before.isdisjoint(server_pids(lab))


def check_site_stops_and_starts(lab, down, up):
    run(lab, f"paceline {down}")
    assert not is_served(lab)
    run(lab, f"paceline {up}")
    assert is_served(lab)


def check_files_are_synced_and_verified(lab):
    run(lab, "echo new >/var/www/html/new.html && ! paceline service sync web --yes")
    assert "generation 1" in run(lab, "paceline service files show web")
    assert "worker1: ready" in run(lab, "paceline service verify web")


def check_survivor_shuts_down(lab):
    assert "UNCLEAN" in run(lab, "crm_mon -1")
    run(lab, "pcs cluster stop --force")
    assert not is_served(lab)
    assert not any("shutdown-escalat" in text for text in lab.logs("worker1").values())


def test_survivor_lives_on(unplugged):
    check_killed_server_is_restarted(unplugged)
    check_restart_brings_the_site_back(unplugged)
    check_site_stops_and_starts(unplugged, "service stop web", "service start web")
    wait_until(lambda: "failed" in run(unplugged, "pcs stonith history"), "a failed fencing")
    check_restart_brings_the_site_back(unplugged)
    check_site_stops_and_starts(unplugged, "node standby --wait", "node unstandby --wait")
    check_files_are_synced_and_verified(unplugged)
    check_survivor_shuts_down(unplugged)
