"""Node attributes that let the agent replace or lose data, for as long as a command runs."""

from collections.abc import Callable, Sequence

from paceline.cib.edit.remote_nodes import find_entry
from paceline.cib.edit.temporary import add_attribute, find_temporary
from paceline.cib.tree import Element
from paceline.commands.node import unknown_node
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.service.recipe import Job
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.temporary_change import Purpose


def with_permissions(
    job: Job, node: str, attributes: Sequence[str], work: Callable[[], None]
) -> None:
    """Set permissions for the agent during `work`. They must not apply to a later fault.

    The agent removes a permission when it has used it.
    """
    names = [f"{job.name}-{each}" for each in attributes]

    def add(root: Element, naming: Naming) -> None:
        if (entry := find_entry(root, node)) is None:
            raise InvalidRequestError(unknown_node(node))
        for element, other in find_temporary(root):
            if other.subject in names and entry in element.iterancestors():
                message = f"{other.owner.describe()} is already doing this to {node}"
                raise refusal("in-progress", message, advice="  Wait until it has ended.")
        for name in names:
            add_attribute(root, entry, naming(name), "yes")

    job.request.progress(f"Setting {' and '.join(names)} on {node} until this command ends.")
    if job.steps.is_dry_run:
        work()
        return
    what = f"the attribute {' with '.join(names)} of {node}"
    with temporarily(job.request, job.ports, Temporary(Purpose.PERMIT, what, add)):
        work()
