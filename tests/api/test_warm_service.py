"""The node service has every module loaded before the first command comes."""

import subprocess
import sys
from pathlib import Path

from paceline.api.command_server import WARM_PACKAGES

CODE = """
import sys
from paceline.api.command_server import warm_up
warm_up({})
print(*sys.modules)
"""
SOURCE = Path(__file__).parents[2] / "src"


def _modules_of(package: str) -> set[str]:
    """Return the modules of a package by its files, in folders of any depth."""
    files = (SOURCE / package.replace(".", "/")).rglob("*.py")
    dotted = (".".join(file.relative_to(SOURCE).with_suffix("").parts) for file in files)
    return {name.removesuffix(".__init__") for name in dotted}


def test_no_command_has_to_load_a_module_in_whatever_folder_it_stands() -> None:
    done = subprocess.run([sys.executable, "-c", CODE], capture_output=True, text=True, check=True)
    wanted = {module for package in WARM_PACKAGES for module in _modules_of(package)}
    assert wanted - set(done.stdout.split()) == set()
    assert any(module.count(".") > 3 for module in wanted), "folders within folders are looked at"
