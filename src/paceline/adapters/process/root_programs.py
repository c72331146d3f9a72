"""Find a program, and make sure that only root can change what it would run.

If only root can change the file and every folder on the way to it, nobody else can replace it
between this check and its start.
"""

import os
import re
import shutil
import stat
from collections.abc import Iterator, Sequence
from contextlib import suppress

LINKS_MAX = 40
"""As in the kernel."""
FIRST_LINE_BYTES = 256
_INTERPRETER = re.compile(r"((ba|da|k|z)?sh|python|perl|ruby|php|node)[0-9.]*")
_LEADING_PATH = re.compile(r"/[^\s;|&<>]*")


def find_root_program(argv: Sequence[str], search_path: str) -> str:
    """Return the path of a command's program. Raises ValueError, which says why it is refused."""
    program = shutil.which(argv[0], path=search_path)
    if not program or not program.startswith("/") or not os.path.isfile(program):
        raise ValueError(f"{argv[0]} is not installed, or is not executable")
    try:
        _check_path(program)
        for path in _further_code(program, argv[1:]):
            _check_path(path)
    except OSError as error:
        raise ValueError(f"cannot read {error.filename or program}: {error.strerror}") from error
    return program


def keep_root_folders(search_path: str) -> str:
    """Return a PATH without the folders in which others than root could put a program."""
    kept = []
    for folder in dict.fromkeys(search_path.split(":")):
        with suppress(OSError, ValueError):
            if folder.startswith("/"):
                _check_path(folder)
                kept.append(folder)
    return ":".join(kept)


def _further_code(program: str, arguments: Sequence[str]) -> Iterator[str]:
    """Yield a script's interpreter, an interpreter's script, and programs among the arguments."""
    yield from _interpreter_of(program)
    before = program
    for word in (each for each in arguments if not each.startswith("-")):
        path, is_script = os.path.join("/", word), _INTERPRETER.fullmatch(os.path.basename(before))
        if os.path.isfile(path) and (is_script or os.access(path, os.X_OK)):
            yield path
            yield from _interpreter_of(path)
        elif is_script and (found := _LEADING_PATH.match(word)):
            yield found[0]  # A script that could still be created, or the program in `sh -c`.
        before = word


def _interpreter_of(program: str) -> Iterator[str]:
    with open(program, "rb", buffering=0) as file:
        found = re.match(rb"#![ \t]*([^\s\0]+)", file.read(FIRST_LINE_BYTES))
    if found:
        os.stat(interpreter := os.fsdecode(found[1]))  # Without it, the command cannot be started.
        yield interpreter


def _check_path(path: str) -> None:
    """Follow a path as the kernel does: a link in the middle may be in a folder of anybody's."""
    place, names, links = "/", path.split("/"), 0
    while names:
        step = os.path.normpath(f"{place.rstrip('/')}/{names.pop(0)}")
        try:
            found = os.lstat(step)
        except (OSError, ValueError):
            return  # Only root could create it here.
        if stat.S_ISLNK(found.st_mode):
            if (links := links + 1) > LINKS_MAX:
                raise ValueError(f"{path} leads through too many links")
            target = os.readlink(step)
            place, names = "/" if target.startswith("/") else place, [*target.split("/"), *names]
        # With an access control list, the group's bits are the most that any entry grants.
        elif found.st_uid or found.st_mode & (stat.S_IWGRP | stat.S_IWOTH):
            why = "does not belong to root" if found.st_uid else "is writable for a group or all"
            subject = "it" if step == path else step
            raise ValueError(f"others than root can change {path}, because {subject} {why}")
        else:
            place = step
