"""OCF agents that Paceline ships: its own, and those that come only with Pacemaker's daemons.

They are scripts for /bin/sh, stored as PROVIDER/TYPE under `paceline` and `pacemaker`. An installed
agent of the same name takes precedence.
"""

import os

OWN_AGENTS = os.path.dirname(__file__)


def locate_agent(installed_folder: str, provider: str, agent_type: str) -> str:
    """Return the agent's file: in `installed_folder`, unless only we have one of that name.

    A provider or type that is a path leads wherever it points.
    """
    installed = os.path.join(installed_folder, provider, agent_type)
    if os.path.exists(installed):
        return installed
    own = os.path.join(OWN_AGENTS, provider, agent_type)
    return own if os.access(own, os.X_OK) else installed


def command_for_any_user(path: str) -> tuple[str, ...]:
    """Return the command that runs an agent, also for a user who cannot read our installation.

    One of our agents is passed to the shell as text. Any other is run by its path, so that its
    permissions apply.
    """
    real_path = os.path.realpath(path)
    if os.path.dirname(os.path.dirname(real_path)) != os.path.realpath(OWN_AGENTS):
        return (path,)
    with open(real_path, encoding="utf-8") as script:
        return ("/bin/sh", "-c", script.read(), path)
