"""Read the commands of a service from the options in its record."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address

from paceline.cib.features.services import parse_check_duration
from paceline.model.configuration import Configuration
from paceline.model.resource_tree import virtual_ips
from paceline.model.service import user_commands as names
from paceline.model.service.check_settings import INTERVAL_MS
from paceline.model.service.services import Service
from paceline.model.service.user_commands import UserCommand


def find_command(
    option: str, service: str, answers: Mapping[str, str], addresses: Sequence[str]
) -> UserCommand | None:
    """Return the command of one of the four options, if it is set. Raises ValueError."""
    if not (text := answers.get(option)):
        return None
    user, timeout_ms = "root", names.TEST_TIMEOUT_MS
    if option == names.CHECK_COMMAND:
        user = names.parse_user(answers.get(names.CHECK_USER) or names.UNPRIVILEGED_USER)
        timeout_ms = _duration_ms(answers, names.CHECK_TIMEOUT, check_interval_ms(answers))
    elif option != names.TEST_COMMAND:
        timeout_ms = _duration_ms(answers, names.HOOK_TIMEOUT, names.HOOK_TIMEOUT_MS)
    return UserCommand(
        argv=names.parse_command(text),
        user=user,
        timeout_ms=timeout_ms,
        variables=names.service_variables(service, addresses),
    )


def check_interval_ms(answers: Mapping[str, str]) -> int:
    """Return the pause between two runs of the check command. Raises ValueError."""
    return _duration_ms(answers, names.CHECK_INTERVAL, INTERVAL_MS)


def _duration_ms(answers: Mapping[str, str], option: str, default_ms: int) -> int:
    return parse_check_duration(answers[option], option) if answers.get(option) else default_ms


def has_command(service: Service, *options: str) -> bool:
    """Say whether a service has a command for any of these options."""
    return service.built_in_kind in names.KINDS and any(map(service.answers.get, options))


def is_untested(service: Service) -> bool:
    """Say whether nothing tests the configuration of a service's server."""
    return service.kind == "unit" and not has_command(service, names.TEST_COMMAND)


def read_addresses(configuration: Configuration, service: Service) -> tuple[str, ...]:
    """Return the present virtual IPs. Fewer rights can change these, so only valid ones count."""
    found, own = [], (each for each in configuration.resources if each.id in service.resources)
    for text in virtual_ips(own).values():
        with suppress(ValueError):
            found.append(str(ip_address(ip_address(text).packed)))  # A scope may be any text.
    return tuple(found)
