"""`monitoring allow|deny|token|config`: who may read figures, health and events from elsewhere."""

import re
from collections.abc import Callable
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network, ip_network

from paceline.cib.edit.option_edits import set_own_properties
from paceline.cib.features.monitoring_access import Readers, read_readers, token_digest
from paceline.cib.tree import Element
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right

TOKEN_BYTES = 32
READERS_MAX = 100
"""Of networks, and of tokens: each is looked at for each asker."""
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,63}")


def config(request: Request, ports: Ports) -> Outcome:
    """Show the networks, and the names of tokens."""
    if request.arguments:
        raise UsageError
    readers = read_readers(read_cib(ports))
    networks = [str(each) for each in readers.networks]
    if wants_json(request):
        return as_json({"networks": networks, "tokens": list(readers.tokens)})
    allowed, tokens = " ".join(networks) or "no other host", " ".join(readers.tokens) or "none"
    return Outcome(text=f"Allowed without a token: {allowed}\nTokens: {tokens}")


def allow(request: Request, ports: Ports) -> Outcome:
    """Let addresses or networks read without a token."""
    named = _networks(request)

    def change(old: Readers) -> Readers:
        return replace(old, networks=tuple(dict.fromkeys((*old.networks, *named))))

    return _edit(request, ports, change)


def deny(request: Request, ports: Ports) -> Outcome:
    """Take back what `allow` gave."""
    named = _networks(request)

    def change(old: Readers) -> Readers:
        for each in named:
            if each not in old.networks:
                raise _not_listed(f"'{each}' is not in the list of allowed addresses")
        return replace(old, networks=tuple(each for each in old.networks if each not in named))

    return _edit(request, ports, change)


def create_token(request: Request, ports: Ports) -> Outcome:
    """Make a token that reads on all nodes, and show it this once."""
    if len(request.arguments) != 1:
        raise UsageError
    (name,), is_json = request.arguments, wants_json(request)
    if not _NAME.fullmatch(name):
        raise UsageError(
            f"'{name}' is not a valid token name: use up to 64 letters, digits and _.-"
        )
    token = ports.open_node().random_bytes(TOKEN_BYTES).hex()

    def change(old: Readers) -> Readers:
        if name in old.tokens:
            advice = (
                "  choose another name, or delete the token first:  pcs monitoring token delete "
                f"{name}"
            )
            raise refusal("token-exists", f"token '{name}' already exists", advice=advice)
        return replace(old, tokens={**old.tokens, name: token_digest(token)})

    _edit(request, ports, change)
    return as_json({"name": name, "token": token}) if is_json else Outcome(text=token)


def delete_token(request: Request, ports: Ports) -> Outcome:
    """End a token, also for who follows events with it."""
    if len(request.arguments) != 1:
        raise UsageError
    (name,) = request.arguments

    def change(old: Readers) -> Readers:
        if name not in old.tokens:
            raise _not_listed(f"token '{name}' does not exist")
        return replace(old, tokens={key: one for key, one in old.tokens.items() if key != name})

    return _edit(request, ports, change)


def _networks(request: Request) -> list[IPv4Network | IPv6Network]:
    if not request.arguments:
        raise UsageError
    try:
        return [ip_network(word) for word in request.arguments]
    except ValueError as problem:
        raise UsageError(f"{problem}: write it as 192.0.2.7 or 192.0.2.0/24") from problem


def _not_listed(message: str) -> InvalidRequestError:
    return refusal(
        "not-listed",
        message,
        advice="  to list the allowed addresses and tokens:  pcs monitoring config",
    )


def _edit(request: Request, ports: Ports, change: Callable[[Readers], Readers]) -> Outcome:
    def write(root: Element) -> str:
        readers = change(read_readers(root))
        if max(len(readers.networks), len(readers.tokens)) > READERS_MAX:
            raise refusal(
                "too-many",
                f"at most {READERS_MAX} networks and {READERS_MAX} tokens can be configured",
            )
        set_own_properties(root, readers.as_properties())
        return ""

    edit_cib(request, ports, write)
    return Outcome()


COMMANDS = (
    Command(
        words="monitoring config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        options=(JSON,),
        help="Show who may read /metrics, /health, /resource, /promoted and /events on port 2224.",
        aliases=(Alias(words="monitoring", takes_arguments=False),),
    ),
    Command(
        words="monitoring allow",
        handler=allow,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<address | network>...",
        help="Allow hosts to read the metrics, health and events of all nodes without a token.",
    ),
    Command(
        words="monitoring deny",
        handler=deny,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<address | network>...",
        help="Remove hosts that were added with 'monitoring allow'.",
    ),
    Command(
        words="monitoring token create",
        handler=create_token,
        needs=Needs.CIB_LIVE,
        right=Right.WRITE,
        arguments="<name>",
        options=(JSON, "force"),
        help="Create a token that can only read the metrics, health and events of all nodes.",
        details="The token is shown only once. Send it as 'Authorization: Bearer TOKEN'.",
    ),
    Command(
        words="monitoring token delete",
        handler=delete_token,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<name>",
        help="Revoke a monitoring token.",
        aliases=(Alias(words="monitoring token remove"),),
    ),
)
