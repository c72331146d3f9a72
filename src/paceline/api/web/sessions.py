"""Who is signed in at the page. Kept in memory: the HTTPS server runs while a session lasts."""

import hashlib
import secrets
from collections.abc import Callable
from dataclasses import dataclass, field

from paceline.api.web.draft import Draft
from paceline.api.web.runs import Run

TOKEN_BYTES = 32
IDLE_S_MAX = 30 * 60
"""Without any open page."""
AGE_S_MAX = 12 * 3600
WALL_AGE_S_MAX = 30 * 24 * 3600
"""Of a session that only looks."""
SESSIONS_OF_USER_MAX = 16
SESSIONS_MAX = 256


@dataclass(slots=True, kw_only=True)
class Session:
    """One sign-in."""

    user: str
    may_act: bool
    ends_s: float
    used_s: float
    draft: Draft = field(default_factory=Draft)
    runs: dict[int, Run] = field(default_factory=dict)


class Sessions:
    """Sessions by the digests of their tokens."""

    def __init__(self, now_s: Callable[[], float]) -> None:
        """Begin with none; `now_s` is a steady clock."""
        self._now_s = now_s
        self._all: dict[bytes, Session] = {}

    def begin(self, user: str, *, may_act: bool) -> str | None:
        """Return a new token; None where there is no room. A user displaces only his own."""
        self._all = {key: each for key, each in self._all.items() if self._lasts(each)}
        own = [key for key, each in self._all.items() if each.user == user]
        if len(own) >= SESSIONS_OF_USER_MAX:
            del self._all[min(own, key=lambda key: self._all[key].used_s)]
        if len(self._all) >= SESSIONS_MAX:
            return None
        token, now_s = secrets.token_urlsafe(TOKEN_BYTES), self._now_s()
        ends_s = now_s + (AGE_S_MAX if may_act else WALL_AGE_S_MAX)
        self._all[_digest(token)] = Session(user=user, may_act=may_act, ends_s=ends_s, used_s=now_s)
        return token

    def find(self, token: str) -> Session | None:
        """Return the session of a token while it lasts; that counts as use."""
        found = self._all.get(_digest(token))
        if found is None or not self._lasts(found):
            return None
        found.used_s = self._now_s()
        return found

    def end(self, session: Session) -> None:
        """Void its token."""
        self._all = {key: each for key, each in self._all.items() if each is not session}

    def users(self) -> frozenset[str]:
        """Return who is signed in."""
        return frozenset(each.user for each in self._all.values() if self._lasts(each))

    def _lasts(self, session: Session) -> bool:
        return self._now_s() < min(session.ends_s, session.used_s + IDLE_S_MAX)


def _digest(token: str) -> bytes:
    return hashlib.sha256(token.encode(errors="replace")).digest()
