"""A PostgreSQL service through its administrator's work: settings, slots, nodes and backups.

The tests share three nodes and run in order. `./dev postgresql` has the mistakes.
"""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import paf_guide
import pytest
from real_things import need_programs
from tests.harness.labs import CheckedLab

from paceline.lab import Member
from paceline.lab.layout import PUBLIC
from paceline.lab.members import Completed
from paceline.lab.postgresql.database import ADDRESS, DISK_MIB, Database, wait_for

pytestmark = [
    pytest.mark.lab,
    pytest.mark.large,
    pytest.mark.long,
    pytest.mark.extra,
    pytest.mark.in_order,
]

DATA, WAL = paf_guide.DATA, "/srv/wal/main"
CREATE = f"""set -e
rm -rf /etc/postgresql/{paf_guide.VERSION}
pg_createcluster --locale C -o ssl=off {paf_guide.VERSION} main -- --waldir {WAL}
{paf_guide.CONTROL} start
runuser -u postgres -- psql -c "create unlogged table cache as select generate_series(1, 1000)"
{paf_guide.CONTROL} stop
"""
FOLDERS = """install -d -o postgres -g postgres /var/lib/postgresql /etc/postgresql \
  /run/postgresql /srv/wal /srv/backrest; install -d -m 1775 -g postgres /var/log/postgresql"""
AS_POSTGRES = "runuser -u postgres --"
KEYS = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -keyout /dev/stdout -addext"
BACKREST = """[global]
log-level-file=off
lock-path=/srv/backrest/locks
tls-server-address=*
tls-server-auth=lab=*
start-fast=y
"""


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    need_programs(*paf_guide.PROGRAMS[1:])
    with CheckedLab("pga", nodes=3, disk_mib=DISK_MIB) as lab:
        database = Database(lab)
        database.set_up_cluster()
        lab.shell_everywhere(FOLDERS)
        database.shell("worker1", CREATE)
        options = ("--nodes=worker1,worker2", "--clients=192.168.222.0/24", "--rejoin=auto")
        database.add("--from=worker1", *options)
        yield database


def shown(database: Database) -> dict:
    return json.loads(database.shell("worker1", "paceline service show db --output-format=json"))


def refused(database: Database, line: str) -> str:
    done = database.lab.node("worker1").shell(line)
    assert done.code == 1, done
    return done.err


def test_take_over_keeps_unlogged_tables_and_the_place_of_the_wal(database: Database) -> None:
    assert database.administer("worker1", "select count(*) from cache") == "1000"
    assert database.shell("worker2", f"readlink {DATA}/pg_wal").strip() == WAL
    database.shell("worker1", "paceline service restart db")
    assert database.administer("worker1", "select count(*) from cache") == "1000"
    database.shell("worker1", "paceline service rejoin db worker2 --base-backup")
    assert database.shell("worker2", f"readlink {DATA}/pg_wal").startswith(f"{WAL}.wal-")


def test_node_is_added_and_the_mode_changed_without_a_restart(database: Database) -> None:
    before = database.postmasters(DATA)
    database.shell("worker3", "paceline service update db --nodes worker1,worker2,worker3")
    database.shell("worker3", "paceline service update db --mode synchronous")
    assert database.wait_until_whole() == "worker1"
    assert database.postmasters(DATA) | {"worker3": ""} == before
    wait_for("the guarantee", lambda: shown(database)["guarantee"]["copies"] == 2)
    assert "worker3" in database.ask("show synchronous_standby_names")


def test_settings_and_rules_are_checked_first_and_reach_every_node(database: Database) -> None:
    for words, reason in (
        ("work_mem=64mb", "invalid value"),
        ("work_men=64MB", "unrecognized configuration parameter"),
        ("archive_comand='sshpass -p Hidden-77 x'", "unrecognized configuration parameter"),
        ("shared_preload_libraries=nothing", "is not installed"),
        ("ssl=on ssl_cert_file=/nope", "ssl_cert_file /nope cannot be read"),
        ("max_replication_slots=0", "must be at least"),
        ("--hba 'host all all 10.0.0.0/8 md6'", "invalid authentication method"),
    ):
        assert reason in refused(database, f"paceline service set db {words}")
    words = (
        "work_mem=9MB max_connections=50 \"application_name=it's\" --hba 'host all x all reject'"
    )
    assert "Pending restart on" in database.shell("worker2", f"paceline service set db {words}")
    database.shell("worker2", "paceline service restart db")
    sql = """select current_setting('work_mem'), current_setting('max_connections'), auth_method
        from pg_hba_file_rules where user_name = '{x}'"""
    for node in database.lab.spec.node_names:
        assert database.administer(node, sql) == "9MB|50|reject"
    assert not any(each["pending_restart"] for each in shown(database)["members"])


def test_of_two_settings_at_once_none_is_lost(database: Database) -> None:
    def set_on(node: str) -> Completed:
        return database.lab.node(node).shell(f"paceline service set db my.{node}=on")

    nodes = ("worker1", "worker2")
    with ThreadPoolExecutor() as pool:
        ends = dict(zip(nodes, pool.map(set_on, nodes), strict=True))
    assert any(each.is_ok for each in ends.values())
    for node, end in ends.items():
        assert (f"my.{node}" in shown(database)["settings"]) == end.is_ok, end
        assert end.is_ok or "someone else changed" in end.err


def test_rule_that_locks_out_the_local_login_can_be_removed(database: Database) -> None:
    rule = "'local all all scram-sha-256'"
    database.shell("worker1", f"paceline service set db --hba {rule}")
    assert "postgres peer" in refused(database, "paceline service set db --hba 'local x x trust'")
    database.shell("worker1", f"paceline service set db --remove-hba {rule}")
    assert database.administer("worker1", "select 1") == "1"


@pytest.mark.parametrize(
    ("setting", "text"),
    [("default_transaction_read_only", "clients cannot write"), ("ssl", "could not start again")],
)
def test_harmful_setting_of_a_standby_is_a_problem(database: Database, setting, text) -> None:
    def is_reported() -> bool:
        return text in " ".join(database.lab.node("worker1").shell("paceline overview").out.split())

    database.administer("worker3", "alter system set ssl_cert_file = '/nope'")
    database.administer("worker3", f"alter system set {setting} = on; select pg_reload_conf()")
    wait_for("the problem", is_reported)
    reset = f"alter system reset {setting}; alter system reset ssl_cert_file"
    database.administer("worker3", f"{reset}; select pg_reload_conf()")
    wait_for("its end", lambda: not is_reported())


def test_physical_slot_moves_with_the_primary_and_a_logical_one_is_named(
    database: Database,
) -> None:
    database.shell("worker1", "paceline service set db wal_level=logical --restart")
    database.administer("worker1", "select pg_create_physical_replication_slot('barman', true)")
    database.administer("worker1", "select pg_create_logical_replication_slot('cdc', 'pgoutput')")
    names = "select string_agg(slot_name, ' ' order by slot_name) from pg_replication_slots"
    wait_for("the copy", lambda: "barman" in database.administer("worker2", names))
    said = database.shell("worker1", "paceline service switchover db worker2 2>&1")
    assert "must be set up again: cdc." in said
    database.wait_until_whole()
    before = database.postmasters(DATA)
    database.shell("worker1", "paceline service set db work_mem=8MB")
    assert database.postmasters(DATA) == before, "the demoted server was restarted, not reloaded"
    active = f"{names} where active"
    wait_for("slots in use", lambda: database.ask(active) == "paceline_worker1 paceline_worker3")
    database.administer("worker2", "select pg_drop_replication_slot('barman')")
    wait_for("its removal", lambda: database.administer("worker1", names) == "cdc paceline_worker3")
    database.administer("worker1", "select pg_drop_replication_slot('cdc')")


def test_replica_url_follows_the_role_and_the_lag(database: Database) -> None:
    def status(node: str, query: str = "") -> str:
        url = f"https://localhost:2224/replica/db{query}"
        return database.shell(node, f"curl -sk -o /dev/null -w '%{{http_code}}' '{url}'")

    wait_for("a replica", lambda: status("worker3", "?lag=1MB") == "200")
    assert status("worker3", "-clone") == "200"
    assert (status("worker2"), status("worker3", "?lag=x")) == ("503", "400")
    database.administer("worker3", "select pg_wal_replay_pause()")
    wait_for("a paused replica", lambda: status("worker3") == "503")
    database.administer("worker3", "select pg_wal_replay_resume()")
    assert "paceline_postgresql_lag_bytes{" in database.shell(
        "worker1", "paceline monitoring metrics"
    )


def test_standby_beyond_the_limit_on_lag_is_promoted_only_by_command(database: Database) -> None:
    lab = database.lab
    database.shell("worker1", "paceline service update db --mode asynchronous")
    database.shell("worker1", "paceline service check failover db off")  # It would switch over.
    for node in ("worker1", "worker3"):
        lab.cut("worker2", node, device=PUBLIC.device)
    database.administer("worker2", "create table big as select generate_series(1, 100000)")
    wait_for("the record", lambda: shown(database)["guarantee"]["nodes"] == ["worker2"])
    lab.crash("worker2")
    lab.heal()
    advice = "--accept-data-loss"

    def is_refused() -> bool:
        # The advice may be missing while the other standby's election is still running.
        said = database.shell("worker1", "paceline overview || true")
        return "is not promoted" in said and advice in said

    wait_for("a refusal", is_refused)
    database.shell("worker1", f"paceline service switchover db worker1 {advice}")
    lab.boot_fenced("worker2")
    assert database.wait_until_whole() == "worker1"


def set_up_pgbackrest(database: Database) -> None:
    """The client keeps the repository. All hosts share one certificate."""
    lab = database.lab
    names = ",".join(f"DNS:{each.address}" for each in (*lab.nodes, lab.client))
    pem = lab.client.shell(f"{KEYS} subjectAltName={names}").check().out

    def peer(prefix: str, address: str) -> str:
        files = "".join(
            f"{prefix}-host-{x}-file=/srv/backrest/pem\n" for x in ("ca", "cert", "key")
        )
        return f"{prefix}-host={address}\n{prefix}-host-type=tls\n{files}"

    server = "".join(f"tls-server-{x}-file=/srv/backrest/pem\n" for x in ("ca", "cert", "key"))
    databases = (
        f"{peer(f'pg{n}', x.address)}pg{n}-path={DATA}\n" for n, x in enumerate(lab.nodes, 1)
    )
    texts = dict.fromkeys(lab.nodes, f"{peer('repo1', lab.client.address)}[db]\npg1-path={DATA}\n")
    texts[lab.client] = f"repo1-path=/srv/backrest/repo\n[db]\n{''.join(databases)}"
    for host, text in texts.items():
        host.shell(FOLDERS).check()
        host.write_text("/srv/backrest/pem", pem, mode="0600")
        host.write_text("/etc/pgbackrest.conf", BACKREST + server + text)
        start_pgbackrest(host)


def start_pgbackrest(host: Member) -> None:
    start = f"setsid -f {AS_POSTGRES} pgbackrest server >/dev/null 2>&1 </dev/null"
    host.shell(f"cd /; chown postgres /srv/backrest/pem; {start}").check()


def test_pgbackrest_archives_through_a_switchover_and_a_rejoin_and_restores_to_a_point(
    database: Database,
) -> None:
    need_programs("/usr/bin/pgbackrest")
    lab, backrest = database.lab, f"{AS_POSTGRES} pgbackrest --stanza=db"
    set_up_pgbackrest(database)
    wait_for("the stanza", lambda: lab.client.shell(f"cd /; {backrest} stanza-create").check())
    commands = """archive_command='pgbackrest --stanza=db archive-push %p' \
        restore_command='pgbackrest --stanza=db archive-get %f %p'"""
    database.shell("worker1", f"paceline service set db archive_mode=on {commands} --restart")
    lab.client.shell(f"cd /; {backrest} backup", timeout_s=300).check()
    rows = [database.ask("insert into commits default values returning id")]
    database.shell("worker1", "paceline service switchover db worker3")
    rows.append(database.ask("insert into commits default values returning id"))
    database.wait_until_whole()
    for node in ("worker1", "worker2"):
        lab.cut("worker3", node, device=PUBLIC.device)
    unreplicated = "set synchronous_commit = local; insert into commits default values; checkpoint"
    database.administer("worker3", unreplicated)
    lab.crash("worker3")
    lab.heal()
    primary = wait_for("a new primary", lambda: database.find_primary(1))
    rows.append(database.ask("insert into commits default values returning id"))
    database.administer(primary, "select pg_create_restore_point('before')")
    database.administer(primary, "drop table commits")
    lab.boot_fenced("worker3")
    database.wait_until_whole()
    start_pgbackrest(lab.node("worker3"))  # The check needs every node, and archives the last WAL.
    wait_for("the archive", lambda: lab.client.shell(f"cd /; {backrest} check").check())
    assert "pg_rewind" in shown(database)["members"][2]["last_rejoin"]

    database.shell(primary, "paceline service remove db")
    target = "--delta --link-all --type=name --target=before --target-action=promote"
    control = f"{AS_POSTGRES} {paf_guide.BIN}/pg_ctl -D {DATA}"
    database.shell(primary, f"{backrest} {target} restore && {control} -l /dev/null start")
    wait_for(
        "the end of recovery",
        lambda: database.administer(primary, "select pg_is_in_recovery()") == "f",
    )
    database.shell(primary, f"{control} stop")
    again = f"--address {ADDRESS}/24 --from {primary} --data-dir {DATA} --replace-data"
    database.shell(primary, f"paceline service add postgresql db {again}")
    database.wait_until_whole()
    assert {*rows} <= {*database.ask("select id from commits").split()}
