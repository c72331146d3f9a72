"""The commands that an administrator gives a service: its check, its test and its hooks.

They are options in the service's record, which only a user with all rights can change.
"""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from paceline.model.secrecy.masking import masked_output
from paceline.model.service.services import ADDRESS_KIND
from paceline.model.text.safe_output import safe_output

CHECK_COMMAND, TEST_COMMAND = "check-command", "test-command"
ON_ACTIVE, ON_STANDBY = "on-active", "on-standby"
COMMANDS = (CHECK_COMMAND, TEST_COMMAND, ON_ACTIVE, ON_STANDBY)
CHECK_USER, CHECK_INTERVAL, CHECK_TIMEOUT = "check-user", "check-interval", "check-timeout"
HOOK_TIMEOUT = "hook-timeout"
KINDS = (ADDRESS_KIND, "unit", "web")
"""The kind of another package may have options of these names, with its own meaning."""
UNPRIVILEGED_USER = "nobody"
HOOK_TIMEOUT_MS = 60_000
TEST_TIMEOUT_MS = 20_000
"""Well within the minute that a node has for examining all of its services."""
COMMAND_LENGTH_MAX, LINE_LENGTH_MAX = 2_000, 200
_QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""")
_VARIABLE = re.compile(r"\$[A-Z][A-Z0-9_]+|\$\{[A-Z][A-Z0-9_]+\}|\$\(\w[^)]*\)")
_OF_SHELL = re.compile(r"[|<>;`]|&&|&(?!\S)|\$[\w{(]+")


@dataclass(frozen=True, slots=True, kw_only=True)
class UserCommand:
    """A command as it is run. `variables` are added to its environment."""

    argv: tuple[str, ...]
    timeout_ms: int
    user: str = "root"
    variables: tuple[tuple[str, str], ...] = ()


def parse_command(text: str) -> tuple[str, ...]:
    """Split a command at spaces, with a shell's quoting. Raises ValueError with the reason."""
    if len(text) > COMMAND_LENGTH_MAX or not text.isprintable():
        raise ValueError(f"a command is one line of up to {COMMAND_LENGTH_MAX} characters")
    try:
        argv = tuple(shlex.split(text))
    except ValueError:
        raise ValueError("the command ends inside quotes, or with a backslash") from None
    if found := _OF_SHELL.search(_QUOTED.sub("-", text)):
        raise ValueError(
            f"the command runs without a shell, so '{found[0]}' would only be an argument. "
            f"Use a script, or a shell: {shlex.join(('sh', '-c', text))}"
        )
    if not argv or not re.fullmatch(r"/[^=]+|[^/=-][^/=]*", argv[0]):
        raise ValueError("a command begins with the name or the absolute path of a program")
    return argv


def is_shell(program: str) -> bool:
    """Say whether a name or a path is that of a Bourne shell."""
    return bool(re.fullmatch(r"(a|ba|da|k|mk|z)?sh[0-9.]*", program.rpartition("/")[2]))


def find_literal_variable(argv: Sequence[str]) -> str:
    """Return a variable among a command's arguments that no shell will expand, or ""."""
    found = None if any(map(is_shell, argv)) else _VARIABLE.search(" ".join(argv))
    return found[0] if found else ""


def parse_user(name: str) -> str:
    """Return the name of an account. Raises ValueError."""
    if not re.fullmatch(r"\w[\w.@-]{0,63}", name, re.ASCII):
        raise ValueError(f"'{name}' is not the name of a user")
    return name


def service_variables(service: str, addresses: Sequence[str]) -> tuple[tuple[str, str], ...]:
    """Return what every command finds in its environment. `addresses` have no prefix length."""
    return (
        ("PACELINE_SERVICE", service),
        ("PACELINE_ADDRESS", next(iter(addresses), "")),
        ("PACELINE_ADDRESSES", " ".join(addresses)),
    )


def failure_text(status: int, output: str, *, has_timed_out: bool) -> str:
    """Return how a command failed, with its last line; "" if it did not. -N is for signal N."""
    if has_timed_out:
        how = "timed out"
    elif status:
        how = f"exit status {status}" if status > 0 else f"killed by signal {-status}"
    else:
        return ""
    line = output.strip().rpartition("\n")[2].strip()[: 10 * LINE_LENGTH_MAX]
    return f"{how}: {safe_output(masked_output(line))[:LINE_LENGTH_MAX]}" if line else how
