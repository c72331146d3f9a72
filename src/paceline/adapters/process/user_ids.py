"""A user's ids, and taking them on for a while. The PostgreSQL agent needs this to load fast."""

import contextlib
import os
import pwd
from collections.abc import Iterator
from dataclasses import dataclass

from paceline.adapters.process.import_rights import keep_rights_for_imports


@dataclass(frozen=True, slots=True, kw_only=True)
class UserIds:
    """A user's numbers."""

    uid: int
    gid: int
    groups: tuple[int, ...]


def ids_of(user: str) -> UserIds | None:
    """Return a user's numbers; None where there is no such user."""
    try:
        account = pwd.getpwnam(user)
    except KeyError:
        return None
    groups = tuple(os.getgrouplist(user, account.pw_gid))
    return UserIds(uid=account.pw_uid, gid=account.pw_gid, groups=groups)


@contextlib.contextmanager
def rights_of(ids: UserIds) -> Iterator[None]:
    """Change the effective user of the whole process, until the block ends.

    Imports in the block keep our rights, because the user may be unable to read the installation.
    Blocks cannot be nested, and no other thread may open files or import meanwhile.
    """
    groups, gid, uid = os.getgroups(), os.getegid(), os.geteuid()
    with keep_rights_for_imports():
        os.setgroups(ids.groups)
        try:
            os.setegid(ids.gid)
            os.seteuid(ids.uid)
            yield
        finally:
            os.seteuid(uid)
            os.setegid(gid)
            os.setgroups(groups)
