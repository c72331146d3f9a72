"""Warn when a `pcs` command switches only a part of a service. The command keeps its meaning."""

from collections.abc import Iterator
from typing import NamedTuple

from paceline.cib.parse.document import read_configuration
from paceline.display.problems import names_text
from paceline.model.configuration import Configuration
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.services import Service
from paceline.model.temporary_change import parse_temporary_id
from paceline.model.values.booleans import is_false, is_true
from paceline.services.records import read_services


class _Switch(NamedTuple):
    """The state that a meta attribute gives, and the commands that begin and end it for all."""

    state: str
    begin: str
    end: str


_SWITCHES = {
    "maintenance": _Switch(
        "in maintenance", "service maintenance {name}", "service unmaintenance {name}"
    ),
    "is-managed": _Switch("unmanaged", "resource unmanage {tops}", "resource manage {tops}"),
    "target-role": _Switch("disabled", "service stop {name}", "service start {name}"),
}


def part_warnings(program: str, old: bytes, new: bytes) -> Iterator[str]:
    """Yield a warning for each service whose parts this change leaves in different states."""
    before, after = read_configuration(old), read_configuration(new)
    for name, service in read_services(after).items():
        for attribute, switch in _SWITCHES.items():
            now = _states(after, service, attribute)
            if len(set(now.values())) < 2:
                continue
            was = _states(before, service, attribute)
            if changed := [each for each in now if was.get(each, now[each]) != now[each]]:
                is_on = now[changed[0]]
                rest = [each for each in now if now[each] != is_on]
                command = switch.begin if is_on else switch.end
                yield (
                    f"This reaches only a part of service '{name}': {names_text(rest)} "
                    f"{'is' if len(rest) == 1 else 'are'} {'not' if is_on else 'still'} "
                    f"{switch.state}. For all of it, run:  {program} "
                    + command.format(name=name, tops=" ".join(service.resources))
                )


def _states(configuration: Configuration, service: Service, attribute: str) -> dict[str, bool]:
    """Say for each primitive whether it is switched. The stop of a restart does not count."""
    tops = [each for each in configuration.resources if each.id in service.resources]
    found = {str(each.id): False for each in primitives_in(tops)}
    for resource in with_inner(tops):
        sets = (x for x in resource.meta if x.rule is None and not parse_temporary_id(x.id))
        if value := next((x for each in sets for name, x in each.pairs if name == attribute), ""):
            found |= {str(x.id): _is_on(attribute, value) for x in primitives_in((resource,))}
    return found


def _is_on(attribute: str, value: str) -> bool:
    if attribute == "target-role":
        return value.lower() == "stopped"
    return is_false(value) if attribute == "is-managed" else is_true(value)
