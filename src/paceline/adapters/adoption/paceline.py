"""Paceline as one of two managers: its daemon, its journal and its scheduler."""

import shutil
import time
from collections.abc import Mapping

from paceline.adapters.adoption.system import ManagerUnits, Run
from paceline.adapters.clients.live_cib import LiveCib
from paceline.adapters.clock import read_boot_id
from paceline.adapters.host.installation import Installation
from paceline.adapters.node_paths import STARTED_FOLDER, NodePaths
from paceline.adapters.storage import journal_format
from paceline.adapters.storage.boot_files import spare_folder
from paceline.adapters.storage.cib_mirror import write_cib_files
from paceline.adapters.storage.durable_files import replace_file
from paceline.adapters.storage.journal import JOURNAL_NAME
from paceline.cib.diff.write_status import cib_with_status
from paceline.cib.features.adoption_freeze import CLIENT
from paceline.cib.tree import get_configuration, parse_cib, serialize
from paceline.foresight.events import Events, apply_events
from paceline.foresight.input import snapshot_of_input
from paceline.model.errors import UnreachableError
from paceline.model.identifiers import NodeId
from paceline.model.plan import ActionKind
from paceline.model.status import TicketStatus
from paceline.ports.cib_store import CibSnapshot, VersionMovedError
from paceline.ports.daemon import ChangeAnswer, Daemon
from paceline.ports.managers import Step, step_of
from paceline.replica.log.ancestry import say_version
from paceline.replica.log.entries import Lineage
from paceline.replica.log.journal_records import DurableState, encode_record
from paceline.scheduler import schedule


class Paceline(ManagerUnits):
    """See `ports.managers.Manager`."""

    def __init__(
        self, run: Run, installation: Installation, daemon: Daemon, paths: NodePaths
    ) -> None:
        """Nothing is asked yet."""
        super().__init__(run, daemon="paceline.service", node_service="paceline-api.service")
        self._installation, self._client, self._paths = installation, daemon, paths
        self._cib = LiveCib(daemon, user="root", client=CLIENT)

    def prepare(self, cib: bytes, node_id: int, *, is_first: bool) -> None:
        """Take the tools' names, and begin a journal; one that was there is kept beside it.

        The copy is older than any of an opened view. It waits for no other node's copy: those
        nodes run Pacemaker, and have acknowledged nothing.
        """
        self._installation.take_tools()
        self._forget_earlier_stay()
        lineage = Lineage(epoch=0, number=2 if is_first else 1, epoch_id=CLIENT)
        state = DurableState(
            lineage=lineage,
            electorate=(NodeId(node_id),) if is_first else (),
            version=say_version(lineage, CLIENT),
            configuration=without_status(cib),
        )
        record, _ = journal_format.encode_record(
            journal_format.RecordKind.CHECKPOINT,
            encode_record(state),
            journal_format.first_digest(),
        )
        path = self._paths.state / JOURNAL_NAME
        if path.exists():
            replace_file(path.with_suffix(".before-adopt"), path.read_bytes(), mode=0o600)
        replace_file(path, journal_format.HEADER + record, mode=0o600)
        write_cib_files(self._paths.state, state.configuration, state.version)

    def _forget_earlier_stay(self) -> None:
        """Remove what a daemon of this boot promised and started: Pacemaker has ruled since."""
        for folder in (self._paths.runtime, spare_folder(self._paths.state, read_boot_id())):
            (folder / "standing").unlink(missing_ok=True)
            shutil.rmtree(folder / STARTED_FOLDER, ignore_errors=True)

    def read(self) -> CibSnapshot:
        """Return the whole CIB."""
        read = self._cib.read()
        if read.status is None:
            raise UnreachableError("the Paceline daemon returned no status")
        return CibSnapshot(cib_with_status(read.document, read.status), read.version)

    def change(self, before: CibSnapshot, after: bytes) -> None:
        """Replace the configuration, if it is still the one that was read."""
        try:
            self._cib.push(without_status(after), based_on=before.version)
        except VersionMovedError as moved:
            raise UnreachableError(f"{moved}: run the command again") from moved

    def set_attributes(self, values: Mapping[str, str]) -> None:
        """Set transient attributes of this node."""
        for name, value in values.items():
            _check("set-attributes", self._client.set_attributes({name: value}))

    def set_ticket(self, ticket: TicketStatus) -> None:
        """Set the ticket; it counts as granted now."""
        flags = {"granted": str(ticket.is_granted), "standby": str(ticket.is_standby)}
        values = {**dict(ticket.attributes), **flags}
        _check("set-ticket", self._client.set_ticket(ticket.ticket, values))

    def decide(self, cib: bytes, *, lost: str = "") -> frozenset[Step]:
        """Ask our scheduler. Raises InvalidRequestError where the configuration is not valid."""
        return decide(cib, lost=lost)


def _check(what: str, answer: ChangeAnswer) -> None:
    if not answer.is_ok:
        raise UnreachableError(f"Paceline refused {what}: {answer.message}")


def decide(cib: bytes, *, lost: str = "") -> frozenset[Step]:
    """Return the operations and fencings that our scheduler wants now, or with a node lost."""
    snapshot = snapshot_of_input(cib, time.time_ns() // 1_000_000)
    snapshot, _ = apply_events(snapshot, Events(nodes_failed=(lost,) if lost else ()))
    return frozenset(
        step_of(each.resource, each.task, each.node, each.interval_ms)
        for each in schedule(snapshot).actions
        if each.kind in (ActionKind.RESOURCE, ActionKind.FENCE)
    )


def without_status(cib: bytes) -> bytes:
    """Return the configuration as the daemon keeps it."""
    root = parse_cib(cib)
    root[:] = [get_configuration(root)]
    for name in ("dc-uuid", "have-quorum"):
        root.attrib.pop(name, "")
    return serialize(root)
