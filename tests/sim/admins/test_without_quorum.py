"""Without quorum a change is refused in plain words, and `--force` makes it with a warning."""

from collections.abc import Iterator

import pytest
from calm_cluster import CalmCluster, calm_cluster

from paceline.replica.log.entries import Suspect, decode_entry


@pytest.fixture(scope="module")
def alone() -> Iterator[CalmCluster]:
    with calm_cluster() as cluster:
        cluster.do(
            "pcs resource create web ocf:heartbeat:Dummy --disabled",
            "pcs resource create old ocf:heartbeat:Dummy --disabled --wait",
            "pcs cluster stop node2 node3 --force",
        )
        cluster.wait(10)
        yield cluster
        assert cluster.violations() == []


@pytest.mark.parametrize(
    "line",
    [
        "pcs node standby node2",
        "pcs node maintenance node2",
        "pcs resource enable web",
        "pcs resource unmanage web",
        "pcs resource ban web node2",
        "pcs resource clear web",
        "pcs resource delete old",
        "pcs tag create all-of-it web",
        "pcs property set batch-limit=3",
        "crm_attribute -n batch-limit -v 4",
        "crm_standby -N node3 -v on",
        "attrd_updater -z -n cpu -U 4",
        "crm_resource -r web --meta -p priority -v 3",
        """cibadmin -C -o constraints -X '<rsc_order id="o" first="web" then="d"/>'""",
    ],
)
def test_refusal_names_a_force_that_works(alone: CalmCluster, line: str) -> None:
    before = alone.do("pcs cluster cib --config")
    refused = alone.run(line)
    assert refused.status == 1
    assert "nothing was changed" in refused.err and "--force" in refused.err
    assert alone.do("pcs cluster cib --config") == before
    forced = alone.run(f"{line} --force")
    assert forced.status == 0 and "not yet safe" in forced.err, forced.err
    assert alone.do("pcs cluster cib --config") != before


def test_request_that_cannot_be_forced_does_not_name_force(alone: CalmCluster) -> None:
    end = alone.run("crm_ticket -t other --grant --force")
    assert end.status != 0 and "no quorum" in end.err and "force" not in end.err


def check_frozen_daemon_catches_up(cluster: CalmCluster) -> None:
    """Freeze node2's daemon, force a change without quorum, and thaw it after quorum is back."""
    one, two = cluster.machine("node1"), cluster.machine("node2")
    engine, frozen = cluster.world.engine, two.daemon
    frozen.freeze()
    for machine in cluster.world.machines:
        engine.veto(machine.node_id, is_vetoed=True)
    engine.reform(one.node_id)
    cluster.wait(8)
    cluster.do("pcs resource create forced ocf:heartbeat:Dummy --force")
    for machine in cluster.world.machines:
        engine.veto(machine.node_id, is_vetoed=False)
    cluster.wait(1)
    frozen.thaw()
    cluster.wait(8)
    assert two.daemon is frozen
    assert b"forced" in frozen.replica.configuration
    assert frozen.replica.configuration == one.daemon.replica.configuration
    cluster.wait(60)
    assert len(cluster.nodes_of("R")) == len(cluster.nodes_of("forced")) == 1


@pytest.mark.safety("0.7.0")
@pytest.mark.parametrize("nodes", [2, 3])
def test_daemon_that_was_excluded_without_quorum_gets_the_state_when_quorum_returns_first(nodes):
    with calm_cluster(nodes=nodes, is_empty=True) as cluster:
        cluster.change("pcs resource create R ocf:heartbeat:Dummy")
        check_frozen_daemon_catches_up(cluster)


@pytest.mark.safety("0.7.0")
def test_excluded_daemon_gets_the_state_while_another_hangs_that_has_sent_no_hello():
    with calm_cluster(nodes=4, is_empty=True) as cluster:
        cluster.change("pcs resource create R ocf:heartbeat:Dummy")
        cluster.machine("node4").daemon.freeze()
        cluster.machine("node3").kill_daemon()  # Its return changes the process group.
        cluster.wait(8)
        check_frozen_daemon_catches_up(cluster)


@pytest.mark.parametrize("seed", [7, 9])
def test_states_are_equal_after_a_hello_that_was_sent_before_an_exclusion(seed, monkeypatch):
    with calm_cluster(seed, nodes=2, is_empty=True) as cluster:
        hung, other = cluster.machine("node1"), cluster.machine("node2")
        engine, clock = cluster.world.engine, cluster.world.clock
        send, suspicions = other.send, []

        def veto(*, is_vetoed):
            for machine in (hung, other):
                engine.veto(machine.node_id, is_vetoed=is_vetoed)

        def regain_quorum_and_stall_at_the_suspicion(payload):
            if suspicions or not isinstance(decode_entry(payload), Suspect):
                return send(payload)
            suspicions.append(payload)
            veto(is_vetoed=False)
            clock.after_ms(0, other.daemon.freeze)
            clock.after_ms(20, lambda: send(payload))
            return True

        monkeypatch.setattr(other, "send", regain_quorum_and_stall_at_the_suspicion)
        hung.daemon.freeze()
        veto(is_vetoed=True)
        engine.reform(other.node_id)
        while not suspicions:
            assert clock.now_ms < 300_000
            cluster.wait(0.05)
        for machine, seconds in ((hung, 0.1), (other, 0.3)):
            cluster.wait(seconds)
            machine.daemon.thaw()
        cluster.wait(3)
        assert len({each.daemon.replica._log.state.digest() for each in (hung, other)}) == 1
