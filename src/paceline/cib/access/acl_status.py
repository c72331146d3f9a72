"""Access control for the status: what a user may read of it, and which parts they may write.

The status is kept as records. To apply XPaths, it is rendered as the `<status>` section that
`cibadmin --query` shows. A denial of a resource in the configuration also denies its history,
fail counts, promotion scores, end-to-end check, and the attributes that are named after it.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from copy import deepcopy
from itertools import islice

from msgspec.structs import replace

from paceline.cib.access.acl import Access, Permission, View, with_status_place
from paceline.cib.access.acl_paths import stays_in_configuration
from paceline.cib.diff.write_status import status_element
from paceline.cib.edit.resources import RESOURCE_TAGS
from paceline.cib.options.node_attributes import find_sharing_clone, resource_of
from paceline.cib.options.service_meta import is_check_url
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, iterate_ids
from paceline.model.health.node_report import REPORT_ATTRIBUTE
from paceline.model.identifiers import NodeName, ResourceId, base_name
from paceline.model.service.check_result import RESULT_PREFIX
from paceline.model.service.decision import AVOID_PREFIX, DECISION_PREFIX, Decision
from paceline.model.service.observation import OBSERVATION_PREFIX
from paceline.model.service.preference import FAILBACK_PREFIX
from paceline.model.service.readiness import READINESS_PREFIX
from paceline.model.service.server_answer import ANSWER_PREFIX
from paceline.model.status import ClusterStatus, HistoryEntry, NodeStatus, TicketStatus
from paceline.model.text.plain_text import as_plain_record

_PAIRS = "transient_attributes/instance_attributes/nvpair"
_BOXES = "lrm/lrm_resources/lrm_resource"
_PART_OF_BUNDLE = re.compile(r"(.+?)-(?:(?:docker-|podman-|rkt-)?\d+|ip-[\d.a-f:]+)")


def is_uniform(permissions: Collection[Permission]) -> bool:
    """Say whether the permissions surely treat all of the status alike, so none need be built."""
    return all(
        each.path in ("/cib", "/cib/status")
        or (
            each.access is not Access.DENY and (each.reference or stays_in_configuration(each.path))
        )
        for each in permissions
    )


def may_in_status(root: Element, permissions: Collection[Permission], wanted: Access) -> bool:
    """Say whether the permissions allow this on `<status>` itself; parts of it may differ."""
    return View(with_status_place(root), permissions).may_in_status(wanted)


class StatusView:
    """The status as one user may see and change it."""

    def __init__(
        self, root: Element, status: ClusterStatus, *permission_sets: Collection[Permission]
    ) -> None:
        """Apply permissions to the configuration `root` with this status beside it.

        With several sets of them, only what each set allows is allowed.
        """
        self._status = status
        whole = deepcopy(root)
        for old in whole.findall("status"):
            whole.remove(old)
        self._section = status_element(as_plain_record(status), read_configuration(root))
        whole.append(self._section)
        self._views = [View(whole, permissions) for permissions in permission_sets]
        denied = [pair for each in permission_sets for pair in _denied_resources(root, each)]
        self._denied = {name for name, _ in denied}
        self._bundles = {name for name, may_be_bundle in denied if may_be_bundle}
        self._resources = {each.get("id", "") for each in root.iter(*RESOURCE_TAGS)} | self._denied
        self._denied_checks = {
            owner.get("id", "")
            for pair in whole.iterfind("configuration/resources//nvpair")
            if is_check_url(pair.get("name", ""))
            and any(view.find_denial(pair) is not None for view in self._views)
            for owner in islice(pair.iterancestors(*RESOURCE_TAGS), 1)
        }
        self._states = dict(zip((node.name for node in status.nodes), self._section, strict=False))
        self._closed = {each for part in self._parts_of_denied() for each in part.iter()}

    def _may(self, element: Element, wanted: Access) -> bool:
        return element not in self._closed and all(
            view.may(element, wanted) for view in self._views
        )

    def _is_denied(self, resource: str) -> bool:
        part = _PART_OF_BUNDLE.fullmatch(resource) if self._bundles else None
        return base_name(resource) in self._denied or bool(part and part[1] in self._bundles)

    def _is_of_denied(self, attribute: str) -> bool:
        if attribute == REPORT_ATTRIBUTE:  # It may name any resource.
            return bool(self._denied)
        for prefix in (RESULT_PREFIX, OBSERVATION_PREFIX, DECISION_PREFIX):
            if attribute.startswith(prefix):
                resource = attribute.removeprefix(prefix)
                return resource in self._denied_checks or self._is_denied(resource)
        for prefix in (READINESS_PREFIX, AVOID_PREFIX, ANSWER_PREFIX, FAILBACK_PREFIX):
            if attribute.startswith(prefix):
                return self._is_denied(attribute.removeprefix(prefix))
        if resource := resource_of(attribute):
            return self._is_denied(resource)
        # The second search is slow, and only tells `db-2-era` from `db-era`.
        is_like = find_sharing_clone(attribute, self._denied) is not None
        return is_like and find_sharing_clone(attribute, sorted(self._resources)) in self._denied

    def _parts_of_denied(self) -> Iterator[Element]:
        for name, state in self._states.items():
            if state.get("remote_node") and self._is_denied(name):
                yield state
            for pair in state.iterfind(_PAIRS):
                if self._is_of_denied(pair.get("name", "")):
                    yield pair
            for box in state.iterfind(_BOXES):
                if self._is_denied(box.get("id", "")) or self._is_denied(box.get("container", "")):
                    yield box

    def _shows(self, element: Element | None) -> bool:
        return element is not None and self._may(element, Access.READ)

    def readable(self) -> ClusterStatus | None:
        """Return what the user may read, None if that is nothing."""
        status = self._status
        if not any(map(self._shows, self._section.iter())):
            return None
        nodes = [shown for node in status.nodes if (shown := self._readable_node(node))]
        tickets = zip(status.tickets, self._section.iterfind("tickets/*"), strict=True)
        return replace(
            status,
            nodes=tuple(nodes),
            tickets=tuple(ticket for ticket, element in tickets if self._shows(element)),
            fencing=tuple(
                each
                for each in status.fencing
                if self._shows_node(each.target)
                and not any(map(self._is_denied, each.device.split(",")))
            ),
            awaited=tuple(filter(self._shows_node, status.awaited)),
            behind=tuple(filter(self._shows_node, status.behind)),
            disarmed=tuple(filter(self._shows_node, status.disarmed)),
            refusals=tuple(
                each for each in status.refusals if self._shows_resource(each.node, each.resource)
            ),
            checks=tuple(
                each
                for each in status.checks
                if each.resource not in self._denied_checks
                and self._shows_resource(NodeName(each.node), each.resource)
            ),
            decisions=tuple(filter(self._shows_decision, status.decisions)),
            readiness=tuple(
                each
                for each in status.readiness
                if self._shows_resource(NodeName(each.node), each.resource)
            ),
            databases=tuple(
                each
                for each in status.databases
                if self._shows_resource(NodeName(str(each.get("node"))), str(each.get("resource")))
            ),
            repetitions=tuple(
                # The cause may name any attribute or resource.
                each if all(map(self._shows, self._section.iter())) else replace(each, cause="")
                for each in status.repetitions
                if self._shows_resource(each.node, each.resource)
            ),
        )

    def _shows_decision(self, decision: Decision) -> bool:
        """It tells how the service is doing on every node that it names."""
        nodes = {decision.node, decision.holder, decision.home, *decision.targets, *decision.tried}
        return decision.resource not in self._denied_checks and all(
            self._shows_resource(NodeName(each), decision.resource)
            for each in nodes.union(dict(decision.prospects))
            if each
        )

    def _shows_node(self, name: NodeName) -> bool:
        return self._shows(self._states.get(name, self._section))

    def _shows_resource(self, node: NodeName, resource: str) -> bool:
        state = self._states.get(node)
        if state is None or self._is_denied(resource):
            return False
        box = next((each for each in state.iterfind(_BOXES) if each.get("id") == resource), None)
        return self._shows(state.find("lrm/lrm_resources") if box is None else box)

    def _readable_node(self, node: NodeStatus) -> NodeStatus | None:
        state = self._states[node.name]
        pairs = zip(node.attributes, state.iterfind(_PAIRS), strict=True)
        attributes = tuple(pair for pair, element in pairs if self._shows(element))
        boxes = state.iterfind(_BOXES)
        rows = dict(
            zip(dict.fromkeys(row.resource for row in node.history), map(iter, boxes), strict=True)
        )
        history = tuple(row for row in node.history if self._shows(next(rows[row.resource])))
        if not self._shows(state):
            bare = NodeStatus(name=node.name, node_id=node.node_id, kind=node.kind)
            return (
                replace(bare, attributes=attributes, history=history)
                if attributes or history
                else None
            )
        told = {row.resource for row in history}

        def shows(resource: ResourceId) -> bool:
            return resource in told or (
                resource not in rows and self._shows_resource(node.name, resource)
            )

        return replace(
            node,
            attributes=attributes,
            history=history,
            activations=tuple(each for each in node.activations if shows(each.resource)),
            stranded=tuple(each for each in node.stranded if shows(each.resource)),
            shutdown_locks=tuple(each for each in node.shutdown_locks if shows(each[0])),
        )

    def hidden_names(self) -> set[str]:
        """Return the nodes, resources, attributes and tickets that are not readable everywhere."""
        found = set(self._denied)
        for name, state in self._states.items():
            if not self._shows(state):
                found.add(name)
                continue
            for path, key in ((_PAIRS, "name"), (_BOXES, "id")):
                found.update(
                    each.get(key, "") for each in state.iterfind(path) if not self._shows(each)
                )
        tickets = self._section.iterfind("tickets/*")
        return found | {each.get("id", "") for each in tickets if not self._shows(each)}

    def closed_attributes(self, node: NodeName, names: Collection[str]) -> Iterator[str]:
        """Yield, in words, those of a node's attributes that exist and may not be written."""
        state = self._states.get(node)
        for pair in () if state is None else state.iterfind(_PAIRS):
            if pair.get("name") in names and not self._may(pair, Access.WRITE):
                yield f"attribute '{pair.get('name')}' of {node}"

    def closed_history(self, node: NodeName, resources: Collection[str]) -> Iterator[str]:
        """Yield, in words, the histories on a node that may not be written; none named means all.

        A resource that was not named is not given away: the user may not be allowed to see it.
        """
        state = self._states[node]
        for part in state.iterfind(_BOXES if resources else "lrm/lrm_resources"):
            named = {part.get("id", ""), base_name(part.get("id", ""))} & set(resources)
            is_open = all(self._may(each, Access.WRITE) for each in part.iter())
            if not is_open and (named or not resources):
                yield f"history of {min(named, default='all resources')} on {node}"

    def closed_ticket(self, name: str) -> Iterator[str]:
        """Yield the ticket, in words, if it exists and may not be written."""
        for each in self._section.iterfind("tickets/*"):
            if each.get("id") == name and not self._may(each, Access.WRITE):
                yield f"ticket '{name}'"


def _denied_resources(
    root: Element, permissions: Collection[Permission]
) -> Iterator[tuple[str, bool]]:
    """Yield each resource that is denied itself or by a parent, and whether it may be a bundle.

    A denial of a whole section says nothing about the status. An id that is no longer configured
    counts: the resource may still be in the status.
    """
    view = View(root, permissions)
    for section in root.iterfind("configuration/resources"):
        for each in section.iter(*RESOURCE_TAGS):
            if (denial := view.find_denial(each)) is not None and denial.tag in RESOURCE_TAGS:
                yield each.get("id", ""), each.tag == "bundle"
    gone = {each.reference for each in permissions if each.access is Access.DENY and each.reference}
    yield from ((name, True) for name in gone - {name for name, _ in iterate_ids(root)})


def readable_status(
    root: Element, status: ClusterStatus, *permission_sets: Collection[Permission]
) -> ClusterStatus | None:
    """Return what each of the sets of permissions allows to be read; None if that is nothing."""
    if not all(map(is_uniform, permission_sets)):
        return StatusView(root, status, *permission_sets).readable()
    is_open = all(may_in_status(root, each, Access.READ) for each in permission_sets)
    return status if is_open else None


def with_attributes(
    status: ClusterStatus, node: NodeName, values: Mapping[str, str | None]
) -> ClusterStatus:
    """Return the status with these attributes of a node set; None deletes one."""
    known = _node_of(status, node)
    merged = {**dict(known.attributes), **values}
    pairs = tuple(sorted((name, value) for name, value in merged.items() if value is not None))
    return _with_node(status, replace(known, attributes=pairs))


def with_results(
    status: ClusterStatus, node: NodeName, resources: Iterable[str], task: str
) -> ClusterStatus:
    """Return the status with one more result of each of these resources on a node."""
    known = _node_of(status, node)
    rows = (
        HistoryEntry(
            entry_id=f"{name}_last_0",
            resource=ResourceId(name),
            agent_class="",
            agent_type="",
            task=task,
        )
        for name in resources
    )
    return _with_node(status, replace(known, history=(*known.history, *rows)))


def with_ticket(status: ClusterStatus, name: str, ticket: TicketStatus | None) -> ClusterStatus:
    """Return the status with this state of a ticket, or without the ticket."""
    others = tuple(each for each in status.tickets if each.ticket != name)
    return replace(status, tickets=others if ticket is None else (*others, ticket))


def _node_of(status: ClusterStatus, name: NodeName) -> NodeStatus:
    return next((each for each in status.nodes if each.name == name), NodeStatus(name=name))


def _with_node(status: ClusterStatus, node: NodeStatus) -> ClusterStatus:
    nodes = {**{each.name: each for each in status.nodes}, node.name: node}
    return replace(status, nodes=tuple(nodes.values()))
