"""Named situations: small clusters around one rule, each a little different.

What `mixed` throws together seldom meets in one place; here it always does. The same seed gives
the same CIB.
"""

import random
from collections.abc import Callable

from lxml import etree

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.sim.generators import node_situations as of_nodes
from paceline.sim.generators.scene import (
    DUMMY,
    ERROR,
    NOT_INSTALLED,
    OK,
    STATEFUL,
    Element,
    Scene,
    describe,
)

NO_AGENT = 7
"""The `op-status` of an operation whose agent is not there."""


def _some_of_the_first(scene: Scene) -> None:
    """Interleaved clones where some instances of the first are enough, and one has to go."""
    words = scene.some((50, "clone-min", ("1", "2")), (30, "ordered", ("true",)))
    for name, meta in (("first", words), ("second", scene.some((15, "clone-min", ("1", "2"))))):
        meta = {"interleave": "true", **meta}
        clone = scene.collective("clone", name, **meta)
        holder = clone
        if scene.often(20):
            holder = etree.SubElement(clone, "group", id=f"{name}-group")
        members = [f"{name}-a", *([f"{name}-b"] if holder is not clone else [])]
        for member in members:
            scene.primitive(member, parent=holder, monitors=("10s",) if scene.often(50) else ())
            for node in scene.names:
                if name == "first" and scene.often(12):
                    scene.absent(member, node)
                else:
                    scene.ran(member, node, "start")
    order = scene.constraint("order", first="first", then="second")
    if scene.often(70) or "clone-min" not in words:
        order.set("require-all", "false")
    if scene.often(15):
        order.set("kind", "Optional")
    banned = scene.one(scene.names)
    if scene.often(70):
        scene.constraint("location", rsc="first", node=banned, score="-INFINITY")
    else:
        scene.failed("first-a", banned, "monitor", "INFINITY", 10_000)
    if scene.often(30):
        scene.constraint("colocation", rsc="second", with_rsc="first",
                         score=scene.one(("100", "INFINITY")))  # fmt: skip


def _reload_after_migration(scene: Scene) -> None:
    """Something came by migration, and parameters have changed that its agent can reload."""
    old, new = {"fixed": "1", "free": "old"}, {"fixed": "1", "free": "new"}
    if scene.often(15):
        new["fixed"] = "2"
    monitors = ("10s",) if scene.often(60) else ()
    made = scene.primitive(
        "moved", meta={"allow-migrate": "true"}, parameters=new, monitors=monitors,
        operations=[{"name": scene.one(("start", "migrate_from"))}],
    )  # fmt: skip
    own = scene.some((25, "own", ("1",)))
    scene.pairs(made.findall("operations/op")[-1], "instance_attributes", own)
    if own and made.find("operations/op[@name='migrate_from']") is not None:
        scene.touches(25)
    source, target = scene.chance.sample(scene.names, 2)
    move = (source, target)
    scene.keeps_all = scene.often(40)
    scene.absent("moved", *scene.others({target}))
    if scene.often(30):
        # It was there before, with still other parameters.
        away = (target, source)
        scene.ran("moved", target, "start")
        scene.ran("moved", target, "migrate_to", migration=away)
        scene.ran("moved", source, "migrate_from", migration=away)
        scene.ran("moved", target, "stop")
        scene.ran("moved", source, "migrate_to", migration=move)
    if scene.often(30):
        scene.ran("moved", target, "monitor", wanted=NOT_RUNNING, parameters=old,
                  reloadable=["free"])  # fmt: skip
    has_left = scene.often(70)
    if has_left:
        scene.ran("moved", source, "migrate_to", parameters=old, migration=move)
    # Not every release notes at a migration which parameters could be reloaded.
    scene.ran("moved", target, "migrate_from", parameters={**old, **own},
              reloadable=["free", scene.one(("own", ""))] if scene.often(70) else [],
              migration=move)  # fmt: skip
    if has_left and scene.often(80):
        scene.ran("moved", source, "stop", parameters=old)
    if monitors:
        scene.ran("moved", target, "monitor", interval_ms=10_000, parameters=old)
    if scene.often(40):
        scene.constraint("location", rsc="moved", node=scene.one(scene.names), score="INFINITY")
    _add_follower(scene, "moved")


def _add_follower(scene: Scene, first: str) -> None:
    """Sometimes let something run that comes after another."""
    if scene.often(30):
        scene.primitive("follower")
        scene.absent("follower", *scene.names)
        scene.ran("follower", scene.one(scene.names), "start")
        scene.constraint("order", first=first, then="follower")


def _cut_migration(scene: Scene) -> None:
    """A live migration ended in the middle: its target was lost, or did not take it."""
    scene.primitive("moved", meta={"allow-migrate": "true"},
                    monitors=("10s",) if scene.often(50) else ())  # fmt: skip
    source, target = scene.chance.sample(scene.names, 2)
    move = (source, target)
    if scene.often(50):
        scene.absent("moved", target)
    scene.ran("moved", source, "migrate_to", migration=move)
    kind = scene.one(("lost", "lost", "failed", "failed", "pending", "unknown"))
    if kind == "failed":
        scene.also_last(scene.ran("moved", target, "migrate_from", rc=ERROR, migration=move))
        if scene.often(50):
            scene.failed("moved", target, "migrate_from", "1")
    elif kind == "pending":
        scene.ran("moved", target, "migrate_from", rc=193, status=-1, migration=move)
    elif scene.often(30):
        scene.absent("moved", target)
    for node in (source, target) if kind != "pending" else ():
        # The recovery may have begun.
        if scene.often(20):
            scene.ran("moved", node, "stop")
    if kind == "lost" or scene.often(20):
        scene.is_now(target, scene.one(("lost", "down", "joining")))
    elif scene.often(20):
        scene.is_now(source, scene.one(("lost", "down")))
    scene.absent("moved", *scene.others({source, target}))
    if scene.often(60):
        scene.constraint("location", rsc="moved", node=scene.one(scene.names),
                         score=scene.one(("INFINITY", "-INFINITY", "100")))  # fmt: skip


def _counts_of_instances(scene: Scene) -> None:
    """Fail counts of an anonymous clone, some under the names of instances."""
    clone = scene.collective("clone", "all", **scene.some((40, "interleave", ("true",))))
    holder = etree.SubElement(clone, "group", id="inner") if scene.often(60) else clone
    members = ["a", *(["b"] if holder is not clone else [])]
    limit = scene.one(("2", "3", "4"))
    is_numbered = scene.often(30)
    for member in members:
        scene.primitive(member, parent=holder, meta={"migration-threshold": limit},
                        monitors=("10s",))  # fmt: skip
        for number, node in enumerate(scene.names):
            name = f"{member}:{number}" if is_numbered else member
            scene.ran(name, node, "start")
            scene.ran(name, node, "monitor", interval_ms=10_000)
    node, member = scene.one(scene.names), scene.one(members)
    for name in scene.chance.sample((member, f"{member}:0", f"{member}:1", f"{member}:2"), 2):
        scene.failed(name, node, "monitor", scene.one(("1", "2")), 10_000)


def _not_installed_but_ignored(scene: Scene) -> None:
    """An agent says that something is missing, and the configuration says not to mind."""
    task = scene.one(("monitor", "monitor", "start", "probe", "stop"))
    operation = {"name": "monitor" if task == "probe" else task, "on-fail": "ignore"}
    if task == "monitor" or (task == "probe" and scene.often(50)):
        operation["interval"] = "10s"
    meta = scene.some(
        (30, "resource-stickiness", ("1", "100")), (30, "migration-threshold", ("1",))
    )
    holder = scene.collective("clone", "all") if scene.often(25) else None
    scene.primitive("work", meta=meta, operations=[operation], parent=holder)
    home = scene.one(scene.names)
    rc = scene.chance.choice((NOT_INSTALLED, NOT_INSTALLED, 2, 3, 4, 6))
    is_ignored_probe = task == "probe" and "interval" not in operation and rc in (3, 4, 6)
    if is_ignored_probe or (holder is not None and "migration-threshold" in meta):
        scene.touches(23)
    status = NO_AGENT if rc == NOT_INSTALLED and scene.often(40) else None
    if task in ("start", "monitor", "stop"):
        scene.ran("work", home, "start", rc=rc if task == "start" else OK)
    if task == "monitor":
        scene.ran("work", home, "monitor", interval_ms=10_000, rc=rc, status=status)
    elif task == "probe":
        scene.ran("work", home, "monitor", rc=rc, wanted=NOT_RUNNING, status=status)
    elif task == "stop":
        scene.ran("work", home, "stop", rc=rc)
    if scene.often(50):
        name = "monitor" if task == "probe" else task
        scene.failed("work", home, name, "1", 10_000 if task == "monitor" else 0)
    scene.absent("work", *scene.others({home}))


def _forced_to_be_anonymous(scene: Scene) -> None:
    """Agents that know nothing of instances, in a clone that is called globally unique."""
    meta = {"globally-unique": "true", **scene.some(
        (60, "clone-max", ("2", "3", "5")), (50, "clone-node-max", ("1", "2")),
        (20, "interleave", ("true",)),
    )}  # fmt: skip
    clone = scene.collective("clone", "all", **meta)
    holder = etree.SubElement(clone, "group", id="inner") if scene.often(40) else clone
    started: set[tuple[str, str]] = set()
    for member in ("a", *(("b",) if holder is not clone else ())):
        agent = ("systemd", "", "cron") if scene.often(60) else ("lsb", "", "cron")
        scene.primitive(member, agent, parent=holder)
        for number, node in enumerate(scene.names):
            if scene.often(40):
                scene.ran(f"{member}:{number}" if scene.often(30) else member, node, "start")
                started.add((member, node))
    if any(("a", node) not in started for _, node in started):
        scene.touches(13)


def _template_with_role(scene: Scene) -> None:
    """Colocations that name a template, with a role."""
    is_promotable = scene.often(40)
    agent = STATEFUL if is_promotable else DUMMY
    describe(etree.SubElement(scene.resources, "template", id="Pattern"), agent)
    describe(etree.SubElement(scene.resources, "template", id="Second"), DUMMY)
    _from_template(scene, "other", "Second", None)
    for number in range(scene.chance.randint(1, 3)):
        name, holder = f"made{number}", None
        if is_promotable:
            holder = scene.collective("clone", f"all{number}", promotable="true")
        _from_template(scene, name, "Pattern", holder)
        for node in scene.names if is_promotable else ():
            if scene.often(80):
                scene.ran(name, node, "start")
                scene.attribute(node, f"master-{name}", scene.one(("5", "10", "20")))
            else:
                scene.absent(name, node)
    sides = [("Pattern", scene.one(("Promoted", "Started", "Unpromoted"))),
             (scene.one(("other", "Second")), "Started")]  # fmt: skip
    scene.chance.shuffle(sides)
    colocation = scene.constraint("colocation", score=scene.one(("INFINITY", "-INFINITY", "100")))
    has_sets = scene.often(35)
    for key, (name, role) in zip(("rsc", "with-rsc"), sides, strict=True):
        if has_sets:
            found = etree.SubElement(colocation, "resource_set", id=scene.id(), role=role)
            found.attrib.update(list(scene.some((60, "sequential", ("true", "false"))).items()))
            etree.SubElement(found, "resource_ref", id=name)
        else:
            colocation.attrib.update({key: name, f"{key}-role": role})
    if scene.often(60):
        scene.constraint("location", rsc="other", node=scene.one(scene.names), score="50")


def _from_template(scene: Scene, name: str, template: str, holder: Element | None) -> None:
    made = scene.primitive(name, DUMMY if holder is None else STATEFUL, parent=holder)
    etree.strip_attributes(made, "class", "provider", "type")
    made.set("template", template)


def _room_by_priority(scene: Scene) -> None:
    """Little room on the nodes, and some resources that matter more."""
    scene.options(
        placement_strategy=scene.one(("utilization", "utilization", "minimal", "balanced"))
    )
    for node in scene.nodes:
        scene.pairs(
            node, "utilization", scene.some((95, "cpu", ("2", "3", "4")), (70, "ram", ("2", "4")))
        )
    holder = None
    for number in range(scene.chance.randint(3, 6)):
        name = f"r{number}"
        if number > 1 and scene.often(25):
            holder = scene.collective(
                "group", f"g{number}", **scene.some((50, "priority", ("5", "9")))
            )
        meta = scene.some((60, "priority", ("1", "5", "10")),
                          (20, "resource-stickiness", ("10",)))  # fmt: skip
        made = scene.primitive(name, meta=meta, parent=holder)
        scene.pairs(
            made,
            "utilization",
            scene.some((90, "cpu", ("1", "1", "2", "3")), (30, "ram", ("0", "1", "2"))),
        )
        if scene.often(50):
            home = scene.one(scene.names)
            scene.ran(name, home, "start")
            scene.absent(name, *scene.others({home}))
        else:
            scene.absent(name, *scene.names)
        if scene.often(20):
            scene.constraint("location", rsc=name, node=scene.one(scene.names),
                             score=scene.one(("100", "-INFINITY")))  # fmt: skip
        if holder is not None and scene.often(50):
            holder = None
    if scene.often(30):
        scene.constraint("colocation", rsc="r0", with_rsc="r1", score="INFINITY")
    if scene.often(20):
        scene.constraint("order", first="r1", then="r0")


def _sets_of_movers(scene: Scene) -> None:
    """Sets of an order that only forbid to act at once, of what can be migrated."""
    names = [f"r{number}" for number in range(scene.chance.randint(2, 5))]
    for name in names:
        monitors = ("10s",) if scene.often(50) else ()
        meta = {"allow-migrate": "true"} if scene.often(80) else {}
        scene.primitive(name, meta=meta, monitors=monitors)
        home = scene.one(("n1", "n1", "n2"))
        scene.ran(name, home, "start")
        if monitors:
            scene.ran(name, home, "monitor", interval_ms=10_000)
        scene.absent(name, *scene.others({home}))
        if scene.often(50):
            scene.constraint("location", rsc=name, node=home, score="-INFINITY")
    if scene.often(50):
        scene.attribute("n1", "standby", "true")
    order = scene.constraint("order", kind=scene.one(("Serialize", "Serialize", "Optional")))
    cut = scene.chance.randint(1, len(names))
    for part in (names[:cut], names[cut:]):
        if part:
            found = etree.SubElement(order, "resource_set", id=scene.id())
            found.attrib.update(list(scene.some((60, "sequential", ("true", "false"))).items()))
            for name in part:
                etree.SubElement(found, "resource_ref", id=name)


def _stopped_unique_instance(scene: Scene) -> None:
    """A probe has found instances of a unique clone stopped."""
    clone = scene.collective("clone", "all", globally_unique="true", **scene.some(
        (60, "clone_max", ("2", "3", "4")), (60, "clone_node_max", ("1", "2", "3")),
    ))  # fmt: skip
    scene.primitive("a", parent=clone, monitors=("10s",) if scene.often(40) else ())
    for node in scene.names:
        for number in range(3):
            kind = scene.one(("", "absent", "absent", "runs", "failed", "gone", "found"))
            name = f"a:{number}"
            if kind == "absent":
                scene.absent(name, node)
            elif kind == "runs" and node == scene.names[number % len(scene.names)]:
                scene.ran(name, node, "start")
            elif kind == "failed" and scene.often(30):
                scene.ran(name, node, "monitor", rc=ERROR, wanted=NOT_RUNNING)
            elif kind == "failed":
                interval_ms = scene.chance.choice((0, 10_000))
                scene.ran(name, node, "monitor", interval_ms=interval_ms, rc=ERROR)
                scene.absent(name, node)
            elif kind == "gone":
                if scene.often(50):
                    scene.ran(name, node, "start")
                    scene.ran(name, node, "monitor", interval_ms=10_000)
                row = scene.ran(name, node, "monitor", rc=NOT_RUNNING, wanted=OK)
                if scene.often(50):
                    scene.also_last(row)
            elif kind == "found" and node == scene.names[number % len(scene.names)]:
                scene.also_last(scene.ran(name, node, "monitor", wanted=NOT_RUNNING))
                if scene.often(50):
                    scene.absent(name, node)


def _unknown_kind(scene: Scene) -> None:
    """An order whose kind means nothing."""
    for name in ("a", "b"):
        scene.primitive(name)
        home = scene.one(scene.names)
        if scene.often(50):
            scene.ran(name, home, "start")
    words = scene.some((90, "kind", ("mandatory", "Sometimes", "0", "OPTIONAL", "serialize")),
                       (30, "score", ("0", "INFINITY")),
                       (30, "symmetrical", ("false", "true")))  # fmt: skip
    scene.constraint("order", first="a", then="b", **words)
    if scene.often(40):
        scene.constraint("location", rsc="a", node=scene.one(scene.names), score="INFINITY")
    scene.root.set("validate-with", "none")


SITUATIONS: dict[str, Callable[[Scene], None]] = {
    make.__name__.strip("_").replace("_", "-"): make
    for make in (
        _some_of_the_first, _reload_after_migration, _cut_migration, of_nodes.remote_without_home,
        of_nodes.leaving_while_joining, _counts_of_instances, _not_installed_but_ignored,
        _forced_to_be_anonymous, _template_with_role, _room_by_priority, of_nodes.changed_device,
        of_nodes.more_containers, of_nodes.demoted_for_failure, _sets_of_movers,
        _stopped_unique_instance, _unknown_kind, of_nodes.fencing_probes_starts,
    )
}  # fmt: skip


def make_situation(name: str, seed: int) -> bytes:
    """Return the CIB of a situation and a seed."""
    chance = random.Random(f"{name} {seed}")
    scene = Scene(chance, nodes=chance.randint(2, 4))
    SITUATIONS[name](scene)
    return etree.tostring(scene.root, pretty_print=True)
