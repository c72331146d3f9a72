"""Clusters of dependent resources that have settled, and are then made to move.

`everything_moves` takes their nodes or roles away. `something_cannot_stop` does the same while one
resource cannot be stopped, which is where a plan is most likely to leave a second copy.
"""

import random
from dataclasses import dataclass

from lxml import etree

from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import DUMMY, ERROR, STATEFUL, Element, Scene

KINDS = ("primitive", "primitive", "group", "clone", "promotable", "promotable", "cloned group",
         "promotable group")  # fmt: skip


@dataclass(frozen=True, slots=True)
class _Top:
    """A top-level resource and the primitives in it."""

    name: str
    element: Element
    members: tuple[Element, ...]
    is_promotable: bool


def everything_moves(seed: int) -> bytes:
    """Return a cluster in which most resources must stop, move or change their role."""
    scene, tops = _settled(random.Random(f"everything moves {seed}"))
    _disturb(scene, tops)
    return etree.tostring(scene.root, pretty_print=True)


def something_cannot_stop(seed: int) -> bytes:
    """Return such a cluster, in which a resource is unmanaged, in maintenance or blocked."""
    scene, tops = _settled(random.Random(f"something cannot stop {seed}"))
    for _ in range(scene.chance.choice((1, 1, 2))):
        _hold(scene, scene.chance.choice(tops))
    _disturb(scene, tops)
    return etree.tostring(scene.root, pretty_print=True)


def _settled(chance: random.Random) -> tuple[Scene, list[_Top]]:
    fencing = chance.choice(("true", "true", "false"))
    scene = Scene(chance, nodes=chance.randint(2, 4), stonith_enabled=fencing)
    has_monitors = scene.often(50)
    tops = [_add_top(scene, f"t{n}", has_monitors) for n in range(chance.randint(2, 5))]
    for number, top in enumerate(tops[1:], start=1):
        if scene.often(85):
            _add_dependency(scene, chance.choice(tops[:number]), top)
    if scene.often(30):
        _add_order_sets(scene, tops)
    scene.settle()
    if scene.often(25):
        # These come too late to keep anything from starting, and may form cycles.
        for _ in range(chance.randint(1, 2)):
            _add_order_sets(scene, chance.sample(tops, len(tops)))
    return scene, tops


def _add_top(scene: Scene, name: str, has_monitors: bool) -> _Top:
    kind = scene.one(KINDS)
    is_promotable = kind.startswith("promotable")
    holder = top = None
    if kind not in ("primitive", "group"):
        meta = scene.some(
            (40, "interleave", ("true",)), (15, "ordered", ("true",)), (20, "notify", ("true",)),
            (40, "clone-max", ("1", "2", "2", "3")), (10, "globally-unique", ("true",)),
            (5, "clone-min", ("1", "2")),
        )  # fmt: skip
        if is_promotable:
            meta |= {"promotable": "true", **scene.some((15, "promoted-max", ("2",)))}
        holder = top = scene.collective("clone", name, **meta)
    names = [name if kind == "primitive" else f"{name}i"]
    if kind.endswith("group"):
        names = [f"{name}m{n}" for n in range(scene.chance.randint(2, 3))]
        group = name if top is None else f"{name}g"
        holder = etree.SubElement(scene.resources if top is None else top, "group", id=group)
        top = holder if top is None else top
    members = tuple(_add_member(scene, each, holder, is_promotable, has_monitors) for each in names)
    return _Top(name, members[0] if top is None else top, members, is_promotable)


def _add_member(
    scene: Scene, name: str, holder: Element | None, is_promotable: bool, has_monitors: bool
) -> Element:
    meta = scene.some(
        (0 if is_promotable else 25, "allow-migrate", ("true",)),
        (6, "requires", ("quorum", "nothing")),
        (6, "multiple-active", ("stop_unexpected", "stop_only", "block")),
    )
    operations = [{"name": "monitor", "interval": "10s"}] if has_monitors else []
    if has_monitors and is_promotable:
        operations.append({"name": "monitor", "interval": "11s", "role": "Promoted"})
    for node in scene.names if is_promotable else ():
        scene.attribute(node, f"master-{name}", scene.one(("5", "10", "20")))
    agent = STATEFUL if is_promotable else DUMMY
    return scene.primitive(name, agent, parent=holder, meta=meta, operations=operations)


def _add_dependency(scene: Scene, first: _Top, then: _Top) -> None:
    """Order the second after the first, and often colocate it too."""
    first_task = "promote" if first.is_promotable and scene.often(70) else "start"
    then_task = "promote" if then.is_promotable and scene.often(60) else "start"
    if scene.often(12):
        first_task = "demote" if first_task == "promote" else "stop"
    if scene.often(90):
        scene.constraint(
            "order", first=first.name, first_action=first_task, then=then.name,
            then_action=then_task, **scene.some((12, "symmetrical", ("false",))),
        )  # fmt: skip
    if scene.often(55):
        roles = {"with-rsc-role": "Promoted"} if first_task == "promote" else {}
        roles |= {"rsc-role": "Promoted"} if then_task == "promote" else {}
        score = scene.one(("INFINITY", "INFINITY", "INFINITY", "-INFINITY"))
        scene.constraint("colocation", rsc=then.name, with_rsc=first.name, score=score, **roles)


def _add_order_sets(scene: Scene, tops: list[_Top]) -> None:
    order = scene.constraint("order", **scene.some((30, "symmetrical", ("false",))))
    cut = scene.chance.randint(1, len(tops) - 1)
    for part in (tops[:cut], tops[cut:]):
        options = scene.some((50, "sequential", ("true", "false")), (20, "action", ("stop",)))
        if scene.often(25):
            options |= {"sequential": "false", "require-all": "false"}
        found = etree.SubElement(order, "resource_set", options, id=scene.id())
        for top in part:
            etree.SubElement(found, "resource_ref", id=top.name)


def _set_meta(scene: Scene, element: Element, name: str, value: str) -> None:
    scene.pairs(element, "meta_attributes", {name: value})
    element.insert(0, element[-1])


def _copies(scene: Scene, member: Element) -> list[tuple[str, str, str]]:
    """Return name in the history, node and last task for each place where a primitive runs."""
    return [
        (name, node, task)
        for name in (str(member.get("id")), *(f"{member.get('id')}:{n}" for n in range(4)))
        for task in ("start", "promote")
        for node in scene.homes(name, task)
    ]


def _hold(scene: Scene, top: _Top) -> None:
    """Keep a resource, or one of its members, from stopping."""
    member = scene.chance.choice(top.members)
    way = scene.one(("unmanaged", "unmanaged", "maintenance", "node", "failure", "failure"))
    copies = _copies(scene, member)
    if way == "node":
        scene.attribute(scene.one(scene.names), "maintenance", "true")
    elif way != "failure" or not copies:
        flag = ("maintenance", "true") if way == "maintenance" else ("is-managed", "false")
        _set_meta(scene, scene.chance.choice((member, member, top.element)), *flag)
    else:
        name, node, last = scene.chance.choice(copies)
        task = scene.one(("stop", "stop", "demote" if last == "promote" else "start"))
        # With fencing off, a failed stop blocks by default.
        if task != "stop" or scene.often(60):
            operations = member.find("operations")
            operations = (
                etree.SubElement(member, "operations") if operations is None else operations
            )
            blocking = {"name": task, "interval": "0s", "on-fail": "block"}
            etree.SubElement(operations, "op", blocking, id=scene.id())
        scene.also_last(scene.ran(name, node, task, rc=ERROR))
        scene.failed(name, node, task, "1" if task == "demote" else "INFINITY")


def _disturb(scene: Scene, tops: list[_Top]) -> None:
    """Change one or two things, mostly about the first resource, on which others depend."""
    for _ in range(scene.chance.choice((1, 1, 2))):
        top = tops[0] if scene.often(50) else scene.chance.choice(tops)
        member = scene.chance.choice(top.members)
        copies = _copies(scene, member)
        promoted = [node for _, node, task in copies if task == "promote"]
        node = scene.one(promoted or [node for _, node, _ in copies] or scene.names)
        match scene.chance.randrange(12):
            case 0 | 1 | 2:
                scene.attribute(node, "standby", "on")
            case 3 | 4:
                scene.constraint("location", rsc=top.name, node=node, score="-INFINITY")
            case 5:
                scene.attribute(node, "shutdown", str(NOW_S - 5))
            case 6 if node != "n1":
                scene.is_now(node, "lost")
            case 7:
                role = "Unpromoted" if top.is_promotable and scene.often(60) else "Stopped"
                _set_meta(scene, top.element, "target-role", role)
            case 8:
                scene.pairs(member, "instance_attributes", {"changed": "1"})
            case 9:
                # The history is lost, as after a refresh.
                etree.strip_elements(scene.states[scene.one(scene.names)], "lrm_resource")
                scene.attribute(node, "standby", "on")
            case 10 if top.element.tag == "clone":
                _reshape(scene, top.element)
            case _:
                for score in scene.states[node].iterfind(".//nvpair"):
                    if str(score.get("name")).startswith("master-"):
                        score.set("value", "1")
                scene.constraint("location", rsc=top.name, node=scene.one(scene.names), score="500")


def _reshape(scene: Scene, clone: Element) -> None:
    """Change how many instances a clone has, or how they are named."""
    name, value = scene.chance.choice((
        ("clone-max", "1"), ("clone-max", "2"), ("globally-unique", "true"),
        ("globally-unique", "false"), ("promoted-max", "1"),
    ))  # fmt: skip
    _set_meta(scene, clone, name, value)
    scene.attribute(scene.one(scene.names), "standby", "on")
