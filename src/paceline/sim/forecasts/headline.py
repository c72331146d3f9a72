"""Check that no node says that all is well while a service is down."""

from collections.abc import Iterator, Sequence

from lxml import etree
from msgspec.structs import replace

from paceline.display.problems import headline
from paceline.model.health.problem import Severity
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.problems.finder import find_problems, known_from
from paceline.sim.forecasts.reading import resource_of
from paceline.sim.machine import Machine
from paceline.sim.planner import Planner

_ON_PURPOSE = etree.XPath(
    "//nvpair[@name='target-role' and @value!='Started' or @name='stop-all-resources'"
    " or contains('clone-max clone-node-max promoted-max master-max', @name) and @value='0']"
)


def stops_on_purpose(configuration: bytes, status: ClusterStatus) -> bool:
    """Say whether an administrator has asked for anything to be stopped or demoted."""
    root = etree.fromstring(configuration)
    granted = {each.ticket for each in status.tickets if each.is_granted and not each.is_standby}
    is_held_back = any(each.get("ticket") not in granted for each in root.iter("rsc_ticket"))
    return is_held_back or bool(_ON_PURPOSE(root))


class Headlines:
    """Asks the finder of problems on each node, once for each state that the node is in."""

    def __init__(self, planner: Planner) -> None:
        """Begin with nothing asked."""
        self._planner = planner
        self._seen: set[tuple[bytes, ClusterStatus]] = set()
        self.asked = 0

    def find_reassuring(
        self, statuses: Sequence[tuple[Machine, bytes, ClusterStatus]], down: Sequence[str]
    ) -> Iterator[tuple[Machine, str]]:
        """Yield the nodes that report only warnings about other things, with their headline."""
        names = set(map(resource_of, down))
        for machine, configuration, status in statuses:
            key = (configuration, replace(status, now_ms=0, local_node=""))
            if key in self._seen:
                continue
            self._seen.add(key)
            self.asked += 1
            snapshot = Snapshot(configuration=self._planner.read(configuration), status=status)
            problems = find_problems(known_from(snapshot))
            if all(
                p.severity is Severity.WARNING and p.subject.name not in names for p in problems
            ):
                yield machine, headline(problems, status.now_ms)
