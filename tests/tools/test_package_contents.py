"""What is in each of the two packages: the code, the manual and the licences."""

import os
import re
import subprocess
import sys
import sysconfig
import tomllib
from pathlib import Path

import pytest
from cryptography.hazmat.backends.openssl import backend
from lxml import etree
from make_package import CHECKOUT, DOCS, LIBRARIES, lay_out, move_lab
from package_changelog import read_maintainer
from package_documents import copyright_text, write_manual
from package_libraries import bundled_text, strip_objects
from package_lock import installed_versions

from paceline.cli.main import ENTRY_POINTS

PROJECT = tomllib.loads((CHECKOUT / "pyproject.toml").read_text())["project"]


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The files of the main package, without the libraries."""
    folder = tmp_path_factory.mktemp("packages")
    lay_out(folder / "main", PROJECT, [], None)
    move_lab(folder / "main", folder / "lab")
    return folder / "main"


@pytest.mark.parametrize("command", ENTRY_POINTS)
def test_command_works_without_the_lab_package_or_names_it(root: Path, command: str) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "paceline.cli.main", command, "--help"],
        cwd=root / LIBRARIES, env=os.environ | {"PYTHONPATH": str(root / LIBRARIES)},
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    if command in ("lab", "demo", "learn", "sim"):
        assert done.returncode == 1
        assert done.stderr.startswith(f"Error: 'paceline {command}' needs the package paceline-lab")
    else:
        assert (done.returncode, done.stderr) == (0, "")


def test_only_the_command_line_names_a_module_of_the_lab_package(root: Path) -> None:
    """The contracts on imports do not see a module that is started or imported by its name."""
    source, pattern = (
        root / LIBRARIES / "paceline",
        r"""(import |from |["'])paceline\.(lab|sim)\b""",
    )
    found = [path for path in source.rglob("*.py") if re.search(pattern, path.read_text())]
    assert found == [source / "cli/main.py"]


def test_every_relative_link_of_the_installed_manual_works(root: Path) -> None:
    links = [
        page.parent / link
        for page in (root / DOCS / "paceline").rglob("*.md")
        for text in [re.sub(r"(?ms)^ *```.*?^ *```|`[^`\n]*`", "", page.read_text())]
        for link in re.findall(r'(?:\]\(|<img src=")([^)\s#:"]+)[)#"]', text)
    ]
    assert len(links) > 100
    assert [link for link in links if not link.exists()] == []


def test_link_to_a_file_that_is_not_installed_becomes_text(tmp_path: Path) -> None:
    kept = "[a](../README.md#top) [b](https://example.org/b) [c](#c) [d](.) `[e](e)`"
    (tmp_path / "docs").mkdir()
    (tmp_path / "README.md").write_text("")
    (tmp_path / "docs/index.md").write_text(f"{kept} [`f.py`](../src/f.py#L1)")
    write_manual(tmp_path, tmp_path / "installed")
    assert (tmp_path / "installed/docs/index.md").read_text() == f"{kept} `f.py`"


def test_copyright_file_has_the_licence_of_each_library(tmp_path: Path) -> None:
    versions, site = installed_versions(), Path(sysconfig.get_path("purelib"))
    for record in site.glob("*.dist-info"):
        if record.name.split("-")[0].lower().replace("_", "-") in versions:
            (tmp_path / record.name).symlink_to(record)
    text = copyright_text("Apache-2.0", tmp_path)
    listed = re.findall(r"(?m)^  (\S+) (\S+): ", text.partition("=====")[0])
    assert {name.lower().replace("_", "-"): version for name, version in listed} == versions
    assert next(tmp_path.glob("msgspec-*/licenses/LICENSE")).read_text().strip() in text


def test_library_without_a_licence_file_stops_the_build(tmp_path: Path) -> None:
    (tmp_path / "sample-1.dist-info").mkdir()
    (tmp_path / "sample-1.dist-info/METADATA").write_text("Name: sample\nVersion: 1\n")
    with pytest.raises(LookupError, match="sample has no licence file"):
        copyright_text("Apache-2.0", tmp_path)


def test_list_of_libraries_has_the_versions_that_they_report(tmp_path: Path) -> None:
    versions, site = installed_versions(), Path(sysconfig.get_path("purelib"))
    for path in site.iterdir():
        if path.name.split("-")[0].lower().replace("_", "-") in {*versions, "yaml"}:
            (tmp_path / path.name).symlink_to(path)
    blocks = re.findall(r"(?m)^(\S+) (\d\S*)\n((?:    .*\n)*)", bundled_text(tmp_path))
    assert {name.lower().replace("_", "-"): version for name, version, _ in blocks} == versions
    parts = {name: text for name, _, text in blocks}
    assert f" openssl {backend.openssl_version_text().split()[1]}\n" in parts["cryptography"]
    assert f" libxml2 {'.'.join(map(str, etree.LIBXML_VERSION))}\n" in parts["lxml"]
    header = (site / "lxml/includes/libexslt/exsltconfig.h").read_text()
    assert " libexslt {}\n".format(*re.findall(r'DOTTED_VERSION "(.*)"', header)) in parts["lxml"]


def test_strip_leaves_alone_what_auditwheel_has_patched(tmp_path: Path) -> None:
    options = {"plain.so": [], "patched.so": ["-Wl,-rpath,$ORIGIN/a.libs"], "a.libs/libz.so": []}
    (tmp_path / "a.libs").mkdir()
    for name, extra in options.items():
        words = ["cc", "-g", "-shared", *extra, "-o", tmp_path / name, "-x", "c", "-"]
        subprocess.run(words, input=b"int answer(void) { return 42; }", check=True)
    strip_objects(tmp_path)
    stripped = [name for name in options if b".symtab" not in (tmp_path / name).read_bytes()]
    assert stripped == ["plain.so"]


@pytest.mark.parametrize(
    ("environment", "expected"),
    [
        ({"EMAIL": "private@example.org"}, "The Paceline developers"),
        ({"DEBEMAIL": "a@example.org", "DEBFULLNAME": "Zoë Ng"}, "Zoë Ng <a@example.org>"),
        ({"DEBEMAIL": "Ann Lee <a@example.org>"}, "Ann Lee <a@example.org>"),
    ],
)
def test_maintainer_is_whoever_builds(environment: dict[str, str], expected: str) -> None:
    assert str(read_maintainer(environment)) == expected


@pytest.mark.parametrize(
    ("variable", "value"),
    [("DEBEMAIL", "nobody"), ("DEBEMAIL", "a@b\nDepends: c"), ("DEBFULLNAME", "A\nDepends: c")],
)
def test_maintainer_that_would_break_the_package_is_refused(variable: str, value: str) -> None:
    with pytest.raises(ValueError, match=variable):
        read_maintainer({variable: value})
