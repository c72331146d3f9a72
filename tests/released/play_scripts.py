"""Play the scripts in `scripts` on hosts in memory, with whichever release Python finds.

`VERSION.txt` has the scripts of a release. Each begins with `[NAME: HOSTS]`; see `make_cluster`.
`VERSION.json` has what that release made of them without a terminal. After you add a script, write
that file again with `.venv/bin/python tests/released/record_scripts.py`.

`play_scripts.py VERSION` prints the results. It runs in an earlier release's checkout, with that
release's hosts in memory, so it imports only what all those releases have.
"""

import contextlib
import json
import re
import shlex
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from unittest.mock import patch

from lxml import etree
from tests.commands.command_line import TerminalInMemory
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.init.test_init import Bare
from tests.commands.service import test_add, test_postgresql
from tests.commands.service.hosts_with_servers import RUNNING

from paceline.commands.dispatch.run import Session, run_words
from paceline.ports.host_calls import Listener, UnitState

FOLDER = Path(__file__).with_name("scripts")
NEWER = ("paceline-idle-interval",)
"""Settings that later releases add, and that change nothing for a script."""
ACCIDENTAL = {"dc-version", "paceline-synced", "last-lrm-refresh"}
"""Properties whose values differ from run to run."""


class Script(NamedTuple):
    name: str
    hosts: str
    lines: tuple[str, ...]


class Unattended(TerminalInMemory):
    def ask(self, prompt: str, *, is_secret: bool) -> str:
        raise AssertionError(f"a script was asked: {prompt}")


def read_scripts(version: str) -> list[Script]:
    _, *parts = re.split(r"^\[(.+): (.+)\]$", (FOLDER / f"{version}.txt").read_text(), flags=re.M)
    return [
        Script(name, hosts, tuple(text.strip().splitlines()))
        for name, hosts, text in zip(parts[::3], parts[1::3], parts[2::3], strict=True)
    ]


def make_cluster(hosts: str, folder: Path) -> ExampleCluster:
    """`hosts` is `bare`, `postgresql`, `servers`, `plugins` or `[stopped] SERVER PORT...`."""
    if hosts == "postgresql":
        return test_postgresql.Cluster(folder)
    if hosts == "bare":
        bare = Bare(folder)
        bare.give(watchdog="/dev/watchdog")
        bare.hosts["arbiter"].set_up_arbiter()
        return bare
    cluster = test_add.Cluster(folder)
    for node in test_add.NODES:
        system = cluster.system(node)
        system.programs.add("/usr/lib/ocf/resource.d/heartbeat/Dummy")
        system.units["unbound"] = RUNNING
        if hasattr(system, "folder"):  # 0.4.0 has no sync.
            system.folder = folder / node
            system.write("/etc/apache2/sites-enabled/site.conf", "DocumentRoot /srv/www\n")
            (system.folder / "root/srv/www").mkdir(parents=True)
            (system.folder / "root/srv/www/index.html").write_text("first")
        if hosts not in ("servers", "plugins"):
            _give_sites(
                system, *hosts.removeprefix("stopped ").split(), runs="stopped" not in hosts
            )
    return cluster


def _give_sites(system, server: str, *sites: str, runs: bool) -> None:
    """Port 8081 has a status page, and `PORT=backend` passes requests on."""
    ports = [int(each.partition("=")[0]) for each in sites]
    if server == "nginx":
        served = {"8081": "stub_status", "9000=backend": "proxy_pass http://192.0.2.9"}
        blocks = (
            f"server {{ listen {port}; location / {{ {served.get(site, 'root /srv/www')}; }} }}\n"
            for port, site in zip(ports, sites, strict=True)
        )
        system.programs.add("nginx")
        system.write("/etc/nginx/nginx.conf", "".join(blocks))
    else:
        system.write("/etc/apache2/ports.conf", "".join(f"Listen {port}\n" for port in ports))
    unit = "nginx" if server == "nginx" else "apache2"
    system.units = {unit: RUNNING if runs else UnitState(is_installed=True)}
    system.listeners = tuple(Listener(address="*", port=x, program=unit) for x in ports if runs)


@contextlib.contextmanager
def _with_plugins(folder: Path) -> Iterator[None]:
    installed = shutil.copytree(FOLDER / "recipes", folder / "recipes")
    with patch.object(sys, "path", [*sys.path, str(installed)]):
        yield


def play(script: Script, folder: Path, *, is_terminal: bool) -> list[dict[str, object]]:
    """Return each line's exit status, and what it added to the configuration and removed."""
    cluster, results = make_cluster(script.hosts, folder), []
    session = Session(
        program="paceline", user="root", cwd="/", environment={}, is_terminal=is_terminal
    )
    before = _facts(cluster)
    with _with_plugins(folder) if script.hosts == "plugins" else contextlib.nullcontext():
        for line in script.lines:
            command, _, path = line.partition(" > ")
            terminal, words = Unattended(), shlex.split(command)[1:]
            status = run_words(words, session=session, terminal=terminal, make_ports=cluster._ports)
            print(f"$ {line}\n{terminal.screen}", file=sys.stderr)
            if path:
                cluster.files.write(path, terminal.shown_out)
            after = _facts(cluster)
            changes = {"added": sorted(after - before), "removed": sorted(before - after)}
            results.append({"line": line, "status": status, **changes})
            before = after
    return results


def _facts(cluster: ExampleCluster) -> set[str]:
    """Return a line for each element of the configuration, apart from the containers."""
    root = etree.fromstring(cluster.replicas.pcs.read().document)
    facts = set()
    for each in root.iterfind("configuration//*[@id]"):
        values = dict(each.attrib)
        name = values.pop("id")
        if each.tag == "nvpair" and values["name"] not in (*ACCIDENTAL, *NEWER):
            facts.add(f"{each.getparent().get('id')}: {values['name']}={values['value']}")
        elif each.tag == "group":
            facts.add(f"group {name}: {' '.join(each.xpath('primitive/@id'))}")
        elif each.tag != "nvpair" and values:
            facts.add(f"{each.tag} {name}: {' '.join(map('='.join, sorted(values.items())))}")
    return facts


def main() -> None:
    results = {}
    for script in read_scripts(sys.argv[1]):
        with tempfile.TemporaryDirectory() as folder:
            results[script.name] = play(script, Path(folder), is_terminal=False)
    print(json.dumps(results, indent=1))


if __name__ == "__main__":
    main()
