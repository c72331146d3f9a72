"""Keep a service from starting on this node while its files are being rolled back."""

from collections.abc import Callable
from pathlib import Path

from paceline.adapters.service_files.recovery import Rollbacks
from paceline.cib.parse.document import read_configuration
from paceline.model.identifiers import ResourceId, base_name
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.services.records import read_services


class InterruptedSyncs:
    """A start fails at once. If it waited for a frozen disk, so would the cluster's next plan."""

    def __init__(self, state: Path) -> None:
        """Begin the rollbacks of the node with this state folder."""
        self.rollbacks = Rollbacks(state)
        self._document = b""
        self._services: dict[str, str] = {}

    def find_start_obstacle(self, read_document: Callable[[], bytes], resource: ResourceId) -> str:
        """Return why a primitive must not start now, or ""."""
        if not (running := self.rollbacks.find_running()):
            return ""
        # This is rare enough for the loop. A thread would let other operations overtake the start.
        if (document := read_document()) != self._document:
            self._document, self._services = document, _read_services_of_primitives(document)
        if (name := self._services.get(base_name(resource))) not in running:
            return ""
        return (
            f"an interrupted sync of the files of '{name}' is still being rolled back; "
            "a disk may be frozen"
        )


def _read_services_of_primitives(document: bytes) -> dict[str, str]:
    configuration = read_configuration(document)
    resources = {str(each.id): each for each in with_inner(configuration.resources)}
    return {
        each.id: name
        for name, service in read_services(configuration).items()
        for each in primitives_in(resources[x] for x in service.resources)
    }
