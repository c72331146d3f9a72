"""Record how long a resource of a service has kept failing on a node.

The scheduler derives the pause before the next retry from this *streak* (`model.service.retries`).
It is stored as a transient node attribute.
"""

from paceline.cib.options.service_meta import RESOURCES, SERVICE
from paceline.model.identifiers import NodeName, RequestId
from paceline.model.resource_tree import own_meta, primitives_in
from paceline.model.service.retries import STREAK_PREFIX, streak_after_failure
from paceline.replica.log.entries import AttributesSet, Reported
from paceline.replica.log.log import Log
from paceline.replica.member.outlet import Outlet
from paceline.replica.member.settings import SettingsReader


def send_streak(
    report: Reported, me: NodeName, log: Log, outlet: Outlet, settings: SettingsReader
) -> None:
    """If a report counts a failure of a service's resource, send the updated streak.

    Call this before the report is queued, so that the plan for the failure sees the new streak.
    """
    view = log.own_view(me)
    if view is None or report.failure is None or not report.rows:
        return
    resource = report.rows[0].resource
    if not _is_of_service(resource, log.state.configuration.value, settings):
        return
    attributes = dict(log.state.attributes.get(report.node) or ())
    streak = streak_after_failure(attributes, resource, outlet.wall_ms, report.rows[0].exec_ms)
    values = ((STREAK_PREFIX + resource, streak.text),)
    outlet.send(
        AttributesSet(view=view.id, request_id=RequestId(""), node=report.node, values=values)
    )


def _is_of_service(resource: str, document: bytes, settings: SettingsReader) -> bool:
    """Return whether a primitive belongs to a service made by `paceline service add`."""
    whole = settings.whole() if SERVICE.encode() in document else None
    tops = whole.resources if whole else ()
    records = [(top.id, meta) for top in tops if (meta := own_meta(top)).get(SERVICE)]
    names = {x for main, meta in records for x in (main, *meta.get(RESOURCES, "").split(","))}
    return any(x.id == resource for x in primitives_in(top for top in tops if top.id in names))
