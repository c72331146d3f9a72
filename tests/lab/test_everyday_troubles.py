"""The campaign of everyday troubles. It reports the times; this asks only for a recovery."""

import re
import subprocess
from contextlib import closing
from dataclasses import replace

import pytest
from real_things import need_programs

from paceline.lab import systemd_node
from paceline.lab.troubles.catalog import ADDRESS, SERVERS, SLOW_PATH, Place, troubles_of
from paceline.lab.troubles.client import Client, find_gaps
from paceline.lab.troubles.rounds import Rounds
from paceline.lab.troubles.site import NAMES, open_site

GENEROUS_S = 60
CHOSEN = {
    (Place.ACTIVE, "interface disabled"),
    (Place.ACTIVE, "default route lost"),
    (Place.ACTIVE, "server hangs"),
    (Place.STANDBY, "typo in the configuration"),
}
WHAT_PHP_NEEDS = ("apt-get", "install", "-s", "--reinstall", "--no-install-recommends", "php-fpm")
START_PHP = f"""set -e
echo '<?php if ($_SERVER["REQUEST_URI"] == "{SLOW_PATH}") sleep(3); echo "served";' >/srv/page.php
printf '%s\\n' [global] error_log=syslog [site] user=www-data listen=/run/site.sock \\
    listen.owner=www-data listen.backlog=20 pm=static pm.max_children=30 >/etc/site-fpm.conf
printf '%s\\n' [Service] "ExecStart=$(echo /usr/sbin/php-fpm*) -F -y /etc/site-fpm.conf" \\
    >/etc/systemd/system/php.service
systemctl start php"""
TO_PHP = f"""
    server {{
        listen 80; server_name {ADDRESS};
        location / {{
            include fastcgi_params; fastcgi_param SCRIPT_FILENAME /srv/page.php;
            fastcgi_pass unix:/run/site.sock;
        }}
    }}"""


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


@pytest.mark.lab
@pytest.mark.long
@pytest.mark.extra
def test_full_queue_of_php_fpm_moves_nothing_and_its_end_moves_the_site():
    need_programs("/usr/sbin/nginx", "/usr/bin/apt-get")
    if why := systemd_node.why_not():
        pytest.skip(why)
    installing = subprocess.check_output(WHAT_PHP_NEEDS, text=True)
    needed = re.findall(r"^Inst (\S+)", installing, re.MULTILINE)
    nginx = SERVERS["nginx"]
    server = replace(nginx, is_warm=True, packages=(*nginx.packages, *needed))
    named = {x.name: x for x in troubles_of(server) if x.place is Place.ACTIVE}
    with open_site(server) as site, closing(Client(site.entering, f"http://{ADDRESS}/")) as client:
        for name in NAMES:
            site.run(name, START_PHP)
        rounds = Rounds(site, client, server)
        rounds.wait_until_green()
        assert rounds.play(replace(named["full queue"], setting=TO_PHP)).violations == []
        before = site.find_holders()
        stopped = replace(
            named["backend stopped"], setting=TO_PHP, limit_s=GENEROUS_S,
            cause="systemctl stop php", cure="systemctl start php",
        )  # fmt: skip
        assert rounds.play(stopped).violations == []
        assert site.find_holders() != before
