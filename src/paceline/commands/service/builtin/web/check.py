"""Choose the end-to-end check of a web service: the port and name that reach its application.

The configuration says what is worth asking, and the running server's answers decide.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from functools import partial
from ipaddress import ip_interface

from paceline.commands.service.addresses import is_reached_at
from paceline.commands.service.builtin.web import servers
from paceline.commands.service.builtin.web.servers import HTTP_PORT, HTTPS_PORT, Layout
from paceline.commands.service.builtin.web.sites import Site, read_sites
from paceline.commands.service.recipe import Check, Job, address_of, endpoint
from paceline.model.service.check_settings import HTTP_STATUS, parse_target
from paceline.model.service.observation import Answer, Outcome
from paceline.ports.host_calls import HostInspected, InspectHost

CANDIDATES_MAX = 6
"""With its redirects, each costs a few requests, and a server may limit their rate."""
NAMES_MAX = 2
"""Of one site. The others are mostly aliases."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Candidate:
    port: int
    is_tls: bool
    name: str = ""
    has_backend: bool = False

    @property
    def is_site(self) -> bool:
        """Whether it is more than a distribution's start page, as far as the text shows."""
        return bool(self.name) or self.has_backend

    @property
    def scheme(self) -> str:
        return "https" if self.is_tls else "http"


_Ask = Callable[[_Candidate], Answer]


class _Proof(IntEnum):
    """How much a check of a candidate would show, best first."""

    SITE_PAGE = auto()
    SITE_STATUS = auto()
    """Such as 404 from an API, or 502 before the application is deployed."""
    SITE_GATE = auto()
    """Such as 401, or a redirect to a single sign-on."""
    DEFAULT_PAGE = auto()
    DEFAULT_STATUS = auto()
    PORT_ONLY = auto()
    """The server needs what a check does not send: the PROXY protocol, or an unknown name."""
    NOTHING = auto()


def choose_check(
    job: Job, layout: Layout, hosts: Mapping[str, HostInspected], text: str, port: int
) -> tuple[Check, Callable[[str], Check | None] | None]:
    """Return the check to begin with, and `Plan.find_check`. `text` is the configuration."""
    sites = read_sites(layout.server, text)
    if any(each.is_tcp and port in each.ports for each in sites):
        return Check(endpoint(job, "tcp", port)), None
    ports = _read_ports(job, layout, text, port)
    candidates = list(dict.fromkeys(_candidates(sites, ports)))[: CANDIDATES_MAX - 1]
    if not any(each.port == port and not each.name for each in candidates):
        candidates.append(_Candidate(port=port, is_tls=ports[port]))

    def find(node: str, address: str, *, is_final: bool) -> Check | None:
        ask = partial(_ask, job, node, address)
        proof, best, answer = _ask_all(layout, candidates, ask)
        if proof is _Proof.NOTHING:
            return None
        check = _as_check(job, ask, proof, best, answer)
        if is_final:
            _say_limits(job, check, proof, answer)
            _name_other_sites(job, check.host, sites)
        return check

    first = next(each for each in candidates if each.port == port)
    check = Check(f"{endpoint(job, first.scheme, port)}/", first.name)
    if not job.is_configured and (running := _find_running(job, layout, hosts, port)):
        check = find(*running, is_final=job.steps.is_dry_run) or check
    return check, lambda node: find(node, address_of(job), is_final=True)


def _read_ports(job: Job, layout: Layout, text: str, port: int) -> dict[int, bool]:
    """Return the ports on which the site may be, each with whether it is known to have TLS."""
    listens = servers.read_listens(layout.server, text)
    reached = [each for each in listens if is_reached_at(each.socket, address_of(job))]
    ports = {port: port == HTTPS_PORT or any(x.is_tls and x.socket.port == port for x in reached)}
    is_open = port == HTTP_PORT and not job.answers["port"]
    if is_open and any(each.socket.port == HTTPS_PORT for each in reached):
        ports[HTTPS_PORT] = True
    return ports


def _candidates(sites: Sequence[Site], ports: Mapping[int, bool]) -> Iterator[_Candidate]:
    for site in (each for each in sites if not each.is_tcp):
        for port in (each for each in ports if each in site.ports or not site.ports):
            for name in site.names[:NAMES_MAX] or ("",):
                yield _Candidate(
                    port=port, is_tls=ports[port], name=name, has_backend=site.has_backend
                )


def _find_running(
    job: Job, layout: Layout, hosts: Mapping[str, HostInspected], port: int
) -> tuple[str, str] | None:
    """Return a node on which the server is running, and its own address beside the virtual IP."""
    wanted = ip_interface(job.answers["address"]).ip
    return next(
        (
            (node, str(own.ip))
            for node, host in hosts.items()
            for own in map(ip_interface, host.addresses)
            for each in host.listeners
            if wanted in own.network and each.port == port and each.program in layout.processes
        ),
        None,
    )


def _ask_all(
    layout: Layout, candidates: Sequence[_Candidate], ask: _Ask
) -> tuple[_Proof, _Candidate, Answer]:
    """Return the candidate that shows most, with its answer."""
    found = []
    for each in candidates:
        # TLS comes first, because a TLS port answers plain HTTP too, with an error page.
        asked = replace(each, is_tls=True)
        answer = ask(asked)
        if not each.is_tls and not (answer.outcome.passes or _has_status(answer)):
            asked, answer = each, ask(each)
        found.append((_judge(layout, asked, answer), asked, answer))
        if found[-1][0] is _Proof.SITE_PAGE:
            break
    return min(found, key=lambda each: each[0])


def _ask(job: Job, node: str, address: str, candidate: _Candidate) -> Answer:
    host = f"[{address}]" if ":" in address else address
    site = f"{candidate.scheme}://{host}:{candidate.port}/", candidate.name
    return job.hosts.inspect((node,), InspectHost(sites=(site,)))[node].answers[0]


def _has_status(answer: Answer) -> bool:
    return answer.text.startswith(HTTP_STATUS)


def _judge(layout: Layout, candidate: _Candidate, answer: Answer) -> _Proof:
    if answer.outcome is Outcome.SERVED:
        return _Proof.SITE_PAGE if candidate.is_site else _Proof.DEFAULT_PAGE
    if answer.outcome is Outcome.NO_ANSWER and candidate.is_site:
        return _Proof.SITE_STATUS  # An application that has just started is often slow.
    if not answer.outcome.passes and not _has_status(answer):
        return _Proof.PORT_ONLY if answer.outcome is Outcome.ERROR else _Proof.NOTHING
    # A name without a backend that only redirects elsewhere is a former name, and not the site.
    if candidate.has_backend or (candidate.name and _has_status(answer) and not answer.suspected):
        return _Proof.SITE_GATE if answer.outcome.passes else _Proof.SITE_STATUS
    has_no_backend = layout.server == "haproxy" and answer.outcome is Outcome.ERROR
    return _Proof.PORT_ONLY if has_no_backend else _Proof.DEFAULT_STATUS


def _as_check(job: Job, ask: _Ask, proof: _Proof, candidate: _Candidate, answer: Answer) -> Check:
    if proof is _Proof.PORT_ONLY:
        return Check(endpoint(job, "tcp", candidate.port))
    if answer.outcome is Outcome.SERVED and answer.destination and not job.answers["port"]:
        # That saves a request each time.
        to = parse_target(answer.destination)
        name = "" if ":" in to.host or to.host.replace(".", "").isdigit() else to.host
        direct = _Candidate(port=to.port, is_tls=to.scheme == "https", name=name)
        if ask(direct).outcome is Outcome.SERVED:
            candidate = direct
    url = f"{endpoint(job, candidate.scheme, candidate.port)}/"
    return Check(url, candidate.name, is_strict=answer.outcome is Outcome.SERVED)


def _say_limits(job: Job, check: Check, proof: _Proof, answer: Answer) -> None:
    if proof is _Proof.PORT_ONLY:
        fact = f"a request for a page fails ({answer.text}), so the check is only {check.url}"
    elif answer.outcome in (Outcome.SHALLOW, Outcome.MISSING):
        fact = f"the check of {check.url} gets only {answer.text}"
    else:
        return
    job.request.findings.warn(
        "check-shallow",
        f"{fact}. It does not prove that the application works.\n  To check a page that it "
        f"serves: {job.request.program} service check add {job.name} URL --host SITE",
    )


def _name_other_sites(job: Job, checked: str, sites: Sequence[Site]) -> None:
    covered = {name for each in sites if checked in each.names for name in each.names}
    covered |= {f"www.{checked}", checked.removeprefix("www.")}
    others = sorted({x.names[0] for x in sites if x.names and covered.isdisjoint(x.names)})
    if others:
        job.request.findings.inform(
            "sites-unchecked",
            f"The check does not ask for {', '.join(others)}. To check a further site: "
            f"{job.request.program} service check add {job.name} URL --host SITE --name SITE",
        )
