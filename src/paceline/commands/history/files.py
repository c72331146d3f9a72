"""`history cib`, `history export`: the past as the files that Pacemaker's programs read."""

from msgspec import to_builtins

from paceline.cib.tree import parse_cib, serialize
from paceline.cib.write_status import cib_with_status
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.commands.request.past import get_moment
from paceline.model.past import Moment
from paceline.model.rights import Right


def show_cib(request: Request, ports: Ports) -> Outcome:
    """Print the CIB of a moment, or the input of a decision."""
    if len(request.arguments) != 1:
        raise UsageError()
    is_json = wants_json(request)
    moment = get_moment(request, ports, request.arguments[0])
    if is_json:
        configuration = moment.configuration.decode()
        return as_json({"configuration": configuration, "status": to_builtins(moment.status)})
    return Outcome(text=_as_input(moment).decode().rstrip())


def _as_input(moment: Moment) -> bytes:
    """Return a CIB with its status and, as `execution-date`, the time to decide for."""
    root = parse_cib(cib_with_status(moment.configuration, moment.status))
    root.set("execution-date", str(moment.status.now_ms // 1000))
    return serialize(root)


COMMANDS = (
    Command(
        words="history cib",
        handler=show_cib,
        needs=Needs.CLUSTER,
        right=Right.READ,
        arguments="<time> | [<node>/]<episode>[.<decision>]",
        options=(JSON,),
        help="Print the CIB of a moment, or the input of a decision, as crm_simulate -x reads it.",
    ),
)
