"""Who is at the other end of a unix socket."""

import grp
import os
import pwd
import socket
import struct
from dataclasses import dataclass

from paceline.adapters.auth.accounts import CLUSTER_GROUP
from paceline.adapters.process.user_ids import ids_of

_CREDENTIALS = struct.Struct("3i")


@dataclass(frozen=True, slots=True, kw_only=True)
class Asker:
    """Who is at the other end of the socket, as the kernel says."""

    uid: int
    gid: int
    name: str
    groups: tuple[int, ...]

    @property
    def is_allowed(self) -> bool:
        """Say whether he may use the service: root and the members of haclient."""
        if self.uid == 0:
            return True
        try:
            return grp.getgrnam(CLUSTER_GROUP).gr_gid in (self.gid, *self.groups)
        except KeyError:
            return False


def read_credentials(link: socket.socket) -> tuple[int, int, int]:
    """Return process, user and group at the other end, as the kernel says."""
    raw = link.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
    process, user, group = _CREDENTIALS.unpack(raw)
    return process, user, group


def find_asker(user: str) -> Asker | None:
    """Return the user of this name, as if he were at the other end; None where there is none."""
    ids = ids_of(user)
    if ids is None:
        return None
    return Asker(uid=ids.uid, gid=ids.gid, name=pwd.getpwuid(ids.uid).pw_name, groups=ids.groups)


def read_asker(link: socket.socket) -> Asker:
    """Return the user at the other end, with his groups."""
    _, uid, gid = read_credentials(link)
    try:
        account = pwd.getpwuid(uid)
    except KeyError:
        return Asker(uid=uid, gid=gid, name=str(uid), groups=())
    groups = tuple(os.getgrouplist(account.pw_name, account.pw_gid))
    return Asker(uid=uid, gid=gid, name=account.pw_name, groups=groups)
