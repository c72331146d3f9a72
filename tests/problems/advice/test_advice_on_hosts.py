"""Follow the advice about files, units and databases, which the simulator's machines lack.

The replicas and the commands are real, and the nodes' operating systems are in memory. The
database's agents there never report that they could take over, so `no-successor` is always left.
"""

import os
import shutil
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import ExampleCluster
from tests.commands.service import test_postgresql as database
from tests.commands.service import test_renewals as renewals
from tests.commands.service.test_add import NODES, STATUS_PAGE, WEB
from tests.commands.service.test_database_mode import configuration, push
from tests.commands.service.test_site_layouts import RELEASE, ROOT, SYNC, cluster_with
from tests.commands.service.test_unit_timeouts import ADD as UNIT
from tests.commands.service.test_unit_timeouts import set_unit
from tests.commands.service.test_verify import fail_start
from tests.commands.service.units_with_files import UnitHost
from tests.problems.advice.following import Case, Step, follow

from paceline.daemon.stored_attributes import with_stored
from paceline.model.operation import Operation
from paceline.model.postgresql.report import Fault
from paceline.model.service.readiness import READINESS_PREFIX
from paceline.model.status import ChangeOrigin
from paceline.ports.host_calls import HostChanged
from paceline.replica.requests import Configure

SITE = {"site": "DocumentRoot /srv/www\n", "layout": "srv/www/index"}
CACHE = "/srv/www/cache"
DATABASE = {"is_database": True}


class Shell:
    def __init__(self, cluster: ExampleCluster, patch: pytest.MonkeyPatch) -> None:
        self.cluster, self.patch = cluster, patch

    def __getattr__(self, name: str) -> object:
        return getattr(self.cluster, name)

    def type(self, line: str, on: str) -> tuple[int, str]:
        self.cluster.log_in(on)
        self.cluster.replicas.local = on
        return self.cluster.attempt(line)

    def wait(self, seconds: float) -> None:
        """Let the nodes examine themselves, as their API services do regularly."""
        if seconds:
            self.cluster.attempt("paceline service verify")


def writes(node: str, path: str) -> Step:
    return lambda x: (x.system(node).folder / f"root{path}").write_text("changed")


def uploads(shell: Shell) -> None:
    if os.geteuid() != 0:
        pytest.skip("only root can give a file away")
    (folder := shell.system("node1").folder / "root/srv/www/uploads").mkdir()
    (folder / "a.png").write_text("picture")
    for each in (folder, folder / "a.png"):
        shutil.chown(each, "nobody")


def patch_fails(shell: Shell) -> None:
    shell.system("node2").run = lambda x: HostChanged(status=int("apt-get" in " ".join(x.argv)))
    assert shell.attempt("paceline cluster patch --yes -- apt-get")[0] == 1


def misses_sync(shell: Shell) -> None:
    shell.network.silent.add("node2")
    shell.cluster.attempt(SYNC)
    shell.network.silent.clear()


def cache_overflows(shell: Shell) -> None:
    shell.patch.setattr("paceline.adapters.service_files.scanner.FILES_MAX", 50)
    (cache := shell.system("node1").folder / f"root{CACHE}").mkdir()
    for number in range(51):
        (cache / str(number)).touch()


def loses_standbys(shell: Shell) -> None:
    """Like a node of a pair, node1 keeps quorum. It cannot fence the others."""
    shell.replicas.quorum_votes, shell.replicas.is_two_node = 1, True
    shell.replicas.failing |= {(x, y) for x in ("off", "reboot") for y in ("node2", "node3")}
    shell.replicas.crash("node2", "node3")
    shell.replicas.settle()


def renews(shell: Shell) -> None:
    for more, node in enumerate(NODES[::-1]):
        shell.system(node).certificates[renewals.CERTIFICATE] = renewals.FAR_MS + more
    writes("node1", renewals.CERTIFICATE)(shell)


def primary(*streaming: str, **fields: object) -> Step:
    return lambda x: database.as_primary(x, *streaming, **fields)


def splits_brain(shell: Shell) -> None:
    """node1 and node2 have rival elections, and the next promotion records one after both."""
    plain = shell.replicas.agent

    def elect(node: str, value: str) -> None:
        replica = shell.replicas.replica(node)
        document = with_stored(replica.configuration, node, {"pg-election": value})
        change = Configure(based_on=replica.version, configuration=document, origin=ChangeOrigin())
        shell.replicas.ask(node, change)

    def agent(operation: Operation) -> int | None:
        if operation.action.task == "promote":
            elect(operation.node, "timeline=3 system=7 time=9 follows=node1:2,node2:2 Chosen.")
        return plain(operation)

    for node in NODES[:2]:
        elect(node, "timeline=2 system=7 time=2 follows=none Forced.")
        shell.replicas.settle()
    shell.replicas.agent = agent


def stores_data(shell: Shell) -> None:
    host = UnitHost(shell.system("node1"), shell.system("node1").folder / "data")
    host.write("/var/lib/redis/dump.rdb")


def forgets_mode(shell: Shell) -> None:
    push(shell.cluster, configuration(shell.cluster).replace(b"mode=asynchronous ", b""))


CASES = {
    "unit has stored data": Case("local-data", [UNIT, stores_data], options=SITE),
    "file of the service deleted": Case(
        "not-ready", [WEB, lambda x: x.system("node2").paths.pop(STATUS_PAGE)], options=SITE
    ),
    "not examined": Case(
        "readiness-unknown",
        [
            WEB,
            lambda x: x.set_attributes(
                {f"{READINESS_PREFIX}web": None}, node="node2", private=True
            ),
        ],
        within_s=0,
        options=SITE,
    ),
    "failure has expired": Case(
        "failed-earlier", [WEB, fail_start], shows="web failed to start on node2", options=SITE
    ),
    "unit is slow": Case(
        "unit-timeout", [UNIT, lambda x: set_unit(x, TimeoutStopUSec="1h")], options=SITE
    ),
    "page edited": Case(
        "files-differ", [WEB, SYNC, writes("node2", "/srv/www/index")], options=SITE
    ),
    "server has written a file": Case(
        "files-written",
        [WEB, SYNC, uploads],
        steps=(1,),
        options={**SITE, "site": "User nobody\nDocumentRoot /srv/www\n"},
    ),
    "sync missed": Case(
        "files-behind",
        [WEB, SYNC, writes("node1", "/srv/www/index"), misses_sync],
        run_on="node2",
        options=SITE,
    ),
    "too many files": Case(
        "files-unknown", [WEB, SYNC, cache_overflows], fill={"PATH": CACHE}, options=SITE
    ),
    "release folder left out": Case(
        "files-left-out",
        [WEB],
        options={"site": f"DocumentRoot {ROOT}\n", "layout": RELEASE.format(1)},
    ),
    "certificate renewed": Case(
        "certificate-not-delivered",
        [WEB, SYNC, renews],
        fix=[lambda x: x.system("node2").certificates.update(x.system("node1").certificates)],
        options={
            "site": f"SSLCertificateFile {renewals.CERTIFICATE}\n",
            "layout": renewals.CERTIFICATE[1:],
        },
    ),
    "check broken by hand": Case(
        "check-invalid",
        [WEB, "paceline resource meta web paceline-check=ftp://192.0.2.10 --force"],
        options=SITE,
    ),
    "address changed by hand": Case(
        "check-invalid",
        [WEB, "paceline resource update web-ip ip=192.168.222.77 --force"],
        options=SITE,
    ),
    "ticket not granted": Case(
        "no-ticket",
        [
            "paceline booth setup sites 192.0.2.50 192.0.2.60 arbitrators 192.0.2.70",
            "paceline booth ticket add main",
            WEB,
            "paceline constraint ticket add main web",
        ],
        shows="TICKETS:\nlist of booth",
        options=SITE,
    ),
    "no fence device": Case(
        "no-fence-device",
        ["paceline stonith delete power --force"],
        shows="fence_",
        options=SITE,
    ),
    "patch run has failed": Case(
        "patch-stopped", [WEB, patch_fails], shows="node2.*failed", options=SITE
    ),
    "database's address changed by hand": Case(
        "standby-not-streaming",
        [
            database.ADD,
            "paceline resource update pg-ip ip=192.168.222.77 --force",
            primary("node3"),
        ],
        then="no-successor",
        options=DATABASE,
    ),
    "commits wait": Case(
        "commits-wait",
        [f"{database.ADD} --synchronous", primary(standbys_per_commit=1)],
        shows="node2",
        options=DATABASE,
    ),
    "primary is cut off": Case(
        "primary-cut-off",
        [f"{database.ADD} --mode asynchronous", primary("node2", "node3"), loses_standbys],
        shows="node2  offline.*written since the loss of contact would then be lost",
        options=DATABASE,
    ),
    "split brain": Case(
        "database-split-brain", [database.ADD, splits_brain], then="no-successor", options=DATABASE
    ),
    "no standby streams": Case(
        "no-successor", [database.ADD, primary()], shows="node2", options=DATABASE
    ),
    "agent reports a fault": Case(
        "database-fault",
        [
            database.ADD,
            primary("node2", "node3", faults=(Fault(code="unobserved", text="no login"),)),
        ],
        shows="no login",
        options=DATABASE,
    ),
    "mode of an earlier release": Case(
        "still-asynchronous",
        [f"{database.ADD} --mode asynchronous", forgets_mode],
        then="no-successor",
        options=DATABASE,
    ),
    "setting needs a restart": Case(
        "pending-restart",
        [database.ADD, primary("node2", "node3", pending_restart=("max_connections",))],
        then="no-successor",
        options=DATABASE,
    ),
}


def make(folder: Path, *, site: str = "", layout: str = "", is_database: bool = False):
    if is_database:
        return database.Cluster(folder)
    cluster = cluster_with(folder, site, layout)
    cluster.run("paceline stonith create power fence_dummy pcmk_host_list=node1,node2")
    cluster.run("paceline constraint location power prefers node2")
    cluster.run("paceline property set stonith-enabled=true")
    return cluster


@pytest.mark.parametrize("name", CASES)
def test_first_step_works(tmp_path: Path, name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    shell = Shell(make(tmp_path, **CASES[name].options), monkeypatch)
    follow(shell, CASES[name], is_of_service=True)
