"""Run the design check with what the agents and the nodes say."""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING

from paceline.cib.agents.parse import parse_metadata
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.foresight.design.check import check_design
from paceline.foresight.design.members import members_of
from paceline.foresight.design.mistake import DesignCheck, Mistake
from paceline.foresight.design.settings import Advice
from paceline.foresight.design.software import Needs, NodeSoftware, needs_of
from paceline.model.configuration import Configuration
from paceline.model.errors import InPlaceError, InvalidRequestError, PacelineError
from paceline.model.snapshot import Snapshot
from paceline.model.status import NodeKind
from paceline.model.values.agent_name import AgentName
from paceline.ports.agents import AgentLibrary, AgentMetadataError
from paceline.ports.cib_store import CibSnapshot

if TYPE_CHECKING:
    from paceline.ports.host_calls import HostInspected
    from paceline.ports.peers import Peers

INSPECT_MS_MAX = 1000
"""How long a change waits to hear whether the nodes have a new resource's programs."""
WARNINGS_MAX = 5
"""Per change; `paceline overview` lists all."""


def design_of(snapshot: Snapshot, agents: AgentLibrary) -> DesignCheck:
    """Return the design check of a cluster or a file. It asks no other node."""
    configuration = snapshot.configuration
    advice = advice_of(configuration, agents)
    nodes = {
        each.node: NodeSoftware(
            missing=frozenset(each.missing), enabled=frozenset(each.enabled_units)
        )
        for each in snapshot.status.reports
        if each.has_checked_needs
    }
    return check_design(configuration, advice=advice, nodes=nodes)


def advice_of(configuration: Configuration, agents: AgentLibrary) -> Advice:
    """Return the actions of the configured OCF agents, as far as they are installed here."""
    advice = {}
    for agent in {each.primitive.agent for each in members_of(configuration) if each.ocf_type}:
        with contextlib.suppress(AgentMetadataError, ValueError):
            name = AgentName(standard="ocf", provider=agent.provider, type=agent.agent_type)
            if not name.is_path:
                advice[agent] = parse_metadata(name, agents.metadata(name)).actions
    return advice


def warnings_for_change(
    before: CibSnapshot,
    after: bytes,
    load_agents: Callable[[], AgentLibrary],
    open_peers: Callable[[], "Peers"],
) -> list[str]:
    """Return a warning for each mistake that the configuration `after` has and `before` has not."""
    try:
        old, new = read_configuration(before.document), read_configuration(after)
    except InvalidRequestError:  # A damaged configuration may be replaced.
        return []
    if before.is_partial:
        return []
    members = before.status.nodes if before.status is not None else ()
    online = [each.name for each in members if each.kind is NodeKind.MEMBER and each.is_online]
    alerts = list(_alert_warnings(open_peers, online, before.document, after))
    if _design(old) == _design(new):
        return alerts
    advice: Advice = {}
    with contextlib.suppress(InPlaceError):  # It would make the caller repeat the change.
        advice = advice_of(new, load_agents())
    nodes = dict(_inspect(open_peers, online, _added(needs_of(old), needs_of(new))))
    found = check_design(new, advice=advice, nodes=nodes).mistakes
    known = {each.title for each in check_design(old, advice=advice).mistakes} if found else set()
    texts = [*alerts, *(_warning(each) for each in found if each.title not in known)]
    if len(texts) > WARNINGS_MAX:
        more = len(texts) - WARNINGS_MAX + 1
        return [*texts[:-more], f"{more} more design mistakes; 'paceline overview' lists them"]
    return texts


def _design(configuration: Configuration) -> tuple[object, ...]:
    defaults = configuration.operation_defaults, configuration.resource_defaults
    return configuration.resources, configuration.constraints, configuration.tags, *defaults


def _added(old: Needs, new: Needs) -> Needs:
    """Return the new programs and units. The nodes report missing agents a few seconds later."""
    programs = {each for each in new.programs if ":" not in each} - set(old.programs)
    return Needs(
        programs=tuple(sorted(programs)), units=tuple(sorted(set(new.units) - set(old.units)))
    )


def _inspect(
    open_peers: Callable[[], "Peers"], nodes: Sequence[str], needs: Needs
) -> Iterator[tuple[str, NodeSoftware]]:
    for node, host in _ask(open_peers, nodes, needs):
        missing = (e for e in needs.programs if not host.programs.keys() & e.split("|"))
        enabled = (name for name, unit in host.units.items() if unit.is_enabled)
        yield node, NodeSoftware(missing=frozenset(missing), enabled=frozenset(enabled))


def _alert_warnings(
    open_peers: Callable[[], "Peers"], nodes: Sequence[str], before: bytes, after: bytes
) -> Iterator[str]:
    """Name the new alert programs that cannot be started. pcs accepts any path."""
    added = sorted(_alert_programs(after) - _alert_programs(before))
    for node, host in _ask(open_peers, nodes, Needs(programs=tuple(added))):
        for fault in filter(None, map(host.find_fault, added)):
            yield f"An alert program cannot run on {node}: {fault}"


def _alert_programs(document: bytes) -> set[str]:
    if b"<alert" not in document:  # Parsing a large configuration again takes time.
        return set()
    alerts = parse_cib(document).iterfind("configuration/alerts/alert")
    return {path for each in alerts if (path := each.get("path", "")).startswith("/")}


def _ask(
    open_peers: Callable[[], "Peers"], nodes: Sequence[str], needs: Needs
) -> Iterator[tuple[str, "HostInspected"]]:
    """Ask the nodes. A warning is not worth a long wait, so one that is silent is left out."""
    if not nodes or needs == Needs():
        return
    from paceline.ports.host_calls import HostInspected, InspectHost

    names = tuple(name for each in needs.programs for name in each.split("|"))
    asked = [(node, InspectHost(programs=names, units=needs.units)) for node in nodes]
    with contextlib.suppress(PacelineError):
        for node, host in open_peers().ask(asked, HostInspected, wait_ms_max=INSPECT_MS_MAX):
            if isinstance(host, HostInspected):
                yield node, host


def _warning(mistake: Mistake) -> str:
    commands = "".join(f"\n  {each}" for each in mistake.commands)
    title = mistake.title.replace("nothing", "Nothing", mistake.title.startswith("nothing"))
    return f"{title}. {mistake.consequence} {mistake.remedy}{':' if commands else '.'}{commands}"
