"""Find the options in a configuration that are ignored although that can change an outcome."""

from collections.abc import Iterator, Sequence

from paceline.cib.agents.fence_parameters import FENCER_PARAMETERS, UNLISTED_PARAMETERS
from paceline.cib.edit.meta_values import find_invalid_meta
from paceline.cib.edit.operations import flag_digit, interval_ms_or_none
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.known_option import Effect, KnownOption
from paceline.cib.options.meta_attributes import OLD_OPERATION_OPTIONS, OLD_RESOURCE_OPTIONS
from paceline.cib.parse.legacy_syntax import in_todays_words
from paceline.cib.tree import Element
from paceline.model.values.booleans import BOOLEANS

_DEVICE_PAIRS = "resources//primitive[@class='stonith']/instance_attributes/nvpair"
_PLACES: tuple[tuple[str, Sequence[KnownOption]], ...] = (
    ("crm_config/*/nvpair", CLUSTER_OPTIONS),
    ("resources//meta_attributes/nvpair", (*OLD_RESOURCE_OPTIONS, *OLD_OPERATION_OPTIONS)),
    ("rsc_defaults/*/nvpair", OLD_RESOURCE_OPTIONS),
    ("op_defaults/*/nvpair", OLD_OPERATION_OPTIONS),
    (_DEVICE_PAIRS, UNLISTED_PARAMETERS),
)


def find_ignored(root: Element) -> list[str]:
    """Return a sentence for each such option, and for each invalid value of a meta attribute."""
    return list(dict.fromkeys(_sentences(in_todays_words(root))))


def _sentences(root: Element) -> Iterator[str]:
    for path, options in _PLACES:
        warned = {each.name: each for each in options if each.effect is Effect.WARNED}
        for pair in root.iterfind(f"configuration/{path}"):
            option, value = warned.get(pair.get("name", "")), pair.get("value", "")
            if option is not None and not _is_default(option, value):
                yield f"'{option.name}'{_owner(pair)} has no effect. {option.text}"
    yield from (each.message for each in find_invalid_meta(root))
    names = {each.name for each in FENCER_PARAMETERS}
    for pair in root.iterfind(f"configuration/{_DEVICE_PAIRS}"):
        name = pair.get("name", "")
        if name.startswith("pcmk_") and name not in names:
            yield f"'{name}'{_owner(pair)} has no effect. There is no such fencing parameter."


def _owner(pair: Element) -> str:
    """Return " of ID" for the resource or operation that has the pair, if any."""
    ids = [name for each in pair.iterancestors() if (name := each.get("id"))]
    return f" of {ids[1]}" if len(ids) > 1 else ""


def _is_default(option: KnownOption, value: str) -> bool:
    if value.lower() in ("", "#default", option.default):
        return True
    if option.default in ("true", "false"):
        return value.lower() not in BOOLEANS or flag_digit(value) == flag_digit(option.default)
    default_ms = interval_ms_or_none(option.default) if option.default else None
    return default_ms is not None and interval_ms_or_none(value) == default_ms
