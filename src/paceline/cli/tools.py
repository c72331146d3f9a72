"""The low-level tools as programs. Only what the tool at hand needs is imported."""

import io
import os
import sys
from typing import NoReturn

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.process import tool_calls
from paceline.cli.short_life import (
    collect_garbage_rarely,
    escape_unprintable,
    leave,
    open_closed_streams,
    write_output,
)
from paceline.cli.tool_ports import cib_path, named_user, tool_ports
from paceline.commands.tools.contract import Said, Tool, ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_NOT_PERMITTED, EXIT_UNIMPLEMENTED, EXIT_USAGE
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import HELP_WORDS, TOOLS, is_served, load_tool, tells_waits
from paceline.model.rights import Right

PORT_VARIABLE = "CIB_port"


def main() -> NoReturn:
    """Run the tool that this program is called as, and end the process."""
    open_closed_streams()
    escape_unprintable()
    name, words = os.path.basename(sys.argv[0]), sys.argv[1:]
    if name not in TOOLS:
        sys.stderr.write(f"{name}: this tool works only under its own name; use a wrapper script\n")
        leave(EXIT_USAGE)
    path = os.environ.get(tool_calls.VARIABLE)
    try:
        status = _run_in_operation(name, words, path) if path else run_tool(name, words)
    except KeyboardInterrupt:
        status = 130
    except BrokenPipeError:  # The reader has gone, as in `cibadmin -Q | head`.
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        status = 1
    leave(status)


class _KeptErrors(io.TextIOWrapper):
    """Standard error, and a copy of the last thing written to it."""

    last = ""

    def write(self, text: str, /) -> int:
        self.last = text.strip() or self.last
        return super().write(text)


def _run_in_operation(name: str, words: list[str], path: str) -> int:
    """Run a tool for an agent, and note a failure where the daemon finds it."""
    if not isinstance(sys.stderr, io.TextIOWrapper):
        return run_tool(name, words)
    encoding = sys.stderr.encoding
    errors = _KeptErrors(sys.stderr.detach(), encoding, "backslashreplace", line_buffering=True)
    sys.stderr = errors
    status = run_tool(name, words)
    if status:
        from paceline.model.agents.agent_output import tool_call_line

        line = tool_call_line(name, " ".join(words), status, errors.last)
        tool_calls.note_failed_call(path, line)
    return status


def run_tool(name: str, words: list[str]) -> int:
    """Run one tool, once or again and again; return its exit status."""
    if _is_for_another_host(name, words):
        from paceline.commands.tools.variables import refusal_of

        return _show(Said(status=EXIT_UNIMPLEMENTED, err=f"{name}: {refusal_of(PORT_VARIABLE)}"))
    if name == "crm_mon":
        from paceline.cli.watching import watch_if_wanted
        from paceline.runtime.installed_schema import answer_pcs_in_its_version

        answer_pcs_in_its_version(words, os.environ)
        status = watch_if_wanted(words, lambda: run_once(name, words))
        if status is not None:
            return status
    return run_once(name, words)


def _is_for_another_host(name: str, words: list[str]) -> bool:
    """Say whether Pacemaker's tool would work on a cluster elsewhere, and ours on this one."""
    if not os.environ.get(PORT_VARIABLE) or cib_path():
        return False
    return TOOLS[name].right is not Right.NOTHING and not HELP_WORDS & set(words)


def run_once(name: str, words: list[str]) -> int:
    """Run one tool and show what it says; return its exit status."""
    if ("--version" in words or "-$" in words) and name != "pacemakerd":
        if any(word.startswith("--output-") for word in words):
            from paceline.commands.tools.pacemakerd import version_of

            return _show(guard(version_of(name), name, words, _ports(name, words)))
        from paceline import __version__

        sys.stdout.write(f"Paceline {__version__}\n")
        return 0
    if TOOLS[name].right is Right.ROOT and os.geteuid() != 0 and not HELP_WORDS & set(words):
        return _show(Said(status=EXIT_NOT_PERMITTED, err=f"{name}: only root may do this"))
    if _may_be_served() and is_served(name, words):
        from paceline.cli.service_link import ask_service_for_tool

        status = ask_service_for_tool(name, words)
        if status is not None:
            return status
    collect_garbage_rarely()
    return _show(guard(_load(name), name, words, _ports(name, words)))


def _ports(name: str, words: list[str]) -> ToolPorts:
    """Return the outside of a tool; an agent's loads nothing for telling what it waits for."""
    user = named_user(name, words)
    if not tells_waits(name, words, os.environ):
        return tool_ports(DaemonClient(), name, user=user)
    from paceline.cli.service_link import error_columns
    from paceline.cli.terminal import LocalTerminal
    from paceline.runtime.progress import SpeakingTerminal, tool_daemon

    columns = error_columns()
    waits = SpeakingTerminal(LocalTerminal(), program="pcs", columns=columns)
    return tool_ports(tool_daemon(DaemonClient(), waits, columns), name, waits, user=user)


def _load(name: str) -> Tool:
    if name != "crm_report":
        return load_tool(name)
    from paceline.cli.reporting import crm_report  # it runs a command of ours

    return crm_report


def _may_be_served() -> bool:
    """Say whether the service would run tools for us on the cluster: it does so for root only."""
    has_user = bool(os.environ.get("CIB_user"))  # noqa: SIM112  # Pacemaker's name
    return os.geteuid() == 0 and not cib_path() and not has_user


def _show(said: Said) -> int:
    if said.out:
        write_output(f"{said.out}\n")
    if said.err:
        sys.stderr.write(f"{said.err}\n")
    return said.status


if __name__ == "__main__":
    sys.exit(main())
