"""Name the kinds and options of services that a node of release 0.5.0 would ignore.

The daemon refuses them in every change of the configuration. `service add` and `service update`
look earlier too, because they prepare the nodes before they submit their change.
"""

from collections.abc import Mapping
from contextlib import suppress

from paceline.cib.features.service_origin import is_of_plugin
from paceline.cib.features.services import parse_answers
from paceline.cib.options.service_meta import KIND, OPTIONS, SERVICE
from paceline.model.configuration import Configuration
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.service.preference import PREFER, preference_ids
from paceline.model.service.services import ADDRESS_KIND, WARM
from paceline.model.service.user_commands import COMMANDS, KINDS

UNKNOWN = "{} cannot be used yet: a node runs release 0.5.0 or older, which would ignore it"

Features = Mapping[str, str]
"""What a message calls each, and its value: an older node would ignore a change too."""


def new_features(kind: str, answers: Mapping[str, str], *, can_prefer: bool) -> Features:
    """Return those of one service. `kind` is "" for that of another package.

    With `can_prefer`, such a kind has our `--prefer`.
    """
    options = (*COMMANDS, PREFER) if kind in KINDS else (PREFER,) if can_prefer else ()
    found = {f"the kind '{kind}'": ""} if kind == ADDRESS_KIND else {}
    if kind == "unit":
        found |= {f"--{x} for a unit": "" for x in (WARM, "stateless") if answers.get(x)}
    return found | {f"--{x}": answers[x] for x in options if answers.get(x)}


def read_new_features(configuration: Configuration) -> dict[str, Features]:
    """Return those of each service, by its name."""
    constraints, found = {each.id for each in configuration.constraints}, {}
    for resource in with_inner(configuration.resources):
        if name := (meta := own_meta(resource)).get(SERVICE):
            answers = {}
            with suppress(ValueError):
                answers = parse_answers(meta.get(OPTIONS, ""))
            can_prefer = not constraints.isdisjoint(preference_ids(resource.id))
            kind = "" if is_of_plugin(resource, meta, answers) else meta.get(KIND, "")
            found[name] = new_features(kind, answers, can_prefer=can_prefer)
    return found


def why_unknown(wanted: Features, present: Features) -> list[str]:
    """Return a message for each feature that a service gains or changes."""
    return [UNKNOWN.format(what) for what, value in wanted.items() if present.get(what) != value]
