"""Deploy scripts of earlier releases, on files that the code of those releases has synced."""

import shutil
from contextlib import contextmanager
from importlib import import_module
from types import SimpleNamespace

import msgspec
import pytest
from tests.commands.service.test_add import NODES, WEB
from tests.commands.service.test_site_layouts import RELEASE, ROOT, cluster_with, lay_out
from tests.commands.service.test_sync import as_root
from tests.commands.service.test_verify import SITE
from tests.released.old_release import old_release
from tests.released.old_replica import modules_of
from tests.released.test_mixed_sync import convert

from paceline.adapters.service_files.requests import LocalServiceFiles
from paceline.model.errors import refusal
from paceline.ports.file_calls import FilesHandled
from paceline.ports.host_calls import InspectHost

COMMITS = {"0.5.0": "8f639dd6", "0.6.0": "cfb9d1cf"}
SYNC = "paceline service sync web --yes"
SHOP, PAGE = "/var/www/shop/public", "var/www/shop/public/index.html"
MARKER = "var/www/shop/package.json"
LONG = pytest.mark.long


@pytest.fixture(scope="module")
def releases():
    files, found = "adapters.service_files", {}
    names = (f"{files}.requests", f"{files}.trial", "model.errors", "ports.file_calls")
    for version, commit in COMMITS.items():
        with modules_of(old_release(commit)):
            modules = {x.rpartition(".")[2]: import_module(f"paceline.{x}") for x in names}
        found[version] = SimpleNamespace(**modules)
    return found


@contextmanager
def nodes_with(old, names=NODES):
    """Let a release's code choose, read and record the files on these nodes."""

    def open_files(state, system, root):
        if state.parent.name not in names:
            return LocalServiceFiles(state, system, root)
        today = SimpleNamespace(
            change=system.change, inspect=lambda x: system.inspect(convert(x, InspectHost))
        )

        def handle(call):
            try:
                request = convert(call, old.file_calls.HandleFiles)
                answer = old.requests.LocalServiceFiles(state, today, root).handle(request)
            except (msgspec.DecodeError, old.errors.InvalidRequestError) as error:
                raise refusal("bad-request", str(error)) from error
            return convert(answer, FilesHandled)

        return SimpleNamespace(handle=handle)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(old.trial, "SETTLE_S", 0)
        patch.setattr("tests.commands.nodes_in_memory.LocalServiceFiles", open_files)
        if not hasattr(old.file_calls, "Usage"):
            patch.setattr("paceline.commands.service.sync.declared.GIT", "no default exclusion")
        yield


@pytest.fixture
def site(releases, tmp_path, monkeypatch):
    """Return a function that makes a site, and has each of some releases sync a change."""
    monkeypatch.setattr("paceline.adapters.service_files.trial.SETTLE_S", 0)

    def make(root, layout, *versions, prepare=lambda _top: None):
        cluster = cluster_with(tmp_path, f"DocumentRoot {root}\n", layout)
        tops = [tmp_path / name / "root" for name in NODES]
        for top in tops:
            prepare(top)
        cluster.run(WEB)
        for version in versions:
            lay_out(tops[0], f"etc/apache2/{version}")
            with nodes_with(releases[version]):
                cluster.attempt(SYNC)  # Today's command fails if they cannot compare a part.
            assert (tops[1] / f"etc/apache2/{version}").exists()
        return cluster, *tops

    return make


@pytest.mark.parametrize(
    "versions", ["0.5.0", *(pytest.param(x, marks=LONG) for x in ("", "0.5.0 0.6.0"))]
)
def test_page_beside_a_package_json_is_delivered(site, versions):
    cluster, one, two = site(SHOP, f"{PAGE} {MARKER}", *versions.split())
    for text in ("second", "third"):
        (one / PAGE).write_text(text)
        cluster.run(SYNC, is_terminal=False)
        assert (two / PAGE).read_text() == text


@LONG
@pytest.mark.parametrize("version", COMMITS)
def test_page_is_delivered_to_a_standby_that_is_not_upgraded_yet(site, releases, version):
    cluster, one, two = site(SHOP, f"{PAGE} {MARKER}", "0.5.0")
    for text in ("second", "third"):
        (one / PAGE).write_text(text)
        with nodes_with(releases[version], ["node2"]):
            assert "could not be compared" in cluster.run(SYNC, 1, is_terminal=False)
        assert (two / PAGE).read_text() == text


def give_away(top):
    shutil.chown(top / PAGE, "www-data")


@as_root
@pytest.mark.parametrize("version", ["0.5.0", pytest.param("0.6.0", marks=LONG)])
def test_page_of_the_web_user_is_delivered_from_the_standby(site, version):
    cluster, one, two = site(SHOP, PAGE, version, prepare=give_away)
    lay_out(two, MARKER)
    cluster.run(f"paceline service files add web {SHOP}")
    (two / PAGE).write_text("second")
    cluster.run(f"{SYNC} --from node2", is_terminal=False)
    assert (one / PAGE).read_text() == "second"


def test_application_that_was_always_left_out_stays_so_and_a_new_one_is_synced(site):
    cluster, one, two = site(SHOP, f"{PAGE} {MARKER}", "0.6.0")
    (one / PAGE).write_text("second")
    lay_out(one, "etc/apache2/new")
    cluster.run(SYNC, 1)
    lay_out(one, "srv/new/www/index srv/new/package.json")
    for name in NODES:
        cluster.system(name).write(SITE, f"DocumentRoot {SHOP}\nDocumentRoot /srv/new/www\n")
    assert f"{SHOP}: it seems to be part of an application" in cluster.run(SYNC, 1)
    assert (two / PAGE).read_text() == PAGE
    assert (two / "srv/new/www/index").exists()


@pytest.mark.parametrize(("root", "number"), [(ROOT, 1), ("/srv/app/current", 2)])
@LONG
def test_synced_release_link_is_followed_only_to_a_whole_release(site, root, number):
    cluster, one, two = site(root, RELEASE.format(1), "0.5.0")
    lay_out(one, RELEASE.format(2))
    cluster.run(SYNC, int(number == 1))
    assert (two / "srv/app/current/code").read_text() == f"srv/app/releases/{number}/code"


@LONG
def test_synced_repository_stays_synced_until_it_is_excluded(site):
    cluster, one, two = site("/srv/www", "srv/www/index srv/www/.git/HEAD", "0.5.0")
    for text in ("second", "third"):
        (one / "srv/www/.git/HEAD").write_text(text)
        cluster.run(SYNC)
        assert (two / "srv/www/.git/HEAD").read_text() == "second"
        cluster.run("paceline service files exclude web .git")
