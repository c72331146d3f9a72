"""What the daemon sends to the process that keeps the past, beside what its history feed saw."""

from msgspec import Struct

from paceline.model.health.reset import Reset


class Limits(Struct, frozen=True, kw_only=True):
    """How much is kept."""

    age_ms_max: int
    bytes_max: int

    @classmethod
    def of(cls, *, days: int, mib: int) -> "Limits":
        """Return the limits as people set them."""
        return cls(age_ms_max=days * 24 * 3600 * 1000, bytes_max=mib * 1024 * 1024)


class NoticeTime(Struct, frozen=True, kw_only=True, tag="NoticeTime"):
    """How long Corosync takes to give a silent node up."""

    notice_ms: int


class ResetHeard(Struct, frozen=True, kw_only=True, tag="ResetHeard"):
    """A member has reported why its last boot ended."""

    node: str
    reset: Reset


class Store(Struct, frozen=True, kw_only=True, tag="Store"):
    """Store what came so far, and answer with what went wrong: an empty text for nothing."""


class Rest(Struct, frozen=True, kw_only=True, tag="Rest"):
    """Answer with all that is needed to go on later. The daemon then ends the process."""


class Resume(Struct, frozen=True, kw_only=True, tag="Resume"):
    """The first message after a rest, with the answer to `Rest`."""

    state: bytes
