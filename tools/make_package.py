"""Make the packages of this checkout: `./dev package [deb | rpm]`.

`paceline` is what a node needs. `paceline-lab` adds the lab and the simulator to the same folder.
Scripts read the path of the first from standard output, so the second is named on standard error.

Everything is in /opt/paceline: a virtual environment for the system's Python, and the locked
libraries (`package_lock.py`) for each Python that the supported systems have. Compiled modules say
in their names which Python they are for, so all lie side by side. One commit gives one package,
byte for byte: every time in it is the commit's. The bytes also depend on the maintainer
(`package_changelog.py`) and strip (`package_libraries.py`).
"""

import argparse
import gzip
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
import zipfile
from dataclasses import dataclass
from pathlib import Path

# The version is that of this checkout, whichever one the Python environment has installed.
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "src"))

from package_changelog import Maintainer, deb_changelog, read_maintainer, rpm_changelog
from package_documents import OWN_COPYRIGHT, copyright_text, write_manual
from package_libraries import LibraryError, bundled_text, strip_objects
from package_lock import FIRST_UNSUPPORTED_PYTHON, PYTHONS, LockError, fetch_wheels
from package_scripts import LAB_FOLDERS, deb_scripts, lab_deb_scripts, rpm_scripts

from paceline import PACEMAKER_RELEASE, __version__
from paceline.adapters.host.own_build import STAMP, Commit, find_commit
from paceline.model.host.packages import OsRelease, package_name
from paceline.model.host.quick_programs import QUICK_PROGRAMS

CHECKOUT = Path(__file__).resolve().parents[1]
PREFIX = Path("opt/paceline")
LIBRARIES = PREFIX / "libraries"
LIBEXEC = PREFIX / "libexec"
"""The compiled launchers of 0.7.0 start these copies of the programs, and one may be running while
its package is replaced. The release after 0.8.0 does not need them."""
MAN = PREFIX / "share/man/man8"
DOCS = Path("usr/share/doc")
RPM_LICENSES = Path("usr/share/licenses")
MAIN, LAB = "paceline", "paceline-lab"
BUNDLED = DOCS / MAIN / "bundled-libraries.txt"
SYSTEM_LIBRARIES = {
    "libc6 (>= 2.34)": "libc.so.6(GLIBC_2.34)(64bit)",
    "libgcc-s1": "libgcc_s.so.1()(64bit)",
    "libstdc++6": "libstdc++.so.6()(64bit)",
}
"""What the compiled libraries are linked with, as dpkg and as rpm name it."""
DEPENDS = (
    f"python3 (>= {PYTHONS[0]})",
    "corosync (>= 3.1)",
    # Some releases of Ubuntu have no whole.
    "resource-agents | resource-agents-base",
    "iproute2",
    "kmod",
    "procps",
    "psmisc",
    *SYSTEM_LIBRARIES,
)
FENCE_AGENTS = ("ipmilan", "redfish", "vmware-rest", "virsh", "pve")
"""Those of `paceline init`. On Debian 13, `fence-agents` brings 2.5 GB of the clouds' libraries."""
RECOMMENDS = (
    "resource-agents | resource-agents-extra",
    "pacemaker-resource-agents",
    *(
        f"{package} | fence-agents | {package_name(OsRelease('debian', 'ubuntu'), package)}"
        for package in (f"fence-agents-{name}" for name in FENCE_AGENTS)
    ),
)
PROVIDES = ("pacemaker", "pacemaker-cli-utils")
"""So that agents' packages do not bring Pacemaker in. No Conflicts: `adopt` needs both."""
LAB_NEEDS = ("bubblewrap", "uidmap", "nftables", "apache2-bin", "openipmi", "ipmitool")
"""Only recommended: the simulator runs without them."""
DESCRIPTION = (
    "Paceline keeps services running on a group of machines. It starts and monitors",
    "them, restarts them, fails them over when a machine dies, and fences failed",
    "nodes so that a service never runs twice. It accepts the commands of pcs and",
    "Pacemaker's cib.xml.",
)
LAB_SUMMARY = "Test clusters and a simulator for Paceline"
LAB_DESCRIPTION = (
    "The commands paceline lab, demo, learn and sim: test clusters on one machine,",
    "a guided demonstration, exercises and the simulator. A production node does",
    "not need them.",
)

CONTROL = """\
Package: {name}
Version: {version}
Architecture: {architecture}
Section: admin
Priority: optional
Installed-Size: {size_kib}
{fields}
"""
SPEC = """\
Name: paceline
Version: {version}
Release: 1
Summary: {summary}
License: {license}
Packager: {maintainer}
# RHEL's own Python is older; it has newer ones beside it.
Requires: ((python3 >= {oldest} with python3 < {too_new}) or {pythons})
Requires: corosync >= 3.1
Requires: resource-agents
Requires: iproute
Requires: kmod
Requires: procps-ng
Requires: psmisc
Requires: {system_libraries}
Requires(post): shadow-utils
# RHEL's fence-agents-all lacks the second, and only Fedora has the third.
Recommends: fence-agents-all, fence-agents-virsh, fence-agents-pve
# It has the agents ocf:pacemaker:*. It would bring Pacemaker's daemons, as the cluster manager of
# exactly its own version, unless one is there: a name without a version matches every version.
Recommends: pacemaker-cli
Provides: pcmk-cluster-manager
Provides: pacemaker = {pacemaker}
AutoReqProv: no
%define debug_package %{{nil}}
%define __os_install_post %{{nil}}
%define _build_id_links none
%define _buildhost localhost
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1
%define _binary_payload w1.gzdio
%description
{description}
%package lab
Summary: {lab_summary}
BuildArch: noarch
Requires: paceline = %{{version}}-%{{release}}
Recommends: bubblewrap, nftables, httpd
AutoReqProv: no
%description lab
{lab_description}
%install
cp -a %{{_topdir}}/../paceline/. %{{_topdir}}/../paceline-lab/. %{{buildroot}}/
%files
/{prefix}
{lab_excluded}
%doc /{docs}/paceline
%license /{licenses}/paceline
%files lab
{lab_folders}
%license /{licenses}/paceline-lab
{scripts}%changelog
{changelog}"""
PROGRAM = """\
#!/{prefix}/bin/python -I
import sys
from {module} import {function}
sys.exit({function}())
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Build:
    """The package's version, and the Unix time that all its files get."""

    version: str
    time_s: int


def describe_build(commit: Commit | None, *, now_s: int) -> Build:
    """Return a version that dpkg and rpm both sort by the age of the commit.

    It uses only what the commit itself records, so a shallow clone or an archive gives the same.
    The author's time orders the commits of one rebase. What no commit describes gets the time of
    the build: apt would take a second such package with the same version for the installed one.
    """
    if commit is None:
        return Build(version=f"{__version__}+0.unknown.{_digits(now_s)}", time_s=now_s)
    version = f"{__version__}+{_digits(commit.committed_s)}.{commit.authored_s}.{commit.label}"
    if commit.is_dirty:
        return Build(version=f"{version}.{_digits(now_s)}", time_s=now_s)
    return Build(version=version, time_s=commit.committed_s)


def _digits(time_s: int) -> str:
    return time.strftime("%Y%m%d%H%M%S", time.gmtime(time_s))


def main(words: list[str]) -> int:
    """Make the packages and say where they are."""
    parser = argparse.ArgumentParser(
        prog="./dev package",
        description="Make the packages.",
        epilog="Set DEBFULLNAME and DEBEMAIL to name yourself as their maintainer.",
    )
    parser.add_argument("kind", nargs="?", choices=tuple(MAKERS), default="deb")
    parser.add_argument("--output", type=Path, default=CHECKOUT / "dist", metavar="FOLDER")
    parser.add_argument("--quiet", action="store_true", help="do not print the packages' paths")
    given = parser.parse_args(words)
    builder, make, advice = MAKERS[given.kind]
    if shutil.which(builder) is None:
        print(f"Error: {builder} is not here. Install it: {advice}", file=sys.stderr)
        return 1
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    commit = find_commit(CHECKOUT / "src/paceline")
    build = describe_build(commit, now_s=int(time.time()))
    if commit is None or commit.is_dirty:
        reason = "there are uncommitted changes" if commit else "git does not tell the commit"
        print(f"Warning: {reason}, so the version is {build.version}", file=sys.stderr)
    try:
        maintainer = read_maintainer(os.environ)
        wheels = fetch_wheels()
    except (ValueError, LockError) as error:
        print(f"Error: {error}", file=sys.stderr)
        return 1
    if not maintainer.address:
        print("Note: set DEBEMAIL to give the packages a maintainer's address.", file=sys.stderr)
    given.output.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="paceline-package-") as folder:
        root, lab_root = Path(folder, MAIN), Path(folder, LAB)
        lay_out(root, project, wheels, commit)
        try:
            finish_compiled_files(root)
        except LibraryError as error:
            print(f"Error: {error}", file=sys.stderr)
            return 1
        move_lab(root, lab_root)
        output = given.output.resolve()
        package, lab_package = make(root, lab_root, output, project, build, maintainer)
    if not given.quiet:
        print(package)
        print(f"Optional, for the lab and the simulator: {lab_package}", file=sys.stderr)
    return 0


def finish_compiled_files(root: Path) -> None:
    """Strip the libraries and list them. Raises LibraryError."""
    if shutil.which("strip"):
        strip_objects(root / LIBRARIES)
    else:
        print("Warning: the package will be larger: strip (binutils) is missing", file=sys.stderr)
    (root / BUNDLED).write_text(bundled_text(root / LIBRARIES), encoding="utf-8")


def lay_out(root: Path, project: dict, wheels: list[Path], commit: Commit | None) -> None:
    """Write the files of both packages below `root`."""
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
    for wheel in wheels:
        with zipfile.ZipFile(wheel) as content:
            content.extractall(libraries)
    shutil.copytree(
        CHECKOUT / "src/paceline",
        libraries / "paceline",
        ignore=shutil.ignore_patterns("__pycache__", "*.pyc", ".*"),
    )
    (libraries / "paceline" / STAMP).write_text(commit.stamp if commit else "")
    write_own_record(libraries, project)
    for name, target in project["scripts"].items():
        module, _, function = target.partition(":")
        program = programs / name
        program.write_text(PROGRAM.format(prefix=PREFIX, module=module, function=function))
        program.chmod(0o755)
    (root / LIBEXEC).mkdir()
    for name in QUICK_PROGRAMS:
        shutil.copy(programs / name, root / LIBEXEC)
    for page in sorted((CHECKOUT / "docs/man").glob("*.8")):
        write_compressed(root / MAN / f"{page.name}.gz", page.read_bytes())
    write_manual(CHECKOUT, root / DOCS / MAIN)


def move_lab(root: Path, lab_root: Path) -> None:
    """Move the files of the second package from `root` to `lab_root`."""
    for folder in LAB_FOLDERS:
        os.renames(f"{root}{folder}", f"{lab_root}{folder}")


def write_copyrights(root: Path, lab_root: Path, place: Path, project: dict) -> None:
    """Write each package's copyright file into a folder of its name below `place`."""
    texts = {
        root / place / MAIN: copyright_text(project["license"], root / LIBRARIES),
        lab_root / place / LAB: OWN_COPYRIGHT.format(license=project["license"]),
    }
    for folder, text in texts.items():
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "copyright").write_text(text, encoding="utf-8")


def normalize(root: Path, build: Build) -> None:
    """Remove what depends on the checkout and the moment: permissions and times."""
    for path in (root, *root.rglob("*")):
        path.chmod(0o755 if path.is_dir() or path.stat().st_mode & 0o100 else 0o644)
        os.utime(path, (build.time_s, build.time_s))


def write_own_record(libraries: Path, project: dict) -> None:
    """Write what `importlib.metadata` wants to know of Paceline itself."""
    own = libraries / f"paceline-{__version__}.dist-info"
    own.mkdir()
    (own / "METADATA").write_text(
        f"Metadata-Version: 2.1\nName: paceline\nVersion: {__version__}\n"
    )
    lines = [f"{name} = {target}" for name, target in project["scripts"].items()]
    (own / "entry_points.txt").write_text("\n".join(["[console_scripts]", *lines, ""]))


def write_compressed(path: Path, content: bytes) -> None:
    """Write a gzip file that is the same each time."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress(content, mtime=0))


def make_debs(
    root: Path, lab_root: Path, output: Path, project: dict, build: Build, maintainer: Maintainer
) -> tuple[Path, Path]:
    """Let dpkg-deb make both files; return where they are."""
    write_copyrights(root, lab_root, DOCS, project)
    changelog = deb_changelog(build.version, maintainer, time_s=build.time_s)
    for each in (root, lab_root):
        write_compressed(each / DOCS / each.name / "changelog.gz", changelog.encode())
    fields = {
        "Maintainer": str(maintainer),
        "Depends": ", ".join((*DEPENDS, f"python3 (<< {FIRST_UNSUPPORTED_PYTHON})")),
        "Recommends": ", ".join(RECOMMENDS),
        "Suggests": LAB,
        "Provides": ", ".join(f"{name} (= {PACEMAKER_RELEASE})" for name in PROVIDES),
        "Description": "\n ".join((project["description"], *DESCRIPTION)),
    }
    # Older releases have these files in the main package.
    older = f"{MAIN} (<< {build.version})"
    lab_fields = {
        "Maintainer": str(maintainer),
        "Depends": f"{MAIN} (= {build.version})",
        "Recommends": ", ".join(LAB_NEEDS),
        "Breaks": older,
        "Replaces": older,
        "Description": "\n ".join((LAB_SUMMARY, *LAB_DESCRIPTION)),
    }
    architecture = output_of("dpkg", "--print-architecture")
    return (
        _make_deb(root, output, build, architecture, fields, scripts=deb_scripts(build.version)),
        _make_deb(lab_root, output, build, "all", lab_fields, scripts=lab_deb_scripts()),
    )


def _make_deb(
    root: Path,
    output: Path,
    build: Build,
    architecture: str,
    fields: dict[str, str],
    *,
    scripts: dict[str, str],
) -> Path:
    """Make the package that has the name of the folder `root`."""
    files = sorted(path for path in root.rglob("*") if path.is_file())
    size = sum(path.lstat().st_size for path in files)
    folder = root / "DEBIAN"
    folder.mkdir()
    sums = (f"{_md5(path)}  {path.relative_to(root)}\n" for path in files)
    (folder / "md5sums").write_text("".join(sums))
    (folder / "control").write_text(
        CONTROL.format(
            name=root.name,
            version=build.version,
            architecture=architecture,
            size_kib=size // 1024,
            fields="\n".join(f"{name}: {value}" for name, value in fields.items()),
        )
    )
    for name, text in scripts.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)
    package = output / f"{root.name}_{build.version}_{architecture}.deb"
    normalize(root, build)
    options = ("--root-owner-group", "-Zgzip", "-z1")
    output_of("dpkg-deb", *options, "--build", str(root), str(package), time_s=build.time_s)
    return package


def _md5(path: Path) -> str:
    return hashlib.md5(path.read_bytes(), usedforsecurity=False).hexdigest()


def make_rpms(
    root: Path, lab_root: Path, output: Path, project: dict, build: Build, maintainer: Maintainer
) -> tuple[Path, Path]:
    """Let rpmbuild make both files; return where they are.

    rpm needs no tag for files that move between packages: it hands them over in the transaction.
    """
    write_copyrights(root, lab_root, RPM_LICENSES, project)
    spec = root.parent / "paceline.spec"
    spec.write_text(
        SPEC.format(
            version=build.version, summary=project["description"],
            license=project["license"], description="\n".join(DESCRIPTION), oldest=PYTHONS[0],
            too_new=FIRST_UNSUPPORTED_PYTHON,
            pythons=" or ".join(f"python{each}" for each in reversed(PYTHONS)),
            prefix=PREFIX, docs=DOCS, licenses=RPM_LICENSES, pacemaker=PACEMAKER_RELEASE,
            lab_summary=LAB_SUMMARY, lab_description="\n".join(LAB_DESCRIPTION),
            lab_folders="\n".join(LAB_FOLDERS), scripts=rpm_scripts(),
            maintainer=str(maintainer).replace("%", "%%"),
            system_libraries=", ".join(SYSTEM_LIBRARIES.values()),
            changelog=rpm_changelog(f"{build.version}-1", maintainer, time_s=build.time_s),
            lab_excluded="\n".join(f"%exclude {folder}" for folder in LAB_FOLDERS),
        )
    )  # fmt: skip
    made = root.parent / "rpm"
    normalize(root, build)
    normalize(lab_root, build)
    options = ("-bb", "--quiet", "--define", f"_topdir {made}")
    output_of("rpmbuild", *options, str(spec), time_s=build.time_s)
    [package], [lab_package] = made.rglob(f"{MAIN}-[0-9]*.rpm"), made.rglob(f"{LAB}-*.rpm")
    return Path(shutil.copy(package, output)), Path(shutil.copy(lab_package, output))


MAKERS = {
    "deb": ("dpkg-deb", make_debs, "every Debian and Ubuntu has it, others in the package dpkg"),
    "rpm": ("rpmbuild", make_rpms, "apt-get install rpm, or dnf install rpm-build"),
}


def output_of(*words: str, time_s: int = 0) -> str:
    """Return what a program prints; `time_s` is the time that it is to write into files."""
    environment = {**os.environ, "LC_ALL": "C", "TZ": "UTC", "SOURCE_DATE_EPOCH": str(time_s)}
    done = subprocess.run(words, check=True, capture_output=True, text=True, env=environment)
    return done.stdout.strip()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
