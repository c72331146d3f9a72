"""Ask the running server whether it would accept the parameters `settings` and `hba_rules`."""

import contextlib
import re
from collections.abc import Mapping

from paceline.adapters.postgresql import start_obstacles
from paceline.adapters.postgresql.files import HBA, Files
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.queries import Queries
from paceline.adapters.postgresql.settings import ERR_ARGS, AgentError

_RULES_SQL = "select line_number, error from pg_hba_file_rules where error is not null limit 1"
_LIBRARIES_SQL = "select setting from pg_config where name = 'PKGLIBDIR'"


def check_start(instance: Instance, known: Mapping[str, str], slots: int, *options: str) -> None:
    """Raise AgentError unless the server could start with its files and these options.

    `known` are the values that need not be read from the files.
    """
    instance.read_setting("port", *options)
    values = {
        name: known[name] if name in known else instance.read_setting(name, *options)
        for name in start_obstacles.NAMES
    }
    with instance.as_owner():
        obstacle = next(start_obstacles.find_start_obstacles(values, instance.path, slots), "")
    if obstacle:
        raise AgentError(obstacle)


def check_settings(instance: Instance, queries: Queries) -> None:
    """Raise AgentError unless the server could start with the settings."""
    settings = instance.settings.own_settings
    options = (f"--{name}={value}" for name, value in settings.items())
    slots = 0
    with contextlib.suppress(AgentError):  # The other checks need no connection.
        slots = len(queries.observe().slots)
    try:
        check_start(instance, {}, slots, *options)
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


def check_rules(files: Files, queries: Queries) -> None:
    """Raise AgentError unless the server accepts the rules. Hold the lock meanwhile.

    It parses only its own file, so they are put there for a moment, without a reload.
    """
    before = files.read(HBA)
    text = files.with_rules(before)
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
