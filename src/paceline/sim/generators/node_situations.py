"""The named situations that are about nodes: lost, joining, remote, guests, and their fencing."""

from lxml import etree

from paceline.model.agents.exit_status import NOT_RUNNING
from paceline.scheduler.state.digests import digest_of
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import ERROR, REMOTE, STATEFUL, Scene


def remote_without_home(scene: Scene) -> None:
    """A remote node whose connection can be nowhere."""
    meta = scene.some((20, "target-role", ("Stopped",)), (5, "is-managed", ("false",)))
    given = {"server": "far.example", **scene.some((25, "reconnect_interval", ("1d",)))}
    scene.primitive("far", REMOTE, meta=meta, parameters=given, monitors=("30s",))
    scene.primitive("work", monitors=("10s",) if scene.often(50) else ())
    host = scene.names[-1]
    for node in scene.names if scene.often(75) else ():
        scene.constraint("location", rsc="far", node=node, score="-INFINITY")
    kind = scene.one(("unseen", "stopped", "refused", "open", "host lost", "host lost", "broken"))
    if kind != "unseen":
        scene.absent("far", *scene.others({host}))
        scene.absent("work", *scene.names)
    if kind == "stopped":
        scene.ran("far", host, "stop", parameters=given)
    elif kind == "refused":
        scene.ran("far", host, "start", rc=ERROR, parameters=given)
        scene.failed("far", host, "start", "INFINITY")
    elif kind != "unseen":
        scene.ran("far", host, "start", parameters=given)
        scene.ran("far", host, "monitor", interval_ms=30_000, parameters=given)
    if kind == "host lost":
        scene.is_now(host, "lost")
    elif kind == "broken":
        scene.monitor_fails("far", host, 30_000, ERROR)
    if scene.often(80):
        scene.seen("far").attrib.update(
            list(scene.some((30, "node_fenced", ("0", str(NOW_S - 90)))).items())
        )
        if scene.often(30):
            scene.ran("work", "far", "start")
        elif scene.often(70):
            scene.absent("work", "far")


def leaving_while_joining(scene: Scene) -> None:
    """Nodes that are between two states, and some of which are asked to leave."""
    scene.primitive("work")
    home = scene.one(scene.names)
    scene.ran("work", home, "start")
    scene.absent("work", *(node for node in scene.others({home}) if scene.often(70)))
    for node in scene.names[1:]:
        state = scene.states[node]
        for key, words in (
            ("in_ccm", ("true", "true", "false")), ("crmd", ("online", "offline")),
            ("join", ("member", "down", "pending", "banned")), ("expected", ("member", "down")),
        ):  # fmt: skip
            state.set(key, scene.one(words))
            if scene.often(10):
                del state.attrib[key]
        if scene.often(50):
            scene.attribute(node, "shutdown", scene.one((str(NOW_S - 30), str(NOW_S), "0")))
        if scene.often(25):
            scene.attribute(node, "terminate", scene.one(("true", str(NOW_S - 30), "0")))


def changed_device(scene: Scene) -> None:
    """The device that lets nodes in is another now, or has other parameters."""
    old = {"devices": "old"}
    device = scene.primitive(
        "Switch", ("stonith", "", "fence_scsi"), meta={"provides": "unfencing"}, parameters=old,
        monitors=("60s",) if scene.often(50) else (),
    )  # fmt: skip
    tops = []
    for number in range(2):
        holder = None
        if scene.often(50):
            words = scene.some((60, "interleave", ("true",)))
            holder = scene.collective("clone", f"all{number}", **words)
        meta = scene.some((50, "requires", ("unfencing", "fencing", "quorum")))
        scene.primitive(f"work{number}", parent=holder, meta=meta)
        tops.append(f"work{number}" if holder is None else f"all{number}")
    if scene.often(40):
        scene.constraint("order", first=tops[0], then=tops[1])
        if tops[0] == "all0":
            scene.touches(24)
    scene.settle()
    has_digests = scene.often(60)
    digests = f"Fence:fence_ipmilan:{digest_of({})},Switch:fence_scsi:{digest_of(old)},"
    for node in scene.names:
        if scene.often(90):
            scene.attribute(node, "#node-unfenced", str(NOW_S - 600))
            for name in ("#digests-all", "#digests-secure") if has_digests else ():
                scene.attribute(node, name, digests)
    if scene.often(40):
        device.set("type", "fence_mpath")
    elif scene.often(80):
        device.findall("instance_attributes/nvpair")[0].set("value", "new")


def more_containers(scene: Scene) -> None:
    """A bundle that runs gets another number of replicas, in all or on each node."""
    bundle = scene.bundle(
        "box", replicas=scene.one(("1", "1", "2")), replicas_per_host=scene.one(("1", "1", "2"))
    )
    scene.primitive("inside", parent=bundle, monitors=("10s",) if scene.often(60) else ())
    scene.settle()
    bundle[0].set("replicas", scene.one(("2", "3")))
    bundle[0].set("replicas-per-host", scene.one(("1", "2", "3")))


def demoted_for_failure(scene: Scene) -> None:
    """on-fail=demote on members, remote nodes, guests and in bundles, some of which are lost."""
    kind = scene.one(("member", "remote", "guest", "bundle"))
    nodes = scene.names
    if kind == "bundle":
        holder = scene.bundle("box", replicas="2", promoted_max="1")
        nodes = ["box-0", "box-1"]
    else:
        holder = scene.collective("clone", "all", promotable="true")
    if kind == "remote":
        scene.primitive("far", REMOTE, monitors=("30s",))
    elif kind == "guest":
        scene.primitive("machine", meta={"remote-node": "far"}, monitors=("30s",))
    nodes += ["far"] if kind in ("remote", "guest") else []
    scene.primitive("data", STATEFUL, parent=holder, operations=[
        {"name": "monitor", "interval": "10s", "role": "Promoted", "on-fail": "demote"},
        {"name": "monitor", "interval": "11s", "role": "Unpromoted"},
        {"name": "promote", "on-fail": "demote"},
    ])  # fmt: skip
    best = nodes[-1]
    for node in nodes:
        if node not in scene.states:
            scene.seen(node)
        scene.attribute(node, "master-data", "10" if node == best else "5")
    scene.settle()
    if scene.often(80):
        scene.monitor_fails("data", best, 10_000, scene.chance.choice((ERROR, 9, 0, NOT_RUNNING)))
    if scene.often(30):
        score = scene.states[best].findall(".//nvpair[@name='master-data']")[0]
        score.set("value", scene.one(("1", "-1")))
    host = best if kind == "member" else scene.homes(best)[0]
    if host != "n1" and scene.often(40):
        scene.is_now(host, "lost")
    elif kind != "member" and scene.often(30):
        scene.monitor_fails(best, host, 30_000, ERROR)


def fencing_probes_starts(scene: Scene) -> None:
    """One node is lost while another has yet to be asked what runs there."""
    tops = []
    for name in ("a", "b", "c")[: scene.chance.randint(2, 3)]:
        tag = scene.one(("", "", "group", "clone"))
        holder = scene.collective(tag, f"all-{name}") if tag else None
        meta = scene.some((40, "requires", ("nothing", "quorum", "fencing")))
        for member in (name, f"{name}2") if tag == "group" else (name,):
            scene.primitive(member, parent=holder, meta=meta)
        tops.append(f"all-{name}" if tag else name)
    if scene.often(60):
        words = scene.some((25, "kind", ("Optional",)))
        scene.constraint("order", first=tops[0], then=tops[1], **words)
        if scene.resources.find("group[@id='all-a']") is not None:
            scene.touches(13)
    if scene.often(80):
        scene.settle()
        etree.strip_elements(scene.states[scene.one(scene.names)], "lrm_resource")
    scene.is_now(scene.names[-1], scene.one(("lost", "lost", "silent")))
