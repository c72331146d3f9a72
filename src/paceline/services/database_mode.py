"""Make a stored database adaptive if nobody has chosen its mode.

Until 0.7.0 such a service was asynchronous, and its record names no mode. It names the default
limit on lag, so only another limit shows a choice. A setting that lets commits through without a
standby is a choice too.
"""

from collections.abc import Collection
from dataclasses import replace

from paceline.cib.diff.preserve import with_comments
from paceline.cib.edit.resources import iterate_resources, primitives_of
from paceline.cib.nvsets import update_first_set
from paceline.cib.options.service_meta import OPTIONS
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib
from paceline.model.configuration import Configuration
from paceline.model.postgresql.guarantee import LAG_BYTES_DEFAULT, MODE_VALUES, Mode, read_policy
from paceline.model.postgresql.own_settings import find_conflict, parse_settings
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, NodeKind
from paceline.services.databases import Database, find_parameters, read_databases
from paceline.services.records import options_text, read_services
from paceline.services.survey import Survey

_RECORDED_LIMIT = "1MB"


def find_without_mode(configuration: Configuration) -> dict[str, Service]:
    """Return the services that are asynchronous only by default, by their database's id."""
    services = {each.resources[0]: each for each in read_services(configuration).values()}
    return {
        name: services[top]
        for name, top, parameters in find_parameters(configuration)
        if top in services and not _is_chosen(services[top], parameters)
    }


def _is_chosen(service: Service, parameters: dict[str, str]) -> bool:
    policy, answers = read_policy(parameters), service.answers
    try:
        settings = parse_settings(parameters.get("settings", ""))
    except ValueError:
        return True
    return bool(
        service.built_in_kind != "postgresql"
        or answers.get("mode")
        or answers.get("synchronous")
        or answers.get("max-lag", _RECORDED_LIMIT) != _RECORDED_LIMIT
        or policy.mode is not Mode.ASYNCHRONOUS
        or policy.lag_bytes_max not in (None, LAG_BYTES_DEFAULT)
        or find_conflict(settings, is_synchronous=True)
    )


def find_waiting(configuration: Configuration, status: ClusterStatus) -> dict[str, str]:
    """Return each database without a mode, with what keeps it asynchronous now, or "".

    A node that is away may not be upgraded yet, and until then the user can still choose.
    """
    if not (names := find_without_mode(configuration)):
        return {}
    away = [x.name for x in status.nodes if x.kind is NodeKind.MEMBER and not x.is_online]
    resources, nodes = Survey(Snapshot(configuration=configuration, status=status)).unmanaged

    def why(database: Database) -> str:
        if away:
            return f"{away[0]} is offline"
        if nodes or database.name in resources:
            return f"{min(nodes, default='it')} is in maintenance or unmanaged"
        return _why_not_ready(database)

    return {x.name: why(x) for x in read_databases(configuration, status) if x.name in names}


def find_due(configuration: Configuration, status: ClusterStatus) -> list[str]:
    """Return those that may change as soon as all nodes are upgraded."""
    return [name for name, why in find_waiting(configuration, status).items() if not why]


def _why_not_ready(database: Database) -> str:
    """The agents must have reported, and no commit must have to wait for a standby's backlog."""
    asked = database.running or frozenset(database.policy.nodes)  # One may be starting.
    if silent := sorted(asked - database.reports.keys()):
        return f"the agent on {silent[0]} has not reported yet"
    streaming = filter(database.is_streaming, database.standbys)
    lagging = [each for each in streaming if each not in database.guarantee.nodes]
    return f"the standby on {lagging[0]} lags" if lagging else ""


def waiting_text(why: str) -> str:
    """Return a clause about a result of `find_waiting`."""
    return f"is still asynchronous, because {why or 'the upgrade of the cluster is not complete'}"


def with_adaptive_mode(running: bytes, databases: Collection[str]) -> bytes | None:
    """Return the configuration after `service update --mode adaptive`; None if none needs it."""
    root = parse_cib(running)
    return with_comments(root, running) if _make_adaptive(root, databases) else None


def keep_waiting_commits(root: Element, running: Element) -> list[str]:
    """Keep an old export or backup from making databases asynchronous again. Return their ids."""
    if root.find(".//primitive/instance_attributes/nvpair[@name='initial_primary']") is None:
        return []
    present = find_parameters(read_configuration(running))
    waiting = [x for x, _, values in present if read_policy(values).mode is not Mode.ASYNCHRONOUS]
    return _make_adaptive(root, waiting)


def _make_adaptive(root: Element, databases: Collection[str]) -> list[str]:
    found = find_without_mode(read_configuration(root))
    names = [name for name in databases if name in found]
    services = {found[name].resources[0]: found[name] for name in names}
    parameters = {"synchronous": MODE_VALUES[Mode.ADAPTIVE], "max_lag": ""}
    for clone in [each for each in iterate_resources(root) if each.get("id") in services]:
        service = services[clone.get("id", "")]
        chosen = replace(service, answers={**service.answers, "mode": Mode.ADAPTIVE, "max-lag": ""})
        update_first_set(root, clone, "meta_attributes", {OPTIONS: options_text(chosen)})
        update_first_set(root, primitives_of(clone)[0], "instance_attributes", parameters)
    return names
