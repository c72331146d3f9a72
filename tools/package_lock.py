"""The libraries in the package: `package-requirements.txt` locks their versions and hashes.

`./dev lock` upgrades them in .venv and then runs this file, which writes the lock from what is
installed. `./dev setup` installs the locked versions, so the tests run with what is shipped.
"""

import hashlib
import os
import platform
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterable
from importlib import metadata
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name, parse_wheel_filename

CHECKOUT = Path(__file__).resolve().parents[1]
LOCK = CHECKOUT / "package-requirements.txt"
PYTHONS = ("3.11", "3.12", "3.13", "3.14", "3.15")
"""Debian 12 has the first, Ubuntu 24.04 the second, Debian 13 the third."""
FIRST_UNSUPPORTED_PYTHON = f"3.{int(PYTHONS[-1].removeprefix('3.')) + 1}"
GLIBCS = ("2_17", "2_26", "2_28", "2_34")
"""Compiled libraries may need the newest of these: RHEL 9's."""
MACHINES = ("x86_64", "aarch64")
HEADER = "# The libraries in the .deb and the .rpm. Do not edit: ./dev lock writes this file.\n"


class LockError(Exception):
    """The libraries cannot be locked or downloaded; the text says why."""


def fetch_wheels(lock: Path = LOCK, cache: Path = CHECKOUT / "build/wheels") -> list[Path]:
    """Return the locked wheels for this machine, downloaded once. Raises LockError."""
    machine, text = platform.machine(), lock.read_text(encoding="utf-8")
    if machine not in MACHINES:
        raise LockError(f"{lock.name} has no libraries for {machine}: add it in {__file__}")
    kept = cache / f"{machine}-{hashlib.sha256(text.encode()).hexdigest()[:16]}"
    if not kept.is_dir():
        cache.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as aside:
            _download(("--require-hashes", "-r", str(lock)), machine, Path(aside, "wheels"))
            try:
                os.rename(Path(aside, "wheels"), kept)
            except OSError:
                if not kept.is_dir():  # Otherwise a build beside this one was faster.
                    raise
    wheels = sorted(kept.glob("*.whl"))
    for wheel in wheels:
        if _hash_option(wheel) not in text:
            raise LockError(f"{wheel} does not match {lock.name}: remove {kept} and try again")
    return wheels


def _download(what: Iterable[str], machine: str, folder: Path) -> None:
    platforms = [f"--platform=manylinux_{glibc}_{machine}" for glibc in GLIBCS]
    pip = (sys.executable, "-m", "pip", "download", "-qq", "--no-deps", "--dest", str(folder))
    for python in PYTHONS:
        which = ("--only-binary=:all:", f"--python-version={python}", *platforms)
        done = subprocess.run([*pip, *which, *what], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise LockError(
                f"pip could not get the libraries for Python {python} on {machine}:\n"
                f"{done.stderr.strip()}"
            )


def _hash_option(wheel: Path) -> str:
    return f"--hash=sha256:{hashlib.sha256(wheel.read_bytes()).hexdigest()}"


def installed_versions() -> dict[str, str]:
    """Return the installed version of each library that Paceline needs with any of PYTHONS."""
    project = tomllib.loads((CHECKOUT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    targets = [
        {"extra": "", "python_version": python, "python_full_version": f"{python}.0"}
        for python in PYTHONS
    ]
    found: dict[str, str] = {}
    waiting = [Requirement(text) for text in project["dependencies"]]
    while waiting:
        wanted = waiting.pop()
        name = canonicalize_name(wanted.name)
        if name in found or (wanted.marker and not any(map(wanted.marker.evaluate, targets))):
            continue
        try:
            distribution = metadata.distribution(name)
        except metadata.PackageNotFoundError as error:
            raise LockError(f"only another Python needs {name}: install it in .venv") from error
        found[name] = distribution.version
        waiting += [Requirement(text) for text in distribution.requires or ()]
    return dict(sorted(found.items()))


def write_lock() -> None:
    """Lock the installed versions, with the hashes of the wheels that the packages contain."""
    pins = {name: f"{name}=={version}" for name, version in installed_versions().items()}
    lines = {name: [pin] for name, pin in pins.items()}
    with tempfile.TemporaryDirectory(prefix="paceline-wheels-") as folder:
        for machine in MACHINES:
            _download(list(pins.values()), machine, Path(folder))
        for wheel in sorted(Path(folder).glob("*.whl")):
            lines[parse_wheel_filename(wheel.name)[0]].append(_hash_option(wheel))
    LOCK.write_text(HEADER + "".join(" \\\n    ".join(each) + "\n" for each in lines.values()))


if __name__ == "__main__":
    try:
        write_lock()
    except LockError as error:
        sys.exit(f"Error: {error}")
