"""Add to the results of `service verify` what is wrong with the storage of a service.

Neither local data nor a full disk is a reason to prefer a node. So these are not published as
obstacles, which would steer moves.
"""

from collections.abc import Sequence

from msgspec import structs

from paceline.model.health.problem import Problem
from paceline.model.resource_tree import primitives_in, with_inner
from paceline.model.service.readiness import Obstacle, Readiness
from paceline.model.service.services import Service
from paceline.model.snapshot import Snapshot
from paceline.problems.hosts import disk_problem
from paceline.problems.local_data import local_data_problems


def with_data_faults(
    now: Snapshot, service: Service, results: Sequence[Readiness]
) -> list[Readiness]:
    """Return the results, those of this service with its local data and its short disks."""
    main = service.resources[0]
    tops = (x for x in with_inner(now.configuration.resources) if x.id in service.resources)
    parts = {each.id for each in primitives_in(tops)}
    examined = {each.node for each in results if each.resource == main}
    known = (*(x for x in now.status.readiness if x.node not in examined), *results)
    left = tuple(map(_as_obstacle, local_data_problems(service, known)))

    def judged(result: Readiness) -> Readiness:
        reports = (each for each in now.status.reports if each.node == result.node)
        disks = [x for each in reports for x in each.disks if parts & {*x.resources}]
        short = [(x.is_full, _as_obstacle(disk_problem(result.node, x))) for x in disks]
        return structs.replace(
            result,
            obstacles=(
                *result.obstacles,
                *(() if result.is_active and len(examined) > 1 else left),
                *(each for is_full, each in short if is_full),
            ),
            hints=(*result.hints, *(each for is_full, each in short if not is_full)),
        )

    return [judged(each) if each.resource == main else each for each in results]


def _as_obstacle(problem: Problem) -> Obstacle:
    first, *others = problem.remedies
    return Obstacle(
        code=problem.code,
        text=problem.title,
        evidence=tuple(f"{each.text}." for each in others),
        advice=first.text,
        command=first.command,
    )
