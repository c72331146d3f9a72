"""Refuse an option of a service that a node of an earlier release would ignore."""

from paceline.commands.service.recipe import Job

LEVEL_MIN = 7
"""The feature level from which all members know the kinds and options that came after 0.5.0."""


def check_upgraded(job: Job, what: str) -> None:
    """Record an error if a member runs 0.5.0 or older. `what` names the option or the kind."""
    if int(job.ports.daemon.internals().values.get("feature-level", LEVEL_MIN)) < LEVEL_MIN:
        job.error(
            "old-release",
            f"{what} cannot be used yet: a node runs release 0.5.0 or older, which would ignore it",
            f"Upgrade all nodes first. To see their releases: {job.request.program} upgrade status",
        )
