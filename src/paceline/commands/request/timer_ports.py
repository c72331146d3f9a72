"""The ports for changing Corosync's timers, in a module that loads fast."""

from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from paceline.ports.engine_tools import EngineTools
    from paceline.ports.peers import Peers


class TimerPorts(NamedTuple):
    """What is needed to change Corosync's timers, and to tell the user."""

    read_conf: Callable[[], str]
    open_peers: "Callable[[], Peers]"
    open_engine_tools: "Callable[[], EngineTools]"
    now_ms: Callable[[], int]
    warn: Callable[[str], None]
