"""`--from` keeps what the clients of the existing database rely on."""

from pathlib import Path

import pytest
from tests.commands.service.hosts_with_postgresql import run_program
from tests.commands.service.test_postgresql import ADD, MAIN, Cluster

from paceline.ports.host_calls import HostChanged, RunProgram

FROM = f"{ADD} --from node2 --take-over"
ETC = "/etc/postgresql/15/main"


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    made = Cluster(tmp_path)
    made.give_database("node2")
    return made


def set_settings(cluster: Cluster, **values: str) -> None:
    """Answer `postgres -C NAME` as the server does: its command line wins over its files."""

    def run(program: RunProgram) -> HostChanged:
        if program.argv[1:2] != ("-C",):
            return run_program(program)
        name = program.argv[2]
        given = dict(x[2:].split("=", 1) for x in program.argv if x.startswith("--"))
        value = (values | given).get(name)
        return run_program(program) if value is None else HostChanged(out=f"{value}\n")

    cluster.systems["node2"].run = run


def started_with(cluster: Cluster, *words: str) -> None:
    line = " ".join(f'"{each}"' for each in ("-D", MAIN, *words))
    cluster.systems["node2"].write(f"{MAIN}/postmaster.opts", f"/usr/bin/postgres {line}\n")


def test_port_is_kept_and_an_instance_on_the_usual_port_is_left_alone(cluster: Cluster) -> None:
    set_settings(cluster, port="15432")
    cluster.systems["node1"].write("/etc/postgresql/15/other/postgresql.conf", "port = 5432\n")
    cluster.systems["node3"].write(f"{ETC}/postgresql.conf", f"data_directory = '{MAIN}'\n")
    said = cluster.run(FROM)
    assert "pgport=15432" in said and "postgresql://192.168.222.60:15432" in said
    assert "15/other" not in said
    assert "node3: pg_conftool 15 main set port 15432" in said
    again = cluster.run(FROM)
    assert "port 15432" in again and "pg_conftool" not in again
    cluster.run("paceline service update pg --rejoin auto")
    assert "pgport=15432" in cluster.run("pcs resource config pg")


def test_given_port_wins(cluster: Cluster) -> None:
    set_settings(cluster, port="15432")
    assert "pgport=5432" in cluster.run(f"{FROM} --port 5432")


def test_running_server_counts_and_not_a_change_that_awaits_a_restart(cluster: Cluster) -> None:
    set_settings(cluster, port="6000")
    cluster.systems["node2"].write(f"{MAIN}/postmaster.pid", f"99\n{MAIN}\n1700000000\n5433\n")
    assert "pgport=5433" in cluster.run(f"{FROM} --dry-run")


def test_command_line_is_kept_for_clients_and_must_otherwise_match_the_files(
    cluster: Cluster,
) -> None:
    set_settings(cluster)
    started_with(cluster, "-p5440", "-k", "/run/postgresql", "-l", "--archive-mode=on")
    assert "started with archive_mode on its command line" in cluster.refused(FROM)
    set_settings(cluster, archive_mode="on")
    cluster.systems["node2"].write(f"{ETC}/environment", "# A = b\nKRB5_CONFIG = '/etc/k'\n")
    said = cluster.run(FROM)
    assert "pgport=5440" in said
    assert cluster.shown()["settings"] == {
        "unix_socket_directories": "/run/postgresql",
        "ssl": "on",
    }
    assert "without KRB5_CONFIG from" in said


def test_command_line_of_pg_upgrade_is_not_kept(cluster: Cluster) -> None:
    set_settings(cluster, port="5433")
    private = ("unix_socket_permissions=0700", "unix_socket_directories=/run/postgresql")
    started_with(cluster, "-p", "50432", "-b", "-c", "fsync=off", *(f"--{x}" for x in private))
    said = cluster.run(f"{FROM} --dry-run")
    assert "pgport=5433" in said
    assert "unix_socket" not in said and "fsync" not in said


def test_unused_configuration_in_the_data_directory_is_not_taken(cluster: Cluster) -> None:
    cluster.systems["node2"].write(f"{MAIN}/postgresql.conf", "port = 1\n")
    assert "initial_config" not in cluster.run(f"{FROM} --dry-run")
    started_with(cluster, "-c", f"config_file={ETC}/postgresql.conf")
    assert f"initial_config={ETC}" in cluster.run(f"{FROM} --dry-run")


def test_rules_in_another_place_are_kept(cluster: Cluster) -> None:
    set_settings(cluster, hba_file="/etc/rules.conf", listen_addresses="*")
    cluster.systems["node2"].write("/etc/rules.conf", "host all @admins all md5\n")
    assert "names other files by relative paths" in cluster.refused(FROM)
    cluster.systems["node2"].write("/etc/rules.conf", "host all app all md5 # @x\n")
    assert f"-- /etc/rules.conf {ETC}/pg_hba.conf" in cluster.run(FROM)


def test_standby_without_the_certificate_or_socket_folder_is_refused(cluster: Cluster) -> None:
    files = {"ssl_cert_file": "/etc/db.crt", "ssl_key_file": f"{MAIN}/db.key"}
    set_settings(cluster, ssl="on", unix_socket_directories="/run/postgresql, /srv/s", **files)
    cluster.systems["node2"].write("/etc/db.crt", "")
    assert "node1 lacks /etc/db.crt, /srv/s, which" in cluster.refused(FROM)


def test_existing_slots_keep_all_their_wal(cluster: Cluster) -> None:
    set_settings(cluster, max_slot_wal_keep_size="-1")
    cluster.systems["node2"].write(f"{MAIN}/pg_replslot/paceline_node1", "")
    assert "max_slot_wal_keep_size" not in cluster.run(f"{FROM} --dry-run")
    cluster.systems["node2"].write(f"{MAIN}/pg_replslot/debezium", "")
    cluster.run(FROM)
    assert cluster.shown()["settings"] == {"max_slot_wal_keep_size": "-1"}
