"""`service add web` chooses the port and name that reach the application."""

import re

import pytest
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_add import NODES, WEB, Cluster

from paceline.commands.service.builtin.web.sites import read_sites
from paceline.model.service.observation import Answer, Outcome
from paceline.ports.host_calls import Listener

PAGE = Answer(outcome=Outcome.SERVED)
REDIRECTED = Answer(outcome=Outcome.SERVED, destination="https://a.test:8443")
CLOSED = Answer(outcome=Outcome.ERROR, text="the connection was closed without an answer")
LOGIN = Answer(outcome=Outcome.SHALLOW, text="HTTP status 401")
NO_BACKEND = Answer(outcome=Outcome.ERROR, text="HTTP status 503")
BESIDE_DEFAULT = """server { listen 80 default_server; server_name _; }
server { listen 443 ssl; server_name shop.test; location / { proxy_pass http://app; } }"""
FRONTEND = "defaults\n mode http\nlisten db\n bind :3306\n mode tcp\nfrontend web\n bind :80\n"
BY_NAME = f"{FRONTEND} use_backend app if {{ hdr(host) -i shop.test }}"


@pytest.mark.parametrize(
    ("server", "text", "answers", "chosen", "warns"),
    [
        (
            "nginx",
            BESIDE_DEFAULT,
            {"http:80": PAGE, "https:443 shop.test": PAGE},
            "https:443 shop.test",
            False,
        ),
        (
            "nginx",
            BESIDE_DEFAULT,
            {"http:80": PAGE, "https:443 shop.test": LOGIN},
            "https:443 shop.test",
            True,
        ),
        ("nginx", "server { listen 80 proxy_protocol; }", {}, "tcp:80", True),
        (
            "haproxy",
            BY_NAME,
            {"http:80": NO_BACKEND, "http:80 shop.test": PAGE},
            "http:80 shop.test",
            False,
        ),
        ("haproxy", FRONTEND, {"http:80": NO_BACKEND}, "tcp:80", True),
        ("haproxy", f"{FRONTEND} default_backend app", {"http:80": NO_BACKEND}, "http:80", False),
        (
            "nginx",
            "listen 80;",
            {"http:80": REDIRECTED, "https:8443 a.test": PAGE},
            "https:8443 a.test",
            False,
        ),
    ],
    ids=[
        "default-site",
        "login",
        "proxy-protocol",
        "by-name",
        "unknown-name",
        "no-app",
        "redirect",
    ],
)
def test_check_asks_the_application_or_says_that_it_cannot(
    tmp_path, server, text, answers, chosen, warns
):
    cluster = Cluster(tmp_path)
    for system in map(cluster.system, NODES):
        system.programs.add(server)
        system.write(f"/etc/{server}/{server}.{'conf' if server == 'nginx' else 'cfg'}", text)
        system.units = {server: RUNNING}
        system.listeners = (Listener(address="*", port=80, program=server),)
        system.answer_site = lambda url, name: answers.get(in_short(url, name), CLOSED)
    said = cluster.run(f"{WEB} --server {server} --dry-run")
    found = re.search(r"paceline-check=(\S+)(?: paceline-check-host=(\S+))?", said)
    assert (in_short(*found.groups("")), "does not prove" in said) == (chosen, warns)


def in_short(url, name):
    return f"{re.sub('//.*:', '', url).rstrip('/')} {name}".strip()


def test_frontend_has_the_mode_of_its_own_defaults():
    text = "defaults web\n mode http\ndefaults\nfrontend a\n bind :1\nfrontend b from web\n bind :2"
    assert [(x.ports, x.is_tcp) for x in read_sites("haproxy", text)] == [
        ((1,), True),
        ((2,), False),
    ]


def test_apaches_own_name_is_no_site():
    text = "<VirtualHost [fd00::1]:443 *:80>\nServerName a.test\n</VirtualHost>\nServerName node1"
    assert [(x.names, x.ports) for x in read_sites("apache", text)] == [(("a.test",), (443, 80))]
