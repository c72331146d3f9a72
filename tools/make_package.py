"""Make a package of this checkout: `./dev package [deb | rpm]`.

Everything is in /opt/paceline: a virtual environment for the system's Python, and its libraries in
the very versions that this checkout was tested with (those in .venv), for each Python that the
supported systems have: compiled modules say in their names which one they are for, so all lie side
by side. Pip fetches them where it always does. The package's scripts call `paceline install` and
`uninstall`.
"""

import argparse
import gzip
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import tomllib
import zipfile
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path

from packaging.requirements import Requirement

CHECKOUT = Path(__file__).resolve().parents[1]
PREFIX = Path("opt/paceline")
LIBRARIES = PREFIX / "libraries"
PYTHONS = ("3.11", "3.12", "3.13", "3.14")
"""Debian 12 has the first, Ubuntu 24.04 the second, Debian 13 the third."""
GLIBCS = ("2_17", "2_26", "2_28", "2_34")
"""Compiled libraries may need the newest of these: RHEL 9's."""
MAN = PREFIX / "share/man/man8"
DOC = Path("usr/share/doc/paceline")
DEPENDS = (
    f"python3 (>= {PYTHONS[0]})",
    "corosync (>= 3.1)",
    # Some releases of Ubuntu have no whole.
    "resource-agents | resource-agents-base",
    "iproute2",
    "kmod",
    "procps",
    "psmisc",
)
RECOMMENDS = (
    "resource-agents | resource-agents-extra",
    "pacemaker-resource-agents",
    "fence-agents | fence-agents-base",
)
LAB_NEEDS = ("bubblewrap", "uidmap", "nftables", "apache2-bin")
DESCRIPTION = (
    "Paceline keeps services running on a group of machines: it starts them, watches them,",
    "restarts them, moves them when a machine dies, and makes sure that what must run once never",
    "runs twice. It understands the commands of pcs and Pacemaker's cib.xml.",
)

CONTROL = """\
Package: paceline
Version: {version}
Architecture: {architecture}
Maintainer: The Paceline developers <paceline@localhost>
Section: admin
Priority: optional
Installed-Size: {size_kib}
Depends: {depends}
Recommends: {recommends}
Suggests: {suggests}
Description: {summary}
 {description}
"""
SPEC = """\
Name: paceline
Version: {version}
Release: 1
Summary: {summary}
License: {license}
# RHEL's own Python is older; it has newer ones beside it.
Requires: (python3 >= {oldest} or python3.12 or python3.11)
Requires: corosync >= 3.1
Requires: resource-agents
Requires: iproute
Requires: kmod
Requires: procps-ng
Requires: psmisc
Requires(post): shadow-utils
Recommends: fence-agents-all
AutoReqProv: no
%define debug_package %{{nil}}
%define __os_install_post %{{nil}}
%define _build_id_links none
%description
{description}
%install
cp -a {root}/. %{{buildroot}}/
%files
/{prefix}
/{doc}
%pre
if [ "$1" -gt 1 ]; then
{stopped}
fi
%post
{post}
%preun
[ "$1" = 0 ] || exit 0
{remove}
"""
STOPPED = """\
if [ -d /run/systemd/system ] && systemctl -q is-active paceline.service; then
    echo "Paceline runs on this node. Stop it first: pcs cluster stop" >&2
    exit 1
fi
if [ -d /run/systemd/system ] && systemctl -q is-active paceline-remote.service; then
    echo "This is a remote node. Stop it first: systemctl stop paceline-remote" >&2
    exit 1
fi"""
POST = """\
for python in python3 python3.14 python3.13 python3.12 python3.11; do
    found=$(command -v $python) || continue
    "$found" -c 'import sys; sys.exit(sys.version_info < (3, 11))' && break
done
ln -sf "$found" /opt/paceline/bin/python
/opt/paceline/bin/python -m compileall -q -j 0 /opt/paceline/libraries || true
if ! /opt/paceline/bin/paceline install; then
    echo "Paceline is unpacked in /opt/paceline, and not set up. When the reason above is gone:" >&2
    echo "  /opt/paceline/bin/paceline install" >&2
fi
[ ! -d /run/systemd/system ] || systemctl try-restart paceline-api.service"""
REMOVE = f"""\
{STOPPED}
[ ! -d /run/systemd/system ] ||
    systemctl -q disable --now paceline-api.service paceline.service paceline-remote.service || true
/opt/paceline/bin/paceline uninstall
find /opt/paceline -name __pycache__ -prune -exec rm -r {{}} +
rm /opt/paceline/bin/python"""
SCRIPTS = {
    "preinst": f'[ "$1" = upgrade ] || exit 0\n{STOPPED}',
    "postinst": f'[ "$1" = configure ] || exit 0\n{POST}',
    "prerm": f'[ "$1" = remove ] || exit 0\n{REMOVE}',
}
PROGRAM = """\
#!/{prefix}/bin/python -I
import sys
from {module} import {function}
sys.exit({function}())
"""


def main(words: list[str]) -> int:
    """Make the package and say where it is."""
    parser = argparse.ArgumentParser(prog="./dev package", description="Make a package.")
    parser.add_argument("kind", nargs="?", choices=tuple(MAKERS), default="deb")
    parser.add_argument("--output", type=Path, default=CHECKOUT / "dist", metavar="FOLDER")
    given = parser.parse_args(words)
    builder, make, advice = MAKERS[given.kind]
    if shutil.which(builder) is None:
        print(f"Error: {builder} is not here. Install it: {advice}", file=sys.stderr)
        return 1
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    given.output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="paceline-package-") as folder:
        root = Path(folder, "root")
        lay_out(root, project)
        print(make(root, given.output.resolve(), project))
    return 0


def lay_out(root: Path, project: dict) -> None:
    """Write everything that the package installs below `root`."""
    programs, libraries = root / PREFIX / "bin", root / LIBRARIES
    programs.mkdir(parents=True)
    libraries.mkdir()
    # With bin/python, which is linked at the installation, this is all of a virtual environment.
    (root / PREFIX / "pyvenv.cfg").write_text(
        "home = /usr/bin\ninclude-system-site-packages = false\n"
    )
    for version in PYTHONS:
        site = root / PREFIX / f"lib/python{version}/site-packages"
        site.mkdir(parents=True)
        (site / "paceline.pth").write_text(f"/{LIBRARIES}\n")
    fetch_libraries(project["dependencies"], libraries)
    shutil.copytree(
        CHECKOUT / "src/paceline",
        libraries / "paceline",
        ignore=shutil.ignore_patterns("__pycache__"),
    )
    write_own_record(libraries, project)
    for name, target in project["scripts"].items():
        module, _, function = target.partition(":")
        program = programs / name
        program.write_text(PROGRAM.format(prefix=PREFIX, module=module, function=function))
        program.chmod(0o755)
    for page in sorted((CHECKOUT / "docs/man").glob("*.8")):
        write_compressed(root / MAN / f"{page.name}.gz", page.read_bytes())
    (root / DOC).mkdir(parents=True)
    shutil.copy(CHECKOUT / "README.md", root / DOC)
    write_compressed(root / DOC / "changelog.gz", (CHECKOUT / "CHANGELOG.md").read_bytes())
    # What one may read here everybody may: the permissions of the checkout do not count.
    for path in root.rglob("*"):
        path.chmod(0o755 if path.is_dir() or path.stat().st_mode & 0o100 else 0o644)


def fetch_libraries(requirements: list[str], libraries: Path) -> None:
    """Unpack what the requirements need, by and by, for each Python into the same folder."""
    platforms = [f"--platform=manylinux_{glibc}_{platform.machine()}" for glibc in GLIBCS]
    with tempfile.TemporaryDirectory(prefix="paceline-wheels-") as folder:
        for version in PYTHONS:
            pip = (sys.executable, "-m", "pip", "download", "-qq", "--no-deps", "--dest", folder)
            which = ("--only-binary=:all:", f"--python-version={version}", *platforms)
            subprocess.run([*pip, *which, *sorted(needed(requirements, version))], check=True)
        for wheel in sorted(Path(folder).glob("*.whl")):
            with zipfile.ZipFile(wheel) as content:
                content.extractall(libraries)


def needed(requirements: list[str], version: str) -> Iterator[str]:
    """Yield `NAME==VERSION` of all that these need with a Python, as installed in .venv."""
    found: set[str] = set()
    waiting = [Requirement(text) for text in requirements]
    target = {"extra": "", "python_version": version, "python_full_version": f"{version}.0"}
    while waiting:
        wanted = waiting.pop()
        if wanted.name in found or (wanted.marker and not wanted.marker.evaluate(target)):
            continue
        found.add(wanted.name)
        try:
            distribution = metadata.distribution(wanted.name)
        except metadata.PackageNotFoundError:  # the Python of .venv needs none
            yield f"{wanted.name}{wanted.specifier}"
            continue
        yield f"{wanted.name}=={distribution.version}"
        waiting += [Requirement(text) for text in distribution.requires or ()]


def write_own_record(libraries: Path, project: dict) -> None:
    """Write what `importlib.metadata` wants to know of Paceline itself."""
    own = libraries / f"paceline-{project['version']}.dist-info"
    own.mkdir()
    (own / "METADATA").write_text(
        f"Metadata-Version: 2.1\nName: paceline\nVersion: {project['version']}\n"
    )
    lines = [f"{name} = {target}" for name, target in project["scripts"].items()]
    (own / "entry_points.txt").write_text("\n".join(["[console_scripts]", *lines, ""]))


def write_compressed(path: Path, content: bytes) -> None:
    """Write a gzip file that is the same each time."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress(content, mtime=0))


def make_deb(root: Path, output: Path, project: dict) -> Path:
    """Let dpkg-deb make the file; return where it is."""
    size = sum(path.lstat().st_size for path in root.rglob("*") if path.is_file())
    architecture = output_of("dpkg", "--print-architecture")
    folder = root / "DEBIAN"
    folder.mkdir()
    (folder / "control").write_text(
        CONTROL.format(
            version=project["version"],
            architecture=architecture,
            size_kib=size // 1024,
            depends=", ".join((*DEPENDS, f"python3 (<< 3.{int(PYTHONS[-1][2:]) + 1})")),
            recommends=", ".join(RECOMMENDS),
            suggests=", ".join(LAB_NEEDS),
            summary=project["description"],
            description="\n ".join(DESCRIPTION),
        )
    )
    for name, text in SCRIPTS.items():
        (folder / name).write_text(f"#!/bin/sh\nset -e\n{text}\n")
        (folder / name).chmod(0o755)
    package = output / f"paceline_{project['version']}_{architecture}.deb"
    output_of("dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "--build", str(root), str(package))
    return package


def make_rpm(root: Path, output: Path, project: dict) -> Path:
    """Let rpmbuild make the file; return where it is."""
    spec = root.parent / "paceline.spec"
    spec.write_text(
        SPEC.format(
            version=project["version"], summary=project["description"],
            license=project["license"], description="\n".join(DESCRIPTION), oldest=PYTHONS[0],
            root=root, prefix=PREFIX, doc=DOC, stopped=STOPPED, post=POST, remove=REMOVE,
        )
    )  # fmt: skip
    made = root.parent / "rpm"
    output_of("rpmbuild", "-bb", "--quiet", "--define", f"_topdir {made}", str(spec))
    [package] = made.rglob("*.rpm")
    return Path(shutil.copy(package, output))


MAKERS = {
    "deb": ("dpkg-deb", make_deb, "every Debian and Ubuntu has it, others in the package dpkg"),
    "rpm": ("rpmbuild", make_rpm, "apt-get install rpm, or dnf install rpm-build"),
}


def output_of(*words: str) -> str:
    """Return what a program prints."""
    environment = {**os.environ, "LC_ALL": "C"}
    done = subprocess.run(words, check=True, capture_output=True, text=True, env=environment)
    return done.stdout.strip()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
