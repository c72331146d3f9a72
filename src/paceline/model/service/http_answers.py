"""The HTTP request of a check, the meaning of its answer, and which redirects stay in the site.

Source: RFC 9110, sections 10.2 and 15.
"""

import re
from dataclasses import replace
from http import HTTPStatus
from string import punctuation
from urllib.parse import quote, urljoin

from msgspec import structs

from paceline.model.service.check_settings import (
    DEFAULT_PORTS,
    HTTP_STATUS,
    Target,
    parse_host_name,
    parse_target,
)
from paceline.model.service.observation import Answer, Outcome

_STATUS_LINE = re.compile(rb"HTTP/\d(?:\.\d)? ([1-5]\d\d)")
_END_OF_HEAD = re.compile(rb"\r?\n\r?\n")
_INTERIM = re.compile(rb"\A(?:HTTP/1\.\d 1(?!01)\d\d.*?\n\r?\n)+", re.DOTALL)
"""Answers such as 103 Early Hints, which come before the real one. None follows 101."""
_REDIRECTS = (301, 302, 303, 307, 308)
_BROKEN = (500, 502, 504)
"""A server does not answer so for a site that it does not have. haproxy does with 503."""
_OUTCOMES = {403: Outcome.MISSING, 404: Outcome.MISSING, 429: Outcome.CHECKER}


def request_for(target: Target) -> bytes:
    """Return the request. It is the same at every address."""
    head = f"Host: {_authority(target)}\r\nUser-Agent: paceline-check\r\nConnection: close\r\n\r\n"
    return f"GET {target.path} HTTP/1.1\r\n{head}".encode()


def is_enough(received: bytes) -> bool:
    """Say whether `read_answer` needs no more than this beginning of an answer."""
    final = _INTERIM.sub(b"", received)
    if (found := _STATUS_LINE.match(final)) is None:
        return len(final) >= len("HTTP/1.1 200")
    return found[1].startswith(b"2") or _END_OF_HEAD.search(final) is not None


def read_answer(target: Target, received: bytes) -> Answer | Target:
    """Return what an answer means, or what to ask for next if it redirects within the site."""
    head = _END_OF_HEAD.split(_INTERIM.sub(b"", received), maxsplit=1)[0]
    if (found := _STATUS_LINE.match(head)) is None:
        return Answer(outcome=Outcome.ERROR, text="the answer is not HTTP")
    status = int(found[1])
    if HTTPStatus.OK <= status < HTTPStatus.MULTIPLE_CHOICES:
        return Answer(outcome=Outcome.SERVED)
    if status in _REDIRECTS and (location := _field(head, b"location")):
        return _follow(target, location)
    outcome = _OUTCOMES.get(status, Outcome.SHALLOW)
    if status == HTTPStatus.SERVICE_UNAVAILABLE and _field(head, b"retry-after"):
        outcome = Outcome.MAINTENANCE
    elif status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        outcome = Outcome.ERROR
    return Answer(outcome=outcome, text=f"{HTTP_STATUS} {status}", status=status)


def only_redirect(to: Target) -> Answer:
    """Return the answer for a redirect that is not followed. Its path may hold a token."""
    return Answer(outcome=Outcome.SHALLOW, text=f"a redirect to {_origin(to)}")


def after_redirect(first: Target, last: Target, answer: Answer) -> Answer:
    """Return what the answer at the end of redirects says about the service.

    Another port or name may be served elsewhere, as by a load balancer that terminates TLS. Then
    clients never ask for it at this address. So a failure there is only suspected, and counts once
    that destination is known to have served the check.
    """
    is_own = _is_same_name(first, last) and (first.port == last.port or answer.status in _BROKEN)
    if answer.outcome.passes or (is_own and answer.outcome is not Outcome.MISSING):
        return structs.replace(answer, destination=_origin(last))
    return Answer(
        outcome=Outcome.SHALLOW,
        text=f"{answer.text} after {only_redirect(last).text}",
        destination=_origin(last),
        status=answer.status,
        suspected=answer.outcome,
    )


def _follow(target: Target, location: bytes) -> Answer | Target:
    try:
        named = parse_target(urljoin(_origin(target) + target.path, quote(location, punctuation)))
        is_own_address = named.host in (target.host, target.via)
        name = "" if is_own_address else parse_host_name(named.host.removesuffix("."))
    except ValueError:
        return Answer(outcome=Outcome.SHALLOW, text="a redirect to another site")
    to = replace(named, host=target.host, name=name, via=target.via)
    # A redirect to the canonical name keeps the path, and one to a single sign-on does not.
    is_canonical = to.path == target.path and not name.replace(".", "").isdigit()
    is_within = is_own_address or is_canonical or _is_same_name(target, to)
    return to if is_within and to.scheme in ("http", "https") else only_redirect(to)


def _is_same_name(one: Target, other: Target) -> bool:
    return len({(x.name or x.host).lower().removeprefix("www.") for x in (one, other)}) == 1


def _field(head: bytes, name: bytes) -> bytes:
    found = re.search(rb"^%b:(.*)" % name, head, re.IGNORECASE | re.MULTILINE)
    return found[1].strip() if found else b""


def _authority(target: Target) -> str:
    host = target.name or (f"[{target.host}]" if ":" in target.host else target.host)
    return host if target.port == DEFAULT_PORTS[target.scheme] else f"{host}:{target.port}"


def _origin(target: Target) -> str:
    return f"{target.scheme}://{_authority(target)}"
