"""A unit whose data would stay behind in a failover is refused, or shown as that."""

import json
import os
from dataclasses import replace

import pytest
from tests.commands.service.hosts_with_servers import DISK
from tests.commands.service.test_add import NODES, Cluster
from tests.commands.service.units_with_files import UnitHost, command
from tests.commands.system_in_memory import MemorySystem

from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.builtin.unit_data.search import find_unit_data
from paceline.commands.service.lookup import make_job
from paceline.services.readiness import find_avoided

ADD = "paceline service add unit app --unit redis-server --address 192.168.222.40/24"
ON_DISK = f"{ADD} --device {DISK} --format xfs --directory /srv/disk --without-fencing"
STATE, ROWS = "StateDirectory=app", "/var/lib/app/rows"
PODMAN, DOCKER = "/usr/bin/podman run --name app --rm -d", "/usr/bin/docker"
PRIVATE = "/var/lib/private/a"
NFS = "nas:/app /mnt/nas nfs4 rw 0 0\n"
safety = pytest.mark.safety("0.8.0")


class Units(Cluster):
    def __init__(self, folder, *settings):
        super().__init__(folder)
        self.hosts = [UnitHost(self.system(each), folder / f"files-{each}") for each in NODES]
        for host in self.hosts:
            host.add_unit("redis-server", *settings)

    def refused(self, line):
        before, said = self.versions, self.run(line, 1)
        assert self.versions == before
        return " ".join(said.split())


class OneHost:
    """Answers the questions of a search, without a cluster."""

    def __init__(self, host):
        self._system = host.system

    def inspect(self, nodes, wanted):
        return dict.fromkeys(nodes, self._system.inspect(wanted))

    def query(self, _node, program):
        return self._system.change(program)


@pytest.fixture(scope="module")
def job(tmp_path_factory):
    """The job of a new service with a disk at /srv/disk."""
    cluster, jobs = Cluster(tmp_path_factory.mktemp("cluster")), []

    def keep(*arguments, **options):
        jobs.append(make_job(*arguments, **options))
        return jobs[-1]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("paceline.commands.service.add.make_job", keep)
        cluster.attempt(f"{ON_DISK} --dry-run")
    return jobs[0]


@pytest.fixture
def host(tmp_path):
    return UnitHost(MemorySystem(), tmp_path)


def search(job, host, unit="app"):
    return find_unit_data(replace(job, hosts=OneHost(host)), "node1", unit).local


@safety
def test_unit_with_data_on_any_node_is_refused_until_an_option_accepts_that(tmp_path):
    cluster = Units(tmp_path, STATE)
    cluster.hosts[1].write(ROWS)
    said = cluster.refused(ADD)
    assert "would stay behind in a failover: /var/lib/app on node2" in said
    assert all(each in said for each in ("--device", "--drbd", "--local-data"))
    assert "move it below /srv/disk" in cluster.refused(ON_DISK)
    for option in ("--warm", "--stateless", "--nodes node2"):
        cluster.run(f"{ADD} {option} --dry-run")
    assert "can fail over" in cluster.run(f"{ADD} --local-data")
    for line in (f"{ADD} --update", "paceline service update app --local-data=no"):
        assert "would stay behind" in cluster.refused(line)


@safety
@pytest.mark.parametrize(
    ("option", "change"), [("--warm", "--warm=no"), ("--nodes node1", "--nodes node1,node2")]
)
def test_update_that_would_begin_to_leave_data_behind_is_refused(tmp_path, option, change):
    cluster = Units(tmp_path, STATE)
    cluster.hosts[0].write(ROWS)
    cluster.run(f"{ADD} {option}")
    assert "would stay behind" in cluster.refused(f"paceline service update app {change}")
    cluster.run(f"paceline service update app {change} --local-data")


@safety
def test_data_that_comes_later_ends_the_promise_but_not_the_failover(tmp_path):
    cluster = Units(tmp_path, STATE)
    assert "can fail over to node2" in cluster.run(ADD)
    cluster.hosts[0].write(ROWS)
    said = cluster.run("paceline service verify", 1)
    assert "node2: NOT READY" in said
    assert "service update app --local-data" in said
    for line in ("paceline service list", "paceline service show app", "paceline overview"):
        said = " ".join(cluster.attempt(line)[1].split())
        assert "can fail over" not in said
        assert "/var/lib/app on node1" in said
    assert not find_avoided(cluster_of(cluster.replicas.pcs.read(), 0).status.readiness, "app")
    cluster.run("paceline service restart app")
    cluster.run("paceline service update app --address 192.168.222.41/24")
    assert "its data would stay behind" in cluster.refused("paceline service move app node2")
    assert "without its data" in cluster.run("pcs node standby node1 --wait")
    cluster.run("pcs node unstandby node1 --wait")
    assert json.loads(cluster.run("paceline service show app --json"))["nodes"] == ["node2"]
    assert "can fail over to node1" in cluster.run("paceline service update app --local-data")
    cluster.run("paceline service verify")


@safety
def test_network_file_system_counts_only_if_all_nodes_have_it(tmp_path):
    cluster = Units(tmp_path, "WorkingDirectory=-/mnt/nas/app")
    cluster.hosts[0].write("/mnt/nas/app/rows")
    cluster.system("node1").write("/proc/self/mounts", NFS)
    assert "/mnt/nas (not mounted on all nodes) on node1" in cluster.refused(ADD)
    cluster.system("node2").write("/etc/fstab", NFS)
    assert "can fail over" in cluster.run(ADD)


@safety
def test_disk_of_another_service_counts_only_if_the_two_are_colocated(tmp_path):
    cluster = Units(tmp_path, "Environment=DATA_DIR=/srv/other/app")
    mount = "Filesystem device=/dev/sdx directory=/srv/other fstype=xfs --force"
    cluster.run(f"pcs resource create other {mount}")
    cluster.hosts[0].write("/srv/other/app/rows")
    said = cluster.refused(ADD)
    assert "/srv/other/app on node1" in said
    assert "constraint colocation add app with other" in said
    cluster.run(f"{ADD} --nodes node1")
    cluster.run("pcs constraint colocation add app with other")
    cluster.run("paceline service update app --nodes node1,node2")
    cluster.run("paceline service verify")


@safety
def test_applied_file_cannot_begin_to_leave_data_behind(tmp_path):
    cluster = Units(tmp_path, STATE)
    cluster.hosts[0].write(ROWS)
    cluster.run(f"{ADD} --local-data")
    text = cluster.run("paceline cluster export")
    cluster.files.write("accepted", text)
    cluster.files.write("plain", text.replace(" local-data=yes", ""))
    assert "/var/lib/app on node1" in cluster.refused("paceline cluster apply plain")
    cluster.run("paceline service remove app --yes")
    assert "local-data=yes" in cluster.refused("paceline cluster apply plain")
    cluster.run("paceline cluster apply accepted")


def test_file_is_applied_although_a_service_already_leaves_data_behind(tmp_path):
    cluster = Units(tmp_path, STATE)
    cluster.run(ADD)
    cluster.hosts[0].write(ROWS)
    cluster.files.write("moved", cluster.run("paceline cluster export").replace(".40", ".41"))
    cluster.run("paceline cluster apply moved")


def test_option_can_be_set_in_an_exported_file(tmp_path):
    cluster = Units(tmp_path, STATE)
    cluster.run(ADD)
    cluster.hosts[0].write(ROWS)
    meta = "paceline resource meta app 'paceline-service-options=unit=redis-server"
    meta += " address=192.168.222.40/24"
    assert "either 'yes' or left out" in cluster.refused(f"{meta} local-data=no'")
    assert "Warning" not in cluster.run(f"{meta} local-data=yes'")
    cluster.run("paceline service verify")


@safety
@pytest.mark.parametrize(
    ("unit", "settings", "file", "place"),
    [
        ("app", ["StateDirectory=a", "DynamicUser=yes"], f"{PRIVATE}/x", PRIVATE),
        ("cache", ["StateDirectory=cache"], "/var/lib/cache/state.yaml", "/var/lib/cache"),
        ("git", ["User=gitea"], "/var/lib/gitea/data/gitea.db", "/var/lib/gitea"),
        ("web", ["User=app"], "/home/app/notes.sqlite", "/home/app"),
        ("web", ["WorkingDirectory=/opt/wiki"], "/opt/wiki/db.json", "/opt/wiki"),
        ("web", ["ReadWritePaths=-/data", "ProtectSystem=strict"], "/data/a.html", "/data"),
        ("web", ["BindPaths=/srv/a:/var/lib/web:rbind"], "/srv/a/rows", "/srv/a"),
        ("mariadb", [], "/var/lib/mysql/ibdata1", "/var/lib/mysql"),
        ("grafana-server", [], "/var/lib/grafana/grafana.db", "/var/lib/grafana"),
        ("postfix", [], "/var/spool/postfix/deferred/A/A1", "/var/spool/postfix"),
        ("wiki", [], "/srv/wiki/pages/a.md", "/srv/wiki"),
        ("shop@eu", [], "/var/lib/shop/eu/rows", "/var/lib/shop/eu"),
        ("web", [command("/bin/p --storage.tsdb.path=/mnt/m")], "/mnt/m/wal/0", "/mnt/m"),
        ("web", [command("/bin/sh -c cd /srv/a && ./run")], "/srv/a/rows", "/srv/a"),
        ("web", ["Environment=URL=sqlite:////srv/a.db"], "/srv/a.db", "/srv/a.db"),
        ("web", ["Environment=DATA_FOLDER=/usr/local/vw"], "/usr/local/vw/x", "/usr/local/vw"),
        ("web", [command(f"{PODMAN} -v /srv/a:/data:Z wiki")], "/srv/a/a.html", "/srv/a"),
        ("web", [command(f"{PODMAN} --mount type=bind,src=/srv/a,dst=/a w")], "/srv/a/x", "/srv/a"),
    ],
)  # fmt: skip
def test_data_is_found_where_units_keep_it(job, host, unit, settings, file, place):
    host.add_unit(unit, *settings)
    assert search(job, host, unit) == ()
    host.write(file, mode=0o666)
    assert search(job, host, unit) == (place,)


@pytest.mark.parametrize(
    ("settings", "files"),
    [
        ([STATE], "/var/lib/app/a.log /var/lib/app/a.pid /var/lib/app/cache/a /var/lib/app/a.conf"),
        (["ReadWritePaths=/var/log/a /etc/a /var/lib"], "/var/log/a/a /etc/a/a /var/lib/b/a"),
        (["WorkingDirectory=/opt/app"], "/opt/app/a.py /opt/app/node_modules/a/b /opt/app/README"),
        (["User=app", "WorkingDirectory=/srv/site"], "/srv/site/logo.png /home/app/.bashrc"),
        (["DynamicUser=yes", command("/bin/dns /srv/zones")], "/srv/zones/a.zone"),
        (["ReadOnlyPaths=/srv/app"], "/srv/app/words"),
        (["Environment=CACHE_DIR=/srv/a JAVA_HOME=/opt/jdk"], "/srv/a/x /opt/jdk/release"),
        ([command("/bin/app --log-file /srv/a/out --pid=/srv/a/p")], "/srv/a/out /srv/a/p"),
        ([command(f"{PODMAN} -v /srv/app:/a:ro,Z -v c:/var/cache/a w")], "/srv/app/a"),
        ([command(f"{PODMAN} -v /srv/a/a.yml:/a/a.yml -v /:/host w")], "/srv/a/a.yml"),
        (["ReadWritePaths=/srv"], "/srv/disk/rows"),
    ],
)  # fmt: skip
def test_other_files_are_no_data(job, host, settings, files):
    host.add_unit("app", *settings)
    for path in files.split():
        host.write(path)
    assert search(job, host) == ()


@pytest.mark.parametrize(
    ("unit", "user", "file"),
    [
        ("pgbouncer", "postgres", "/var/lib/postgresql/15/main/PG_VERSION"),
        ("prometheus-node-exporter", "prometheus", "/var/lib/prometheus/metrics2/wal/0"),
        ("node_exporter", "root", "/var/lib/node_exporter/textfile_collector/apt.prom"),
        ("caddy", "root", "/var/lib/caddy/.config/caddy/autosave.json"),
    ],
)
def test_usual_proxies_and_exporters_have_no_data(job, host, unit, user, file):
    host.add_unit(unit, f"User={user}")
    host.write(file, owner=user)
    assert search(job, host, unit) == ()


def test_files_of_packages_are_no_data(job, host):
    host.add_unit("app", STATE)
    host.packaged = {"/var/lib/app/a", "/var/lib/app/z"}
    for path in host.packaged:
        host.write(path)
    assert search(job, host) == ()
    host.write(ROWS)
    assert search(job, host) == ("/var/lib/app",)


@safety
def test_file_that_the_unit_has_open_for_writing_is_data(job, host):
    host.add_unit("app", f"MainPID={os.getpid()}")
    host.write("/srv/a/rows")
    host.write("/srv/b/words")
    (host.root / "proc").symlink_to("/proc")
    with (host.root / "srv/a/rows").open("a"), (host.root / "srv/b/words").open():
        assert search(job, host) == ("/srv/a/rows",)


def test_link_to_the_disk_is_followed(job, host):
    host.add_unit("app", STATE)
    host.write("/srv/disk/app/rows")
    host.link("/var/lib/app", "/srv/disk/app")
    assert search(job, host) == ()


@safety
def test_configuration_moves_the_data_and_older_files_are_left_overs(job, host):
    host.add_unit("mariadb", "User=mysql")
    host.write("/var/lib/mysql/ibdata1", owner="mysql")
    os.utime(host.root / "var/lib/mysql/ibdata1", (0, 0))
    host.write("/data/db/ibdata1", owner="mysql")
    host.write("/etc/mysql/conf.d/a.cnf", "[mysqld]\ndatadir = /data/db\n")
    assert search(job, host, "mariadb") == ("/data/db", "/var/lib/mysql")
    host.write("/etc/mysql/conf.d/a.cnf", "# datadir = /data/db\ndatadir = /srv/disk/mysql\n")
    assert search(job, host, "mariadb") == ()
    os.utime(host.root / "var/lib/mysql/ibdata1", (2**32, 2**32))
    assert search(job, host, "mariadb") == ("/var/lib/mysql",)


@safety
def test_instance_and_local_database_of_a_unit_are_searched_too(job, host):
    host.add_unit("app", "ConsistsOf=app@a.service", "Wants=mariadb.service docker.service")
    host.add_unit("app@a.service", "StateDirectory=a")
    for path in ("/var/lib/a/rows", "/var/lib/mysql/rows", "/var/lib/docker/rows"):
        host.write(path)
    assert search(job, host) == ("/var/lib/a", "/var/lib/mysql")


CONTAINER = [{"Mounts": [{"Type": "volume", "Name": "rows", "Destination": "/a", "RW": True}]}]
PROJECT = """services:
  db:
    image: db
    volumes:
      - {type: volume, source: rows, target: /a}
      - {type: bind, source: /srv/wiki/html, target: /html, read_only: true}
      - ./uploads:/uploads:rw
volumes:
  rows: {name: wiki_rows}
"""
ON_NFS = [{"Mountpoint": "/var/lib/docker/volumes/rows/_data", "Options": {"type": "nfs"}}]
IMAGE = {"image inspect": [{"Config": {"Volumes": {"/a": {}}}}]}
COMPOSE = f"{DOCKER} compose -f /srv/wiki/compose.yaml"


@safety
@pytest.mark.parametrize(
    ("line", "engine", "found"),
    [
        (f"{PODMAN} -v rows:/a wiki", IMAGE, ["the volume rows"]),
        (f"{PODMAN} --mount=source=rows,target=/a wiki", {}, ["the volume rows"]),
        (f"{PODMAN} -v /a wiki", {}, ["the anonymous volume at /a"]),
        (f"{PODMAN} -p 80:80 wiki", IMAGE, ["the anonymous volume at /a"]),
        (f"{PODMAN} -v /srv/disk/a:/a wiki", IMAGE, []),
        (f"{PODMAN} -v rows:/a wiki", {"volume inspect": ON_NFS}, []),
        (f"{PODMAN} -v rows:/a wiki", {"volume inspect": [{"Mountpoint": "/srv/disk/v"}]}, []),
        (f"{DOCKER} start -a wiki", {"container inspect -- wiki": CONTAINER}, ["the volume rows"]),
        (f"{COMPOSE} up", {"yaml config": PROJECT}, ["/srv/wiki/uploads", "the volume wiki_rows"]),
        (f"{COMPOSE} up", {}, [f"the volumes that '{COMPOSE} config' fails to list"]),
        (f"{DOCKER} compose -f /srv/disk/compose.yaml up", {}, []),
        ("/usr/local/bin/start", {}, ["the volume of-script"]),
    ],
)  # fmt: skip
def test_engine_is_asked_for_the_volumes_of_containers(job, host, line, engine, found):
    host.add_unit("app", command(line), "WorkingDirectory=/srv/wiki")
    host.engine = engine
    host.write("/usr/local/bin/start", "#!/bin/sh\nexec docker run \\\n  -v of-script:/a wiki\n")
    for path in ("/srv/wiki/uploads/a.png", "/srv/wiki/html/a.png"):
        host.write(path)
    assert [*search(job, host)] == found


def test_volume_that_a_quadlet_will_create_on_nfs_is_shared(job, host):
    host.add_unit("app", command(f"{PODMAN} -v rows:/a wiki"), "Requires=rows-volume.service")
    create = "/usr/bin/podman volume create --ignore --opt device=nas:/a --opt type=nfs rows"
    host.add_unit("rows-volume.service", command(create))
    assert search(job, host) == ()


@safety
def test_data_in_the_own_layer_of_a_lasting_container_is_found(job, host):
    layer = "/var/lib/docker/overlay2/1/diff"
    host.add_unit("app", command(f"{DOCKER} start -a wiki"))
    host.engine = {"container inspect": [{"GraphDriver": {"Data": {"UpperDir": layer}}}]}
    for path in ("/etc/nginx/mime.types", "/run/a", "/var/cache/nginx/a", "/var/log/a"):
        host.write(layer + path)
    assert search(job, host) == ()
    host.write(f"{layer}/var/lib/wiki/pages")
    host.write(f"{layer}/app/wiki.db")
    assert search(job, host) == (layer,)
