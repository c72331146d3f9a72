"""An older release on a lab's node: an installation of its own, as the package has it.

Its programs go before those that the lab gives its nodes (`programs.write_programs`); where it is
taken away, the node has this release again.
"""

import compileall
import shutil
import site
import sys
from pathlib import Path

from paceline.lab import layout
from paceline.lab.lab import Lab
from paceline.lab.members import Member
from paceline.lab.upgrade.history import Release

_PROGRAM = """\
#!{python} -I
import sys
from {module} import {function}
sys.exit({function}())
"""


def install(lab: Lab, node: Member, release: Release | None) -> None:
    """Put a release on a node in place of the one that it has; None is this release.

    The node service is restarted; a daemon that runs is not. Raises LabError.
    """
    home = layout.NODE_RELEASE
    node.run(["rm", "-rf", str(home)]).check()
    if release is not None:
        shared = lab.paths.run(node.name) / "release"
        _lay_out(release, shared, home=home)
        try:
            node.run(["cp", "-a", str(layout.NODE_RUN / "release"), str(home)]).check()
        finally:
            shutil.rmtree(shared)
    node.run(["systemctl", "restart", "paceline-api"]).check()


def _lay_out(release: Release, folder: Path, *, home: Path) -> None:
    """Write a virtual environment into `folder`, which is made; it will be used at `home`.

    It has the release's own modules and programs, and the libraries of the present environment.
    """
    modules = folder / "lib" / f"python{sys.version_info.major}.{sys.version_info.minor}"
    packages, programs = modules / "site-packages", folder / "bin"
    programs.mkdir(parents=True)
    python = Path(sys.executable).resolve()
    (programs / "python").symlink_to(python)
    (folder / "pyvenv.cfg").write_text(f"home = {python.parent}\n")
    shutil.copytree(
        release.source / "paceline",
        packages / "paceline",
        ignore=shutil.ignore_patterns("__pycache__"),
    )
    compileall.compile_dir(packages, quiet=2, stripdir=str(folder), prependdir=str(home))
    # As a path only: what is installed there in a way of its own (this checkout) is not found.
    (packages / "libraries.pth").write_text("".join(f"{one}\n" for one in site.getsitepackages()))
    for name, target in release.programs().items():
        module, _, function = target.partition(":")
        program = programs / name
        program.write_text(
            _PROGRAM.format(python=home / "bin/python", module=module, function=function)
        )
        program.chmod(0o755)
