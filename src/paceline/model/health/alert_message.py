"""What a ready alert says."""

from msgspec import Struct


class AlertMessage(Struct, frozen=True, kw_only=True):
    """An alarm, or that it is over. On-call services pair them by their `key`."""

    key: str
    cluster: str
    node: str
    is_over: bool
    title: str
    lines: tuple[str, ...]
    severity: str = "critical"
    """Or `warning`, for lost redundancy."""
    link: str = ""
    """Its page in the web UI. It is only the `#fragment` until the sender adds the address."""

    @property
    def text(self) -> str:
        """All of it, for people."""
        return "\n".join((self.title, *self.body))

    @property
    def body(self) -> tuple[str, ...]:
        """The lines below the title, with the link."""
        return (*self.lines, f"Details: {self.link}") if self.link else self.lines
