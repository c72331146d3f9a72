"""Tell from a program's file how it is started, or why it cannot be.

Editors save scripts without `#!`, with a byte order mark or with Windows line endings, and the
kernel starts none of these. So Paceline names their interpreter itself, where that can read them.
Functions raise ValueError with the cause and the remedy, and OSError if they cannot read a file.
"""

import os
import re
import shutil
import stat
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from paceline.adapters.process.binaries import ELF, check_binary, is_registered
from paceline.adapters.process.user_ids import UserIds
from paceline.model.service.user_commands import is_shell

SHELL = "/bin/sh"
"""It runs a script without `#!`, as in execvp(3)."""
HEAD_BYTES, SCRIPT_BYTES_MAX = 512, 64 * 1024
INTERPRETERS_MAX = 4
"""An interpreter may itself be a script. The kernel follows this many."""
_FIRST_LINE = re.compile(
    rb"(?:#!|(?:%b)?\s*#!(?= */))[ \t]*([^\s\0]+)[ \t]*([^\r\n\0]*)(\r?)" % BOM_UTF8
)
"""The interpreter, its argument, and a CR. A byte order mark or empty lines may be before it."""
_BROKEN = re.compile(rb"(^|;)\s*(then|else|fi|do|done|esac|exit \d+)\r$")
_OTHER_LANGUAGES = (".py", ".pl", ".rb", ".php", ".js")
_ACL = "system.posix_acl_access"


def find_program(name: str, search_path: str) -> str:
    """Return the absolute path of an executable file."""
    found = shutil.which(name, path=search_path)
    if found and found.startswith("/") and os.path.isfile(found):
        return found
    path = shutil.which(name, os.F_OK, search_path) or name
    if not path.startswith("/") or not os.path.exists(path):
        raise ValueError(f"{name} is not installed")
    if not os.path.isfile(path):
        raise ValueError(f"{path} is not a file")
    if os.statvfs(path).f_flag & os.ST_NOEXEC:
        raise ValueError(f"{path} is on a file system that is mounted with noexec; move it")
    raise ValueError(f"{path} is not executable (to fix it: chmod +x {path})")


def named_interpreter(path: str) -> tuple[str, ...]:
    """Return the interpreter in a script's `#!` line, and its argument if it has one."""
    found = _FIRST_LINE.match(_read(path))
    words = (found[1], found[2].strip()) if found else ()
    return tuple(os.fsdecode(each) for each in words if each)


def words_before(path: str, search_path: str, depth: int = 0) -> tuple[str, ...]:
    """Return the interpreter to start a program with; nothing if the kernel can start it."""
    head = _read(path)
    if found := _FIRST_LINE.match(head):
        words, has_cr = named_interpreter(path), bool(found[3])
        program = _check_interpreter(path, words, search_path, depth)
        if head.startswith(b"#!") and not has_cr:
            return ()
        if head.startswith(b"#!") and (is_shell(program) or b"\r\n" not in head):
            raise _wrong_line_endings(path)
        # A shell takes a line with a byte order mark for a command that fails, so `-e` would exit.
        return (program,) if is_shell(program) and head.startswith(BOM_UTF8) else words
    if head.startswith(ELF):
        check_binary(path, head)
        return ()
    if is_registered(path, head):
        return ()
    _check_is_text(path, head)
    return (SHELL,)


def _check_interpreter(path: str, words: Sequence[str], search_path: str, depth: int) -> str:
    """Return the program that will read the script, also if `env` starts it."""
    if depth > INTERPRETERS_MAX:
        raise ValueError("too many scripts are each other's interpreters")
    try:
        program = find_program(os.path.join("/", words[0]), search_path)
        if os.path.basename(program) == "env" and (name := _name_after_env(words[1:])):
            return find_program(name, search_path)
        if words_before(program, search_path, depth + 1):
            raise ValueError(f"{program} does not begin with a valid #! line")
    except ValueError as error:
        if depth:
            raise
        raise ValueError(f"the interpreter in the #! line of {path} cannot run: {error}") from None
    return program


def _name_after_env(arguments: Sequence[str]) -> str:
    """Without `-S`, env takes the rest of the line for one name. Other options are left to env."""
    found = re.fullmatch(r"-S\s*([\w/][\w/.+-]*)(?:\s.*)?|([\w/][^=]*)", "".join(arguments))
    return found[1] or found[2] if found else ""


def _check_is_text(path: str, head: bytes) -> None:
    if head.startswith((BOM_UTF16_LE, BOM_UTF16_BE, b"#\0!\0", b"\0#\0!")):
        raise ValueError(f"{path} is saved as UTF-16; save it as UTF-8")
    if b"\0" in head.partition(b"\n")[0]:
        raise ValueError(f"{path} is neither a script nor a program for Linux")


def _wrong_line_endings(path: str) -> ValueError:
    if b"\r\n" not in _read(path, SCRIPT_BYTES_MAX):
        return ValueError(f"{path} has CR line endings (to fix it: sed -i 's/\\r/\\n/g' {path})")
    remedy = f"sed -i 's/\\r$//' {path}"
    return ValueError(f"{path} has Windows line endings, CRLF (to fix it: {remedy})")


def check_readable(path: str, user: str, ids: UserIds) -> None:
    """Raise if a user's interpreter could not open a script. A binary is opened by root."""
    if not ids.uid or _read(path).startswith(ELF):
        return
    folders = dict.fromkeys((*Path(path).parents, *Path(path).resolve().parents))
    for each, bit in (*((x, stat.S_IXOTH) for x in folders), (Path(path), stat.S_IROTH)):
        found = each.stat()
        mode = found.st_mode >> 3 if found.st_gid in ids.groups else found.st_mode
        if not mode & bit and not _has_acl(each):
            raise ValueError(f"the user {user} cannot read {path}, because of the mode of {each}")


def _has_acl(path: Path) -> bool:
    with suppress(OSError):
        return _ACL in os.listxattr(path)
    return False


def check_text(path: str, interpreter: str = "") -> None:
    """Raise if a script would start, but be misread. By default, its own interpreter reads it."""
    text, named = _read(path, SCRIPT_BYTES_MAX), named_interpreter(path)
    if text.startswith(ELF) or (not (interpreter or named) and is_registered(path, text)):
        return
    _check_is_text(path, text)
    if not (interpreter or named) and (path.endswith(_OTHER_LANGUAGES) or text[:5] == b"<?php"):
        raise ValueError(f"{path} has no #! line, so {SHELL} would run it; add one")
    if not any(map(is_shell, (interpreter,) if interpreter else _programs_in(named))):
        return
    # Single lines may end in CR on purpose, such as those of an HTTP request.
    lines = [x for x in text.removeprefix(BOM_UTF8).split(b"\n")[:-1] if x.strip()[:1] != b"#"]
    has_crlf = (lines and all(x.endswith(b"\r") for x in lines)) or any(map(_BROKEN.search, lines))
    if has_crlf or (b"\r" in text and b"\n" not in text):
        raise _wrong_line_endings(path)
    has_options = bool(re.search(r"(^|\w )-\w", "".join(named[1:])))
    if text.startswith(BOM_UTF8) and has_options and not interpreter:
        raise _byte_order_mark(path)


def _programs_in(named: Sequence[str]) -> Iterator[str]:
    yield named[0] if named else SHELL
    yield _name_after_env(named[1:])


def check_starts_by_itself(path: str, search_path: str) -> None:
    """Raise if another program, such as `timeout` or a shell, could not start this one."""
    path = find_program(path, search_path)
    words = words_before(path, search_path)
    if words and not is_shell(words[0]):
        head = _read(path)
        if head.startswith(b"#!"):
            raise _wrong_line_endings(path)
        if head.startswith(BOM_UTF8):
            raise _byte_order_mark(path)
        raise ValueError(f"{path} does not begin with its #! line; remove what is before it")
    check_text(path)


def _byte_order_mark(path: str) -> ValueError:
    remedy = f"sed -i '1s/^\\xef\\xbb\\xbf//' {path}"
    return ValueError(f"{path} begins with a byte order mark, BOM (to fix it: {remedy})")


def _read(path: str, bytes_max: int = HEAD_BYTES) -> bytes:
    with open(path, "rb", buffering=0) as file:
        return file.read(bytes_max)
