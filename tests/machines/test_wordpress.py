"""`docs/guide/wordpress.md` with Debian's packages, through a renewal and a power cut.

`INSTALL` does what the packages' scripts would. The client runs Pebble, an ACME server for tests,
in place of Let's Encrypt.
"""

import json
import re

import pytest
from mariadb_on_drbd import INSTALL_MARIADB, PACKAGES, SLOW_DOWN, active_node, follow
from on_machines import boots, cluster_of_machines, done, wait_for
from tests.guide_pages import section

from paceline.lab.lab import Lab, Member

pytestmark = [pytest.mark.machines, pytest.mark.long, pytest.mark.timeout(3600)]

SITE = "https://blog.example.com"
INSTALL = f"""{INSTALL_MARIADB}
chown -R www-data: /var/lib/wordpress/wp-content
echo It works >/var/www/html/index.html
version=$(ls /usr/lib/php | grep '^[0-9]\\.')
ln -sf php$version /usr/bin/php
echo "<?php define('WP_HTTP_BLOCK_EXTERNAL', true);" >/etc/php/offline.php
for sapi in apache2 cli; do
    mkdir -p /etc/php/$version/$sapi
    cat /usr/lib/php/$version/php.ini-production /usr/share/php$version-mysql/mysql/mysqlnd.ini \\
        /usr/share/php$version-mysql/mysql/mysqli.ini /usr/share/php$version-opcache/*/*.ini \\
        /usr/share/php$version-common/common/ctype.ini >/etc/php/$version/$sapi/php.ini
    echo auto_prepend_file=/etc/php/offline.php >>/etc/php/$version/$sapi/php.ini
done
a2enmod -q mpm_prefork authz_host alias dir env mime setenvif filter php$version
a2ensite -q 000-default
cat >>/etc/letsencrypt/cli.ini <<END

server = https://client:14000/dir
no-verify-ssl = true
agree-tos = true
register-unsafely-without-email = true
END
"""
PEBBLE = f"""cd /root
echo 192.168.222.30 blog.example.com >>/etc/hosts
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=client -keyout acme.key -out acme.pem
echo '{{"pebble": {{"listenAddress": ":14000", "managementListenAddress": "127.0.0.1:15000",
    "certificate": "acme.pem", "privateKey": "acme.key", "httpPort": 80}}}}' >pebble.json
PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 \\
    setsid -f {PACKAGES}/usr/bin/pebble -config pebble.json </dev/null >pebble.log 2>&1
curl -fsk --retry 20 --retry-connrefused -o ca.pem https://127.0.0.1:15000/roots/0
"""
CURL = "curl -fsS -m 200 --cacert /root/ca.pem -b /root/cookies -c /root/cookies"
SERIAL = "openssl x509 -noout -serial"
SERVED = f"openssl s_client -connect blog.example.com:443 </dev/null 2>/dev/null | {SERIAL}"
UPLOAD = "A file that was uploaded just before the power cut."


def add_services(lab: Lab) -> None:
    one = lab.nodes[0]
    follow(lab.nodes, section("wordpress", "Replicate two disks"), one)
    follow(lab.nodes, section("wordpress", "Add the database"), one)
    done(one, SLOW_DOWN.replace("{service}", "db"))
    follow(lab.nodes, section("wordpress", "Create WordPress's database"), active_node(lab, "db"))
    follow(lab.nodes, section("wordpress", "Add the web server"), one)
    done(one, SLOW_DOWN.replace("{service}", "web"))


def install_wordpress(client: Member) -> None:
    """Fill in the installer's form, and log in."""
    account = "user_name=admin&admin_password=secret&admin_password2=secret&pw_weak=1"
    form = f"weblog_title=Blog&{account}&admin_email=admin@example.com"
    assert "Success" in done(client, f"{CURL} -d '{form}' '{SITE}/wp-admin/install.php?step=2'")
    done(client, f"{CURL} -d 'log=admin&pwd=secret' {SITE}/wp-login.php")


def publish(client: Member) -> tuple[str, str]:
    """Return the URLs of a new post and of its upload."""
    nonce = done(client, f"{CURL} '{SITE}/wp-admin/admin-ajax.php?action=rest-nonce'")
    post = f"{CURL} -H 'X-WP-Nonce: {nonce}' {SITE}/index.php?rest_route=/wp/v2"
    client.write_text("/root/note.txt", UPLOAD)
    upload = json.loads(done(client, f"{post}/media -F file=@/root/note.txt"))["source_url"]
    fields = f"-d status=publish -d title=News -d 'content=See {upload}'"
    return json.loads(done(client, f"{post}/posts {fields}"))["link"], upload


def renew(client: Member, active: Member) -> str:
    """Return the serial number of the new certificate, which the hook has put into service."""
    old = done(client, SERVED)
    said = done(active, "certbot renew --force-renewal --no-random-sleep-on-renew 2>&1")
    assert "of the files of 'web' is current" in said, said
    new = done(active, f"{SERIAL} -in /etc/letsencrypt/live/blog.example.com/cert.pem")
    assert new != old
    wait_for(client, SERVED, new)
    return new


def test_post_upload_and_renewed_certificate_survive_a_power_cut() -> None:
    if not PACKAGES.is_dir():
        pytest.skip("needs: sh tools/install-packages.sh --more-machines")
    with cluster_of_machines() as lab:
        lab.shell_everywhere(INSTALL)
        done(lab.client, PEBBLE)
        add_services(lab)
        active = active_node(lab, "web")
        follow(lab.nodes, section("wordpress", "Get a certificate and set up the site"), active)
        install_wordpress(lab.client)
        cut_power_after_changes(lab)


def cut_power_after_changes(lab: Lab) -> None:
    client, active = lab.client, active_node(lab, "web")
    (other,) = (each for each in lab.nodes if each.name != active.name)
    if active_node(lab, "db").name != active.name:  # One power cut is to take both.
        done(active, f"paceline service move db {active.name}")
    wait_for(client, f"{CURL} {SITE}/wp-login.php", "loginform")
    post, upload = publish(client)
    serial = renew(client, active)
    follow(lab.nodes, section("wordpress", "Keep it ready"), active)
    overview = " ".join(active.shell("paceline overview").out.split())
    print(overview)
    assert "web can fail over" in active.shell("paceline service list").out
    assert not re.search("differs? between|has written|the timer", overview)
    assert "Finished" not in done(other, "journalctl -u wp-cron")
    assert active_node(lab, "web").name == active.name
    before = boots(lab, other.name)

    lab.crash(active.name)
    wait_for(client, f"{CURL} -m 30 '{post}'", f"See .*{re.escape(upload)}")
    assert done(client, f"{CURL} {upload}") == UPLOAD
    assert done(client, SERVED) == serial
    assert "192.168.222.30/24" in done(other, "ip -br address")
    wait_for(other, "journalctl -u wp-cron", "Finished")
    assert boots(lab, other.name) == before
