"""A warm nginx under systemd, judged by a client behind a router."""

import subprocess
import threading
import time
from contextlib import contextmanager
from dataclasses import replace

import pytest
from real_things import need_programs
from tests.harness.waiting import wait_until

from paceline.lab.troubles.catalog import ADDRESS, SERVERS
from paceline.lab.troubles.site import NAMES, open_site

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

ONE, TWO = NAMES
MORE = ("10.20.0.77", "fd00:20::77")
DROP_IN = "/etc/systemd/system/nginx.service.d"
RECEIVER = """cat >/root/receiver.py <<END
from http.server import BaseHTTPRequestHandler, HTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/root/alerts", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()
HTTPServer(("127.0.0.1", 8099), Handler).serve_forever()
END
touch /root/alerts; systemd-run python3 /root/receiver.py"""


@pytest.fixture(scope="module")
def site():
    need_programs("/usr/sbin/nginx")
    with open_site(replace(SERVERS["nginx"], is_warm=True)) as made:
        yield made


def on_router(site, line):
    words = (*site.entering, "sh", "-c", line)
    return subprocess.run(words, capture_output=True, text=True, check=False).stdout


def served_by(site):
    return on_router(site, f"curl -s --noproxy '*' -m 4 http://{ADDRESS}/").strip()[-len(ONE) :]


@contextmanager
def always_served_by(site, node):
    seen, is_over = set(), threading.Event()

    def ask():
        while not is_over.wait(0.3):
            seen.add(served_by(site))

    client = threading.Thread(target=ask)
    client.start()
    try:
        yield
    finally:
        is_over.set()
        client.join()
    assert seen == {node}


def test_server_that_is_stopped_in_maintenance_stays_so_and_sends_no_alert(site):
    def alerts():
        return "".join(site.run(each, "cat /root/alerts") for each in NAMES)

    for node in NAMES:
        site.run(node, RECEIVER)
    site.run(ONE, "pcs alert webhook http://127.0.0.1:8099/")
    (holder,) = site.find_holders()
    print(site.run(ONE, "paceline service maintenance web"))
    for node in NAMES:
        site.run(node, "systemctl stop nginx")
    wait_until(lambda: "does not serve" in site.run(ONE, "paceline overview; true"), "the check")
    site.run(ONE, "paceline service verify web; sleep 15")
    print(overview := site.run(ONE, "paceline overview; paceline service list"))
    assert "DOWN" not in overview and "restart" not in overview and not served_by(site)
    print(site.run(ONE, "paceline service unmaintenance web"))
    with always_served_by(site, holder):
        time.sleep(12)
    print(past := site.run(ONE, "paceline history; paceline service availability web"))
    assert alerts() == ""
    assert "put web in maintenance" in past and "100 %" in past
    site.run(holder, "systemctl stop nginx")
    wait_until(alerts, "an alert outside the maintenance")
    site.run(ONE, "pcs resource refresh --wait")


LATE_STARTS = {
    "slow start": "ExecStartPre=/bin/sh -c '{wait}'",
    "late answer": "Type=simple\nPIDFile=\nExecStart=\n"
    "ExecStart=/bin/sh -c '{wait}; exec nginx -g \"daemon off;\"'",
}


@pytest.mark.parametrize(("kind", "score"), [("slow start", "1000"), ("late answer", "INFINITY")])
def test_failback_waits_until_the_server_answers(site, kind, score):
    lines = LATE_STARTS[kind].format(wait="until test -e /run/go; do sleep 0.5; done")
    site.run(ONE, f"pcs node standby {ONE} --wait; rm -f /run/go; mkdir -p {DROP_IN}")
    site.run(
        ONE, f"cat >{DROP_IN}/late.conf <<'END'\n[Service]\n{lines}\nEND\nsystemctl daemon-reload"
    )
    site.run(ONE, f"pcs constraint location add home web {ONE} {score}")
    wait_until(lambda: served_by(site) == TWO, "the other node")
    with always_served_by(site, TWO):
        print(site.run(ONE, f"pcs node unstandby {ONE}; sleep 15; paceline why web"))
    site.run(ONE, "touch /run/go")
    wait_until(lambda: served_by(site) == ONE, "the failback")
    print(site.run(ONE, "pcs constraint delete home; paceline history"))


def test_router_learns_all_addresses_that_moved_while_the_port_did_not_forward(site):
    for number, node in enumerate(NAMES, 31):
        site.run(node, f"ip address add fd00:20::{number}/64 dev public0 nodad")
    on_router(site, "ip address add fd00:20::1/64 dev switch nodad")
    site.run(ONE, f"paceline service update web --more-addresses {','.join(MORE)}")
    (old,) = site.find_holders()
    (new,) = set(NAMES) - {old}
    macs = {x: site.run(x, "ip -br link show public0").split()[2] for x in NAMES}

    def known():
        return {on_router(site, f"ip neighbor show {x}").split()[4] for x in (ADDRESS, *MORE)}

    for version in ("ipv4", "ipv6"):  # As a hardware router, it does not ask again for 20 minutes.
        on_router(site, f"sysctl net.{version}.neigh.switch.delay_first_probe_time=1200")
    for each in (ADDRESS, *MORE):
        on_router(site, f"ping -c1 -W5 {each}")
    site.run(new, "ip link set $PORT nomaster")
    site.run(old, f"pcs node standby {old} --wait; sleep 6")
    assert site.find_holders() == {new} and known() == {macs[old]}
    site.run(new, "ip link set $PORT master switch")
    began_s = time.monotonic()
    wait_until(lambda: known() == {macs[new]}, "the announcements")
    print(f"The router knew all addresses after {time.monotonic() - began_s:.1f} s.")
    assert served_by(site) == new
