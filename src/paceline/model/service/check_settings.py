"""The settings of an end-to-end check, and the target that its URL names."""

import re
import zlib
from dataclasses import dataclass
from functools import lru_cache
from urllib.parse import urlsplit

from paceline.model.secrecy.secret_names import holds_secret, masked_url
from paceline.model.service.user_commands import UserCommand

DEFAULT_PORTS = {"http": 80, "https": 443, "postgresql": 5432, "tcp": None}
INTERVAL_MS, TIMEOUT_MS = 2_000, 5_000
CONNECT_MS_MAX = 1_200
"""Room for one lost SYN. Longer waits would only delay noticing that the address is back."""
DEADLINE_MS = 30_000
"""A server whose check has got no right answer for this long is broken, however busy it looks."""
DURATION_MS_MIN, DURATION_MS_MAX = 100, 3_600_000
CHECKS_MAX = 8
"""For one resource. In an outage, every node runs all of them."""
COMMAND_CHECK = "--check-command"
"""The name of the check that runs a service's command. No other check can have it."""
HTTP_STATUS = "HTTP status"
PAGE_MISSING = (f"{HTTP_STATUS} 403", f"{HTTP_STATUS} 404")
"""What missing or unreadable content causes. Some healthy sites answer so too, as an API does."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Target:
    """A parsed URL. `path` includes the query. `name` is the site that is asked for there."""

    scheme: str
    host: str
    port: int
    path: str = "/"
    name: str = ""
    via: str = ""
    """Connect to this address instead of `host`, with the same request."""
    command: UserCommand | None = None
    """Run this on the asking node, instead of making a request."""


def parse_host_name(name: str) -> str:
    """Return the name of a web site. Raises ValueError."""
    if not re.fullmatch(r"[\w-]{1,63}(\.[\w-]{1,63}){0,126}", name, re.ASCII):
        raise ValueError(f"'{name}' is not a host name such as www.example.com")
    return name


def parse_check_name(name: str) -> str:
    """Return the name of a further check. Raises ValueError."""
    if not re.fullmatch(r"\w[\w.-]{0,63}", name, re.ASCII):
        raise ValueError("a name has up to 64 letters, digits, dots, hyphens and underscores")
    if holds_secret(f"{name}.url"):
        raise ValueError(f"with the name '{name}', its settings would be masked as secrets")
    return name


@lru_cache(maxsize=1024)
def parse_target(url: str, name: str = "") -> Target:
    """Read the URL of a check, and the name of its site. Raises ValueError with the reason."""
    if not url.isascii() or not url.isprintable() or " " in url:
        raise ValueError("the URL must be printable ASCII without spaces")
    parts = urlsplit(url)
    if parts.scheme not in DEFAULT_PORTS or not parts.hostname:
        raise ValueError(
            "use http://ADDRESS[:PORT][/PATH], https://..., tcp://ADDRESS:PORT or postgresql://ADDRESS[:PORT]"
        )
    if not re.fullmatch(r"[\w.:-]+", parts.hostname):
        raise ValueError("the URL has no valid address or host name")
    if "@" in parts.netloc:
        raise ValueError("a check does not log in: remove the user and password from the URL")
    port = DEFAULT_PORTS[parts.scheme] if parts.port is None else parts.port
    if not port:
        raise ValueError(f"a port from 1 to 65535 is required: {parts.scheme}://ADDRESS:PORT")
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    if path != "/" and not parts.scheme.startswith("http"):
        raise ValueError(f"a {parts.scheme} check has no path")
    if name and not parts.scheme.startswith("http"):
        raise ValueError(f"a {parts.scheme} check sends no host name")
    name = name and parse_host_name(name)
    return Target(scheme=parts.scheme, host=parts.hostname, port=port, path=path, name=name)


@dataclass(frozen=True, slots=True, kw_only=True)
class ServiceCheck:
    """The check of one resource. One with a `fault` in its settings is not run."""

    resource: str
    url: str
    host: str = ""
    """The site's name, for the Host header and TLS. By default it is the URL's address."""
    is_strict: bool = False
    """The page must exist: `PAGE_MISSING` is a failure."""
    becomes_strict: bool = False
    """It is strict once it has seen a page."""
    name: str = ""
    """It tells a resource's further checks from its first, which has none."""
    interval_ms: int = INTERVAL_MS
    timeout_ms: int = TIMEOUT_MS
    fault: str = ""
    moves_service: bool = False
    """The service goes to another node if that can serve its clients (`services.failover`)."""
    failover_after_ms: int = 0
    """It does so only after a check has failed for this long. All of its checks have the same."""
    command: UserCommand | None = None
    """In place of a URL: each node on which the software runs asks itself with this."""

    @property
    def target(self) -> Target:
        """What is asked. Raises ValueError for a check with a fault."""
        if self.command:
            return Target(scheme="", host="", port=0, command=self.command)
        return parse_target(self.url, self.host)

    @property
    def key(self) -> str:
        """A short name that changes with what is asked, and does not spell out the URL."""
        asked = f"{self.resource} {self.name} {self.url} {self.host} {self.is_strict}"
        if self.command:
            asked += f" {self.command.user} {self.command.argv}"
        return f"{zlib.crc32(asked.encode()):08x}"

    @property
    def shown_url(self) -> str:
        """The URL without its secrets, for results and all output."""
        return f"command:{self.command.argv[0]}" if self.command else masked_url(self.url)
