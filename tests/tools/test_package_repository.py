"""`./dev repository` with tiny packages, and real apt and dnf that install them over loopback.

They run in a sandbox with its own /etc, /var and /opt, in which the rest is read-only.
`tests/lab/test_repository.py` does the same with the real packages.
"""

import dataclasses
import fcntl
import itertools
import os
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import package_repository
import pytest
from package_repository import KINDS, RepositoryError
from tests.forgetful_disk import ForgetfulDisk
from tests.repositories import KEY, OTHER_KEY, keyring, make_rpm, node_lines

CHECKOUT = Path(__file__).resolve().parents[2]
URL = "https://example.org/paceline"
UPGRADE = {"apt": "apt update; apt install -y paceline", "dnf": "dnf -y upgrade --refresh paceline"}
Releases = dict[str, list[Path]]
Node = Callable[[str], subprocess.CompletedProcess[str]]


def with_real_tools(test: Callable[..., None]) -> Callable[..., None]:
    return pytest.mark.long(pytest.mark.extra(pytest.mark.usefixtures("keys")(test)))


@pytest.fixture(scope="module")
def keys() -> Iterator[None]:
    with keyring():
        yield


def make_deb(folder: Path, version: str, text: str) -> Path:
    for name in ("DEBIAN", "opt"):
        (folder / "tree" / name).mkdir(parents=True)
        (folder / "tree" / name).chmod(0o755)
    (folder / "tree/opt/release").write_text(f"{text}\n")
    (folder / "tree/DEBIAN/control").write_text(
        f"Package: paceline\nVersion: {version}\nArchitecture: all\nMaintainer: x\nDescription: x\n"
    )
    deb = folder / "-any name.deb"
    subprocess.run(["dpkg-deb", "--root-owner-group", "-b", folder / "tree", deb], check=True)
    return deb


def make_release(folder: Path, version: str, text: str) -> list[Path]:
    """Return a .deb and an .rpm, each with this text in /opt/release."""
    deb = make_deb(folder, version, text)
    files = f"%install\necho {text} | install -D /dev/stdin %{{buildroot}}/opt/release\n"
    return [deb, make_rpm(folder, "paceline", version, body=f"{files}%files\n/opt/release")]


@pytest.fixture(scope="module")
def releases(tmp_path_factory: pytest.TempPathFactory) -> Releases:
    versions = {"first": "1+1.g1", "second": "1+2.g0", "changed": "1+1.g1"}
    return {
        text: make_release(tmp_path_factory.mktemp(text), version, text)
        for text, version in versions.items()
    }


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    return tmp_path / "our packages"


@pytest.fixture
def url(folder: Path) -> Iterator[str]:
    handler = partial(SimpleHTTPRequestHandler, directory=folder)
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def node(tmp_path: Path) -> Node:
    """Runs a script on a system that has no package and no repository."""
    root = tmp_path / "node"
    for name in (
        "etc/apt/keyrings", "etc/apt/sources.list.d", "etc/apt/apt.conf.d", "etc/apt/preferences.d",
        "etc/yum.repos.d", "etc/dnf/vars", "var/lib/dpkg/updates", "var/lib/dpkg/info",
        "var/cache/apt", "var/log/apt", "var/tmp", "opt", "root", "run", "tmp",
    ):  # fmt: skip
        (root / name).mkdir(parents=True)
    for name in ("passwd", "group", "os-release"):
        shutil.copy(f"/etc/{name}", root / "etc")
    shutil.copytree("/etc/alternatives", root / "etc/alternatives", symlinks=True)
    (root / "var/lib/dpkg/status").touch()
    (root / "etc/dnf/vars/releasever").write_text("9\n")
    (root / "etc/dnf/dnf.conf").write_text("[main]\nassumeyes=1\nskip_if_unavailable=0\n")
    (root / "etc/apt/apt.conf").write_text('APT::Get::Assume-Yes "1"; APT::Sandbox::User "root";')
    own = [("--bind", path, f"/{path.name}") for path in root.iterdir()]
    sandbox = (
        "bwrap", "--unshare-pid", "--die-with-parent", "--ro-bind", "/", "/", "--dev", "/dev",
        "--proc", "/proc", *itertools.chain(*own), "--chdir", "/",
    )  # fmt: skip
    environment = {"PATH": f"{os.environ['PATH']}:/usr/sbin", "HOME": "/root"}
    return lambda script: subprocess.run(
        [*sandbox, "sh", "-ec", script],
        env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
    )  # fmt: skip


def run(*words: object, key: str = KEY, url: str = URL, **options: object):
    program = CHECKOUT / "tools/package_repository.py"
    return subprocess.run(
        [sys.executable, program, f"--key={key}", f"--url={url}", *map(str, words)],
        capture_output=True, text=True, umask=0o077, check=False, **options,
    )  # fmt: skip


def add(folder: Path, packages: list[Path], **options: str) -> str:
    done = run(folder, *packages, **options)
    assert done.returncode == 0, done.stderr
    return done.stdout


def contents(folder: Path) -> dict[Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in folder.rglob("*")}


def installed_after(node: Node, script: str) -> str:
    done = node(f"{script}\ncat /opt/release")
    assert done.returncode == 0, done.stdout
    return done.stdout.split()[-1]


def wait_for_next_second() -> None:
    """HTTP and apt tell a newer index by its time, in whole seconds."""
    time.sleep(1.01 - time.time() % 1)


@with_real_tools
@pytest.mark.parametrize("tool", ["apt", "dnf"])
def test_node_installs_upgrades_and_goes_back(
    tool: str, folder: Path, url: str, node: Node, releases: Releases
) -> None:
    printed = add(folder, releases["first"], url=url)
    assert installed_after(node, node_lines(printed, tool)) == "first"
    wait_for_next_second()
    add(folder, releases["second"])
    assert installed_after(node, UPGRADE[tool]) == "second"
    back = {"apt": "apt install --allow-downgrades paceline=", "dnf": "dnf downgrade paceline-"}
    assert installed_after(node, f"{tool} clean all; {back[tool]}1+1.g1") == "first"


@with_real_tools
@pytest.mark.parametrize(("tool", "reason"), [("apt", "NO_PUBKEY"), ("dnf", "GPG signature")])
def test_node_refuses_a_repository_with_another_key(
    tool: str, reason: str, folder: Path, url: str, node: Node, releases: Releases
) -> None:
    installed_after(node, node_lines(add(folder, releases["first"], url=url), tool))
    trusted = (folder / "paceline.asc").read_bytes()
    shutil.rmtree(folder)
    wait_for_next_second()
    add(folder, releases["second"], key=OTHER_KEY)
    (folder / "paceline.asc").write_bytes(trusted)
    assert reason in node(UPGRADE[tool]).stdout
    assert installed_after(node, "") == "first"


@with_real_tools
def test_dnf_refuses_a_package_with_another_key_in_a_trusted_index(
    folder: Path, url: str, node: Node, releases: Releases, tmp_path: Path
) -> None:
    printed = add(folder, releases["first"], url=url)
    add(tmp_path / "other", releases["second"], key=OTHER_KEY)
    shutil.copytree(tmp_path / "other/dnf/packages", folder / "dnf/packages", dirs_exist_ok=True)
    add(folder, releases["first"])
    assert "GPG check FAILED" in node(node_lines(printed, "dnf")).stdout


@with_real_tools
def test_later_release_changes_only_indexes_and_all_can_be_served(
    folder: Path, releases: Releases
) -> None:
    add(folder, releases["first"])
    before = contents(folder)
    assert "already had" in add(folder, releases["first"])
    printed = add(folder, releases["second"])
    assert "Added paceline_1+2.g0_all.deb\nAdded paceline-1+2.g0-1.noarch.rpm\n" in printed
    after = contents(folder)
    changed = {path.name for path in before if after[path] != before[path]}
    assert changed == {"Packages", "Packages.gz", "InRelease", "repomd.xml", "repomd.xml.asc"}
    assert {path.lstat().st_mode for path in (folder, *after)} == {0o40755, 0o100644}
    assert sorted(os.listdir(folder)) == ["apt", "dnf", "paceline.asc"]


@with_real_tools
def test_refused_command_changes_nothing(folder: Path, releases: Releases, tmp_path: Path) -> None:
    add(folder, releases["first"])
    before, (deb, rpm) = contents(folder), releases["second"]
    for package in (deb, rpm):
        (tmp_path / f"short{package.suffix}").write_bytes(package.read_bytes()[:-30])
    for reason, packages, key in (
        ("short.deb is damaged", [rpm, tmp_path / "short.deb"], KEY),
        ("short.rpm is damaged", [deb, tmp_path / "short.rpm"], KEY),
        ("_all.deb with other contents", releases["changed"][:1], KEY),
        ("noarch.rpm with other contents", [deb, releases["changed"][1]], KEY),
        ("its nodes would refuse", [deb], OTHER_KEY),
        ("gpg has no secret key 'nobody'", [deb], "nobody"),
        ("Import this file first", [deb], str(folder / "paceline.asc")),
        ("several keys match", [deb], "packages"),
        ("has expired", [deb], "Expired"),
    ):
        done = run(folder, *packages, key=key)
        assert (done.returncode, done.stdout) == (1, "") and reason in done.stderr, done.stderr
        assert contents(folder) == before


@with_real_tools
@pytest.mark.parametrize("kind", ["apt", "dnf"])
def test_damaged_earlier_release_is_named(kind: str, folder: Path, releases: Releases) -> None:
    add(folder, releases["first"])
    [package] = (folder / kind / "packages").iterdir()
    package.write_bytes(package.read_bytes()[:-30])
    before = contents(folder)
    for release in ("first", "second"):
        assert f"Error: {package} is damaged" in run(folder, *releases[release]).stderr
    assert contents(folder) == before
    package.unlink()
    assert f"Added {package.name}" in add(folder, releases["first"])


@with_real_tools
def test_failure_leaves_no_new_folder_and_a_foreign_one_is_refused(
    folder: Path, releases: Releases
) -> None:
    assert "other contents" in run(folder, *releases["first"], *releases["changed"]).stderr
    assert f"{folder} is not a folder" in run(folder / "below", *releases["first"]).stderr
    assert not folder.exists()
    (folder / "apt").mkdir(parents=True)
    assert "Choose another folder" in run(folder, *releases["first"]).stderr
    lock = os.open(folder, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    assert "another command is changing" in run(folder, *releases["first"]).stderr
    os.close(lock)
    assert contents(folder) == {folder / "apt": None}


@pytest.mark.parametrize("failing", ["a.rpm", "b.deb", "InRelease", "repomd.xml"])
def test_failure_while_publishing_is_undone(
    failing: str, folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    new = ("apt/InRelease", "apt/packages/b.deb", "dnf/packages/a.rpm", "dnf/repodata/repomd.xml")
    write_files(folder, new[0])
    write_files(tmp_path / "new", *new)
    before, replace = contents(folder), os.replace

    def replace_or_fail(source: Path, target: Path) -> None:
        if source.name == "InRelease":
            assert (folder / "apt/packages/b.deb").exists(), "an index follows its packages"
        if source.name == failing:
            raise OSError("No space left on device")
        replace(source, target)

    monkeypatch.setattr(os, "replace", replace_or_fail)
    with pytest.raises(OSError, match="No space"):
        package_repository.publish(tmp_path / "new", folder, tmp_path / "replaced")
    assert contents(folder) == before


@pytest.mark.parametrize("last", ["packages", "b.deb", "InRelease"])
def test_ctrl_c_just_after_a_step_is_undone(
    last: str, folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_files(folder, "apt/InRelease")
    write_files(tmp_path / "new", "apt/InRelease", "apt/packages/b.deb")
    before = contents(folder)

    def interrupt(call: Callable[..., None], path: Path, *more: object) -> None:
        call(path, *more)
        if Path(path).name == last:
            raise KeyboardInterrupt

    for name in ("mkdir", "replace"):
        monkeypatch.setattr(os, name, partial(interrupt, getattr(os, name)))
    with pytest.raises(KeyboardInterrupt):
        package_repository.publish(tmp_path / "new", folder, tmp_path / "replaced")
    assert contents(folder) == before


def write_files(root: Path, *names: str) -> None:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(root.name)


def test_release_survives_a_power_loss_and_its_index_reaches_the_disk_last(
    folder: Path, tmp_path: Path, disk: ForgetfulDisk, monkeypatch: pytest.MonkeyPatch
) -> None:
    names = ("paceline.asc", "apt/packages/b.deb", "apt/InRelease")
    replace = os.replace

    def replace_after_a_power_loss(source: Path, target: Path) -> None:
        assert (folder / names[0]).exists() or source.name == names[0], "the key marks the folder"
        if source.name == "InRelease":
            disk.lose_power(folder / "apt")
            assert (folder / "apt/packages/b.deb").exists()
        replace(source, target)

    monkeypatch.setattr(os, "replace", replace_after_a_power_loss)
    with package_repository.staging_in(folder) as staging:
        write_files(staging / "new", *names)
        package_repository.publish(staging / "new", folder, staging / "replaced")
    disk.lose_power(tmp_path)
    assert [(folder / name).read_text() for name in names] == ["new"] * 3


def test_stage_indexes_old_and_new_packages_and_replaces_none(
    folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With dpkg-deb alone, which CI has."""
    indexed: list[str] = []
    kind = dataclasses.replace(
        KINDS[".deb"], index=lambda new, *_: indexed.extend(sorted(os.listdir(new / "packages")))
    )
    monkeypatch.setitem(KINDS, ".deb", kind)
    first, changed, second = (
        make_deb(tmp_path / text, version, text) for text, version in ("a1", "b1", "c2")
    )
    (folder / "apt/packages").mkdir(parents=True)
    published = Path(shutil.copy(first, folder / "apt/packages/paceline_1_all.deb"))
    added = package_repository.stage(kind, [first, second], folder, tmp_path / "new", "")
    assert added == os.listdir(tmp_path / "new/apt/packages") == ["paceline_2_all.deb"]
    assert indexed == [published.name, *added]
    with pytest.raises(RepositoryError, match="with other contents"):
        package_repository.stage(kind, [changed], folder, tmp_path / "changed", "")
    os.truncate(published, published.stat().st_size - 30)
    with pytest.raises(RepositoryError, match=r"1_all\.deb is damaged"):
        package_repository.stage(kind, [second], folder, tmp_path / "damaged", "")


def test_folder_of_another_command_program_or_key_is_refused(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with package_repository.staging_in(folder) as staging:
        with pytest.raises(RepositoryError, match="another command"):
            package_repository.add_packages(folder, [], "OURS")
        assert staging.exists()
    assert not folder.exists()
    write_files(folder, "dnf/theirs")
    with pytest.raises(RepositoryError, match="did not make it"):
        package_repository.check_folder(folder, "OURS")
    write_files(folder, "paceline.asc")
    listing = "pub:-:2048:1:A:1:::-:::scSC:\nfpr:::::::::THEIRS:\n"
    monkeypatch.setattr(package_repository, "run", lambda *_: listing)
    package_repository.check_folder(folder, "THEIRS")
    with pytest.raises(RepositoryError, match="would refuse OURS"):
        package_repository.check_folder(folder, "OURS")


def test_folder_that_would_make_the_checkout_dirty_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    checkout = tmp_path / "checkout"
    subprocess.run(["git", "init", "--quiet", checkout], check=True)
    (checkout / ".gitignore").write_text("dist/\n")
    monkeypatch.setattr(package_repository, "CHECKOUT", checkout)
    monkeypatch.setattr(os, "umask", lambda _: 0)
    assert package_repository.main([f"{checkout}/repo", f"--key={KEY}", f"--url={URL}"]) == 1
    assert "repo is inside the checkout" in capsys.readouterr().err
    for allowed in (checkout / "dist/repo", tmp_path / "repo"):
        package_repository.check_outside_source(allowed)


@pytest.mark.parametrize(
    ("package", "url", "reason"),
    [
        ("none.deb", URL, "there is no file"),
        ("a.txt", URL, "neither a .deb nor an .rpm"),
        ("a.deb", URL, "apt-ftparchive, dpkg-deb, gpg\nInstall them: apt install apt-utils dpkg"),
        ("a.deb", "http://a/b c", "write a space as %20"),
    ],
)
def test_missing_package_or_tool_is_named(
    package: str, url: str, reason: str, folder: Path, tmp_path: Path
) -> None:
    for name in ("a.txt", "a.deb"):
        (tmp_path / name).touch()
    done = run(folder, tmp_path / package, url=url, env=os.environ | {"PATH": str(tmp_path)})
    assert done.returncode != 0 and reason in done.stderr
    assert not folder.exists()
