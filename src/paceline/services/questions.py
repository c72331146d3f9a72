"""What `watch` needs from the outside: questions to the network and the kernel, and effects."""

from dataclasses import dataclass

from paceline.model.service.check_settings import Target
from paceline.model.service.observation import Answer, Hearing, Passes, Traffic


@dataclass(frozen=True, slots=True, kw_only=True)
class AskServer:
    """Make the request of a check. The reply is an `Answer`."""

    resource: str
    check: str
    place: str
    target: Target
    timeout_ms: int
    overtime_ms: int = 0
    """A request that has timed out stays open for this long. Its end is a second reply."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LateAnswer:
    """How a request has ended after its timeout, `took_ms` after it was made."""

    answer: Answer
    took_ms: int


@dataclass(frozen=True, slots=True, kw_only=True)
class AskNetwork:
    """Ask the hosts beside an address. The reply is a `Hearing`, or None if it is not local."""

    resource: str
    address: str


@dataclass(frozen=True, slots=True, kw_only=True)
class AskKernel:
    """Look at the connections to a server. The reply is a `Traffic`, or None if that fails."""

    resource: str
    addresses: tuple[str, ...]
    """Without any, all of this node's addresses count."""
    ports: tuple[int, ...]
    ignored: tuple[str, ...]
    """The cluster nodes' addresses."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Resolve:
    """Look up a host name. The reply is its address, or None."""

    resource: str
    name: str


Question = AskServer | AskNetwork | AskKernel | Resolve
Reply = Answer | LateAnswer | Hearing | Traffic | str | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Publish:
    """Set transient attributes of a node; None removes one. A change that is lost is repeated."""

    node: str
    values: tuple[tuple[str, str | None], ...]
    is_private: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class AbortConnections:
    """End the TCP connections of a local address, for which a stopping server would wait."""

    address: str


@dataclass(frozen=True, slots=True, kw_only=True)
class SavePasses:
    """Keep this on disk, for the next start."""

    passes: Passes


Effect = Question | Publish | AbortConnections | SavePasses
