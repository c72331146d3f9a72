"""Two clusters and an arbitrator with Debian's boothd, as docs/guide/multi-site.md sets them up.

East is worker1 and worker2, west is worker3, worker4 arbitrates. The service is an address of each
site's own, so that a client sees which site has it.
"""

import re
from collections.abc import Iterator

import pytest
from on_machines import done, machines, wait_for, wait_until

from paceline.lab import cluster
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.in_order]

EAST, WEST, ARBITRATOR = "192.168.222.41", "192.168.222.42", "192.168.222.34"
SHOPS = {EAST: "192.168.222.51", WEST: "192.168.222.52"}
EXPIRE_S, ACQUIRE_AFTER_S = 30, 20
LOGIN = f"-u hacluster -p {cluster.PASSWORD}"
PULL = f"pcs host auth worker1 {LOGIN}; pcs booth pull worker1"
SETTLE = "crm_resource --wait --timeout 200s"


def make_site(name: str, nodes: str, site: str, booth_files: str) -> str:
    return f"""
    pcs host auth {nodes} {LOGIN}
    pcs cluster setup {name} {nodes} totem token=10000 --start --wait
    {booth_files}
    pcs cluster cib c
    pcs -f c property set stonith-enabled=false
    pcs -f c booth create ip {site}
    pcs -f c resource create shop ocf:heartbeat:IPaddr2 ip={SHOPS[site]} op monitor interval=1h
    pcs -f c constraint ticket add sales shop loss-policy=stop
    pcs cluster cib-push c --config
    {SETTLE}"""


def prepare(lab: Lab) -> None:
    lab.wait_for_node_services()
    cluster.set_password(lab)
    files = f"""
    pcs booth setup sites {EAST} {WEST} arbitrators {ARBITRATOR}
    pcs booth ticket add sales expire={EXPIRE_S} acquire-after={ACQUIRE_AFTER_S} timeout=3 retries=3
    pcs booth ticket add by-hand
    pcs booth ticket mode by-hand manual
    pcs booth sync"""
    done(lab.node("worker1"), make_site("east", "worker1 worker2", EAST, files))
    done(lab.node("worker3"), make_site("west", "worker3", WEST, PULL))
    done(lab.node("worker4"), f"{PULL}; pcs booth enable; pcs booth start; sync")


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with machines(4) as made:
        prepare(made)
        yield made


def wait_for_shops(lab: Lab, *sites: str) -> None:
    """Wait until the client reaches the service at these sites, and at no other."""

    def reached() -> tuple[str, ...]:
        ping = ("ping", "-c1", "-W1")
        return tuple(site for site in SHOPS if lab.client.run([*ping, SHOPS[site]]).is_ok)

    wait_until(lambda: reached() == sites, f"the service at {sites}")


def test_service_follows_grant_standby_and_revoke_and_why_names_the_holder(lab: Lab) -> None:
    east, west = lab.node("worker2"), lab.node("worker3")
    assert "According to booth, no site holds the ticket" in done(east, "paceline why shop")
    done(east, "pcs booth ticket grant sales")
    wait_for_shops(lab, EAST)
    why = done(west, "paceline why shop")
    assert "Ticket sales is not granted here" in why
    assert f"According to booth, site {EAST} holds the ticket, until 20" in why
    assert f"ticket: sales, leader: {EAST}" in done(east, "pcs booth status")
    done(east, "pcs booth ticket standby sales")
    wait_for_shops(lab)
    done(east, "pcs booth ticket unstandby sales")
    wait_for_shops(lab, EAST)
    done(east, "pcs booth ticket revoke sales")
    wait_for_shops(lab)


def test_nobody_grants_a_ticket_with_another_key(lab: Lab) -> None:
    script = f"""umask 077; echo another-key-than-theirs >/run/key
    sed 's,/etc/booth/booth.key,/run/key,' /etc/booth/booth.conf >/run/other.conf
    booth grant -c /run/other.conf -s {WEST} sales"""
    assert not lab.node("worker4").shell(script).is_ok
    wait_for(lab.node("worker3"), "journalctl -b -t boothd-site", "client: failed to authenticate")
    assert "no site holds the ticket" in done(lab.node("worker3"), "paceline why shop")


def test_service_changes_sites_after_the_expiry_and_never_runs_at_both(lab: Lab) -> None:
    lab.crash("worker4")
    lab.boot("worker4")
    wait_for(lab.node("worker4"), "pcs booth status", "booth_state=started")
    done(lab.node("worker3"), "pcs booth ticket grant sales; pcs booth ticket grant by-hand")
    wait_for_shops(lab, WEST)
    for site, shop in SHOPS.items():
        done(lab.client, f"setsid ping -D -i 0.1 {shop} >/tmp/{site} 2>&1 </dev/null &")
    for other in ("worker1", "worker2", "worker4"):
        lab.cut("worker3", other)
    wait_for_shops(lab, EAST)
    lab.heal()
    wait_for(lab.node("worker3"), "paceline why shop", f"site {EAST} holds the ticket")
    answered_s = {
        site: re.findall(r"^\[([\d.]+)\] 64 bytes", lab.client.read_text(f"/tmp/{site}"), re.M)
        for site in SHOPS
    }
    assert float(answered_s[WEST][-1]) < float(answered_s[EAST][0])
    wait_for(lab.node("worker3"), "crm_ticket --info", r"^by-hand\s+granted")
    assert re.search(r"by-hand\s+revoked", done(lab.node("worker1"), "crm_ticket --info"))


def test_site_that_held_the_ticket_starts_nothing_when_it_is_back_from_a_power_cut(
    lab: Lab,
) -> None:
    west = lab.node("worker3")
    done(west, "pcs cluster enable; sync; booth revoke -w sales; pcs booth ticket grant sales")
    wait_for_shops(lab, WEST)
    lab.crash(west.name)
    wait_for_shops(lab, EAST)
    lab.boot(west.name)
    wait_for(west, "paceline why shop", f"site {EAST} holds the ticket")
    decided = done(west, "journalctl -b -u paceline")
    assert "start booth-booth-service" in decided
    assert "start shop" not in decided
