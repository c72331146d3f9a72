"""The maintenance of a service: Pacemaker's `maintenance=true` on all its top-level resources.

There is no other state, so `pcs` shows and changes the same thing.
"""

from paceline.model.configuration import Configuration
from paceline.model.resource_tree import own_meta, with_inner
from paceline.model.service.services import Service
from paceline.model.temporary_change import Purpose, temporary_changes
from paceline.model.values.booleans import is_true

MAINTENANCE = "maintenance"


def is_in_maintenance(configuration: Configuration, service: Service) -> bool:
    """Say whether all of a service has been put in maintenance."""
    tops = (each for each in with_inner(configuration.resources) if each.id in service.resources)
    return all(is_true(own_meta(each).get(MAINTENANCE)) for each in tops)


def find_resuming(configuration: Configuration) -> set[str]:
    """Return the main resources of the services that `service unmaintenance` is bringing back."""
    return {name for name, x in temporary_changes(configuration) if x.purpose is Purpose.RESUME}
