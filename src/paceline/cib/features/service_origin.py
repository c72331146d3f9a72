"""Tell whether a service was made by a built-in recipe, or by that of another package.

A package may have had a kind before Paceline got one of the same name. So a service whose kind is
not one of `FIRST_KINDS` is a package's, unless its meta attribute `ORIGIN` says otherwise. The
built-in kind `address` was released without that attribute, and is recognized by what it makes.
"""

from collections.abc import Collection, Iterable, Mapping

from paceline.cib.options.service_meta import KIND, ORIGIN, SERVICE
from paceline.model.configuration import ConfiguredResource
from paceline.model.resource_tree import primitives_in
from paceline.model.service import user_commands as names
from paceline.model.service.preference import PREFER, PREFER_AFTER
from paceline.model.service.services import ADDRESS_KIND, FIRST_KINDS, NEEDS

BUILT_IN, PLUGIN = "built-in", "plugin"
_USUAL = {"address", "more-addresses", "port", "nodes", NEEDS}
_PARTICULAR = {
    "stateless", PREFER, PREFER_AFTER, *names.COMMANDS,
    names.CHECK_USER, names.CHECK_INTERVAL, names.CHECK_TIMEOUT, names.HOOK_TIMEOUT,
}  # fmt: skip
"""With `_USUAL`, the options that the kind `address` had in release 0.6.0. Add no later one."""


def parse_origin(text: str) -> str:
    """Return the value of `ORIGIN`. Raises ValueError."""
    if text not in (BUILT_IN, PLUGIN):
        raise ValueError(f"'{text}' is neither {BUILT_IN} nor {PLUGIN}")
    return text


def is_of_plugin(
    main: ConfiguredResource, meta: Mapping[str, str], answers: Mapping[str, str]
) -> bool:
    """Say whether another package made the service that is recorded on this resource."""
    if (kind := meta.get(KIND, "")) in ("", *FIRST_KINDS):
        return False
    if origin := meta.get(ORIGIN):
        return origin != BUILT_IN
    agents = (each.agent.agent_type for each in primitives_in((main,)))
    return seems_of_plugin(kind, answers, agents, is_named_group=main.id == meta.get(SERVICE))


def seems_of_plugin(
    kind: str, options: Collection[str], agent_types: Iterable[str], *, is_named_group: bool
) -> bool:
    """Answer `is_of_plugin` for a record without `ORIGIN`, from its options and main resource."""
    if kind != ADDRESS_KIND:
        return kind not in FIRST_KINDS
    signs = (
        has_address_options(options),
        not _PARTICULAR.isdisjoint(options),
        all(each == "IPaddr2" for each in agent_types),
    )
    # A member or an option may have been added by hand. The service's commands must go on running.
    return not is_named_group or signs.count(False) > 1


def has_address_options(options: Collection[str]) -> bool:
    """Say whether release 0.6.0 could have recorded these options for its kind `address`."""
    return (_USUAL | _PARTICULAR).issuperset(options)
