"""`host call`: answer one call between nodes on standard input and output.

`paceline init` runs it through ssh, on a machine for which it has no token yet. The answer is one
line of JSON: `{"answer": ...}` or `{"refused": {"code": ..., "message": ...}}`.
"""

import msgspec

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.node_calls import CALLS, CallRefused
from paceline.ports.peers import PeerProblem


class CallResult(msgspec.Struct, frozen=True, kw_only=True):
    """The answer, still encoded, or the refusal."""

    answer: msgspec.Raw = msgspec.Raw(b"null")
    refused: CallRefused | None = None


def check_root(request: Request) -> None:
    """Raise InvalidRequestError for another user: no API service checks a command run in place."""
    if request.user != "root":
        raise refusal("not-permitted", f"only root may run '{' '.join(request.words)}'")


def answer_call(request: Request, ports: Ports) -> Outcome:
    """Read the request, do it on this machine, and print the result."""
    types = {name: (asked, answer) for name, asked, answer, _ in CALLS}
    if len(request.arguments) != 1 or request.arguments[0] not in types:
        raise UsageError
    check_root(request)
    asked, answer = types[request.arguments[0]]
    try:
        call = msgspec.json.decode(request.ask("", False), type=asked)
    except msgspec.DecodeError as error:  # Its text may quote a password.
        raise refusal("bad-request", "the input is not a valid request") from error
    peers = ports.open_peers()
    ((_, done),) = peers.ask([(peers.local_name(), call)], answer)
    if isinstance(done, PeerProblem):
        result = CallResult(refused=CallRefused(code=done.code, message=done.detail))
    else:
        result = CallResult(answer=msgspec.Raw(msgspec.json.encode(done)))
    return Outcome(text=msgspec.json.encode(result).decode(), is_exact=True)


COMMANDS = (
    Command(
        words="host call",
        handler=answer_call,
        needs=Needs.CLUSTER,
        right=Right.ROOT,
        is_in_place=True,
        is_hidden=True,
        arguments="<call>",
        help="Answer a call between nodes from standard input. 'init' runs this through ssh.",
    ),
)
