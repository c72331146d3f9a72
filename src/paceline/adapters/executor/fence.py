"""Fence agents: options on standard input as `name=value`, answers by exit status and output.

Source: "Fence Agent API" (FenceAgentAPI.md of ClusterLabs/fence-agents) and the `pcmk_*`
parameters in pacemaker-fenced(7). Linux-HA's plug-ins are made to look alike (`fence_plugins`).
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path

from paceline.adapters.executor.environment import OPERATION_VARIABLE
from paceline.adapters.executor.fence_ipmi import hide_ipmi_secrets
from paceline.adapters.executor.fence_plugins import PROGRAM, PROGRAM_IN_WORDS, PluginCall
from paceline.adapters.process.spawn import OUTPUT_BYTES_MAX, Command
from paceline.model.identifiers import NodeName
from paceline.model.values.agent_name import is_fence_plugin

CONTROL_PREFIX = "pcmk_"
"""Parameters for the manager, not for the agent."""
_CONTROL_NAMES = frozenset({"priority", "provides", "stonith-timeout"})
LIST_BYTES_MAX = 4 * 1024 * 1024
"""What an agent lists is kept whole: a node may stand anywhere among 100,000 machines."""
_AS_FENCER = {"PCMK_service": "pacemaker-fenced"}
"""Agents then leave time limits to the cluster (`disable_timeout` in their manuals). Their own are
20 or 30 s: less than slow devices take, and than sbd's `msgwait` often is."""
_LINE_BREAK = re.compile(r"[\r\n]")
_AGENT_NAME = re.compile(r"[A-Za-z0-9_.-]+")


def find_fence_agent(folders: Iterable[Path], agent_type: str) -> Path | None:
    """Return where the agent's program is; None where it is not installed or no such name."""
    name = PROGRAM if is_fence_plugin(agent_type) else agent_type
    if not _AGENT_NAME.fullmatch(name):
        return None
    return next((folder / name for folder in folders if (folder / name).is_file()), None)


def missing_program(agent_type: str) -> str:
    """Return in words what a node lacks where the agent is not found."""
    if is_fence_plugin(agent_type):
        return f"{PROGRAM_IN_WORDS}, which runs {agent_type},"
    return f"fence agent {agent_type}"


def find_plugin_call(
    agent_type: str, task: str, parameters: tuple[tuple[str, str], ...]
) -> PluginCall | None:
    """Return how a plug-in does this task; None for a fence agent."""
    if not is_fence_plugin(agent_type):
        return None
    return PluginCall(agent_type, agent_options(task, dict(parameters)))


def fence_command(
    path: Path,
    *,
    operation_id: str,
    task: str,
    target: NodeName,
    parameters: tuple[tuple[str, str], ...],
    timeout_ms: int,
    base: Mapping[str, str],
    plugin: PluginCall | None = None,
) -> Command:
    """Return how to run a fence agent for this task; `target` is for the diagnosis.

    Raises PluginCallError.
    """
    call = hide_ipmi_secrets(path.name, agent_options(task, dict(parameters)))
    command = Command(
        argv=(*call.launcher, str(path)),
        environment={**base, **call.environment, **_AS_FENCER, OPERATION_VARIABLE: operation_id},
        timeout_ms=timeout_ms,
        name=f"{path.name}_{task}_{target or 'device'}",
        input=_input(call.options),
        output_bytes_max=LIST_BYTES_MAX if task == "list" else OUTPUT_BYTES_MAX,
        prints_data=task in ("list", "metadata"),
    )
    if plugin is None:
        return command
    return replace(
        command,
        argv=plugin.words(path),
        environment={**plugin.environment, **command.environment},
        input=b"",
        prints_data=plugin.lists_hosts,
    )


def agent_options(task: str, parameters: Mapping[str, str]) -> dict[str, str]:
    """Return the options that the agent reads: its own parameters and the action.

    Who fences has put the target among the parameters. Those for the manager do not go to the
    agent; `pcmk_<task>_action` replaces the action. What would be two lines is left out.
    """
    options = {
        name: value
        for name, value in parameters.items()
        if not name.startswith(CONTROL_PREFIX)
        and name not in _CONTROL_NAMES
        and not _LINE_BREAK.search(name + value)
    }
    options["action"] = parameters.get(f"{CONTROL_PREFIX}{task}_action") or task
    return options


def _input(options: Mapping[str, str]) -> bytes:
    return "".join(f"{name}={value}\n" for name, value in sorted(options.items())).encode()
