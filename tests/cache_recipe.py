"""The recipe of docs/guide/own-service-kinds.md, built and installed as that page says."""

import shlex
import subprocess
import sys
from pathlib import Path

from tests.guide_pages import Block, parse, read

from paceline.commands.service.plugins import FOLDER


def blocks_under(heading: str) -> list[Block]:
    return [each for each in parse(read("own-service-kinds")) if each.heading == heading]


def install_cache_recipe(work: Path) -> Path:
    """Return a folder below `work` that has what the page's command puts into FOLDER."""
    source, target = work / "paceline-cache", work / "recipes"
    source.mkdir()
    module, project = blocks_under("An example")
    (source / "paceline_cache.py").write_text(module.text)
    (source / "pyproject.toml").write_text(project.text)
    words = shlex.split(blocks_under("Installing it")[0].text)
    words[words.index(FOLDER)] = str(target)
    offline = ("--no-index", "--no-build-isolation", "--no-cache-dir", "--quiet")
    subprocess.run([sys.executable, "-m", *words, *offline], cwd=work, check=True, umask=0o022)
    return target
