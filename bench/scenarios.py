"""What is measured: the failover scenarios, and the figures of each."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

VIRTUAL_IP = "192.168.222.30"
PAGE = f"http://{VIRTUAL_IP}/"


@dataclass(frozen=True, slots=True, kw_only=True)
class Figure:
    """One figure: `key` in a measurement's row, in seconds."""

    key: str
    title: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Scenario:
    """One thing that is done to the cluster. `session` is what runs: `full` or `vip`.

    `full`: the address and the web server. `vip`: the address alone, while a web server that the
    cluster does not know runs on every node, so that the outage is the address's alone.

    `timers`: `token` is 1000 ms on both sides; `default` is what each side's `cluster setup` leaves
    on bare metal, which without fencing are Corosync's default timers; `tuned` is what
    `paceline tune` sets, with the same corosync.conf and fencing delays for the peer.

    `fence_call_s` is added to every call of the fence agent, from the creation of the device on.
    """

    name: str
    session: str
    act: str
    monitor: str
    figures: tuple[Figure, ...]
    timers: str = "token"
    is_fenced: bool = False
    fence_call_s: int = 0

    @property
    def cluster(self) -> tuple[object, ...]:
        """Equal for scenarios that can run on one cluster."""
        return (self.session, self.monitor, self.timers, self.is_fenced, self.fence_call_s)


def _crash(name: str, timers: str) -> Scenario:
    figure = Figure(key="outage", title="power cut, no fencing")
    return Scenario(
        name=name, session="full", act="crash", monitor="1min", figures=(figure,), timers=timers
    )


def _hang(name: str, timers: str) -> Scenario:
    figures = (
        Figure(key="worker2", title="hang, fenced by IPMI"),
        Figure(key="worker1", title="the same, for the other node (fence delay)"),
    )
    return Scenario(
        name=name,
        session="full",
        act="hang-each",
        monitor="1min",
        figures=figures,
        timers=timers,
        is_fenced=True,
    )


def _slow_hang(name: str, call_s: int) -> Scenario:
    usual = _hang(name, "default")
    first, second = usual.figures
    first = replace(first, title=f"{first.title}, each call of the agent takes {call_s} s longer")
    return replace(usual, figures=(first, second), fence_call_s=call_s)


VARIANTS = ("-slow", "-tuned")
"""A scenario whose name has such a suffix is also measured with the one that lacks it."""
SCENARIOS = (
    _hang("crash-fenced", "default"),
    _slow_hang("crash-fenced-slow", 3),
    _hang("crash-fenced-tuned", "tuned"),
    _crash("crash-default", "default"),
    _crash("crash-default-tuned", "tuned"),
    Scenario(
        name="crash",
        session="full",
        act="crash-each-role",
        monitor="1min",
        figures=(
            Figure(key="coordinator", title="power cut of the coordinator (DC), no fencing"),
            Figure(key="coordinator_decided", title="of that, from the membership to the start"),
            Figure(key="other", title="power cut of the other node, no fencing"),
            Figure(key="other_decided", title="of that, from the membership to the start"),
        ),
    ),
    Scenario(
        name="stop-vip",
        session="vip",
        act="stop",
        monitor="1min",
        figures=(Figure(key="outage", title="graceful stop, virtual IP only"),),
    ),
    Scenario(
        name="stop",
        session="full",
        act="stop",
        monitor="1min",
        figures=(Figure(key="outage", title="graceful stop, with Apache"),),
    ),
    Scenario(
        name="move-vip",
        session="vip",
        act="move",
        monitor="1min",
        figures=(Figure(key="outage", title="forced move, virtual IP only"),),
    ),
    Scenario(
        name="move",
        session="full",
        act="move",
        monitor="1min",
        figures=(Figure(key="outage", title="forced move, with Apache"),),
    ),
    Scenario(
        name="kill",
        session="full",
        act="kill",
        monitor="1s",
        figures=(Figure(key="outage", title="`kill -9` of Apache, monitor every 1 s"),),
    ),
    Scenario(
        name="coldstart",
        session="full",
        act="coldstart",
        monitor="1min",
        figures=(Figure(key="served", title="cold start, until the page is served"),),
    ),
)


def find_scenario(name: str) -> Scenario | None:
    """Return the scenario of this name."""
    return next((scenario for scenario in SCENARIOS if scenario.name == name), None)


Row = Mapping[str, float]
"""One measurement: figures by key, in seconds."""
