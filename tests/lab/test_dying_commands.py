"""Real commands that die in the middle of a temporary change, and two that run at once.

The logic is tested on virtual time, in tests/sim/admins/test_interruptions.py. These tests show
that the daemon tells real processes apart, with systemd, nginx and a power switch.
"""

import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from tests.harness.waiting import wait_until

from paceline.lab.troubles.catalog import ADDRESS, SERVERS
from paceline.lab.troubles.site import NAMES, Site, open_site

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
]

TEMPORARY = "paceline-temporary-"
HOLD = "/run/hold-stop"
HOLDABLE_STOP = f"""mkdir -p /etc/systemd/system/nginx.service.d
cat >/etc/systemd/system/nginx.service.d/hold.conf <<'END'
[Service]
TimeoutStopSec=600
ExecStop=/bin/sh -c 'while [ -e {HOLD} ]; do touch {HOLD}.reached; sleep 0.2; done'
END
systemctl daemon-reload"""


@pytest.fixture(scope="module")
def site() -> Iterator[Site]:
    with open_site(SERVERS["nginx"]) as site:
        for name in NAMES:
            site.run(name, HOLDABLE_STOP)
        yield site


def shown(site: Site, node: str, line: str) -> str:
    return site.nodes[node].run(line).stdout


def wait_until_served(site: Site, node: str) -> None:
    fetch = f"curl -s --noproxy '*' -m 2 http://{ADDRESS}/"
    wait_until(
        lambda: f"served by {node}" in shown(site, node, fetch),
        lambda: shown(site, node, "paceline overview"),
    )
    assert TEMPORARY not in site.run(node, "pcs cluster cib")


def begin_held(site: Site, line: str) -> tuple[str, str]:
    """Run a command on the active node until nginx's stop hangs; return that node and the other."""
    site.repair_hardware()
    wait_until(lambda: "[ worker1 worker2 ]" in shown(site, "worker1", "crm_mon -1"), "both nodes")
    verify = "paceline service verify >/dev/null; paceline service show web; paceline overview"
    wait_until(lambda: "can fail over" in shown(site, "worker1", verify), "a ready standby")
    (active,) = site.find_holders()
    site.run(
        active, f"rm -f {HOLD}.reached; touch {HOLD}; systemd-run --unit typed --collect {line}"
    )
    wait_until(lambda: shown(site, active, f"ls {HOLD}.reached"), "the stop")
    return active, next(name for name in NAMES if name != active)


def test_killed_process_is_noticed_and_a_live_one_is_not(site: Site) -> None:
    active, other = begin_held(site, "paceline service restart web")
    overview = " ".join(shown(site, other, "paceline overview").split())
    found = re.search(rf"being restarted by a command on {active} \(process (\d+)\)", overview)
    assert found, overview
    site.run(active, f"kill -9 {found[1]}")
    wait_until(lambda: TEMPORARY not in site.run(other, "pcs cluster cib"), "the end of the stop")
    site.run(active, f"rm {HOLD}")
    wait_until_served(site, active)
    assert "its command is gone" in site.run(active, "cat /var/log/paceline/paceline.log")


def test_restart_ends_with_the_api_service(site: Site) -> None:
    active, _ = begin_held(site, "crm_resource --restart -r web-server")
    site.run(active, "systemctl kill -s KILL paceline-api; systemctl restart paceline-api")
    wait_until(lambda: TEMPORARY not in site.run(active, "pcs cluster cib"), "the end of the stop")
    site.run(active, f"rm {HOLD}")
    wait_until_served(site, active)


@pytest.mark.parametrize("verb", ["restart", "move"])
def test_service_runs_on_the_survivor_when_the_node_of_the_command_dies(
    site: Site, verb: str
) -> None:
    active, other = begin_held(site, f"paceline service {verb} web")
    site.nodes[active].power_off()
    wait_until_served(site, other)
    assert "avoids" not in site.run(other, "pcs constraint location")


def test_restart_of_a_hung_service_gets_its_own_node_fenced(site: Site) -> None:
    (active,) = site.find_holders()
    site.run(active, "pcs resource update web-server op stop timeout=15s --force --wait")
    site.fenced.clear()
    active, other = begin_held(site, "pcs resource restart web-server")
    wait_until_served(site, other)
    assert site.fenced == [active]


def test_of_two_updates_at_once_none_is_lost(site: Site) -> None:
    site.repair_hardware()
    wait_until(lambda: "[ worker1 worker2 ]" in shown(site, "worker1", "crm_mon -1"), "both nodes")
    wanted = {"address": "10.20.0.41/24", "more-addresses": "10.20.0.42/24"}

    def update(node: str, option: str) -> tuple[int, str]:
        done = site.nodes[node].run(f"paceline service update web --{option} {wanted[option]}")
        return done.returncode, done.stderr

    with ThreadPoolExecutor() as pool:
        ends = dict(zip(wanted, pool.map(update, NAMES, wanted), strict=True))
    options = json.loads(site.run("worker1", "paceline service show web --json"))["options"]
    assert any(status == 0 for status, _ in ends.values())
    for option, (status, err) in ends.items():
        assert (options.get(option) == wanted[option]) == (status == 0), err
        assert status == 0 or "someone else changed" in err
