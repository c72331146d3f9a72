"""The cluster options as typed values with their defaults, for scheduler, replica and displays.

A word that is not understood counts as the default, as everywhere in the scheduler: somebody's
mistake must not stop a cluster. What is wrong is told by the checks (`cib.validate`).
"""

from collections.abc import Mapping, Sequence

from msgspec import Struct

from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.cib.parse.attributes import duration_ms_or, number_or, score_or
from paceline.cib.parse.option_names import new_name
from paceline.cib.parse.options import values_in_force
from paceline.cib.rule_evaluation import Moment
from paceline.model.configuration import AttributeSet, Configuration
from paceline.model.values.booleans import parse_flag

_DEFAULTS = {each.name: each.default for each in CLUSTER_OPTIONS}


class Options(Struct, frozen=True, kw_only=True):
    """The cluster options at one moment; times in milliseconds."""

    values: Mapping[str, str]
    """The options that are set, by their current names."""
    no_quorum_policy: str
    is_symmetric: bool
    fencing_enabled: bool
    fencing_action: str
    fencing_timeout_ms: int
    fencing_delay_ms: int
    is_fencing_concurrent: bool
    startup_fencing: bool
    stop_all: bool
    stop_removed: bool
    cancel_removed: bool
    maintenance_mode: bool
    start_failure_is_fatal: bool
    placement: str
    health_strategy: str
    health_red: int
    health_yellow: int
    health_green: int
    health_base: int
    enable_startup_probes: bool
    shutdown_lock: bool
    shutdown_lock_limit_ms: int
    pending_timeout_ms: int
    batch_limit: int
    migration_limit: int
    node_action_limit: int
    watchdog_timeout_ms: int
    dc_deadtime_ms: int
    recheck_ms: int
    shutdown_escalation_ms: int
    daemon_grace_ms: int


def read_options(configuration: Configuration, moment: Moment) -> Options:
    """Return the options that hold now. A word that is not understood counts as the default."""
    return options_at(configuration.options, moment)


def options_at(sets: Sequence[AttributeSet], moment: Moment) -> Options:
    """Return the options that these property sets give at this moment."""
    return parse_options(values_in_force(sets, moment))


def parse_options(in_force: Mapping[str, str]) -> Options:
    """Return the result of `values_in_force` as typed values."""
    values = {new_name(name): value for name, value in in_force.items()}

    def word(name: str) -> str:
        return values.get(name, _DEFAULTS[name])

    def flag(name: str) -> bool:
        return parse_flag(values.get(name), _DEFAULTS[name] == "true")

    def duration(name: str) -> int:
        return duration_ms_or(values.get(name), duration_ms_or(_DEFAULTS[name], 0))

    def number(name: str) -> int:
        return number_or(values.get(name), int(_DEFAULTS[name]))

    def score(name: str) -> int:
        return score_or(values.get(name), score_or(_DEFAULTS[name], 0))

    policy = word("no-quorum-policy").lower()
    if policy == "suicide":
        policy = "fence"
    if policy not in ("stop", "freeze", "ignore", "demote", "fence"):
        policy = "stop"
    fencing_enabled = flag("fencing-enabled")
    action = word("fencing-action")
    return Options(
        values=values,
        no_quorum_policy=policy if policy != "fence" or fencing_enabled else "stop",
        is_symmetric=flag("symmetric-cluster"),
        fencing_enabled=fencing_enabled,
        fencing_action="off" if action == "poweroff" else action,
        fencing_timeout_ms=duration("fencing-timeout"),
        fencing_delay_ms=duration("priority-fencing-delay"),
        is_fencing_concurrent=flag("concurrent-fencing"),
        startup_fencing=flag("startup-fencing"),
        stop_all=flag("stop-all-resources"),
        stop_removed=flag("stop-removed-resources"),
        cancel_removed=flag("cancel-removed-actions"),
        maintenance_mode=flag("maintenance-mode"),
        start_failure_is_fatal=flag("start-failure-is-fatal"),
        placement=word("placement-strategy"),
        health_strategy=word("node-health-strategy"),
        health_red=score("node-health-red"),
        health_yellow=score("node-health-yellow"),
        health_green=score("node-health-green"),
        health_base=score("node-health-base"),
        enable_startup_probes=flag("enable-startup-probes"),
        shutdown_lock=flag("shutdown-lock"),
        shutdown_lock_limit_ms=duration("shutdown-lock-limit"),
        pending_timeout_ms=duration("node-pending-timeout"),
        batch_limit=number("batch-limit"),
        migration_limit=number("migration-limit"),
        node_action_limit=max(0, number("node-action-limit")),
        watchdog_timeout_ms=max(0, duration("fencing-watchdog-timeout")),
        dc_deadtime_ms=duration("dc-deadtime"),
        recheck_ms=duration("cluster-recheck-interval"),
        shutdown_escalation_ms=duration("shutdown-escalation"),
        daemon_grace_ms=duration("daemon-grace"),
    )
