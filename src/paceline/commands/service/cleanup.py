"""Find the files that a removed service has left on its nodes."""

from paceline.commands.service.recipe import Job
from paceline.model.errors import InvalidRequestError
from paceline.ports.host_calls import HostInspected, InspectHost


def inspect_for_cleanup(job: Job, paths: tuple[str, ...]) -> dict[str, HostInspected]:
    """Look for these paths on the nodes that answer, and warn about the others."""
    found: dict[str, HostInspected] = {}
    for node in job.nodes if paths else ():
        try:
            found |= job.hosts.inspect((node,), InspectHost(paths=paths))
        except InvalidRequestError as error:
            job.request.findings.warn(
                "cleanup-skipped",
                f"{node} was not cleaned up: {error}\n  Later, run there: rm -f {' '.join(paths)}",
            )
    return found
