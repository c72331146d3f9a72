"""The parameters of the resource, and the agent's errors."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from paceline.model.identifiers import base_name
from paceline.model.postgresql import voters_needed

SUCCESS, ERR_GENERIC, ERR_ARGS, ERR_UNIMPLEMENTED, ERR_INSTALLED = 0, 1, 2, 3, 5
NOT_RUNNING, RUNNING_PROMOTED = 7, 8
PASSWORD_VARIABLE = "OCF_RESKEY_replication_password"

# These values are written into PostgreSQL's files and SQL, so they must need no quoting.
_HOST = r"[\w.:-]+"
_PATH = r"(/[\w.+-]+)+"
_FORMS = {
    "bindir": _PATH,
    "pgdata": _PATH,
    "pgport": r"\d{1,5}",
    "address": _HOST,
    "nodes": rf"{_HOST}={_HOST}( {_HOST}={_HOST})*",
    "initial_primary": _HOST,
    "initial_config": rf"({_PATH})?",
    "clients": rf"({_HOST}/\d+|samenet)?",
    "synchronous": "true|false",
    "rejoin": "auto|manual",
    "replication_password": r"[\w.+/=-]+",
}
_DEFAULTS = {"pgport": "5432", "synchronous": "false", "rejoin": "manual"}


class AgentError(Exception):
    """The action fails; the text becomes its exit reason."""

    def __init__(self, reason: str, status: int = ERR_GENERIC) -> None:
        """Keep the exit status."""
        super().__init__(reason)
        self.status = status


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """The parameters, which the agent's metadata describes, and this node's name."""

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
    is_synchronous: bool
    rejoins_automatically: bool
    password: str = field(repr=False)

    @property
    def voters_needed(self) -> int:
        """How many nodes must take part in an election."""
        return voters_needed(len(self.nodes), is_synchronous=self.is_synchronous)


def read_settings(environment: Mapping[str, str], node: str) -> Settings:
    """Return the settings in an agent's environment. Raises AgentError."""
    values = {}
    for name, form in _FORMS.items():
        values[name] = environment.get(f"OCF_RESKEY_{name}") or _DEFAULTS.get(name, "")
        if not re.fullmatch(form, values[name], re.ASCII):
            raise AgentError(f"parameter '{name}' is missing or invalid", ERR_ARGS)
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
        is_synchronous=values["synchronous"] == "true",
        rejoins_automatically=values["rejoin"] == "auto",
        password=values["replication_password"],
    )
