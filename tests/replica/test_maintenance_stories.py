"""An application that was moved by hand is adopted, and the record never gets a node fenced."""

import pytest
from replica_services import prefers
from replica_site import make_sites, meta, service

from paceline.display.status.activations import blocking_records
from paceline.replica.requests import ClearHistory, ReleaseActivation

make = pytest.fixture(make_sites)
REFRESH = ClearHistory(only_failed=False)
UNMANAGED = meta("is-managed", "false")
WAYS = ("cluster", "node", "unmanage")


def configure(site, way="", node="worker2", **definition):
    """Configure R, which is left alone in this way."""
    own = UNMANAGED if way == "unmanage" else ""
    site.configure(
        service("R", meta=own, **definition) + service("far", agent="remote", server="one"),
        prefers("R", node),
        attributes={"worker2": {"maintenance": "true"}} if way == "node" else None,
        maintenance_mode=str(way == "cluster").lower(),
    )


def running(make, way, node="worker2", **definition):
    site = make()
    site.add_remote("one")
    configure(site, "", node, **definition)
    configure(site, way, node, **definition)
    site.done.clear()
    return site


@pytest.mark.parametrize("refresh", ["before", "after", "never"])
@pytest.mark.parametrize(("way", "node"), [*((way, "worker2") for way in WAYS), ("cluster", "far")])
@pytest.mark.parametrize("change", [{"home": "v2"}, {"home": "v1", "agent": "Svc2"}])
def test_moved_application_is_adopted(make, way, node, change, refresh):
    site = running(make, way, node, home="v1")
    site.folders = {change["home"]}
    site.agents = {change.get("agent", "Svc")}
    if refresh == "before":
        site.ask(REFRESH)
    configure(site, way, node, **change)
    if refresh == "after":
        site.ask(REFRESH)
    configure(site, "", node, **change)
    assert (site.done, site.fenced, site.records()) == ([], [], [("R", node, "Started")])
    assert not blocking_records(site.status())
    site.ask(ClearHistory(nodes=("worker3",), only_failed=False))
    configure(site, "", "worker3", **change)
    assert (site.where(), site.fenced) == (["worker3"], [])


@pytest.mark.parametrize("is_refreshed", [True, False])
def test_moved_application_is_adopted_if_its_agent_only_reports_an_error(make, is_refreshed):
    site = running(make, "cluster", home="v1")
    site.folders, site.without_folder = {"v2"}, 1
    configure(site, "cluster", home="v2")
    if is_refreshed:
        site.ask(REFRESH)
    configure(site, home="v2")
    assert (site.done, site.fenced, site.records()) == ([], [], [("R", "worker2", "Started")])


@pytest.mark.parametrize("earlier", ["", *WAYS])
def test_failed_stop_for_a_changed_parameter_gets_the_node_fenced(make, earlier):
    site = running(make, earlier, key="disk", options="rw")
    configure(site, key="disk", options="rw")
    site.refusing["stop"] = 1
    configure(site, key="disk", options="noexec")
    assert site.fenced[:1] == ["worker2"]


@pytest.mark.parametrize("way", WAYS)
def test_change_in_maintenance_is_not_applied_by_a_stop_that_leaves_the_old_copy(make, way):
    site = running(make, way, key="disk", options="rw")
    site.refusing["stop"] = 1
    configure(site, way, key="disk", options="noexec")
    configure(site, key="disk", options="noexec")
    assert site.fenced[:1] == ["worker2"]


def test_failed_stop_for_a_changed_parameter_is_a_failure_on_a_remote_node(make):
    site = running(make, "", "far", key="disk", options="rw")
    site.refusing["stop"] = 1
    configure(site, "", "far", key="disk", options="noexec")
    (far,) = (each for each in site.status().nodes if each.name == "far")
    assert ("stop", 1) in [(row.task, row.rc) for row in far.history]


def test_rejected_stop_for_a_changed_parameter_does_not_count_as_done(make):
    site = running(make, "", key="disk", options="rw")
    site.refusing["stop"] = 6
    configure(site, key="disk", options="noexec")
    assert [each.command for each in blocking_records(site.status())] == [
        "paceline release R worker2"
    ]


def test_stopped_application_whose_agent_only_reports_an_error_waits_for_a_release(make):
    site = running(make, "cluster", home="v1")
    site.folders, site.without_folder, site.services = {"v2"}, 1, {}
    configure(site, "cluster", home="v2")
    site.ask(REFRESH)
    configure(site, home="v2")
    (blocking,) = blocking_records(site.status())
    assert (site.fenced, blocking.command) == ([], "paceline release R worker2")


def test_old_address_that_does_not_stop_is_not_hidden_by_the_new_one(make):
    site = running(make, "cluster", key="old")
    site.services["worker2", "new"] = "started"
    site.failing["stop", "worker2"] = 1
    configure(site, key="new")
    assert site.fenced[0] == "worker2"


@pytest.mark.parametrize("way", WAYS)
def test_copied_application_is_adopted_although_the_old_definition_finds_it_too(make, way):
    site = running(make, way, key="db", home="v1")
    site.folders.add("v2")
    configure(site, way, key="db", home="v2")
    site.ask(REFRESH)
    configure(site, key="db", home="v2")
    assert site.done == []


def test_managed_resource_is_restarted_for_a_change_although_it_was_probed_first(make):
    site = running(make, "", key="db", home="v1")
    site.folders.add("v2")
    site.kill_daemon("worker2")
    configure(site, key="db", home="v2")
    site.start("worker2")
    assert site.done == ["stop db worker2", "start db worker2"]


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("is_refreshed", [True, False])
def test_application_that_is_left_stopped_waits_for_a_release(make, way, is_refreshed):
    site = running(make, way, home="v1")
    site.folders, site.services = {"v2"}, {}
    configure(site, way, home="v2")
    if is_refreshed:
        site.ask(REFRESH)
    configure(site, home="v2")
    (blocking,) = blocking_records(site.status())
    assert (site.done, site.fenced, blocking.command) == ([], [], "paceline release R worker2")
    site.ask(ReleaseActivation(resource="R", node="worker2", user="root"))
    assert site.done == ["start R worker2"]


@pytest.mark.parametrize("is_deleted", [True, False])
def test_application_that_was_removed_in_maintenance_gets_no_node_fenced(make, is_deleted):
    site = running(make, "cluster", home="v1")
    site.folders, site.services = set(), {}
    site.ask(REFRESH)
    if is_deleted:
        site.configure(service("far", agent="remote", server="one"))
    else:
        configure(site, home="v1")
    assert [each.command for each in blocking_records(site.status())] == [
        "paceline release R worker2"
    ]
    assert site.fenced == []


def test_rejected_stop_of_an_unchanged_service_still_gets_its_node_fenced(make):
    site = running(make, "", home="v1")
    site.folders = set()
    configure(site, "", "worker3", home="v1")
    assert site.fenced[0] == "worker2"


@pytest.mark.parametrize("way", WAYS)
def test_old_address_is_stopped_although_the_new_one_was_started_by_hand(make, way):
    site = running(make, way, key="old")
    site.services["worker2", "new"] = "started"
    configure(site, way, key="new")
    site.ask(REFRESH)
    configure(site, key="new")
    assert (site.where("old"), site.where("new")) == ([], ["worker2"])
