"""A sync leaves the files of another version of a package alone. dpkg and rpm are the real ones."""

import shutil
import subprocess
from pathlib import Path

import pytest
from tests.commands.service.synced_nodes import FolderCluster, FolderNode
from tests.commands.service.test_sync import as_root

from paceline.commands.service.sync.packages import find_package_conflicts
from paceline.ports.file_calls import Declared
from paceline.ports.host_calls import HostChanged

pytestmark = as_root
PAGE, SETTINGS = "usr/share/blog/index.html", "etc/site/blog.conf"
CONTROL = "Package: blog\nVersion: {}\nArchitecture: all\nMaintainer: a\nDescription: a\n"
SPEC = """Name: blog\nVersion: {}\nRelease: 1\nSummary: a\nLicense: MIT\nBuildArch: noarch
%description\n%files\n/usr/share/blog\n%config /etc/site/blog.conf\n"""


def run(*argv: object) -> None:
    subprocess.run([*map(str, argv)], check=True, capture_output=True)


def install(node: FolderNode, tool: str, version: int) -> None:
    """Build and install the package, and let the node's questions go to its own database."""
    top = node.root.parent / f"build{version}"
    files = {PAGE: str(version), SETTINGS: "usual"}
    if tool == "dpkg":
        files |= {"DEBIAN/control": CONTROL.format(version), "DEBIAN/conffiles": f"/{SETTINGS}\n"}
    for name, text in files.items():
        (top / "files" / name).parent.mkdir(0o755, parents=True, exist_ok=True)
        (top / "files" / name).write_text(text)
    options = [f"--root={node.root}"]
    if tool == "dpkg":
        run("dpkg-deb", "--nocheck", "-Znone", "--build", top / "files", top / "blog.deb")
        (node.root / "var/lib/dpkg").mkdir(parents=True, exist_ok=True)
        run("dpkg", *options, "--log=/dev/null", "--install", top / "blog.deb")
    else:
        options.append("--dbpath=/var/lib/rpm")
        (top / "spec").write_text(SPEC.format(version))
        run("rpmbuild", "-bb", f"-D_topdir {top}", f"--buildroot={top}/files", top / "spec")
        run("rpm", *options, "--upgrade", "--nodeps", *top.glob("RPMS/*/*.rpm"))

    def change(program):
        if not program.argv[0].startswith(tool):
            return HostChanged()
        argv = [program.argv[0], *options, *program.argv[1:]]
        return HostChanged(out=subprocess.run(argv, capture_output=True, text=True).stdout)

    node.change = change


@pytest.mark.parametrize("tool", ["dpkg", pytest.param("rpm", marks=pytest.mark.long)])
def test_only_edited_files_of_another_version_are_copied(tmp_path: Path, monkeypatch, tool):
    if not shutil.which("rpmbuild" if tool == "rpm" else tool):
        pytest.skip(f"{tool} is not installed")
    cluster = FolderCluster(tmp_path, monkeypatch, "ab")
    cluster.declared = Declared(paths=("/etc/site", "/usr/share/blog"))
    a, b = cluster.nodes.values()

    def refusal(source, *only, **options):
        prepared, paths = cluster.prepare(source, *only, **options), tuple(map(str.encode, only))
        return "".join(
            each.message for each in find_package_conflicts(cluster.site().nodes, prepared, paths)
        )

    for node in (a, b):
        install(node, tool, 1)
    cluster.sync("a")
    install(a, tool, 2)
    a.write(SETTINGS, "edited")
    assert "package blog on b, which has version 1" in refusal("a")
    assert "package blog on a, which has version 2" in refusal("b", overwrites=True)
    assert not refusal("a", "/etc/site")
    a.write(PAGE, "edited")
    assert not refusal("a")
    (a.root / PAGE).unlink()
    assert not refusal("a")
