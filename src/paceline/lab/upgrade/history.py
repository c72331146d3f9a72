"""Releases of the past: unpacked from the history of the checkout that this runs from."""

import shutil
import subprocess
import tempfile
import tomllib
from dataclasses import dataclass
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[4]
FIRST = "a33746a"
"""The first commit that counts as a release (`docs/guide/upgrading.md`)."""
RELEASES = (
    FIRST,
    "57e2e32d",
    "c05f5d84",
    "e5f0b36f",
    "a4357d05",
    "0db21573",
    "8f639dd6",
    "cfb9d1cf",
    "797ed361",
)
"""The earlier releases that the tests upgrade from, oldest first. Only the last one mixes."""
_KEPT = CHECKOUT / "build" / "releases"


class HistoryError(Exception):
    """A release cannot be had here; the text says why."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Release:
    """A checkout's folder."""

    folder: Path

    @property
    def source(self) -> Path:
        """What PYTHONPATH has to name."""
        return self.folder / "src"

    def programs(self) -> dict[str, str]:
        """Return the programs, name to `module:function`."""
        project = tomllib.loads((self.folder / "pyproject.toml").read_text())["project"]
        return dict(project["scripts"])


def unpack(commit: str) -> Release:
    """Return a release of the past; it is unpacked once. Raises HistoryError."""
    found = _git("rev-parse", "--verify", "--quiet", "--end-of-options", f"{commit}^{{commit}}")
    kept = _KEPT / found.decode().strip()[:12]
    if not kept.is_dir():
        archive = _git("archive", found.decode().strip())
        _extract(archive, kept)
    return Release(folder=kept)


def _git(*words: str) -> bytes:
    try:
        command = ["git", "-C", str(CHECKOUT), *words]
        return subprocess.run(command, capture_output=True, check=True).stdout
    except FileNotFoundError as error:
        raise HistoryError(
            "git is required to get an older release, but is not installed"
        ) from error
    except subprocess.CalledProcessError as error:
        reason = error.stderr.decode(errors="replace").strip() or "no such commit"
        raise HistoryError(
            f"the git history of {CHECKOUT} does not contain that release: {reason}"
        ) from error


def _extract(archive: bytes, target: Path) -> None:
    """Unpack it aside first: others may do the same now."""
    target.parent.mkdir(parents=True, exist_ok=True)
    aside = Path(tempfile.mkdtemp(dir=target.parent))
    subprocess.run(["tar", "-x", "-C", str(aside)], input=archive, check=True)
    aside.chmod(0o755)
    try:
        aside.rename(target)
    except OSError:  # somebody was faster
        shutil.rmtree(aside)
