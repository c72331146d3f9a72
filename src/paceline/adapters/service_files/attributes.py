"""Read and set a file's owner, mode, ACLs and SELinux label. Users and groups go by name.

Source for the format of an ACL: the kernel's include/uapi/linux/posix_acl_xattr.h.
"""

import errno
import grp
import os
import pwd
import stat
import struct

from paceline.model.errors import refusal
from paceline.model.service.file_tree import ACL_GROUP, ACL_USER, Acl, Entry, Kind

_ACL, _DEFAULT_ACL = "system.posix_acl_access", "system.posix_acl_default"
_LABEL = "security.selinux"
_ACL_HEADER, _ACL_ENTRY = struct.pack("<I", 2), struct.Struct("<HHI")
_NOBODY = 0xFFFFFFFF
_ABSENT = (errno.ENODATA, errno.ENOTSUP)


class Accounts:
    """The users and groups of this node. One without a name goes by its number."""

    def __init__(self) -> None:
        """Look each up only once."""
        self.names: dict[tuple[int, int], str] = {}
        self._ids: dict[tuple[int, str], int] = {}

    def name_of(self, tag: int, number: int) -> str:
        """Return the name of a user or group."""
        if (tag, number) not in self.names:
            try:
                name = pwd.getpwuid(number)[0] if tag == ACL_USER else grp.getgrgid(number)[0]
            except KeyError:
                name = str(number)
            self.names[tag, number] = name
        return self.names[tag, number]

    def id_of(self, tag: int, name: str) -> int:
        """Return the number of a user or group. Raises InvalidRequestError."""
        if (tag, name) not in self._ids:
            what = "user" if tag == ACL_USER else "group"
            try:
                number = pwd.getpwnam(name)[2] if tag == ACL_USER else grp.getgrnam(name)[2]
            except KeyError as error:
                if not name.isdecimal():
                    message = (
                        f"the {what} '{name}', which the files need, does not exist; create it"
                    )
                    raise refusal("no-user", message) from error
                number = int(name)
            if name.isdecimal() and (other := self.name_of(tag, number)) != name:
                message = f"the files' {what} {name} has no name on the source, and is {other} here"
                raise refusal("no-user", f"{message}; give them an owner with a name")
            self._ids[tag, name] = number
        return self._ids[tag, name]

    def check_known(self, entry: Entry) -> None:
        """Raise InvalidRequestError unless all that an entry names exist."""
        named = ((tag, name) for tag, name, _ in (*entry.acl, *entry.default_acl) if name)
        for tag, name in ((ACL_USER, entry.owner), (ACL_GROUP, entry.group), *named):
            self.id_of(tag, name)


def describe(
    descriptor: int, status: os.stat_result, kind: Kind, content: bytes, accounts: Accounts
) -> Entry:
    """Return the entry of an open file."""
    file = _handle(descriptor, kind)
    try:
        present = os.listxattr(file)
    except OSError as error:
        if error.errno not in _ABSENT:
            raise
        present = []
    acl, default_acl, label = (
        os.getxattr(file, name) if name in present else b"" for name in (_ACL, _DEFAULT_ACL, _LABEL)
    )
    return Entry(
        kind,
        stat.S_IMODE(status.st_mode),
        accounts.name_of(ACL_USER, status.st_uid),
        accounts.name_of(ACL_GROUP, status.st_gid),
        content,
        status.st_size if kind is Kind.FILE else 0,
        0 if kind is Kind.FOLDER else status.st_mtime_ns,
        _decode_acl(acl, accounts),
        _decode_acl(default_acl, accounts),
        label.rstrip(b"\0").decode(errors="replace"),
    )


def set_attributes(descriptor: int, entry: Entry, accounts: Accounts) -> None:
    """Give an open file all that an entry says, except its content."""
    file = _handle(descriptor, entry.kind)
    # The owner comes first, because changing it clears the setuid bit.
    os.chown(file, accounts.id_of(ACL_USER, entry.owner), accounts.id_of(ACL_GROUP, entry.group))
    if entry.kind is not Kind.LINK:
        _set_acl(descriptor, _ACL, entry.acl, accounts)
        os.chmod(descriptor, entry.mode)
    if entry.label:
        os.setxattr(file, _LABEL, entry.label.encode() + b"\0")
    if entry.kind is Kind.FOLDER:
        _set_acl(descriptor, _DEFAULT_ACL, entry.default_acl, accounts)
    else:
        os.utime(file, ns=(entry.mtime_ns, entry.mtime_ns))


def _handle(descriptor: int, kind: Kind) -> int | str:
    """A link can be opened only with O_PATH. Its name in /proc leads to the link itself."""
    return f"/proc/self/fd/{descriptor}" if kind is Kind.LINK else descriptor


def _decode_acl(encoded: bytes, accounts: Accounts) -> Acl:
    if not encoded:
        return ()
    return tuple(
        sorted(
            (
                tag,
                accounts.name_of(tag, number) if tag in (ACL_USER, ACL_GROUP) else "",
                permissions,
            )
            for tag, permissions, number in _ACL_ENTRY.iter_unpack(encoded[len(_ACL_HEADER) :])
        )
    )


def _set_acl(descriptor: int, name: str, acl: Acl, accounts: Accounts) -> None:
    if acl:
        rows = sorted((tag, accounts.id_of(tag, x) if x else _NOBODY, may) for tag, x, may in acl)
        packed = b"".join(_ACL_ENTRY.pack(tag, may, number) for tag, number, may in rows)
        os.setxattr(descriptor, name, _ACL_HEADER + packed)
        return
    try:
        os.removexattr(descriptor, name)  # A new file inherits one from its folder.
    except OSError as error:
        if error.errno not in _ABSENT:
            raise
