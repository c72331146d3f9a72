"""Run a tool; what went wrong becomes a message and an exit status."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from paceline.commands.request.design_warning import DesignWarning
from paceline.commands.request.fencing_switch import FencingSwitch
from paceline.commands.request.ignored_warning import IgnoredWarning
from paceline.commands.request.secret_keeper import SecretKeeper
from paceline.commands.request.timer_ports import TimerPorts
from paceline.commands.tools.contract import Said, Tool, ToolPorts
from paceline.commands.tools.exit_statuses import (
    EXIT_CONFIGURATION,
    EXIT_ERROR,
    EXIT_NO_SUCH,
    EXIT_NOT_CONNECTED,
    EXIT_NOT_PERMITTED,
    EXIT_OLD,
    EXIT_USAGE,
)
from paceline.commands.tools.forcing import Forcing
from paceline.commands.tools.options import HelpAsked, ToolError
from paceline.commands.tools.output import with_output_options
from paceline.commands.tools.table import TOOLS, tells_waits
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.text.command_size import TOO_LONG, is_too_long
from paceline.model.text.safe_output import safe_output
from paceline.ports.cib_store import CibStore, VersionMovedError

if TYPE_CHECKING:
    from paceline.ports.node import Node

STATUS_OF_CODE = {
    "not-permitted": EXIT_NOT_PERMITTED,
    "cib-unreadable": EXIT_NO_SUCH,
    "cib-not-xml": EXIT_CONFIGURATION,
    "cib-wrong-root": EXIT_CONFIGURATION,
}
"""Exit statuses of refusals by their report's code; all others end with 1."""


def guard(tool: Tool, name: str, words: Sequence[str], ports: ToolPorts) -> Said:
    """Run a tool; what the user or the world got wrong becomes a message and an exit status.

    Control characters in what it prints are escaped.
    """
    if is_too_long(words):
        return Said(status=EXIT_USAGE, err=f"{name}: {TOO_LONG}")
    write_err = ports.write_err
    ports = ports._replace(write_err=lambda text: write_err(safe_output(text)))

    def run() -> Said:
        return _caught(
            name, lambda: _run_text_only(tool, words, _with_checked_stores(name, words, ports))
        )

    said = _caught(name, lambda: with_output_options(run, name, words, ports))
    out = said.out if said.is_exact else safe_output(said.out)
    return said._replace(out=out, err=safe_output(said.err))


def _caught(name: str, run: Callable[[], Said]) -> Said:
    try:
        return run()
    except HelpAsked:
        from paceline.commands.tools.help import help_text

        return Said(help_text(name))
    except ToolError as error:
        prefix = "" if error.is_bare or not str(error) else f"{name}: "
        return Said(error.out, error.status, f"{prefix}{error}")
    except UnreachableError as error:
        return Said(status=EXIT_NOT_CONNECTED, err=f"{name}: {error}")
    except VersionMovedError as error:
        return Said(status=EXIT_OLD, err=f"{name}: {error}")
    except InvalidRequestError as error:
        status = STATUS_OF_CODE.get(error.reports[0].code, EXIT_ERROR)
        return Said(status=status, err=f"{name}: {error}")


def _run_text_only(tool: Tool, words: Sequence[str], ports: ToolPorts) -> Said:
    """Run the tool. An argument that XML cannot hold is a usage error once it is put into XML."""
    try:
        return tool(words, ports)
    except ValueError as error:
        from paceline.commands.request.options import find_unprintable

        if problem := find_unprintable(words):
            raise ToolError(problem, EXIT_USAGE) from error
        raise


def _with_checked_stores(name: str, words: Sequence[str], ports: ToolPorts) -> ToolPorts:
    """Return the ports with the CIB behind the checks that every change passes."""

    def read_conf() -> str:
        from paceline.ports.node_calls import FileName  # Slow to load.

        return (ports.open_node().files.read(FileName.COROSYNC_CONF) or b"").decode()

    timer_ports = TimerPorts(
        read_conf=read_conf,
        open_peers=ports.open_peers,
        open_engine_tools=ports.open_engine_tools,
        now_ms=ports.now_ms,
        warn=lambda text: ports.write_err(f"{name}: warning: {text}"),
    )

    def warn(text: str, label: str = "warning: ") -> None:
        if name in TOOLS and tells_waits(name, words, ports.environment):
            ports.write_err(f"{name}: {label}{text}")

    def open_own_node() -> "Node":
        # The daemon checks only the configuration for that user, and a new secret changes none.
        if ports.user not in ("", "root"):
            raise refusal("not-permitted", f"this command acts for user '{ports.user}'")
        return ports.open_node()

    def switched(store: CibStore) -> CibStore:
        if store.is_live:
            store = FencingSwitch(Forcing(store, name, words), timer_ports)
        if store.is_live and name in ("cibadmin", "crm_resource", "crm_shadow"):
            store = DesignWarning(store, ports.load_agents, ports.open_peers, warn)
        store = IgnoredWarning(store, warn)
        if name == "cibsecret":  # Its `unstash` is the way to end a secret.
            return store
        return SecretKeeper(
            store,
            is_typed=lambda _parameter: name == "crm_resource",
            open_node=open_own_node,
            open_peers=ports.open_peers,
            inform=lambda text: warn(text, ""),
            warn=lambda text: ports.write_err(f"{name}: warning: {text}"),
        )

    original = ports.original_cib
    return ports._replace(cib=switched(ports.cib), original_cib=original and switched(original))
