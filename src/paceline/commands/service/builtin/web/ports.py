"""Choose the port of a web service among those on which its server listens."""

from collections.abc import Mapping, Sequence

from paceline.commands.request.questions import ask_value, is_in_dialogue
from paceline.commands.service.addresses import is_reached_at
from paceline.commands.service.builtin.web import servers
from paceline.commands.service.builtin.web.servers import HTTP_PORT, HTTPS_PORT, Layout
from paceline.commands.service.builtin.web.sites import read_sites
from paceline.commands.service.recipe import Job, address_of
from paceline.ports.host_calls import HostInspected


def usual_ports(job: Job, layout: Layout, host: HostInspected, text: str) -> set[int]:
    """Return those of 80 and 443 that clients can use. Debian's Apache names 443 without TLS."""
    sockets = [each for each in host.listeners if each.program in layout.processes]
    has_tls = layout.server != "apache" or "sslcertificatefile" in text.lower()
    configured = (each.socket for each in servers.read_listens(layout.server, text))
    sockets += (each for each in configured if has_tls or each.port != HTTPS_PORT)
    reached = {each.port for each in sockets if is_reached_at(each, address_of(job))}
    return reached & {HTTP_PORT, HTTPS_PORT}


def choose_port(
    job: Job,
    layout: Layout,
    hosts: Mapping[str, HostInspected],
    listens: Mapping[str, Sequence[servers.Listen]],
    text: str,
) -> int:
    """Return the port that clients use. The server must listen on it at the virtual IP."""
    ports = {}
    for node, host in hosts.items():
        running = [each for each in host.listeners if each.program in layout.processes]
        configured = [each.socket for each in listens[node]]
        # The text may ask for a port under a condition that does not hold.
        sockets = (
            *running,
            *(x for x in configured if not running or job.is_configured or x.address != "*"),
        )
        ports[node] = [x.port for x in sockets if is_reached_at(x, address_of(job))]
    # The order of the running sockets changes with each boot.
    first, order = ports[job.nodes[0]], (each.socket.port for each in listens[job.nodes[0]])
    ordered = [each for each in (*order, *sorted(first)) if each in first]
    port = int(job.answers["port"] or _choose_among(job, layout, ordered, text))
    for node in (node for node, found in ports.items() if port not in found):
        message = f"{layout.server} on {node} does not listen on {address_of(job)}, port {port}"
        if (
            job.is_configured
            and job.request.value("port") == str(port)
            and not job.request.is_forced
        ):
            advice = f"Add that to {layout.config} first. If it is there, add --force."
            job.error("not-listening", message, advice)
        elif job.answers["port"]:  # The directive may have a form that was not understood.
            job.request.findings.warn("not-listening", f"{message}, as far as can be seen")
        else:
            advice = f"Add that to {layout.config}, or name the port with --port."
            job.error("not-listening", message, advice)
    return port


def _choose_among(job: Job, layout: Layout, found: Sequence[int], text: str) -> int:
    """Ask if there is a doubt. 80 and 443 count as one, because the check tries both.

    Scripts rely on the order of `found` among ports that are equally likely.
    """
    sites = read_sites(layout.server, text)
    likely = {x for site in sites if site.has_backend for x in site.ports}
    unlikely = {x for site in sites if site.is_status_page for x in site.ports}
    unlikely -= {x for site in sites if not site.is_status_page for x in site.ports}
    best, *others = sorted(
        dict.fromkeys(found or (HTTP_PORT,)),
        key=lambda x: (x != HTTP_PORT, x != HTTPS_PORT, x not in likely, x in unlikely),
    )
    if job.is_configured or {HTTP_PORT, HTTPS_PORT}.issuperset(others):
        return best
    if is_in_dialogue(job.request):
        question, choices = "Port that clients use", [*map(str, (best, *others))]
        return int(ask_value(job.request, "port", question, default=str(best), choices=choices))
    job.request.findings.warn(
        "several-ports",
        f"port {best} was chosen for the service and its check, but {layout.server} also listens "
        f"on {', '.join(map(str, others))}.\n  To choose another, give --port to 'service add' "
        "or 'service update'.",
    )
    return best
