"""Short answers in plain text."""

from collections.abc import Mapping
from http import HTTPStatus

from aiohttp import web

HEADERS: Mapping[str, str] = {"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff"}


def plain(status: HTTPStatus, line: str, headers: Mapping[str, str] = HEADERS) -> web.Response:
    """Return a status with one line for people."""
    return web.Response(status=status, text=f"{line}\n", headers={**HEADERS, **headers})
