"""Record which services really are down, from the processes that run on the machines."""

from collections.abc import Collection

from paceline.sim.clock import Clock
from paceline.sim.forecasts.reading import Promise, resource_of, service_name
from paceline.sim.services import Services


class Downtime:
    """Watches the services that were up when a trial began."""

    def __init__(self, clock: Clock, services: Services) -> None:
        """Begin with nothing to watch."""
        self._clock, self._services = clock, services
        self._watched: frozenset[str] = frozenset()
        self._interrupted: set[str] = set()
        self.down_since_us: dict[str, int] = {}
        self.changed_us = 0
        """When anything last started, stopped or changed its role."""
        services.on_change = self._look

    def begin(self, configured: Collection[str]) -> None:
        """Watch what is up now. A deleted resource that was left running is nobody's service."""
        self._watched = frozenset(name for name in self._up() if resource_of(name) in configured)
        self._interrupted, self.down_since_us = set(), {}

    @property
    def interrupted(self) -> frozenset[str]:
        """The services that were down for any time. A live migration takes none."""
        return frozenset(self._interrupted | self.down_since_us.keys())

    @property
    def down_again(self) -> frozenset[str]:
        """The services that came back, and are down once more."""
        return frozenset(self._interrupted & self.down_since_us.keys())

    @property
    def not_down(self) -> frozenset[str]:
        """The watched services that are up now."""
        return self._watched - self.down_since_us.keys()

    def unannounced(self, promise: Promise) -> list[str]:
        """Return the services that went down although the forecast did not list them."""
        listed = promise.interrupted
        return [] if listed is None else sorted(self.interrupted - listed)

    def not_back(self, promise: Promise) -> list[str]:
        """Return the services that are down although the forecast promised their recovery."""
        return sorted(self.down_since_us.keys() - promise.lost)

    def _up(self) -> frozenset[str]:
        return frozenset(
            service_name(copy.resource, is_promoted=is_promoted)
            for copy in self._services.running()
            if not copy.resource.startswith("device:")
            for is_promoted in {False, copy.is_promoted}
        )

    def _look(self) -> None:
        up, now_us = self._up(), self._clock.now_us
        self.changed_us = now_us
        for name in self._watched:
            if name not in up:
                self.down_since_us.setdefault(name, now_us)
            elif self.down_since_us.pop(name, now_us) < now_us:
                self._interrupted.add(name)
