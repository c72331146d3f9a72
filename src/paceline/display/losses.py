"""What may be lost if the cluster goes on without nodes that are off."""

from collections.abc import Iterator, Sequence

from paceline.display.databases import loss_without
from paceline.display.problems import names_text
from paceline.model.resource_tree import primitives_in
from paceline.model.snapshot import Snapshot
from paceline.services.databases import read_databases
from paceline.services.records import read_services


def possible_losses(now: Snapshot, absent: Sequence[str]) -> Iterator[str]:
    """Yield a few sentences for each kind of data that only the absent nodes may have."""
    status, names = now.status, names_text(absent)
    # Without quorum the daemons have not yet worked out whose configuration they need.
    is_uninformed = not status.is_quorate or any(each in absent for each in status.awaited)
    if is_uninformed:
        yield (
            f"Changes of the configuration that only {names} had seen are set aside once you change"
            f" anything here. After that, start {names} only with a connection to this node."
        )
    for database in read_databases(now.configuration, status):
        yield from loss_without(database, absent, is_uninformed=is_uninformed)
    for top in now.configuration.resources if is_uninformed else ():
        if any(each.agent.agent_type == "drbd" for each in primitives_in((top,))):
            yield (
                f"{top.id}: if {names} ran after this node had stopped, the latest writes are only"
                " there. Writing here then causes a DRBD split brain, and one side must be"
                " discarded."
            )
    examined = {each.resource for each in status.readiness if each.files}
    services = read_services(now.configuration).values()
    if synced := [each.name for each in services if each.resources[0] in examined]:
        yield (
            f"Files of {names_text(synced)} that were changed on {names} and not synced are missing"
            " until it is back."
        )
