"""`pcs cluster auth`, `pcs host auth`, `host deauth`: nodes get to know each other.

The password goes to each node once, over TLS, to the key that answered. What it buys is a token
for every named node against every other, so that afterwards any of them can drive the others; the
keys are pinned. A remote node or a witness gets no token.
"""

import base64
import posixpath
from collections.abc import Sequence

from paceline.cib.edit.option_messages import quoted
from paceline.commands.peers.checks import check_node_names, leads_away
from paceline.commands.peers.introducing import introduce, remember_here
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import clock_apart, is_clock_apart, report_problem, wrong_node
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.reports import Report
from paceline.model.rights import Right
from paceline.model.values.node_name import find_name, is_host_name_of
from paceline.model.values.numbers import clamped_int
from paceline.ports.node_calls import (
    NAMES_MAX,
    Done,
    FilesRead,
    GetFiles,
    KnownHost,
    NodeFacts,
    NodeRequest,
    ReadFacts,
    RevokeTokens,
)
from paceline.ports.peers import PORT, Greeting, PeerProblem, Peers, Place

PORT_MAX = 65_535
MEMBER_MS_MAX = 10_000
TOKEN_BYTES_MAX = 256
"""The limit of pcs."""
TOKEN_BYTES_ADVISED = 16
SHARED_HOLDER = "accepted-token"
"""The name by which `pcsd deauth` voids the tokens of `pcsd accept_token`."""


def auth_hosts(request: Request, ports: Ports) -> Outcome:
    """`host auth (NAME [addr=A[:PORT]])...`."""
    places = parse_places(request.arguments)
    if not places:
        raise UsageError("No host specified")
    if (token_file := request.value("token")) is not None:
        return _remember_token(request, ports, places, token_file)
    return _authenticate(request, ports, places)


def auth_cluster(request: Request, ports: Ports) -> Outcome:
    """`cluster auth [NODE...]`: the nodes named, or all of the local cluster."""
    if request.arguments:
        places = tuple(_parse_old_place(word) for word in request.arguments)
    else:
        places = _cluster_places(ports)
    return _authenticate(request, ports, places)


def deauth_hosts(request: Request, ports: Ports) -> Outcome:
    """`host deauth [NAME...]`: forget hosts, and tell them to forget our tokens."""
    peers = ports.open_peers()
    known = {host.name for host in peers.known_hosts()}
    names = tuple(find_name(name, known) or name for name in request.arguments) or tuple(
        sorted(known)
    )
    unknown = [name for name in names if name not in known]
    if unknown:
        noun, verb = ("host", "is") if len(unknown) == 1 else ("hosts", "are")
        request.findings.error(
            "unknown-host",
            f"{noun.capitalize()} {quoted(unknown)} {verb} not known to pcs, try to authenticate "
            f"the {noun} using '{request.program} host auth {' '.join(unknown)}' command",
        )
    request.findings.stop_if_errors()
    called = [host.name for host in peers.known_hosts() if peers.is_local(host.name)]
    revoke = RevokeTokens(holders=tuple(dict.fromkeys((peers.local_name(), *called))))
    others = [name for name in names if not peers.is_local(name)]
    for name, answer in peers.ask([(name, revoke) for name in others], Done):
        if isinstance(answer, PeerProblem):
            request.findings.warn(
                "token-not-revoked",
                f"Unable to revoke this node's token on {name} ({answer.trouble.value}); revoke "
                f"it there: pcs pcsd deauth {peers.local_name()}",
            )
    peers.forget_hosts(names)
    return Outcome()


def deauth_holders(request: Request, ports: Ports) -> Outcome:
    """`pcsd deauth HOST...`: void the tokens that this node gave to hosts."""
    if not request.arguments:
        raise UsageError
    ports.open_node().tokens.revoke(request.arguments)
    return Outcome()


def accept_token(request: Request, ports: Ports) -> Outcome:
    """`pcsd accept_token FILE`: let every host that has this token drive this node."""
    if len(request.arguments) != 1:
        raise UsageError
    ports.open_node().tokens.accept(
        _read_token(request, ports, request.arguments[0]), SHARED_HOLDER
    )
    return Outcome()


def _read_token(request: Request, ports: Ports, name: str) -> str:
    """Return the token that a file stands for; pcs sends its bytes in Base64."""
    try:
        path = posixpath.join(request.cwd, name)
        content = ports.open_report_files().read(path, bytes_max=TOKEN_BYTES_MAX)
    except OSError as problem:
        message = f"Unable to read file '{name}': {problem.strerror}"
        raise refusal("token-unreadable", message) from problem
    except ValueError as problem:
        message = f"Maximal token size of {TOKEN_BYTES_MAX} bytes exceeded"
        raise refusal("token-too-long", message) from problem
    if not content:
        raise refusal("token-empty", f"File '{name}' is empty")
    if len(content) < TOKEN_BYTES_ADVISED:
        request.findings.warn(
            "token-short",
            f"The token has only {len(content)} bytes, and anyone who guesses it can control the "
            "cluster. To create a stronger one:  head -c 32 /dev/urandom > FILE",
        )
    return base64.b64encode(content).decode()


def _remember_token(request: Request, ports: Ports, places: Sequence[Place], name: str) -> Outcome:
    """Pin the hosts' keys and keep a given token for them. They may accept it only later."""
    if request.has("u") or request.has("p"):
        raise UsageError("Only one of '--token' and '-u', '-p' can be used")
    token, peers = _read_token(request, ports, name), ports.open_peers()
    _check_places(request, places)
    hosts = tuple(
        KnownHost(
            name=place.name,
            address=place.address or place.name,
            port=place.port,
            token=token,
            fingerprint=greeting.fingerprint,
        )
        for place, greeting in _look(request, peers, places)
    )
    ports.open_node().tokens.remember(hosts)
    return Outcome()


def _check_places(request: Request, places: Sequence[Place]) -> None:
    given = [one for place in places for one in (place.name, place.address) if one]
    check_node_names(request.findings, dict.fromkeys(given))
    request.findings.stop_if_errors()


def parse_places(words: Sequence[str]) -> tuple[Place, ...]:
    """Return hosts from `NAME [addr=A[:PORT]]...`. Raises UsageError, InvalidRequestError."""
    places: list[Place] = []
    unknown: dict[str, list[str]] = {}
    for word in words:
        key, equals, value = word.partition("=")
        if not equals:
            places.append(Place(name=word))
        elif not places:
            raise UsageError
        elif key != "addr":
            unknown.setdefault(places[-1].name, []).append(key)
        else:
            address, port = parse_address(value)
            places[-1] = Place(name=places[-1].name, address=address, port=port)
    if unknown:
        raise InvalidRequestError(
            *(
                Report(
                    code="unknown-option",
                    message=f"Unknown options {', '.join(keys)} for host '{name}'",
                )
                for name, keys in unknown.items()
            )
        )
    return _check_names(tuple(places))


def _parse_old_place(word: str) -> Place:
    """Return a host from pcs 0.9's `NAME[:PORT]`."""
    name, port = parse_address(word)
    return Place(name=name, port=port)


def parse_address(word: str, usual_port: int = PORT) -> tuple[str, int]:
    """Return address and port of `A`, `A:PORT`, `[V6]:PORT`."""
    if word.startswith("[") and "]" in word:
        address, _, rest = word[1:].partition("]")
        port = rest.removeprefix(":")
    elif word.count(":") == 1:
        address, _, port = word.partition(":")
    else:
        address, port = word, ""
    if not port:
        return address, usual_port
    if not port.isdecimal() or not 0 < clamped_int(port) <= PORT_MAX:
        raise refusal("bad-port", f"Invalid port number '{port}', use 1..{PORT_MAX}")
    return address, int(port)


def _check_names(places: tuple[Place, ...]) -> tuple[Place, ...]:
    names = [place.name for place in places]
    twice = sorted({name for name in names if names.count(name) > 1})
    if twice:
        shown = ", ".join(f"'{name}'" for name in twice)
        raise refusal("duplicate-name", f"Names must be unique; used more than once: {shown}")
    if len(places) > NAMES_MAX:
        raise refusal("too-many", f"more than {NAMES_MAX} hosts at once")
    return places


def _cluster_places(ports: Ports) -> tuple[Place, ...]:
    return tuple(Place(name=name) for name in cluster_names(ports))


def _authenticate(request: Request, ports: Ports, places: tuple[Place, ...]) -> Outcome:
    peers = ports.open_peers()
    _check_places(request, places)
    user = request.value("u") or request.ask("Username: ", False)
    password = request.value("p")
    if password is None:
        password = request.ask("Password: ", True)
    accepted = _look(request, peers, places)
    hosts: list[KnownHost] = []
    answers = peers.authenticate(
        [greeting for _, greeting in accepted],
        user=user,
        password=password,
        holder=peers.local_name(),
    )
    for (place, greeting), (_, answer) in zip(accepted, answers, strict=True):
        if isinstance(answer, PeerProblem):
            request.findings.add(report_problem(place.name, answer))
            continue
        # The name is kept, not the address it led to today: /etc/hosts may change.
        host = KnownHost(
            name=place.name,
            address=place.address or place.name,
            port=place.port,
            token=answer.token,
            fingerprint=answer.fingerprint,
        )
        if _is_other_machine(request, peers, place, greeting, host):
            continue
        hosts.append(host)
        request.progress(f"{place.name}: Authorized")
    if hosts and request.has("local"):
        remember_here(request, peers, hosts)
    elif hosts:
        remote = ports.open_node().rights.remote_hosts([host.name for host in hosts])
        introduce(request, peers, [*hosts, *_members_to_tell(request, ports, hosts)], remote)
    return Outcome()


def _members_to_tell(request: Request, ports: Ports, hosts: Sequence[KnownHost]) -> list[KnownHost]:
    """Return the other members if one of `hosts` is a member with a key that is new here.

    It was reinstalled, so their tokens for it are void and the key that they pinned is gone.
    """
    try:
        members = cluster_names(ports)
    except InvalidRequestError:
        return []
    peers = ports.open_peers()
    known = {host.name: host for host in peers.known_hosts()}
    pinned = {host.fingerprint for host in known.values()}
    new = [h.name for h in hosts if h.fingerprint not in pinned and find_name(h.name, members)]
    named = [host.name for host in hosts]
    others = [name for name in known if find_name(name, members) and not find_name(name, named)]
    asked: list[tuple[str, NodeRequest]] = [(name, GetFiles(names=())) for name in others if new]
    reached = []
    for name, answer in peers.ask(asked, FilesRead, wait_ms_max=MEMBER_MS_MAX):
        if isinstance(answer, PeerProblem):
            request.findings.warn(
                "member-not-told",
                f"Unable to authenticate {name} to {', '.join(new)}; when it is reachable, run: "
                f"pcs host auth {' '.join(members)}",
            )
        else:
            reached.append(known[name])
    return reached


def _look(
    request: Request, peers: Peers, places: Sequence[Place]
) -> tuple[tuple[Place, Greeting], ...]:
    """Greet every host; return those that are who they should be. The rest become findings."""
    pinned = {host.name: host.fingerprint for host in peers.known_hosts()}
    accepted = []
    for place, greeting in peers.greet(places):
        if isinstance(greeting, PeerProblem):
            request.findings.add(report_problem(place.name, greeting, suspects_firewall=True))
            continue
        if is_clock_apart(greeting.clock_ms, greeting.clock_error_ms):
            request.findings.warn("clock-apart", clock_apart(place.name, greeting.clock_ms))
        if pinned.get(place.name, greeting.fingerprint) != greeting.fingerprint:
            request.findings.add(_other_key(place.name, greeting))
            if not request.is_forced:
                continue
        accepted.append((place, greeting))
    return tuple(accepted)


def _other_key(name: str, greeting: Greeting) -> Report:
    return Report(
        code="other-key",
        message=f"{name}: the key of the host at {greeting.address}:{greeting.port} has changed "
        "since it was last authenticated",
        is_forceable=True,
        advice="  Either it was reinstalled, or this is a man-in-the-middle attack. Its new key "
        f"is sha256:{greeting.fingerprint}",
    )


def _is_other_machine(
    request: Request, peers: Peers, place: Place, greeting: Greeting, host: KnownHost
) -> bool:
    """Say whether a name that is not the host's own leads to the wrong one, and report it.

    People call a host by its name, with or without its domain, by an alias, or by its name in
    another network. The host itself knows whether the name is another's. With an address given the
    name is the user's choice.
    """
    if place.address or is_host_name_of(place.name, greeting.name):
        return False
    asked: list[tuple[str, NodeRequest]] = [(host.name, ReadFacts(names=(place.name,)))]
    for _, facts in peers.ask(asked, NodeFacts, hosts=(host,)):
        if not isinstance(facts, PeerProblem) and leads_away(place.name, facts):
            found = wrong_node(place.name, greeting.name, greeting.address, greeting.port)
            request.findings.add(found)
            return not request.is_forced
    return False


_OPTIONS = ("u=<user name>", "p=<password>", "force", "local", "request-timeout")

COMMANDS = (
    Command(
        words="host auth",
        handler=auth_hosts,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="(<host name> [addr=<address>[:<port>]])... [-u <username>] [-p <password>]",
        options=(*_OPTIONS, "token=<file>"),
        help="Authenticate this node to hosts, and the hosts to each other.",
        details="Prompts for the user name and password of a member of the group haclient, "
        "unless you specify them. With --token, this node uses the token in the file instead, "
        "which each host must accept ('pcsd accept_token'). The hosts must be reachable, so that "
        "their keys can be pinned.",
    ),
    Command(
        words="host deauth",
        handler=deauth_hosts,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<host name>]...",
        options=("request-timeout",),
        help="Forget hosts (all of them, if you name none), and revoke this node's tokens on them.",
    ),
    Command(
        words="cluster auth",
        handler=auth_cluster,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="[<node>[:<port>]]... [-u <username>] [-p <password>]",
        options=_OPTIONS,
        help="Authenticate nodes to each other (those of the local cluster, if you name none).",
    ),
    Command(
        words="pcsd accept_token",
        handler=accept_token,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<file>",
        help="Allow every host that has the token in this file to manage this node.",
        details=f"The other hosts use it with 'host auth --token'. 'pcsd deauth {SHARED_HOLDER}' "
        "revokes it.",
    ),
    Command(
        words="pcsd deauth",
        handler=deauth_holders,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<host name>...",
        options=("force",),
        help="Revoke the tokens that this node issued to hosts.",
        aliases=(Alias(words="pcsd clear-auth"),),
    ),
)
