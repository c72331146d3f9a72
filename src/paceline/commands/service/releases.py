"""Refuse an option of a service that a node of an earlier release would ignore."""

from paceline.cib.features.service_releases import (
    UNKNOWN,
    new_features,
    read_new_features,
    why_unknown,
)
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.prefer import can_prefer
from paceline.commands.service.recipe import Job, Recipe
from paceline.model.service.user_commands import LEVEL_MIN


def check_known(recipe: Recipe, job: Job) -> None:
    """Record what the daemon would refuse, before any node is prepared for the service."""
    if _has_older_node(job):
        kind = "" if recipe.is_of_plugin else recipe.kind
        wanted = new_features(kind, job.answers, can_prefer=can_prefer(recipe))
        present = read_new_features(read_configured(job)).get(job.name, {})
        for message in why_unknown(wanted, present):
            _refuse(job, message)


def check_upgraded(job: Job, what: str) -> None:
    """Record an error if a member runs 0.5.0 or older. `what` names the option."""
    if _has_older_node(job):
        _refuse(job, UNKNOWN.format(what))


def _has_older_node(job: Job) -> bool:
    return int(job.ports.daemon.internals().values.get("feature-level", LEVEL_MIN)) < LEVEL_MIN


def _refuse(job: Job, message: str) -> None:
    advice = f"Upgrade all nodes first. To see their releases: {job.request.program} upgrade status"
    job.error("old-release", message, advice)
