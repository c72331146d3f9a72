"""The cluster as the agent uses it: node attributes, and the reports of all nodes."""

import contextlib
import json
import subprocess
import time
from collections.abc import Mapping
from dataclasses import asdict, dataclass, fields, replace
from typing import TypeVar
from xml.etree import ElementTree

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.postgresql.settings import PASSWORD_VARIABLE, AgentError, Settings, log
from paceline.model.errors import UnreachableError
from paceline.model.postgresql.attributes import ELECTION, FIRST_START, GUARANTEE, PROBLEM, STANDBYS
from paceline.model.postgresql.election import Election, find_last_election
from paceline.model.postgresql.guarantee import Guarantee, find_guarantee, parse_guarantees
from paceline.model.postgresql.report import (
    REPORT_PREFIX,
    Fault,
    Phase,
    Report,
    Slot,
    Standby,
    format_standbys,
)
from paceline.model.postgresql.standby import NO_SCORE
from paceline.model.values.booleans import is_true
from paceline.model.values.json import JsonRecord

ANSWER_WAIT_MS = 5_000
_Record = TypeVar("_Record", Report, Fault, Slot, Standby)


@dataclass(frozen=True, slots=True, kw_only=True)
class View:
    """The cluster at one moment. `is_settled` is as for `Surroundings`."""

    attributes: dict[tuple[str, str], str]
    reports: dict[str, Report]
    online: frozenset[str]
    has_majority: bool
    is_settled: bool
    is_managed: bool
    is_being_added: bool


class Cluster:
    """One process's view of the cluster. It is read when it is first needed, and on request.

    All methods raise AgentError or UnreachableError.
    """

    def __init__(self, settings: Settings, environment: Mapping[str, str]) -> None:
        """Read nothing yet."""
        self._settings = settings
        self._environment = {k: v for k, v in environment.items() if k != PASSWORD_VARIABLE}
        self._daemon = DaemonClient(environment)
        self._view: View | None = None

    def notified(self, kind: str) -> set[str]:
        """Return the nodes in a list of the transition, such as `stop` or `demote`."""
        return set(self._environment.get(f"OCF_RESKEY_CRM_meta_notify_{kind}_uname", "").split())

    def refresh(self) -> None:
        """Forget what was read."""
        self._view = None

    @property
    def view(self) -> View:
        """What was last read, with this process's own changes."""
        if self._view is None:
            self._view = self._read()
        return self._view

    # ---- permanent attributes ----

    def _values(self, attribute: str) -> dict[str, str]:
        name = self._name(attribute)
        return {node: value for (node, key), value in self.view.attributes.items() if key == name}

    def last_election(self) -> Election | None:
        """Return the latest election, or None if there never was a primary."""
        return find_last_election(self._values(ELECTION))

    def has_guarantees(self) -> bool:
        """Say whether any primary has recorded a guarantee."""
        return bool(self._values(GUARANTEE))

    def guarantee(self) -> Guarantee:
        """Return where the commits of the last primary are."""
        last, records = self.last_election(), parse_guarantees(self._values(GUARANTEE))
        node, timeline = (last.node, last.timeline) if last else ("", 0)
        return find_guarantee(records, self._settings.policy, node, timeline)

    def has(self, attribute: str) -> bool:
        """Say whether the user has set a permission for this node."""
        return self._values(attribute).get(self._settings.node) == "yes"

    def store(self, attribute: str, value: str) -> None:
        """Set a permanent attribute of this node. It is durable when this returns."""
        self._change(self._name(attribute), value)

    def use_up(self, attribute: str) -> None:
        """Remove a permission that holds only once."""
        if self.has(attribute):
            self._change(self._name(attribute), None)

    @property
    def score(self) -> int:
        """This node's promotion score."""
        key = (self._settings.node, f"master-{self._settings.resource}")
        with contextlib.suppress(ValueError):
            return int(self.view.attributes.get(key, ""))
        return NO_SCORE

    def set_score(self, score: int) -> None:
        """Set this node's promotion score."""
        if score != self.score:
            self._change(f"master-{self._settings.resource}", str(score))

    def _name(self, attribute: str) -> str:
        return f"{self._settings.resource}-{attribute}"

    def _change(self, name: str, value: str | None) -> None:
        node, how = self._settings.node, "--delete" if value is None else f"--update={value}"
        words = ("crm_attribute", "--node", node, "--lifetime", "forever", "--name", name, how)
        done = subprocess.run(
            words, env=self._environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise AgentError(f"cannot change the attribute {name}: {done.stderr.strip()}")
        self.view.attributes[node, name] = value or ""

    # ---- reports ----

    @property
    def own(self) -> Report:
        """This node's last report."""
        settings = self._settings
        found = self.view.reports.get(settings.node)
        found = found or Report(resource=settings.resource, node=settings.node)
        return replace(found, is_informed=found.is_informed or self.view.has_majority)

    def find_primary_node(self) -> str:
        """Return the winner of the last election, if it is another node and seems to run."""
        last = self.last_election()
        if last is None or last.node not in self.view.online - {self._settings.node}:
            return ""
        report = self.view.reports.get(last.node)  # A node of release 0.3.0 has none.
        return last.node if report is None or report.phase is Phase.PRIMARY else ""

    def publish(self, report: Report) -> None:
        """Replace this node's report."""
        before = self.view.reports.get(report.node)
        if before is None or before.phase is not report.phase:
            report = replace(report, since_s=int(time.time()))
        if report == before:
            return
        values = {
            REPORT_PREFIX + report.resource: json.dumps(asdict(report), separators=(",", ":")),
            self._name(STANDBYS): format_standbys(report.standbys),
            self._name(PROBLEM): next((each.text for each in report.faults), "none"),
        }
        answer = self._daemon.set_attributes(values, private=True, timeout_ms=ANSWER_WAIT_MS)
        if not answer.is_ok:
            raise AgentError(f"cannot publish the state of the database: {answer.message}")
        self.view.reports[report.node] = report

    def publish_phase(self, phase: Phase, progress: str = "", *faults: Fault) -> None:
        """Say what this node does now. A failure is only logged."""
        try:
            self.publish(replace(self.own, phase=phase, progress=progress, faults=faults))
        except (AgentError, UnreachableError) as error:
            log(str(error))

    def _read(self) -> View:
        answer = self._daemon.state(
            "configuration", "status", with_private=True, with_history=False,
            timeout_ms=ANSWER_WAIT_MS,
        )  # fmt: skip
        if not answer.is_ok:
            raise AgentError(f"cannot read the configuration: {answer.message}")
        root = ElementTree.fromstring(answer.configuration)
        members = [each for each in answer.nodes if each.get("kind", "member") == "member"]
        online = {str(each["name"]): each for each in members if each.get("is_member")}
        joined = [each for each in members if _has_joined(each)]
        is_unclean = any(x.get("is_expected") and not _has_joined(x) for x in members)
        name = REPORT_PREFIX + self._settings.resource
        locations = {each.get("id") for each in root.iter("rsc_location")}
        return View(
            attributes={
                (node.get("uname", ""), pair.get("name", "")): pair.get("value", "")
                for node in root.iterfind(".//nodes/node")
                for pair in node.iterfind("instance_attributes/nvpair")
            },
            reports={n: found for n, x in online.items() if (found := _find_report(x, name))},
            online=frozenset(online),
            has_majority=2 * len(joined) > len(members),
            is_settled=bool(answer.status.get("is_quorate"))
            and not (answer.is_pending or is_unclean),
            is_managed=_is_managed(root, self._settings.resource),
            is_being_added=self._name(FIRST_START) in locations,
        )


def _has_joined(node: JsonRecord) -> bool:
    return bool(node.get("is_online")) and not (
        node.get("is_pending") or node.get("in_maintenance")
    )


def _is_managed(root: ElementTree.Element, resource: str) -> bool:
    """The cluster cancels the monitors in maintenance mode, but not for an unmanaged resource."""
    sets = (
        *root.iterfind(".//rsc_defaults/meta_attributes"),
        *root.iterfind(f".//primitive[@id='{resource}']/../meta_attributes"),
        *root.iterfind(f".//primitive[@id='{resource}']/meta_attributes"),
    )
    values = {pair.get("name"): pair.get("value", "") for each in sets for pair in each}
    return is_true(values.get("is-managed", "true"))


def _find_report(node: JsonRecord, name: str) -> Report | None:
    pairs = node.get("attributes")
    with contextlib.suppress(KeyError, TypeError, ValueError):
        found = json.loads(dict(pairs if isinstance(pairs, list) else ())[name])
        return replace(
            _load(Report, found),
            phase=Phase(found["phase"]),
            faults=tuple(_load(Fault, each) for each in found["faults"]),
            slots=tuple(_load(Slot, each) for each in found["slots"]),
            standbys=tuple(_load(Standby, each) for each in found["standbys"]),
            pending_restart=tuple(found["pending_restart"]),
        )
    return None


def _load(kind: type[_Record], values: JsonRecord) -> _Record:
    known = {each.name: values[each.name] for each in fields(kind) if each.name in values}
    return kind(**known)  # type: ignore[arg-type]  # Only this agent writes the attribute.
