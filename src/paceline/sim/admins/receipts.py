"""Keep what commands asked for and what they were told, for the rules S4, S7, S9 and L5.

The judge follows a change by its marker (`cibs`). A real command knows nothing of markers, and may
push an older configuration on purpose. So each submitted configuration is stamped on its way to the
replica: with the markers of the version that it is based on, and one of its own.
"""

from collections.abc import Callable

from lxml import etree
from msgspec import structs

from paceline.model.identifiers import RequestId
from paceline.replica.requests import Configure, FenceNode, Outcome, Request, RequestAnswer
from paceline.sim.admins.shell import Exit
from paceline.sim.cibs import MARKER_SET, markers
from paceline.sim.clients import Administrators, Change
from paceline.sim.daemon import Daemon
from paceline.sim.machine import Machine

NOT_SAFE_WARNING = "not yet safe"


class Receipts:
    """The requests of one command: the `RequestLog` of its daemon socket."""

    def __init__(self, clients: Administrators, machine: Machine, number: int, words: str) -> None:
        """`number` tells this command from all others of the run."""
        self._clients, self._machine, self._number, self._words = clients, machine, number, words
        self._seen: dict[str, bytes] = {}
        self.added: set[str] = set()
        """The ids of the settings and constraints that the command has tried to add."""
        self._names: dict[str, str] = {}
        self._changes: dict[RequestId, Change] = {}

    def saw_state(self, daemon: Daemon) -> None:
        """Keep the configuration that a later change may be based on."""
        self._seen[daemon.replica.version] = daemon.replica.configuration

    def name_request(self, given: str) -> str:
        """Return a reproducible id for a request; commands draw theirs at random."""
        name = f"{self._number}.{len(self._names) + 1}"
        return self._names.setdefault(given or name, name)

    def submit(
        self, request_id: RequestId, request: Request, answer: Callable[[RequestAnswer], None]
    ) -> None:
        """Give a request to the machine's daemon, and keep its answer."""
        marker = f"m{request_id}" if isinstance(request, Configure) else ""
        if isinstance(request, Configure):
            self.added |= setting_ids(request.configuration) - setting_ids(
                self._seen[request.based_on]
            )
            history = (*markers(self._seen[request.based_on]), marker)
            stamped = with_markers(request.configuration, history)
            request = structs.replace(request, configuration=stamped)
        if request_id not in self._changes:
            change = self._clients.record(self._machine, marker, self._words, request, request_id)
            if isinstance(request, FenceNode) and request.task != "on":
                change.target = request.target
            self._changes[request_id] = change
        self._clients.ask(self._machine, self._changes[request_id], request, answer)

    def is_answered(self) -> bool:
        """Say whether no request of this command is still under way in a daemon."""
        return not any(
            change.outcome is None and change.asked is not None and change.asked.is_alive
            for change in self._changes.values()
        )

    def saw_exit(self, end: Exit, now_us: int) -> None:
        """Count exit status 0 as an acknowledgement, unless the command warned against that."""
        if end.status != 0 or NOT_SAFE_WARNING in end.err:
            return
        for change in self._changes.values():
            if change.marker and change.outcome not in (Outcome.ACKNOWLEDGED, Outcome.REFUSED):
                change.outcome, change.answered_us = Outcome.ACKNOWLEDGED, now_us


def setting_ids(cib: bytes) -> set[str]:
    """Return the ids of a configuration's attributes and location constraints."""
    return {each.get("id", "") for each in etree.fromstring(cib).iter("nvpair", "rsc_location")}


def with_markers(cib: bytes, history: tuple[str, ...]) -> bytes:
    """Return a configuration that has exactly these markers."""
    root = etree.fromstring(cib)
    for options in root.iterfind("configuration/crm_config"):
        for old in options.findall(f"cluster_property_set[@id='{MARKER_SET}']"):
            options.remove(old)
        pairs = etree.SubElement(options, "cluster_property_set", id=MARKER_SET)
        for marker in history:
            etree.SubElement(pairs, "nvpair", id=marker, name=f"sim-{marker}", value="1")
    return etree.tostring(root)
