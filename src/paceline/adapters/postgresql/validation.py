"""Ask the running server whether it would accept the parameters `settings` and `hba_rules`."""

import contextlib
import re

from paceline.adapters.postgresql.instance import LocalInstance
from paceline.adapters.postgresql.queries import Psql
from paceline.ports.postgresql.settings import ERR_ARGS, AgentError
from paceline.ports.postgresql.storage import Files

HBA = "pg_hba.conf"
_RULES_SQL = "select line_number, error from pg_hba_file_rules where error is not null limit 1"
_LIBRARIES_SQL = "select setting from pg_config where name = 'PKGLIBDIR'"


def check_settings(instance: LocalInstance, queries: Psql) -> None:
    """Raise AgentError unless the server could start with the settings."""
    settings = instance.settings.own_settings
    options = (f"--{name}={_for_arguments(name, value)}" for name, value in settings.items())
    slots = 0
    with contextlib.suppress(AgentError):  # The other checks need no connection.
        slots = len(queries.observe().slots)
    try:
        instance.check_start({}, slots, *options)
    except AgentError as error:
        raise AgentError(str(error), ERR_ARGS) from error
    listed = ",".join(value for name, value in settings.items() if name.endswith("_libraries"))
    folder = ""
    with contextlib.suppress(AgentError):  # Only a superuser may ask.
        folder = queries.run(_LIBRARIES_SQL).strip() if listed else ""
    for name in re.findall(r'[^\s,"]+', listed) if folder else ():
        path = instance.path / folder / name.removeprefix("$libdir/").removesuffix(".so")
        if not path.with_name(f"{path.name}.so").exists():
            raise AgentError(f"the library {name} is not installed in {folder}", ERR_ARGS)


def _for_arguments(name: str, value: str) -> str:
    """Leave out a value that may hold a password, because all users see a process's arguments.

    Its name is still checked. The server accepts any text for a command, and for a setting of an
    extension that it has not loaded.
    """
    # Its patterns take long to compile, and clients wait while a promotion loads.
    from paceline.model.secrecy.secret_names import embedded_secrets, is_secret_name

    is_secret = any(embedded_secrets(value)) or ("." in name and is_secret_name(name))
    return "" if is_secret or name.endswith("_command") else value


def check_rules(files: Files, queries: Psql, text: str) -> None:
    """Raise AgentError unless the server accepts these rules. Hold the lock meanwhile.

    It parses only its own file, so they are put there for a moment, without a reload.
    """
    before = files.read(HBA)
    if {*text.splitlines()} <= {*before.splitlines()}:
        return  # A removal needs no check, and may be what lets postgres log in again.
    try:
        files.write(HBA, text)
        number, _, error = queries.run(_RULES_SQL).strip().partition("|")
    except AgentError as failure:
        reason = (
            f"only a local login as postgres can check {HBA}, and that failed ({failure}). Put the"
            " rule 'local all postgres peer' before the rules for other local logins"
        )
        raise AgentError(reason) from failure
    finally:
        files.write(HBA, before)
    if error:
        line = " ".join(text.splitlines()[int(number) - 1].partition("#")[0].split()[:5])
        raise AgentError(f"{HBA} would be invalid at '{line}': {error}", ERR_ARGS)
