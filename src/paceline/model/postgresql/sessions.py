"""Find the sessions whose commits may not wait, because they have a lower `synchronous_commit`.

PostgreSQL does not show the settings of another session, and a session can outlive their source:

- It reads the settings of its role and database once, when it logs in. It keeps them after a
  `RESET`, after the role is renamed or dropped, and when its standby is promoted.
- It applies a reload of the server's files only between two statements.

So every check of every server, in any mode, judges the sessions that are new, and remembers the
result until they end. A setting that comes and goes between two checks is not noticed.
"""

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from typing import NamedTuple

LOGIN_US_MAX = 60_000_000
"""A session reads its settings before it is listed. This is the time allowed for that."""
ALL = 0
"""In place of the OID of a role or a database."""


class Session(NamedTuple):
    """A row of `pg_stat_activity`. `role` and `database` are OIDs, which survive a renaming.

    `statement_us` is when a client's running statement began, or 0.
    """

    pid: int
    began_us: int
    role: int
    database: int
    user: str
    statement_us: int = 0

    @property
    def key(self) -> str:
        """What tells it from a later session with the same pid."""
        return f"{self.pid}:{self.began_us}"


class Override(NamedTuple):
    """A lower `synchronous_commit` for a role or database. `name` is that as `ALTER` needs it.

    `removed_us` is when a check first found it gone, or 0.
    """

    role: int
    database: int
    name: str
    removed_us: int = 0

    def applies_to(self, session: Session) -> bool:
        """Say whether a session may have read it."""
        is_meant = self.role in (ALL, session.role) and self.database in (ALL, session.database)
        return is_meant and (not self.removed_us or session.began_us <= self.removed_us)


@dataclass(frozen=True, slots=True, kw_only=True)
class Activity:
    """What was observed, in the order of the fields.

    `is_server_lowered` means that the server's own value is a lower one.
    """

    is_server_lowered: bool = False
    sessions: tuple[Session, ...] = ()
    overrides: tuple[Override, ...] = ()
    now_us: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Lowered:
    """What one check leaves for the next. Both mappings are by `Session.key`.

    `logins` says of every session whether it may have read an override. `statements` has the start
    of each statement that may still run with a lower value of the server.
    """

    is_server_lowered: bool = False
    overrides: tuple[Override, ...] = ()
    logins: Mapping[str, bool] = field(default_factory=dict)
    statements: Mapping[str, int] = field(default_factory=dict)

    def __str__(self) -> str:
        return json.dumps(asdict(self))

    @property
    def may_skip_waiting(self) -> bool:
        """Whether an open session or a new one may commit without waiting for standbys."""
        is_set = self.is_server_lowered or any(not each.removed_us for each in self.overrides)
        return is_set or any(self.logins.values()) or bool(self.statements)

    def updated(self, seen: Activity) -> "Lowered":
        """Return what is known after another observation."""
        overrides = (*self.overrides, *seen.overrides)
        was_lowered = self.is_server_lowered or seen.is_server_lowered
        gone = (each for each in self.overrides if each not in seen.overrides)
        removed = (each._replace(removed_us=each.removed_us or seen.now_us) for each in gone)
        recent = (each for each in removed if 0 <= seen.now_us - each.removed_us < LOGIN_US_MAX)
        return Lowered(
            is_server_lowered=seen.is_server_lowered,
            overrides=(*seen.overrides, *recent),
            logins={
                each.key: self.logins.get(each.key, any(x.applies_to(each) for x in overrides))
                for each in seen.sessions
            },
            statements={
                each.key: each.statement_us
                for each in seen.sessions
                if each.statement_us
                if was_lowered or self.statements.get(each.key) == each.statement_us
            },
        )

    def outdated_logins(self, seen: Activity) -> list[Session]:
        """Return the sessions that may keep an override, and would get none if they reconnected."""
        lowered = (each for each in seen.sessions if self.logins[each.key])
        return [each for each in lowered if not any(x.applies_to(each) for x in seen.overrides)]


UNKNOWN_OVERRIDE = Lowered(overrides=(Override(ALL, ALL, ""),))
"""The last check saw an override, and did not note for whom."""


def parse_lowered(text: str) -> Lowered:
    """Return the value of which this is the text. Raises ValueError, KeyError or TypeError."""
    found = json.loads(text)
    return Lowered(
        is_server_lowered=found["is_server_lowered"],
        overrides=tuple(Override(*each) for each in found["overrides"]),
        logins=found["logins"],
        statements=found["statements"],
    )
