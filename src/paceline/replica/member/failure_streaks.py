"""Record how long a part of a service has kept failing, for the pause before its next retry."""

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
    """Send the new streak if a part of a service has failed, ahead of that report."""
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
    whole = settings.whole() if SERVICE.encode() in document else None
    tops = whole.resources if whole else ()
    records = [(top.id, meta) for top in tops if (meta := own_meta(top)).get(SERVICE)]
    names = {x for main, meta in records for x in (main, *meta.get(RESOURCES, "").split(","))}
    return any(x.id == resource for x in primitives_in(top for top in tops if top.id in names))
