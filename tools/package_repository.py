"""Publish packages in a signed apt and dnf repository: `./dev repository`.

The repository is a folder of static files:

    paceline.asc    the public key
    apt/            a flat repository: packages/, Packages, by-hash/ and the signed InRelease
    dnf/            packages/ with signed .rpm files, and repodata/ with the signed repomd.xml

A web server may be serving it, so everything is first made in a staging folder inside it, and then
renamed into place. Nothing is deleted: a node that has read the old index still finds its files.
"""

import argparse
import fcntl
import gzip
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from paceline.adapters.storage.durable_files import sync_folder

CHECKOUT = Path(__file__).resolve().parents[1]
PUBLIC_KEY, PACKAGES, STAGING = "paceline.asc", "packages", ".paceline-staging"
SIGNED_INDEXES = ("InRelease", "repomd.xml", "repomd.xml.asc")
"""Nodes find all other files through these, so they are published last."""
TOOL_PACKAGES = {
    "gpg": ("gnupg", "gnupg2"),
    "dpkg-deb": ("dpkg", "dpkg"),
    "apt-ftparchive": ("apt-utils", "apt-utils"),
    "rpm": ("rpm", "rpm"),
    "rpmkeys": ("rpm", "rpm"),
    "rpmbuild": ("rpm", "rpm-build"),
    "rpmsign": ("rpm", "rpm-sign"),
    "createrepo_c": ("createrepo-c", "createrepo_c"),
}
"""The package of each tool on Debian, and on Fedora."""
_URL = re.compile(r"(https?://|file:///)[\w.~:/%+\[\]-]+", re.ASCII)
"""No character of it means anything in single quotes, in sources.list or in a .repo file."""

APT_LINES = """\
curl -fsS -o /etc/apt/keyrings/paceline.asc '{url}/paceline.asc'
chmod 644 /etc/apt/keyrings/paceline.asc
echo 'deb [signed-by=/etc/apt/keyrings/paceline.asc] {url}/apt /' \\
    >/etc/apt/sources.list.d/paceline.list
apt update
apt install paceline
"""
DNF_LINES = """\
cat >/etc/yum.repos.d/paceline.repo <<'END'
[paceline]
name=Paceline
baseurl={url}/dnf
gpgkey={url}/paceline.asc
gpgcheck=1
repo_gpgcheck=1
END
dnf install paceline
"""
EXAMPLES = """\
examples:
  build this checkout's packages, and add them:
    ./dev repository /srv/paceline --key 'Our packages' --url https://example.org/paceline
  add a package that was built elsewhere:
    ./dev repository /srv/paceline paceline_*_arm64.deb --key 'Our packages' \\
        --url https://example.org/paceline
"""


class RepositoryError(Exception):
    """The packages cannot be published; the text says why, and what to do."""


def run(*words: str | Path, folder: Path | None = None) -> str:
    """Return what a tool prints. It keeps our terminal, on which gpg may ask for a passphrase."""
    done = subprocess.run(
        words, cwd=folder, capture_output=True, text=True, errors="replace", check=False
    )
    if done.returncode != 0:
        raise RepositoryError(f"{words[0]} failed:\n{(done.stdout + done.stderr).strip()[-2000:]}")
    return done.stdout


def _list_keys(*words: str | Path) -> dict[str, bool]:
    """Return the fingerprints of the keys that gpg lists, and whether each can sign."""
    rows = [line.split(":") for line in run("gpg", "--with-colons", *words).splitlines()]
    # The fields are described in GnuPG's doc/DETAILS.
    return {
        rows[at + 1][9]: "S" in row[11] for at, row in enumerate(rows) if row[0] in ("sec", "pub")
    }


def find_signing_key(name: str) -> str:
    """Return the fingerprint of the one secret key in gpg's keyring that has this name."""
    try:
        keys = _list_keys("--list-secret-keys", "--", name)
    except RepositoryError as error:
        advice = (
            f"--key takes a name. Import this file first: gpg --import {shlex.quote(name)}"
            if os.path.isfile(name)
            else "List your keys: gpg --list-secret-keys\n"
            "Or make one: gpg --quick-generate-key 'Our packages' rsa4096 sign never"
        )
        raise RepositoryError(f"gpg has no secret key {name!r}. {error}\n{advice}") from error
    usable = [fingerprint for fingerprint, can_sign in keys.items() if can_sign]
    if not usable:
        raise RepositoryError(
            f"the key {name!r} has expired, is revoked, or is not for signing. "
            f"Look at it: gpg --list-secret-keys {shlex.quote(name)}"
        )
    if len(usable) > 1:
        raise RepositoryError(
            f"several keys match {name!r}. Give one of their fingerprints: {', '.join(usable)}"
        )
    return usable[0]


def _sign(key: str, how: str, source: Path, target: Path) -> None:
    options = ("--batch", "--armor", "--digest-algo=SHA256", f"--local-user={key}")
    run("gpg", *options, "--output", target, how, source)


def _identify_deb(package: Path) -> tuple[str, str]:
    run("dpkg-deb", "--contents", package)  # This reads all of it, and so finds a truncated file.
    name = run("dpkg-deb", "--show", "--showformat=${Package}_${Version}_${Architecture}", package)
    return f"{name}.deb", hashlib.sha256(package.read_bytes()).hexdigest()


def _identify_rpm(package: Path) -> tuple[str, str]:
    run("rpmkeys", "--checksig", "--nosignature", package)
    # The header has the digest of the payload, and signing does not change it.
    query = "--queryformat=%{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm %{SHA256HEADER}"
    name, _, digest = run("rpm", "-qp", "--nosignature", query, package).rpartition(" ")
    return name, digest


def _index_debs(folder: Path, added: Sequence[Path], key: str) -> None:
    """Write apt's indexes. The packages need no signature: InRelease has their checksums."""
    listed = run("apt-ftparchive", "packages", PACKAGES, folder=folder).encode()
    (folder / "Packages").write_bytes(listed)
    (folder / "Packages.gz").write_bytes(gzip.compress(listed, mtime=0))
    settings = ("DoByHash=true", "Release::Origin=Paceline", "Release::Label=Paceline")
    options = (f"-oAPT::FTPArchive::{each}" for each in settings)
    release = folder / "Release"
    release.write_text(run("apt-ftparchive", *options, "release", ".", folder=folder))
    _sign(key, "--clearsign", release, folder / "InRelease")
    release.unlink()


def _index_rpms(folder: Path, added: Sequence[Path], key: str) -> None:
    """Sign the added packages, check that rpm accepts them, and write dnf's indexes."""
    if added:
        # Debian's rpm looks for gpg2, which Debian does not install.
        macros = (f"__gpg {shutil.which('gpg')}", f"_gpg_name {key}", "_gpg_digest_algo sha256")
        run("rpmsign", *(f"--define={each}" for each in macros), "--resign", *added)
        with tempfile.TemporaryDirectory(prefix="paceline-keys-") as keys:
            run("rpmkeys", "--dbpath", keys, "--import", folder.parent / PUBLIC_KEY)
            run("rpmkeys", "--dbpath", keys, "--define=_pkgverify_level all", "--checksig", *added)
    run("createrepo_c", "--no-database", "--general-compress-type=gz", ".", folder=folder)
    index = folder / "repodata/repomd.xml"
    _sign(key, "--detach-sign", index, index.with_suffix(".xml.asc"))


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    """One of the two repositories."""

    folder: str
    tools: tuple[str, ...]
    identify: Callable[[Path], tuple[str, str]]
    """Checks a package, and returns its usual file name and a digest of its contents."""
    index: Callable[[Path, Sequence[Path], str], None]
    systems: str
    node_lines: str


KINDS = {
    ".deb": Kind(
        folder="apt", tools=("dpkg-deb", "apt-ftparchive"), identify=_identify_deb,
        index=_index_debs, systems="Debian or Ubuntu", node_lines=APT_LINES,
    ),
    ".rpm": Kind(
        folder="dnf", tools=("rpm", "rpmkeys", "rpmsign", "createrepo_c"), identify=_identify_rpm,
        index=_index_rpms, systems="RHEL or Fedora", node_lines=DNF_LINES,
    ),
}  # fmt: skip


def check_packages(packages: Sequence[Path]) -> None:
    """Refuse what is no package file."""
    for package in packages:
        if not package.is_file():
            raise RepositoryError(
                f"there is no file {package}. Name no package to build those of this checkout."
            )
        if package.suffix not in KINDS:
            raise RepositoryError(f"{package} is neither a .deb nor an .rpm file")


def check_tools(packages: Sequence[Path]) -> None:
    """Name all tools that are missing for these packages, or for building both kinds."""
    needed = {"gpg", *(tool for each in packages for tool in KINDS[each.suffix].tools)}
    missing = [
        each for each in sorted(needed if packages else TOOL_PACKAGES) if not shutil.which(each)
    ]
    if missing:
        columns = zip(*(TOOL_PACKAGES[each] for each in missing), strict=True)
        debian, fedora = (" ".join(sorted(set(names))) for names in columns)
        raise RepositoryError(
            f"these tools are not installed: {', '.join(missing)}\n"
            f"Install them: apt install {debian}, or dnf install {fedora}"
        )


def check_outside_source(folder: Path) -> None:
    """Refuse a folder that git would list as a change: each build would get a new version."""
    if not ((CHECKOUT / ".git").exists() and shutil.which("git")):
        return
    asking = ("git", "-C", CHECKOUT, "check-ignore", "--quiet", folder.resolve() / PUBLIC_KEY)
    # 0 is for an ignored path, and 128 for one outside the checkout.
    if subprocess.run(asking, capture_output=True, check=False).returncode == 1:
        raise RepositoryError(
            f"{folder} is inside the checkout, so the packages would be marked as built from "
            f"uncommitted changes. Choose a folder outside it, or in {CHECKOUT / 'dist'}."
        )


def check_folder(folder: Path, key: str) -> None:
    """Refuse a repository with another key, and folders of the same names that are not ours."""
    if (folder / PUBLIC_KEY).exists():
        if key not in (known := _list_keys("--show-keys", folder / PUBLIC_KEY)):
            raise RepositoryError(
                f"{folder} is signed with the key {', '.join(known)}, so its nodes would refuse "
                f"{key}. Use that key, or make a new repository in another folder."
            )
        return
    for name in (kind.folder for kind in KINDS.values()):
        if (folder / name).exists():
            raise RepositoryError(
                f"{folder / name} exists, but {folder / PUBLIC_KEY} does not, so this command "
                "did not make it. Choose another folder."
            )


@contextmanager
def staging_in(folder: Path) -> Iterator[Path]:
    """Lock the repository, and yield an empty staging folder in it. A new, empty one is removed."""
    with ExitStack() as stack:
        is_new = not folder.exists()
        if not (parent := folder.parent if is_new else folder).is_dir():
            raise RepositoryError(f"{parent} is not a folder. Create it, or choose another place.")
        folder.mkdir(exist_ok=True)
        lock = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
        stack.callback(os.close, lock)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise RepositoryError(f"another command is changing {folder}. Wait for it.") from error
        stack.callback(lambda: is_new and not any(folder.iterdir()) and folder.rmdir())
        if is_new:
            sync_folder(folder.parent)
        staging = folder / STAGING
        shutil.rmtree(staging, ignore_errors=True)  # A command that was killed leaves it.
        staging.mkdir(mode=0o700)
        stack.callback(shutil.rmtree, staging)
        yield staging


def build_packages(output: Path) -> list[Path]:
    """Build both kinds of package from this checkout."""
    maker = CHECKOUT / "tools/make_package.py"
    for kind in ("deb", "rpm"):
        print(f"Building the .{kind} packages ...", file=sys.stderr)
        words = (sys.executable, maker, kind, "--quiet", "--output", output)
        if subprocess.run(words, check=False).returncode != 0:
            raise RepositoryError(f"the .{kind} packages could not be built")
    return sorted(output.iterdir())


def check_published(kind: Kind, pool: Path) -> None:
    """Refuse a damaged package: the indexers would silently leave it out, or sign it as it is."""
    for package in sorted(pool.glob("*")):
        if KINDS.get(package.suffix) is kind:
            try:
                kind.identify(package)
            except RepositoryError as error:
                raise RepositoryError(
                    f"{package} is damaged. {error}\n"
                    "Restore it from a backup, or delete it. Then run the command again."
                ) from error


def stage(kind: Kind, packages: Sequence[Path], folder: Path, new: Path, key: str) -> list[str]:
    """Write the new packages of one kind, and indexes of all, below `new`. Return the new names."""
    pool, published = new / kind.folder / PACKAGES, folder / kind.folder / PACKAGES
    check_published(kind, published)
    pool.mkdir(parents=True)
    links = [pool / each.name for each in published.glob("*")]
    for link in links:
        link.symlink_to(published / link.name)
    added = []
    for package in packages:
        try:
            name, digest = kind.identify(package)
            if "/" in name:
                raise RepositoryError(f"It calls itself {name}")
        except RepositoryError as error:
            raise RepositoryError(f"{package} is damaged, or no package. {error}") from error
        if not (pool / name).exists():
            added.append(Path(shutil.copyfile(package, pool / name)))
        elif kind.identify(pool / name)[1] != digest:
            raise RepositoryError(
                f"the repository has {name} with other contents. Nodes that have installed it "
                "would not get the new one. Commit your change, and build a later version."
            )
    kind.index(new / kind.folder, added, key)
    for link in links:
        link.unlink()
    return [each.name for each in added]


def _turn(name: Path) -> tuple[bool, bool]:
    """Sort the key first, because it marks the folder as ours, and the signed indexes last."""
    return name.name != PUBLIC_KEY, name.name in SIGNED_INDEXES


def _move(source: Path, target: Path, old: Path, undo: ExitStack) -> None:
    """Rename a file. `old` is a copy of the target, if there is one.

    `undo` learns of each step beforehand: Ctrl-C takes effect just after a system call.
    """
    for parent in reversed(target.parents):
        if not parent.exists():
            undo.callback(lambda made: made.exists() and made.rmdir(), parent)
            parent.mkdir()
    undo.callback(_move_back, source, target, old)
    os.replace(source, target)


def _move_back(source: Path, target: Path, old: Path) -> None:
    if source.exists():  # It was not moved.
        return
    if old.exists():
        os.replace(old, target)
    else:
        target.unlink()


def publish(new: Path, folder: Path, replaced: Path) -> None:
    """Move the files below `new` into `folder`. An error undoes that, with copies in `replaced`."""
    names = [path.relative_to(new) for path in new.rglob("*") if path.is_file()]
    names.sort(key=lambda name: (_turn(name), name))
    copies = {name: replaced / str(number) for number, name in enumerate(names)}
    replaced.mkdir()
    for name in names:
        if (folder / name).exists():
            shutil.copy2(folder / name, copies[name])
    for path in (*(new / name for name in names), *replaced.iterdir()):
        with path.open("rb") as file:
            os.fsync(file.fileno())
    with ExitStack() as undo:
        for _, turn in groupby(names, _turn):
            changed = set()
            for name in turn:
                _move(new / name, folder / name, copies[name], undo)
                changed.update(name.parents)
            for parent in changed:
                sync_folder(folder / parent)
        undo.pop_all()


def add_packages(folder: Path, packages: Sequence[Path], key: str) -> list[str]:
    """Add the packages, or else those of this checkout. Return the names of those that are new."""
    with staging_in(folder) as staging:
        check_folder(folder, key)
        packages = packages or build_packages(staging / "built")
        new, added = staging / "new", []
        new.mkdir()
        exporting = ("--armor", "--export-options=export-minimal", "--export", key)
        (new / PUBLIC_KEY).write_text(run("gpg", *exporting))
        for suffix, kind in KINDS.items():
            if chosen := [each for each in packages if each.suffix == suffix]:
                print(f"Indexing and signing the {kind.folder} repository ...", file=sys.stderr)
                added += stage(kind, chosen, folder, new, key)
        publish(new, folder, staging / "replaced")
    return added


def describe(folder: Path, added: Sequence[str], key: str, url: str) -> str:
    """Return what was done, and the commands that make a node use the repository."""
    news = "".join(f"Added {name}\n" for name in added) or "It already had these packages.\n"
    return "\n".join(
        (
            f"The repository is in {folder}, signed with the key {key}.\n{news}"
            f"Serve that folder at {url}/\n",
            *(
                f"On a node with {kind.systems}, run as root:\n\n{kind.node_lines.format(url=url)}"
                for kind in KINDS.values()
                if (folder / kind.folder).exists()
            ),
        )
    )


def _parse_url(text: str) -> str:
    if not _URL.fullmatch(text):
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a plain http://, https:// or file:/// address, such as "
            "https://example.org/paceline. Leave out passwords, and write a space as %20."
        )
    return text.rstrip("/")


def main(words: list[str]) -> int:
    """Make or extend the repository, and say how nodes use it."""
    parser = argparse.ArgumentParser(
        prog="./dev repository",
        description="Make a signed apt and dnf repository in a folder, or add a release to it.",
        epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("folder", type=Path, metavar="FOLDER", help="for a web server to serve")
    parser.add_argument(
        "packages", type=Path, nargs="*", default=[], metavar="PACKAGE",
        help=".deb and .rpm files to add (default: build both kinds from this checkout)",
    )  # fmt: skip
    parser.add_argument(
        "--key", required=True, help="name or fingerprint of a key in gpg --list-secret-keys"
    )
    parser.add_argument(
        "--url", required=True, type=_parse_url,
        help="the address of FOLDER for the nodes; only used in the commands that are printed",
    )  # fmt: skip
    given = parser.parse_intermixed_args(words)
    folder, packages = given.folder.absolute(), [each.absolute() for each in given.packages]
    os.umask(0o022)  # The web server is another user.
    try:
        check_packages(packages)
        if not packages:
            check_outside_source(folder)
        check_tools(packages)
        key = find_signing_key(given.key)
        added = add_packages(folder, packages, key)
    except (RepositoryError, OSError) as error:
        print(f"Error: {error}\nNothing was published.", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("Interrupted. Run the command again to publish the packages.", file=sys.stderr)
        return 130
    print(describe(folder, added, key, given.url), end="")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
