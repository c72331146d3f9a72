"""Run commands in place, in this process: with `-f FILE`, or where no node service answers."""

import os
import pwd
import sys
from collections.abc import Sequence
from dataclasses import replace

from paceline.adapters.host.own_build import full_version
from paceline.adapters.process.interrupts import SignalInterrupts
from paceline.cli.service_link import error_columns
from paceline.cli.short_life import working_folder
from paceline.cli.terminal import LocalTerminal
from paceline.commands.dispatch.run import Places, Session, run_words
from paceline.commands.request.contract import Ports
from paceline.runtime.progress import SpeakingTerminal
from paceline.runtime.wiring import (
    make_editor,
    make_managers,
    make_ports,
    make_processors,
    make_ssh,
)


def run_locally(program: str, words: Sequence[str]) -> int:
    """Run the words here and return the exit status; with `--wait=N` in a child process."""
    terminal = SpeakingTerminal(LocalTerminal(), program=program, columns=error_columns())
    session = Session(
        program=program,
        user=_user_name(),
        cwd=working_folder(),
        environment=dict(os.environ),
        is_terminal=sys.stdin.isatty(),
        waits=terminal,
        read_version=full_version,
    )

    def ports_for(places: Places) -> Ports:
        if places.limit_ms and places.cib_file is None:
            from paceline.adapters.process.detach import go_on_in_child  # few commands have a limit

            terminal.keep_limit(places.limit_ms, go_on_in_child())
        return _ports_here(places)

    try:
        return run_words(words, session=session, terminal=terminal, make_ports=ports_for)
    finally:
        terminal.end()


def _ports_here(places: Places) -> Ports:
    """Return the ports of a command that runs on the user's own terminal."""
    environment = places.session.environment
    return replace(
        make_ports(places),
        interrupts=SignalInterrupts(),
        open_editor=lambda: make_editor(environment),
        open_processors=make_processors,
        open_ssh=lambda: make_ssh(environment, places.session.waits),
        open_managers=lambda: make_managers(environment, places.session.waits),
    )


def _user_name() -> str:
    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return str(os.geteuid())
