"""The parameters of the resource, and the agent's errors."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from paceline.model.identifiers import base_name
from paceline.model.postgresql.closed_networks import parse_closed
from paceline.model.postgresql.guarantee import Policy, read_policy
from paceline.model.postgresql.own_settings import parse_rules, parse_settings
from paceline.model.postgresql.timeouts import NO_TIMEOUT, Timeouts, read_timeouts

SUCCESS, ERR_GENERIC, ERR_ARGS, ERR_UNIMPLEMENTED, ERR_INSTALLED = 0, 1, 2, 3, 5
RUNNING_PROMOTED = 8

# These values are written into PostgreSQL's files and SQL, so they must need no quoting.
_HOST = r"[\w.:-]+"
_PATH = r"(/[\w.+-]+)+"
_SECONDS = r"([1-9]\d{0,5})?"
_FORMS = {
    "bindir": _PATH,
    "pgdata": _PATH,
    "pgport": r"\d{1,5}",
    "address": _HOST,
    "nodes": rf"{_HOST}={_HOST}( {_HOST}={_HOST})*",
    "initial_primary": _HOST,
    "initial_config": rf"({_PATH})?",
    "clients": rf"({_HOST}/\d+|samenet)?",
    "synchronous": "(true|false|adaptive)?",
    "max_lag": r"\d{0,18}",
    "rejoin": "auto|manual",
    "locale": r"[\w.@-]+",
    "disk_timeout": f"{_SECONDS}|{NO_TIMEOUT}",
    "recovery_timeout": f"{_SECONDS}|{NO_TIMEOUT}",
    "vote_timeout": _SECONDS,
    "consumer_timeout": _SECONDS,
    "replication_password": r"[\w.+/=-]+",
    "CRM_meta_timeout": r"\d{1,12}",
}
_DEFAULTS = {
    "pgport": "5432",
    "rejoin": "manual",
    "locale": "C.UTF-8",
    "CRM_meta_timeout": "120000",
}


class AgentError(Exception):
    """The action fails; the text becomes its exit reason."""

    def __init__(self, reason: str, status: int = ERR_GENERIC) -> None:
        """Keep the exit status."""
        super().__init__(reason)
        self.status = status


class OwnJournalError(AgentError):
    """A change is not durable, only because this node cannot write Paceline's journal."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """The parameters, which the agent's metadata describes; this node; the action's timeout.

    `notified` has the nodes on which the transition will `stop`, `demote` and `promote` it.
    """

    resource: str
    node: str
    bindir: Path
    pgdata: Path
    port: str
    address: str
    nodes: Mapping[str, str]
    initial_primary: str
    initial_config: str
    clients: str
    closed: tuple[str, ...]
    policy: Policy
    rejoins_automatically: bool
    locale: str
    timeouts: Timeouts
    timeout_s: float
    notified: Mapping[str, frozenset[str]]
    run_folder: Path
    own_settings: Mapping[str, str] = field(repr=False)
    hba_rules: tuple[str, ...] = field(repr=False)
    password: str = field(repr=False)


def read_settings(environment: Mapping[str, str], node: str) -> Settings:
    """Return the settings in an agent's environment. Raises AgentError."""
    values = {}
    for name, form in _FORMS.items():
        values[name] = environment.get(f"OCF_RESKEY_{name}") or _DEFAULTS.get(name, "")
        if not re.fullmatch(form, values[name], re.ASCII):
            raise AgentError(f"parameter '{name}' is missing or invalid", ERR_ARGS)
    try:
        own_settings = parse_settings(environment.get("OCF_RESKEY_settings", ""))
        hba_rules = parse_rules(environment.get("OCF_RESKEY_hba_rules", ""))
    except ValueError as error:
        reason = f"parameter 'settings' or 'hba_rules' is invalid: {error}"
        raise AgentError(reason, ERR_ARGS) from error
    try:
        closed = tuple(map(str, parse_closed(environment.get("OCF_RESKEY_closed", ""))))
    except ValueError as error:
        raise AgentError(f"parameter 'closed' is invalid: {error}", ERR_ARGS) from error
    return Settings(
        resource=base_name(environment.get("OCF_RESOURCE_INSTANCE", "")),
        node=node,
        bindir=Path(values["bindir"]),
        pgdata=Path(values["pgdata"]),
        port=values["pgport"],
        address=values["address"],
        nodes=dict(pair.split("=") for pair in values["nodes"].split()),
        initial_primary=values["initial_primary"],
        initial_config=values["initial_config"],
        clients=values["clients"],
        closed=closed,
        policy=read_policy(values),
        rejoins_automatically=values["rejoin"] == "auto",
        locale=values["locale"],
        timeouts=read_timeouts(values),
        notified={
            task: frozenset(environment.get(f"OCF_RESKEY_CRM_meta_notify_{task}_uname", "").split())
            for task in ("stop", "demote", "promote")
        },
        timeout_s=int(values["CRM_meta_timeout"]) / 1000,
        run_folder=Path(environment.get("HA_RSCTMP") or "/run/resource-agents"),
        own_settings=own_settings,
        hba_rules=hba_rules,
        password=values["replication_password"],
    )
