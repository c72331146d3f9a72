"""Named situations for `fuzz_scheduler`: small clusters around one rule, each a little different.

What `fuzz_cib` throws together seldom meets in one place; here it always does. The same seed gives
the same CIB.
"""

import random
from collections.abc import Callable

from fuzz_cib import NOW_S
from fuzz_scene import DUMMY, ERROR, NOT_INSTALLED, NOT_RUNNING, OK, STATEFUL, Scene, describe
from lxml import etree

from paceline.scheduler.digests import digest_of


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
    scene.primitive("moved", meta={"allow-migrate": "true"}, parameters=new, monitors=monitors)
    source, target = scene.chance.sample(scene.names, 2)
    move = {"migrate_source": source, "migrate_target": target}
    if scene.often(60):
        scene.ran("moved", source, "migrate_to", parameters=old, **move)
        scene.ran("moved", target, "migrate_from", parameters=old, reloadable=["free"], **move)
        scene.ran("moved", source, "stop", parameters=old)
    else:
        scene.absent("moved", source)
        scene.ran("moved", target, "migrate_from", parameters=old, reloadable=["free"], **move)
    if monitors:
        scene.ran("moved", target, "monitor", interval_ms=10_000, parameters=old)
    scene.absent("moved", *scene.others({source, target}))
    if scene.often(30):
        scene.constraint("location", rsc="moved", node=scene.one(scene.names), score="INFINITY")


def _cut_migration(scene: Scene) -> None:
    """A live migration ended in the middle: its target was lost, or did not take it."""
    scene.primitive("moved", meta={"allow-migrate": "true"},
                    monitors=("10s",) if scene.often(50) else ())  # fmt: skip
    source, target = scene.chance.sample(scene.names, 2)
    move = {"migrate_source": source, "migrate_target": target}
    if scene.often(60):
        scene.ran("moved", source, "start")
    scene.ran("moved", source, "migrate_to", **move)
    kind = scene.one(("lost", "lost", "failed", "failed", "pending", "unknown"))
    if kind == "failed":
        scene.ran("moved", target, "migrate_from", rc=ERROR, **move)
        if scene.often(50):
            scene.failed("moved", target, "migrate_from", "1")
    elif kind == "pending":
        scene.ran("moved", target, "migrate_from", rc=193, status=-1, **move)
    elif scene.often(50):
        scene.absent("moved", target)
    if kind == "lost" or scene.often(20):
        scene.is_now(target, scene.one(("lost", "down", "joining")))
    elif scene.often(20):
        scene.is_now(source, scene.one(("lost", "down")))
    scene.absent("moved", *scene.others({source, target}))
    if scene.often(60):
        scene.constraint("location", rsc="moved", node=scene.one(scene.names),
                         score=scene.one(("INFINITY", "-INFINITY", "100")))  # fmt: skip


def _remote_without_home(scene: Scene) -> None:
    """A remote node whose connection can be nowhere."""
    meta = scene.some((30, "target-role", ("Stopped",)), (10, "is-managed", ("false",)))
    scene.primitive("far", ("ocf", "pacemaker", "remote"), meta=meta,
                    parameters={"server": "far.example"})  # fmt: skip
    scene.primitive("work", monitors=("10s",) if scene.often(50) else ())
    if scene.often(70):
        for node in scene.names:
            scene.constraint("location", rsc="far", node=node, score="-INFINITY")
    kind = scene.one(("unseen", "probed", "stopped", "failed"))
    if kind == "probed":
        scene.absent("far", *scene.names)
    elif kind == "stopped":
        scene.ran("far", "n1", "stop", parameters={"server": "far.example"})
        scene.absent("far", *scene.names[1:])
    elif kind == "failed":
        scene.ran("far", "n1", "start", rc=ERROR, parameters={"server": "far.example"})
        scene.failed("far", "n1", "start", "INFINITY")
        scene.absent("far", *scene.names[1:])
    if scene.often(40):
        state = etree.SubElement(scene.status, "node_state", id="far", uname="far")
        state.set("remote_node", "true")
        state.set("in_ccm", scene.one(("true", "false")))
        lrm = etree.SubElement(state, "lrm", id="far")
        etree.SubElement(lrm, "lrm_resources")
        if scene.often(40):
            scene.states["far"] = state
            if scene.often(50):
                scene.absent("work", "far")
            else:
                scene.ran("work", "far", "start")
            del scene.states["far"]


def _leaving_while_joining(scene: Scene) -> None:
    """Nodes that are between two states, and some of which are asked to leave."""
    scene.primitive("work")
    home = scene.one(scene.names)
    scene.ran("work", home, "start")
    scene.absent("work", *scene.others({home}))
    for node in scene.names[1:]:
        if scene.often(60):
            state = scene.states[node]
            state.set("in_ccm", scene.one(("true", "true", "false")))
            state.set("crmd", scene.one(("online", "offline")))
            state.set("join", scene.one(("member", "down", "pending", "banned")))
            state.set("expected", scene.one(("member", "down")))
        if scene.often(60):
            scene.attribute(node, "shutdown", str(NOW_S - 30))
        if scene.often(10):
            scene.attribute(node, "terminate", "true")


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
    if task in ("monitor", "probe"):
        operation["interval"] = "10s"
    meta = scene.some((30, "resource-stickiness", ("1", "100")))
    holder = scene.collective("clone", "all") if scene.often(25) else None
    scene.primitive("work", meta=meta, operations=[operation], parent=holder)
    home = scene.one(scene.names)
    rc = scene.chance.choice((NOT_INSTALLED, NOT_INSTALLED, 2, 3, 4, 6))
    if task in ("start", "monitor", "stop"):
        scene.ran("work", home, "start", rc=rc if task == "start" else OK)
    if task == "monitor":
        scene.ran("work", home, "monitor", interval_ms=10_000, rc=rc)
    elif task == "probe":
        scene.ran("work", home, "monitor", rc=rc, wanted=NOT_RUNNING)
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
    for member in ("a", *(("b",) if holder is not clone else ())):
        agent = ("systemd", "", "cron") if scene.often(60) else ("lsb", "", "cron")
        scene.primitive(member, agent, parent=holder)
        for node in scene.names:
            if scene.often(40):
                scene.ran(member, node, "start")


def _template_with_role(scene: Scene) -> None:
    """Colocations and orders that name a template, with a role."""
    template = etree.SubElement(scene.resources, "template", id="Pattern")
    is_promotable = scene.often(60)
    describe(template, STATEFUL if is_promotable else DUMMY)
    scene.primitive("other", meta=scene.some((40, "priority", ("10",))))
    for number in range(scene.chance.randint(1, 2)):
        holder = None
        if is_promotable:
            holder = scene.collective("clone", f"all{number}", promotable="true")
        made = scene.primitive(f"made{number}", STATEFUL if is_promotable else DUMMY, parent=holder)
        for key in ("class", "provider", "type"):
            made.attrib.pop(key, None)
        made.set("template", "Pattern")
        for node in scene.names:
            if is_promotable and scene.often(70):
                scene.ran(f"made{number}", node, "start")
                scene.attribute(node, f"master-made{number}", scene.one(("5", "10", "20")))
    role = scene.one(("Promoted", "Started", "Unpromoted") if is_promotable else ("Started",))
    words = {"score": scene.one(("INFINITY", "-INFINITY", "100"))}
    if scene.often(60):
        scene.constraint("colocation", rsc="other", with_rsc="Pattern", with_rsc_role=role, **words)
    else:
        scene.constraint("colocation", rsc="Pattern", with_rsc="other", rsc_role=role, **words)
    scene.constraint("location", rsc="other", node=scene.one(scene.names), score="50")


def _room_by_priority(scene: Scene) -> None:
    """Little room on the nodes, and some resources that matter more."""
    scene.options(placement_strategy=scene.one(("utilization", "minimal", "balanced")))
    for node in scene.nodes:
        scene.pairs(node, "utilization", {"cpu": scene.one(("2", "3", "4"))})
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
        scene.pairs(made, "utilization", {"cpu": scene.one(("1", "1", "2", "3"))})
        if scene.often(50):
            home = scene.one(scene.names)
            scene.ran(name, home, "start")
            scene.absent(name, *scene.others({home}))
        if holder is not None and scene.often(50):
            holder = None
    if scene.often(30):
        scene.constraint("colocation", rsc="r0", with_rsc="r1", score="INFINITY")


def _changed_device(scene: Scene) -> None:
    """The device that lets nodes in is another now, or has other parameters."""
    new = {"ip": "new"}
    scene.primitive("Switch", ("stonith", "", scene.one(("fence_scsi", "fence_mpath"))),
                    meta={"provides": "unfencing"}, parameters=new)  # fmt: skip
    old = {"ip": scene.one(("old", "new"))}
    home = scene.one(scene.names)
    scene.ran("Switch", home, "start", parameters=old)
    if scene.often(50):
        scene.ran("Switch", home, "monitor", interval_ms=60_000, parameters=old)
    scene.absent("Switch", *scene.others({home}))
    for number in range(2):
        holder = scene.collective("clone", f"c{number}") if scene.often(30) else None
        meta = scene.some((50, "requires", ("unfencing", "fencing", "quorum")))
        scene.primitive(f"work{number}", parent=holder, meta=meta)
        place = scene.one(scene.names)
        scene.ran(f"work{number}", place, "start")
        scene.absent(f"work{number}", *scene.others({place}))
    for node in scene.names:
        if scene.often(85):
            scene.attribute(node, "#node-unfenced", str(NOW_S - 600))
        kind = "fence_scsi" if scene.often(60) else "fence_mpath"
        digest = digest_of(old if scene.often(80) else new)
        entry = f"Switch:stonith:{kind}:{digest},"
        if scene.often(80):
            scene.attribute(node, "#digests-all", entry)
            scene.attribute(node, "#digests-secure", entry)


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
            found.attrib.update(scene.some((60, "sequential", ("true", "false"))))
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
            kind = scene.one(("", "absent", "absent", "runs", "failed", "gone"))
            name = f"a:{number}"
            if kind == "absent":
                scene.absent(name, node)
            elif kind == "runs" and node == scene.names[number % len(scene.names)]:
                scene.ran(name, node, "start")
            elif kind == "failed" and scene.often(30):
                scene.ran(name, node, "monitor", rc=ERROR, wanted=NOT_RUNNING)
            elif kind == "gone":
                scene.ran(name, node, "monitor", rc=NOT_RUNNING, wanted=OK)


def _unknown_kind(scene: Scene) -> None:
    """An order whose kind means nothing."""
    for name in ("a", "b"):
        scene.primitive(name)
        home = scene.one(scene.names)
        if scene.often(50):
            scene.ran(name, home, "start")
    words = scene.some((50, "kind", ("mandatory", "Sometimes", "OPTIONAL", "serialize")),
                       (30, "symmetrical", ("false", "true")))  # fmt: skip
    scene.constraint("order", first="a", then="b", **words)
    scene.root.set("validate-with", "none")


SITUATIONS: dict[str, Callable[[Scene], None]] = {
    make.__name__.strip("_").replace("_", "-"): make
    for make in (
        _some_of_the_first, _reload_after_migration, _cut_migration, _remote_without_home,
        _leaving_while_joining, _counts_of_instances, _not_installed_but_ignored,
        _forced_to_be_anonymous, _template_with_role, _room_by_priority, _changed_device,
        _sets_of_movers, _stopped_unique_instance, _unknown_kind,
    )
}  # fmt: skip


def make_situation(name: str, seed: int) -> bytes:
    """Return the CIB of a situation and a seed."""
    chance = random.Random(f"{name} {seed}")
    scene = Scene(chance, nodes=chance.randint(2, 4))
    SITUATIONS[name](scene)
    return etree.tostring(scene.root, pretty_print=True)
