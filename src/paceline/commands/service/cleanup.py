"""Remove the files that a removed service has left on its nodes."""

from paceline.commands.service.preparing import reload_if_needed
from paceline.commands.service.recipe import Job
from paceline.model.errors import InvalidRequestError
from paceline.ports.host_calls import InspectHost, RemoveFile


def remove_files(job: Job, paths: tuple[str, ...]) -> None:
    """Remove these paths on the nodes that answer, and warn about the others."""
    for node in job.nodes if paths else ():
        try:
            found = job.hosts.inspect((node,), InspectHost(paths=paths))[node].paths
        except InvalidRequestError as error:
            job.request.findings.warn(
                "cleanup-skipped",
                f"{node} was not cleaned up: {error}\n  Later, run there: rm -f {' '.join(paths)}",
            )
            continue
        for path in found:
            job.hosts.change(node, RemoveFile(path=path))
            reload_if_needed(job, node, path)
