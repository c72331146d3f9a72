"""What the API service keeps loaded: the commands that agents, monitoring and people run all day.

Any other command loads its own modules after the fork. That takes it some milliseconds, and no
memory afterwards.
"""

import gc
import pkgutil
from collections.abc import Mapping, Sequence
from importlib import import_module

from paceline.commands.dispatch.table import commands_in
from paceline.commands.tools.table import TOOLS, load_tool
from paceline.runtime.wiring import make_node

COMMANDS = (
    "status.status",
    "overview",
    "monitoring.health",
    "monitoring.metrics",
    "service.verify",
)
"""Each node runs the last twice a minute, and loading it costs as much as running it."""
PRELOADED = (
    ("status",),
    ("overview",),
    *(("monitoring", x) for x in ("health", "metrics", "troubles")),
)
"""The words of the others. They only read, so a service whose files were replaced runs them."""
RARE_TOOLS = frozenset({"crm_simulate", "crm_diff", "crm_shadow", "cibsecret", "iso8601"})
PACKAGES = ("paceline.scheduler",)
MODULES = (
    "paceline.adapters.host.node_name",
    "paceline.adapters.programs.drbd",
    "paceline.adapters.programs.quorumtool",
    "paceline.commands.status.warnings",
    "paceline.commands.tools.stored_attributes",
    "paceline.model.text.file_text",
    "paceline.runtime.node_actions",
    "paceline.runtime.peer_client",
)
"""Packages and modules that those commands import only when they run."""


def is_preloaded(words: Sequence[str]) -> bool:
    """Say whether a command line is one of the frequent commands, with options only."""
    return tuple(word for word in words if not word.startswith("-")) in PRELOADED


def warm_up(environment: Mapping[str, str]) -> None:
    """Load the frequent commands, and prepare the memory to be shared with forked processes."""
    for module in COMMANDS:
        commands_in(module)
    for name, row in TOOLS.items():
        if row.module and name not in RARE_TOOLS:
            load_tool(name)
    for package in PACKAGES:
        for found in pkgutil.walk_packages(import_module(package).__path__, f"{package}."):
            import_module(found.name)
    for module in MODULES:
        import_module(module)
    make_node(environment)
    # A collection would write to every object that is not frozen, and so copy all shared pages.
    gc.collect()
    gc.freeze()
