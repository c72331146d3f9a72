"""Configurations from the scheduler's generators, adapted to the simulated cluster.

The generators invent their own nodes, fence device and status. Those are dropped here; resources,
constraints, options, defaults and node attributes are kept.
"""

import random
from copy import deepcopy
from dataclasses import replace

from lxml import etree

from paceline.sim.chance import Chance
from paceline.sim.faults import Fault
from paceline.sim.generators.mixed import make_cib
from paceline.sim.generators.themes import THEMES, Shop
from paceline.sim.generators.upheavals import everything_moves

TANGLED_PERCENT = 40
THEMES_MAX = 7
"""About a third of all themes only change the status, which is dropped."""
KEPT_OPTIONS = ("stonith-enabled",)
"""The options that the run decides, whatever the generator drew."""
NODES = tuple(f"node{number}" for number in range(1, 7))
"""Every name that a cluster node can have, including one that is added later."""
ROLE_TASKS = ("promote", "demote")


def generate(seed: int, *, nodes: int, ticket: str) -> bytes:
    """Return a `<configuration>` without fence devices, for `node1` and up, with one ticket."""
    chance = random.Random(f"{seed}/generated")
    # `everything_moves` has many dependencies, `make_cib` many options; its even seeds no themes.
    is_tangled = chance.randrange(100) < TANGLED_PERCENT
    root = etree.fromstring(everything_moves(seed) if is_tangled else make_cib(2 * seed))
    for device in root.findall("configuration/resources/primitive[@class='stonith']"):
        _remove_resource(root, device)
    shop = Shop(chance, root)
    count = chance.randint(0, THEMES_MAX // 2 if is_tangled else THEMES_MAX)
    for number in sorted(chance.sample(range(len(THEMES)), count)):
        if shop.tops():  # One theme removes a resource, maybe the only one.
            THEMES[number](shop)
    configuration = root[0]
    names = {f"n{place + 1}": NODES[place % nodes] for place in range(len(NODES))}
    for element in configuration.iter():
        for attribute in ("node", "uname", "value"):
            if element.get(attribute) in names:
                element.set(attribute, names[element.get(attribute, "")])
        if element.tag == "rsc_ticket":
            element.set("ticket", ticket)
    return etree.tostring(configuration)


def merge_into(configuration: etree._Element, generated: bytes) -> None:
    """Add a generated configuration to one that has nodes, options and fence devices."""
    for section in etree.fromstring(generated):
        ours = configuration.find(str(section.tag))
        if ours is None:
            configuration.append(section)
        elif section.tag in ("crm_config", "rsc_defaults"):
            for pair in section.iter("nvpair"):
                if pair.get("name") not in KEPT_OPTIONS:
                    _set_pair(ours[0], pair)
        elif section.tag == "nodes":
            for node in ours:
                drawn = section.find(f"node[@uname='{node.get('uname')}']")
                node.extend(list(drawn) if drawn is not None else [])
        else:
            ours.extend(list(section))
    for device in configuration.findall("resources/primitive[@class='stonith']"):
        _keep_usable(configuration, device)


def aim_faults(faults: tuple[Fault, ...], generated: bytes, chance: Chance) -> tuple[Fault, ...]:
    """Return the faults with generated resources in place of the built-in ones that they name."""
    root = etree.fromstring(generated)
    names = [each.get("id", "") for each in root.iter("primitive")]
    stateful = [each.get("id", "") for each in root.iterfind(".//primitive[@type='Stateful']")]
    if not names:
        return faults

    def aim(fault: Fault) -> Fault:
        if fault.kind == "service-dies":
            return replace(fault, detail=chance.pick(names))
        if fault.kind not in ("agent", "role-agent", "remote-agent"):
            return fault
        trouble, _, task, runs = fault.detail.split()
        resource = chance.pick(stateful if stateful and task in ROLE_TASKS else names)
        return replace(fault, detail=f"{trouble} {resource} {task} {runs}")

    return tuple(map(aim, faults))


def _remove_resource(root: etree._Element, resource: etree._Element) -> None:
    """Remove a resource and the constraints that name it."""
    name = resource.get("id")
    naming = [
        constraint
        for constraint in root.iterfind("configuration/constraints/*")
        if any(name in element.attrib.values() for element in constraint.iter())
    ]
    for element in (resource, *naming):
        parent = element.getparent()
        if parent is not None:
            parent.remove(element)


def _set_pair(attributes: etree._Element, pair: etree._Element) -> None:
    for old in attributes.findall(f"nvpair[@name='{pair.get('name')}']"):
        attributes.remove(old)
    attributes.append(deepcopy(pair))


def _keep_usable(configuration: etree._Element, device: etree._Element) -> None:
    """Keep a fence device enabled despite resource defaults or `symmetric-cluster=false`."""
    name = device.get("id", "")
    meta = etree.SubElement(device, "meta_attributes", id=f"{name}-meta")
    etree.SubElement(meta, "nvpair", id=f"{name}-role", name="target-role", value="Started")
    if configuration.find("crm_config//nvpair[@name='symmetric-cluster']") is not None:
        for constraints in configuration.iterfind("constraints"):
            for node in NODES:
                words = {"id": f"{name}-on-{node}", "rsc": name, "node": node, "score": "0"}
                etree.SubElement(constraints, "rsc_location", words)
