"""Pass this node's certificate for the web UI on to other nodes, and say how a node's is."""

from collections.abc import Sequence

from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.contract import Ports, Request
from paceline.display.dates import date_text
from paceline.model.secrecy.web_certificate import WARNING_MS, WebCertificate
from paceline.ports.node_calls import Done, File, FileName, NodeFacts, PutFiles, ReadFacts
from paceline.ports.peers import PeerProblem

INSTALL = "pcs pcsd certkey CERTIFICATE KEY"


def find_trouble(certificate: WebCertificate, now_ms: int) -> str:
    """Return why browsers refuse a certificate, or soon will, as words that follow its name."""
    if certificate.problem:
        return f"cannot be used: {certificate.problem}"
    if certificate.starts_ms > now_ms:
        return f"is not valid before {date_text(certificate.starts_ms)}"
    if certificate.fingerprint and certificate.ends_ms - now_ms < WARNING_MS:
        verb = "expires" if certificate.ends_ms > now_ms else "expired"
        return f"{verb} on {date_text(certificate.ends_ms)}"
    return ""


def share_web_certificate(request: Request, ports: Ports, names: Sequence[str]) -> None:
    """Send this node's certificate, if it has one, to the nodes that it suits.

    A failure is only a warning: the cluster works without the certificate.
    """
    node, peers = ports.open_node(), ports.open_peers()
    stored = node.files.read(FileName.WEB_CERTIFICATE)
    if stored is None:
        return
    try:
        stored, own = node.certificates.bundle_for_web(stored)
    except ValueError as error:
        request.findings.warn("web-certificate", f"the web certificate was not sent: {error}")
        return
    put = PutFiles(files=(File(name=FileName.WEB_CERTIFICATE, content=stored),))
    others = [(name, ReadFacts()) for name in names if not peers.is_local(name)]
    for name, facts in tuple(peers.ask(others, NodeFacts)):
        if isinstance(facts, PeerProblem):
            why = report_problem(name, facts).message
        elif facts.web_certificate.fingerprint == own.fingerprint:
            continue
        elif not (why := _why_unsuited(own, peers.local_name(), name, facts.web_certificate)):
            request.progress(f"Sending the web certificate to '{name}'")
            ((_, done),) = peers.ask([(name, put)], Done)
            why = report_problem(name, done).message if isinstance(done, PeerProblem) else ""
        if why:
            request.findings.warn(
                "web-certificate", f"this node's web certificate was not sent to {name}: {why}"
            )


def _why_unsuited(own: WebCertificate, local: str, name: str, has: WebCertificate) -> str:
    if has.fingerprint and not (set(has.names) <= set(own.names) and has.ends_ms <= own.ends_ms):
        return "it keeps its own, which has other names or expires later"
    # One that names no node is for a virtual address, which can move to any of them.
    if own.find_name_of(local) and not own.find_name_of(name):
        return f"it is not valid for that name; run on {name}:  {INSTALL}"
    return ""
