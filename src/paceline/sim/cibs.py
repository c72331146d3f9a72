"""Configurations for the made-up cluster, and the edits that administrators make to them.

Every edit leaves a marker, a cluster property of its own that nobody takes away again: so the final
configuration shows which changes it holds, and in which order they were made.

A configuration is either generated (see `generated`) or built in. The built-in one has a
group of `a` and `b`, `c` with it and after it, and `d`. By the seed: a clone of `k`, a
promotable clone of `p`, `m` that may be migrated, `t` that needs a ticket.
"""

from dataclasses import dataclass

from lxml import etree

from paceline.sim.chance import Chance
from paceline.sim.generated import merge_into

MARKER_SET = "sim-markers"
STANDARD_RESOURCES = 4
CLONE, PROMOTABLE, MIGRATABLE, TICKETED = "k", "p", "m", "t"
SHAPES = (CLONE, PROMOTABLE, MIGRATABLE, TICKETED)
STATELESS, SERVER = "v", "w"
"""No seed draws this shape: two stateless addresses that follow the clone of a server."""
ADDRESSES = {"v1": "192.0.2.1", "v2": "192.0.2.2"}
TICKET = "permit"
CONFIGS = ("any", "builtin", "generated")
DEVICE_NAMES = ("power", "power2")
DEVICES = ("plain", "ipmi", "pair", "sbd", "bmc")
"""One that reboots; one whose reboot is an off and an on; two in a level, asked at once; sbd;
a slow one like `ipmi`, with the delay for the first node that `init` would measure."""
BMC_ACTS_MS = 2_000
BMC_DELAY_MS = 6_000
DEVICE_AGENTS = {"ipmi": "fence_ipmilan", "bmc": "fence_ipmilan", "sbd": "fence_sbd"}


@dataclass(frozen=True, slots=True)
class CibOptions:
    """What the first configuration says, apart from resources."""

    is_fencing_on: bool
    no_quorum_policy: str
    stickiness: int
    failure_timeout_s: int
    devices: str = "plain"
    shapes: tuple[str, ...] = ()
    """Which of `SHAPES` are there."""
    watchdog_timeout_s: int = 0
    """After which time watchdogs have fenced a lost node; 0: there is a fence device."""
    remotes: tuple[str, ...] = ()
    guests: tuple[str, ...] = ()
    is_all_stateless: bool = False
    """The stateless service is the only one."""
    has_keys: bool = False
    """Every resource has its id as the parameter `key`, which identifies its service."""
    generated: bytes = b""
    """A generated configuration that takes the place of the built-in resources."""


def draw_shapes(chance: Chance) -> tuple[str, ...]:
    """Return what a configuration has beside primitives and a group, often nothing."""
    if chance.percent(30):
        return ()
    return tuple(shape for shape in SHAPES if chance.percent(45))


def draw_options(chance: Chance, *, nodes: int, fencing: bool | None) -> CibOptions:
    """Return options as administrators have them; `fencing` decides for or against it."""
    policies = [("stop", 60), ("freeze", 20), ("demote", 10)]
    drawn = chance.percent(85)
    return CibOptions(
        is_fencing_on=drawn if fencing is None else fencing,
        no_quorum_policy=chance.weighted(policies if nodes > 2 else [("stop", 100)]),
        stickiness=chance.pick([0, 1, 100]),
        failure_timeout_s=chance.pick([0, 0, 30]),
    )


def first_cib(
    base: bytes, nodes: tuple[tuple[int, str], ...], options: CibOptions, *, spare: str = ""
) -> bytes:
    """Return the first configuration: options, a fence device, a few resources and constraints.

    `base` is what the cluster has before anything was configured; its root is kept. `spare` is a
    node that may come later, and that the fence device knows.
    """
    root = etree.fromstring(base)
    configuration = _child(root, "configuration")
    crm_config = _child(configuration, "crm_config")
    del crm_config[:]  # The base has a set with the same id.
    properties = etree.SubElement(crm_config, "cluster_property_set", id="cib-bootstrap-options")
    for name, value in (
        ("stonith-enabled", "true" if options.is_fencing_on else "false"),
        ("no-quorum-policy", options.no_quorum_policy),
        ("stonith-timeout", "20s"),
        ("cluster-name", "sim"),
    ):
        _pair(properties, f"cib-bootstrap-options-{name}", name, value)
    if options.watchdog_timeout_s:
        name, value = "stonith-watchdog-timeout", f"{options.watchdog_timeout_s}s"
        _pair(properties, f"cib-bootstrap-options-{name}", name, value)
    etree.SubElement(crm_config, "cluster_property_set", id=MARKER_SET)
    known = _child(configuration, "nodes")
    for node_id, name in nodes:
        if known.find(f"node[@uname='{name}']") is None:
            etree.SubElement(known, "node", id=str(node_id), uname=name)
    resources = _child(configuration, "resources")
    _child(configuration, "constraints")
    defaults = etree.SubElement(_child(configuration, "rsc_defaults"), "meta_attributes")
    defaults.set("id", "rsc-defaults")
    _pair(defaults, "rsc-defaults-stickiness", "resource-stickiness", str(options.stickiness))
    if options.failure_timeout_s:
        timeout = f"{options.failure_timeout_s}s"
        _pair(defaults, "rsc-defaults-failure-timeout", "failure-timeout", timeout)
    if options.is_fencing_on and not options.watchdog_timeout_s:
        hosts = [name for _, name in nodes] + ([spare] if spare else []) + list(options.remotes)
        _add_devices(configuration, options.devices, " ".join(hosts))
    if options.generated:
        merge_into(configuration, options.generated)
    elif options.is_all_stateless:
        _add_stateless(resources, _child(configuration, "constraints"))
    else:
        _add_builtin(resources, _child(configuration, "constraints"), options.shapes)
    if options.has_keys:
        _add_keys(resources)
    for number, name in enumerate(options.remotes):
        _add_connection(resources, name, is_dialled_again=bool(number % 2))
    for number, name in enumerate(options.guests):
        _add_dummy(resources, machine_of(name))
        _set_meta(root, machine_of(name), "remote-node", name)
        _set_meta(root, machine_of(name), "allow-migrate", "true" if number % 2 else "false")
    return _counted(root)


def _add_builtin(
    resources: etree._Element, constraints: etree._Element, shapes: tuple[str, ...]
) -> None:
    group = etree.SubElement(resources, "group", id="grp")
    for name in ("a", "b"):
        _add_dummy(group, name)
    for name in ("c", "d"):
        _add_dummy(resources, name)
    etree.SubElement(
        constraints,
        "rsc_colocation",
        {"id": "col-c-grp", "rsc": "c", "with-rsc": "grp", "score": "INFINITY"},
    )
    etree.SubElement(constraints, "rsc_order", {"id": "ord-grp-c", "first": "grp", "then": "c"})
    for shape in shapes:
        if shape == STATELESS:
            _add_stateless(resources, constraints)
        else:
            _add_shape(resources, constraints, shape)


def _add_stateless(resources: etree._Element, constraints: etree._Element) -> None:
    """Add what `service add web --stateless` makes."""
    group = etree.SubElement(resources, "group", id=STATELESS)
    meta = etree.SubElement(group, "meta_attributes", id=f"{STATELESS}-meta")
    _pair(meta, f"{STATELESS}-stateless", "paceline-stateless", "true")
    _pair(meta, f"{STATELESS}-resources", "paceline-service-resources", f"{SERVER}-clone")
    for name, address in ADDRESSES.items():
        _add_dummy(group, name)
        group[-1].set("type", "IPaddr2")
        parameters = etree.SubElement(group[-1], "instance_attributes", id=f"{name}-parameters")
        _pair(parameters, f"{name}-ip", "ip", address)
    clone = f"{SERVER}-clone"
    _add_dummy(etree.SubElement(resources, "clone", id=clone), SERVER)
    colocation = {"id": "col-v-w", "rsc": STATELESS, "with-rsc": clone, "score": "INFINITY"}
    etree.SubElement(constraints, "rsc_colocation", colocation)
    etree.SubElement(
        constraints, "rsc_order",
        {"id": "ord-v-w", "first": STATELESS, "first-action": "stop", "then": clone,
         "then-action": "stop", "kind": "Optional", "symmetrical": "false"},
    )  # fmt: skip


def _add_keys(resources: etree._Element) -> None:
    for primitive in resources.iter("primitive"):
        name = primitive.get("id", "")
        if primitive.get("class") == "ocf" and primitive.get("type") != "IPaddr2":
            parameters = primitive.find("instance_attributes")
            if parameters is None:
                parameters = etree.SubElement(primitive, "instance_attributes", id=f"{name}-keys")
            _pair(parameters, f"{name}-key", "key", name)


def machine_of(guest: str) -> str:
    """Return the resource that a guest node is."""
    return f"vm-{guest}"


def _add_connection(resources: etree._Element, name: str, *, is_dialled_again: bool) -> None:
    agent = {"class": "ocf", "provider": "pacemaker", "type": "remote"}
    connection = etree.SubElement(resources, "primitive", agent, id=name)
    if is_dialled_again:
        parameters = etree.SubElement(connection, "instance_attributes", id=f"{name}-parameters")
        _pair(parameters, f"{name}-reconnect", "reconnect_interval", "20s")
    operations = etree.SubElement(connection, "operations")
    etree.SubElement(
        operations, "op", id=f"{name}-monitor", name="monitor", interval="30s", timeout="10s"
    )


def move_connection(cib: bytes, remote: str, member: str) -> bytes:
    """Return the configuration in which a connection, or a guest's machine, prefers a member."""
    root = etree.fromstring(cib)
    constraints = _child(_child(root, "configuration"), "constraints")
    _remove_locations(constraints, remote)
    etree.SubElement(
        constraints, "rsc_location", id=f"loc-{remote}", rsc=remote, node=member, score="500"
    )
    return _counted(root)


def _add_shape(resources: etree._Element, constraints: etree._Element, shape: str) -> None:
    if shape in (CLONE, PROMOTABLE):
        clone = etree.SubElement(resources, "clone", id=f"{shape}-clone")
        meta = etree.SubElement(clone, "meta_attributes", id=f"{shape}-clone-meta")
        _pair(meta, f"{shape}-interleave", "interleave", "true")
        if shape == PROMOTABLE:
            _pair(meta, f"{shape}-promotable", "promotable", "true")
            _pair(meta, f"{shape}-notify", "notify", "true")
        _add_dummy(clone, shape, is_promotable=shape == PROMOTABLE)
    else:
        _add_dummy(resources, shape)
    if shape == MIGRATABLE:
        primitive = resources.find(f"primitive[@id='{shape}']")
        if primitive is not None:
            meta = etree.Element("meta_attributes", id=f"{shape}-meta")
            _pair(meta, f"{shape}-meta-allow-migrate", "allow-migrate", "true")
            primitive.insert(0, meta)
    if shape == TICKETED:
        etree.SubElement(
            constraints, "rsc_ticket",
            {"id": f"ticket-{shape}", "rsc": shape, "ticket": TICKET, "loss-policy": "stop"},
        )  # fmt: skip
    if shape == PROMOTABLE:  # `d` goes where it is promoted, after that.
        etree.SubElement(
            constraints, "rsc_colocation",
            {"id": "col-d-p", "rsc": "d", "with-rsc": "p-clone", "with-rsc-role": "Promoted",
             "score": "50"},
        )  # fmt: skip
        etree.SubElement(
            constraints, "rsc_order",
            {"id": "ord-p-d", "first": "p-clone", "first-action": "promote", "then": "d",
             "then-action": "start", "kind": "Optional"},
        )  # fmt: skip


def mark_cib(cib: bytes, marker: str) -> tuple[bytes, str]:
    """Return the configuration after a change that concerns no resource, and its description."""
    root = etree.fromstring(cib)
    for each in root.iterfind(f"configuration/crm_config/cluster_property_set[@id='{MARKER_SET}']"):
        _pair(each, marker, f"sim-{marker}", "1")
    return _counted(root), "set a property"


def manage_cib(cib: bytes, marker: str, name: str, *, is_managed: bool) -> tuple[bytes, str]:
    """Return the configuration after `resource manage` or `unmanage`, and its description."""
    root = etree.fromstring(cib)
    _set_meta(root, name, "is-managed", str(is_managed).lower())
    marked, _ = mark_cib(etree.tostring(root), marker)
    return marked, f"{'manage' if is_managed else 'unmanage'} {name}"


def edit_cib(cib: bytes, marker: str, chance: Chance, nodes: tuple[str, ...]) -> tuple[bytes, str]:
    """Return the configuration after one change as people make them, and its words."""
    root = etree.fromstring(cib)
    resources = root.find("configuration/resources")
    constraints = root.find("configuration/constraints")
    markers = root.find(f"configuration/crm_config/cluster_property_set[@id='{MARKER_SET}']")
    if resources is None or constraints is None or markers is None:
        raise ValueError("the configuration has lost a section")
    _pair(markers, marker, f"sim-{marker}", "1")
    kind = chance.weighted(
        [("disable", 20), ("enable", 25), ("create", 15), ("delete", 10), ("prefer", 20),
         ("clear", 20)]
    )  # fmt: skip
    words = kind
    names = dummies(root)
    if kind in ("disable", "enable") and names:
        name = chance.pick(names)
        _set_meta(root, name, "target-role", "Stopped" if kind == "disable" else "Started")
        words = f"{kind} {name}"
    elif kind == "create" and sum(name.startswith("e") for name in names) < STANDARD_RESOURCES:
        name = next(f"e{n}" for n in range(len(names) + 1) if f"e{n}" not in names)
        _add_dummy(resources, name)
        words = f"create {name}"
    elif kind == "delete" and [name for name in names if name.startswith("e")]:
        name = chance.pick([name for name in names if name.startswith("e")])
        for element in [*root.iter("primitive"), *root.iter("rsc_location")]:
            parent = element.getparent()
            if name in (element.get("id"), element.get("rsc")) and parent is not None:
                parent.remove(element)
        words = f"delete {name}"
    elif kind == "prefer" and names:
        single = [name for name in names if name not in (CLONE, PROMOTABLE, SERVER)]
        name, node = chance.pick(single), chance.pick(list(nodes))
        _remove_locations(constraints, name)
        score = chance.pick(["INFINITY", "200", "-INFINITY"])
        location = {"id": f"loc-{name}", "rsc": name, "node": node, "score": score}
        etree.SubElement(constraints, "rsc_location", location)
        words = f"location {name} on {node}: {score}"
    else:
        for element in constraints.findall("rsc_location"):
            if element.get("rsc") not in DEVICE_NAMES:  # An opt-in cluster needs those to fence.
                constraints.remove(element)
        words = "clear all locations"
    return _counted(root), words


def drop_node(cib: bytes, name: str) -> bytes:
    """Return the configuration without a node that was removed from the cluster."""
    root = etree.fromstring(cib)
    for element in [*root.iter("node"), *root.iter("rsc_location")]:
        parent = element.getparent()
        if name in (element.get("uname"), element.get("node")) and parent is not None:
            parent.remove(element)
    return _counted(root)


def set_option(cib: bytes, name: str, value: str) -> bytes:
    """Return the configuration with a cluster option of this value."""
    root = etree.fromstring(cib)
    pair = root.find(f"configuration/crm_config//nvpair[@name='{name}']")
    if pair is not None:
        pair.set("value", value)
    else:
        options = root.find("configuration/crm_config/cluster_property_set")
        if options is None:
            raise ValueError("the configuration has lost its options")
        _pair(options, f"{options.get('id')}-{name}", name, value)
    return _counted(root)


def dummies(root: etree._Element) -> list[str]:
    """Return the ids of the resources, without fence devices and connections, in order."""
    return [
        element.get("id", "")
        for element in root.iter("primitive")
        if element.get("class") != "stonith" and element.get("type") != "remote"
    ]


def content(cib: bytes) -> bytes:
    """Return what people wrote of a configuration: resources, constraints and their markers."""
    root = etree.fromstring(cib)
    parts = [
        root.find("configuration/resources"),
        root.find("configuration/constraints"),
        root.find(f"configuration/crm_config/cluster_property_set[@id='{MARKER_SET}']"),
    ]
    return b"".join(etree.tostring(part) for part in parts if part is not None)


def has_markers(cib: bytes) -> bool:
    """Say whether the first configuration is there already."""
    return f'id="{MARKER_SET}"'.encode() in cib


def markers(cib: bytes) -> tuple[str, ...]:
    """Return the markers of the changes that a configuration holds, in the order of the changes."""
    if not has_markers(cib):
        return ()  # The very first configuration may be empty.
    root = etree.fromstring(cib)
    return tuple(
        pair.get("id", "")
        for pair in root.iterfind(
            f"configuration/crm_config/cluster_property_set[@id='{MARKER_SET}']/nvpair"
        )
    )


def _child(parent: etree._Element, tag: str) -> etree._Element:
    found = parent.find(tag)
    return found if found is not None else etree.SubElement(parent, tag)


def _pair(parent: etree._Element, pair_id: str, name: str, value: str) -> None:
    etree.SubElement(parent, "nvpair", id=pair_id, name=name, value=value)


def _add_devices(configuration: etree._Element, kind: str, hosts: str) -> None:
    names = DEVICE_NAMES if kind == "pair" else DEVICE_NAMES[:1]
    agent = {"class": "stonith", "type": DEVICE_AGENTS.get(kind, "fence_sim")}
    for name in names:
        device = etree.SubElement(
            _child(configuration, "resources"), "primitive", {"id": name, **agent}
        )
        attributes = etree.SubElement(device, "instance_attributes", id=f"{name}-params")
        _pair(attributes, f"{name}-host-list", "pcmk_host_list", hosts)
        if kind == "pair":
            _pair(attributes, f"{name}-ip", "ip", name)
        if kind == "bmc":
            _pair(attributes, f"{name}-delay", "pcmk_delay_base", f"node1:{BMC_DELAY_MS}ms")
        operations = etree.SubElement(device, "operations")
        etree.SubElement(operations, "op", id=f"{name}-monitor", name="monitor", interval="60s")
    if kind == "pair":
        level = {"id": "both", "index": "1", "target-pattern": ".*", "devices": ",".join(names)}
        etree.SubElement(_child(configuration, "fencing-topology"), "fencing-level", level)


def _add_dummy(parent: etree._Element, name: str, *, is_promotable: bool = False) -> None:
    dummy = etree.SubElement(
        parent,
        "primitive",
        {"id": name, "class": "ocf", "provider": "heartbeat", "type": "Dummy"},
    )
    operations = etree.SubElement(dummy, "operations")
    for task, interval, timeout in (("monitor", "10s", "5s"), ("start", "0s", "6s"),
                                    ("stop", "0s", "6s")):  # fmt: skip
        etree.SubElement(
            operations, "op",
            {"id": f"{name}-{task}", "name": task, "interval": interval, "timeout": timeout},
        )  # fmt: skip
    if is_promotable:
        etree.SubElement(
            operations, "op",
            {"id": f"{name}-promoted", "name": "monitor", "interval": "11s", "timeout": "5s",
             "role": "Promoted"},
        )  # fmt: skip


def _set_meta(root: etree._Element, name: str, key: str, value: str) -> None:
    primitive = root.find(f".//primitive[@id='{name}']")
    if primitive is None:
        return
    attributes = primitive.find("meta_attributes")
    if attributes is None:
        attributes = etree.Element("meta_attributes", id=f"{name}-meta")
        primitive.insert(0, attributes)
    pair = attributes.find(f"nvpair[@name='{key}']")
    if pair is None:
        _pair(attributes, f"{name}-meta-{key}", key, value)
    else:
        pair.set("value", value)


def _remove_locations(constraints: etree._Element, name: str) -> None:
    for element in constraints.findall(f"rsc_location[@rsc='{name}']"):
        constraints.remove(element)


def _counted(root: etree._Element) -> bytes:
    """Return the document with its epoch counted up, as every client does."""
    root.set("epoch", str(int(root.get("epoch", "0")) + 1))
    root.set("num_updates", "0")
    return etree.tostring(root)
