"""`service sync` on two nodes with systemd and Debian's nginx, warm and with HTTPS."""

from collections.abc import Iterator

import pytest
from real_things import need_programs
from two_systemd_nodes import ADDRESS, INSTALL, run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long, pytest.mark.in_order]

Nodes = tuple[SystemdNode, SystemdNode]
PAGE, SITE = "/var/www/html/index.html", "/etc/nginx/sites-available/secure"
LIVE = "/etc/letsencrypt/live/shop"
PREPARE = f"""set -e
mkdir -p /var/www/html /var/log/nginx /var/lib/nginx
echo one >{PAGE}
hostname >/var/www/html/node.html
{INSTALL}
echo hacluster:secret | chpasswd
systemctl start paceline-api
"""
RENEW = f"""set -e
mkdir -p {LIVE} /etc/letsencrypt/archive/shop; cd /etc/letsencrypt/archive/shop
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=issue$N \
    -keyout privkey$N.pem -out fullchain$N.pem
for each in privkey fullchain; do ln -sf ../../archive/shop/$each$N.pem {LIVE}/$each.pem; done
"""
ADD_SITE = f"""cat >{SITE} <<END
server {{
    listen 443 ssl; root /var/www/html;
    ssl_certificate {LIVE}/fullchain.pem; ssl_certificate_key {LIVE}/privkey.pem;
}}
END
ln -s {SITE} /etc/nginx/sites-enabled"""
SERVED = "openssl s_client -connect localhost:443 </dev/null"
SYNC, OVERVIEW = "paceline service sync web", "paceline overview | xargs -d '\\n' | tr -s ' '"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    need_programs("/usr/sbin/nginx")
    with two_nodes(tmp_path_factory) as (one, two):
        for node in (one, two):
            run(node, PREPARE)
        run(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
        run(one, "paceline cluster setup web worker1 worker2 totem token=5000 --start --wait")
        run(one, "paceline property set stonith-enabled=false")
        added = run(one, f"paceline service add web --server nginx --address {ADDRESS}/24 --warm")
        assert SYNC in added
        yield one, two


def refused(node: SystemdNode, line: str) -> str:
    done = node.run(line)
    print(done.stdout, done.stderr)
    assert done.returncode == 1
    return done.stdout + done.stderr


def test_difference_is_reported_until_it_is_declared(nodes: Nodes) -> None:
    one, _ = nodes
    wait_for(one, OVERVIEW, "/var/www/html/node.html differs between worker1 and worker2")
    print(run(one, "paceline overview || true"))
    run(one, "paceline service files exclude web /var/www/html/node.html")
    assert "is not as on" not in run(one, "paceline service verify web")


def test_new_site_and_renewed_certificate_are_served_by_both(nodes: Nodes) -> None:
    one, two = nodes
    run(one, f"N=1; {RENEW}\n{ADD_SITE}")
    assert f"add      {SITE}" in run(one, f"{SYNC} --dry-run")
    assert two.run(f"test -e {SITE}").returncode
    print(run(one, SYNC))
    run(one, f"N=2; {RENEW}\necho unfinished >{PAGE}")
    said = run(one, f"{SYNC} /etc/letsencrypt --yes")
    assert "PRIVATE KEY" not in said
    for node in nodes:
        wait_for(node, SERVED, "issue2")
    assert run(two, f"cat {PAGE} /var/www/html/node.html") == "one\nworker2\n"
    print(run(one, f"{SYNC}; paceline service files show web; paceline service show web"))


def test_files_that_fail_on_the_other_node_are_taken_back(nodes: Nodes) -> None:
    one, two = nodes
    bad = "/etc/nginx/conf.d/bad.conf"
    run(one, f"mkdir /var/log/own; echo 'error_log /var/log/own/log;' >{bad}")
    assert "with the new files on worker2, 'nginx -t" in refused(one, SYNC)
    run(one, f"echo 'server {{ listen 80; server_name {ADDRESS}; return 500; }}' >{bad}")
    assert "with the new files on worker2, the check of" in refused(one, SYNC)
    assert two.run(f"test -e {bad}").returncode
    wait_for(two, f"curl -s --noproxy '*' -H 'Host: {ADDRESS}' localhost", "unfinished")
    run(one, f"rm {bad}")


def test_conflict_is_refused_then_overwritten_and_restored(nodes: Nodes) -> None:
    one, two = nodes
    for node in nodes:
        run(node, f"hostname >{PAGE}")
    assert f"conflict {PAGE}" in refused(one, SYNC)
    run(one, f"{SYNC} {PAGE} --overwrite")
    assert run(two, f"cat {PAGE}") == "worker1\n"
    number = (
        run(two, "paceline service files backups web").split("worker2, backup ")[1].split(",")[0]
    )
    run(two, f"paceline service files restore web {number}; {SYNC}")
    assert run(one, f"cat {PAGE}") == "worker2\n"


def test_returning_node_catches_up_by_itself(nodes: Nodes) -> None:
    one, two = nodes
    run(two, "paceline cluster stop")
    assert "worker2 is offline" in refused(one, f"echo synced >{PAGE}; {SYNC}")
    run(one, f"echo later >{PAGE}")
    run(two, "paceline cluster start")
    wait_for(two, f"cat {PAGE}", "synced")
    wait_for(two, OVERVIEW, f"{SYNC} --from worker1")
