"""The campaign of everyday troubles. It reports the times; this asks only for a recovery."""

from contextlib import closing
from dataclasses import replace

import pytest
from real_things import need_programs

from paceline.lab import systemd_node
from paceline.lab.troubles.catalog import ADDRESS, SERVERS, Place, troubles_of
from paceline.lab.troubles.client import Client, find_gaps
from paceline.lab.troubles.rounds import Rounds
from paceline.lab.troubles.site import open_site

GENEROUS_S = 60
CHOSEN = {
    (Place.ACTIVE, "interface disabled"),
    (Place.ACTIVE, "default route lost"),
    (Place.ACTIVE, "server hangs"),
    (Place.STANDBY, "typo in the configuration"),
}


def test_gaps_include_one_that_has_not_ended():
    assert find_gaps([0.5, 1.1, 1.2, 4.0, 4.1], 1.0, 6.0) == [(1.2, 4.0), (4.1, 6.0)]


@pytest.mark.lab
@pytest.mark.long
@pytest.mark.extra
@pytest.mark.parametrize("name", SERVERS)
def test_client_is_served_and_the_logs_rotate(name):
    need_programs("/usr/sbin/apache2", "/usr/sbin/nginx", "/usr/bin/apt-get")
    if why := systemd_node.why_not():
        pytest.skip(why)
    server = SERVERS[name]
    with open_site(server) as site, closing(Client(site.entering, f"http://{ADDRESS}/")) as client:
        rounds = Rounds(site, client, server)
        rounds.wait_until_green()
        for trouble in (x for x in troubles_of(server) if (x.place, x.name) in CHOSEN):
            result = rounds.play(replace(trouble, limit_s=GENEROUS_S))
            assert result.violations == []
            assert trouble.place is Place.ACTIVE or "is invalid" in result.said
        (active,) = site.find_holders()
        written = f"until test -s /var/log/{server.unit}/access.log; do sleep 0.2; done"
        site.run(active, f"logrotate -f /etc/logrotate.d/{server.unit} && {written}")
