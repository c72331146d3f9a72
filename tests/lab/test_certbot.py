"""The guide's renewal with PyPI's current certbot, its timer on both nodes, and a warm Apache.

The CA is Debian's pebble on worker1. The nodes have no route to any other.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from real_things import need_programs
from two_systemd_nodes import ADDRESS, INSTALL, run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.long, pytest.mark.extra, pytest.mark.in_order]

Nodes = tuple[SystemdNode, SystemdNode]
PACKAGES = "/usr/local/lib/paceline-wordpress"
GUIDE = Path(__file__).parents[2] / "docs/guide/site-files.md"
LIVE, RENEWAL = "/etc/letsencrypt/live/example.com", "/etc/letsencrypt/renewal/example.com.conf"
SYNC, OVERVIEW = "paceline service sync web", "paceline overview | xargs -d '\\n' | tr -s ' '"
PREPARE = f"""set -e
(cd {PACKAGES}; tar -c etc/apache2 usr/*/apache* usr/sbin/a2* lib/*/*/apache2.* lib/*/*/certbot.*) |
    tar -xC / --keep-directory-symlink --no-overwrite-dir
mkdir -p /var/www/html /var/log/apache2 /var/lib/apache2 /etc/letsencrypt
echo one >/var/www/html/index.html
a2enmod -q mpm_event authz_host alias dir env mime ssl
a2ensite -q 000-default
echo {ADDRESS} example.com >>/etc/hosts
cat >/etc/letsencrypt/cli.ini <<END
server = https://worker1:14000/dir
no-verify-ssl = true
agree-tos = true
register-unsafely-without-email = true
END
cd /etc/systemd/system; mkdir certbot.timer.d certbot.service.d
printf '[Timer]\\nOnCalendar=\\nOnActiveSec=0\\nRandomizedDelaySec=0\\nAccuracySec=1ms\\n' \\
    >certbot.timer.d/now.conf
printf '[Service]\\nPrivateTmp=no\\nExecStopPost=touch /run/certbot-ran\\n' \\
    >certbot.service.d/test.conf
{INSTALL}
echo hacluster:secret | chpasswd
systemctl daemon-reload
systemctl start paceline-api
"""
SELF_SIGNED = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=worker1"
PEBBLE = f"""set -e
{SELF_SIGNED} -keyout ca.key -out ca.pem
echo '{{"pebble": {{"listenAddress": ":14000", "certificate": "ca.pem", "privateKey": "ca.key",
    "httpPort": 80}}}}' >pebble.json
systemd-run --same-dir -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 \\
    {PACKAGES}/usr/bin/pebble -config pebble.json
curl -fsk --retry 20 --retry-connrefused https://worker1:14000/dir
certbot certonly -n --webroot -w /var/www/html -d example.com
cat >/etc/apache2/sites-enabled/secure.conf <<END
<VirtualHost *:443>
    SSLEngine on
    SSLCertificateFile {LIVE}/fullchain.pem
    SSLCertificateKeyFile {LIVE}/privkey.pem
</VirtualHost>
END
"""
SERIAL = "openssl x509 -noout -serial"
SERVED = f"openssl s_client -connect localhost:443 </dev/null 2>/dev/null | {SERIAL}"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    """Yield the active node and the standby, after the guide's commands."""
    need_programs(f"{PACKAGES}/usr/bin/pebble", f"{PACKAGES}/usr/sbin/apache2ctl")
    certbot = tmp_path_factory.mktemp("certbot")
    subprocess.run([sys.executable, "-m", "venv", certbot], check=True)
    subprocess.run([certbot / "bin/pip", "install", "--quiet", "certbot>=5"], check=True)
    with two_nodes(tmp_path_factory) as (one, two):
        for node in (one, two):
            run(node, f"ln -sf {certbot}/bin/certbot /usr/bin; {PREPARE}")
        run(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
        run(one, "paceline cluster setup web worker1 worker2 totem token=20000 --start --wait")
        run(one, "paceline property set stonith-enabled=false")
        run(one, f"paceline service add web --server apache --address {ADDRESS}/24 --warm")
        assert ADDRESS in run(one, "ip address")
        run(one, PEBBLE)
        (commands,) = re.findall("certbot reconfigure[^`]*", GUIDE.read_text())
        print(run(one, f"set -e; certbot --version; {commands.replace(' --', ' -n --', 1)}"))
        yield one, two


def fire_timer(node: SystemdNode) -> None:
    run(node, "rm -f /run/certbot-ran; systemctl restart certbot.timer")
    wait_for(node, "ls /run", "certbot-ran")


def renew(node: SystemdNode) -> str:
    """Make the certificate due, and return the new one's serial number."""
    old = run(node, f"{SERIAL} -in {LIVE}/cert.pem")
    run(node, f"sed -i -e '1i renew_before_expiry = 10 years' -e /renew_before_expiry/d {RENEWAL}")
    fire_timer(node)
    new = run(node, f"{SERIAL} -in {LIVE}/cert.pem")
    assert new != old, run(node, "journalctl -u certbot")
    return new


def test_renewal_is_served_by_both_after_both_timers_have_run(nodes: Nodes) -> None:
    for node in nodes:
        fire_timer(node)
        run(node, "sleep 1")  # Certbot notes a time in whole seconds.
    assert len({run(node, f"grep ari_retry_after {RENEWAL}") for node in nodes}) == 2
    assert "is not as on" not in run(nodes[0], "paceline service verify web")
    serial = renew(nodes[0])
    for node in nodes:
        wait_for(node, SERVED, serial)


def test_failed_delivery_is_reported_until_it_is_made_up_for(nodes: Nodes) -> None:
    one, two = nodes
    for node in nodes:
        run(node, "hostname >/etc/letsencrypt/notes")
    serial = renew(one)
    wait_for(one, SERVED, serial)
    assert run(two, SERVED) != serial
    wait_for(one, OVERVIEW, "has not reached worker2")
    print(run(one, "paceline overview || true"))
    run(two, "rm /etc/letsencrypt/notes")
    run(two, re.findall(f"{SYNC} /etc/letsencrypt --from worker.", run(one, OVERVIEW))[0])
    wait_for(two, SERVED, serial)
    assert "has not reached" not in run(one, f"paceline service verify web; {OVERVIEW}")


def test_standby_that_did_not_answer_fetches_the_renewal(nodes: Nodes) -> None:
    one, two = nodes
    for node in nodes:
        run(node, f"sed -i '1a # rewritten on {node.name}' {RENEWAL}")
    run(two, "systemctl stop paceline-api")
    serial = renew(one)
    wait_for(one, SERVED, serial)
    run(two, "systemctl start paceline-api")
    wait_for(two, SERVED, serial)
    assert "rewritten on worker1" in run(two, f"cat {RENEWAL}")


def test_foreign_address_and_wrong_key_are_refused_before_any_reload(nodes: Nodes) -> None:
    one, two = nodes
    own, reloads = "/etc/apache2/conf-enabled/own.conf", "journalctl -u apache2 | grep -c Reloading"
    run(one, SYNC)
    before = [run(node, reloads) for node in nodes]
    for address in (ADDRESS, "192.168.77.31"):
        said = run(one, f"echo Listen {address}:8081 >{own}; ! {SYNC}")
        assert f"{address}, which worker2 does not have" in said
    run(two, f"! test -e {own} && cp -L {LIVE}/fullchain.pem saved.pem")
    said = run(two, f"{SELF_SIGNED} -keyout other.key -out {LIVE}/fullchain.pem; ! {SYNC}")
    assert "does not match the key" in said
    assert [run(node, reloads) for node in nodes] == before
    run(two, f"cat saved.pem >{LIVE}/fullchain.pem; echo Listen 192.168.77.32:8081 >{own}")
    run(one, f"paceline service files exclude web {own}; echo >>/etc/apache2/ports.conf; {SYNC}")


def test_release_is_left_out_until_the_advice_is_followed(nodes: Nodes) -> None:
    one, two = nodes
    deploy = (
        "mkdir -p /var/www/app/$N/public; cd /var/www/app; echo release $N >$N/page; "
        "ln -s ../page $N/public/index.html; ln -sfn $N current; chown -R daemon ."
    )
    for node in nodes:
        run(node, f"N=1; {deploy}")
    run(one, "sed -i s,www/html,www/app/current/public, /etc/apache2/sites-available/000*")
    said = run(one, f"N=2; {deploy}; ! {SYNC}")
    wait_for(two, "curl -s localhost", "release 1")
    wait_for(one, OVERVIEW, "which the sync leaves out")
    print(said, run(one, "paceline overview || true"))
    run(one, f"{re.findall('To sync it too: (.*)', said)[0]} && {SYNC} --yes")
    wait_for(two, "curl -s localhost", "release 2")
    run(one, "touch /var/www/app/new; paceline service update web --sync-files=no")
    assert "is not as on" not in run(one, "paceline service verify web")


def test_dry_run_of_a_new_timer_warns_only_of_the_timer_itself(nodes: Nodes) -> None:
    said = run(nodes[0], "paceline service update web --timer certbot --take-over --dry-run")
    assert re.findall(r"Warning: (\S+ \S+ \w+)", said) == ["certbot.timer has Persistent"]
