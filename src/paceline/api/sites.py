"""What the server serves beside calls: paths for browsers and other people's programs."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Protocol

from aiohttp import web

from paceline.api.node_calls import Answer


@dataclass(frozen=True, slots=True, kw_only=True)
class Visit:
    """One request on the port, of which only the header was read.

    `read` takes the most bytes that are allowed, and returns the body or why it is not read. Until
    `keep_place` is called the connection counts as silent, and has to give way to newcomers.
    """

    request: web.BaseRequest
    read: Callable[[int], Awaitable[bytes | Answer]]
    keep_place: Callable[[], None]


class Site(Protocol):
    """Some paths. It decides by itself who may ask, and logs what is worth it."""

    async def answer(self, visit: Visit) -> web.StreamResponse | None:
        """Return the answer; None where the path is not this site's. Never blocks the loop."""
        ...
