"""The PostgreSQL recipe on hosts in memory whose tools answer as with SELinux's targeted policy."""

from pathlib import Path

import pytest
from tests.commands.service.hosts_with_postgresql import run_program
from tests.commands.service.test_postgresql import ADD, Cluster

from paceline.model.errors import refusal
from paceline.ports.host_calls import HostChanged, PathKind, PathState, RunProgram

SERVER, HOME = "/usr/lib/postgresql/15/bin/postgres", "/var/lib/postgresql"
PORTS = """\
SELinux Port Type              Proto    Port Number

http_cache_port_t              tcp      8080, 8118, 10001-10010
postgresql_port_t              tcp      6000-6002, 5432, 9898
syslogd_port_t                 udp      5433
unreserved_port_t              tcp      61000-65535, 1024-32767
"""


def confine(cluster: Cluster, node: str, more: dict[str, str], enforce: str = "1") -> None:
    """Enable SELinux on a node; `more` has the types of further directories."""
    system = cluster.systems[node]
    labels = {SERVER: "postgresql_exec_t", HOME: "postgresql_db_t", "/srv": "var_t", **more}
    system.write("/sys/fs/selinux/enforce", enforce)
    system.programs.add("semanage")
    system.paths |= dict.fromkeys(
        labels, PathState(kind=PathKind.DIRECTORY, owner="postgres", is_empty=True)
    )

    def run(program: RunProgram) -> HostChanged:
        path = program.argv[-1]
        match program.argv[0]:
            case "stat":
                return HostChanged(out=f"system_u:object_r:{labels[path]}:s0\n")
            case "matchpathcon":
                rule = "postgresql_db_t" if path.startswith(HOME) else "var_t"
                return HostChanged(out=f"system_u:object_r:{rule}:s0\n")
            case "semanage":
                return HostChanged(out=PORTS * ("semanage" in system.programs))
        return run_program(program)

    system.run = run


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path)


def commands_in(said: str) -> list[str]:
    return [line.strip() for line in said.splitlines() if line.startswith("    ")]


def test_directory_with_another_label_is_refused_with_the_commands(cluster: Cluster) -> None:
    confine(cluster, "node2", {})
    said = cluster.refused(f"{ADD} --data-dir /srv/pg.1/data")
    assert "SELinux on node2 would stop PostgreSQL: /srv/pg.1/data needs the label" in said
    assert commands_in(said) == [
        "install -d -o postgres -g postgres /srv/pg.1",
        r"semanage fcontext -a -t postgresql_db_t '/srv/pg\.1(/.*)?'",
        "restorecon -R /srv/pg.1",
    ]
    confine(cluster, "node2", {"/srv/pg.1": "postgresql_db_t"})
    assert "SELinux" not in cluster.run(f"{ADD} --data-dir /srv/pg.1/data --dry-run")


def test_directory_that_was_moved_into_place_needs_only_restorecon(cluster: Cluster) -> None:
    confine(cluster, "node1", {f"{HOME}/15": "postgresql_db_t", f"{HOME}/15/pg": "admin_home_t"})
    assert commands_in(cluster.refused(ADD)) == [f"restorecon -R {HOME}/15"]


def test_port_needs_its_label(cluster: Cluster) -> None:
    confine(cluster, "node3", {})
    for port, action in ((5433, "-a"), (10005, "-a"), (8080, "-m")):
        command = f"semanage port {action} -t postgresql_port_t -p tcp {port}"
        assert commands_in(cluster.refused(f"{ADD} --port {port}")) == [command]
    assert "SELinux" not in cluster.run(f"{ADD} --port 6001 --dry-run")


def test_permissive_mode_warns_and_an_unconfined_server_is_not_checked(cluster: Cluster) -> None:
    confine(cluster, "node1", {}, enforce="0")
    confine(cluster, "node2", {SERVER: "bin_t"})
    said = cluster.run(f"{ADD} --port 5433 --dry-run")
    assert "Warning: SELinux on node1 would stop PostgreSQL in enforcing mode" in said
    assert "SELinux on node2" not in said


def test_node_that_gets_the_database_later_is_checked_too(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --port 5433 --nodes node1,node2")
    confine(cluster, "node3", {})
    assert "SELinux on node3" in cluster.refused(
        "paceline service update pg --nodes node1,node2,node3"
    )
    update = "paceline service update pg --nodes node1,node2,node3 --dry-run --force"
    assert "Warning: SELinux on node3" in cluster.run(update)


def test_service_can_be_added_where_a_local_policy_allows_other_labels(cluster: Cluster) -> None:
    confine(cluster, "node2", {})
    assert "add --own-selinux-policy" in cluster.refused(f"{ADD} --port 5433")
    assert "Warning: SELinux on node2" in cluster.run(f"{ADD} --port 5433 --own-selinux-policy")


def test_port_whose_label_is_unknown_is_not_refused(cluster: Cluster) -> None:
    confine(cluster, "node3", {})
    cluster.systems["node3"].family = "redhat"
    cluster.systems["node3"].programs.remove("semanage")
    said = cluster.run(f"{ADD} --port 5433 --dry-run")
    assert "Warning: SELinux on node3 may stop PostgreSQL" in said
    assert commands_in(said)[0] == "dnf install policycoreutils-python-utils"
    assert "SELinux" not in cluster.run(f"{ADD} --dry-run")


def test_label_of_an_existing_standby_is_only_a_hint(cluster: Cluster) -> None:
    cluster.run(f"{ADD} --port 5433")
    cluster.run("paceline node standby node2 --wait")
    confine(cluster, "node2", {})
    said = cluster.run("paceline service verify pg")
    assert "node2: ready\n    hint: SELinux on node2" in said
    assert "semanage port -a" in said


def test_label_that_cannot_be_read_does_not_end_an_examination(cluster: Cluster) -> None:
    cluster.run(ADD)
    cluster.run("paceline node standby node2 --wait")
    confine(cluster, "node2", {})

    def run(program: RunProgram) -> HostChanged:
        if program.argv[0] == "stat":
            raise refusal("too-large", "no answer")
        return run_program(program)

    cluster.systems["node2"].run = run
    assert "node2: ready" in cluster.run("paceline service verify pg")
