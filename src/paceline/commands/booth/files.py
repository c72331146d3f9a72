"""`pcs booth`: the files of the ticket manager between clusters, here and on other nodes.

booth is another program. With `--booth-conf` and `--booth-key` the files are those that are named.
"""

from pathlib import PurePosixPath

from paceline.commands.booth.config_file import (
    ARBITRATOR,
    AUTHFILE,
    SITE,
    USE_AUTHFILE,
    BoothConfig,
    Ticket,
    check_peers,
    check_ticket,
    new_config,
    parse_booth,
    render_booth,
)
from paceline.commands.booth.place import (
    Place,
    find_service,
    folder_of,
    name_of,
    place_of,
)
from paceline.commands.peers.asking import ask_all, check_all_present
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import answer_limit_ms, report_problem
from paceline.commands.request.arguments import parse_pairs, split_sections
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import read_cib
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord
from paceline.ports.node_calls import (
    File,
    FileName,
    FilesRead,
    GetFiles,
    NodeRequest,
    PutFiles,
)
from paceline.ports.peers import PeerProblem

KEY_BYTES = 32
"""booth takes up to 64 characters as a key: these as hexadecimal digits."""
STATE_MS_MAX = 40_000
MODES = ("automatic", "manual")


def set_up(request: Request, ports: Ports) -> Outcome:
    """`booth setup sites ADDRESS ADDRESS... [arbitrators ADDRESS...]`."""
    first, sections = split_sections(request.arguments, ("sites", "arbitrators"))
    if first or "sites" not in sections:
        raise UsageError
    sites, arbitrators = sections["sites"], sections.get("arbitrators", [])
    place, findings = place_of(request, ports), request.findings
    check_peers(findings, sites, arbitrators)
    findings.stop_if_errors()
    if not place.is_named:
        for what, path, is_there in (
            ("key file", place.key, place.has_key()),
            ("configuration", place.conf, place.read() is not None),
        ):
            if is_there:
                message = f"Booth {what} '{path}' already exists"
                findings.error("booth-exists", message, is_forceable=True)
    findings.stop_if_errors()
    place.write_key(ports.open_node().random_bytes(KEY_BYTES).hex().encode())
    config = new_config(sites, arbitrators, authfile=place.key)
    if ports.open_node().booth.knows(USE_AUTHFILE):
        config = config.with_option(USE_AUTHFILE, "yes")
    place.write(config)
    return Outcome()


def destroy(request: Request, ports: Ports) -> Outcome:
    """`booth destroy`: remove the files, unless something uses them."""
    if request.arguments:
        raise UsageError
    place, node = place_of(request, ports), ports.open_node()
    _check_unused(request, ports, place)
    text = place.read()
    if text is None:
        message = f"Unable to read Booth configuration '{place.conf}': No such file or directory"
        request.findings.error("booth-unreadable", message)
    request.findings.stop_if_errors()
    for key in _keys_of(text or "", place.name):
        node.files.remove(FileName.BOOTH_KEY, key)
    node.files.remove(FileName.BOOTH_CONFIG, place.name)
    return Outcome()


def _check_unused(request: Request, ports: Ports, place: Place) -> None:
    findings = request.findings
    try:
        if find_service(read_cib(ports), place.conf) is not None:
            message = f"booth instance '{place.name}' is used in a cluster resource"
            findings.error("booth-used", message)
    except UnreachableError:
        findings.warn(
            "cib-unread",
            "The cluster is not running on this node, so it is unknown whether a resource uses "
            "these files",
        )


def _keys_of(text: str, name: str) -> tuple[str, ...]:
    """Return the names of the key files that a configuration has in booth's folder."""
    try:
        paths = parse_booth(text).values(AUTHFILE)
    except ValueError:
        paths = ()
    return tuple(PurePosixPath(path).name for path in paths[:1]) or (f"{name}.key",)


def show(request: Request, ports: Ports) -> Outcome:
    """`booth config [NODE]`."""
    if len(request.arguments) > 1:
        raise UsageError
    if request.arguments:
        text = _fetch(request, ports, request.arguments[0])[0].content.decode(errors="replace")
    else:
        text = render_booth(place_of(request, ports).get())
    if not wants_json(request):
        return Outcome(text=text.rstrip("\n"), is_exact=True)
    try:
        return as_json(_record(parse_booth(text)))
    except ValueError as problem:
        raise refusal("booth-broken", f"Unable to parse booth config: {problem}") from problem


def _record(config: BoothConfig) -> JsonRecord:
    return {
        "sites": config.values(SITE),
        "arbitrators": config.values(ARBITRATOR),
        "options": {key: value for key, value in config.options if key not in (SITE, ARBITRATOR)},
        "tickets": [{"name": one.name, "options": dict(one.options)} for one in config.tickets],
    }


def pull(request: Request, ports: Ports) -> Outcome:
    """`booth pull NODE`: take another node's configuration and key."""
    if len(request.arguments) != 1:
        raise UsageError
    (node,) = request.arguments
    request.progress(f"Fetching booth config from node '{node}'...")
    files = ports.open_node().files
    for file in reversed(_fetch(request, ports, node)):
        files.write(file.name, file.content, file.instance)
    request.progress("Booth config saved")
    return Outcome()


def _fetch(request: Request, ports: Ports, node: str) -> list[File]:
    """Return a node's configuration, then its key. Raises InvalidRequestError."""
    name = name_of(request)

    def get(kind: FileName, instance: str) -> list[File]:
        wanted = GetFiles(names=(kind,), instance=instance)
        asked: list[tuple[str, NodeRequest]] = [(node, wanted)]
        limit_ms = answer_limit_ms(request, STATE_MS_MAX)
        for name, answer in ports.open_peers().ask(asked, FilesRead, wait_ms_max=limit_ms):
            if isinstance(answer, PeerProblem):
                raise InvalidRequestError(report_problem(name, answer))
            return list(answer.files)
        return []

    found = get(FileName.BOOTH_CONFIG, name)
    if not found:
        raise refusal("booth-unreadable", f"{node}: booth configuration '{name}' does not exist")
    text = found[0].content.decode(errors="replace")
    return found + [file for key in _keys_of(text, name) for file in get(FileName.BOOTH_KEY, key)]


def sync(request: Request, ports: Ports) -> Outcome:
    """`booth sync`: send configuration and key to all nodes of the cluster."""
    if request.arguments:
        raise UsageError
    place, node = place_of(request, ports), ports.open_node()
    config = place.get()
    files = []
    for key in _keys_of(render_booth(config), place.name):
        content = node.files.read(FileName.BOOTH_KEY, key)
        if content is None:
            raise refusal("key-missing", f"Booth key file '{folder_of(request)}/{key}' is missing")
        files.append(File(name=FileName.BOOTH_KEY, content=content, instance=key))
    text = render_booth(config).encode()
    files.append(File(name=FileName.BOOTH_CONFIG, content=text, instance=place.name))
    peers = ports.open_peers()
    names = tuple(check_all_present(request, peers, cluster_names(ports)))
    request.progress("Sending booth configuration to cluster nodes...")
    for name in ask_all(request, peers, [(n, PutFiles(files=tuple(files))) for n in names]):
        request.progress(f"{name}: Booth config saved")
    return Outcome()


def add_ticket(request: Request, ports: Ports) -> Outcome:
    """`booth ticket add TICKET [NAME=VALUE]...`."""
    if not request.arguments:
        raise UsageError
    name, options = request.arguments[0], parse_pairs(request.arguments[1:])
    place = place_of(request, ports)
    config = place.get()
    check_ticket(request.findings, config, name, options)
    request.findings.stop_if_errors()
    place.write(config.with_ticket(Ticket(name=name, options=tuple(sorted(options.items())))))
    return Outcome()


def remove_ticket(request: Request, ports: Ports) -> Outcome:
    """`booth ticket delete TICKET`."""
    if len(request.arguments) != 1:
        raise UsageError
    (name,) = request.arguments
    place = place_of(request, ports)
    place.write(_with_known_ticket(request, place, name).without_ticket(name))
    return Outcome()


def set_ticket_mode(request: Request, ports: Ports) -> Outcome:
    """`booth ticket mode TICKET automatic|manual`."""
    if len(request.arguments) != len(("TICKET", "MODE")) or request.arguments[1] not in MODES:
        raise UsageError
    name, mode = request.arguments
    place = place_of(request, ports)
    config = _with_known_ticket(request, place, name)
    place.write(config.with_ticket_option(name, "mode", mode))
    return Outcome()


def _with_known_ticket(request: Request, place: Place, name: str) -> BoothConfig:
    """Return the configuration. Raises ErrorsHaveOccurredError where it has no such ticket."""
    config = place.get()
    if not config.has_ticket(name):
        request.findings.error("ticket-unknown", f"booth ticket name '{name}' does not exist")
    request.findings.stop_if_errors()
    return config


def enable_authfile(request: Request, ports: Ports) -> Outcome:
    """`booth enable-authfile`."""
    if request.arguments:
        raise UsageError
    place = place_of(request, ports)
    place.write(place.get().with_option(USE_AUTHFILE, "true"))
    return Outcome()


def clean_enable_authfile(request: Request, ports: Ports) -> Outcome:
    """`booth clean-enable-authfile`."""
    if request.arguments:
        raise UsageError
    place = place_of(request, ports)
    place.write(place.get().without_option(USE_AUTHFILE))
    return Outcome()


_NAMED = ("name",)
_FILES = ("booth-conf=<path>", "booth-key=<path>")

COMMANDS = (
    Command(
        words="booth setup",
        handler=set_up,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments="sites <address> <address> [<address>...] [arbitrators <address>...]",
        options=(*_NAMED, *_FILES, "force"),
        help="Create a booth configuration and key. The number of peers must be odd.",
    ),
    Command(
        words="booth destroy",
        handler=destroy,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        options=(*_NAMED, "force"),
        help="Remove the booth configuration and key from this host.",
    ),
    Command(
        words="booth enable-authfile",
        handler=enable_authfile,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        options=(*_NAMED, *_FILES),
        help="Enable authentication in booth releases that require enable-authfile for it.",
        details="Adds enable-authfile to the booth configuration. Afterwards run 'booth sync', and "
        "'booth pull' on the other sites.",
    ),
    Command(
        words="booth clean-enable-authfile",
        handler=clean_enable_authfile,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        options=(*_NAMED, *_FILES),
        help="Remove enable-authfile from the booth configuration, for releases that reject it.",
    ),
    Command(
        words="booth ticket add",
        handler=add_ticket,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments="<ticket> [<name>=<value>]...",
        options=(*_NAMED, *_FILES, "force"),
        help="Add a ticket to the booth configuration.",
        details="See boothd(8) for the options. Afterwards run 'booth sync', and 'booth pull' on "
        "the other sites.",
    ),
    Command(
        words="booth ticket delete",
        handler=remove_ticket,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments="<ticket>",
        options=(*_NAMED, *_FILES),
        help="Remove a ticket from the booth configuration.",
        aliases=(Alias(words="booth ticket remove"),),
    ),
    Command(
        words="booth ticket mode",
        handler=set_ticket_mode,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments="<ticket> automatic|manual",
        options=(*_NAMED, *_FILES),
        help="Set whether a ticket fails over automatically or must be granted manually.",
        details="Revoke the ticket first. Afterwards run 'booth sync', run 'booth pull' on the "
        "other sites and the arbitrators, and restart booth on all of them.",
    ),
    Command(
        words="booth config",
        handler=show,
        needs=Needs.NOTHING,
        right=Right.READ,
        arguments="[<node>]",
        options=(*_NAMED, "request-timeout", JSON),
        help="Show the booth configuration of this host or of another host.",
    ),
    Command(
        words="booth pull",
        handler=pull,
        needs=Needs.NOTHING,
        right=Right.EVERYTHING,
        arguments="<node>",
        options=(*_NAMED, "request-timeout"),
        help="Copy the booth configuration and key from another node.",
    ),
    Command(
        words="booth sync",
        handler=sync,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=(*_NAMED, "skip-offline", "request-timeout"),
        help="Send the booth configuration and key to all nodes of the cluster.",
    ),
)
