"""A sync that leaves something out copies the rest and fails, and the standby is not promised."""

import os
import re

import pytest
from tests.commands.service.synced_nodes import show_own_process
from tests.commands.service.test_add import NODES, WEB
from tests.commands.service.test_site_layouts import SYNC, VERIFY, cluster_with, lay_out
from tests.commands.service.test_verify import titles

from paceline.adapters.service_files.earlier_syncs import EarlierSyncs
from paceline.adapters.service_files.left_out import choose_roots, find_left_out
from paceline.adapters.service_files.scanner import Scanned, scan
from paceline.adapters.service_files.tree import Tree
from paceline.commands.service.sync.syncing import carry_out
from paceline.ports.file_calls import Declared
from paceline.ports.host_calls import RunProgram


@pytest.fixture(autouse=True)
def no_waiting(monkeypatch):
    monkeypatch.setattr("paceline.adapters.service_files.trial.SETTLE_S", 0)


@pytest.mark.parametrize("cause", ["open", "fifo", "kept"])
def test_sync_copies_the_rest_and_fails_until_the_file_is_excluded(tmp_path, cause):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index srv/www/odd")
    one, two = (tmp_path / name / "root/srv/www" for name in NODES)
    show_own_process(tmp_path / "node1/root")
    cluster.run(WEB)
    cluster.run(SYNC)
    (one / "index").write_text("second")
    with ((two if cause == "kept" else one) / "odd").open("w"):
        if cause == "fifo":
            (one / "odd").unlink()
            os.mkfifo(one / "odd")
        assert "the sync would fail" in cluster.run(f"{SYNC} --dry-run")
        for _ in range(2):
            said = cluster.run(SYNC, 1)
            assert "/srv/www/odd" in said
            assert not re.search("is current|Nothing to sync", said)
        assert (two / "index").read_text() == "second"
        cluster.run("paceline service files exclude web /srv/www/odd")
        cluster.run(SYNC)


@pytest.mark.parametrize("root", ["/usr/share/", "/tmp", "/run/acme", "/var/log"])
def test_root_that_is_never_a_part_of_the_site_fails_no_sync(tmp_path, root):
    site = f"DocumentRoot /srv/www\nDocumentRoot {root}\n"
    cluster = cluster_with(tmp_path, site, f"srv/www/index {root.strip('/')}/tool/index")
    cluster.run(WEB)
    assert "is current" in cluster.run(SYNC)


@pytest.mark.parametrize("root", ["/", "/opt"])
def test_root_that_is_too_wide_fails_the_sync_until_a_part_of_it_is_added(tmp_path, root):
    cluster = cluster_with(tmp_path, f"DocumentRoot {root}\n", "opt/media/a")
    cluster.run(WEB)
    assert "paceline service files add web PATH" in cluster.run(SYNC, 1)
    cluster.run("paceline service files add web /opt/media")
    lay_out(tmp_path / "node1/root", "opt/media/b")
    cluster.run(SYNC)
    assert (tmp_path / "node2/root/opt/media/b").exists()


def test_sync_fails_while_a_node_is_offline(tmp_path):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index")
    cluster.run(WEB)
    cluster.replicas.quorum_votes, cluster.replicas.is_two_node = 1, True
    cluster.lose("node2")
    said = cluster.run(SYNC, 1)
    assert "node2 is offline" in said
    assert "The other changes were copied" in said


@pytest.mark.parametrize(("active", "standby"), [NODES, NODES[::-1]])
def test_standby_is_not_ready_while_the_code_beside_the_root_differs(tmp_path, active, standby):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/app/site\n", "srv/app/site/index.cgi")
    cluster.run(WEB)
    if active != NODES[0]:
        cluster.run("paceline service move web")
    sync, top = f"{SYNC} --from {active}", tmp_path / active / "root"
    lay_out(top, "srv/app/logs/access srv/app/error.log")
    assert "Warning" not in cluster.run(sync)
    lay_out(top, "srv/app/site/new.cgi srv/app/motor/program")
    said = cluster.run(sync, 1)
    assert (tmp_path / standby / "root/srv/app/site/new.cgi").exists()
    assert "the rest of /srv/app is not synced, and differs" in titles(cluster)["not-ready"]
    assert f"{standby} is not ready" in cluster.run("paceline service move web", 1)
    cluster.run(re.findall("paceline service files add web /srv/app$", said, re.M)[0])
    cluster.run(sync)
    assert titles(cluster) == {}


def test_periodic_examination_compares_the_application_after_its_rest(tmp_path):
    layout = "srv/app/public/index srv/app/lib/code"
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/app/public\n", layout)
    assert "Warning" not in cluster.run(WEB)
    assert titles(cluster) == {}

    def examine():
        return cluster.attempt(f"{VERIFY} --local --json")[1]

    before = examine()
    lay_out(tmp_path / "node1/root", "srv/app/lib/new")
    assert examine() == before
    (record,) = (tmp_path / "node1").rglob("left-out-digests")
    record.unlink()
    assert examine() != before


@pytest.mark.parametrize(
    ("root", "layout", "compared"),
    [
        ("/srv/app/public", "srv/app/engine/a", "/srv/app"),
        ("/app/public", "app/run", "/app"),
        ("/home/ann/shop/web", "home/ann/shop/lib/a", "/home/ann/shop"),
        ("/var/www/shop/dist/browser", "var/www/shop/server/a", "/var/www/shop"),
        ("/var/www/html/public", "var/www/html/src/a", "/var/www/html"),
        ("/var/www/example.com/html", "var/www/example.com/logs/a", ""),
        ("/var/www/html", "var/www/other/a", ""),
        ("/var/www/html/shop", "var/www/html/other/a", ""),
        ("/srv/www", "srv/other/a", ""),
        ("/srv/sites/shop", "srv/sites/other/a", ""),
        ("/srv/hosted/example.com", "srv/hosted/other/a", ""),
        ("/home/ann/public_html", "home/ann/mail/a", ""),
        ("/usr/share/nginx/html", "usr/share/nginx/modules/a", ""),
        ("/var/lib/dehydrated/acme-challenges", "var/lib/dehydrated/certs/a", ""),
        ("/srv/www", "srv/www/run.cgi>/opt/a/bin/run.cgi opt/a/bin/run.cgi opt/a/lib/b", "/opt/a"),
        ("/srv/www", "srv/www/media>/opt/a/media opt/a/media/b opt/a/lib/b", "/opt/a/media"),
    ],
)
def test_application_is_told_from_a_folder_of_other_sites(tmp_path, root, layout, compared):
    lay_out(tmp_path, f"{root[1:]}/index {layout}")
    tree = Tree(tmp_path)

    def find(*added):
        declared = Declared(paths=(root, *added), guessed=(root,))
        chosen = choose_roots(tree, declared, EarlierSyncs())
        scanned, _ = scan(tree, chosen.scope, Scanned(), reading_s_max=None)
        return [each.addition for each in find_left_out(tree, chosen, scanned.listing)]

    assert find() == compared.split()
    assert not find(*compared.split())


@pytest.mark.parametrize("line", ["Alias /a /opt/a/cgi", "ScriptAlias /a/ /opt/a/cgi/"])
def test_code_beside_an_alias_is_compared(tmp_path, line):
    layout = "srv/www/index opt/a/cgi/run.cgi opt/a/lib/code"
    cluster = cluster_with(tmp_path, f"DocumentRoot /srv/www\n{line}\n", layout)
    cluster.run(WEB)
    cluster.run(SYNC)
    lay_out(tmp_path / "node1/root", "opt/a/lib/new")
    assert "service files add web /opt/a\n" in cluster.run(SYNC, 1)


def test_server_that_starts_during_a_sync_is_reloaded(tmp_path, monkeypatch):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index")
    cluster.run(WEB)
    lay_out(tmp_path / "node1/root", "etc/apache2/new")

    def moving_first(site, prepared):
        cluster.run("paceline resource move web node2")
        return carry_out(site, prepared)

    monkeypatch.setattr("paceline.commands.service.sync.command.carry_out", moving_first)
    cluster.run(SYNC)
    programs = (each for each in cluster.system("node2").changes if isinstance(each, RunProgram))
    assert any("graceful" in each.argv for each in programs)
