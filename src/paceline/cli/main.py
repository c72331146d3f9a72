"""`pcs` and `paceline`: send the words to this node's service and show what it answers.

Where no service answers, or a file stands for the cluster, the same handlers run in place. Only
what starts fast is imported here.
"""

import os
import sys
from collections.abc import Callable, Sequence

from paceline.cli.launcher import hand_over
from paceline.cli.short_life import collect_garbage_rarely, escape_unprintable, leave

PROGRAM_NAMES = ("pcs", "paceline")
ENTRY_POINTS = {
    "top": ("paceline.cli.top", "main"),
    "lab": ("paceline.lab.main", "main"),
    "demo": ("paceline.lab.demo.main", "main"),
    "learn": ("paceline.lab.learn.main", "main"),
    "install": ("paceline.cli.installing", "install"),
    "uninstall": ("paceline.cli.installing", "uninstall"),
    "sim": ("paceline.sim.cli", "main"),
}
"""First words that are long-lived programs of their own: `main(arguments) -> exit status`."""
LAB_MODULES = ("paceline.lab", "paceline.sim")
"""These are in the optional package paceline-lab."""
LAB_MISSING = """\
Error: 'paceline {command}' needs the package paceline-lab, which is not installed.
  Install it in the same version as paceline. './dev package' builds both:
    apt install ./paceline-lab_*.deb
    dnf install ./paceline-lab-*.rpm
"""
TOOL_VARIABLES = ("CIB_shadow", "CIB_file", "CIB_port", "CIB_user")


def main() -> int:
    """Run the command line; return the exit status of a long-lived program, or end the process."""
    program = os.path.basename(sys.argv[0])
    program = program if program in PROGRAM_NAMES else "pcs"
    words = sys.argv[1:]
    hand_over(program, words)
    escape_unprintable()
    if words[:1] == ["help"] and words[1:2] and words[1] in (*ENTRY_POINTS, "simulate"):
        words = [*words[1:], "--help"]
    if words and words[0] in ENTRY_POINTS:
        return _run_program(words)
    try:
        status = _run_command(program, words)
    except BrokenPipeError:
        status = 1
    except KeyboardInterrupt:
        status = 130
    return leave(status)


def _run_command(program: str, words: Sequence[str]) -> int:
    """Let the service run the words where it can, and do it here where it cannot."""
    # A call that a worker has answered does not need these, and `json` is slow to load.
    from paceline.adapters.clients.command_socket import NOT_SERVED, is_shut_out
    from paceline.cli.service_link import ask_service

    if words and words[0] == "simulate":
        return _with_examples(words, _simulate)
    if not _is_in_place(words):
        if not _check_variables(program):
            return 1
        status = ask_service(program, words)
        if status is not None:
            return status
    collect_garbage_rarely()
    from paceline.cli.local import run_locally

    status = run_locally(program, words)
    if status != 0 and not _is_in_place(words) and is_shut_out(os.environ):
        sys.stderr.write(f"{NOT_SERVED}\n")
    return status


def _check_variables(program: str) -> bool:
    """Warn of variables that only the low-level tools obey; return whether to go on.

    A shadow copy is for rehearsing, so there the command must not reach the cluster at all.
    """
    found = [name for name in TOOL_VARIABLES if os.environ.get(name)]
    if "CIB_shadow" in found:
        sys.stderr.write(
            f"Error: CIB_shadow is set, but {program} would work on the running cluster. Unset it, "
            f'or use:  {program} -f "$(crm_shadow --file)" ...\n'
        )
        return False
    for name in found:
        sys.stderr.write(f"Warning: {program} ignores {name} and works on the local cluster\n")
    return True


def _simulate(words: list[str]) -> int:
    collect_garbage_rarely()
    words = ["--json" if word == "--output-format=json" else word for word in words]
    if {"--json", "--batch"} & set(words):
        from paceline.cli.simulating_json import main as simulate
    else:
        from paceline.cli.simulating import main as simulate
    return simulate(words)


def _run_program(words: Sequence[str]) -> int:
    from importlib import import_module

    module, function = ENTRY_POINTS[words[0]]
    try:
        status = _with_examples(words, getattr(import_module(module), function))
    except ModuleNotFoundError as error:
        if not (error.name or "").startswith(LAB_MODULES):
            raise
        sys.stderr.write(LAB_MISSING.format(command=words[0]))
        return 1
    except BrokenPipeError:
        _silence_stdout()
        return 1
    except KeyboardInterrupt:
        return 130
    return status


def _with_examples(words: Sequence[str], run: Callable[[list[str]], int]) -> int:
    """Run a program that has its own --help, and add the examples to that help."""
    own = words[: words.index("--")] if "--" in words else words
    if not {"-h", "--help"} & set(own):
        return run(list(words[1:]))
    try:
        status = run(list(words[1:]))
    except SystemExit as end:  # argparse ends so after its help
        if end.code:
            raise
        status = 0
    if status == 0:
        from paceline.commands.dispatch.examples import program_examples

        print(program_examples(own))
    return status


def _is_in_place(words: Sequence[str]) -> bool:
    """Say whether the service need not be asked: a file stands for the cluster, or help is wanted.

    What else runs as the user (`Command.is_in_place`), the service says.
    """
    if not words or words[0] == "help":
        return True
    for word in words:
        if word == "--":
            break
        if word in ("-h", "--help", "--version") or word.startswith(("-f", "--corosync_conf")):
            return True
    return False


def _silence_stdout() -> None:
    """Keep the interpreter from complaining at exit when nobody reads our output any more."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


if __name__ == "__main__":
    sys.exit(main())
