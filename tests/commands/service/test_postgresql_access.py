"""Taking a database over lets nobody new in, and stops nobody's database unasked."""

from ipaddress import ip_address
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.commands.service.hosts_with_postgresql import run_program
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.test_postgresql import ADD, MAIN, Cluster
from tests.commands.service.test_postgresql_from import ETC, FROM, set_settings

from paceline.commands.service.builtin.postgresql.access import check_without_tls, find_closed
from paceline.commands.service.builtin.postgresql.reach import parse_rules
from paceline.model.postgresql.closed_networks import parse_closed
from paceline.ports.host_calls import HostChanged, HostInspected, UnitState

HBA = f"{ETC}/pg_hba.conf"
DEBIAN = "local all postgres peer\nhost all all 127.0.0.1/32 md5\nhost all all ::1/128 md5\n"
HOSTS = ("127.0.0.1", "::1", "10.0.0.9", "10.1.0.9", "192.0.2.9", "2001:db8::9")
OTHERS = "10.1.0.9 192.0.2.9 2001:db8::9"


def judge(listen: str, text: str, clients: str = "") -> str:
    """Return the errors, or else those of the `HOSTS` that are rejected."""
    errors: list[str] = []
    job = SimpleNamespace(
        name="pg",
        answers={"from": "a", "clients": clients},
        inspect=lambda _: {"a": HostInspected(addresses=("10.0.0.1/24", "10.1.0.1/24"))},
        error=lambda _code, message, _advice: errors.append(message),
    )
    rules = list(parse_rules("hba", text))
    check_without_tls(job, rules)
    closed = parse_closed(find_closed(job, listen, rules))
    return " ".join(errors or (x for x in HOSTS if any(ip_address(x) in y for y in closed)))


@pytest.mark.parametrize(
    ("listen", "rules", "clients", "rejected"),
    [
        ("localhost", DEBIAN, "", ""),
        ("*", "host all all all trust", "", ""),
        ("10.0.0.1", "host all all 10.0.0.0 255.255.255.0 trust", "", ""),
        ("localhost", "host all all all reject # host all all all trust", "", ""),
        ("0.0.0.0", f"{DEBIAN}host all all all md5", "", "2001:db8::9"),
        ("", "host all all 127.0.0.1/32 trust", "", "127.0.0.1"),
        ("localhost", "host all all all md5", "10.0.0.0/24", OTHERS),
        (
            "localhost",
            "host all all .example.org md5",
            "192.0.2.0/24",
            "10.0.0.9 10.1.0.9 2001:db8::9",
        ),
        ("localhost", "host all all ::/0 trust", "10.0.0.0/24", "2001:db8::9"),
        ("localhost, 10.0.0.1", "host all all samenet trust", "10.0.0.0/24", OTHERS),
    ],
)
def test_networks_that_could_not_connect_are_closed(listen, rules, clients, rejected) -> None:
    assert judge(listen, rules, clients) == rejected


@pytest.mark.parametrize(
    ("listen", "rules", "clients", "why"),
    [
        ("localhost", "host all all 0.0.0.0/0 md5", "", "other hosts"),
        ("localhost", 'host "a b", c all \\\n app.example.org md5', "", "other hosts"),
        ("10.0.0.1", "host all all samenet md5", "", "other hosts"),
        ("10.0.0.1", "host all all 10.0.0.0 255.0.255.0 md5", "", "other hosts"),
        ("localhost", "host replication all 2001:db8::/64 md5", "", "other hosts"),
        (
            "*",
            "host all,replication all 8.0.0.0/5 reject # Paceline\nhost a b all md5",
            "",
            "other",
        ),
        ("localhost", "host all all all trust", "10.0.0.0/24", "without a password"),
        ("localhost", "host a,replication all all md5", "10.0.0.0/24", "copy all data"),
        ("*", "hostssl all all all md5", "", "hostssl rule in line 1"),
        ("*", "hostnossl all all all reject", "", "hostnossl rule in line 1"),
    ],
)
def test_rule_that_would_wake_up_is_refused(listen, rules, clients, why) -> None:
    assert why in judge(listen, rules, clients)


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    made = Cluster(tmp_path)
    made.give_database("node2")
    return made


def test_included_rule_needs_clients_although_a_new_address_awaits_a_restart(cluster) -> None:
    set_settings(cluster, listen_addresses="*", hba_file=HBA)
    system = cluster.systems["node2"]
    system.write(f"{MAIN}/postmaster.pid", f"9\n{MAIN}\n1\n5432\n/run\nlocalhost\n")
    system.write(HBA, f"{DEBIAN}include_dir more\n")
    system.write(f"{ETC}/more/app.conf", "host all all 0.0.0.0/0 md5\n")
    assert f"line 1 of {ETC}/more/app.conf would let" in cluster.refused(FROM)
    said = cluster.run(f"{FROM} --clients 10.0.0.0/8 --dry-run")
    assert "closed=0.0.0.0/0 except 10.0.0.0/8 127.0.0.0/8" in said


def test_missing_library_and_minimal_wal_are_refused_before_the_take_over(cluster) -> None:
    set_settings(cluster, shared_preload_libraries='a, "$libdir/cron"', wal_level="minimal")
    for node in ("node2", "node3"):
        cluster.systems[node].write("/usr/lib/postgresql/15/lib/cron.so", "")
    said = cluster.refused(FROM)
    assert "node1 lacks /usr/lib/postgresql/15/lib/cron.so" in said and "node3" not in said
    assert "wal_level=replica" in said


@pytest.mark.safety("0.8.0")
def test_take_over_stops_only_a_database_without_data(cluster) -> None:
    assert "disable --now postgresql@15-main" in cluster.run(f"{ADD} --take-over --dry-run")
    table = HostChanged(out=f"{MAIN}/base/5/16384\n")
    cluster.systems["node2"].run = lambda x: table if x.argv[0] == "find" else run_program(x)
    assert f"add --from node2 --data-dir {MAIN}" in cluster.refused(f"{ADD} --take-over")


def test_clients_of_a_new_database_are_by_default_those_of_its_address(tmp_path: Path) -> None:
    cluster, line = Cluster(tmp_path), f"{ADD.removesuffix('/24')} --dry-run"
    assert "clients=samenet" in cluster.run(line)
    for system in cluster.systems.values():
        system.interfaces = {system.addresses[0]: "eth0"}
    assert "clients=192.168.222.0/24" in cluster.run(line)


def test_repair_keeps_the_package_on_a_reinstalled_node_from_starting(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    cluster.run(ADD)
    cluster.give_database("node2")
    cluster.systems["node2"].write(f"{ETC}/start.conf", "# Debian's comment\nauto\n")
    cluster.run("paceline service repair pg")
    assert cluster.systems["node2"].paths[f"{ETC}/start.conf"].text == "manual\n"


def test_timer_follows_the_primary(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    for system in cluster.systems.values():
        system.units |= {f"{x}.timer": RUNNING for x in ("dump", "vacuum")}
        system.units |= {f"{x}.service": UnitState(is_installed=True) for x in ("dump", "vacuum")}
    cluster.run(f"{ADD} --timer vacuum --take-over")
    cluster.run("paceline service update pg --timer dump --take-over")
    assert "vacuum" not in cluster.run("pcs cluster cib scope=configuration")
    cluster.run("paceline service switchover pg node3")
    assert "node3" in cluster.run("crm_resource --locate -r pg-timer-dump")
    assert "The timer dump.timer was kept" in cluster.run("paceline service remove pg")
