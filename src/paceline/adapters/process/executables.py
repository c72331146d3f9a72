"""Tell from a program's file why it cannot be started.

The kernel only says "No such file" or "Exec format error", and `env` and `setpriv` hand a file that
it refuses to /bin/sh. The checks raise ValueError with the path, the cause and the remedy, and
OSError if they cannot read a file.
"""

import os
import re
import shlex
import shutil
import stat
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE
from contextlib import suppress
from pathlib import Path

from paceline.adapters.process.binaries import ELF, check_binary, is_registered
from paceline.adapters.process.user_ids import UserIds
from paceline.model.service.user_commands import is_shell

HEAD_BYTES, SCRIPT_BYTES_MAX = 512, 64 * 1024
_FIRST_LINE = re.compile(rb"#![ \t]*([^\s\0]+)[ \t]*([^\r\n\0]*)")
_BROKEN = re.compile(rb"(^|;)\s*(then|else|fi|do|done|esac|exit \d+)\r$")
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
    raise _fault(path, "is not executable", "chmod +x")


def find_fault(path: str, search_path: str) -> str:
    """Return why the file at an absolute path cannot be started; "" also if it cannot be read."""
    try:
        if path.startswith("/") and os.path.isfile(path):
            check_starts(find_program(path, search_path), search_path)
    except ValueError as error:
        return str(error)
    except OSError:
        pass  # A binary needs no permission to read.
    return ""


def check_starts(path: str, search_path: str) -> None:
    """Raise if an executable file is neither a binary nor a script with a valid `#!` line."""
    head = _read(path)
    if head.startswith(ELF):
        check_binary(path, head)
    elif head.startswith(b"#!") or not is_registered(path, head):
        _check_first_line(path, head)
        try:
            find_program(os.path.join("/", named_interpreter(path)), search_path)
            find_program(_name_after_env(path) or path, search_path)
        except ValueError as error:
            raise ValueError(f"{path} names an interpreter that cannot run: {error}") from None


def _check_first_line(path: str, head: bytes) -> None:
    _check_is_text(path, head)
    if head.startswith(BOM_UTF8):
        raise _fault(path, "begins with a byte order mark, BOM", r"sed -i '1s/^\xef\xbb\xbf//'")
    if head[:1].isspace() and head.lstrip().startswith(b"#!"):
        raise _fault(path, "has white space before its #! line", r"sed -i -z '1s/^\s*//'")
    if not _FIRST_LINE.match(head):
        cause = "has no #! line, such as #!/bin/sh for a shell script"
        raise _fault(path, cause, "sed -i '1i #!/bin/sh'" if head else "echo '#!/bin/sh' >")
    if b"\r" in head.partition(b"\n")[0]:
        raise _wrong_line_endings(path)


def named_interpreter(path: str) -> str:
    """Return the interpreter in a script's `#!` line, or ""."""
    found = _FIRST_LINE.match(_read(path))
    return os.fsdecode(found[1]) if found else ""


def _name_after_env(path: str) -> str:
    """Without `-S`, env takes the rest of the line for one name. Other options are left to env."""
    line = _FIRST_LINE.match(_read(path))
    rest = os.fsdecode(line[2].strip()) if line and os.path.basename(line[1]) == b"env" else ""
    found = re.fullmatch(r"-S\s*([\w/][\w/.+-]*)(?:\s.*)?|([\w/][^=]*)", rest)
    return found[1] or found[2] if found else ""


def check_text(path: str, interpreter: str = "") -> None:
    """Raise if a script would start, but be misread. By default, its own interpreter reads it."""
    text = _read(path, SCRIPT_BYTES_MAX)
    if interpreter:
        _check_is_text(path, text)
    if not is_shell(interpreter or _name_after_env(path) or named_interpreter(path)):
        return
    # Single lines may end in CR on purpose, such as those of an HTTP request.
    lines = [x for x in text.removeprefix(BOM_UTF8).split(b"\n")[:-1] if x.strip()[:1] != b"#"]
    has_crlf = (lines and all(x.endswith(b"\r") for x in lines)) or any(map(_BROKEN.search, lines))
    if has_crlf or (b"\r" in text and b"\n" not in text):
        raise _wrong_line_endings(path)


def _check_is_text(path: str, head: bytes) -> None:
    if head.startswith((BOM_UTF16_LE, BOM_UTF16_BE, b"#\0!\0", b"\0#\0!")):
        raise ValueError(f"{path} is saved as UTF-16; save it as UTF-8")
    if b"\0" in head.partition(b"\n")[0]:
        raise ValueError(f"{path} is neither a script nor a program for Linux")


def _wrong_line_endings(path: str) -> ValueError:
    if b"\r\n" in _read(path, SCRIPT_BYTES_MAX):
        return _fault(path, "has Windows line endings, CRLF", r"sed -i 's/\r$//'")
    return _fault(path, "has CR line endings", r"sed -i 's/\r/\n/g'")


def _fault(path: str, cause: str, command: str) -> ValueError:
    return ValueError(f"{path} {cause} (to fix it: {command} {shlex.quote(path)})")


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


def _read(path: str, bytes_max: int = HEAD_BYTES) -> bytes:
    with open(path, "rb", buffering=0) as file:
        return file.read(bytes_max)
