"""The status as XML, in the form of `crm_mon --output-as=xml`, which programs read."""

from typing import cast

from lxml import etree
from msgspec.structs import replace

from paceline import PACEMAKER_RELEASE
from paceline.cib.tree import Element
from paceline.display.dates import date_text, iso_text
from paceline.display.status.entries import (
    PENDING_ROLES,
    Layout,
    feature_set_of,
    health_colour,
    running_on,
)
from paceline.display.status.history import ResourceHistory, node_histories, task_text
from paceline.display.status.sections import is_shown_attribute, outcome_text, shown_failures
from paceline.display.status.selection import is_shown_for
from paceline.display.status.view import (
    StatusView,
    count_instances,
    is_active,
    is_held_back,
    is_wholly_active,
    primitives,
)
from paceline.display.xml_answers import API_VERSION, for_older_api
from paceline.model.agents.exit_status import rc_text
from paceline.model.identifiers import base_name
from paceline.model.state import ResourceState


def _flag(value: bool) -> str:
    return "true" if value else "false"


def _add(parent: Element, tag: str, **attributes: str) -> Element:
    element = etree.SubElement(parent, tag)
    for name, value in attributes.items():
        element.set(name.rstrip("_").replace("__", "-"), value)
    return element


def status_xml(
    view: StatusView,
    *,
    request: str,
    is_legacy: bool = False,
    is_by_node: bool = False,
    sections: frozenset[str] | None = None,
    api_minor: int | None = None,
    has_descriptions: bool = False,
) -> str:
    """Return the status as a document, all of it or those sections.

    `is_legacy`: with the root that `-X` has. `api_minor`: valid for that older API version.
    """
    root = status_element(
        view, request=request, is_by_node=is_by_node, has_descriptions=has_descriptions
    )
    if sections is not None:
        _keep(root, sections)
        if "operations" not in sections and "failcounts" in sections:
            _insert_fail_counts(root, view)
    if api_minor is not None:
        for_older_api(root, api_minor)
    if is_legacy:
        root.tag = "crm_mon"
        root.attrib.clear()
        root.set("version", PACEMAKER_RELEASE)
        root.remove(root[-1])
    etree.indent(root)
    return etree.tostring(root, encoding="unicode")


SECTION_OF = {
    "stack": "stack", "current_dc": "dc", "last_update": "times", "last_change": "times",
    "nodes_configured": "counts", "resources_configured": "counts", "cluster_options": "options",
    "nodes": "nodes", "resources": "resources", "node_attributes": "attributes",
    "node_history": "operations", "failures": "failures", "fence_history": "fencing-failed",
    "tickets": "tickets", "bans": "bans",
}  # fmt: skip
"""Which section each element belongs to."""


def _keep(root: Element, sections: frozenset[str]) -> None:
    """Take out what belongs to none of the sections, and a summary that is left empty."""
    summary = root.find("summary")
    for parent in (root,) if summary is None else (summary, root):
        for element in list(parent):
            if SECTION_OF.get(str(element.tag), "") not in {*sections, ""}:
                parent.remove(element)
    if summary is not None and not len(summary):
        root.remove(summary)


def _insert_fail_counts(root: Element, view: StatusView) -> None:
    """Put the fail counts where the history would stand."""
    later = root.xpath("failures | fence_history | tickets | bans | status")
    add_fail_counts(root, view)
    root.extend(cast("list[Element]", later))


def status_element(
    view: StatusView, *, request: str, is_by_node: bool = False, has_descriptions: bool = False
) -> Element:
    """Return the whole status as an element; `is_by_node`, what runs below its node."""
    root = etree.Element("pacemaker-result")
    root.set("api-version", API_VERSION)
    root.set("request", request)
    _summary(root, view)
    add_nodes_and_resources(root, view, is_by_node=is_by_node, has_descriptions=has_descriptions)
    add_attributes(root, view)
    _history(root, view)
    add_failures(root, view)
    _fencing(root, view)
    _tickets(root, view)
    _bans(root, view)
    _add(root, "status", code="0", message="OK")
    return root


def add_nodes_and_resources(
    parent: Element, view: StatusView, *, is_by_node: bool = False, has_descriptions: bool = False
) -> None:
    """Add the `nodes` and the `resources` of a view. Descriptions are always shown below a node."""
    for element, node in zip(_nodes(parent, view), view.nodes, strict=True):
        if is_by_node:
            for each in running_on(node, view, Layout(is_detailed=True)):
                add_resource(element, each, view)
    resources = _add(parent, "resources")
    view = view if has_descriptions else replace(view, descriptions={})
    for each in view.resources:
        if not (is_by_node and is_wholly_active(view.complete(each))):
            add_resource(resources, each, view)
    # As in Pacemaker, the element stays, empty, if only the resource filter has emptied it.
    nodes = frozenset(each.name for each in view.nodes)
    has_candidates = any(
        is_shown_for(each, nodes) and not (is_by_node and is_wholly_active(each))
        for each in view.cluster.resources
    )
    if view.cluster.resources and not has_candidates and not len(resources):
        parent.remove(resources)


def _summary(root: Element, view: StatusView) -> None:
    summary = _add(root, "summary")
    stack = _add(summary, "stack", type=view.stack or "unknown")
    chief = view.coordinator
    if chief is None:
        _add(summary, "current_dc", present="false")
    else:
        _add(
            summary, "current_dc", present="true", version=view.version.replace("unknown", ""),
            name=chief.name, id=chief.node_id, with_quorum=_flag(view.is_quorate),
            mixed_version=_flag(view.is_mixed),
        )  # fmt: skip
    update = _add(summary, "last_update", time=date_text(view.updated_ms))
    if view.local_node:
        stack.set("pacemakerd-state", "running")
        update.set("origin", view.local_node)
    change = view.last_change
    when = date_text(change.time_ms) if change.time_ms else ""
    _add(
        summary, "last_change", time=when, user=change.user, client=change.client,
        origin=change.node,
    )  # fmt: skip
    _add(summary, "nodes_configured", number=str(len(view.cluster.nodes)))
    total, disabled, blocked = count_instances(view.cluster.resources)
    _add(
        summary, "resources_configured", number=str(total), disabled=str(disabled),
        blocked=str(blocked),
    )  # fmt: skip
    options = view.settings
    policy = options.no_quorum_policy
    if policy in ("fence", "suicide") and not view.is_fencing_enabled:
        policy = "stop"
    _add(
        summary, "cluster_options",
        stonith__enabled=_flag(view.is_fencing_enabled),
        symmetric__cluster=_flag(options.is_symmetric),
        no__quorum__policy="suicide" if policy == "fence" else policy,
        maintenance__mode=_flag(options.maintenance_mode),
        stop__all__resources=_flag(options.stop_all),
        stonith__timeout__ms=str(options.fencing_timeout_ms),
        priority__fencing__delay__ms=str(options.fencing_delay_ms),
        fencing__enabled=_flag(view.is_fencing_enabled),
        fencing__timeout__ms=str(options.fencing_timeout_ms),
    )  # fmt: skip


def _nodes(root: Element, view: StatusView) -> Element:
    nodes = _add(root, "nodes")
    for node in view.nodes:
        element = _add(
            nodes, "node", name=node.name, id=node.node_id or node.name,
            online=_flag(node.is_online), standby=_flag(node.is_standby or node.is_pending),
            standby_onfail=_flag(node.is_standby_by_failure),
            maintenance=_flag(node.in_maintenance), pending=_flag(node.is_pending),
            unclean=_flag(node.is_unclean), health=health_colour(node),
        )  # fmt: skip
        if node.is_online and node.kind == "member":
            element.set("feature_set", feature_set_of(node, view))
        rest = {
            "shutdown": _flag(node.is_shutting_down), "expected_up": _flag(node.is_expected),
            "is_dc": _flag(node.is_coordinator), "resources_running": str(len(node.running)),
            "type": "remote" if node.kind != "member" else "member",
        }  # fmt: skip
        for name, value in rest.items():
            element.set(name, value)
        if node.kind == "guest":
            element.set("id_as_resource", node.container)
    return nodes


def add_resource(parent: Element, resource: ResourceState, view: StatusView) -> None:
    """Add a resource with all its parts."""
    managed, maintenance = _flag(resource.is_managed), _flag(resource.is_in_maintenance)
    match resource.kind:
        case "group":
            group = _add(
                parent, "group", id=resource.id,
                number_resources=str(len(view.complete(resource).children)),
                maintenance=maintenance, managed=managed, disabled=_flag(resource.is_disabled),
            )  # fmt: skip
            _describe(group, resource, view)
            for child in resource.children:
                add_resource(group, child, view)
        case "clone":
            clone = _add(
                parent, "clone", id=resource.id, multi_state=_flag(resource.is_promotable),
                unique=_flag(resource.is_unique), maintenance=maintenance, managed=managed,
                disabled=_flag(is_held_back(resource)), failed=_flag(resource.is_failed),
                failure_ignored=_flag(resource.is_failure_ignored),
            )  # fmt: skip
            inside = resource.children[0].target_role if resource.children else ""
            if resource.target_role or inside:
                clone.set("target_role", resource.target_role or inside)
            _describe(clone, resource, view)
            for child in resource.children:
                add_resource(clone, child, view)
        case "bundle":
            bundle = _add(
                parent, "bundle", id=resource.id, type=_engine(view.complete(resource)),
                image=resource.image, unique=_flag(resource.is_unique), maintenance=maintenance,
                managed=managed, failed=_flag(resource.is_failed),
            )  # fmt: skip
            _describe(bundle, resource, view)
            for child in resource.children:
                replica = _add(bundle, "replica", id=str(max(child.replica, 0)))
                for each in primitives((child,)):
                    add_resource(replica, each, view)
        case _:
            _primitive(parent, resource, view)


def _describe(element: Element, resource: ResourceState, view: StatusView) -> None:
    if view.description(resource):
        element.set("description", view.description(resource))


def _engine(bundle: ResourceState) -> str:
    for each in primitives((bundle,)):
        if each.agent_type in ("docker", "podman", "rkt"):
            return each.agent_type
    return bundle.agent_type or "docker"


def _primitive(parent: Element, resource: ResourceState, view: StatusView) -> None:
    joint = ":".join(
        word for word in (resource.agent_class, resource.provider, resource.agent_type) if word
    )
    shown = resource.id if resource.is_unique else base_name(resource.id)
    is_changing = resource.pending_task in PENDING_ROLES
    role = resource.pending_task if is_changing else resource.role
    element = _add(parent, "resource", id=shown, resource_agent=joint, role=role)
    if resource.target_role:
        element.set("target_role", resource.target_role)
    rest = {
        "active": _flag(is_active(resource)), "orphaned": _flag(resource.is_removed),
        "removed": _flag(resource.is_removed),
        "blocked": _flag(resource.is_blocked), "maintenance": _flag(resource.is_in_maintenance),
        "managed": _flag(resource.is_managed), "failed": _flag(resource.is_failed),
        "failure_ignored": _flag(resource.is_failure_ignored),
        "nodes_running_on": str(len(resource.active)),
    }  # fmt: skip
    for name, value in rest.items():
        element.set(name, value)
    if resource.pending_task and not is_changing:
        element.set("pending", resource.pending_task)
    if resource.locked_to:
        element.set("locked_to", resource.locked_to)
    _describe(element, resource, view)
    for on in resource.active:
        node = view.node(on.node)
        node_id = node.node_id if node is not None and node.node_id else on.node
        _add(element, "node", name=on.node, id=node_id, cached=_flag(on.is_node_online))


def add_attributes(root: Element, view: StatusView) -> None:
    """Add the `node` of a view, if there are any."""
    section = _add(root, "node_attributes")
    for node in view.nodes:
        shown = [pair for pair in sorted(node.attributes) if is_shown_attribute(pair[0])]
        if shown and node.is_online:
            element = _add(section, "node", name=node.name)
            for name, value in shown:
                line = _add(element, "attribute", name=name, value=value)
                if (node.name, name) in view.connectivity:
                    line.set("expected", str(view.connectivity[node.name, name]))
    if not len(section):
        root.remove(section)


def _history(root: Element, view: StatusView) -> None:
    if not any(node.is_online for node in view.nodes):
        return
    section = _add(root, "node_history")
    for name, histories in node_histories(view):
        element = _add(section, "node", name=name)
        for each in histories:
            _resource_history(element, each)


def add_fail_counts(root: Element, view: StatusView) -> None:
    """Add the `node_history` of a view with the fail counts alone."""
    if not view.nodes:
        return
    section = _add(root, "node_history")
    for name, histories in node_histories(view):
        failed = [each for each in histories if each.count is not None and each.count.count]
        element = _add(section, "node", name=name) if failed else section
        for each in failed:
            _resource_history(element, replace(each, operations=()))


def _resource_history(parent: Element, history: ResourceHistory) -> None:
    line = _add(
        parent, "resource_history", id=history.resource, orphan="false", removed="false",
        migration__threshold=str(history.threshold),
    )  # fmt: skip
    count = history.count
    if count is not None:
        line.set("fail-count", str(count.count))
        if count.last_failure_ms:
            line.set("last-failure", date_text(count.last_failure_ms))
    for each in history.operations:
        operation = _add(
            line, "operation_history", call=str(each.call_id), task=task_text(each),
            rc=str(each.rc), rc_text=rc_text(each.rc),
        )  # fmt: skip
        if each.interval_ms:
            operation.set("interval", f"{each.interval_ms}ms")
        if each.last_rc_change_ms:
            operation.set("last-rc-change", date_text(each.last_rc_change_ms))
        if each.last_rc_change_ms or each.exec_ms:
            operation.set("exec-time", f"{each.exec_ms}ms")
            operation.set("queue-time", f"{each.queue_ms}ms")


def add_failures(root: Element, view: StatusView) -> None:
    """Add the `failures` of a view, if there are any."""
    found = shown_failures(view)
    if not found:
        return
    section = _add(root, "failures")
    for each in found:
        element = _add(
            section, "failure", op_key=each.operation_key, node=each.node,
            exitstatus=rc_text(each.rc), exitreason=each.exit_reason,
            exitcode=str(each.rc), call=str(each.call_id), status=outcome_text(each.outcome),
        )  # fmt: skip
        if each.last_rc_change_ms:
            rest = {
                "last-rc-change": iso_text(each.last_rc_change_ms), "queued": str(each.queue_ms),
                "exec": str(each.exec_ms), "interval": str(each.interval_ms), "task": each.task,
            }  # fmt: skip
            for name, value in rest.items():
                element.set(name, value)


def _fencing(root: Element, view: StatusView) -> None:
    # Pacemaker's schema has no status for a cancelled fencing.
    records = [each for each in view.fencing if not each.is_cancelled]
    if not records:
        return
    section = _add(root, "fence_history", status="0")
    for each in records:
        _add(
            section, "fence_event", action=each.action, target=each.target, client=each.client,
            origin=each.origin, status={"done": "success"}.get(each.state, each.state),
            delegate=each.delegate, completed=iso_text(each.completed_ms),
        )  # fmt: skip


def _tickets(root: Element, view: StatusView) -> None:
    if not view.tickets:
        return
    section = _add(root, "tickets")
    for each in view.tickets:
        element = _add(
            section, "ticket", id=each.ticket,
            status="granted" if each.is_granted else "revoked", standby=_flag(each.is_standby),
        )  # fmt: skip
        if each.last_granted_ms:
            element.set("last-granted", date_text(each.last_granted_ms))
        if each.is_granted or each.last_granted_ms:
            element.set("granted", _flag(each.is_granted))
        for name, value in each.attributes:
            if name not in element.attrib:
                element.set(name, value)


def _bans(root: Element, view: StatusView) -> None:
    if not view.bans:
        return
    section = _add(root, "bans")
    for each in view.bans:
        is_promoted = _flag(each.role == "Promoted")
        element = _add(
            section, "ban", id=each.constraint, resource=each.resource, node=each.node,
            weight=str(each.score),
        )  # fmt: skip
        element.set("promoted-only", is_promoted)
        element.set("master_only", is_promoted)
