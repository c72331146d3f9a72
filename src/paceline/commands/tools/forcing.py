"""`--force` of the low-level tools: change the configuration although there is no quorum."""

from collections.abc import Sequence

from paceline.commands.tools.options import parse_options
from paceline.commands.tools.table import load_usage
from paceline.model.errors import InvalidRequestError
from paceline.ports.cib_store import NO_QUORUM, NODE_ABSENT, CibSnapshot, CibStore, PushOutcome


class Forcing:
    """The running cluster's configuration, as one call of a tool changes it.

    A change is sent as forced only after it was refused for lack of quorum or of a node,
    because the daemon does not validate a forced change, and many tools need `--force` for other
    reasons.
    """

    is_live = True

    def __init__(self, store: CibStore, tool: str, words: Sequence[str]) -> None:
        """Wrap `store` for a tool and its arguments."""
        self._store, self._tool, self._words = store, tool, words

    def read(self) -> CibSnapshot:
        """Return the configuration."""
        return self._store.read()

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the configuration; raises what the store raises."""
        try:
            return self._store.push(document, based_on=based_on, is_forced=is_forced)
        except InvalidRequestError as error:
            if error.reports[0].code not in (NO_QUORUM, NODE_ABSENT) or not self._has_force():
                raise
        outcome = self._store.push(document, based_on=based_on, is_forced=True)
        # Without quorum no waiting makes it safe, so the tool warns and succeeds, as pcs does.
        return outcome._replace(is_final=outcome.is_final or outcome.waits_for == "quorum")

    def _has_force(self) -> bool:
        return parse_options(self._words, load_usage(self._tool).all_options).has("force")
