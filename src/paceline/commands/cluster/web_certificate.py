"""`pcs pcsd certkey`: install, show and remove the user's own certificate for the web UI."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import PurePosixPath

from msgspec import to_builtins

from paceline.commands.peers.asking import START_THEM, ask_all, check_all_present
from paceline.commands.peers.members import cluster_names
from paceline.commands.peers.trouble import report_problem
from paceline.commands.peers.web_certificate import find_trouble
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.display.dates import date_text
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.rights import Right
from paceline.model.secrecy.web_certificate import WEB_PORT, WebCertificate
from paceline.model.values.json import JsonRecord
from paceline.model.values.node_name import is_address, is_same_name
from paceline.ports.node_calls import File, FileName, NodeFacts, PutFiles, ReadFacts, RemoveFiles
from paceline.ports.peers import PORT, PeerProblem

PEM_BYTES_MAX = 64 * 1024
"""A long chain has about 10 kB."""


def install(request: Request, ports: Ports) -> Outcome:
    """`pcsd certkey CERTIFICATE KEY`."""
    if len(request.arguments) != 2:
        raise UsageError()
    files = [_read(request, ports, name) for name in request.arguments]
    return _install(request, ports, b"\n".join(files))


def install_from_input(request: Request, ports: Ports) -> Outcome:
    """`pcsd certkey import`: the same from standard input, or from the web UI."""
    if request.arguments:
        raise UsageError()
    if request.is_terminal:
        request.progress("Paste the certificate, its chain and the key, then press Ctrl-D.")
    text = ""
    with suppress(UsageError):  # The input has ended.
        while len(text) <= PEM_BYTES_MAX:
            text += request.ask("", False) + "\n"
    if len(text) > PEM_BYTES_MAX:
        raise refusal("bad-certificate", f"the input is larger than {PEM_BYTES_MAX} bytes")
    return _install(request, ports, text.encode(errors="replace"))


def _read(request: Request, ports: Ports, name: str) -> bytes:
    try:
        path = str(PurePosixPath(request.cwd, name))
        return ports.open_report_files().read(path, bytes_max=PEM_BYTES_MAX)
    except (OSError, ValueError) as problem:
        reason = problem.strerror if isinstance(problem, OSError) else problem
        raise refusal("file-unreadable", f"Unable to read '{name}': {reason}") from problem


def _install(request: Request, ports: Ports, pem: bytes) -> Outcome:
    try:
        stored, certificate = ports.open_node().certificates.bundle_for_web(pem)
    except ValueError as problem:
        raise refusal("bad-certificate", f"nothing was installed: {problem}") from problem
    findings, now_ms = request.findings, ports.now_ms()
    trouble = find_trouble(certificate, now_ms)
    if not certificate.starts_ms <= now_ms < certificate.ends_ms:
        findings.error("certificate-dates", f"the certificate {trouble}", is_forceable=True)
    elif trouble:
        findings.warn("certificate-dates", f"the certificate {trouble}")
    findings.stop_if_errors()
    nodes = _chosen_nodes(request, ports)
    for name, facts in nodes.items():
        if not _hosts(certificate, name, facts):
            findings.warn(
                "certificate-names",
                f"the certificate is not valid for {name}: browsers accept it only at "
                f"{', '.join(certificate.names)}",
            )
    if certificate.is_self_signed:
        findings.warn("self-signed", "the certificate is self-signed: browsers must import it")
    findings.stop_if_errors()
    put = PutFiles(files=(File(name=FileName.WEB_CERTIFICATE, content=stored),))
    ask_all(request, ports.open_peers(), [(name, put) for name in nodes])
    lines = [
        f"{name}: installed. Open {' or '.join(_urls(certificate, name, facts))}"
        for name, facts in nodes.items()
    ]
    ending = f"Port {WEB_PORT}/tcp presents it for any name or address; open it in the firewall."
    return Outcome(text="\n".join((*lines, ending)))


def _chosen_nodes(request: Request, ports: Ports) -> Mapping[str, NodeFacts]:
    """Return this node or, with --all, every node. Raises InvalidRequestError if one is down."""
    peers = ports.open_peers()
    names = cluster_names(ports) if request.has("all") else _members(ports)
    chosen = [name for name in names if request.has("all") or peers.is_local(name)]
    return check_all_present(request, peers, chosen or [peers.local_name()], advice=START_THEM)


def _members(ports: Ports) -> tuple[str, ...]:
    try:
        return cluster_names(ports)
    except InvalidRequestError:
        return ()


def _hosts(certificate: WebCertificate, name: str, facts: NodeFacts) -> list[str]:
    """Return the certificate's names and addresses that belong to a node."""
    addresses = (one.partition("/")[0] for each in facts.interfaces for one in each.addresses)
    found = map(certificate.find_name_of, (name, facts.name, *addresses))
    return list(dict.fromkeys(filter(None, found)))


def _urls(certificate: WebCertificate, name: str, facts: NodeFacts) -> Iterator[str]:
    """Yield where browsers get it: on the usual port, if `api.tls` presents it there."""
    for host in _hosts(certificate, name, facts) or certificate.names[:1]:
        is_usual = not (is_address(host) or is_same_name(host, name))
        yield f"https://{f'[{host}]' if ':' in host else host}:{PORT if is_usual else WEB_PORT}/"


def remove(request: Request, ports: Ports) -> Outcome:
    """`pcsd certkey remove`."""
    if request.arguments:
        raise UsageError()
    nodes = _chosen_nodes(request, ports)
    having = [name for name, facts in nodes.items() if facts.web_certificate != WebCertificate()]
    removal = RemoveFiles(names=(FileName.WEB_CERTIFICATE,))
    ask_all(request, ports.open_peers(), [(name, removal) for name in having])
    lines = (f"{name}: {'removed' if name in having else 'none is installed'}" for name in nodes)
    return Outcome(text="\n".join(lines))


def show(request: Request, ports: Ports) -> Outcome:
    """`pcsd certkey show`: the certificate of each node."""
    if request.arguments:
        raise UsageError()
    is_json, peers = wants_json(request), ports.open_peers()
    names = _members(ports) or (peers.local_name(),)
    answers = dict(peers.ask([(name, ReadFacts()) for name in names], NodeFacts))
    records: list[JsonRecord] = []
    lines: list[str] = []
    for name in names:
        facts = answers[name]
        found = None if isinstance(facts, PeerProblem) else facts.web_certificate
        if isinstance(facts, PeerProblem):
            warning = report_problem(name, facts).message
        else:
            trouble = found and find_trouble(found, ports.now_ms())
            warning = f"The certificate {trouble}." if trouble else ""
        if isinstance(facts, NodeFacts) and found and found.fingerprint:
            urls = list(_urls(found, name, facts))
            lines += (f"{name}:", *_details(found, urls), *[f"  {warning}"] * bool(warning))
        else:
            found, urls = None, []
            lines.append(f"{name}: {warning or 'none is installed'}")
        record = {"certificate": to_builtins(found), "urls": urls, "warning": warning}
        records.append({"node": name, **record})
    return as_json({"nodes": records}) if is_json else Outcome(text="\n".join(lines))


def _details(certificate: WebCertificate, urls: list[str]) -> Iterator[str]:
    yield f"  Names: {', '.join(certificate.names)}"
    yield f"  Issuer: {certificate.issuer}"
    yield f"  Valid until: {date_text(certificate.ends_ms)}"
    yield f"  SHA-256: {certificate.fingerprint}"
    yield f"  Web UI: {' '.join(urls)}"


COMMANDS = (
    Command(
        words="pcsd certkey",
        handler=install,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        arguments="<certificate file> <key file>",
        options=("all", "force", "request-timeout"),
        help="Install your own certificate for the web UI on this node or, with --all, on all.",
        details="Both files are in PEM format, and the first has the certificate followed by its "
        f"chain. No restart is needed. Port {WEB_PORT} presents it to every client, and port "
        f"{PORT} to those that ask for one of its names other than the node's name. Nodes keep "
        "using the cluster's certificates. --force accepts one that is expired or not yet valid.",
    ),
    Command(
        words="pcsd certkey import",
        handler=install_from_input,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=("all", "force", "request-timeout"),
        help="Install a certificate for the web UI, with its chain and key, from standard input.",
    ),
    Command(
        words="pcsd certkey show",
        handler=show,
        needs=Needs.CLUSTER,
        right=Right.READ,
        options=(JSON,),
        help="Show each node's certificate for the web UI, and where browsers get it.",
    ),
    Command(
        words="pcsd certkey remove",
        handler=remove,
        needs=Needs.CLUSTER,
        right=Right.EVERYTHING,
        options=("all", "request-timeout"),
        help="Remove your certificate for the web UI from this node or, with --all, from all.",
    ),
)
