"""The real Pacemaker, through its own tools, wherever the installation has put them."""

import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

from lxml import etree

from paceline.adapters.adoption.system import ManagerUnits, Run, output_of
from paceline.adapters.host.installation import (
    BUILT_IN_FOLDER,
    DIVERTED_SUFFIX,
    PACEMAKERS_CIB,
    Installation,
)
from paceline.adapters.storage.durable_files import replace_file
from paceline.cib.diff.write_status import status_element
from paceline.cib.parse.document import read_configuration
from paceline.cib.schemas import version_of
from paceline.cib.tree import Element, get_configuration, parse_cib, serialize
from paceline.cib.xml_text import EMPTY_CIB, parse_text
from paceline.model.errors import UnreachableError, refusal
from paceline.model.status import ClusterStatus, TicketStatus
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.managers import Step, step_of

DIFFERENT = 1
"""The exit status of crm_diff where it prints a patch."""
INVALID = 78
"""The exit status of crm_simulate for a CIB that does not conform to its schema."""
LAST_SCHEMA_WITH_OLD_SYNTAX = "pacemaker-3.10"
PCSD_STOP_S = 10
"""pcsd normally ends within a second. That of pcs 0.12 can hang until systemd kills it, after 90 s.

All that time the cluster would be on hold.
"""
TIMED_OUT = 124
"""The exit status of timeout(1)."""


class Pacemaker(ManagerUnits):
    """See `ports.managers.Manager`."""

    def __init__(self, run: Run, installation: Installation) -> None:
        """Nothing is asked yet."""
        super().__init__(run, daemon="pacemaker.service", node_service="pcsd.service")
        self._installation = installation

    def stop(self) -> None:
        """Disable and stop both units; kill a pcsd that does not end by itself."""
        unit = self._node_service
        if self._show(unit):
            status, _ = self._run(("timeout", str(PCSD_STOP_S), "systemctl", "stop", unit))
            if status == TIMED_OUT:
                # These fail if pcsd has just ended. The stop below reports any real problem.
                for words in (("kill", "--signal=KILL"), ("stop",), ("reset-failed",)):
                    self._run(("systemctl", *words, unit))
        super().stop()

    def prepare(self, cib: bytes, node_id: int, *, is_first: bool) -> None:
        """Give the tools back, and write its cib.xml; the one that was there is kept beside it."""
        self._installation.return_tools()
        root = self._for_this_release(cib)
        root[:] = [get_configuration(root), etree.Element("status")]
        for name in ("dc-uuid", "have-quorum"):
            root.attrib.pop(name, "")
        if not is_first:  # Of the copies that meet, that with the highest numbers wins.
            root.attrib.update({"admin_epoch": "0", "epoch": "1", "num_updates": "0"})
        path = Path("/", PACEMAKERS_CIB)
        if path.exists():
            replace_file(path.with_name("cib.xml.before-adopt"), path.read_bytes(), mode=0o600)
        path.with_name("cib.xml.sig").unlink(missing_ok=True)
        replace_file(path, serialize(root), mode=0o600)
        for each in (path.parent, path):
            shutil.chown(each, "hacluster", "haclient")

    def read(self) -> CibSnapshot:
        """Return the whole CIB."""
        return CibSnapshot(document=self._ask("cibadmin", "--query").encode(), version="")

    def change(self, before: CibSnapshot, after: bytes) -> None:
        """Send the difference alone, so that what others change meanwhile stays."""
        with tempfile.TemporaryDirectory(prefix="paceline-adopt-") as folder:
            old, new, patch = (Path(folder, name) for name in ("old", "new", "patch"))
            old.write_bytes(serialize(parse_cib(before.document)))
            new.write_bytes(after)
            words = ("--no-version", "--original", str(old), "--new", str(new))
            status, said = self._run((_tool("crm_diff"), *words))
            if status == DIFFERENT:
                patch.write_text(said, encoding="utf-8")
                self._ask("cibadmin", "--patch", "--xml-file", str(patch))
            elif status != 0:
                raise UnreachableError(f"Pacemaker's crm_diff failed: {said.strip()}")

    def set_attributes(self, values: Mapping[str, str]) -> None:
        """Set transient attributes of this node."""
        for name, value in values.items():
            self._ask("attrd_updater", f"--name={name}", f"--update={value}")

    def set_ticket(self, ticket: TicketStatus) -> None:
        """Write the ticket into the status."""
        status = ClusterStatus(now_ms=0, is_quorate=True, tickets=(ticket,))
        text = serialize(status_element(status, read_configuration(EMPTY_CIB))).decode()
        self._ask("cibadmin", "--modify", "--scope", "status", "--xml-text", text)

    def decide(self, cib: bytes, *, lost: str = "") -> frozenset[Step]:
        """Ask crm_simulate. Raises InvalidRequestError where it does not take the CIB."""
        with tempfile.TemporaryDirectory(prefix="paceline-adopt-") as folder:
            given, graph = Path(folder, "cib.xml"), Path(folder, "graph.xml")
            given.write_bytes(serialize(self._for_this_release(cib)))
            words = ("--quiet", "--run", "--xml-file", str(given), "--save-graph", str(graph))
            events = ("--node-fail", lost) if lost else ()
            status, said = self._run((_tool("crm_simulate"), *words, *events))
            if status != 0:
                raise refusal("not-taken", " ".join(said.split()) or f"exit status {status}")
            return steps_of_graph(graph.read_bytes())

    def _for_this_release(self, cib: bytes) -> Element:
        """Return the CIB with a root element that the installed Pacemaker accepts.

        Pacemaker refuses a feature set that is newer than its own. Its schemas 4.x refuse old
        syntax that Paceline accepts, such as several rules in one constraint. If the CIB names
        the schema before those, Pacemaker converts that syntax itself.
        """
        root = parse_cib(cib)
        root.attrib.pop("crm_feature_set", "")
        if version_of(root) >= (4,) and not self._conforms(root):
            root.set("validate-with", LAST_SCHEMA_WITH_OLD_SYNTAX)
        return root

    def _conforms(self, root: Element) -> bool:
        with tempfile.TemporaryDirectory(prefix="paceline-adopt-") as folder:
            given = Path(folder, "cib.xml")
            given.write_bytes(serialize(root))
            status, _ = self._run((_tool("crm_simulate"), "--quiet", "--xml-file", str(given)))
        return status != INVALID

    def _ask(self, tool: str, *words: str) -> str:
        return output_of(self._run, _tool(tool), *words)


def steps_of_graph(graph: bytes) -> frozenset[Step]:
    """Return the operations and fencings of a `transition_graph`."""
    found = set()
    for action in parse_text(graph).iterfind("synapse/action_set/*"):
        task, node = action.get("operation", ""), action.get("on_node", "")
        meta, primitive = action.find("attributes"), action.find("primitive")
        if meta is None:
            continue
        if action.tag == "crm_event" and task == "stonith":
            found.add(step_of("", meta.get("CRM_meta_stonith_action", ""), node, 0))
        elif action.tag == "rsc_op" and primitive is not None:
            interval_ms = int(meta.get("CRM_meta_interval", "0"))
            found.add(step_of(primitive.get("id", ""), task, node, interval_ms))
    return frozenset(found)


def _tool(name: str) -> str:
    aside = Path("/", BUILT_IN_FOLDER, f"{name}{DIVERTED_SUFFIX}")
    return str(aside if aside.exists() else aside.with_name(name))
