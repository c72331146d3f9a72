"""Record what each release makes of its scripts, by running it. See `play_scripts.py`."""

import os
import subprocess
import sys
from pathlib import Path

from old_release import old_release

COMMITS = {"0.4.0": "0db21573", "0.5.0": "8f639dd6", "0.6.0": "cfb9d1cf"}
"""0.3 had `service add` too, but 0.4.0 gave new services other agents."""
HERE = Path(__file__).resolve().parent


def record(version: str) -> str:
    """Return the content of `scripts/VERSION.json`."""
    release = old_release(COMMITS[version])
    path = os.pathsep.join(map(str, (release.source, release.folder)))
    return subprocess.run(
        [sys.executable, HERE / "play_scripts.py", version],
        stdout=subprocess.PIPE, text=True, check=True,
        cwd=release.folder, env=release.environment() | {"PYTHONPATH": path},
    ).stdout  # fmt: skip


if __name__ == "__main__":
    for each in sys.argv[1:] or COMMITS:
        (HERE / "scripts" / f"{each}.json").write_text(record(each))
