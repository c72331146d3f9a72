"""Tell whether an agent or a program is installed, without running it."""

import os
import shutil
from collections.abc import Mapping

from paceline.adapters.agents.metadata import MADE_UNIT_FOLDERS, fence_folders
from paceline.adapters.executor.environment import SYSTEM_PATH, AgentFolders
from paceline.adapters.executor.fence_plugins import PROGRAM
from paceline.adapters.executor.service import UNIT_FOLDERS, has_unit_file, script_path
from paceline.adapters.own_agents import locate_agent
from paceline.model.values.agent_name import AgentName, is_fence_plugin, parse_agent_name

BUILT_IN = "ocf:pacemaker:remote"
"""The daemon does this agent's work itself."""


def is_installed(name: str, folders: AgentFolders, environment: Mapping[str, str]) -> bool:
    """Say whether a full agent name, an absolute path or a program on the agents' PATH exists."""
    if ":" not in name or name.startswith("/"):
        return shutil.which(name, path=folders.variables.get("PATH") or SYSTEM_PATH) is not None
    try:
        return name == BUILT_IN or _has_agent(parse_agent_name(name), folders, environment)
    except ValueError:
        return True  # Nothing is known about such a name, so nothing is reported.


def _has_agent(agent: AgentName, folders: AgentFolders, environment: Mapping[str, str]) -> bool:
    if agent.standard == "ocf":
        path = locate_agent(f"{folders.ocf_root}/resource.d", agent.provider, agent.type)
        return os.access(path, os.X_OK)
    if agent.standard == "stonith":
        program = PROGRAM if is_fence_plugin(agent.type) else agent.type
        places = (*folders.fence, *fence_folders(environment))
        return any(os.access(f"{place}/{program}", os.X_OK) for place in places)
    if agent.standard != "systemd" and script_path(folders.lsb, agent.type).exists():
        return True
    return agent.standard != "lsb" and has_unit_file(agent.type, UNIT_FOLDERS + MADE_UNIT_FOLDERS)
