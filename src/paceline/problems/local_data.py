"""Units whose data a failover would leave behind, although the user has not accepted that."""

from collections.abc import Iterable, Iterator

from paceline.model.health.problem import Impact, Problem, Remedy, ServiceState, Severity, resource
from paceline.model.service.readiness import Readiness
from paceline.model.service.services import LOCAL_DATA, Service
from paceline.services.left_behind import left_behind_by, places_text


def local_data_problems(service: Service, results: Iterable[Readiness]) -> Iterator[Problem]:
    """Yield the problem of a service whose nodes have found such data."""
    if not (left := left_behind_by(service, results)):
        return
    name, main = service.name, service.resources[0]
    disk = "To take it along, remove the service, and add it again with --device or --drbd"
    if directory := service.answers.get("directory"):
        disk = f"To take it along, move it below {directory}. Move away files that are not used"
    yield Problem(
        code="local-data",
        severity=Severity.WARNING,
        subject=resource(main),
        title=f"the data of {name} would stay behind in a failover: {places_text(left)}",
        cause=f"{name} still fails over, but its clients then get the other node's data.",
        remedies=(
            Remedy(
                text="If each node may have its own data",
                command=f"paceline service update {name} --{LOCAL_DATA}",
            ),
            Remedy(text=disk),
        ),
        affected=(Impact(service=main, state=ServiceState.AT_RISK),),
    )
