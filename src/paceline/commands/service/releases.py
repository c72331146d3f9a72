"""Refuse an option of a service that a node of an earlier release would ignore."""

from paceline.commands.service.recipe import Job
from paceline.model.service.user_commands import LEVEL_MIN


def check_upgraded(job: Job, what: str) -> None:
    """Record an error if a member runs 0.5.0 or older. `what` names the option or the kind."""
    if int(job.ports.daemon.internals().values.get("feature-level", LEVEL_MIN)) < LEVEL_MIN:
        job.error(
            "old-release",
            f"{what} cannot be used yet: a node runs release 0.5.0 or older, which would ignore it",
            f"Upgrade all nodes first. To see their releases: {job.request.program} upgrade status",
        )
