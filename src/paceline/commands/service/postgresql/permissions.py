"""Node attributes that let the agent replace or lose data, for as long as a command runs."""

from collections.abc import Callable, Sequence

from paceline.commands.request.temporary_change import TemporaryChange, wait_with, warning_at_once
from paceline.commands.service.postgresql.replication import find_stored
from paceline.commands.service.recipe import Job
from paceline.model.secrecy.masked_command import masked_command


def with_permissions(
    job: Job, node: str, attributes: Sequence[str], work: Callable[[], None]
) -> None:
    """Set permissions for the agent during `work`. They must not apply to a later fault."""
    names, command = [f"{job.name}-{each}" for each in attributes], ("node", "attribute", node)

    def undo() -> None:
        stored = find_stored(job)  # The agent removes a permission when it has used it.
        if left := [f"{name}=" for name in names if (node, name) in stored]:
            job.steps.run(*command, *left, "--force")

    # Several of these in one command look like an exported configuration, and would be ignored.
    force = ("--force",) if len(names) > 1 else ()
    change = TemporaryChange(
        apply=lambda: job.steps.run(*command, *(f"{name}=yes" for name in names), *force),
        undo=undo,
        what=f"the attribute {' with '.join(names)} of {node}",
        undo_command=masked_command((*command, *(f"{name}=" for name in names))),
    )
    wait_with(change, work, job.ports.interrupts, warning_at_once(job.request))
