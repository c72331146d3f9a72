"""Read the few cluster properties that the replica needs. It ignores most of the configuration.

A date rule can change a property, so the values depend on this member's clock, and two members may
disagree. A member may therefore use them to decide what it does and sends. But the effect of a
delivered entry (`replica.log`) must never depend on them, or the members' states would diverge.
"""

from collections.abc import Callable

from msgspec import Struct

from paceline.cib.options.cluster_options import FORMAT
from paceline.cib.parse.attributes import number_or
from paceline.cib.parse.document import read_configuration, read_options
from paceline.cib.parse.options import own_value
from paceline.cib.rule_evaluation import Moment
from paceline.model.configuration import AttributeSet, Configuration
from paceline.model.errors import InvalidRequestError
from paceline.replica.log.tables import State
from paceline.scheduler.options import options_at


class Settings(Struct, frozen=True, gc=False, kw_only=True):
    """The values of the cluster properties at one moment."""

    is_fencing_on: bool
    has_startup_fencing: bool
    start_failure_is_fatal: bool
    node_action_limit: int
    """How many actions may run on a node at once; 0 leaves that to `adapters.executor`."""
    no_quorum_policy: str
    """stop, freeze, ignore, demote or fence; `suicide` reads as `fence`."""
    fence_action: str
    is_in_maintenance: bool
    has_startup_probes: bool
    has_shutdown_lock: bool
    shutdown_lock_limit_ms: int
    """How long a shutdown lock lasts; 0: without limit."""
    node_pending_timeout_ms: int
    """How long a node may be in Corosync's ring without its daemon; 0: without limit."""
    dc_deadtime_ms: int
    recheck_ms: int
    shutdown_escalation_ms: int
    daemon_grace_ms: int
    fence_timeout_ms: int
    priority_fencing_delay_ms: int
    watchdog_timeout_ms: int
    """After this time a lost node's watchdog has reset it; 0 if watchdog fencing is off."""
    format: int
    """The newest format that an administrator has allowed to be written (docs/guide/upgrading.md).
    """


def read_settings(configuration: bytes, now_ms: int = 0) -> Settings:
    """Return the settings of a configuration at a time. Unreadable ones get their defaults.

    `now_ms` is the wall clock, for date rules. It does not affect `format`.
    """
    return _settings_at(_read_sets(configuration), now_ms)


def _read_sets(configuration: bytes) -> tuple[AttributeSet, ...]:
    try:
        return read_options(configuration)
    except InvalidRequestError:
        return ()


def _settings_at(sets: tuple[AttributeSet, ...], now_ms: int) -> Settings:
    options = options_at(sets, Moment(now_ms))
    return Settings(
        is_fencing_on=options.fencing_enabled,
        has_startup_fencing=options.startup_fencing,
        start_failure_is_fatal=options.start_failure_is_fatal,
        node_action_limit=options.node_action_limit,
        no_quorum_policy=options.no_quorum_policy,
        fence_action=options.fencing_action,
        is_in_maintenance=options.maintenance_mode,
        has_startup_probes=options.enable_startup_probes,
        has_shutdown_lock=options.shutdown_lock,
        shutdown_lock_limit_ms=options.shutdown_lock_limit_ms,
        node_pending_timeout_ms=options.pending_timeout_ms,
        dc_deadtime_ms=options.dc_deadtime_ms,
        recheck_ms=options.recheck_ms,
        shutdown_escalation_ms=options.shutdown_escalation_ms,
        daemon_grace_ms=options.daemon_grace_ms,
        fence_timeout_ms=options.fencing_timeout_ms,
        priority_fencing_delay_ms=max(0, options.fencing_delay_ms),
        watchdog_timeout_ms=options.watchdog_timeout_ms,
        format=max(1, number_or(own_value(sets, FORMAT), 1)),
    )


class SettingsReader:
    """Caches what is parsed from the current configuration, for all components of a member."""

    def __init__(self, state: State, wall_ms: Callable[[], int]) -> None:
        """Begin with nothing read; `wall_ms` gives the time of the current event."""
        self._state = state
        self._wall_ms = wall_ms
        self._document = b""
        """The configuration from which `read` last parsed `_sets`, compared by identity."""
        self._sets: tuple[AttributeSet, ...] = ()
        self._has_rules = False
        """Whether the properties have rules, so that `read` must evaluate them for each new time.
        """
        self._read_at_ms = 0
        self._settings = _settings_at((), 0)
        self._whole_document = b""
        """The configuration from which `whole` last parsed `_whole`."""
        self._whole: Configuration | None = None

    def read(self) -> Settings:
        """Return the settings at the time of the current event, which the scheduler also uses."""
        document = self._state.configuration.value
        is_new = self._document is not document
        if is_new:
            self._document, self._sets = document, _read_sets(document)
            self._has_rules = any(each.rule is not None for each in self._sets)
        if is_new or self._has_rules:
            now_ms = self._wall_ms()
            if is_new or now_ms != self._read_at_ms:
                self._read_at_ms, self._settings = now_ms, _settings_at(self._sets, now_ms)
        return self._settings

    def whole(self) -> Configuration | None:
        """Return the whole parsed configuration, or None if it is not a valid CIB.

        With thousands of resources, the first call after a change blocks the loop for tens of
        milliseconds. So call this only on rare occasions such as a fencing, and not after every
        change.
        """
        document = self._state.configuration.value
        if self._whole_document is not document:
            self._whole_document = document
            try:
                self._whole = read_configuration(document)
            except InvalidRequestError:
                self._whole = None
        return self._whole
