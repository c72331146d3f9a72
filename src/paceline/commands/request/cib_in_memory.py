"""A copy of the configuration, on which commands can be tried."""

from dataclasses import dataclass

from paceline.ports.cib_store import CibSnapshot, PushOutcome


@dataclass(slots=True)
class CibInMemory:
    """A copy that counts as a file, or with `live` as that running cluster."""

    document: bytes
    live: CibSnapshot | None = None

    @property
    def is_live(self) -> bool:
        """Whether commands make the checks that they make on a running cluster."""
        return self.live is not None

    def read(self) -> CibSnapshot:
        """Return the copy."""
        if self.live is None:
            return CibSnapshot(document=self.document, version="")
        return self.live._replace(document=self.document)

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the copy."""
        self.document = document
        return PushOutcome()
