"""Put the compiled launcher (`launcher.c`) in front of the programs that are called most often.

As a program, this prints a folder with launchers for the labs of `./dev demo` and `./dev bench`, or
nothing if there is no compiler.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from paceline.model.host import quick_programs
from paceline.model.host.quick_programs import LAUNCHER_PROTOCOL, QUICK_PROGRAMS, TRIED_VARIABLE

SOURCE = Path(__file__).with_name("launcher.c")
SCRIPTS = "libexec"
"""The folder beside `bin` that gets the Python programs."""
FLAGS = (
    "-std=gnu11", "-Os", "-s", "-Wall", "-Wextra", "-fPIE", "-pie", "-fstack-protector-strong",
    "-Wl,-z,relro,-z,now,--build-id=none",
)  # fmt: skip
GLIBC_MINOR_MAX = 34
"""RHEL 9 has glibc 2.34, the oldest of the supported systems."""


class LauncherError(Exception):
    """No launcher can be made on this machine."""


def add_launchers(prefix: Path, installed_prefix: Path) -> None:
    """Move the Python programs from `prefix`/bin to `prefix`/libexec, and put launchers there.

    `installed_prefix` is where `prefix` will be when they run. Raises LauncherError, and then has
    changed nothing.
    """
    scripts = installed_prefix / SCRIPTS
    launchers = {name: _compile(name, scripts / name, prefix) for name in sorted(QUICK_PROGRAMS)}
    (prefix / SCRIPTS).mkdir()
    for name, content in launchers.items():
        program = prefix / "bin" / name
        program.rename(prefix / SCRIPTS / name)
        program.write_bytes(content)
        program.chmod(0o755)


def copy_with_launchers(prefix: Path) -> Path:
    """Return a new folder with this environment's programs, as a package has them.

    Raises LauncherError.
    """
    (prefix / "bin").mkdir(parents=True)
    for name in QUICK_PROGRAMS:
        shutil.copy(Path(sys.executable).with_name(name), prefix / "bin")
    add_launchers(prefix, prefix)
    return prefix / "bin"


def _print_for_labs() -> None:
    """Keep the launchers in the environment, which lab nodes see, until their sources change."""
    prefix = Path(sys.prefix, "launchers")
    scripts = [Path(sys.executable).with_name(name) for name in QUICK_PROGRAMS]
    sources = (SOURCE, Path(__file__), Path(quick_programs.__file__), *scripts)
    changed_ns = max(each.stat().st_mtime_ns for each in sources)
    stamp = prefix / "stamp"
    if not stamp.exists() or stamp.stat().st_mtime_ns < changed_ns:
        shutil.rmtree(prefix, ignore_errors=True)
        try:
            copy_with_launchers(prefix)
        except LauncherError as error:
            print(f"Warning: the lab's tools will start more slowly: {error}", file=sys.stderr)
            return
        stamp.touch()
    print(prefix / "bin")


def _compile(name: str, script: Path, folder: Path) -> bytes:
    compiler = shutil.which(os.environ.get("CC", "cc"))
    if compiler is None:
        raise LauncherError("there is no C compiler")
    output = folder / "launcher"
    texts = {
        "NAME": name,
        "SCRIPT": script,
        "FIRST_WORD": QUICK_PROGRAMS[name],
        "PROTOCOL": LAUNCHER_PROTOCOL,
        "TRIED": TRIED_VARIABLE,
    }
    defined = (f'-D{macro}="{text}"' for macro, text in texts.items())
    # The source comes on standard input, so that the checkout's path cannot get into the result.
    words = (compiler, *FLAGS, *defined, "-o", str(output), "-x", "c", "-")
    done = subprocess.run(words, input=SOURCE.read_bytes(), capture_output=True, check=False)
    if done.returncode != 0:
        raise LauncherError(f"{compiler} failed: {done.stderr.decode(errors='replace').strip()}")
    content = output.read_bytes()
    output.unlink()
    minors = [int(minor) for minor in re.findall(rb"GLIBC_2\.(\d+)", content)]
    if not minors or max(minors) > GLIBC_MINOR_MAX:
        raise LauncherError(f"the launcher would not run with glibc 2.{GLIBC_MINOR_MAX}")
    return content


if __name__ == "__main__":
    _print_for_labs()
