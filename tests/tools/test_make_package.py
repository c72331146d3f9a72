"""Versions, locked libraries and repeatable builds of the packages."""

import hashlib
import itertools
import os
import platform
import re
import shutil
import subprocess
import sys
import tomllib
import zipfile
from dataclasses import replace
from pathlib import Path

import package_lock
import pytest
from make_package import CHECKOUT, describe_build
from package_lock import LOCK, LockError, fetch_wheels, installed_versions
from package_scripts import FIND_PYTHON

from paceline import PCS_RELEASE, __version__
from paceline.adapters.host.own_build import Commit, find_commit

OLDER = Commit(hash="f" * 40, committed_s=1_800_000_000, authored_s=1_700_000_000)
REBASED_WITH_IT = replace(OLDER, hash="9" * 40, authored_s=OLDER.authored_s + 1)
NEWER = Commit(hash="0" * 40, committed_s=OLDER.committed_s + 1, authored_s=1_600_000_000)
NOW_S = 1_900_000_000
NEXT_VERSION = re.sub(r"\d+$", lambda patch: str(int(patch[0]) + 1), __version__)
ASCENDING = (
    "0.1.0",
    describe_build(None, now_s=NOW_S).version,
    describe_build(None, now_s=NOW_S + 1).version,
    describe_build(OLDER, now_s=NOW_S + 9).version,
    describe_build(replace(OLDER, is_dirty=True), now_s=NOW_S).version,
    describe_build(replace(OLDER, is_dirty=True), now_s=NOW_S + 1).version,
    describe_build(REBASED_WITH_IT, now_s=NOW_S).version,
    describe_build(NEWER, now_s=NOW_S).version,
    NEXT_VERSION,
)
BUILD_INPUTS = (
    ".gitattributes", ".gitignore", "CHANGELOG.md", "README.md", "docs/man", LOCK.name,
    "pyproject.toml", "src", "tools",
)  # fmt: skip


def run(*words: object, folder: Path | None = None, **environment: str) -> str:
    done = subprocess.run(
        list(map(str, words)),
        cwd=folder, env=os.environ | environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def git(folder: Path, *words: object) -> str:
    who = ("-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false")
    return run("git", *who, *words, folder=folder)


def make_repository(folder: Path, names: tuple[str, ...]) -> Path:
    """Commit these files of the checkout, on top of one other commit."""
    for name in git(CHECKOUT, "ls-files", "-co", "--exclude-standard", *names).splitlines():
        if (CHECKOUT / name).exists():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(CHECKOUT / name, folder / name)
    git(folder, "init", "--quiet")
    git(folder, "commit", "--quiet", "--allow-empty", "--message=first")
    git(folder, "add", "--all")
    git(folder, "commit", "--quiet", "--message=second")
    return folder


def unpack_archive(repository: Path, folder: Path) -> Path:
    folder.mkdir()
    git(repository, "archive", f"--output={folder}.tar", "HEAD")
    run("tar", "-xf", f"{folder}.tar", folder=folder)
    return folder


@pytest.fixture
def small(tmp_path: Path) -> Path:
    return make_repository(tmp_path / "small", (".gitattributes", "src/paceline/commit.txt"))


def test_dpkg_sorts_builds_by_age() -> None:
    for older, newer in itertools.pairwise(ASCENDING):
        run("dpkg", "--compare-versions", older, "lt", newer)


@pytest.mark.machines  # That suite installs rpm.
def test_rpm_sorts_builds_by_age() -> None:
    for older, newer in itertools.pairwise(ASCENDING):
        assert run("rpm", "--eval", f"%{{lua: print(rpm.vercmp('{older}', '{newer}'))}}") == "-1"


def test_shallow_clone_and_archive_know_the_same_commit(small: Path, tmp_path: Path) -> None:
    commit = find_commit(small / "src/paceline")
    assert commit is not None
    assert (commit.hash, commit.is_dirty) == (git(small, "rev-parse", "HEAD"), False)
    git(tmp_path, "clone", "--quiet", "--depth=1", small.as_uri(), "shallow")
    assert find_commit(tmp_path / "shallow/src/paceline") == commit
    assert find_commit(unpack_archive(small, tmp_path / "archive") / "src/paceline") == commit


@pytest.mark.parametrize("name", ["commit.txt", "new.py"])
def test_changed_or_new_file_makes_the_commit_dirty(small: Path, name: str) -> None:
    (small / "src/paceline" / name).write_text("changed")
    commit = find_commit(small / "src/paceline")
    assert commit is not None
    assert commit.label == f"g{git(small, 'rev-parse', 'HEAD')[:8]}.dirty"


def test_copy_inside_another_repository_does_not_take_its_commit(small: Path) -> None:
    shutil.copytree(small / "src", small / "vendor/src")
    assert find_commit(small / "vendor/src/paceline") is None


def test_only_paceline_adds_the_commit_to_its_version() -> None:
    programs, head = Path(sys.executable).parent, git(CHECKOUT, "rev-parse", "HEAD")[:8]
    shown = run(programs / "paceline", "--version")
    assert shown.removesuffix(".dirty") == f"{__version__}+g{head}"
    assert run(programs / "pcs", "--version") == PCS_RELEASE
    assert run(programs / "crm_mon", "--version") == f"Paceline {__version__}"


def test_changelog_begins_with_this_version() -> None:
    changelog = (CHECKOUT / "CHANGELOG.md").read_text()
    assert re.findall(r"^## ([\d.]+), \d{4}-", changelog, re.MULTILINE)[0] == __version__


def test_manual_names_no_commit() -> None:
    for page in (CHECKOUT / "CHANGELOG.md", *(CHECKOUT / "docs").rglob("*.md")):
        text = page.read_text()
        assert re.findall(r"`(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{7,8}`", text) == [], page


def test_lock_has_a_hash_for_each_library_that_the_tests_run_with() -> None:
    pins = re.findall(r"^(\S+)==(\S+) \\\n    --hash=sha256:", LOCK.read_text(), re.MULTILINE)
    assert dict(pins) == installed_versions(), "run ./dev setup, or ./dev lock"
    assert "://" not in LOCK.read_text()
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["project"]
    for wanted in map(package_lock.Requirement, project["dependencies"]):
        assert dict(pins)[wanted.name] in wanted.specifier, "run ./dev lock"


def test_wheel_with_another_hash_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    wheel = tmp_path / "sample-1-py3-none-any.whl"
    with zipfile.ZipFile(wheel, "w") as content:
        content.writestr("sample-1.dist-info/METADATA", "Name: sample\nVersion: 1\n")
        content.writestr("sample-1.dist-info/WHEEL", "Wheel-Version: 1.0\n")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(tmp_path))
    lock, cache = tmp_path / "lock.txt", tmp_path / "cache"
    lock.write_text(f"sample==1 --hash=sha256:{'0' * 64}\n")
    with pytest.raises(LockError, match="DO NOT MATCH THE HASHES"):
        fetch_wheels(lock, cache)

    text = f"sample==1 --hash=sha256:{hashlib.sha256(wheel.read_bytes()).hexdigest()}\n"
    lock.write_text(text)
    kept = cache / f"{platform.machine()}-{hashlib.sha256(text.encode()).hexdigest()[:16]}"
    kept.mkdir()
    (kept / wheel.name).write_text("damaged in the cache")
    with pytest.raises(LockError, match="does not match"):
        fetch_wheels(lock, cache)


@pytest.mark.long
@pytest.mark.parametrize("kind", ["deb", pytest.param("rpm", marks=pytest.mark.extra)])
def test_clone_and_archive_of_a_commit_give_the_same_bytes(kind: str, tmp_path: Path) -> None:
    clone = make_repository(tmp_path / "clone", BUILD_INPUTS)
    archive = unpack_archive(clone, tmp_path / "archive")
    fetch_wheels()
    made = []
    for folder, umask, zone in ((clone, "022", "UTC"), (archive, "077", "JST-9")):
        (folder / "build").mkdir()
        (folder / "build/wheels").symlink_to(CHECKOUT / "build/wheels")
        line = f"umask {umask}; {sys.executable} tools/make_package.py {kind}"
        made.append(Path(run("sh", "-c", line, folder=folder, TZ=zone)))
    assert made[0].name == made[1].name
    assert f".g{git(clone, 'rev-parse', 'HEAD')[:8]}" in made[0].name
    first, second = (
        {each.name: hashlib.sha256(each.read_bytes()).hexdigest() for each in one.parent.iterdir()}
        for one in made
    )
    assert len(first) == 2 and first == second


@pytest.mark.long
def test_wheel_records_version_and_commit(tmp_path: Path) -> None:
    clone = make_repository(tmp_path / "clone", BUILD_INPUTS)
    run(sys.executable, "-m", "hatchling", "build", "--target=wheel", folder=clone)
    [wheel] = (clone / "dist").glob(f"paceline-{__version__}-*.whl")
    with zipfile.ZipFile(wheel) as content:
        assert content.namelist().count("paceline/commit.txt") == 1
        stamp = content.read("paceline/commit.txt").decode()
    assert stamp.strip() == git(clone, "log", "-1", "--format=%H %ct %at")


@pytest.mark.parametrize(
    ("default", "chosen"), [("3.9", "python3.12"), ("3.15", "python3"), ("3.99", "python3.12")]
)
def test_package_links_a_python_that_it_has_libraries_for(
    default: str, chosen: str, tmp_path: Path
) -> None:
    for name, version in (("python3", default), ("python3.12", "3.12")):
        (tmp_path / name).write_text(f"#!/bin/sh\necho {version}\n")
        (tmp_path / name).chmod(0o755)
    words = ["/bin/sh", "-ec", f"{FIND_PYTHON}\necho $found"]
    assert subprocess.check_output(words, env={"PATH": str(tmp_path)}, text=True).endswith(
        f"/{chosen}\n"
    )
