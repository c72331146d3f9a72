"""The low-level tools (`crm_attribute`, `crm_node`, ...): what they share.

Agents call them at every monitor, so they start fast: their modules import only what they need,
and ask the daemon directly. A tool is a function `run(words, ports) -> Said`.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple, NoReturn

from paceline.commands.tools.exit_statuses import (
    EXIT_ERROR,
    EXIT_NOT_PERMITTED,
    EXIT_OK,
    EXIT_UNSAFE,
)
from paceline.commands.tools.options import ToolError
from paceline.model.errors import InPlaceError
from paceline.model.values.node_name import is_same_name
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import Daemon, DaemonAnswer
from paceline.ports.interrupts import NO_INTERRUPTS, Interrupts
from paceline.ports.waits import SILENT, Waits

if TYPE_CHECKING:  # slow to load, and few tools run agents
    from paceline.ports.agents import AgentLibrary, AgentRunner
    from paceline.ports.engine_tools import EngineTools
    from paceline.ports.node import Node
    from paceline.ports.peers import Peers


class Said(NamedTuple):
    """What a tool says: texts without their last newline, and its exit status."""

    out: str = ""
    status: int = EXIT_OK
    err: str = ""
    is_exact: bool = False
    """`out` is a bare value that scripts read back: it is escaped only on a terminal."""


def _refuse_to_write(path: str, _content: bytes) -> None:
    raise InPlaceError(path)


def _refuse_to_remove(path: str) -> None:
    raise InPlaceError(path)


def _refuse_agents() -> NoReturn:
    raise InPlaceError("agents")


def _refuse_nodes() -> NoReturn:
    raise InPlaceError("nodes")


def _refuse_to_pause(_wait_ms: int) -> None:
    raise InPlaceError("waiting")


def _refuse_groups(_user: str) -> NoReturn:
    raise InPlaceError("groups")


class ToolPorts(NamedTuple):
    """The outside, as tools reach it."""

    daemon: Daemon
    cib: CibStore
    environment: Mapping[str, str]
    read_file: Callable[[str], bytes]
    read_input: Callable[[], bytes]
    write_err: Callable[[str], None]
    now_ms: Callable[[], int]
    """The moment, in milliseconds since 1970."""
    write_file: Callable[[str, bytes], None] = _refuse_to_write
    """Write a file that may hold secrets: a new one has mode 0600."""
    publish_file: Callable[[str, bytes], None] = _refuse_to_write
    """Write a file that others may read, such as a status page."""
    remove_file: Callable[[str], None] = _refuse_to_remove
    original_cib: CibStore | None = None
    """The cluster, while `cib` is a copy in a file."""
    load_agents: "Callable[[], AgentLibrary]" = _refuse_agents
    load_runner: "Callable[[], AgentRunner]" = _refuse_agents
    """Runs agents by hand: in the user's own process only."""
    open_node: "Callable[[], Node]" = _refuse_nodes
    """This node's files and services."""
    open_peers: "Callable[[], Peers]" = _refuse_nodes
    """All nodes' services."""
    pause: Callable[[int], None] = _refuse_to_pause
    """Waits so many milliseconds: in the user's own process only."""
    waits: Waits = SILENT
    interrupts: Interrupts = NO_INTERRUPTS
    open_engine_tools: "Callable[[], EngineTools]" = _refuse_nodes
    user: str = ""
    """Whose permissions count (CIB_user, `cibadmin --user`); empty for this process's own."""
    groups_of: Callable[[str], frozenset[str]] = _refuse_groups
    whole_cib: CibStore | None = None
    """What is edited while `cib` hides from `user` parts of a file."""


Tool = Callable[[Sequence[str], ToolPorts], Said]


DANGEROUS = (
    "The supplied command is considered dangerous. To prevent accidental destruction of the "
    "cluster, the --force flag is required in order to proceed."
)


def check_accepted(answer: DaemonAnswer) -> None:
    """Raise ToolError if the daemon refused the request."""
    if not answer.is_ok:
        raise ToolError(answer.message, EXIT_NOT_PERMITTED if answer.is_denied else EXIT_ERROR)


class Facts:
    """The live status as plain records: what small tools need, without loading any library."""

    def __init__(
        self, ports: ToolPorts, *, with_private: bool = False, with_history: bool = False
    ) -> None:
        """Ask the daemon for its status. Raises UnreachableError, ToolError.

        `with_private` includes the nodes' private attributes, and `with_history` their operation
        history and activation records.
        """
        answer = ports.daemon.state("status", with_private=with_private, with_history=with_history)
        check_accepted(answer)
        self.record, self.nodes = answer.status, answer.nodes

    @property
    def local_node(self) -> str:
        """This node's name."""
        return str(self.record.get("local_node", ""))

    @property
    def is_quorate(self) -> bool:
        """Whether the view is quorate."""
        return self.record.get("is_quorate") is True

    def attributes(self, node: str) -> dict[str, str]:
        """Return a node's transient attributes."""
        found = self.find_node(node)
        return {} if found is None else pairs_of_json(found.get("attributes"))

    def find_node(self, name: str) -> Mapping[str, object] | None:
        """Return a node's record; its name may be written in any case."""
        same = [each for each in self.nodes if is_same_name(str(each.get("name")), name)]
        return next((each for each in same if each.get("name") == name), next(iter(same), None))


def pairs_of_json(value: object) -> dict[str, str]:
    """Return `[[name, value], ...]` as a mapping."""
    if not isinstance(value, list):
        return {}
    return {str(pair[0]): str(pair[1]) for pair in value if isinstance(pair, list)}


def target_node(named: str, ports: ToolPorts) -> str:
    """Return the node of a `--node` option. As in Pacemaker, `auto` and `localhost` mean none."""
    return own_node(ports) if named.lower() in ("", "auto", "localhost") else named


def check_live_change(tool: str, ports: ToolPorts) -> None:
    """Call this before a change that no file can stand in for.

    Raises ToolError with CIB_shadow, because a rehearsal must not reach the cluster. Warns with
    CIB_file, which Pacemaker's tools ignore for such a change. `pcs` does the same.
    """
    if ports.environment.get("CIB_shadow"):
        raise ToolError(
            "CIB_shadow is set, but this command can only change the running cluster. "
            "Nothing was changed. To change the cluster, run 'unset CIB_shadow' first.",
            EXIT_UNSAFE,
        )
    if ports.environment.get("CIB_file"):
        ports.write_err(f"{tool}: warning: ignoring CIB_file and changing the running cluster")


def own_node(ports: ToolPorts) -> str:
    """Return the node that an agent's tool acts for: the guest's it runs on, or this one.

    Empty means this node; the daemon knows its name.
    """
    return (
        ports.environment.get("OCF_RESKEY_CRM_meta_on_node", "")
        if ports.environment.get("OCF_RESKEY_CRM_meta_container_attribute_target") != "host"
        else ports.environment.get("OCF_RESKEY_CRM_meta_physical_host", "")
    )
