"""`paceline service` on nodes with a real systemd, the real servers and the unchanged agents."""

import json
import time
from collections.abc import Iterator

import pytest
from real_things import need_programs
from two_systemd_nodes import ADDRESS, INSTALL, run, two_nodes, wait_for

from paceline.lab.systemd_node import SystemdNode
from paceline.lab.webserver import httpd_conf

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

Nodes = tuple[SystemdNode, SystemdNode]
PREPARE = f"""set -e
mkdir -p /var/www/html /etc/httpd/conf /run/httpd /var/log/httpd /var/log/nginx /var/lib/nginx
echo "<html>served by $(hostname)</html>" >/var/www/html/index.html
ln -sfn /usr/lib/apache2/modules /etc/httpd/modules
cat >/etc/httpd/conf/httpd.conf <<'END'
{httpd_conf(user="www-data", group="www-data")}
END
cat >/etc/systemd/system/pages.service <<END
[Service]
ExecStart=/usr/bin/python3 -m http.server -d /var/www/html 80
[Install]
WantedBy=multi-user.target
END
{INSTALL}
echo hacluster:secret | chpasswd
systemctl start paceline-api
"""
HAPROXY = """cat >/etc/haproxy/haproxy.cfg <<END
frontend web
    mode http
    timeout client 10s
    bind :80
    http-request return status 200 content-type text/plain string "served by $(hostname)"
END"""
FETCH = f"curl -s --noproxy '*' -m 5 http://{ADDRESS}/"
SHOW = "paceline service show shop"


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Nodes]:
    need_programs("/usr/sbin/apache2", "/usr/sbin/nginx")
    with two_nodes(tmp_path_factory) as (one, two):
        for node in (one, two):
            run(node, PREPARE)
        run(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
        run(one, "paceline cluster setup web worker1 worker2 totem token=5000 --start --wait")
        run(one, "paceline property set stonith-enabled=false")
        yield one, two


def add(nodes: Nodes, words: str) -> Nodes:
    """Add the service `shop`; return the node that runs it and the other one."""
    print(run(nodes[0], f"paceline service add {words} shop --address {ADDRESS}/24 --take-over"))
    (name,) = json.loads(run(nodes[0], f"{SHOW} --json"))["nodes"]
    holder, other = nodes if name == nodes[0].name else nodes[::-1]
    wait_for(holder, SHOW, f"answers from {other.name}")
    assert f"served by {name}" in run(other, FETCH)
    return holder, other


def fail_over_and_remove(holder: SystemdNode, other: SystemdNode) -> None:
    run(holder, f"paceline node standby {holder.name} --wait")
    wait_for(holder, FETCH, f"served by {other.name}")
    wait_for(holder, SHOW, f"answers from {holder.name}")
    assert "Failed" not in run(holder, "crm_mon -1")
    run(holder, f"paceline service remove shop; paceline node unstandby {holder.name}")
    assert other.run(FETCH.replace(ADDRESS, "localhost")).returncode == 7


def test_nginx_is_taken_over_and_its_check_sees_what_the_monitor_cannot(nodes: Nodes) -> None:
    for node in nodes:
        run(node, "systemctl enable --now nginx")
    taken = nodes[0].run(f"paceline service add web shop --address {ADDRESS}")
    assert "nginx is running or enabled outside the cluster on worker1, worker2" in taken.stderr
    holder, other = add(nodes, "web")
    assert other.run("systemctl is-enabled nginx").stdout == "disabled\n"

    run(holder, "paceline service check failover shop off")
    rule = f"add rule inet f in ip daddr {ADDRESS} tcp dport 80 drop"
    chain = "add chain inet f in { type filter hook input priority 0; }"
    run(holder, f"nft 'add table inet f; {chain}; {rule}'")
    wait_for(holder, SHOW, f"fails from {other.name} (the connection timed out)")
    assert f"running on {holder.name}" in run(holder, SHOW)
    assert "shop is DOWN" in holder.run("paceline overview").stdout
    assert "end-to-end check fails" in " ".join(run(holder, "paceline status").split())
    assert 'paceline_check_up{resource="shop"} 0' in run(holder, "paceline monitoring metrics")
    run(holder, "nft delete table inet f")
    wait_for(holder, "paceline history | xargs", "shop stopped answering on")

    run(other, "systemctl stop paceline-api")
    wait_for(holder, SHOW, f"answers from {holder.name}, which runs it")
    run(other, "systemctl start paceline-api")
    wait_for(holder, SHOW, f"answers from {other.name}")
    fail_over_and_remove(holder, other)


def test_apache_gets_its_status_page_and_fails_over(nodes: Nodes) -> None:
    holder, other = add(nodes, "web --server apache")
    assert "Apache Server Status" not in run(other, f"{FETCH}server-status")
    fail_over_and_remove(holder, other)


def test_site_moves_to_the_node_that_can_serve_it(nodes: Nodes) -> None:
    holder, other = add(nodes, "web --server apache")
    chain = "add chain inet f in { type filter hook input priority 0; }"
    block = (
        f"nft 'add table inet f; {chain}; add rule inet f in ip daddr {ADDRESS} tcp dport 80 drop'"
    )
    troubles = {
        "blocked port": (block, "nft delete table inet f"),
        "hung server": ("pkill -STOP apache2", "true"),
    }
    for name, (cause, cure) in troubles.items():
        began = time.monotonic()
        run(holder, cause)
        wait_for(holder, FETCH.replace("-m 5", "-m 1"), f"served by {other.name}")
        print(f"{name}: served again after {time.monotonic() - began:.1f} s")
        run(holder, cure)
        wait_for(holder, "paceline overview", f"shop avoids {holder.name}")
        wait_for(holder, "crm_mon -1 -A", "failed-earlier")
        holder, other = other, holder
    run(holder, "paceline service remove shop")
    wait_for(holder, "crm_mon -1 -A | grep -c paceline-avoid", "0")


@pytest.mark.extra
def test_haproxy_fails_over(nodes: Nodes) -> None:
    need_programs("/usr/sbin/haproxy")
    for node in nodes:
        run(node, HAPROXY)
    fail_over_and_remove(*add(nodes, "web --server haproxy"))


SOCKET = """set -e; cd /etc/systemd/system
printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nAlias=other.service\\n' >app.service
printf '[Socket]\\nListenStream=7000\\n[Install]\\nWantedBy=sockets.target\\n' >app.socket
systemctl daemon-reload; systemctl enable --now app.socket app.service"""


def test_socket_moves_with_its_unit_and_an_alias_is_refused(nodes: Nodes) -> None:
    for node in nodes:
        run(node, SOCKET)
    alias = nodes[0].run("paceline service add unit --unit other --take-over")
    assert "Use: --unit app.service" in alias.stderr
    run(nodes[0], "paceline service add unit --unit app --take-over")
    for holder, other in (nodes, nodes[::-1]):
        if f"running on {holder.name}" not in run(holder, "paceline service show app"):
            run(holder, f"paceline service move app {holder.name}")
        assert f"running on {holder.name}" in run(holder, "paceline service restart app")
        assert other.run("echo >/dev/tcp/127.0.0.1/7000").returncode != 0
        assert other.run("systemctl is-active app.socket app").stdout.split() == ["inactive"] * 2
    run(nodes[0], "paceline service remove app")


def test_take_over_that_fails_puts_the_unit_back(nodes: Nodes) -> None:
    fussy = f"[Service]\\nExecStartPre=/bin/sh -c '! ip address | grep {ADDRESS}'\\n"
    drop_in = "/etc/systemd/system/pages.service.d"
    for node in nodes:
        run(
            node, f'mkdir -p {drop_in}; printf "{fussy}" >{drop_in}/a.conf; systemctl daemon-reload'
        )
    run(nodes[1], "systemctl enable --now pages")
    done = nodes[0].run(f"paceline service add unit --unit pages --address {ADDRESS} --take-over")
    assert "pages runs as before" in " ".join(done.stderr.split()), done.stdout + done.stderr
    wait_for(nodes[1], FETCH.replace(ADDRESS, "localhost"), "served by worker2")
    assert "No services" in run(nodes[0], "paceline service list")
    for node in nodes:
        run(node, f"systemctl disable --now pages; rm -r {drop_in}; systemctl daemon-reload")
        node.run("systemctl reset-failed")


def test_unit_fails_over(nodes: Nodes) -> None:
    run(nodes[1], "systemctl enable --now pages")
    fail_over_and_remove(*add(nodes, "unit --unit pages --port 80"))
