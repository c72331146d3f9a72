"""The output of agents: how it is shortened, and how a failed tool call is noted in it."""

import re

AGENT_LOG_FILES = ("agents.log.1", "agents.log")
"""The files in the log folder that keep it, oldest first."""
EXIT_REASON_PREFIX = "ocf-exit-reason:"
LEFT_OUT = "\n[... output left out ...]\n"
TOOL_FAILED = "tool call failed: "
"""What a line begins with that names a failed call of `crm_attribute` or another tool."""
_NO_SUCH = "105"
"""The exit status of a query for something that is not set. Agents expect that answer."""
_TOOL_CALL = re.compile(rf"^{TOOL_FAILED}(\S+) .*? \[exit (\d+)\] ?(.*)$", re.MULTILINE)


def shortened(output: str, characters_max: int) -> str:
    """Return the output, or its start and its end if it is longer than `characters_max`."""
    if len(output) <= characters_max:
        return output
    room = characters_max - len(LEFT_OUT)
    return f"{output[: room // 4]}{LEFT_OUT}{output[room // 4 - room :]}"


def tool_call_line(tool: str, arguments: str, status: int, error: str) -> str:
    """Return the line for a tool call that ended with an error."""
    return f"{TOOL_FAILED}{tool} {arguments or '-'} [exit {status}] {error}".replace("\n", " ")


def find_tool_error(output: str) -> str:
    """Return the last failed tool call in an output, "" if there is none.

    Its arguments are left out: they may hold values that the status must not show.
    """
    for tool, status, error in reversed(_TOOL_CALL.findall(output)):
        if status != _NO_SUCH:
            message = error.removeprefix(f"{tool}: ")
            return f"its call of {tool} failed with exit status {status}: {message}".rstrip(": ")
    return ""
