"""Say in a dry run what a command would do to a service, in the words of the history."""

from paceline.commands.service.recipe import Job
from paceline.display.changes import preview_lines
from paceline.history.changes import ParsedVersion, change_between


def describe_result(job: Job, result: bytes) -> list[str]:
    """Return the lines for the configuration that the command would make."""
    present = ParsedVersion(job.ports.cib.read().document)
    return preview_lines(change_between(present, ParsedVersion(result)))
