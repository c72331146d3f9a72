"""The replica reads cluster options exactly as the scheduler does: rules, scores and both names."""

import pytest
from msgspec.structs import replace
from replica_bus import Bus
from replica_stories import DEVICE, configure, options, started
from test_real_scheduler_stories import DUMMY, Services, real

from paceline.replica.member.settings import read_settings
from paceline.replica.requests import ClearHistory

NODES = ("worker1", "worker2", "worker3")
SOON = "2026-09-21 14:14:00Z"
"""40 seconds after the bus's wall clock starts."""


def fencing_off_while(date: str) -> bytes:
    rule = f'<rule id="r"><date_expression id="d" {date}</date_expression></rule><nvpair'
    return options(stonith_enabled="false").replace(b"<nvpair", rule.encode())


def with_lost_node(properties: bytes) -> Bus:
    """Return a cluster that lost worker3, where the service ran, and cannot fence it."""
    bus = Bus(*NODES, scheduler=real, agent=Services(), fence_agent=lambda _: 1)
    started(bus, *NODES, fencing=True)
    change = configure(bus, "worker1", properties=properties)
    prefer = b'<rsc_location id="l" rsc="IP" node="worker3" score="100"/>'
    document = change.configuration.replace(DEVICE, DEVICE + DUMMY).replace(
        b"<constraints/>", b"<constraints>" + prefer + b"</constraints>"
    )
    bus.ask("worker1", replace(change, configuration=document))
    bus.settle()
    bus.tick(1000)
    assert "start IP" in bus["worker3"].tasks()
    return bus


def starts_elsewhere(bus: Bus) -> int:
    return sum(bus[name].tasks().count("start IP") for name in NODES[:2])


@pytest.mark.parametrize(
    "properties",
    [
        fencing_off_while('operation="lt" end="2020-01-01">'),
        options(stonith_enabled="false", fencing_enabled="true"),
        options(stonith_enabled="maybe"),
    ],
    ids=["expired rule", "both names", "invalid value"],
)
def test_lost_node_stays_unclean_after_a_refresh_when_fencing_is_on(properties: bytes) -> None:
    bus = with_lost_node(properties)
    bus.crash("worker3")
    bus.tick(1000)
    bus.ask("worker1", ClearHistory(resources=("IP",), only_failed=False))
    bus.settle()
    bus.tick(1000)
    assert starts_elsewhere(bus) == 0


def test_fencing_is_required_again_when_the_rule_that_turned_it_off_ends() -> None:
    bus = with_lost_node(fencing_off_while(f'operation="lt" end="{SOON}">'))
    bus.clock_ahead_ms = 60_000
    bus.crash("worker3")
    bus.tick(1000)
    bus.ask("worker1", ClearHistory(resources=("IP",), only_failed=False))
    bus.settle()
    bus.tick(1000)
    assert starts_elsewhere(bus) == 0


@pytest.mark.parametrize(
    "date",
    [
        f'operation="gt" start="{SOON}">',
        'operation="date_spec"><date_spec id="s" minutes="14-40"/>',
    ],
)
def test_service_is_recovered_as_soon_as_a_rule_turns_fencing_off(date: str) -> None:
    bus = with_lost_node(options(cluster_recheck_interval="0").replace(b'"own"', b'"other"')
                         + fencing_off_while(date))  # fmt: skip
    bus.crash("worker3")
    bus.tick(1000)
    assert starts_elsewhere(bus) == 0
    bus.clock_ahead_ms = 40_000
    bus.tick(3000)
    assert starts_elsewhere(bus) == 1


def cib(sets: bytes) -> bytes:
    return b"<cib><configuration><crm_config>" + sets + b"</crm_config></configuration></cib>"


def test_defaults_of_the_settings_are_those_of_an_empty_configuration() -> None:
    settings = read_settings(cib(b""))
    assert settings == read_settings(b"")
    assert (settings.is_fencing_on, settings.no_quorum_policy) == (True, "stop")
    assert (settings.dc_deadtime_ms, settings.daemon_grace_ms) == (20_000, 30_000)
    assert (settings.recheck_ms, settings.shutdown_escalation_ms) == (900_000, 1_200_000)
    assert (settings.fence_timeout_ms, settings.watchdog_timeout_ms) == (60_000, 0)


def test_settings_have_the_options_for_locks_probes_and_quorum() -> None:
    sets = options(
        no_quorum_policy="suicide",
        shutdown_lock="true",
        shutdown_lock_limit="5min",
        node_pending_timeout="2s",
        enable_startup_probes="false",
    )
    assert read_settings(cib(sets)) == replace(
        read_settings(b""),
        no_quorum_policy="fence",
        has_shutdown_lock=True,
        shutdown_lock_limit_ms=300_000,
        node_pending_timeout_ms=2000,
        has_startup_probes=False,
    )


def test_stored_format_does_not_depend_on_a_rule() -> None:
    sets = fencing_off_while('operation="lt" end="2020-01-01">').replace(
        b'"stonith-enabled" value="false"', b'"paceline-format" value="2"'
    )
    assert read_settings(cib(sets), 1_790_000_000_000).format == 2
