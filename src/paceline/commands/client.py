"""`client local-auth`: may this user work with the cluster here?

pcs keeps a token for the user. Here nothing is kept: the kernel tells the node service who asks,
and root and the members of `haclient` may. So the command only checks such a user's name and
password.
"""

from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.numbers import clamped_int
from paceline.ports.node import LoginVerdict

PORT_MAX = 65_535
HERE = "localhost"


def local_auth(request: Request, ports: Ports) -> Outcome:
    """`client local-auth [PORT] [-u USER] [-p PASSWORD]`."""
    if len(request.arguments) > 1:
        raise UsageError
    for port in request.arguments:
        if not (port.isdecimal() and 0 < clamped_int(port) <= PORT_MAX):
            raise refusal("bad-port", f"Invalid port number '{port}', use 1..{PORT_MAX}")
    user = request.value("u") or request.ask("Username: ", False)
    password = request.value("p")
    if password is None:
        password = request.ask("Password: ", True)
    answer = ports.open_node().login.check(user, password, source=HERE)
    if answer.verdict is LoginVerdict.ACCEPTED:
        request.findings.inform(
            "nothing-kept",
            "No token is stored: root and members of the group haclient can manage the cluster "
            "on this host without one.",
        )
        return Outcome(text=f"{HERE}: Authorized")
    words = {
        LoginVerdict.WRONG: "Username and/or password is incorrect",
        LoginVerdict.NOT_A_CLUSTER_USER: f"user '{user}' is not in the group '{answer.detail}'",
        LoginVerdict.ACCOUNT_REFUSED: f"the account is not usable: {answer.detail}",
        LoginVerdict.BUSY: f"logins are blocked for a minute: {answer.detail}",
    }[answer.verdict]
    request.findings.error(
        "not-authorized",
        f"{HERE}: {words}",
        advice=f"  to allow the user to manage the cluster:  usermod -a -G haclient {request.user}",
    )
    return Outcome()


COMMANDS = (
    Command(
        words="client local-auth",
        handler=local_auth,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<port>]",
        options=("u=<user name>", "p=<password>", "request-timeout"),
        help="Check the user name and password of a user who may manage the cluster on this host.",
        details="No token is stored. Local users are identified by their Unix account, and "
        "members of the group haclient have access.",
    ),
)
