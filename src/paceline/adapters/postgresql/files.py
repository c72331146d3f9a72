"""The data directory: its configuration, and the files that decide how the server starts."""

import contextlib
import os
import re
import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path

from paceline.adapters.postgresql import encryption
from paceline.adapters.postgresql.archive import SKIPPED_HISTORY
from paceline.adapters.postgresql.instance import ROLE, SOCKETS, LocalInstance
from paceline.adapters.postgresql.jobs import log
from paceline.adapters.postgresql.queries import Psql
from paceline.adapters.postgresql.trial_write import find_write_failure
from paceline.adapters.postgresql.validation import HBA, check_rules, check_settings
from paceline.adapters.postgresql.wal_reader import LocalWalReader
from paceline.adapters.storage.durable_files import replace_file, sync_folder
from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.own_settings import RECOVERY_TARGETS, WAITING_LEVELS, turns_tls_off
from paceline.model.postgresql.slots import without_own_slot
from paceline.model.postgresql.wal import parse_history
from paceline.ports.postgresql.settings import AgentError
from paceline.ports.postgresql.storage import BACKUP_LABEL, STANDBY_SIGNAL, Wiring, WriteFailure

_MAIN, _AUTO, _OWN = "postgresql.conf", "postgresql.auto.conf", "paceline.conf"
_INCLUDE = f"include '{_OWN}'"
_MARK = "# Paceline"
_NO_PLAIN_TEXT = f"hostnossl all,replication {ROLE} all reject"
_REMOTE_APPLY = r"\s*synchronous_commit\s*=?\s*'?remote_apply\b.*"
_PREMISES = (
    "synchronous_standby_names", "fsync", "primary_conninfo", "primary_slot_name",
    "recovery_min_apply_delay",
)  # fmt: skip
"""They can change while the server runs, and `pg_settings` shows them as we write them."""
SENDER_TIMEOUT_MS = 30_000
"""For the primary's end of the stream. A WAL sender whose slot is invalidated first writes to its
standby, without `wal_sender_timeout`, and every checkpoint waits for it."""
_ROLE_SQL = """\
set statement_timeout = 0
set default_transaction_read_only = off
set synchronous_commit = local
set password_encryption = 'scram-sha-256'
set log_statement = none
set log_min_duration_statement = -1
set log_min_error_statement = panic
do $$ begin if to_regrole('{role}') is null then create role {role}; end if; end $$
alter role {role} login replication password '{password}'
grant pg_monitor to {role}
grant connect on database postgres to {role}
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), \
pg_read_binary_file(text), pg_read_binary_file(text, bigint, bigint, boolean) to {role}
"""
_DEFAULTS_TITLE = "# Paceline's defaults. A setting further down overrides them.\n"
_DEFAULTS = f"""{_DEFAULTS_TITLE}\
max_wal_senders = 20
max_replication_slots = 20
wal_keep_size = 1GB
max_slot_wal_keep_size = 4GB
wal_sender_timeout = 20s
wal_receiver_timeout = 20s
wal_receiver_status_interval = 2s
wal_retrieve_retry_interval = 2s
logging_collector = on
log_filename = 'postgresql-%a.log'
log_truncate_on_rotation = on
"""


class DataDirectory:
    """The local data directory: the port `Files`."""

    def __init__(self, instance: LocalInstance, queries: Psql) -> None:
        """Change nothing yet."""
        self._instance, self._queries = instance, queries
        self._settings, self._path = instance.settings, instance.path

    def has(self, name: str) -> bool:
        """Say whether the data directory has a file."""
        return (self._path / name).exists()

    def read(self, name: str) -> str:
        """Return the text of a file, or "" if there is none."""
        with self._instance.as_owner(), contextlib.suppress(FileNotFoundError):
            return (self._path / name).read_text(errors="surrogateescape")
        return ""

    def write(self, name: str | Path, text: str) -> None:
        """Replace a file, unless it has this text already."""
        if not (self._path / name).exists() or self.read(str(name)) != text:
            with self._instance.as_owner():
                replace_file(self._path / name, text.encode(errors="surrogateescape"), mode=0o600)

    def remove(self, name: str) -> None:
        """Remove a file, if it exists."""
        with self._instance.as_owner(), contextlib.suppress(FileNotFoundError):
            (self._path / name).unlink()
            sync_folder(self._path)

    def is_empty(self) -> bool:
        """Say whether the directory is empty or missing.

        A check that ran while it was deleted has put the agent's files back.
        """
        with self._instance.as_owner():
            names = os.listdir(self._path) if self._path.exists() else []
        own = (_MAIN, _AUTO, HBA, STANDBY_SIGNAL)
        return all(name in own or name.startswith("paceline.") for name in names)

    def wal_folder(self) -> str:
        """Return where `pg_wal` leads if it is a link, or ""."""
        link = self._path / "pg_wal"
        return str(link.resolve()) if link.is_symlink() else ""

    def try_write(self, *, may_recycle: bool) -> WriteFailure | None:
        """Flush a write to the file systems of the data, the WAL and the tablespaces."""
        is_stopped = not self._instance.has_processes()
        with self._instance.as_owner():
            return find_write_failure(self._path, is_stopped=is_stopped, may_recycle=may_recycle)

    def prepare_node(self) -> None:
        """Make the folders that the server needs, and the password file, which no backup holds."""
        ids = self._instance.ids
        for folder in (SOCKETS, self._path.parent):
            if not folder.exists():
                folder.mkdir(parents=True)
                os.chown(folder, ids.uid, ids.gid)
        self.write(self._instance.passfile, f"*:*:*:{ROLE}:{self._settings.password}\n")

    def initialize(self) -> None:
        """Prepare the first primary: a new database, or the existing one. It can be repeated."""
        settings, instance = self._settings, self._instance
        if not self.has("PG_VERSION"):
            # These locales would give SQL_ASCII. The agent reads errors in the log, in English.
            encoding = ("--encoding=UTF8",) if settings.locale in ("C", "POSIX") else ()
            instance.run(
                "initdb", "--data-checksums", "--auth-local=peer", "--auth-host=scram-sha-256",
                f"--locale={settings.locale}", "--lc-messages=C", *encoding, "--pgdata", self._path,
            )  # fmt: skip
        with instance.as_owner():
            if settings.initial_config:
                # In the data directory, the configuration reaches the standbys with the data.
                shutil.copytree(settings.initial_config, self._path, dirs_exist_ok=True)
                self._path.chmod(0o700)
        if settings.initial_config:
            instance.run("/bin/sync", "--file-system", self._path)
        self.remove(STANDBY_SIGNAL)
        if not settings.clients:
            # The rule for an earlier service's clients is now one of the database's own.
            self.write(HBA, re.sub(rf"(?m)^(host all all .*) {_MARK}$", r"\1", self.read(HBA)))
        if not (text := self.read(_MAIN)).startswith(_DEFAULTS_TITLE):
            self.write(_MAIN, f"{_DEFAULTS}\n{text}")
        self.prepare_start(Wiring(standby_names=""))
        if not self.requires_tls():
            self._require_tls()  # Only a service that has run without TLS may go on without it.
        words = ("--single", "-D", self._path, "-c", "exit_on_error=on", "postgres")
        instance.run(
            "postgres", *words, text=_ROLE_SQL.format(role=ROLE, password=settings.password)
        )

    def prepare_start(self, wiring: Wiring) -> None:
        """Write the configuration, and make the folder that a reboot may have removed."""
        self.configure(wiring)
        self._try_tls()
        if self.read("PG_VERSION").strip() == "14":  # Later versions have no such setting.
            folder = self._path / self._instance.read_setting("stats_temp_directory")
            with self._instance.as_owner():
                folder.mkdir(mode=0o700, parents=True, exist_ok=True)

    # ---- configuration ----

    def configure(self, wiring: Wiring) -> None:
        """Write the settings that the cluster relies on, and those of `service set`."""
        own = self._own_settings(wiring)
        self.write(_OWN, _format(own))
        # What comes last wins, and ALTER SYSTEM wins over all files.
        self.write(_MAIN, _without(self.read(_MAIN), re.escape(_INCLUDE)) + f"{_INCLUDE}\n")
        self.write(_AUTO, self._auto_without(own))
        self.write(HBA, self._with_rules(has_tls=self.requires_tls()))

    def enforce(self, wiring: Wiring, running: Mapping[str, str]) -> bool:
        """Restore what differs on the running server, and say whether anything did.

        A reload also applies the user's edits, so there is none without need.
        """
        own, rules = self._own_settings(wiring), self.read(HBA)
        changed = [x for x in _PREMISES if x in running and own.get(x, running[x]) != running[x]]
        is_waiting = running.get("synchronous_commit", "on") in WAITING_LEVELS
        if "synchronous_commit" in own and not is_waiting:
            changed.append("synchronous_commit")
        is_current = self.read(_OWN) == _format(own)
        if changed and is_current:
            log(f"Restoring {', '.join(changed)}, which the cluster relies on.")
        first, last = self._rules(has_tls=self.requires_tls())
        has_rules = rules.startswith(first) and _only(rules, f".* {_MARK}") == first + last
        is_current &= not changed and has_rules and self._auto_without(own) == self.read(_AUTO)
        if not is_current:
            self.configure(wiring)
        lacks_tls = running.get("ssl") == "off" or not self.requires_tls()
        if not (lacks_tls and self._try_tls()) and is_current:
            return False
        self._instance.reload()
        return True

    def requires_tls(self) -> bool:
        """Say whether its rules insist on TLS for replication."""
        return f"{_NO_PLAIN_TEXT} {_MARK}\n" in self.read(HBA)

    def _try_tls(self) -> bool:
        try:
            self._require_tls()
        except (AgentError, OSError) as error:
            log(f"Cannot turn TLS on: {error}")
            return False
        return True

    def _require_tls(self) -> None:
        """The rules come last, because they would lock the standbys out of a server without TLS."""
        with self._instance.as_owner(), contextlib.suppress(FileNotFoundError):
            (self._path / encryption.KEY_FILE).chmod(0o600)  # pg_rewind may let the group read.
        if self._instance.read_setting("ssl") != "on":
            self._turn_tls_on()
        self.write(HBA, self._with_rules(has_tls=True))

    def _turn_tls_on(self) -> None:
        """Change `postgresql.conf`, so that `service set` and ALTER SYSTEM can name another key."""
        if not self.has(encryption.KEY_FILE):
            key = encryption.make_key(self._instance)
            if not self.requires_tls():  # Otherwise TLS was on, and the rules are meant for it.
                self.write(HBA, encryption.with_same_logins(self.read(HBA)))
            self.write(encryption.KEY_FILE, key)
        before, named = self.read(_MAIN), rf"(?i:\s*({'|'.join(encryption.SETTINGS)}))[\s=].*"
        kept = _without(before, rf"{re.escape(_INCLUDE)}|{named} {_MARK}")
        lines = "".join(f"{x} = '{value}' {_MARK}\n" for x, value in encryption.SETTINGS.items())
        self.write(_AUTO, _without(self.read(_AUTO), named))
        self.write(_MAIN, f"{kept}{lines}{_INCLUDE}\n")
        try:
            self._instance.check_start({}, 0)
        except AgentError:
            self.write(_MAIN, before)
            raise

    def check_parameters(self) -> None:
        """Raise AgentError unless the running server accepts the settings and rules."""
        check_settings(self._instance, self._queries)
        check_rules(self, self._queries, self._with_rules(has_tls=self.requires_tls()))

    def _auto_without(self, own: Mapping[str, str]) -> str:
        kept = "" if "synchronous_commit" in self._settings.own_settings else f"(?!{_REMOTE_APPLY})"
        return _without(self.read(_AUTO), rf"(?i){kept}\s*({'|'.join(map(re.escape, own))})[\s=].*")

    def _own_settings(self, wiring: Wiring) -> dict[str, str]:
        settings, passfile = self._settings, self._instance.passfile
        upstream = self._queries.conninfo(wiring.source or settings.address)
        upstream += " target_session_attrs=primary" * wiring.needs_primary
        upstream += f" dbname=postgres passfile={passfile} application_name={settings.node}"
        upstream += f" options=-ctcp_user_timeout={SENDER_TIMEOUT_MS}"
        own = dict(settings.own_settings)
        if turns_tls_off(own):  # Release 0.7.0 accepted that.
            del own["ssl"]
        if slots := own.get("synchronized_standby_slots"):
            own["synchronized_standby_slots"] = without_own_slot(slots, settings.node)
        if wiring.syncs_slots:
            own |= {"sync_replication_slots": "on", "hot_standby_feedback": "on"}
        if settings.policy.mode is not Mode.ASYNCHRONOUS or wiring.standby_names:
            given = own.get("synchronous_commit", "").lower()
            applies = not given and _only(f"{self.read(_MAIN)}\n{self.read(_AUTO)}", _REMOTE_APPLY)
            level = "remote_apply" if applies or given == "remote_apply" else "on"
            own |= {"synchronous_commit": level, "fsync": "on"}
        return own | {
            "data_directory": str(self._path),
            "hba_file": str(self._path / HBA),
            "ident_file": str(self._path / "pg_ident.conf"),
            "external_pid_file": str(SOCKETS / f"paceline-{settings.resource}.pid"),
            "listen_addresses": "*",
            "port": settings.port,
            "hot_standby": "on",
            "wal_log_hints": "on",
            "update_process_title": "on",
            # A restore from a backup leaves its target behind, and every standby would stop there.
            **dict.fromkeys(RECOVERY_TARGETS, ""),
            "recovery_target_timeline": "latest",
            "recovery_min_apply_delay": "0",
            "primary_conninfo": upstream,
            "primary_slot_name": wiring.slot,
            "synchronous_standby_names": wiring.standby_names,
        }

    def _with_rules(self, *, has_tls: bool) -> str:
        """Return the text of `pg_hba.conf` with the cluster's present rules."""
        first, last = self._rules(has_tls=has_tls)
        return first + _without(self.read(HBA), f".* {_MARK}") + last

    def _rules(self, *, has_tls: bool) -> tuple[str, str]:
        """Return the rules that come before the user's own, and those that come after them."""
        settings = self._settings
        sources = ["samenet", *map(_hba_address, settings.nodes.values())]
        kind = "hostssl" if has_tls else "host"
        first = [f"{kind} replication,postgres {ROLE} {each} scram-sha-256" for each in sources]
        first += [_NO_PLAIN_TEXT] * has_tls
        first += settings.hba_rules
        first += (f"host all,replication all {each} reject" for each in settings.closed)
        last = f"host all all {settings.clients} scram-sha-256 {_MARK}\n"
        lines = "".join(f"{rule} {_MARK}\n" for rule in first)
        return lines, last if settings.clients else ""

    # ---- roles and timelines ----

    def become_standby(self) -> None:
        """Make sure that the stopped server starts, and as a standby.

        The history of a timeline that this node never reached is removed. If the node has diverged
        from it, PostgreSQL would refuse to start; otherwise it fetches the file again.
        """
        self.write(STANDBY_SIGNAL, "")
        if self.has(BACKUP_LABEL):
            return
        wal, reached = self._path / "pg_wal", self._instance.control().reached.timeline
        with self._instance.as_owner():
            named = max((int(x.name[:8], 16) for x in wal.glob("[0-9A-F]" * 24)), default=0)
        if named > reached:
            # An interrupted promotion leaves a segment of a timeline that has no record.
            state = LocalWalReader(self._instance).find_state()
            reached = state.position.timeline if state else named
        with self._instance.as_owner():
            for timeline in self._known_timelines():
                if timeline > reached:
                    (wal / f"{timeline:08X}.history").unlink()

    def ancestors(self, timeline: int) -> tuple[tuple[int, int], ...]:
        """Return a timeline's history."""
        return parse_history(self.read(f"pg_wal/{timeline:08X}.history"))

    def newest_timeline(self) -> int:
        """Return the highest timeline that has a history file here."""
        with self._instance.as_owner():
            return max(self._known_timelines(), default=1)

    def skip_timelines(self, timelines: Iterable[int]) -> None:
        """Keep a promotion from using these numbers: it takes the first without a history file."""
        for name in (f"pg_wal/{timeline:08X}.history" for timeline in timelines):
            if not self.has(name):
                self.write(name, SKIPPED_HISTORY)

    def _known_timelines(self) -> list[int]:
        paths = (self._path / "pg_wal").glob("[0-9A-F]" * 8 + ".history")
        return [int(path.stem, 16) for path in paths]


def _format(settings: Mapping[str, str]) -> str:
    quoted = {x: value.replace("\\", "\\\\").replace("'", "''") for x, value in settings.items()}
    lines = "".join(f"{name} = '{value}'\n" for name, value in quoted.items())
    return f"# Written by Paceline. To change a setting on all nodes: paceline service set\n{lines}"


def _without(text: str, pattern: str) -> str:
    return "".join(f"{line}\n" for line in text.splitlines() if not re.fullmatch(pattern, line))


def _only(text: str, pattern: str) -> str:
    return "".join(f"{line}\n" for line in text.splitlines() if re.fullmatch(pattern, line))


def _hba_address(host: str) -> str:
    if ":" in host:
        return f"{host}/128"
    return f"{host}/32" if re.fullmatch(r"[\d.]+", host) else host
