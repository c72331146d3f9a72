"""Scripts for release 0.5.0, started on a pseudo-terminal of a node with a real systemd."""

import json
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from real_things import need_programs
from two_systemd_nodes import ADDRESS, INSTALL, run, two_nodes

from paceline.commands.service.plugins import FOLDER
from paceline.lab.systemd_node import SystemdNode

pytestmark = [pytest.mark.lab, pytest.mark.large, pytest.mark.long]

RECIPES = Path(__file__).with_name("recipes_of_others")
PREPARE = f"""set -e
mkdir -p /var/www/html /var/log/nginx /var/lib/nginx {FOLDER}
echo first >/var/www/html/index.html
rm -f /etc/nginx/sites-enabled/*
cat >/etc/nginx/sites-enabled/site <<END
server {{ listen 9000; root /var/www/html; }}
server {{ listen 8081; location / {{ stub_status; }} }}
END
systemctl enable nginx
systemctl restart nginx
cp -r {RECIPES}/. {FOLDER}
chmod -R go=rX /usr/local/lib/paceline
chmod g-w /usr/local /usr/local/lib
{INSTALL}
echo hacluster:secret | chpasswd
systemctl start paceline-api
"""


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SystemdNode]:
    need_programs("/usr/sbin/nginx", "/usr/bin/script")
    with two_nodes(tmp_path_factory) as (one, two):
        for each in (one, two):
            run(each, PREPARE)
        run(one, "paceline host auth worker1 worker2 -u hacluster -p secret")
        run(one, "paceline cluster setup web worker1 worker2 totem token=5000 --start --wait")
        run(one, "paceline property set stonith-enabled=false")
        yield one


def on_terminal(line: str) -> str:
    """Nobody types there, so a question ends the command with an error."""
    return f"script -qec {shlex.quote(line)} /dev/null </dev/null"


def options(node: SystemdNode, name: str) -> dict[str, str]:
    return json.loads(run(node, f"paceline service show {name} --json"))["options"]


def test_web_script_is_asked_nothing_and_gets_the_port_of_the_site(node: SystemdNode) -> None:
    assert "Virtual IP address" in node.run(on_terminal("paceline service add web")).stdout
    run(node, on_terminal(f"paceline service add web --address {ADDRESS}/24 --take-over"))
    assert options(node, "web")["port"] == "9000"
    run(node, "echo second >/var/www/html/index.html")
    for words in ("sync web --yes", "move web worker2", "update web --sync-files no"):
        run(node, on_terminal(f"paceline service {words}"))
    assert "second" in run(node, f"curl -s --noproxy '*' -m 5 http://{ADDRESS}:9000/")
    run(node, on_terminal("paceline service remove web --yes"))


def test_package_keeps_its_kind_and_its_options(node: SystemdNode) -> None:
    for words in (
        f"add address vip --address {ADDRESS}/24 --label one --check-command never",
        "update --on-standby vip --label two",
        "verify vip",
        "move vip",
    ):
        run(node, on_terminal(f"paceline service {words}"))
    assert (options(node, "vip")["label"], options(node, "vip")["on-standby"]) == ("two", "yes")
    run(node, on_terminal("paceline service remove vip --yes"))
