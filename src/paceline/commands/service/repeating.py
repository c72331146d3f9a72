"""Compare a repeated `service add` with the service that exists.

Without `--update`, an option that differs is refused, and one that is left out means nothing. With
it, the command line describes the whole service, and `service update` applies the difference.
"""

from collections.abc import Iterator
from dataclasses import replace

from paceline.commands.request.contract import Request, UsageError
from paceline.commands.request.questions import is_granted
from paceline.commands.service import stateless
from paceline.commands.service.answers import NODES, NONE, all_options, changeable_of, is_removable
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, Option, OptionType, Recipe
from paceline.commands.service.shared_options import has_options
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.services import WARM, Service
from paceline.services.checks.configured import read_checks

UPDATE = "update"
_AS_SAVED = {"": "yes", "no": "", NONE: ""}


def wants_update(recipe: Recipe, request: Request) -> bool:
    """Say whether `--update` is given. Another package may have its own option of that name."""
    return request.has(UPDATE) and not has_options(recipe, (UPDATE,))


def already_exists(request: Request, name: str, how: str) -> InvalidRequestError:
    """Return the error for a command line that would otherwise be ignored."""
    return refusal(
        "service-exists",
        f"service '{name}' already exists, {how}",
        advice=f"  To change it: {request.program} service update {name} ...\n"
        f"  To make it match this command line: repeat the command with --{UPDATE}\n"
        "  To add a second one: give it another name",
    )


def check_same_options(recipe: Recipe, request: Request, service: Service) -> None:
    """Raise InvalidRequestError if a given option differs from the service's."""
    saved = {x.name: service.answers.get(x.name) for x in _differing(recipe, request, service)}
    if words := [f"--{name} {value}" if value else f"no --{name}" for name, value in saved.items()]:
        raise already_exists(request, service.name, f"with {', '.join(words)}")


def has_other_check(job: Job, main: str) -> bool:
    """Say whether `--check` is given, and is not the first check of the main resource."""
    url, present = job.request.value("check"), read_checks(read_configured(job)).get(main)
    return url is not None and (present is None or present.url != url)


def find_update(
    recipe: Recipe, job: Job, service: Service, members: tuple[str, ...]
) -> Request | None:
    """Return the request for `service update` that makes a service match the command line.

    Returns None if it matches. `members` are the nodes of the cluster. Raises UsageError.
    """
    request, kept, dropped = job.request, [], []
    if missing := [x.name for x in recipe.options if x.is_required and not request.has(x.name)]:
        raise UsageError(
            f"--{UPDATE} takes back what is left out, so it needs the service's whole command "
            f"line, and --{missing[0]} is missing"
        )
    changes = {x.name: request.options[x.name] for x in _differing(recipe, request, service)}
    for option in _left_out(recipe, job, service):
        saved, default = service.answers[option.name], _default_word(option, members)
        is_fixed = option.name in recipe.fixed_options(service.answers)
        if not default or is_fixed or option.name not in changeable_of(recipe):
            kept.append(f"--{option.name} {saved}")
        elif option is not NODES or {*saved.split(",")} != {*members}:
            changes[option.name] = default
            dropped.append(f"--{option.name}")
    if dropped:
        request.progress(f"These options are not given, and are taken back: {', '.join(dropped)}")
    if kept:
        request.progress(f"These options are not given, and keep their values: {', '.join(kept)}")
    if not changes and not has_other_check(job, service.resources[0]):
        return None
    others = {k: v for k, v in request.options.items() if not has_options(recipe, (k,))}
    del others[UPDATE]
    return replace(request, arguments=(service.name,), options=others | changes)


def _differing(recipe: Recipe, request: Request, service: Service) -> Iterator[Option]:
    for option in all_options(recipe):
        given, saved = request.value(option.name), service.answers.get(option.name, "")
        if not option.is_saved or given is None or (given and given == saved):
            continue
        if option.type is OptionType.SWITCH:
            given = "" if is_granted(request, option.name) else "no"
        if given in option.choices or _AS_SAVED.get(given, option.normalize(given)) != saved:
            yield option


def _left_out(recipe: Recipe, job: Job, service: Service) -> Iterator[Option]:
    """Yield the options that are not given, although the service does not have their default."""
    request, implying = job.request, stateless.OPTION.name
    is_warm_implied = request.has(implying) and job.answers[implying]
    for option in all_options(recipe):
        is_given = request.has(option.name) or (option.name == WARM and is_warm_implied)
        if not is_given and service.answers.get(option.name, "") not in ("", option.default):
            yield option


def _default_word(option: Option, members: tuple[str, ...]) -> str:
    """Return the value with which `service update` takes an option back, or "" if there is none."""
    if option is NODES:
        return ",".join(members)
    if option.type is OptionType.SWITCH and not option.default:
        return "no"
    return option.default or (NONE if is_removable(option) else "")
