"""What one node has observed of a service, as it publishes that in a private attribute.

Times are by the node's own monotonic clock. They mean something to another node only as ages,
counted back from `Observation.sent_ms`. Later releases may add fields; unknown ones are ignored.
"""

from enum import StrEnum

from msgspec import Struct

OBSERVATION_PREFIX = "paceline-observed-"
"""Followed by the resource's id, this is the attribute's name."""
AT_SERVICE = ""
"""The place of a request that goes to the check's own URL."""
LAST_RIGHT = "(patiently)"
"""The `place` of the last right answer, early or late, before a check's latest failure."""
CROWD = 10
"""With this many requests in progress or queued, load may be the cause of a failing check."""


class Outcome(StrEnum):
    """How one request of a check has ended."""

    SERVED = "served"
    """The application has answered: with a page, or in its own protocol."""
    SHALLOW = "shallow"
    """It passes without reaching the application, as with a 401 or a TCP handshake."""
    MISSING = "missing"
    """403 or 404. Some healthy sites answer so, and only a strict check fails."""
    ERROR = "error"
    """A status from 500, or an answer that breaks the protocol."""
    REFUSED = "refused"
    UNREACHABLE = "unreachable"
    NO_ANSWER = "no-answer"
    """The connection was accepted, and the answer did not come in time."""
    MAINTENANCE = "maintenance"
    """503 with `Retry-After`."""
    UNAVAILABLE = "unavailable"
    """A database says that it is starting, stopping or out of connections."""
    CHECKER = "checker"
    """The checking node is at fault: a name does not resolve, or it has met a rate limit."""

    @property
    def passes(self) -> bool:
        """Whether the check passes with this outcome."""
        return self in (Outcome.SERVED, Outcome.SHALLOW)

    @property
    def is_timeout(self) -> bool:
        """Whether nothing came back from the server."""
        return self in (Outcome.NO_ANSWER, Outcome.UNREACHABLE)


class Answer(Struct, frozen=True, kw_only=True):
    """The result of one request. Unless it was served, `text` says what came instead."""

    outcome: Outcome
    text: str = ""
    status: int = 0
    """Of an HTTP answer that is not a page."""
    destination: str = ""
    """The scheme, name and port at the end of its redirects; "" if they stay as they were."""
    suspected: Outcome | None = None
    """The failure at the `destination`. That may be served elsewhere, unless it once passed."""


class Streak(Struct, frozen=True, kw_only=True):
    """When the first and the last of a run of equal results were asked for, and the last came."""

    first_ms: int
    last_ms: int
    ended_ms: int


class Sighting(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A run of requests that all passed or all failed, with the outcome of the last.

    `check` is a `ServiceCheck.key`. `place` is `AT_SERVICE`, `LAST_RIGHT`, or the node at whose
    own address the server was asked. With `has_passed`, such a request has passed at some time.
    """

    check: str
    place: str = AT_SERVICE
    outcome: Outcome
    status: int = 0
    port: int = 0
    """At the end of its redirects."""
    streak: Streak
    changed_after_ms: int = 0
    """How far into the run timeouts last gave way to quick failures, or these to timeouts."""
    has_passed: bool = False
    text: str = ""
    """How a check command has failed. Its `place` is the node that has run it."""

    @property
    def changed_ms(self) -> int:
        """Since when the requests have failed as they do now."""
        return self.streak.first_ms + self.changed_after_ms


class Hearing(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Who answers a node's ARP or neighbor discovery in the network of an address."""

    gateway: bool | None = None
    """None if no gateway is known there."""
    others: bool = False
    """A gateway or another host answers. Guests on the node's own bridge do not count."""
    address: bool = False
    """Another machine answers for the address itself."""


class Link(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A node's connection to the network of one address. `hearing` is None unless that is local."""

    address: str
    has_carrier: bool = True
    carrier_changed_ms: int | None = None
    hearing: Hearing | None = None
    streak: Streak | None = None
    """Of `hearing`; None until the network has been asked."""


class NewClient(Struct, frozen=True, kw_only=True):
    """How long ago, at most, the newest connection to a port began that has got an answer."""

    address: str
    port: int
    age_ms: int


class Traffic(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What the kernel knows of a server's connections."""

    new_clients: tuple[NewClient, ...] = ()
    working: int = 0
    """Requests that the server has read and not yet answered."""
    queued: int = 0
    """Connections from anywhere that the server has not yet accepted."""

    @property
    def is_crowded(self) -> bool:
        """Whether load may explain a failing check. Long polls look the same, so it is no proof.

        A server with few workers has its crowd in the queue. One that works on nothing is frozen.
        """
        return self.working > 0 and self.working + self.queued >= CROWD


class Passes(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The keys of the checks that have passed at some time, and of those that were `SERVED`.

    `served` also has `KEY>DIGEST` for each destination of a redirect that was served.
    """

    passed: tuple[str, ...] = ()
    served: tuple[str, ...] = ()


class Observation(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """All that a node knows at first hand. Only the active node has `traffic`, of `traffic_ms`."""

    sent_ms: int
    holder: str = ""
    """Where all of the service ran while it was asked; "" if nowhere."""
    address: str = ""
    """The node's own address in the service's network."""
    sightings: tuple[Sighting, ...] = ()
    links: tuple[Link, ...] = ()
    traffic: Traffic | None = None
    traffic_ms: int = 0
    passes: Passes = Passes()
    is_urgent: bool = False
    """Its alarm is new. Every other node answers with its own observation, or counts as silent."""
    has_election_link: bool = False
    """Of a database's primary: the address at which standbys ask it has a carrier."""
