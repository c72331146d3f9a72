"""`adopt`: there and back, killed at each step, and what it refuses."""

import itertools

import pytest
from tests.commands.adopt.two_managers import CIB, TICKET, UNITS, Cluster, KilledError, configured
from tests.commands.told_waits import ToldWaits

from paceline.model.status import TicketStatus
from paceline.ports.host_calls import HostChanged
from paceline.ports.managers import PacemakerSettings, Side, Step, TriedProbe

WAYS = {Side.PACELINE: "adopt node", Side.PACEMAKER: "adopt back"}


def complete(cluster: Cluster, side: Side) -> None:
    """Move all nodes and finish; nothing may be lost."""
    for node in cluster.nodes:
        node.ok(WAYS[side])
    assert f"{side} manages the cluster" in cluster.nodes[1].ok("adopt finish")
    assert configured(cluster.cibs[side]) == configured(CIB.encode())
    assert cluster.tickets[side] == [TICKET]
    for node in cluster.nodes:
        assert (node.runs, node.units, node.luggage) == (side, UNITS, None)
        assert node.attributes == {"master-DB": str(node.number)}


def half_moved() -> Cluster:
    cluster = Cluster()
    assert "Next, on n2: paceline adopt node" in cluster.nodes[0].ok("adopt node")
    return cluster


def edit(cluster: Cluster, old: bytes, new: bytes) -> None:
    cluster.cibs[Side.PACEMAKER] = cluster.cibs[Side.PACEMAKER].replace(old, new, 1)


def test_a_cluster_moves_there_and_back_and_typing_it_twice_does_no_harm() -> None:
    cluster = Cluster()
    for side in (Side.PACELINE, Side.PACELINE, Side.PACEMAKER):
        complete(cluster, side)


def test_each_long_step_says_what_it_waits_for() -> None:
    one = Cluster().nodes[0]
    one.waits = waits = ToldWaits()
    one.ok("adopt node")
    assert {
        "Comparing the decisions of both schedulers.",
        "Waiting for Pacemaker to stop.",
        "Waiting for Paceline to start.",
    } <= set(waits.told)


def test_who_waits_for_rest_is_told_what_is_missing() -> None:
    cluster = Cluster()
    one, other = cluster.nodes
    one.waits, other.is_probed = (waits := ToldWaits()), False
    assert one("adopt node")[0] == 1
    assert waits.told[-1] == "Waiting for Pacemaker to become idle: it has yet to probe A on n2."


@pytest.mark.parametrize("side", Side)
def test_a_change_goes_on_or_turns_round_wherever_it_was_killed(side: Side) -> None:
    for changes in itertools.count(1):
        cluster = Cluster()
        cluster.changes_left = changes
        try:
            cluster.nodes[0].ok("adopt node")
        except KilledError:
            complete(cluster, side)
        else:
            break
    assert changes > 8


def test_attributes_of_an_earlier_boot_are_not_brought_back() -> None:
    cluster = Cluster()
    cluster.changes_left, one = 5, cluster.nodes[0]
    with pytest.raises(KilledError):
        one("adopt node")
    one.boots += 1
    one.ok("adopt node")
    assert one.attributes == {"master-DB": "probed"}


@pytest.mark.parametrize("more", ["", '<nvpair id="m" name="maintenance-mode" value="true"/>'])
def test_what_is_decided_otherwise_is_said_first_also_in_maintenance(more: str) -> None:
    cluster = Cluster(CIB.replace("<nvpair", f"{more}<nvpair"))
    one = cluster.nodes[0]
    assert one.ok("adopt").count("both decide the same") == 3
    cluster.pacemakers_own["n1"] = {Step(resource="", task="fence", node="n1")}
    said = "If n1 is lost:\n  only Pacemaker would fence n1\n  only Paceline would start A on n2\n"
    assert said in one("adopt check")[1]
    assert "do not agree" in one.refused("adopt node")
    assert said in one.ok("adopt node --force")


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("Dummy", "remote", "remote node 'A'"),
        ("Dummy", "controld", "DLM"),
        ('"ocf"', '"nagios"', "does not support nagios agents"),
        ("</resources>", '<bundle id="B"/></resources>', "bundle 'B'"),
        ('stonith-enabled" value="no', 'have-watchdog" value="true', "sbd"),
        ('stonith-enabled" value="no', 'stonith-watchdog-timeout" value="-1', "watchdog"),
        ('rsc="A"', 'rsc="B"', "rejects this configuration"),
        (
            'Dummy"/>',
            'Dummy"><instance_attributes id="i"><nvpair id="p" name="p" value="lrm://"/>'
            "</instance_attributes></primitive>",
            "cibsecret unstash",
        ),
    ],
)
def test_what_would_not_live_through_it_is_refused(old: str, new: str, said: str) -> None:
    assert said in Cluster(CIB.replace(old, new)).nodes[0].refused("adopt node --force")


def test_no_move_begins_without_every_node_or_without_the_other_manager() -> None:
    one, two = Cluster().nodes
    two.is_member, two.runs = False, None
    assert "n2 is lost" in one.refused("adopt node --force")
    one.installed = {Side.PACEMAKER}
    assert "install the package 'paceline'" in one.refused("adopt node")


def test_neither_side_finishes_while_the_other_runs() -> None:
    one, two = half_moved().nodes
    assert "n2 runs Pacemaker" in one.refused("adopt finish --force")
    assert "n1 runs Paceline" in two.refused("adopt finish --force")


def test_a_lost_node_is_reported_and_left_behind_only_by_force() -> None:
    one, two = half_moved().nodes
    two.is_member, two.runs = False, None
    for line in ("adopt status", "adopt back", "adopt finish"):
        assert "n2 is lost" in one.refused(line)
    one.ok("adopt finish --force")


def test_finish_says_what_would_be_started() -> None:
    one, two = half_moved().nodes
    two.ok("adopt node")
    one.has_service = False
    assert "Paceline would start A on n1" in one.refused("adopt finish")


def test_a_hold_that_was_broken_under_pacemaker_is_reported_and_mended() -> None:
    cluster = half_moved()
    edit(cluster, b'"maintenance-mode" value="true"', b'"maintenance-mode" value="false"')
    assert "the maintenance or fencing setting was changed" in cluster.nodes[1].refused(
        "adopt status"
    )
    complete(cluster, Side.PACELINE)


def test_changes_on_the_side_that_is_left_are_not_lost_silently() -> None:
    cluster = half_moved()
    edit(cluster, b'ticket="T"', b'ticket="U"')
    cluster.tickets[Side.PACEMAKER] = [TicketStatus(ticket="T")]
    said = cluster.nodes[1].refused("adopt node")
    assert "the configuration was changed" in said
    assert "the ticket 'T' was changed" in said


def test_a_ticket_that_was_revoked_on_the_new_side_stays_revoked() -> None:
    cluster = half_moved()
    cluster.tickets[Side.PACELINE] = [TicketStatus(ticket="T")]
    cluster.nodes[1].ok("adopt node")
    assert "would stop A" in cluster.nodes[1].refused("adopt finish")


def test_a_wait_ends_with_what_was_waited_for() -> None:
    one, two = half_moved().nodes
    two.ok("adopt node")
    two.is_probed = False
    assert "yet to probe A on n2" in one.refused("adopt finish --force")


@pytest.mark.parametrize("line", ["adopt", "adopt node"])
def test_failed_trial_probe_is_named_before_anything_changes(line: str) -> None:
    one = Cluster().nodes[0]
    one.tried = TriedProbe(resource="A", failure="no answer", tool_error="its call of x failed")
    refusal = one.refused(line)
    assert "probe of A on n1 does not find it running: no answer; its call of x failed" in refusal
    assert one(f"{line} --force")[0] == 0


def test_later_node_tries_its_own_agents_too() -> None:
    two = half_moved().nodes[1]
    two.has_service, two.tried = True, TriedProbe(resource="A", failure="no answer")
    assert "probe of A on n2" in two.refused("adopt node")


def test_failed_probe_after_the_change_stops_node_and_is_named_by_finish() -> None:
    one, two = Cluster().nodes
    one.fails_probe_under = Side.PACELINE
    for _ in range(2):
        status, _, err = one("adopt node")
        assert (status, one.runs) == (1, Side.PACELINE)
        assert "the probe of A on n1 failed: error (no score)" in err
    two.ok("adopt node")
    assert "cause: the probe of A on n1 failed" in two.refused("adopt finish")


def test_settings_of_pacemakers_unit_are_reported() -> None:
    one, path = Cluster().nodes[0], "/etc/sysconfig/pacemaker"
    one.settings = PacemakerSettings(
        kept={path: ("https_proxy",)}, ignored=((path, "PCMK_debug"),), drop_ins=("/etc/x.conf",)
    )
    status, out, err = one("adopt")
    assert status == 0
    assert f"takes over https_proxy from {path}" in out + err
    assert f"PCMK_debug in {path} on n1 has no effect" in err
    assert "the drop-in /etc/x.conf on n1 does not apply" in err


def test_timeout_that_is_shorter_than_the_units_own_is_reported() -> None:
    unit = 'class="systemd" type="mariadb"'
    one = Cluster(CIB.replace('class="ocf" provider="pacemaker" type="Dummy"', unit)).nodes[0]
    one.system.run = lambda _: HostChanged(out="TimeoutStartUSec=15min\nTimeoutStopUSec=5s\n")
    status, _, err = one("adopt")
    assert status == 0
    assert "pcs resource update A op start interval=0s timeout=990s\n" in err
