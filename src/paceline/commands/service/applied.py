"""Refuse a file for `cluster apply` that would newly put the data of a service at risk.

A service that already has a risk can still be changed in every other way.
"""

from contextlib import suppress
from dataclasses import replace

from paceline.cib.options.service_meta import OPTIONS
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.snapshots import cluster_of
from paceline.commands.service.answers import plan_recorded
from paceline.commands.service.disk_fencing import find_two_writers
from paceline.commands.service.drbd import Mirror, check_new_mirror, find_mirrors
from paceline.commands.service.examination_round import FixedCib
from paceline.commands.service.examining import for_one_node
from paceline.commands.service.kinds import get_recipe_of
from paceline.commands.service.lookup import make_job
from paceline.commands.service.recipe import Job
from paceline.foresight.fence_waits import primitives_of
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.readiness import DATA_UNFENCED
from paceline.model.service.services import LOCAL_DATA, WITHOUT_FENCING, Service
from paceline.ports.cib_store import CibSnapshot
from paceline.services.left_behind import find_left_behind, places_text
from paceline.services.records import read_services


class _Cluster:
    """The cluster with its present configuration, or with that of the file."""

    def __init__(self, request: Request, ports: Ports, read: CibSnapshot) -> None:
        self._request, self._ports = request, replace(ports, cib=FixedCib(read))
        self._now = cluster_of(read, ports.now_ms())
        self.services = read_services(self._now.configuration)

    def find_two_writers(self, name: str) -> str:
        service = self.services.get(name)
        return find_two_writers(self._job(service), self._now, service) if service else ""

    def find_left_behind(self, name: str) -> str:
        """A node that cannot be asked now reports its data in its next examination."""
        service, found = self.services.get(name), {}
        if service is None or service.built_in_kind != "unit":
            return ""
        job = self._job(service)
        for node in self._online_nodes(job):
            with suppress(InvalidRequestError):
                examine = plan_recorded(get_recipe_of(service), for_one_node(job, node)).examine
                if examine and (setup := examine(node)) and setup.unit_data:
                    found[node] = setup.unit_data
        return places_text(find_left_behind(found))

    def find_mirrors(self, name: str) -> set[Mirror]:
        configuration, service = self._now.configuration, self.services.get(name)
        resources = primitives_of(configuration, service.resources if service else ())
        return {*find_mirrors(configuration, resources)}

    def check_mirror(self, service: Service, mirror: Mirror) -> None:
        job = self._job(service)
        check_new_mirror(replace(job, nodes=self._online_nodes(job)), mirror)

    def _online_nodes(self, job: Job) -> tuple[str, ...]:
        joined = {each.name for each in self._now.status.nodes if each.has_joined}
        return tuple(each for each in job.nodes if each in joined)

    def _job(self, service: Service) -> Job:
        request, ports = self._request, self._ports
        return make_job(request, ports, service.name, service.answers, is_configured=True)


def check_applied(request: Request, ports: Ports, document: bytes) -> None:
    """Raise InvalidRequestError if this configuration adds such a risk."""
    read = ports.cib.read()
    before, after = (_Cluster(request, ports, x) for x in (read, read._replace(document=document)))
    for name, service in after.services.items():
        if (why := after.find_two_writers(name)) and not before.find_two_writers(name):
            advice = (
                f"  Set up fencing in the file. For a trial, add {WITHOUT_FENCING}=yes to the "
                f"service's {OPTIONS}."
            )
            raise refusal(DATA_UNFENCED, f"service '{name}': {why}", advice=advice)
        left = "" if service == before.services.get(name) else after.find_left_behind(name)
        if left and not before.find_left_behind(name):
            advice = (
                "  Put it on a disk that moves with the service. If each node may have its own "
                f"data, add {LOCAL_DATA}=yes to the service's {OPTIONS}."
            )
            message = f"the data of service '{name}' would stay behind in a failover: {left}"
            raise refusal(LOCAL_DATA, message, advice=advice)
        for mirror in sorted(after.find_mirrors(name) - before.find_mirrors(name)):
            after.check_mirror(service, mirror)
    request.findings.stop_if_errors()
