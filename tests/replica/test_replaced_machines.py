"""Another boot id ends a record only if it is the same machine that has booted."""

import pytest
from replica_services import prefers
from replica_site import make_sites, meta, service
from test_activation_stories import restart_the_others

from paceline.display.status.activations import blocking_records
from paceline.replica.remote.outpost import Outpost
from paceline.replica.requests import FenceNode, ForgetNode, ReleaseActivation

make = pytest.fixture(make_sites)
R, ON_2, ON_FAR = service("R"), prefers("R", "worker2"), prefers("R", "far")


def far(server, **more):
    return service("far", agent="remote", server=server, **more)


def with_remotes(make, *, has_id=True, **shape):
    site = make(**shape)
    site.add_remote("one", has_id=has_id)
    site.add_remote("two", has_id=has_id)
    site.configure(far("one") + R, ON_FAR)
    assert site.where() == ["one"]
    return site


def commands(site):
    return [each.command for each in blocking_records(site.status())]


@pytest.mark.parametrize("has_id", [True, False])
@pytest.mark.parametrize("holder", ["", prefers("far", "worker3")])
def test_new_server_is_connected_after_the_services_have_stopped_on_the_old(make, has_id, holder):
    site = with_remotes(make, has_id=has_id)
    site.configure(far("two") + R, ON_FAR + holder)
    assert (site.done[1], site.where(), site.most, site.fenced) == ("stop R one", ["two"], 1, [])


def test_other_change_of_a_connection_stops_no_service(make):
    site = with_remotes(make)
    site.configure(far("one", reconnect_interval="30s", port="3121") + R, ON_FAR)
    assert site.done == ["start R one"]


@pytest.mark.parametrize("has_id", [True, False])
def test_service_that_was_unmanaged_at_the_change_waits_for_its_release(make, has_id):
    site = with_remotes(make, has_id=has_id)
    site.configure(far("two") + service("R", meta=meta("is-managed", "false")), ON_FAR)
    site.configure(far("two") + R, ON_FAR)
    assert (site.where(), commands(site)) == (["one"], ["paceline release R far"])
    site.switch_off("one")
    site.ask(ReleaseActivation(resource="R", node="far", user="root"))
    assert (site.where(), site.most, commands(site)) == (["two"], 1, [])


def stop_and_start_all(site):
    for node in ("worker1", "worker2", "worker3"):
        site.stop(node)
    for machine in site.remotes.values():
        machine.break_lines()
    site.bus.groups = []
    site.bus.start("worker1", "worker2", "worker3")
    site.wait(60)


@pytest.mark.parametrize("has_id", [True, False])
@pytest.mark.parametrize("server", ["one", "two"])
def test_service_left_on_a_remote_node_is_remembered_through_a_cold_start(make, has_id, server):
    site = with_remotes(make, has_id=has_id)
    site.configure(far("one") + R, ON_FAR, maintenance_mode="true")
    stop_and_start_all(site)
    site.configure(far(server) + R, ON_FAR)
    site.wait(30)
    assert (site.done, site.fenced) == (["start R one"], [])
    assert commands(site) == (["paceline release R far"] if server == "two" else [])


def test_stranded_record_of_a_remote_node_outlives_a_cold_start(make):
    site = with_remotes(make)
    site.configure(far("two") + service("R", meta=meta("is-managed", "false")), ON_FAR)
    site.configure(far("two") + R, ON_FAR)
    stop_and_start_all(site)
    assert (site.where(), commands(site)) == (["one"], ["paceline release R far"])


def test_new_server_that_was_not_connected_yet_is_remembered_through_a_power_cut(make):
    site = with_remotes(make)
    site.configure(far("two") + R, ON_FAR, maintenance_mode="true")
    for node in ("worker1", "worker2", "worker3"):
        site.bus[node].boot += 1
        site.bus[node].replica = None
    site.bus.groups = []
    site.remotes["one"].break_lines()
    site.bus.start("worker1", "worker2", "worker3")
    site.wait(60)
    site.configure(far("two") + R, ON_FAR)
    site.wait(30)
    assert (site.where(), commands(site)) == (["one"], ["paceline release R far"])


@pytest.mark.safety("0.4.0")
def test_name_that_leads_to_another_machine_is_no_proof_and_the_way_back_is_open(make):
    site = with_remotes(make)
    for machine, node in (("two", "worker3"), ("one", "worker2")):
        site.addresses["one"] = site.remotes[machine]
        site.configure(far("one") + R, ON_FAR + prefers("far", node, 5000))
        site.wait(30)
        assert (site.where(), site.done, site.fenced) == (["one"], ["start R one"], [])
    assert (commands(site), site.records()) == ([], [("R", "far", "Started")])


def test_new_life_of_a_remote_daemon_without_a_machine_id_is_no_boot(make):
    site = with_remotes(make, has_id=False)
    machine, never = site.remotes["one"], prefers("R", "far", 50, discovery="never")
    site.configure(far("one") + R, never + prefers("far", "worker2", 5000))
    site.kill_daemon("worker2")
    machine.outpost = Outpost(machine, "another life", None, ())
    site.configure(far("one") + R, prefers("R", "far", -50, discovery="never"))
    site.start("worker2")
    site.wait(30)
    assert (site.most, site.done[1], site.fenced) == (1, "stop R one", [])


def left_running(make, **shape):
    site = make(**shape)
    site.configure(R, ON_2)
    site.configure(R, ON_2, maintenance_mode="true")
    site.stop("worker2")
    site.replace_machine("worker2", "new")
    site.configure(R, ON_2)
    return site


@pytest.mark.parametrize("fencing", [True, False])
@pytest.mark.safety("0.4.0")
def test_member_on_a_new_machine_says_nothing_about_the_old_one(make, fencing):
    site = left_running(make, fencing=fencing)
    assert (site.where(), commands(site)) == (["worker2"], ["paceline release R worker2"])
    site.switch_off("worker2")
    site.ask(ReleaseActivation(resource="R", node="worker2", user="root"))
    assert (site.where(), site.most, site.fenced) == (["new"], 1, [])


def test_nothing_that_happens_to_the_new_machine_ends_the_record_of_the_old(make):
    site = left_running(make)
    site.ask(FenceNode(target="worker2", task="reboot", client="root"))
    site.disconnect("worker2")
    assert site.ask(ForgetNode(node="worker2", is_off=True)).code == "node-active"
    site.reboot("worker2")
    site.power_off("worker2")
    site.bus["worker2"].boot += 1
    site.kill_daemon("worker2")
    restart_the_others(site)
    assert (site.where(), site.most) == (["worker2"], 1)


def test_old_machine_ends_its_records_when_it_comes_back_rebooted(make):
    site = left_running(make)
    site.stop("worker2")
    site.switch_off("worker2")
    site.replace_machine("worker2", "worker2")
    assert (site.where(), commands(site), site.done[-1]) == (["worker2"], [], "start R worker2")


@pytest.mark.parametrize("fencing", [True, False])
def test_node_that_was_lost_and_recovered_is_replaced_without_a_release(make, fencing):
    site = make(fencing=fencing)
    site.configure(R, ON_2)
    site.power_off("worker2")
    site.disconnect("worker2")
    site.replace_machine("worker2", "new")
    assert (site.where(), commands(site)) == (["new"], [])


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(("clone_max", "copies"), [("3", 3), ("4", 4), (None, 5)])
def test_instance_on_a_replaced_machine_counts_against_a_configured_clone_max(
    make, clone_max, copies
):
    def clone(**options):
        options |= {"clone-max": clone_max} if clone_max else {}
        pairs = "".join(
            f'<nvpair id="all-{k}" name="{k}" value="{v}"/>' for k, v in options.items()
        )
        return (
            f'<clone id="all"><meta_attributes id="all-meta">{pairs}</meta_attributes>{R}</clone>'
        )

    site, on_far = make(), prefers("all", "far")
    for name in ("one", "two"):
        site.add_remote(name)
    site.configure(far("one") + clone(), on_far)
    site.configure(far("two") + clone(**{"is-managed": "false"}), on_far)
    site.configure(far("two") + clone(), on_far)
    assert "one" in site.where()
    assert len(site.where()) == copies


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(("clone_max", "copies"), [(3, 1), (4, 1), (5, 5)])
def test_renamed_clone_waits_if_an_old_instance_could_exceed_its_clone_max(make, clone_max, copies):
    def clone(name, *pairs):
        return clone_of(name, ("clone-max", clone_max), *pairs)

    site = make()
    for name in ("one", "two"):
        site.add_remote(name)
    site.configure(far("one") + clone("R"), prefers("Rs", "far"))
    site.configure(far("two") + clone("R", ("is-managed", "false")), prefers("Rs", "far"))
    site.configure(far("two") + clone("S"), prefers("Ss", "far"))
    assert "one" in site.where()
    assert len(site.where()) == copies


def clone_of(name, *pairs):
    values = "".join(f'<nvpair id="{name}-{k}" name="{k}" value="{v}"/>' for k, v in pairs)
    options = f'<meta_attributes id="{name}-meta">{values}</meta_attributes>'
    return f'<clone id="{name}s">{options}{service(name, key="x")}</clone>'


def replace_worker2_in_maintenance(site, resources, constraints="", **options):
    site.configure(resources, constraints, maintenance_mode="true", **options)
    site.stop("worker2")
    site.switch_off(site.bus["worker2"].machine_id)
    site.replace_machine("worker2", "new")
    site.configure(resources, constraints, **options)
    site.wait(10)


def confine(clone, how, members):
    """Return the constraints and the options that keep a clone off the remote node `far`."""

    def allow(resource, discovery=""):
        return "".join(prefers(resource, node, 0, discovery) for node in members)

    if how == "opt-in":
        return allow(clone) + allow("far") + allow("power"), {"symmetric_cluster": "false"}
    return allow(clone, how) if how == "exclusive" else prefers(clone, "far", "-INFINITY"), {}


@pytest.mark.parametrize("how", ["no remote node", "ban", "opt-in", "exclusive"])
def test_replaced_standby_does_not_take_the_place_of_the_primary(make, how):
    members, has_remote = ("worker1", "worker2"), how != "no remote node"
    site = make(names=members)
    site.add_remote("one")
    resources = far("one") * has_remote + clone_of("R", ("promotable", "true"), ("clone-max", 2))
    constraints, options = confine("Rs", how, members) if has_remote else ("", {})
    site.configure(resources, constraints, **options)
    site.score("R", worker1=100)
    replace_worker2_in_maintenance(site, resources, constraints, **options)
    site.configure(resources, constraints, attributes={"worker1": {"standby": "true"}}, **options)
    site.configure(resources, constraints, **options)
    site.wait(10)
    assert site.services == {("worker1", "x"): "promoted", ("new", "x"): "started"}


def test_renamed_clone_with_room_on_every_node_does_not_wait_for_a_replaced_machine(make):
    site = make()
    site.configure(clone_of("R", ("clone-max", 3)))
    replace_worker2_in_maintenance(site, clone_of("R", ("clone-max", 3)))
    site.configure(clone_of("S", ("clone-max", 3)))
    assert site.where() == ["new", "worker1", "worker3"]


def test_remote_node_that_a_renamed_clone_may_not_use_does_not_make_it_wait(make):
    site = make(fencing=False)
    site.add_remote("one")
    site.configure(far("one") + clone_of("R", ("clone-max", 3)), prefers("Rs", "far", "-INFINITY"))
    site.failing["stop", "worker3"] = 1
    site.configure(far("one") + clone_of("S", ("clone-max", 3)), prefers("Ss", "far", "-INFINITY"))
    assert site.where() == ["worker1", "worker2", "worker3"]


DISLIKE = '<rsc_location id="d" rsc="Rs" node="far" score="-5"/>'
PROMOTED_BAN = '<rsc_location id="b" rsc="Rs" node="far" role="Promoted" score="-INFINITY"/>'
MEMBERS = ("worker1", "worker2", "worker3")


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize(
    "how", ["negative score", "promoted ban", "other is banned", "opt-in", "exclusive"]
)
def test_instance_on_a_replaced_machine_counts_while_any_remote_node_may_run_the_clone(make, how):
    other, (constraints, options) = "", confine("Rs", how, (*MEMBERS, "far"))
    if how == "negative score":
        constraints = prefers("Rs", "far", 10) + DISLIKE
    elif how == "promoted ban":
        constraints = PROMOTED_BAN
    elif how == "other is banned":
        other = service("other", agent="remote", server="three")
        constraints = prefers("Rs", "other", "-INFINITY")
    site, clone = make(), clone_of("R", ("clone-max", 4))
    for name in ("one", "two", "three"):
        site.add_remote(name)
    site.configure(far("one") + other + clone, constraints, **options)
    assert site.where() == ["one", *MEMBERS]
    unmanaged = clone_of("R", ("clone-max", 4), ("is-managed", "false"))
    for each in (unmanaged, clone):
        site.configure(far("two") + other + each, constraints, **options)
    assert site.where() == ["one", *MEMBERS]
