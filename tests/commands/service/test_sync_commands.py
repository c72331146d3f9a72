"""`service sync` and `service files` as the user sees them, and the warnings that lead to them."""

import os
import shlex
from pathlib import Path

import pytest
from tests.commands.examples.example_cluster import NOT_INSTALLED
from tests.commands.nodes_in_memory import MemoryPeers
from tests.commands.service.hosts_with_servers import RUNNING
from tests.commands.service.synced_nodes import show_own_process
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_verify import SITE, overview, titles

from paceline.api.web.commands import find_action
from paceline.ports.file_calls import HandleFiles
from paceline.ports.host_calls import HostChanged, UnitState
from paceline.services.files.excuses import is_excused

SYNC, VERIFY = "paceline service sync web", "paceline service verify web"


def page(cluster: Cluster, node: str, name: str = "index.html") -> Path:
    return cluster.system(node).folder / "root/srv/www" / name


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    for name in NODES:
        cluster.system(name).folder = tmp_path / name
        cluster.system(name).write(SITE, "DocumentRoot /srv/www\n")
        page(cluster, name).parent.mkdir(parents=True)
        page(cluster, name).write_text("first")
    assert SYNC in cluster.run(WEB)
    return cluster


def test_warning_names_the_file_and_offers_the_sync_from_the_changed_node(cluster):
    cluster.run(SYNC)
    page(cluster, "node2").write_text("second")
    assert "Nothing to sync" not in cluster.run(SYNC, 1)
    said = cluster.run(VERIFY)
    assert "/srv/www/index.html is not as on node1" in said
    assert "node1: ready\n  node2: ready, but some of its files" in said
    assert titles(cluster) == {
        "files-differ": "/srv/www/index.html differs between node1 and node2"
    }
    assert "can fail over to node2, but some of its files are not as on node1" in cluster.run(
        "paceline service list"
    )
    (concern,) = (each for each in overview(cluster)["concerns"] if each["code"] == "files-differ")
    assert "service files exclude web /srv/www/index.html" in str(concern)
    command = concern["offer"]["choices"][0]["command"]
    assert find_action(shlex.split(command)[1:])
    assert "replace  /srv/www/index.html" in cluster.run(f"{command} --dry-run")
    assert page(cluster, "node1").read_text() == "first"
    cluster.run(command)
    assert page(cluster, "node1").read_text() == "second"
    assert titles(cluster) == {}
    assert "Nothing to sync" in cluster.run(SYNC)


def test_first_sync_asks_and_undo_keeps_its_record(cluster):
    page(cluster, "node2").write_text("older")
    os.utime(page(cluster, "node2"), (0, 0))
    assert cluster.run(f"{SYNC} --dry-run").count("/srv/www/index.html") == 1
    assert page(cluster, "node2").read_text() == "older"
    cluster.run("paceline service files exclude web '*.log'")
    assert "never synced, and node2 has older" in cluster.run(SYNC)
    cluster.run("paceline config undo")
    shown = cluster.run("paceline service files show web")
    assert "generation 1, from node1" in shown
    assert "*.log" not in shown
    cluster.run("paceline service remove web")
    assert "paceline-synced" not in cluster.run("paceline cluster cib")


def test_first_sync_from_the_wrong_node_names_the_right_one(cluster):
    page(cluster, "node2").write_text("newer")
    os.utime(page(cluster, "node1"), (0, 0))
    said = cluster.run(SYNC, 1)
    assert "never synced, and node2 has newer ones" in said
    cluster.run(said.partition("To copy those of node2: ")[2].splitlines()[0])
    assert page(cluster, "node1").read_text() == "newer"
    page(cluster, "node1").write_text("one")
    page(cluster, "node2").write_text("other")
    assert "changed both on node2 and on node1" in cluster.run(SYNC, 1)


def test_empty_source_needs_force(cluster):
    cluster.run(SYNC)
    page(cluster, "node1").unlink()
    assert "/srv/www is empty or missing on node1" in cluster.run(SYNC, 1)
    assert page(cluster, "node2").exists()
    cluster.run(f"{SYNC} --force")
    assert not page(cluster, "node2").exists()


def test_bad_requests_are_refused(cluster):
    for line, error in {
        f"{SYNC} /srv/other": "/srv/other is not one of the service's files",
        f"{SYNC} --from node9": "node9 is not a node of service 'web'",
        f"{SYNC} --catch-up --overwrite": "--overwrite cannot be used with --catch-up",
        "paceline service files add web /etc": "/etc contains /etc/corosync",
        "paceline service files exclude web a/b": "neither an absolute path nor a file name",
        "paceline service files remove web /srv/www": "was neither added nor excluded",
        "paceline service files restore web 7": "it has no backup 7",
    }.items():
        assert error in cluster.run(line, 1)


def test_certificate_below_the_document_root_needs_a_reload(cluster):
    for name in NODES:
        cluster.system(name).write(
            SITE, "DocumentRoot /srv/www\nSSLCertificateFile /srv/www/a.pem\n"
        )
    page(cluster, "node1", "a.pem").write_text("renewed")
    said = cluster.run(SYNC)
    assert "reloaded the server" in said


def test_scan_that_hangs_costs_only_the_comparison(cluster, monkeypatch):
    real = MemoryPeers.ask

    def ask(peers, requests, answer, meanwhile=None, **options):
        if any(isinstance(request, HandleFiles) for _, request in requests):
            meanwhile()
            pytest.fail("it would wait for ever")
        return real(peers, requests, answer, **options)

    monkeypatch.setattr(MemoryPeers, "ask", ask)
    monkeypatch.setattr("paceline.commands.service.sync.watching.SCAN_MS_MAX", 0)
    assert "a disk hangs" in cluster.run(f"{VERIFY} --local --json")
    assert [*titles(cluster)] == ["files-unknown"]


@pytest.fixture
def nginx(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """It runs on node1 as a unit, and its configuration has changed there."""
    monkeypatch.setitem(NOT_INSTALLED, "nginx", "")
    cluster = Cluster(tmp_path)
    for name in NODES:
        system = cluster.system(name)
        system.folder = tmp_path / name
        system.programs.add("nginx")
        system.units |= {"nginx": RUNNING, "apache2": UnitState()}
        system.listeners = ()
        system.write("/run/systemd/system", "")
        system.write("/etc/nginx/nginx.conf", "http { server { listen 80; } }")
        (system.folder / "root/etc/nginx").mkdir(parents=True)
    cluster.run(f"{WEB} --server nginx --run-as unit")
    (tmp_path / "node1/root/etc/nginx/new.conf").write_text("new")
    return cluster


def new_file(cluster: Cluster, node: str) -> Path:
    return cluster.system(node).folder / "root/etc/nginx/new.conf"


def test_standby_is_reloaded_if_its_server_has_started_meanwhile(nginx):
    for status in (3, 0):
        new_file(nginx, "node1").write_text(str(status))
        nginx.system("node2").run = lambda x, s=status: HostChanged(
            status=s * ("is-active" in x.argv)
        )
        nginx.run(SYNC)
        assert ("systemctl reload nginx" in nginx.changes("node2")) == (status == 0)


def test_sync_in_maintenance_reloads_no_server(nginx):
    nginx.run("paceline service maintenance web")
    assert "no server is reloaded" in nginx.run(SYNC)
    assert new_file(nginx, "node2").exists()
    assert not any("systemctl reload nginx" in nginx.changes(each) for each in NODES)


def test_reload_that_starts_no_new_worker_has_failed(nginx, monkeypatch):
    monkeypatch.setattr("paceline.adapters.service_files.trial.WORKERS_S_MAX", 0)
    workers = ["7 8", "8", "8", "8 9"]
    nginx.system("node1").run = lambda x: HostChanged(
        out=workers.pop(0) if "pgrep" in x.argv else ""
    )
    assert "has kept its old configuration" in nginx.run(SYNC, 1)
    assert not new_file(nginx, "node2").exists()
    assert "node1: reloaded the server" in nginx.run(SYNC)


def test_standby_may_lack_only_a_virtual_ip(nginx):
    new = new_file(nginx, "node2")
    for address, status in (("192.168.222.3", 1), ("192.168.222.30", 0)):
        err = f"nginx: [emerg] bind() to {address}:80 failed (99: Cannot assign requested address)"
        nginx.system("node2").run = lambda x, err=err: HostChanged(
            status=int("-t" in x.argv and new.exists()), err=err
        )
        nginx.run(SYNC, status)
        assert new.exists() == (status == 0)


def test_only_an_error_about_the_disk_itself_is_excused():
    assert is_excused("DocumentRoot '/data/www' is not a directory", ["/data"])
    warning = "AH00112: Warning: DocumentRoot [/data/www] does not exist\nAH00526: Syntax error"
    for output in (warning, "cannot open /var/data/key", "cannot open /database/key"):
        assert not is_excused(output, ["/data"])


def advice(cluster: Cluster) -> str:
    cluster.run(VERIFY)
    (concern,) = (each for each in overview(cluster)["concerns"] if each["code"] == "files-differ")
    assert not concern["offer"]
    return str(concern)


def test_only_the_code_of_exactly_these_files_confirms_harm(cluster):
    show_own_process(cluster.system("node1").folder / "root")
    page(cluster, "node1", "other").write_text("first")
    cluster.run(SYNC)
    page(cluster, "node2").write_text("second")
    line = f"{SYNC} --from node2"
    with page(cluster, "node1").open("r+"), page(cluster, "node1", "other").open("r+"):
        assert f"{line} --dry-run" in advice(cluster)
        assert "at risk  /srv/www/index.html" in cluster.run(f"{line} --dry-run")
        cluster.run(f"{line} --yes --force --overwrite", 1)
        cluster.run(line, 1)  # The user answers "y".
        again = (
            cluster.run(line, 1, is_terminal=False).partition("exactly this: ")[2].splitlines()[0]
        )
        page(cluster, "node2", "other").write_text("second")
        assert "not the one for these changes" in cluster.run(again, 1)
        assert page(cluster, "node1").read_text() == "first"
        page(cluster, "node2", "other").write_text("first")
        cluster.run(again)
    assert page(cluster, "node1").read_text() == "second"
    with page(cluster, "node1").open("r+"):
        restore = "paceline service files restore web 1"
        cluster.files.write("answer", cluster.run(restore, 1).partition("--confirm=")[2])
        cluster.run(f"{restore} < answer")
    assert page(cluster, "node1").read_text() == "first"


@pytest.mark.parametrize("version", ["6.1", "6.2"])
def test_files_of_an_upgraded_package_are_not_to_be_synced(cluster, version):
    cluster.run(SYNC)
    for name, installed in (("node1", "6.1"), ("node2", version)):
        system = cluster.system(name)
        (system.folder / "root/var/lib/dpkg/status").mkdir(parents=True)
        said = {"--search": "blog: /srv/www/new.php\n", "--show": f"blog\t{installed}\n"}
        system.run = lambda x, said=said, usual=system.run: (
            HostChanged(out=said[x.argv[1]]) if x.argv[0] == "dpkg-query" else usual(x)
        )
    page(cluster, "node2", "new.php").write_text("new")
    if version == "6.1":
        cluster.run(VERIFY)
        assert f"{SYNC} --from node2 --yes" in str(overview(cluster))
    else:
        said = advice(cluster)
        assert "blog is 6.1 on node1, and 6.2 on node2" in said
        assert "upgrade blog" in said
        assert SYNC not in said
        said = cluster.run(f"{SYNC} --from node2 --yes --force --overwrite", 1)
        assert "package blog on node1, which has version 6.1; node2 has 6.2" in said
        assert not page(cluster, "node1", "new.php").exists()


def test_sync_without_quorum_says_that_the_files_are_in_use_and_how_to_finish(cluster):
    cluster.run(SYNC)
    cluster.lose("node2")
    page(cluster, "node1").write_text("second")
    said = cluster.run(SYNC, 1)
    assert "keep the new files" in said and f"{SYNC} --from node1" in said
    assert "nothing was changed" not in said


def test_unchanged_page_of_the_application_is_synced_and_restored_without_a_code(cluster):
    for name in NODES:
        page(cluster, name).chmod(0o666)
    cluster.run(SYNC)
    page(cluster, "node2").write_text("second")
    cluster.run(f"{SYNC} --from node2 --yes", is_terminal=False)
    assert page(cluster, "node1").read_text() == "second"
    cluster.run("paceline service files restore web 1", is_terminal=False)
    assert page(cluster, "node1").read_text() == "first"


def test_service_that_was_stopped_for_a_deployment_needs_no_code(cluster):
    page(cluster, "node1").chmod(0o666)
    line = f"{SYNC} --from node2 --yes"
    page(cluster, "node2").write_text("second")
    assert "--confirm=" in cluster.run(line, 1)
    cluster.run("paceline resource disable web --wait")
    cluster.run(line)
    assert page(cluster, "node1").read_text() == "second"
