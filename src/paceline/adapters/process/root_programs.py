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

from paceline.adapters.process import executables
from paceline.adapters.process.user_ids import UserIds
from paceline.model.service.user_commands import is_shell

LINKS_MAX = 40
"""As in the kernel."""
_INTERPRETER = re.compile(r"((ba|da|k|z)?sh|python|perl|ruby|php|node)[0-9.]*")
_LEADING_PATH = re.compile(r"/[^\s;|&<>]*")
_WRAPPERS = frozenset({
    "chrt", "env", "flock", "ionice", "nice", "nohup", "runuser", "setpriv", "setsid", "stdbuf",
    "sudo", "systemd-cat", "systemd-run", "taskset", "timeout",
})  # fmt: skip
"""They start a program among their arguments. Others, such as `pidof`, may only name one."""


def root_command(argv: Sequence[str], search_path: str, user: str, ids: UserIds) -> tuple[str, ...]:
    """Return the arguments that start a command. Raises ValueError, which says why it cannot."""
    program = executables.find_program(argv[0], search_path)
    try:
        _check_path(program)
        executables.check_starts(program, keep_root_folders(search_path))
        for path in _further_code(program, argv[1:]):
            _check_path(os.path.join("/", path))
        executables.check_readable(program, user, ids)
    except OSError as error:
        raise ValueError(f"cannot read {error.filename or program}: {error.strerror}") from error
    return (program, *argv[1:])


def check_scripts(argv: Sequence[str], search_path: str) -> None:
    """Raise ValueError or OSError if a command that starts would not get its script to run.

    This is a forecast, so it never keeps a configured command from running.
    """
    program = executables.find_program(argv[0], search_path)
    search_path = keep_root_folders(search_path)
    executables.check_starts(program, search_path)
    executables.check_text(program)
    name, script = os.path.basename(program), "".join(argv[1:2])
    if name in _WRAPPERS and not any(each.startswith("PATH=") for each in argv):
        for index, word in enumerate(argv[1:], 1):
            if _is_program(word, search_path):
                check_scripts(argv[index:], search_path)
                return
    elif is_shell(name) and re.fullmatch(r"-[a-z]*c", script):
        if (found := _LEADING_PATH.match("".join(argv[2:3]))) and os.path.isfile(found[0]):
            check_scripts((found[0],), search_path)
    elif _INTERPRETER.fullmatch(name):
        script = next((each for each in argv[1:] if not re.fullmatch(r"-[euvxwBI]+", each)), "")
        if script.startswith("/") and os.path.isfile(script):
            executables.check_text(script, program)
        elif script.startswith("/") and _is_missing(script):
            raise ValueError(f"{script} does not exist")


def _is_program(word: str, search_path: str) -> bool:
    if not word.startswith("/"):
        return bool(_INTERPRETER.fullmatch(word) and shutil.which(word, path=search_path))
    return os.path.isfile(word) and bool(os.stat(word).st_mode & 0o111)


def _is_missing(path: str) -> bool:
    """A script in an empty or missing folder may be on a disk that the cluster mounts."""
    folder = os.path.dirname(path)
    return not os.path.exists(path) and os.path.isdir(folder) and bool(os.listdir(folder))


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
    if interpreter := executables.named_interpreter(program):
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
