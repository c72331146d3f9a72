"""An explanation holds what was weighed, and becomes sentences with the short answer first."""

import random
from collections.abc import Iterator
from pathlib import Path

import pytest
from lxml import etree
from msgspec.structs import replace

from paceline.cib.parse.document import snapshot_of_file
from paceline.display.reasons.causes import CODES
from paceline.display.reasons.explanation import node_text, why_text
from paceline.model.activation import Activation, ActiveRole
from paceline.model.snapshot import Snapshot
from paceline.scheduler.explain.explanation import explain, explain_all, explain_nodes
from paceline.scheduler.query.current import read_current
from paceline.sim.generators.mixed import NOW_S
from paceline.sim.generators.scene import Scene

CASES = Path(__file__).parent / "cases"

STORIES = (
    # It stays, or goes elsewhere.
    ("keep-what-runs", "web", "web is started on a1 and will stay there."),
    ("node-standby", "web", "It must leave a1, which is in standby."),
    ("node-shuts-down", "web", "It must leave a1, which is shutting down."),
    ("on-fail-standby", "web", "was put in standby after a failure (on-fail=standby)."),
    ("lost-node-is-fenced", "web", "It must leave a2, which is unclean (not fenced yet)."),
    ("lost-node-is-fenced", "web", "It will start once a2 is fenced."),
    ("remote-connection-closes", "A", "(its connection is closed or will be closed)."),
    ("location-ban", "web",
     "It must leave a1, where its score is negative: location constraint l."),
    ("health-migrate-on-red", "web", "where its score is negative: node health (migrate-on-red)."),
    ("location-infinity-moves", "web", "a higher score on a2 (INFINITY) than on a1 (60)."),
    ("guest-moves-with-container", "B", "same score on g1 and n2, and g1 runs fewer resources."),
    ("live-migration", "vm", "It will be live-migrated from a1 to a2 without being stopped."),
    ("migration-with-order", "vm", "Live migration is not possible. It requires"),
    ("migration-arrived-unrecorded", "p", "Its last live migration did not complete"),
    ("migration-dangles", "vm",
     "A live migration from a1 reached its target, but the resource was not yet stopped on a1."),
    # Nodes that are not possible.
    ("asymmetric-cluster", "web", "a1, a2 cannot run it: no location constraint allows it there"),
    ("bundle-host-dies", "A:0", "n1 cannot run it: the node is not its container."),
    ("pending-node", "web", "a2 cannot run it: the node has not finished joining."),
    ("maintenance-of-a-node", "r2", "a1 cannot run it: the node is in maintenance mode."),
    ("silent-daemon-is-left-alone", "new",
     "a1 cannot run it: the node has a Paceline daemon that is not"),
    ("silent-daemon-is-left-alone", "web", "The Paceline daemon on a1 is not responding, so the"),
    ("lost-node-without-fencing", "web", "a2 cannot run it: the node is offline."),
    ("capacity-refuses", "web", "a1 lacks capacity: it needs cpu=4, and the node has cpu=2 left."),
    ("utilization", "web", "web is stopped: no node can run it."),
    ("not-critical-member", "m2", "It is not critical (critical=false)"),
    # It is left alone.
    ("on-fail-block", "web", "It is blocked: its monitor (every 10 s) failed on a1 with exit"),
    ("active-twice-block", "web", "(a1, a2) and blocked (multiple-active=block)"),
    ("group-member-blocked", "m2", "because another member of group g is blocked."),
    ("unmanaged", "web", "It is unmanaged, so the cluster does not start, stop or recover it"),
    ("unmanaged-by-defaults", "web", "(is-managed=false is set on rsc_defaults)."),
    ("maintenance-mode", "web", "the cluster is in maintenance mode (maintenance-mode=true)."),
    ("maintenance-of-a-node", "web", "It is unmanaged because node a1 is in maintenance mode."),
    ("maintenance-of-a-resource", "web", "(maintenance=true is set on web)."),
    ("no-fence-device", "web", "Fencing is enabled but no fence device is configured"),
    ("ticket-freeze", "r", "It is frozen because its ticket was lost (loss-policy=freeze)."),
    ("removed-resource-kept", "old", "does not stop it (stop-orphan-resources=false)."),
    ("removed-resource-without-fence-device", "old",
     "no fence device is configured, so no resource is"),
    # It is stopped.
    ("target-role-stopped", "web", "It is disabled (target-role=Stopped is set on web)."),
    ("stop-all-resources", "web", "The cluster property stop-all-resources keeps all resources"),
    ("on-fail-stop", "web",
     "It was stopped after a failure (on-fail=stop) and stays stopped until it is cleaned up:"),
    ("active-twice-stop-only", "p", "and multiple-active=stop_only leaves it stopped."),
    ("removed-resource", "old",
     "It was removed from the configuration, so it will be stopped and its history deleted."),
    ("clone-max-shrinks", "r:1",
     "Clone c has more instances than clone-max=1 allows, and this is an extra one."),
    ("no-quorum-stop", "web", "The cluster has no quorum (no-quorum-policy=stop)."),
    ("ticket-lost", "web",
     "Ticket site is not granted here, and the resource requires it to run (constraint"),
    ("ticket-standby", "web",
     "Ticket T is in standby, and the resource requires it to run (constraint t)."),
    ("shutdown-lock", "web", "It is locked to a1, which was shut down, and waits for that node"),
    ("bundle-host-dies", "b-podman-1", "Fencing n2 stops it on that node."),
    # It is restarted, or told.
    ("monitor-failure-recovers", "web", "Its monitor (every 10 s) failed on a1 with exit status 7"),
    ("monitor-failure-recovers", "web", "(not running) (on-fail=restart)."),
    ("lost-promoted-demote-fails", "db",
     "The problem began when its monitor (every 10 s) failed once on"),
    ("lost-promoted-demote-fails", "db", "Its demote failed on a1 with exit status 1 (error)"),
    ("group-member-fails", "g3", "g2 will be stopped (group g), so this resource stops first"),
    ("order-restart", "web", "vip will be stopped (order o), so this resource stops first"),
    ("parameters-changed", "web", "Its parameters have changed on a1 since it was started"),
    ("agent-reloads", "web", "it will be reloaded without a restart."),
    ("other-agent-under-the-name", "web", "It last ran with a different agent on a1"),
    ("active-twice", "web", "It is active on several nodes (a1, a2): multiple-active=stop_start."),
    ("guest-container-fails", "A", "Its guest node g1 stops when container V stops."),
    ("guest-connection-fails", "V",
     "It will be restarted because the monitor (every 30 s) of g1 failed on"),
    ("guest-fenced-by-its-container", "V",
     "Its guest node g1 must be fenced, which restarts the guest"),
    ("unfencing", "web", "a2 must be unfenced before it can start there."),
    # What failed counts.
    ("migration-threshold", "web", "Its fail count on a1 is 3 of 3, so it cannot run there"),
    ("fail-count-below-threshold", "web", "Its fail count on a1 is 2 of 3."),
    ("failure-timeout-pending", "web", "the count expires at "),
    ("failure-expired", "web", "but the failure has expired (failure-timeout)."),
    ("on-fail-ignore", "web", "(not running) (ignored)."),
    # Nothing can be done now.
    ("no-quorum-freeze", "new", "It cannot start on a2 now: there is no quorum."),
    ("order-first-cannot-start", "web", "vip must start first (order o), but cannot: it"),
    ("group-member-twice", "m2", "m1 must start first (group g), but cannot: it is"),
    ("colocated-with-what-cannot-start", "web",
     "it must run with vip (colocation c), which cannot"),
    ("interleave-no-partner", "y",
     "the clone that it is ordered after has no instance on that node (interleave)."),
    ("pending-node", "web", "it might be running on a node that cannot be probed."),
    ("guest-host-cannot-be-fenced", "A", "It cannot stop on g1 now: the node is unclean."),
    ("order-require-any-of-disabled", "then", "one of r1, r2 must start first (order o)"),
    # Who is promoted.
    ("promotable-clone", "db:1", "chosen for promotion on a2 with promotion score 10 (others: 5"),
    ("anti-colocation-with-promoted", "st:0",
     "on a1 is 10, and another instance was chosen (score 20 on a2)."),
    ("promotable-role-unpromoted", "db",
     "It is not promoted because target-role=Unpromoted is set"),
    ("promotion-banned-everywhere", "db:0", "is -INFINITY: location constraint cli-ban-db-clone-"),
    ("promotion-failed-promotes-another", "a:0", "is -INFINITY: its promotion failed there."),
    ("clone-follows-several-promoted", "st:2", "It is not promoted: its promotion score on a3 is"),
    ("promotable-none", "db", "It is not promoted: promoted-max of db-clone is 0."),
    # Nodes.
    ("lost-node-is-fenced", "@a2", "a2 will be fenced (reboot). It is unclean: it stopped"),
    ("on-fail-fence", "@a1", "It is unclean: the monitor (every 10 s) of web failed on a1"),
    ("stop-failed-with-fencing", "@a1", "It is unclean: the stop of web failed on a1"),
    ("startup-fencing", "@a2", "It is unclean: it was missing when the cluster started"),
    ("ticket-fence", "@a1", "It is unclean: deadman ticket T was lost."),
    ("fencing-delay-for-the-heavier-node", "@a2", "highest total resource priority"),
    ("guest-host-dies", "@g1", "A guest node is fenced by stopping its container, V."),
    ("guest-host-cannot-be-fenced", "@g1", "It cannot be fenced: the host of its container is"),
    ("guest-host-cannot-be-fenced", "@n1", "n1 needs to be fenced, but no fencing is scheduled."),
    ("daemon-gone-without-fencing", "@a2", "It cannot be fenced: fencing is disabled"),
    ("unfencing", "@a1", "a1 will be unfenced."),
    ("fencing-nothing-managed", "@a2", "It will not be fenced because no resource is managed."),
    ("node-shuts-down", "@a1", "a1 will shut down once all its resources have stopped."),
)  # fmt: skip
"""Case, resource (or @node), and what is said of it."""


def _snapshot(case: str) -> Snapshot:
    return snapshot_of_file((CASES / case / "cib.xml").read_bytes(), 1_798_761_600_000)


def _lines(case: str, name: str) -> list[str]:
    snapshot = _snapshot(case)
    if name.startswith("@"):
        return [node_text(each) for each in explain_nodes(snapshot) if f"@{each.node}" == name]
    explanation = next((e for e in explain_all(snapshot) if e.resource == name), None)
    explanation = explanation or explain(snapshot, name)
    assert explanation is not None
    return why_text(explanation, name)


@pytest.mark.parametrize(("case", "name", "sentence"), STORIES)
def test_reason_is_told_when_asked_why(case: str, name: str, sentence: str) -> None:
    """The sentence stands in the answer, in one line."""
    lines = _lines(case, name)
    assert any(sentence in line for line in lines), "\n".join(lines)


def _left_running() -> Snapshot:
    """Return a cluster without fencing that a node has left while a resource ran there.

    No case folder can show this, because a file has no activation records.
    """
    scene = Scene(random.Random(0), nodes=2, stonith_enabled="false")
    scene.primitive("web")
    scene.ran("web", "n2", "start")
    scene.is_now("n2", "down")
    snapshot = snapshot_of_file(etree.tostring(scene.root), NOW_S * 1000)
    here, left = snapshot.status.nodes
    web = snapshot.configuration.resources[-1]
    record = Activation(
        resource=web.id, node=left.name, boot_id="1", agent=web.agent, role=ActiveRole.STARTED
    )
    nodes = (here, replace(left, activations=(record,)))
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def _half_demoted() -> Snapshot:
    """Return an unmanaged primary whose demotion was interrupted. That is in its record too."""
    root = etree.parse(CASES / "promotable-clone/cib.xml").getroot()
    unmanaged = {"id": "unmanaged", "name": "is-managed", "value": "false"}
    etree.SubElement(root.find(".//clone/meta_attributes"), "nvpair", unmanaged)
    root.findall(".//lrm_rsc_op[@operation='start']")[1].set("operation", "promote")
    root.findall(".//lrm_resource")[1].remove(root.findall(".//lrm_rsc_op")[-1])
    snapshot = snapshot_of_file(etree.tostring(root), NOW_S * 1000)
    other, primary = snapshot.status.nodes
    db = snapshot.configuration.resources[0].child
    record = Activation(
        resource=db.id, node=primary.name, boot_id="1", agent=db.agent, role=ActiveRole.PROMOTED,
        interrupted="demote",
    )  # fmt: skip
    nodes = (other, replace(primary, activations=(record,)))
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def _restarting() -> Snapshot:
    """Only a running cluster knows that a daemon has announced its restart."""
    snapshot = _snapshot("silent-daemon-is-left-alone")
    nodes = tuple(replace(each, is_restarting=each.is_silent) for each in snapshot.status.nodes)
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def _started_alone() -> Snapshot:
    """Only a running cluster knows that it has never seen a node's watchdog."""
    snapshot = _snapshot("watchdog-fencing")
    nodes = tuple(replace(x, boot_id="1") for x in snapshot.status.nodes if x.is_online)
    return replace(snapshot, status=replace(snapshot.status, nodes=nodes))


def _awaiting_failback(node: str = "a2", score: str = "9") -> Snapshot:
    """Two addresses prefer a2. It has no server for one, and no host has heard it for the other."""

    def pairs(tag: str, owner: str, values: dict[str, str]) -> str:
        each = (
            f'<nvpair id="{owner}-{tag}-{number}" name="{name}" value="{value}"/>'
            for number, (name, value) in enumerate(values.items())
        )
        return f'<{tag} id="{owner}-{tag}">{"".join(each)}</{tag}>'

    root = etree.parse(CASES / "keep-what-runs/cib.xml").getroot()
    resources = root.find("configuration/resources")
    etree.SubElement(resources, "clone", id="servers").append(resources[0])
    warm = {"paceline-service-resources": "servers", "paceline-service-options": "warm=yes"}
    for number, meta in enumerate((warm, {"paceline-stateless": "true"}), start=1):
        name = f"ip{number}"
        agent = {"class": "ocf", "provider": "heartbeat", "type": "IPaddr2"}
        address = etree.SubElement(resources, "primitive", agent, id=name)
        address.append(etree.XML(pairs("meta_attributes", name, meta)))
        address.append(etree.XML(pairs("instance_attributes", name, {"ip": f"192.0.2.{number}"})))
        constraints = root.find("configuration/constraints")
        place = {"rsc": name, "node": node, "score": score}
        etree.SubElement(constraints, "rsc_location", place, id=f"l{name}")
        for history in root.iter("lrm_resources"):
            text = etree.tostring(history[0], encoding="unicode")
            history.append(etree.XML(text.replace("web", name).replace("Dummy", "IPaddr2")))
    attributes = etree.SubElement(root.find("status")[1], "transient_attributes", id="2")
    attributes.append(etree.XML(pairs("instance_attributes", "a2", {"#unheard-ip2": "1"})))
    return snapshot_of_file(etree.tostring(root), NOW_S * 1000)


def _codes() -> Iterator[str]:
    banned = _awaiting_failback("a1", "-INFINITY")
    snapshots = (_left_running(), _restarting(), _awaiting_failback(), banned, _half_demoted())
    for resource in (each for snapshot in snapshots for each in explain_all(snapshot)):
        assert why_text(resource, resource.resource)
        yield from (cause.code for cause in resource.causes)
    yield from (cause.code for node in explain_nodes(_started_alone()) for cause in node.causes)
    for folder in CASES.iterdir():
        if folder.is_dir():
            snapshot = _snapshot(folder.name)
            for node in explain_nodes(snapshot):
                yield from (cause.code for cause in node.causes)
            for resource in explain_all(snapshot):
                assert why_text(resource, resource.resource)
                yield from (cause.code for cause in resource.causes)


def test_every_cause_has_a_sentence_and_a_case() -> None:
    """No code without words, and no words that no case shows."""
    assert set(_codes()) == CODES


@pytest.mark.parametrize(
    ("case", "answer", "detail"),
    [
        ("keep-what-runs", "will stay there", "was chosen"),
        ("location-ban", "will move to a2", "location constraint l"),
        ("migration-threshold", "will move to a2", "its fail count reached migration-threshold"),
        ("no-quorum-stop", "will be stopped", "no quorum"),
        ("target-role-stopped", "will be stopped", "target-role=Stopped is set"),
        ("no-fence-device", "will not act on it", "no fence device is configured"),
        ("on-fail-block", "will not act on it", "It is blocked"),
        ("order-first-cannot-start", "will be stopped", "vip must start first"),
        ("lost-node-is-fenced", "will move to a1", "the node is unclean"),
    ],
)
def test_short_answer_comes_first_when_asked_why(case: str, answer: str, detail: str) -> None:
    """The first line answers; the cause is in the lines below."""
    lines = _lines(case, "web")
    assert answer in lines[0]
    assert any(detail in line for line in lines[1:])


def test_nothing_is_explained_when_resource_is_unknown() -> None:
    """An unknown name gives None; the command says so."""
    assert explain(_snapshot("keep-what-runs"), "nobody") is None


def test_primitive_of_a_unique_clone_is_explained_by_its_configured_name() -> None:
    found = explain(_snapshot("unique-instance-found-stopped"), "a")
    assert found is not None
    assert found.resource == "a:0"


def test_failure_is_shown_when_history_has_one() -> None:
    """The current state, the failed operations and the counts tell of the same failure."""
    snapshot = _snapshot("migration-threshold")
    now = read_current(snapshot)
    (state,) = now.resources
    assert (state.role, state.is_failed, state.active[0].node) == ("Started", True, "a1")
    (failed,) = now.failures
    assert (failed.resource, failed.task, failed.rc) == ("web", "monitor", 7)
    (count,) = now.fail_counts
    assert (count.resource, count.node, count.count, count.threshold) == ("web", "a1", 3, 3)
