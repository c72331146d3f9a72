"""The ports of a command that a user other than root runs in the API service.

The service runs as root. So each port that could exceed the user's rights is wrapped: files are
accessed with the user's ids, and agents, history and requests to nodes get a permission check.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from paceline.adapters.agents.metadata import InstalledAgents
from paceline.adapters.process.as_user import UserFiles, UserReportFiles
from paceline.adapters.process.user_ids import UserIds
from paceline.commands.dispatch.run import Places
from paceline.commands.request.contract import Ports
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.ports.agents import AgentRunner
from paceline.ports.checkpoints import Checkpoint, Checkpoints
from paceline.ports.node import Rights
from paceline.ports.node_calls import KnownHost, NodeRequest, user_right_of
from paceline.ports.peers import CALL_MS_MAX, AnswerT, Greeting, PeerProblem, Peers, Place
from paceline.runtime.history_ports import ReadableEpisodes, ReadableHistory
from paceline.runtime.wiring import make_ports

Check = Callable[[Right], None]
"""Raises InvalidRequestError if the user does not have this right."""


def make_user_ports(places: Places, ids: UserIds) -> Ports:
    """Return the user's ports. Raises InvalidRequestError if they may not run the command."""
    ports, user = make_ports(places), places.session.user
    rights = ports.open_node().rights

    def check(right: Right) -> None:
        problem = rights.find_refusal(right, user)
        if problem:
            raise refusal("not-permitted", problem)

    def open_agent_runner() -> AgentRunner:
        check(Right.EVERYTHING)  # agents run as root, with parameters from the user
        return ports.open_agent_runner()

    check(places.command.right)
    return replace(
        ports,
        files=UserFiles(ports.files, ids),
        agents=InstalledAgents(
            places.session.environment,
            asker=ids,
            may_use_paths=lambda: not rights.find_refusal(Right.EVERYTHING, user),
        ),
        open_report_files=lambda: UserReportFiles(ports.open_report_files(), ids),
        open_agent_runner=open_agent_runner,
        open_checkpoints=lambda: ReadableCheckpoints(
            ports.open_checkpoints(), rights, user, needs_whole=places.command.right is Right.WRITE
        ),
        open_history=lambda: ReadableHistory(ports.open_history(), rights, user),
        open_past_of=lambda node: ReadableEpisodes(
            ports.open_past_of(node), rights, user, ports.open_history().versions
        ),
        open_peers=lambda: CheckedPeers(ports.open_peers(), check),
    )


class ReadableCheckpoints:
    """Old versions of the configuration, without the parts that the user may not read.

    With `needs_whole`, a version is refused unless the user may read all of it. Commands that
    restore a version need this, because restoring a filtered copy would delete the hidden parts.
    """

    def __init__(self, kept: Checkpoints, rights: Rights, user: str, *, needs_whole: bool) -> None:
        self._kept, self._rights, self._user = kept, rights, user
        self._needs_whole = needs_whole

    def all_kept(self) -> tuple[Checkpoint, ...]:
        return self._kept.all_kept()

    def read(self, number: int) -> bytes | None:
        document = self._kept.read(number)
        if document is None:
            return None
        later = (self._kept.read(each.number) for each in self.all_kept() if each.number > number)
        shown = self._rights.find_readable(document, self._user, filter(None, later))
        if shown is None or (self._needs_whole and shown != document):
            raise refusal(
                "not-permitted",
                f"user '{self._user}' has no permission to read "
                f"{'all of ' * bool(shown)}checkpoint {number}: this needs read permission under "
                "both the current roles and the roles at that time",
            )
        return shown


class CheckedPeers:
    """A wrapper of `Peers` that checks the user's right to make each request before it is sent."""

    def __init__(self, peers: Peers, check: Check) -> None:
        self._peers, self._check = peers, check

    def local_name(self) -> str:
        return self._peers.local_name()

    def is_local(self, name: str) -> bool:
        return self._peers.is_local(name)

    def known_hosts(self) -> tuple[KnownHost, ...]:
        return self._peers.known_hosts()

    def forget_hosts(self, names: Sequence[str]) -> None:
        self._check(Right.EVERYTHING)
        self._peers.forget_hosts(names)

    def greet(self, places: Sequence[Place]) -> Iterator[tuple[Place, Greeting | PeerProblem]]:
        return self._peers.greet(places)

    def authenticate(
        self, greetings: Sequence[Greeting], *, user: str, password: str, holder: str
    ) -> Iterator[tuple[Greeting, KnownHost | PeerProblem]]:
        self._check(Right.EVERYTHING)
        return self._peers.authenticate(greetings, user=user, password=password, holder=holder)

    def ask(
        self,
        requests: Sequence[tuple[str, NodeRequest]],
        answer: type[AnswerT],
        *,
        hosts: Sequence[KnownHost] = (),
        wait_ms_max: int = CALL_MS_MAX,
        meanwhile: Callable[[], None] | None = None,
    ) -> Iterator[tuple[str, AnswerT | PeerProblem]]:
        for right in {user_right_of(request): None for _, request in requests}:
            self._check(right)
        return self._peers.ask(
            requests, answer, hosts=hosts, wait_ms_max=wait_ms_max, meanwhile=meanwhile
        )
