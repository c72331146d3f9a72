"""Run a script with a copy of Paceline that only its owner can read, wherever the checkout is."""

import shutil
import subprocess
import sys
from pathlib import Path

import paceline


def install_privately(home: Path) -> Path:
    """Copy the package as if it were cloned into `home` with umask 077; return its `src`."""
    source = home / "checkout" / "src"
    shutil.copytree(Path(paceline.__file__).parent, source / "paceline", symlinks=True)
    subprocess.run(["chmod", "-R", "go=", home], check=True)
    return source


def run_from(source: Path, script: str, *arguments: str) -> str:
    """Return the script's output. It gets a new interpreter, which has imported nothing yet."""
    first = f"import sys; sys.path.insert(0, {str(source)!r})\n"
    done = subprocess.run(
        [sys.executable, "-I", "-c", first + script, *arguments],
        capture_output=True, encoding="utf-8", umask=0o077, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    return done.stdout
