"""Ports for an edit that is played on a copy: it can read, and can change nothing but the copy."""

from dataclasses import replace
from typing import NoReturn

from paceline.commands.request.contract import Command, Ports
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord
from paceline.ports.agents import AgentAnswer, AgentRun, AgentRunner
from paceline.ports.cib_store import CibStore
from paceline.ports.daemon import TIMEOUT_MS, Daemon
from paceline.ports.text_files import TextFiles

_QUESTIONS = ("state", "internals", "try-configure")


def on_copy(ports: Ports, copy: CibStore, command: Command) -> Ports:
    """Return the ports with which a command is played on a copy of the configuration.

    They refuse a changing command everything with an effect. Agents may still validate parameters.
    """
    if command.right is Right.READ:
        return replace(ports, cib=copy)
    return replace(
        ports,
        cib=copy,
        open_agent_runner=lambda: _ValidatingOnly(ports.open_agent_runner()),
        daemon=_AskedOnly(ports.daemon),
        files=_ReadOnly(ports.files),
        open_node=_refuse,
        open_peers=_refuse,
        open_engine_tools=_refuse,
        open_report_files=_refuse,
        open_alerts=_refuse,
        open_drbd=_refuse,
    )


def _refuse() -> NoReturn:
    message = (
        "this command does more than edit the configuration, and cannot be part of a batch or of"
        " a configuration file"
    )
    raise refusal("not-an-edit", message)


class _AskedOnly(Daemon):
    def __init__(self, daemon: Daemon) -> None:
        self._daemon = daemon

    def ask(self, request: JsonRecord, *, timeout_ms: int = TIMEOUT_MS) -> JsonRecord:
        if request["do"] not in _QUESTIONS:
            _refuse()
        return self._daemon.ask(request, timeout_ms=timeout_ms)


class _ValidatingOnly:
    def __init__(self, runner: AgentRunner) -> None:
        self._runner = runner

    def run(self, run: AgentRun) -> AgentAnswer:
        return self._runner.run(run) if run.task == "validate-all" else _refuse()


class _ReadOnly:
    def __init__(self, files: TextFiles) -> None:
        self._files = files

    def read(self, path: str, *, bytes_max: int | None = None) -> str:
        return self._files.read(path, bytes_max=bytes_max)

    def names_in(self, path: str) -> tuple[str, ...] | None:
        return self._files.names_in(path)

    def exists(self, path: str) -> bool:
        return self._files.exists(path)

    def write(self, path: str, text: str) -> None:
        _refuse()
