"""Write a simulation's result into a CIB's `<status>`, leaving what did not change as it is."""

from lxml import etree

from paceline.cib.diff.preserve import count_up, keep_comments
from paceline.cib.diff.write_status import status_element
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.model.status import ClusterStatus
from paceline.model.text.plain_text import as_plain_record

ORIGIN = "crm_simulate"
SIMULATED_UUID = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
"""With the transition number -1, this marks a result as simulated."""
_PAIRS = "transient_attributes/instance_attributes/nvpair"
_RESOURCES = "lrm/lrm_resources/lrm_resource"


def cib_with_changes(document: bytes, before: ClusterStatus, after: ClusterStatus) -> bytes:
    """Return the CIB with the differences between `before`, which was read from it, and `after`."""
    root = parse_cib(document)
    original = serialize(root)
    configuration = read_configuration(root)
    old, new = (status_element(as_plain_record(each), configuration) for each in (before, after))
    status = _child(root, "status")
    for state in new.findall("node_state"):
        old_state = _find(old, "node_state", "uname", state)
        if old_state is None or serialize(old_state) != serialize(state):
            _update_node(status, old_state, state)
    for ticket in new.iterfind("tickets/ticket_state"):
        _update_ticket(status, _find(old, "tickets/ticket_state", "id", ticket), ticket)
    if before.is_quorate != after.is_quorate:
        root.set("have-quorum", "1" if after.is_quorate else "0")
    if serialize(root) != original:
        count_up(root, original)
    keep_comments(root, document)
    return serialize(root)


def _find(parent: Element | None, path: str, key: str, like: Element) -> Element | None:
    """Return the element at `path` whose attribute `key` is the same as that of `like`."""
    found = () if parent is None else parent.iterfind(path)
    return next((each for each in found if each.get(key) == like.get(key)), None)


def _child(parent: Element, tag: str, **attributes: str) -> Element:
    """Return the first child with this tag; it is created if there is none."""
    found = parent.find(tag)
    return etree.SubElement(parent, tag, attributes) if found is None else found


def _remove(element: Element) -> None:
    parent = element.getparent()
    if parent is not None:
        parent.remove(element)


def _update_node(status: Element, old: Element | None, new: Element) -> None:
    state = _find(status, "node_state", "uname", new)
    if state is None:
        state, old = _find(status, "node_state", "id", new), None
    if state is None:
        state = etree.SubElement(status, "node_state")
    if old is None or old.items() != new.items():
        for name, value in new.items():
            if name != "crm-debug-origin":
                state.set(name, value)
        state.set("crm-debug-origin", ORIGIN)
    _update_history(state, old, new)
    _update_attributes(state, new)


def _update_attributes(state: Element, new: Element) -> None:
    for present in state.findall(_PAIRS):
        if _find(new, _PAIRS, "name", present) is None:
            _remove(present)
    for wanted in new.iterfind(_PAIRS):
        pair = _find(state, _PAIRS, "name", wanted)
        if pair is None:
            node_id = state.get("id", "")
            outer = _child(state, "transient_attributes", id=node_id)
            pairs = _child(outer, "instance_attributes", id=f"status-{node_id}")
            pair = etree.SubElement(pairs, "nvpair", id=wanted.get("id", ""))
            pair.set("name", wanted.get("name", ""))
        pair.set("value", wanted.get("value", ""))
    if new.find(_PAIRS) is None:
        etree.strip_elements(state, "transient_attributes")


def _update_history(state: Element, old: Element | None, new: Element) -> None:
    for resource in state.findall(_RESOURCES):
        wanted = _find(new, _RESOURCES, "id", resource)
        for entry in resource.findall("lrm_rsc_op"):
            if _find(wanted, "lrm_rsc_op", "id", entry) is None:
                resource.remove(entry)
        if wanted is None:
            _remove(resource)
    for wanted in new.iterfind(_RESOURCES):
        known = _find(old, _RESOURCES, "id", wanted)
        for entry in wanted:
            earlier = _find(known, "lrm_rsc_op", "id", entry)
            if earlier is None or earlier.items() != entry.items():
                _write_entry(state, wanted, entry)
    if new.find(_RESOURCES) is None:
        etree.strip_elements(state, "lrm")


def _write_entry(state: Element, wanted: Element, entry: Element) -> None:
    resource = _find(state, _RESOURCES, "id", wanted)
    if resource is None:
        resources = _child(_child(state, "lrm", id=state.get("id", "")), "lrm_resources")
        resource = etree.SubElement(resources, "lrm_resource")
    for name in ("id", "class", "provider", "type", "container"):
        if (value := wanted.get(name)) is not None:
            resource.set(name, value)
    written = _find(resource, "lrm_rsc_op", "id", entry)
    if written is None:
        written = etree.SubElement(resource, "lrm_rsc_op")
    written.attrib.clear()
    written.attrib.update(dict(entry.items()))
    target_rc = entry.get("transition-key", "::0").split(":")[2]
    key = f"{entry.get('call-id')}:-1:{target_rc}:{SIMULATED_UUID}"
    written.set("crm-debug-origin", ORIGIN)
    written.set("transition-key", key)
    written.set("transition-magic", f"{entry.get('op-status')}:{entry.get('rc-code')};{key}")


def _update_ticket(status: Element, old: Element | None, new: Element) -> None:
    ticket = _find(status, "tickets/ticket_state", "id", new)
    if ticket is None:
        ticket = etree.SubElement(_child(status, "tickets"), "ticket_state", id=new.get("id", ""))
    for name in ("granted", "standby"):
        value = new.get(name, "false")
        if value != ("false" if old is None else old.get(name)):
            ticket.set(name, value)
    if ticket.keys() == ["id"] and old is None:  # A ticket that was unknown has been revoked.
        ticket.set("granted", "false")
