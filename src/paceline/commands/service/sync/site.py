"""The nodes that should have the same files for a service, as a sync reaches them."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass

from paceline.commands.peers.trouble import report_problem
from paceline.model.errors import InvalidRequestError
from paceline.model.reports import Report
from paceline.model.service.file_state import Generation
from paceline.ports.file_calls import (
    Activation,
    Declared,
    FileRequest,
    FilesHandled,
    HandleFiles,
    Usage,
)
from paceline.ports.peers import PeerProblem, Peers

CALL_MS_MAX = 3_600_000
"""A node may have to write many gigabytes. One that is lost is noticed much sooner."""


@dataclass(frozen=True, slots=True)
class FileNodes:
    """Sends the requests about one service's files."""

    peers: Peers
    service: str

    def ask(self, node: str, request: FileRequest) -> FilesHandled:
        """Return a node's answer. Raises InvalidRequestError."""
        answers, failures = self.ask_each({node: request})
        if failures:
            raise InvalidRequestError(failures[node])
        return answers[node]

    def ask_each(
        self, requests: Mapping[str, FileRequest], meanwhile: Callable[[], None] | None = None
    ) -> tuple[dict[str, FilesHandled], dict[str, Report]]:
        """Ask nodes at once. Return the answers, and why the others gave none."""
        calls = [(x, HandleFiles(service=self.service, request=requests[x])) for x in requests]
        answers, failures = {}, {}
        for node, answer in self.peers.ask(
            calls, FilesHandled, wait_ms_max=CALL_MS_MAX, meanwhile=meanwhile
        ):
            if isinstance(answer, PeerProblem):
                failures[node] = report_problem(node, answer)
            else:
                answers[node] = answer
        return answers, failures


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    """A service, for one sync or one catch-up."""

    nodes: FileNodes
    declared: Declared
    certificates: tuple[str, ...] = ()
    other_paths: tuple[str, ...] = ()
    """The recipe's paths beside the certificates."""
    online: Mapping[str, Activation]
    """How each node that is online tries new files; standbys first."""
    away: tuple[str, ...]
    usage: Usage
    active: Collection[str]
    """The nodes whose files are protected. `find_active` asks the cluster again."""
    find_active: Callable[[], Collection[str]]
    warn: Callable[[str, str], None]
    """Takes a code and a message."""
    omit: Callable[[str, str], None]
    """The same, for something that a node does not get. The command fails once the rest is done."""
    current: Generation | None
    record: Callable[[Generation], bool]
    """Makes a generation current, and says so, unless another has replaced `current` meanwhile."""
    progress: Callable[[str], None]
    monotonic_ms: Callable[[], int]
