"""What an administrator does to a database, on purpose or by mistake.

Each chore does its deed, lets the judges look while that lasts, and puts things right again. It
returns what they found.
"""

import shlex
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial

from paceline.lab.postgresql.database import DATA, LOCAL_PSQL, SERVICE, Database, wait_for

NOTICE_S = 14
"""Two monitors of each node."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Scene:
    """A whole database, and the standby that the seed has picked."""

    database: Database
    primary: str
    standby: str

    def run(self, node: str, line: str) -> str:
        """Run a shell line on a node. Raises LabError if it fails."""
        return self.database.shell(node, line)

    def everywhere(self, line: str) -> None:
        """Run a shell line on each node."""
        for node in self.database.names:
            self.run(node, line)

    def look(self) -> list[str]:
        """Give the monitors time, and then compare the overview with the truth."""
        time.sleep(NOTICE_S)
        return self.database.judge_overview(self.primary)

    @contextmanager
    def undisturbed(self, found: list[str]) -> Iterator[None]:
        """Add to `found` if any server is restarted during the block."""
        before = self.database.postmasters()
        yield
        after = self.database.postmasters()
        found += [f"PostgreSQL on {x} was restarted" for x in before if before[x] != after[x]]

    def lose_primary(self) -> None:
        """Cut the primary's power while no standby receives its WAL."""
        lab = self.database.lab
        self.database.cut_replication(self.primary)
        time.sleep(2)
        self.database.strike(lambda: lab.crash(self.primary))


Chore = Callable[[Scene], list[str]]


def _turn_off_waiting(scene: Scene) -> list[str]:
    sql = (
        "alter system set synchronous_standby_names = ''; alter system set synchronous_commit = off"
    )
    if scene.database.mode == "asynchronous":
        sql = "alter system set synchronous_standby_names = 'nobody'"
    scene.database.administer(scene.primary, f"{sql}; select pg_reload_conf()")
    found = scene.look()
    scene.lose_primary()
    return found


def _exempt_role(scene: Scene) -> list[str]:
    database, found = scene.database, list[str]()
    database.administer(
        scene.primary, "alter role all in database template1 set synchronous_commit = off"
    )
    time.sleep(NOTICE_S)
    if database.mode != "asynchronous" and database.is_green(scene.primary):
        found.append("the overview is green, and a database does not wait for standbys")
    database.administer(scene.primary, "alter database template1 reset synchronous_commit")
    return found


def _harmless(deed: str, cure: str) -> Chore:
    def chore(scene: Scene) -> list[str]:
        found: list[str] = []
        with scene.undisturbed(found):
            scene.everywhere(deed)
            found += scene.look()
            scene.everywhere(cure)
            # sed does not flush, so the next power cut would leave an empty file.
            scene.everywhere(f"sync {DATA}/postgresql.conf {DATA}/pg_hba.conf")
        return found

    return chore


def _use_up_connections(scene: Scene) -> list[str]:
    found: list[str] = []
    line = (
        f"for n in $(seq 130); do {LOCAL_PSQL} -c 'select pg_sleep({NOTICE_S})' & done 2>&1; wait"
    )
    with scene.undisturbed(found):
        scene.run(scene.primary, line)
    return found


def _raise_limit_on_primary(scene: Scene) -> list[str]:
    limit = int(scene.database.ask("show max_worker_processes")) + 1
    sql = f"alter system set max_worker_processes = {limit}"
    scene.database.administer(scene.primary, sql)
    scene.run(scene.primary, f"pcs resource restart {SERVICE}-clone")
    found = replace(scene, primary=scene.database.wait_until_whole()).look()
    for node in scene.database.names:
        # The agent may be restarting a standby just now, with the primary's limit.
        wait_for(node, partial(scene.database.administer, node, f"{sql}; select 1"))
    scene.run(scene.primary, f"paceline service restart {SERVICE}")
    return found


def _set_limit(scene: Scene) -> list[str]:
    database = scene.database
    limit = "60" if database.ask("show max_connections") != "60" else "110"
    scene.run(scene.standby, f"paceline service set {SERVICE} max_connections={limit} --restart")
    values = {x.name: database.ask("show max_connections", x.address) for x in database.nodes}
    found = [f"{node} has max_connections = {x}" for node, x in values.items() if x != limit]
    return found + ["the primary has moved"] * (database.wait_until_whole() != scene.primary)


def _pause_replay(scene: Scene) -> list[str]:
    for node in set(scene.database.names) - {scene.primary}:
        scene.database.administer(node, "select pg_wal_replay_pause()")
    found = scene.look()
    scene.lose_primary()
    for node in set(scene.database.names) - {scene.primary}:
        scene.run(node, f"{LOCAL_PSQL} -c 'select pg_wal_replay_resume()' || true")
    return found


def _cut_replication(scene: Scene) -> list[str]:
    """To the check this looks like a dead path, so it would end the chore with a switchover."""
    lab, found = scene.database.lab, list[str]()
    scene.run(scene.primary, f"paceline service check failover {SERVICE} off")
    with scene.undisturbed(found):
        scene.database.cut_replication(scene.primary)
        found += scene.look()
        if scene.database.mode != "synchronous":
            scene.database.wait_for_commits()
        lab.heal()
    scene.database.wait_until_whole()
    scene.run(scene.primary, f"paceline service check failover {SERVICE} on")
    return found


def _stop_primary_beside_stale_standbys(scene: Scene) -> list[str]:
    others = " ".join(sorted(set(scene.database.names) - {scene.primary}))
    scene.run(scene.primary, f"pcs node standby {others} --wait=120")
    found = scene.look()
    scene.run(scene.primary, f"pcs node standby {scene.primary} --wait=120")
    scene.run(scene.primary, f"pcs node unstandby {others} --wait=120")
    time.sleep(NOTICE_S)
    scene.run(scene.primary, "pcs node unstandby --all")
    return found


def _drain_primary(scene: Scene) -> list[str]:
    scene.run(scene.primary, f"pcs node standby {scene.primary} --wait=120")
    wait_for("a new primary", lambda: scene.database.ask("select pg_is_in_recovery()") == "f")
    scene.run(scene.primary, "pcs node unstandby --all")
    return []


def _strike_server(line: str, *, is_primary: bool, is_loss: bool = False) -> Chore:
    def chore(scene: Scene) -> list[str]:
        node = scene.primary if is_primary else scene.standby
        before = scene.database.postmasters()[node]
        scene.database.may_lose |= is_loss
        scene.run(node, line.replace("PID", before))
        wait_for(
            f"a new server on {node}",
            lambda: scene.database.postmasters()[node] not in ("", before),
        )
        return []

    return chore


def _switch_over_with_slow_archive(scene: Scene) -> list[str]:
    database, folder = scene.database, "/var/lib/postgresql/archive"
    command = f"test ! -e {folder}/slow || sleep 40; cp %p {folder}/%f"
    scene.everywhere(f"install -d -o postgres {folder}")
    words = f"archive_mode=on {shlex.quote(f'archive_command={command}')}"
    scene.run(scene.primary, f"paceline service set {SERVICE} {words} --restart")
    scene.run(scene.primary, f"touch {folder}/slow")
    segment = "select pg_walfile_name(pg_switch_wal())"
    names = {database.administer(scene.primary, segment) for _ in range(3)}
    scene.run(
        scene.primary, f"rm {folder}/slow; paceline service switchover {SERVICE} {scene.standby}"
    )
    wait_for(
        f"{names} in the archive",
        lambda: names <= {*scene.run(scene.primary, f"ls {folder}").split()},
    )
    scene.run(scene.primary, f"paceline service set {SERVICE} archive_command=true")
    scene.everywhere(f"rm -r {folder}")
    return []


def _change_mode_and_back(scene: Scene) -> list[str]:
    mode, found = scene.database.mode, list[str]()
    with scene.undisturbed(found):
        for each in ("asynchronous" if mode == "synchronous" else "synchronous", mode):
            scene.run(scene.standby, f"paceline service update {SERVICE} --mode {each}")
    return found


_RELOAD = f"kill -HUP $(head -n 1 {DATA}/postmaster.pid)"
CHORES: Mapping[str, Chore] = {
    "ALTER SYSTEM ends the waiting, then a power cut": _turn_off_waiting,
    "a database lowers synchronous_commit": _exempt_role,
    "a typo in postgresql.conf": _harmless(
        f"for f in {DATA}/postgresql.conf; do echo 'work_mem = 64mb' >> $f; done",
        f"sed -i /64mb/d {DATA}/postgresql.conf",
    ),
    "local logins need a password": _harmless(
        f"sed -i '/^local/s/peer/md5/' {DATA}/pg_hba.conf; {_RELOAD}",
        f"sed -i '/^local/s/md5/peer/' {DATA}/pg_hba.conf; {_RELOAD}",
    ),
    "pg_hba.conf is replaced": _harmless(
        f"sed -i '/paceline_replication/d' {DATA}/pg_hba.conf; {_RELOAD}", "true"
    ),
    "all connections are used up": _use_up_connections,
    "a limit is raised on the primary alone": _raise_limit_on_primary,
    "max_connections is changed with 'service set'": _set_limit,
    "replay is paused, then a power cut": _pause_replay,
    "replication is cut": _cut_replication,
    "the primary is stopped, and stale standbys return": _stop_primary_beside_stale_standbys,
    "the primary's node is put in standby": _drain_primary,
    "the primary is killed": _strike_server("kill -KILL PID", is_primary=True),
    "the primary hangs": _strike_server("kill -STOP PID", is_primary=True),
    "the primary's data is deleted": _strike_server(
        f"rm -rf {DATA} || rm -rf {DATA}", is_primary=True, is_loss=True
    ),
    "a standby's data is deleted": _strike_server(
        f"rm -rf {DATA} || rm -rf {DATA}", is_primary=False
    ),
    "a switchover while archiving is slow": _switch_over_with_slow_archive,
    "the mode is changed and changed back": _change_mode_and_back,
}
