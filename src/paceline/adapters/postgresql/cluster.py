"""The agent's link to the cluster, through the socket of this node's daemon."""

import contextlib
import json
import time
from collections.abc import Mapping
from dataclasses import asdict, fields, replace
from typing import TypeVar
from xml.etree import ElementTree

from paceline.adapters.clients.daemon import DaemonClient
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import FIRST_START
from paceline.model.postgresql.report import (
    Fault,
    Phase,
    Report,
    Slot,
    Standby,
)
from paceline.model.service.databases import REPORT_PREFIX
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import AnswerLostError, ChangeAnswer
from paceline.ports.postgresql.node import View
from paceline.ports.postgresql.settings import (
    AgentError,
    OwnJournalError,
    Settings,
)

ANSWER_WAIT_MS = 5_000
ATTEMPTS_MAX = 10
"""How often a change is tried while others keep changing the configuration."""
REPEATS_MAX, REPEAT_WAIT_S = 4, 1.0
"""After a lost answer. A daemon that was killed is back by then."""
STAMP = " joined="
"""Follows a posted value, with the time at which its holder joined. The cluster keeps the
attributes of a node that rejoins unfenced, and accepts them for a node that has left."""
_Record = TypeVar("_Record", Report, Fault, Slot, Standby)


class DaemonLink:
    """The real `ClusterLink`. All methods raise AgentError or UnreachableError."""

    def __init__(self, settings: Settings, environment: Mapping[str, str]) -> None:
        """Open nothing yet."""
        self._resource, self._node = settings.resource, settings.node
        self._daemon = DaemonClient(environment)
        self._joined: dict[str, str] = {}
        self._has_plain_server = False

    def has_plain_server(self) -> bool:
        """Say whether some node's server may have lacked TLS at the last `read`, as in an upgrade.

        Only the cluster says so, and never the other end of a connection.
        """
        return self._has_plain_server

    def read(self) -> View:
        """Return the present state."""
        answer = self._daemon.state(
            "configuration", "status", with_private=True, with_history=False,
            conditions_of=self._resource, timeout_ms=ANSWER_WAIT_MS,
        )  # fmt: skip
        if not answer.is_ok:
            raise AgentError(f"cannot read the configuration: {answer.message}")
        root = ElementTree.fromstring(answer.configuration)
        self._joined = {str(x["name"]): str(x.get("online_since_ms")) for x in answer.nodes}
        online = {str(x["name"]): _attributes_of(x) for x in answer.nodes if x.get("is_member")}
        texts = {node: each.get(REPORT_PREFIX + self._resource) for node, each in online.items()}
        reports = {node: found for node, x in texts.items() if x and (found := _find_report(x))}
        self._has_plain_server = any(
            not each.has_tls and each.phase is not Phase.STOPPED for each in reports.values()
        )
        locations = {each.get("id") for each in root.iter("rsc_location")}
        conditions = answer.conditions
        barred, era = conditions.get("barred"), conditions.get("era")
        if not (isinstance(barred, list) and isinstance(era, int)):
            raise AgentError("cannot read the cluster's state: run the agent as root")
        return View(
            attributes={
                (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
                for node in root.iterfind("configuration/nodes/node")
                for pair in node.iterfind("instance_attributes/nvpair")
            },
            posted={
                (node, name): value.partition(STAMP)[0]
                for node, attributes in online.items()
                for name, value in attributes.items()
                if value.partition(STAMP)[2] in ("", self._joined[node])
            },
            reports=reports,
            online=frozenset(online),
            has_majority=conditions["has_majority"] is True,
            is_settled=conditions["is_settled"] is True,
            is_managed=conditions["is_managed"] is True,
            barred=frozenset(map(str, barred)),
            is_vote_needed=conditions["is_vote_needed"] is True,
            era=era,
            is_being_added=f"{self._resource}-{FIRST_START}" in locations,
        )

    def store(self, values: Mapping[str, str | None]) -> None:
        """Change permanent attributes of this node, all or none, and durably. None deletes one."""
        for _ in range(ATTEMPTS_MAX):
            answer = self._submit(values)
            if answer.code != "version-moved":
                break
        if not answer.is_ok:
            is_own = answer.waits_for == f"the disk of {self._node}"
            reason = f"cannot change the attribute {', '.join(values)}: {answer.message}"
            raise OwnJournalError(reason) if is_own else AgentError(reason)

    def _submit(self, values: Mapping[str, str | None]) -> ChangeAnswer:
        """Repeat a request whose answer is lost. Storing the same values twice is harmless."""
        try:
            return self._daemon.store_attributes(values)
        except AnswerLostError:
            for _ in range(REPEATS_MAX):
                time.sleep(REPEAT_WAIT_S)
                with contextlib.suppress(UnreachableError):
                    return self._daemon.store_attributes(values)
            raise

    def post(self, node: str, name: str, value: str | None) -> None:
        """Change a private attribute of any node. It lasts until that node leaves the cluster."""
        if not self._joined:
            self.read()
        stamped = None if value is None else f"{value}{STAMP}{self._joined.get(node, 0)}"
        self._set_private(node, {name: stamped}, f"change the attribute {name} of {node}")

    def publish(self, report: Report) -> None:
        """Replace this node's report."""
        values = {REPORT_PREFIX + self._resource: json.dumps(asdict(report), separators=(",", ":"))}
        self._set_private(self._node, values, "publish the state of the database")

    def _set_private(self, node: str, values: Mapping[str, str | None], purpose: str) -> None:
        answer = self._daemon.set_attributes(
            values, node=node, private=True, timeout_ms=ANSWER_WAIT_MS
        )
        if not answer.is_ok:
            raise AgentError(f"cannot {purpose}: {answer.message}")


def _attributes_of(node: JsonRecord) -> dict[str, str]:
    pairs = node.get("attributes")
    return dict(pairs if isinstance(pairs, list) else ())


def _find_report(text: str) -> Report | None:
    with contextlib.suppress(KeyError, TypeError, ValueError):
        found = json.loads(text)
        return replace(
            _load(Report, found),
            phase=Phase(found["phase"]),
            faults=tuple(_load(Fault, each) for each in found["faults"]),
            slots=tuple(_load(Slot, each) for each in found["slots"]),
            standbys=tuple(_load(Standby, each) for each in found["standbys"]),
        )
    return None


def _load(kind: type[_Record], values: JsonRecord) -> _Record:
    known = ((each.name, values[each.name]) for each in fields(kind) if each.name in values)
    frozen = {name: tuple(value) if isinstance(value, list) else value for name, value in known}
    return kind(**frozen)  # type: ignore[arg-type]  # The daemon has checked the types.
