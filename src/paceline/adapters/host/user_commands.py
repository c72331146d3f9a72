"""Prepare the commands of services on this node, and run a check or a test."""

import os
from collections.abc import Mapping

from paceline.adapters.host.systemctl import SEARCH_PATH
from paceline.adapters.process.as_user import ENV, words_as_user
from paceline.adapters.process.root_programs import check_scripts, keep_root_folders, root_command
from paceline.adapters.process.run_command import RC_NOT_STARTED, run_bounded
from paceline.adapters.process.user_ids import ids_of
from paceline.model.service.user_commands import UserCommand
from paceline.ports.host_calls import HostChanged

OUTPUT_BYTES_MAX = 64 * 1024


def program_environment(own: Mapping[str, str]) -> dict[str, str]:
    """Return what programs get of this process's environment: PATH and Paceline's variables."""
    return {
        "PATH": ":".join(filter(None, (own.get("PATH"), SEARCH_PATH))),
        "LC_ALL": "C.UTF-8",
        **{name: value for name, value in own.items() if name.startswith("PACELINE_")},
    }


def prepare_command(
    command: UserCommand, base: Mapping[str, str]
) -> tuple[tuple[str, ...], dict[str, str]]:
    """Return the arguments and the environment to start. Raises ValueError if it may not run."""
    if not command.argv:
        raise ValueError("the command is empty")
    if (ids := ids_of(command.user)) is None:
        raise ValueError(f"the user {command.user} does not exist")
    argv = root_command(command.argv, base["PATH"], command.user, ids)
    if os.getcwd() != "/":  # Under systemd it is, which saves each check one more program.
        argv = (ENV, "--chdir=/", *argv)
    home = os.path.expanduser(f"~{command.user}")
    # A wrapper such as `timeout`, or a script, looks up further programs.
    own = {"HOME": home, "PATH": keep_root_folders(base["PATH"])}
    return words_as_user(argv, ids), {**base, **own, **dict(command.variables)}


def why_refused(user: str, argv: tuple[str, ...], base: Mapping[str, str]) -> str:
    """Return why a command would not be started, or its script would be misread; else ""."""
    try:
        prepare_command(UserCommand(argv=argv, user=user, timeout_ms=0), base)
        check_scripts(argv, base["PATH"])
    except (OSError, ValueError) as error:
        return str(error)
    return ""


def run_user_command(command: UserCommand, base: Mapping[str, str]) -> HostChanged:
    """Run a command to its end, and end what it has left in its process group."""
    try:
        argv, environment = prepare_command(command, base)
    except (OSError, ValueError) as error:
        return HostChanged(status=RC_NOT_STARTED, err=str(error), is_refused=True)
    done = run_bounded(
        argv,
        environment,
        command.timeout_ms,
        output_bytes_max=OUTPUT_BYTES_MAX,
        is_probe=True,
        job_label=os.path.basename(command.argv[0]),
    )
    return HostChanged(
        status=done.rc,
        err=(done.out or done.err).decode(errors="replace"),
        has_timed_out=done.has_timed_out,
        is_refused=bool(done.err),
    )
