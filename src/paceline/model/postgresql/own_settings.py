"""The settings and `pg_hba.conf` rules that the user gave to all nodes with `service set`.

They are the agent's parameters `settings` (a JSON object) and `hba_rules` (a JSON list).
"""

import json
import re
from collections.abc import Mapping

from paceline.model.values.numbers import clamped_int

RECOVERY_TARGETS = tuple(f"recovery_target{x}" for x in ("", "_lsn", "_name", "_time", "_xid"))
RESERVED = frozenset(
    (
        "config_file", "data_directory", "hba_file", "ident_file", "external_pid_file",
        "listen_addresses", "port", "hot_standby", "wal_log_hints", "primary_conninfo",
        "primary_slot_name", "synchronous_standby_names", "recovery_target_timeline",
        "recovery_min_apply_delay", "promote_trigger_file", *RECOVERY_TARGETS,
        "include", "include_dir", "include_if_exists",
    )
)  # fmt: skip
"""The cluster relies on these."""
WAITING_LEVELS = ("on", "remote_apply")
"""The values of `synchronous_commit` at which a standby has a commit on disk."""
TEXT_LENGTH_MAX = 32_000
"""Of each parameter. They reach the agent in its environment."""
_NAME = re.compile(r"[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)*")
_RULE_TYPES = ("local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc")


def parse_settings(text: str) -> dict[str, str]:
    """Return the settings in the parameter. Raises ValueError."""
    found = _load(text or "{}", "settings")
    if not isinstance(found, dict) or not all(isinstance(x, str) for x in found.values()):
        raise ValueError("it is not a JSON object of strings")
    for name, value in found.items():
        if not _NAME.fullmatch(name):
            raise ValueError(f"'{name}' is not the name of a setting")
        if name in RESERVED:
            raise ValueError(f"{name} is set by the cluster")
        if not value.isprintable():
            raise ValueError(f"the value of {name} contains a control character")
    return found


def parse_rules(text: str) -> tuple[str, ...]:
    """Return the rules in the parameter. Raises ValueError."""
    found = _load(text or "[]", "rules")
    if not isinstance(found, list) or not all(isinstance(rule, str) for rule in found):
        raise ValueError("it is not a JSON list of strings")
    for rule in found:
        is_one_line = rule.isprintable() and not rule.endswith("\\")
        if not is_one_line or rule.partition(" ")[0] not in _RULE_TYPES:
            raise ValueError("a rule is one line, such as 'host all app 10.0.0.0/8 scram-sha-256'")
    return tuple(found)


def _load(text: str, what: str) -> object:
    if len(text) > TEXT_LENGTH_MAX:
        raise ValueError(f"the {what} together are longer than {TEXT_LENGTH_MAX} characters")
    try:
        return json.loads(text)
    except RecursionError as error:
        raise ValueError("it is nested too deeply") from error


def turns_tls_off(settings: Mapping[str, str]) -> bool:
    """Say whether `ssl` is false. PostgreSQL accepts any unique prefix of a Boolean value."""
    return settings.get("ssl", "").lower().startswith(("of", "f", "n", "0"))


def find_conflict(settings: Mapping[str, str], *, is_synchronous: bool) -> str:
    """Return why the service cannot run with these settings, or ""."""
    values = {name: value.lower() for name, value in settings.items()}
    if values.get("wal_level") == "minimal":
        return "replication needs wal_level=replica or logical"
    if values.get("update_process_title", "on") not in ("on", "true", "yes", "1"):
        return "elections and monitors need update_process_title=on"
    senders = values.get("max_wal_senders", "")
    if senders.isdecimal() and clamped_int(senders) < 10:
        return "the standbys, base backups and monitors need a max_wal_senders of at least 10"
    if is_synchronous and values.get("synchronous_commit", "on") not in WAITING_LEVELS:
        return "synchronous replication needs synchronous_commit=on or remote_apply"
    if is_synchronous and values.get("fsync", "on") != "on":
        return "synchronous replication needs fsync=on"
    return ""
