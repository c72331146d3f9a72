"""The options `--prefer` and `--prefer-after`. A recipe only lists them."""

from collections.abc import Sequence
from contextlib import suppress

from paceline.cib.features.services import parse_check_duration
from paceline.cib.features.stickiness import STICKINESS
from paceline.cib.tree import has_id
from paceline.commands.request.edit import read_cib
from paceline.commands.service.parts import Words
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, Recipe
from paceline.commands.service.settings import GROUP_STICKINESS
from paceline.model.service.check_settings import DURATION_MS_MIN
from paceline.model.service.preference import AFTER_MS, PREFER, PREFER_AFTER, preference_ids
from paceline.model.values.durations import format_duration, parse_duration_ms, without_fraction
from paceline.services.preference import preference_commands


def _normalize_wait(text: str) -> str:
    """Record 0 as the shortest wait. `read_preferences` would take 0 for the default."""
    text = without_fraction(text)
    with suppress(ValueError):
        if parse_duration_ms(text) == 0:
            return format_duration(DURATION_MS_MIN)
    return text


PREFER_OPTIONS = (
    Option(
        name=PREFER,
        label="Preferred node",
        help="Node on which the service starts, and to which it returns after a failover",
        type=OptionType.NODE,
        can_be_none=True,
    ),
    Option(
        name=PREFER_AFTER,
        label="Wait before a failback",
        help="How long the preferred node must have been healthy before the service returns "
        f"(default: {AFTER_MS // 1000}s)",
        type=OptionType.DURATION,
        normalize=_normalize_wait,
        is_advanced=True,
        can_be_none=True,
    ),
)


def check_preference(recipe: Recipe, job: Job) -> None:
    """Record why the options that this command gives would not work."""
    node, after, request = job.answers[PREFER], job.answers[PREFER_AFTER], job.request
    if not can_prefer(recipe):
        return
    if node and node not in job.members and (request.has(PREFER) or request.has("nodes")):
        message = f"the preferred node {node} is not one of --nodes ({', '.join(job.members)})"
        job.error("invalid-answer", message, "Add it there, or use --prefer NODE or --prefer none.")
    if after and request.has(PREFER_AFTER):
        if not node:
            job.error("invalid-answer", "--prefer-after needs --prefer", "Add --prefer NODE.")
        try:
            parse_check_duration(after)
        except ValueError as error:
            job.error("invalid-answer", f"--prefer-after: {error}", "Use a duration such as 90s.")


def preference_changes(recipe: Recipe, job: Job, plan: Plan) -> Sequence[Words]:
    """Return the commands that carry out `--prefer`, if it is given."""
    if not (can_prefer(recipe) and job.request.has(PREFER)):
        return ()
    main, root = plan.resources[0], read_cib(job.ports)
    removal = [("constraint", "delete", x) for x in preference_ids(main) if has_id(root, x)]
    if not (node := job.answers[PREFER]):
        return removal
    # With a default of 0 the service would return at once, and with INFINITY never.
    stickiness = ("resource", "meta", main, f"{STICKINESS}={GROUP_STICKINESS}")
    return (*removal, *preference_commands(main, node), stickiness)


def can_prefer(recipe: Recipe) -> bool:
    """Say whether a kind has `--prefer`. Another package may have its own option of that name."""
    return PREFER_OPTIONS[0] in recipe.options
