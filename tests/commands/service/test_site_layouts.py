"""Which files of usual layouts a web service syncs, and how the user settles the rest."""

import json
import re
from pathlib import Path

import pytest
from tests.commands.service.synced_nodes import FolderCluster
from tests.commands.service.test_add import NODES, WEB, Cluster
from tests.commands.service.test_verify import SITE, titles

from paceline.adapters.service_files.earlier_syncs import EarlierSyncs
from paceline.adapters.service_files.left_out import choose_roots, find_left_out
from paceline.adapters.service_files.scanner import Scanned, scan
from paceline.adapters.service_files.tree import Tree
from paceline.commands.service.builtin.web.servers import read_other_paths
from paceline.commands.service.sync.left_out import compare_left_out
from paceline.model.service.file_paths import parse_pattern
from paceline.model.service.file_tree import path_text
from paceline.ports.file_calls import Declared

SYNC, VERIFY = "paceline service sync web", "paceline service verify web"
ROOT = "/srv/app/current/public"
RELEASE = "srv/app/releases/{0}/public/index srv/app/releases/{0}/code srv/app/current>releases/{0}"


def lay_out(root: Path, layout: str) -> None:
    """Make files, links (`PATH>TARGET`), and folders that a group may write to (`PATH/`)."""
    for word in layout.split():
        name, _, target = word.partition(">")
        for folder in reversed(Path(name).parents):
            (root / folder).mkdir(0o755, parents=True, exist_ok=True)
        if target:
            (root / name).unlink(missing_ok=True)
            (root / name).symlink_to(target)
        elif name.endswith("/"):
            (root / name).chmod(0o775)
        else:
            (root / name).write_text(name)


def cluster_with(folder: Path, site: str, layout: str) -> Cluster:
    cluster = Cluster(folder)
    for name in NODES:
        cluster.system(name).folder = folder / name
        cluster.system(name).write(SITE, site)
        lay_out(folder / name / "root", layout)
    return cluster


@pytest.mark.parametrize(
    ("root", "layout", "addition"),
    [
        (ROOT, RELEASE.format(1), "/srv/app"),
        (ROOT, f"{RELEASE.format(1)} srv/app/", "/srv/app"),
        ("/srv/app/current", RELEASE.format(1), "/srv/app"),
        ("/opt/app/public", "opt/app-1/public/index opt/app>app-1", "/opt/app-1"),
        ("/var/www/html", f"{RELEASE.format(1)} var/www/html>{ROOT}", "/srv/app"),
        ("/var/www/html", "srv/app/www/index srv/app/.env var/www/html>/srv/app/www", "/srv/app"),
        ("/srv/www", "srv/uploads/a srv/www/storage>../uploads", "/srv/uploads"),
        ("/srv/www", f"{RELEASE.format(1)} srv/www/shop>{ROOT}", "/srv/app"),
        ("/srv/www", "srv/www/composer.json srv/other/.env", ""),
        ("/srv/www", "srv/www/a srv/www/b>a srv/www/c>/gone srv/www/d>/loop loop>loop", ""),
        ("/srv/www", "usr/share/js/a srv/www/js>/usr/share/js", ""),
        pytest.param("/srv/www", f"srv/www/deep>{'a/' * 1500}", "", id="deep"),
    ],
)
def test_part_of_a_site_is_named_until_it_is_added_or_excluded(tmp_path, root, layout, addition):
    lay_out(tmp_path, layout)

    def left_out(added=(), excludes=()):
        tree = Tree(tmp_path)
        declared = Declared(paths=(root, *added), guessed=(root,), excludes=excludes)
        chosen = choose_roots(tree, declared, EarlierSyncs())
        assert added or chosen.scope.roots == ((b"/srv/www",) if root == "/srv/www" else ())
        scanned, _ = scan(tree, chosen.scope, Scanned(), reading_s_max=None)
        return find_left_out(tree, chosen, scanned.listing)

    assert [each.addition for each in left_out()] == addition.split()
    for each in left_out():
        assert not left_out(added=(each.addition,))
        assert not left_out(excludes=(each.path,))


@pytest.mark.parametrize(
    ("root", "layout", "rest"),
    [
        ("/srv/app/public", "srv/app/public/index srv/app/composer.json", "/srv/app"),
        ("/srv/app/dist/web", "srv/app/dist/web/index srv/app/package.json", "/srv/app"),
        ("/var/www/html", "data/www/html/index var/www>/data/www", ""),
        ("/var/www/html", "var/data/www/html/index var/www>data/www", ""),
        ("/srv/html", "data/srv/html/index srv>data/srv", ""),
    ],
)
def test_root_without_a_release_link_is_synced_and_the_rest_is_named(tmp_path, root, layout, rest):
    lay_out(tmp_path, layout)

    def choose(*added, excludes=()):
        guessed = tuple({root} - {*added})
        declared = Declared(paths=(root, *added), guessed=guessed, excludes=excludes)
        return choose_roots(Tree(tmp_path), declared, EarlierSyncs())

    assert f"/{layout.partition('/index')[0]}".encode() in choose().scope.roots
    assert [each.path for each in choose().left_out] == rest.split()
    assert not choose(excludes=(root,)).scope.roots
    for each in choose().left_out:
        assert not choose(each.addition).left_out
        assert not choose(each.synced).left_out


@pytest.mark.parametrize("path", ["__DIR__.'/../app/a'", '"../app/a"', "dirname(__DIR__) . '/app'"])
def test_folder_that_the_index_program_loads_is_named(tmp_path, path):
    lay_out(tmp_path, "srv/shop/public/index.php srv/shop/app/a srv/shop/other/a")
    (tmp_path / "srv/shop/public/index.php").write_text(f"<?php require {path}; f('../gone');")
    declared = Declared(paths=("/srv/shop/public",), guessed=("/srv/shop/public",))
    chosen = choose_roots(Tree(tmp_path), declared, EarlierSyncs())
    assert [x.addition for x in chosen.left_out if not x.is_guess] == ["/srv/shop/app"]


def test_release_is_synced_whole_or_not_at_all(tmp_path):
    site = f"DocumentRoot {ROOT}\nSSLCertificateChainFile /srv/app/current/chain\n"
    cluster, standby = cluster_with(tmp_path, site, RELEASE.format(1)), tmp_path / "node2/root"
    cluster.files.write("answers", "192.168.222.30/24\nn\ny\ny\n")
    said = cluster.run("paceline service add web < answers")
    assert f"but not {ROOT}" in said
    assert "Warning: a part of 'web'" in said
    lay_out(tmp_path / "node1/root", f"{RELEASE.format(2)} etc/apache2/new")
    said = cluster.run(SYNC, 1)
    assert (standby / "srv/app/current/code").read_text() == "srv/app/releases/1/code"
    assert "is current" not in said
    assert "Nothing to sync" not in cluster.run(SYNC, 1)
    assert "node2: NOT READY" in cluster.run(VERIFY, 1)
    assert "left-out-differs" in cluster.run(f"{VERIFY} --json", 1)
    assert {*titles(cluster)} == {"files-left-out", "not-ready"}
    cluster.run(re.findall("To sync it too: (.*)", said)[0])
    assert "Warning" not in cluster.run(SYNC)
    assert (standby / "srv/app/current/code").read_text() == "srv/app/releases/2/code"
    cluster.run(VERIFY)
    assert titles(cluster) == {}


@pytest.mark.parametrize(
    ("root", "layout", "changed"),
    [
        (ROOT, RELEASE.format(1), "srv/app/releases/1/code"),
        ("/srv/app/public", "srv/app/public/index srv/app/.env", "srv/app/code"),
        ("/srv/www", "srv/uploads/a srv/www/storage>../uploads", "srv/uploads/b"),
    ],
)
def test_left_out_part_is_compared(tmp_path, monkeypatch, root, layout, changed):
    cluster = FolderCluster(tmp_path, monkeypatch, "ab")
    cluster.declared = Declared(paths=(root,), guessed=(root,))
    for node in cluster.nodes.values():
        lay_out(node.root, layout)

    def compare():
        found = compare_left_out(cluster.site().nodes, cluster.sync("a").left_out, "a", "b")
        return [each.code for each in found]

    assert compare() == []
    cluster.nodes["a"].write(changed, "new")
    assert compare() == ["left-out-differs"]
    monkeypatch.setattr("paceline.adapters.service_files.fingerprints.READING_S_MAX", 0)
    cluster.nodes["a"].write(f"{changed}.unread", "new")
    assert compare() == ["left-out-uncompared"]


def test_root_that_was_synced_and_is_now_left_out_loses_no_file(tmp_path):
    cluster = cluster_with(tmp_path, f"DocumentRoot {ROOT}\n", RELEASE.format(1))
    for line in (WEB, f"paceline service files add web {ROOT}", SYNC):
        cluster.run(line)
    cluster.run(f"paceline service files remove web {ROOT}/")
    lay_out(tmp_path / "node1/root", f"{RELEASE.format(2)} etc/apache2/new")
    assert "The other changes were copied" in cluster.run(SYNC, 1)
    assert "releases/1" in (tmp_path / f"node2/root{ROOT}/index").read_text()


@pytest.mark.parametrize(
    ("changed", "later"),
    [
        ("index", Declared(paths=(ROOT,), guessed=(ROOT,))),
        (".git/HEAD", Declared(paths=(ROOT,), excludes=(".git",), may_keep_git=True)),
    ],
)
def test_part_that_was_synced_stays_synced(tmp_path, monkeypatch, changed, later):
    cluster = FolderCluster(tmp_path, monkeypatch, "ab")
    a, b = cluster.nodes.values()
    lay_out(a.root, RELEASE.format(1))
    for declared, text in ((Declared(paths=(ROOT,)), "first"), (later, "second")):
        cluster.declared = declared
        a.write(f"{ROOT[1:]}/{changed}", text)
        cluster.sync("a")
    assert b.tree()[f"srv/app/releases/1/public/{changed}"] == "second"


def test_variables_and_password_files_are_found():
    text = """set $base /srv/shop; root $base/public; root /srv/sites/$host/www; root /$x;
        auth_basic_user_file /etc/users;
        ScriptAlias /cgi-bin/ /srv/cgi/"""
    assert read_other_paths(text) == ["/srv/shop/public", "/srv/sites", "/etc/users", "/srv/cgi"]


@pytest.mark.parametrize(
    ("text", "paths"),
    [
        ("location ~ ^/media/(.*) { alias /srv/media/$1; }", "/srv/media"),
        ("location /media/ { alias /srv/media/; }\nAlias /media /srv/media", ""),
        ("Define APP /srv/app\nAlias /static ${APP}/static", "/srv/app/static"),
        ('AliasMatch "^/img/(.*)$" "/srv/img/$1"', "/srv/img"),
        ("WSGIScriptAlias / /srv/app/wsgi.py process-group=app", "/srv/app/wsgi.py"),
        ("ScriptAliasMatch /cgi/(.*) /srv/cgi/$1", "/srv/cgi"),
        ("fastcgi_param SCRIPT_FILENAME /srv/app$fastcgi_script_name;", "/srv/app"),
        ("fastcgi_param SCRIPT_FILENAME /srv/app/index.php;", "/srv/app/index.php"),
        ("fastcgi_param SCRIPT_FILENAME $document_root$fastcgi_script_name;", ""),
        ("ssl_crl /srv/crl; ssl_trusted_certificate /srv/chain;", "/srv/crl /srv/chain"),
        ("SSLCACertificateFile /srv/ca\nSSLCARevocationFile /srv/crl", "/srv/ca /srv/crl"),
        ("ssl_trusted_certificate /etc/ssl/certs/ca-certificates.crt;", ""),
        ("bind :443 ssl crt-list /srv/list ca-file /srv/ca", "/srv/list /srv/ca"),
        ("errorfile 503 /srv/sorry.http", "/srv/sorry.http"),
    ],
)
def test_other_files_that_the_configuration_names_are_found(text, paths):
    assert read_other_paths(text) == paths.split()


def test_used_path_counts_only_if_something_is_there(tmp_path):
    lay_out(tmp_path, "etc/users srv/sites/a")
    (tmp_path / "srv/cgi").mkdir()
    declared = Declared(used=("/etc/users", "/srv/sites", "/srv/cgi", "/srv/gone"))
    chosen = choose_roots(Tree(tmp_path), declared, EarlierSyncs())
    assert not chosen.scope.roots
    assert [each.path for each in chosen.left_out] == ["/etc/users", "/srv/sites"]


def test_answer_no_turns_comparison_and_sync_off(tmp_path):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index")
    cluster.files.write("answers", "192.168.222.30/24\nn\nn\n")
    said = cluster.run("paceline service add web --take-over < answers")
    assert "\n  /srv/www\n" in said
    assert SYNC not in said
    assert "already configured" in cluster.run(f"{WEB} --sync-files=no")
    lay_out(tmp_path / "node1/root", "srv/www/new")
    cluster.system("node1").write(SITE, "DocumentRoot /srv/www\nKeepAlive Off\n")
    assert "is not as on" not in cluster.run(VERIFY)
    assert titles(cluster) == {}
    cluster.run(re.findall("To turn that on: (.*)", cluster.run(SYNC, 1))[0])
    assert [*titles(cluster)] == ["files-differ"]
    cluster.run(SYNC)
    cluster.run("paceline service update web --sync-files=no")
    assert json.loads(cluster.run("paceline service files show web --json"))["generation"] is None


def test_exclusions_mean_the_same_in_a_meta_attribute_and_git_is_one(tmp_path):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index")
    assert "will copy" not in cluster.run(f"{WEB} --take-over", is_terminal=False)
    meta = "paceline resource meta web paceline-service"
    cluster.run(f"{meta}-excluded='/srv//www/own/ cache/'")
    lay_out(tmp_path / "node1/root/srv/www", "own/a cache/a .git/index new")
    cluster.run(SYNC)
    assert {x.name for x in (tmp_path / "node2/root/srv/www").iterdir()} == {"index", "new"}
    exported = cluster.run("paceline cluster export --output-format=yaml")
    cluster.files.write("new.yaml", exported.replace("/srv//www/own/", "www/own"))
    assert "neither an absolute path" in cluster.run("paceline cluster apply new.yaml --yes", 1)
    assert "belongs to each node" in cluster.run(f"{meta}-files=/etc/ssh/", 1)
    assert "100 levels" in cluster.run(f"{SYNC} /srv/www{'/a' * 1500}", 1)


@pytest.mark.parametrize("text", ["", "/", "..", "./a", "~/a", "/a/../b", "/a,", "/a,/b", "a;*.b"])
def test_pattern_that_would_match_nothing_is_refused(text):
    with pytest.raises(ValueError, match=re.escape(f"'{text}'")):
        parse_pattern(text)


def test_file_name_cannot_reverse_a_line():
    assert path_text("a\u202eb".encode()) == r"a\u202eb"


def test_invalid_words_that_are_stored_do_not_block_other_changes(tmp_path, monkeypatch):
    cluster = cluster_with(tmp_path, "DocumentRoot /srv/www\n", "srv/www/index")
    cluster.run(WEB)
    meta = "paceline resource meta web paceline-service-files="
    with monkeypatch.context() as older:
        older.setattr("paceline.cib.features.synced_files.parse_added", str)
        cluster.run(f"{meta}'/srv/*/a /srv/b,'")
    cluster.run(SYNC)
    cluster.run("paceline service files add web /srv/app")
    cluster.run("paceline service files remove web /srv/b,")
    assert "'/srv/*/c' has a wildcard" in cluster.run(f"{meta}'/srv/*/a /srv/*/c'", 1)


def test_layouts_of_packages_leave_nothing_out(tmp_path):
    rhel = """var/log/httpd/a var/lib/httpd/a run/httpd/a usr/lib64/httpd/modules/a var/www/html/a
        etc/httpd/logs>../../var/log/httpd etc/httpd/state>../../var/lib/httpd
        etc/httpd/run>/run/httpd etc/httpd/modules>../../usr/lib64/httpd/modules"""
    debian = """usr/share/nginx/a.conf etc/nginx/modules-enabled/a.conf>/usr/share/nginx/a.conf
        etc/nginx/sites-available/a etc/nginx/sites-enabled/a>/etc/nginx/sites-available/a
        usr/lib/cgi-bin/a"""
    wordpress = """etc/wordpress/htaccess usr/share/wordpress/.htaccess>/etc/wordpress/htaccess
        usr/share/wordpress/wp-config.php usr/share/wordpress/wp-content/themes/a/b
        var/lib/wordpress/wp-content/themes/a>/usr/share/wordpress/wp-content/themes/a"""
    lay_out(tmp_path, f"{rhel} {debian} {wordpress}")
    roots = ("/var/www/html", "/usr/share/wordpress", "/var/lib/wordpress/wp-content")
    paths, tree = ("/etc/httpd", "/etc/nginx", *roots), Tree(tmp_path)
    declared = Declared(paths=paths, guessed=roots, used=("/usr/lib/cgi-bin",))
    chosen = choose_roots(tree, declared, EarlierSyncs())
    scanned, _ = scan(tree, chosen.scope, Scanned(), reading_s_max=None)
    assert len(chosen.scope.roots) == len(paths)
    assert find_left_out(tree, chosen, scanned.listing) == ()
