"""For a tool, exit status 0 means that its change is durable.

The daemon does the waiting (`replica.member.requests.answering`); this turns its answer into a
status.
"""

from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_TIMEOUT
from paceline.commands.tools.options import ToolError
from paceline.ports.cib_store import PushOutcome


class NotDurableError(ToolError):
    """A change is in effect on the nodes that are present, but may still be lost."""


def check_durable(outcome: PushOutcome, ports: ToolPorts) -> None:
    """Raise NotDurableError unless the change is durable, or as durable as it can become."""
    if outcome.is_safe:
        return
    if outcome.is_final:
        ports.write_err(
            "warning: the change is not yet safe. It is stored only on the nodes that are present, "
            f"and is lost if other nodes went on without them. It waits for {outcome.waits_for}."
        )
        return
    raise NotDurableError(
        "Timeout: the change is in effect here, but is not yet safe and may be lost. It waits for "
        f"{outcome.waits_for or 'more nodes'}. See 'pcs status', then check or repeat the change.",
        EXIT_TIMEOUT,
    )
