"""Word the problems of services for people who know only `service add`.

They have never made a clone or set a score. Ids, subjects and commands stay exact, and
`paceline why` has the scheduler's reasons.
"""

import re
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from paceline.model.configuration import Clone, Configuration
from paceline.model.health.problem import Impact, Problem
from paceline.model.resource_tree import with_inner
from paceline.model.service.services import Service, part_noun
from paceline.services.records import read_services

_WITH_REASONS = ("service-down", "resource-changing", "resource-stopped")
"""The cause of these is the scheduler's reasons."""
_OF_PARTS = (*_WITH_REASONS, "resource-failed")
"""The titles of these name a service's resources."""
_WORD = re.compile(r"`[^`]*`|\w[\w-]*(?:\.[\w-]+)*")
"""A command, which is in backticks, is one word: it needs the exact ids."""
_INTERNAL = re.compile(r"(?i)(?<![\w-])(?:scores?|clone|unclean)(?![\w-])")


def in_service_terms(
    configuration: Configuration, problems: Sequence[Problem]
) -> tuple[Problem, ...]:
    """Return the root causes, with services under their names and without internal terms."""
    services = read_services(configuration).values() if problems else ()
    owners = {name: each for each in services for name in each.resources}
    if not owners:
        return tuple(problems)
    tops = [each for each in with_inner(configuration.resources) if each.id in owners]
    terms = _Terms(
        owners,
        cloned={each.id: each.child.id for each in tops if isinstance(each, Clone)},
        parts=owning_services(configuration),
    )
    return tuple(map(terms.reword, problems))


def owning_services(configuration: Configuration) -> dict[str, str]:
    """Return the name of the service that each resource belongs to, if there is one."""
    owners = {
        x: name for name, each in read_services(configuration).items() for x in each.resources
    }
    tops = (each for each in with_inner(configuration.resources) if each.id in owners)
    return {part.id: owners[top.id] for top in tops for part in with_inner((top,))}


class _Terms:
    def __init__(
        self, owners: Mapping[str, Service], *, cloned: Mapping[str, str], parts: Mapping[str, str]
    ) -> None:
        self._owners, self._parts = owners, parts
        self._names = {name: self._service_of(name) or child for name, child in cloned.items()}

    def reword(self, problem: Problem) -> Problem:
        title, cause = problem.title, problem.cause
        if problem.code in _WITH_REASONS and problem.subject.name in self._parts:
            title = re.sub("promoted instance", "primary", title)
            cause = " ".join(x for x in re.split(r"(?<=\.) ", cause) if not _INTERNAL.search(x))
        title = self._renamed(title)
        if problem.code in _OF_PARTS:  # What follows in parentheses is the agent's own words.
            own, bracket, said = title.partition(" (")
            title = _WORD.sub(lambda word: self._described(word[0]), own) + bracket + said
        return replace(
            problem,
            title=title,
            cause=self._renamed(cause),
            affected=tuple(self._named(each, problem.affected) for each in problem.affected),
            consequences=tuple(map(self.reword, problem.consequences)),
        )

    def _service_of(self, resource: str) -> str:
        """Return the service whose main resource this is, or ""."""
        service = self._owners[resource]
        return service.name if service.resources[0] == resource else ""

    def _renamed(self, text: str) -> str:
        return _WORD.sub(lambda word: self._names.get(word[0], word[0]), text)

    def _described(self, resource: str) -> str:
        service = self._parts.get(resource, "")
        noun = part_noun(service, resource)
        return f"the {noun} of {service}" if noun else resource

    def _named(self, impact: Impact, every: Sequence[Impact]) -> Impact:
        """A further resource stands for its service only if that is affected in the same way."""
        service = self._owners.get(impact.service)
        if service is None:
            return impact
        is_whole = any((x.service, x.state) == (service.resources[0], impact.state) for x in every)
        name = service.name if is_whole else self._renamed(impact.service)
        return impact if name == impact.service else replace(impact, name=name)
