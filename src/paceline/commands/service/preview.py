"""Say beforehand what a command does to a service, in the words of the history."""

from paceline.cib.tree import parse_cib
from paceline.commands.request.edit import forecast_of
from paceline.commands.service.recipe import Job
from paceline.display.changes import preview_lines
from paceline.history.changes import ParsedVersion, change_between


def describe_result(job: Job, result: bytes) -> list[str]:
    """Return the lines for the configuration that the command would make."""
    present = ParsedVersion(job.ports.cib.read().document)
    return preview_lines(change_between(present, ParsedVersion(result)))


def announce_outage(job: Job, result: bytes) -> None:
    """Print which resources the configuration that the command is about to make interrupts."""
    from paceline.foresight.outage import outage_lines  # the scheduler loads slowly

    found = forecast_of(job.ports, job.ports.cib.read(), [parse_cib(result)])
    if found is not None and found.outages:
        job.request.progress("\n".join(outage_lines(found.outages)))
