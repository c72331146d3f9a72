"""`crm_resource`: the questions. Where a resource runs and why not, and its values."""

from collections.abc import Iterator

from lxml import etree
from msgspec.structs import replace

from paceline.cib.tree import Element, attributes_of, parse_cib, remove
from paceline.commands.request.snapshots import cluster_of, view_of_snapshot
from paceline.commands.tools.answers import Answer, failed
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_USAGE
from paceline.commands.tools.options import Given
from paceline.display.status.bundles import CONTAINER_AGENTS
from paceline.display.status.entries import Layout, primitive_text, single_entries
from paceline.display.status.text import Shown, lines_of, status_text
from paceline.display.status.view import StatusView, primitives, view_of
from paceline.display.status.xml import add_resource
from paceline.display.xml_answers import element_of, list_element, set_document
from paceline.model.identifiers import NodeName, base_name
from paceline.model.snapshot import Snapshot
from paceline.model.state import ResourceState
from paceline.model.values.booleans import parse_flag
from paceline.model.values.scores import format_score
from paceline.scheduler.query.agent_calls import resource_values, unhealthy_nodes
from paceline.scheduler.query.constraint_links import resource_ties

ELEMENT_TAGS = ("primitive", "group", "clone", "master", "bundle", "template")


def resource_name(given: Given, ports: ToolPorts) -> str:
    """Return the resource that is meant. Raises ToolError where none is named."""
    name = given.get("resource") or ports.environment.get("OCF_RESOURCE_INSTANCE", "")
    if not name:
        raise failed(EXIT_USAGE, "Must supply a resource id with -r")
    return name


def value_kind(given: Given) -> str:
    """Return the last of --meta, --utilization and --element; "" for a parameter."""
    return given.last_of("meta", "utilization", "element")


def overrides_of(given: Given) -> dict[str, str]:
    """Return the NAME=VALUE arguments, which override parameters. Raises ToolError."""
    found = {}
    for word in given.words:
        name, equals, value = word.partition("=")
        if not equals or not name:
            raise failed(EXIT_USAGE, f"'{word}' is not of the form NAME=VALUE")
        found[name] = value
    return found


def get_node(node: str, view: StatusView) -> str:
    """Return the node's name as the cluster writes it. Raises ToolError where there is none."""
    found = view.node(node)
    if found is None:
        raise failed(EXIT_NO_SUCH, f"Node '{node}' not found")
    return found.name


def top_of(state: ResourceState, view: StatusView) -> ResourceState:
    """Return the outermost group, clone or bundle that holds a resource, or else itself."""
    return next((top for top in view.resources if find_states(state.id, (top,))), state)


def snapshot_of(ports: ToolPorts) -> tuple[Element, Snapshot]:
    """Return the configuration's tree, and the snapshot that the scheduler takes."""
    read = ports.cib.read()
    return parse_cib(read.document), cluster_of(read, ports.now_ms())


def find_states(name: str, resources: tuple[ResourceState, ...]) -> list[ResourceState]:
    """Return the resource of that name, or all instances that go by it. Empty where none is."""
    for each in resources:
        if each.id == name:
            return [each]
    found = []
    for each in resources:
        if base_name(each.id) == name:
            found.append(each)
        found.extend(find_states(name, each.children))
    return found


def get_states(name: str, view: StatusView) -> list[ResourceState]:
    """Return the resource or its instances. Raises ToolError where there is none."""
    states = find_states(name, view.resources)
    if not states:
        raise failed(EXIT_NO_SUCH, f"Resource '{name}' not found")
    return states


def find_element(name: str, root: Element) -> Element:
    """Return the resource's element, of an instance that of all. Raises ToolError."""
    base = base_name(name)
    for each in root.iterfind("configuration/resources//*"):
        if each.get("id") == base and each.tag in ELEMENT_TAGS:
            return each
    raise failed(EXIT_NO_SUCH, f"Resource '{name}' not found")


def list_all(_given: Given, ports: ToolPorts) -> Answer:
    """Answer with every resource and its state."""
    root, snapshot = snapshot_of(ports)
    described = root.iterfind("configuration/resources//*[@description]")
    texts = {each.get("id", ""): each.get("description", "") for each in described}
    view = replace(view_of(snapshot, updated_ms=ports.now_ms()), descriptions=texts)
    shown = Shown(
        summary=frozenset(),
        has_nodes=False,
        has_failures=False,
        has_inactive=True,
        has_descriptions=True,
    )
    resources = element_of("resources")
    for each in view.resources:
        add_resource(resources, each, view)
    return Answer(status_text(view, shown, hides_nodes=True), (resources,))


def list_raw(_given: Given, ports: ToolPorts) -> Answer:
    """Answer with the names of all primitives and instances."""
    tops = view_of_snapshot(ports.cib.read(), ports.now_ms()).resources
    names = [name for top in tops for name in _raw_names(top)]
    return Answer("\n".join(names), (list_element("resource names", names, item="resource"),))


def _raw_names(top: ResourceState) -> list[str]:
    """In a bundle each container comes before its address, and what runs inside comes last."""
    if top.kind != "bundle":
        return [each.id for each in primitives((top,))]
    outside, inside = list[str](), list[str]()
    for replica in top.children:
        for each in sorted(
            replica.children, key=lambda one: one.agent_type not in CONTAINER_AGENTS
        ):
            (inside if each.id == replica.container_child else outside).append(each.id)
    return [*outside, *inside]


def locate(given: Given, ports: ToolPorts) -> Answer:
    """Answer with the nodes that a resource is active on, promoted ones marked."""
    resource = resource_name(given, ports)
    states = get_states(resource, view_of_snapshot(ports.cib.read(), ports.now_ms()))
    places: dict[tuple[str, str], None] = {}
    for each in reversed(list(primitives(tuple(states)))):
        for on in each.active:
            places[(on.node, "promoted" if on.role == "Promoted" else "")] = None
    nodes = element_of("nodes", resource=resource)
    for node, state in places:
        child = etree.SubElement(nodes, "node", {"state": state} if state else {})
        child.text = node
    if given.has("quiet"):
        return Answer("\n".join(node for node, _ in places), (nodes,))
    if not places:
        is_xml = given.get("output-as") == "xml"
        return Answer("", (nodes,), "" if is_xml else f"resource {resource} is NOT running")
    lines = [
        f"resource {resource} is running on: {node}{' Promoted' if state else ''}"
        for node, state in places
    ]
    return Answer("\n".join(lines), (nodes,))


def list_for_audit(_given: Given, ports: ToolPorts) -> Answer:
    """Answer with a line for each resource and each colocation, for programs that check them."""
    _, snapshot = snapshot_of(ports)
    view = view_of(snapshot, updated_ms=ports.now_ms())
    lines = [line for top in view.resources for line in _audit_lines(top, "NA", is_unique=True)]
    lines += (
        f"Constraint rsc_colocation {tie.id} {each.resource} {tie.other} {format_score(tie.score)} "
        f"{tie.dependent_role or 'NA'} {tie.primary_role or 'NA'}"
        for each in resource_ties(snapshot)
        for tie in each.it_with
    )
    return Answer("\n".join(lines))


def _audit_lines(state: ResourceState, parent: str, *, is_unique: bool) -> Iterator[str]:
    """Of Pacemaker's flags there are three: removed (0x1), managed (0x2) and unique (0x20)."""
    is_unique = state.is_unique if state.kind == "clone" else is_unique
    flags = 0x1 * state.is_removed + 0x2 * state.is_managed + 0x20 * is_unique
    node = next((on.node for each in primitives((state,)) for on in each.active), "NA")
    name = state.id if is_unique or node == "NA" else base_name(state.id)
    agent = f"{state.provider or 'NA'} {state.agent_class or 'NA'} {state.agent_type or 'NA'}"
    needs_quorum = int(state.agent_class != "stonith")
    yield (
        f"Resource: {state.kind} {state.id} {name} {parent} {agent} {node} {needs_quorum} "
        f"{flags} 0x{flags:016x}"
    )
    for child in state.children:
        yield from _audit_lines(child, state.id, is_unique=is_unique)


def get_property(given: Given, ports: ToolPorts) -> Answer:
    """Answer with an XML attribute of a resource, in the old spelling."""
    name, root = given.get("get-property"), parse_cib(ports.cib.read().document)
    element = with_template(find_element(resource_name(given, ports), root), root)
    value = attributes_of(element).get(name)
    if value is None:
        return Answer()
    return Answer(value, (list_element("properties", [value], item=name),), is_exact=True)


def get_parameter(given: Given, ports: ToolPorts) -> Answer:
    """Answer with one value that holds for the resource now."""
    resource, name = resource_name(given, ports), given.get("get-parameter")
    root, snapshot = snapshot_of(ports)
    element, kind = find_element(resource, root), value_kind(given)
    state = get_states(resource, view_of(snapshot, updated_ms=ports.now_ms()))[0]
    values = resource_values(snapshot, state.id)
    if values is None:
        raise failed(EXIT_NO_SUCH, f"Resource '{resource}' not found")
    by_kind = {"": values.parameters, "meta": values.meta, "utilization": values.utilization}
    pairs = (
        attributes_of(with_template(element, root)) if kind == "element" else dict(by_kind[kind])
    )
    if name not in pairs:
        return Answer(err=f"Attribute '{name}' not found for '{resource}'")
    return Answer(
        pairs[name], (list_element("attributes", [pairs[name]], item=name),), is_exact=True
    )


def query_xml(given: Given, ports: ToolPorts) -> Answer:
    """Answer with the state and the XML of a resource, templates put in unless `-w`."""
    resource = resource_name(given, ports)
    read = ports.cib.read()
    root, view = parse_cib(read.document), view_of_snapshot(read, ports.now_ms())
    state = get_states(resource, view)[0]
    element = find_element(resource, root)
    if not given.has("query-xml-raw"):
        element = with_template(element, root)
    text = _xml_text(element)
    whole = element_of("resource_config")
    add_resource(whole, state, view)
    for member in whole.findall(".//group/resource[@active='false']"):  # as in the text
        remove(member)
    for empty in (each for each in whole.findall(".//group") if not len(each)):
        remove(empty)
    set_document(etree.SubElement(whole, "xml"), f"{text}\n")
    return Answer("\n".join([*_state_lines(state, view), "Resource XML:", text]), (whole,))


def _state_lines(state: ResourceState, view: StatusView) -> list[str]:
    if state.kind == "primitive":
        return [primitive_text(state, view, Layout())]
    entries = single_entries((state,), view, Layout(has_inactive=False))
    return [line for entry in entries for line in lines_of(entry.children)]


def _xml_text(element: Element) -> str:
    copy = etree.fromstring(etree.tostring(element, with_tail=False))
    etree.indent(copy)
    return etree.tostring(copy, encoding="unicode")


def with_template(element: Element, root: Element) -> Element:
    """Return a primitive with its template's parts in it, or the element itself."""
    name = element.get("template")
    template = None
    for each in root.iterfind("configuration/resources/template"):
        template = each if each.get("id") == name else template
    if element.tag != "primitive" or template is None:
        return element
    whole = etree.Element("primitive")
    for source in (template, element):
        for key, value in source.attrib.items():
            if key != "template":
                whole.set(key, value)
    own_operations = {
        (op.get("name"), op.get("interval", "0")) for op in element.iterfind("operations/op")
    }
    for child in (*element, *template):
        copy = etree.fromstring(etree.tostring(child, with_tail=False))
        existing = whole.find("operations") if child.tag == "operations" else None
        if existing is None:
            whole.append(copy)
            continue
        existing.extend(
            op for op in copy if (op.get("name"), op.get("interval", "0")) not in own_operations
        )
    return whole


def why(given: Given, ports: ToolPorts) -> Answer:
    """Answer whether resources run, and what in the configuration keeps them from it."""
    _, snapshot = snapshot_of(ports)
    view = view_of(snapshot, updated_ms=ports.now_ms())
    node = get_node(given.get("node"), view) if given.has("node") else ""
    reason, ill = element_of("reason"), unhealthy_nodes(snapshot)
    listed = None if given.get("resource") else etree.SubElement(reason, "resources")
    lines: list[str] = []
    for states in _asked_about(given.get("resource"), node, view):
        state = next((each for each in states if _is_on(each, node)), states[0])
        is_running = _is_on(state, node)
        where = f" on host {node}" if node else ""
        lines.append(f"Resource {state.id} {'is' if is_running else 'is not'} running{where}")
        holder = reason
        if listed is not None:
            holder = etree.SubElement(listed, "resource", id=state.id)
            holder.attrib.update(
                {"running": str(is_running).lower(), **({"host": node} if node else {})}
            )
        elif not node:
            reason.set("running", str(is_running).lower())
        elif is_running:
            reason.set("running_on", node)
        top = top_of(state, view)
        is_helper = top.kind == "bundle" and state.id == base_name(state.id)  # Such as a container.
        check = etree.SubElement(holder, "check", id=state.id if is_helper else top.id)
        for text, key, value in _hindrances(state, node, view, snapshot, ill):
            lines.append(text)
            check.set(key, value)
    return Answer("\n".join(lines), (reason,))


def _asked_about(resource: str, node: str, view: StatusView) -> list[list[ResourceState]]:
    """Return the instances of each resource that `--why` answers for."""
    if resource:
        return [get_states(resource, view)]
    if not node:
        return [[each] for each in view.resources]
    order = [base_name(entry.resource) for entry in dict(view.history).get(NodeName(node), ())]
    places = {name: index for index, name in enumerate(order)}
    there = (each for each in primitives(view.resources) if _is_on(each, node))
    return [[each] for each in sorted(there, key=lambda one: places.get(base_name(one.id), 0))]


def _is_on(state: ResourceState, node: str) -> bool:
    return any(on.node == node or not node for each in primitives((state,)) for on in each.active)


def _hindrances(
    state: ResourceState, node: str, view: StatusView, snapshot: Snapshot, ill: frozenset[str]
) -> Iterator[tuple[str, str, str]]:
    """Yield what keeps a resource from running: as text, and as an XML attribute with its value."""
    values, top = resource_values(snapshot, state.id), top_of(state, view)
    meta, name = dict(values.meta) if values else {}, top.id
    role = meta.get("target-role", "").lower()
    if role == "stopped":
        yield f"Configuration specifies '{name}' should remain stopped", "remain_stopped", "true"
    if role in ("unpromoted", "slave") and top.is_promotable:
        yield f"Configuration specifies '{name}' should not be promoted", "promotable", "false"
    if not parse_flag(meta.get("is-managed"), True) or not state.is_managed:
        text = f"Configuration prevents cluster from stopping or starting unmanaged '{name}'"
        yield text, "unmanaged", "true"
    if locked_to := state.locked_to:
        yield f"'{name}' is locked to node {locked_to} due to shutdown", "locked-to", locked_to
    nodes = {node} if node else {str(each.name) for each in view.nodes} - view.replicas
    if nodes and nodes <= ill and not parse_flag(meta.get("allow-unhealthy-nodes"), False):
        strategy = f"node-health-strategy='{view.settings.health_strategy}'"
        yield f"'{name}' cannot run on unhealthy nodes due to {strategy}", "unhealthy", "true"
