"""Find values that the schema allows but that are invalid, for `crm_verify`.

They do not keep a configuration from being stored or used, as in Pacemaker.
"""

from collections.abc import Iterator

from paceline.cib.edit.meta_values import find_invalid_meta
from paceline.cib.edit.property_values import allowed_words, is_valid
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.options.known_option import Effect
from paceline.cib.parse.options import find_value, values_in_force
from paceline.cib.rule_evaluation import Moment
from paceline.cib.tree import Element
from paceline.display.status.view import primitives
from paceline.model.snapshot import Snapshot
from paceline.scheduler.options import parse_options
from paceline.scheduler.query.current import read_current

FENCING_LEVELS = range(1, 10)
NEED_FENCING = (("on-fail", "fence"), ("requires", "fencing"), ("requires", "unfencing"))


def find_invalid_values(root: Element, snapshot: Snapshot) -> Iterator[str]:
    """Yield a sentence for each invalid value."""
    for level in snapshot.configuration.fencing_levels:
        if level.index not in FENCING_LEVELS:
            yield f"Fencing level {level.id} has index {level.index}; it must be from 1 to 9"
    for top in read_current(snapshot).resources:
        classes = {each.agent_class for each in primitives((top,))} - {"ocf"}
        if top.kind == "clone" and top.is_promotable and classes:
            yield (
                f"Clone {top.id} cannot be promotable: only OCF agents can be promoted, and it"
                f" contains an agent of class {min(classes)}"
            )
    yield from (each.message for each in find_invalid_meta(root) if each.fails_verification)
    values = values_in_force(snapshot.configuration.options, Moment(snapshot.status.now_ms))
    for option in CLUSTER_OPTIONS:
        value = values.get(option.name, "")
        if value and option.effect is Effect.APPLIED and not is_valid(option, value):
            yield f"Invalid {option.name} '{value}'; use {allowed_words(option)}"
    for operation in root.iterfind("configuration//op[@name='stop'][@on-fail='standby']"):
        yield (
            f"on-fail=standby of {operation.get('id')} is ignored: it is not allowed for a stop"
            " operation"
        )
    if not parse_options(values).fencing_enabled:
        for setting, instead in _fencing_settings(root, values):
            yield f"{setting} acts as '{instead}' because fencing is disabled"


def _fencing_settings(root: Element, values: dict[str, str]) -> Iterator[tuple[str, str]]:
    """Yield the settings that only work with fencing, each with the value that is used instead."""
    if (policy := find_value(values, "no-quorum-policy")) in ("suicide", "fence"):
        yield f"no-quorum-policy={policy}", "stop"
    for operation in root.iterfind("configuration//op[@on-fail='fence']"):
        yield f"on-fail=fence of {operation.get('id')}", "stop"
    for pair in root.iterfind("configuration//meta_attributes/nvpair"):
        if (pair.get("name"), pair.get("value")) in NEED_FENCING:
            instead = "stop" if pair.get("name") == "on-fail" else "quorum"
            yield f"{pair.get('name')}={pair.get('value')} of {pair.get('id')}", instead
