"""The overview's rows of services, which stand for their resources while those are well."""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from paceline.display.caveats import group_by_text, standing_caveats
from paceline.display.checks import state_of_checks
from paceline.display.overview.records import Item, Level, Overview, ServiceRow, worst
from paceline.display.overview.situation import Situation
from paceline.display.services import primitive_names, service_state, serving_nodes
from paceline.model.service.check_result import CheckResult
from paceline.model.service.check_settings import ServiceCheck
from paceline.model.service.services import part_label
from paceline.model.status import ClusterStatus
from paceline.services.checks.configured import read_all_checks
from paceline.services.checks.results import results_of, verdict_of
from paceline.services.maintenance import is_in_maintenance
from paceline.services.records import read_services


def with_services(
    overview: Overview,
    now: Situation,
    addresses: Mapping[str, str],
    targets: Mapping[str, str],
) -> Overview:
    """Return the overview with a row for each service of `service add`.

    `addresses` has the virtual IPs by resource, and `targets` each service's `failover`.
    """
    configuration, status = now.snapshot.configuration, now.snapshot.status
    services = read_services(configuration)
    if not services:
        return overview
    checks, levels = read_all_checks(configuration), _levels_of_problems(overview)
    items: dict[str, list[Item]] = {}
    for item in (*overview.inactive, *(x for each in overview.columns for x in each.items)):
        items.setdefault(item.name, []).append(item)
    doubts = {each.service: each.text for each in overview.failovers if each.level != Level.WELL}
    rows, verdicts, folded, labels = [], {}, set[Item](), dict[str, str]()
    for name, service in sorted(services.items()):
        main, parts = service.resources[0], primitive_names(now.view, service.resources)
        own = [item for part in parts for item in items.get(part, ())]
        nodes = serving_nodes(now.view, service.resources)
        state = service_state(now.view, main, nodes)
        if is_in_maintenance(configuration, service):
            state = "maintenance"
        results = _results(status, checks.get(main, ()))
        verdicts[name] = verdict_of(results)
        check = state_of_checks(checks.get(main, ()), results)
        is_in_doubt = name in doubts or check not in ("passing", "waiting", "none")
        found = [*levels.get(main, ()), Level.WARNING if is_in_doubt else Level.WELL]
        rows.append(
            ServiceRow(
                name=name,
                resource=main,
                level=_level(state, own, found),
                state=state,
                addresses=tuple(addresses[part] for part in parts if part in addresses),
                nodes=nodes,
                # For its first seconds, an outage is newer than the last result.
                check=check if nodes or (results and check != "passing") else "-",
                failover=targets.get(name, "-"),
            )
        )
        labels |= {part: part_label(name, part) for part in parts}
        usual = Level.OFF if state == "disabled" else Level.WELL
        folded.update(item for item in own if item.level is usual and not item.fail_count)

    def fold(items: Iterable[Item]) -> tuple[Item, ...]:
        return tuple(replace(x, is_folded=x in folded, label=labels.get(x.name, "")) for x in items)

    reasons = group_by_text(
        (name, text.removeprefix(name)) for name, text in sorted(doubts.items())
    )
    power = {each.service: each.caveat for each in overview.failovers}
    return replace(
        overview,
        services=tuple(rows),
        failover_warnings=tuple(", ".join(names) + text for text, names in reasons.items()),
        caveats=tuple(standing_caveats(services, power, verdicts)),
        columns=tuple(replace(each, items=fold(each.items)) for each in overview.columns),
        inactive=fold(overview.inactive),
    )


def _results(status: ClusterStatus, checks: Sequence[ServiceCheck]) -> list[CheckResult]:
    return next((results_of(status, each) for each in checks if not each.fault), [])


def _levels_of_problems(overview: Overview) -> dict[str, list[Level]]:
    """Return what the problems mean for each top-level resource, so that its row agrees."""
    found: dict[str, list[Level]] = {}
    for concern in overview.roots:
        for impact in () if concern.acknowledged else concern.affected:
            level = concern.level if impact.is_down else Level.WARNING
            found.setdefault(impact.service, []).append(level)
    return found


def _level(state: str, items: Sequence[Item], problems: Sequence[Level]) -> Level:
    if state == "disabled":
        return Level.OFF
    if state == "down":  # During a planned move, its resources are only busy.
        return worst((Level.BUSY, *problems, *(each.level for each in items)))
    return worst((*problems, Level.WARNING if state == "maintenance" else Level.WELL))
