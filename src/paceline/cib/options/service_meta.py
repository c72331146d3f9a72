"""The meta attributes that record a service and an end-to-end check."""

import re
from typing import NamedTuple

from paceline.model.host.file_system import FILE_SYSTEM
from paceline.model.service.services import OTHER_RESOURCES

SERVICE = "paceline-service"
KIND, RESOURCES, OPTIONS = f"{SERVICE}-kind", OTHER_RESOURCES, f"{SERVICE}-options"
ORIGIN = f"{SERVICE}-origin"
"""Whose recipe made the service. It is set only if the rest of the record would mislead."""
FILES, EXCLUDED_FILES = f"{SERVICE}-files", f"{SERVICE}-excluded"
CHECK = "paceline-check"
FAILOVER_CHOSEN = "paceline-failover-chosen"
"""On a service without a check: if it lacks the failover rule, the user wants it so."""
FAILOVER_AFTER = "paceline-failover-after"
"""The least time for which a check must fail before it moves the service."""
_OF_NAMED_CHECK = re.compile(rf"{CHECK}\.(.+)\.\w+")


class CheckMeta(NamedTuple):
    """The settings of one check as texts, or the names of their meta attributes."""

    url: str = ""
    interval: str = ""
    timeout: str = ""
    host: str = ""
    strict: str = ""


def check_attributes(name: str = "") -> CheckMeta:
    """Return the attributes of the check with this name."""
    if name:
        return CheckMeta(*(f"{CHECK}.{name}.{each}" for each in CheckMeta._fields))
    return CheckMeta(CHECK, *(f"{CHECK}-{each}" for each in CheckMeta._fields[1:]))


def check_name_in(attribute: str) -> str:
    """Return the name of the check that an attribute belongs to, or ""."""
    found = _OF_NAMED_CHECK.fullmatch(attribute)
    return found[1] if found else ""


def is_check_url(attribute: str) -> bool:
    """Say whether an attribute holds the URL of a check."""
    is_of_check = attribute.startswith(CHECK)
    return is_of_check and attribute == check_attributes(check_name_in(attribute)).url


def is_service_meta(attribute: str) -> bool:
    """Say whether an attribute is one that `service` sets."""
    of_check = check_attributes(check_name_in(attribute))
    of_record = (SERVICE, KIND, ORIGIN, RESOURCES, OPTIONS, FILES, EXCLUDED_FILES, FILE_SYSTEM)
    return attribute in (*of_record, FAILOVER_CHOSEN, FAILOVER_AFTER, *of_check)
