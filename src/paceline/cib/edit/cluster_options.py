"""The cluster's options: which there are, what they may be, what they are by default.

Source: "Pacemaker Explained", cluster options; the names of 2.x and 3.x.
"""

from dataclasses import dataclass, replace
from enum import Enum

from paceline.cib.edit.operations import interval_ms_or_none
from paceline.cib.edit.option_messages import quoted_sorted
from paceline.cib.options.known_option import Effect, KnownOption, known
from paceline.cib.parse.option_names import FENCE_TESTS as FENCE_TESTS
from paceline.cib.parse.option_names import HOLD as HOLD
from paceline.model.booleans import BOOLEANS
from paceline.model.scores import parse_score


class Kind(Enum):
    """What a value has to look like."""

    BOOLEAN = "boolean"
    INTEGER = "integer"
    PERCENTAGE = "percentage"
    SCORE = "score"
    TIME = "time"
    CHOICE = "choice"
    TEXT = "string"


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterOption(KnownOption):
    """One option. `is_managed` ones are set by the cluster itself and not for people to set."""

    kind: Kind
    choices: tuple[str, ...] = ()
    is_advanced: bool = False
    is_managed: bool = False
    is_recent: bool = False
    """Understood, but not offered: mostly a name of Pacemaker 3.x, whose older one is in use."""

    @property
    def description(self) -> str:
        """What it does, or that it has no effect and why."""
        return self.text if self.effect is Effect.APPLIED else f"No effect. {self.text}"


def _option(
    name: str, kind: Kind, default: str, text: str, *choices: str, rare: bool = False
) -> ClusterOption:
    return ClusterOption(
        name=name, kind=kind, default=default, text=text, choices=choices, is_advanced=rare
    )


def _managed(name: str, kind: Kind, default: str, text: str) -> ClusterOption:
    return ClusterOption(name=name, kind=kind, default=default, text=text, is_managed=True)


def _recent(name: str, kind: Kind, default: str, text: str, *choices: str) -> ClusterOption:
    return ClusterOption(
        name=name, kind=kind, default=default, text=text, choices=choices, is_recent=True
    )


def _ignored(option: ClusterOption) -> ClusterOption:
    return replace(option, effect=Effect.NONE)


def _warned(option: ClusterOption) -> ClusterOption:
    return replace(option, effect=Effect.WARNED)


WATCHDOG_TIMEOUT_HELP = (
    "Time after which a lost node is assumed to have been reset by its watchdog (0 disables this)."
    " Use at least twice the watchdog timeout. Not for two nodes without a quorum device."
)
_NO_JOIN = (
    "Nodes join through Corosync's ordered messages; there is no join handshake that can time out."
)
_NO_SERIES = "Scheduler inputs are kept within fixed limits."
_NO_REACTION = "A node that learns that it was fenced restarts its daemon; it never panics."
_NO_ATTEMPTS = "Failed fencing is retried until it succeeds."
FORMAT = "paceline-format"
"""The newest format that a person allowed to be written; without it the first one is."""
MONITORING_FROM, MONITORING_TOKENS = "paceline-monitoring-from", "paceline-monitoring-tokens"
"""Who may read figures from another host (`paceline.cib.features.monitoring_access`)."""
ACKNOWLEDGED = "paceline-acknowledged"
"""Problems that are deliberate (`paceline.cib.features.acknowledgements`)."""
CLUSTER_OPTIONS: tuple[ClusterOption, ...] = (
    _option(
        "batch-limit",
        Kind.INTEGER,
        "0",
        "Maximum number of actions that run at the same time; 0 means no limit.",
    ),
    _recent(
        "cancel-removed-actions",
        Kind.BOOLEAN,
        "true",
        "Cancel recurring operations that were removed from the configuration.",
    ),
    _ignored(
        _option(
            "cluster-delay",
            Kind.TIME,
            "60s",
            "Each node enforces the timeouts of its own operations.",
        )
    ),
    _ignored(
        _managed(
            "cluster-infrastructure",
            Kind.TEXT,
            "",
            "Records the messaging layer that the cluster runs on.",
        )
    ),
    _ignored(
        _option(
            "cluster-ipc-limit",
            Kind.INTEGER,
            "500",
            "The daemon has no event queue for its clients.",
        )
    ),
    _managed("cluster-name", Kind.TEXT, "", "Name of the cluster."),
    _option(
        "cluster-recheck-interval",
        Kind.TIME,
        "15min",
        "How often time-based rules are re-evaluated.",
    ),
    _option(
        "concurrent-fencing",
        Kind.BOOLEAN,
        "true",
        "Allow several nodes to be fenced at the same time.",
    ),
    _recent(
        "daemon-grace",
        Kind.TIME,
        "30s",
        "How long to wait for a node's daemon to come back after it is lost.",
    ),
    _option(
        "dc-deadtime",
        Kind.TIME,
        "20s",
        "How long to wait for the other nodes when the cluster starts.",
    ),
    _ignored(
        _managed(
            "dc-version", Kind.TEXT, "none", "Records the software version of the coordinator (DC)."
        )
    ),
    _ignored(
        _option(
            "election-timeout",
            Kind.TIME,
            "2min",
            "The coordinator (DC) is derived from the membership; there is no election.",
            rare=True,
        )
    ),
    _option("enable-acl", Kind.BOOLEAN, "false", "Enforce access control lists (ACLs)."),
    _option(
        "enable-startup-probes",
        Kind.BOOLEAN,
        "true",
        "Probe for resources that are already running when a node joins.",
        rare=True,
    ),
    _warned(_option("fence-reaction", Kind.CHOICE, "stop", _NO_REACTION, "stop", "panic")),
    _warned(
        _recent(
            "fence-remote-without-quorum",
            Kind.BOOLEAN,
            "false",
            "Without quorum, remote nodes are fenced only if no-quorum-policy=ignore.",
        )
    ),
    _recent(
        "fencing-action",
        Kind.CHOICE,
        "reboot",
        "Action that is used to fence a node.",
        "reboot",
        "off",
    ),
    _recent("fencing-enabled", Kind.BOOLEAN, "true", "Fence nodes that fail."),
    _warned(_recent("fencing-max-attempts", Kind.INTEGER, "10", _NO_ATTEMPTS)),
    _warned(_recent("fencing-reaction", Kind.CHOICE, "stop", _NO_REACTION, "stop", "panic")),
    _recent("fencing-timeout", Kind.TIME, "60s", "Timeout for a fencing action."),
    _recent("fencing-watchdog-timeout", Kind.TIME, "0", WATCHDOG_TIMEOUT_HELP),
    _ignored(
        _managed(
            "have-watchdog",
            Kind.BOOLEAN,
            "false",
            "Running nodes report their own watchdogs; this is read only when a file is checked.",
        )
    ),
    _ignored(_option("join-finalization-timeout", Kind.TIME, "30min", _NO_JOIN, rare=True)),
    _ignored(_option("join-integration-timeout", Kind.TIME, "3min", _NO_JOIN, rare=True)),
    _ignored(
        _managed(
            "last-lrm-refresh", Kind.INTEGER, "0", "Records the time of the last resource cleanup."
        )
    ),
    _warned(
        _option(
            "load-threshold",
            Kind.PERCENTAGE,
            "80%",
            "System load does not throttle actions; use node-action-limit.",
        )
    ),
    _option(
        "maintenance-mode", Kind.BOOLEAN, "false", "Do not start, stop or monitor any resource."
    ),
    _option(
        "migration-limit",
        Kind.INTEGER,
        "-1",
        "Maximum number of live migrations that run at the same time.",
    ),
    _option(
        "no-quorum-policy",
        Kind.CHOICE,
        "stop",
        "What to do with resources in a partition that has no quorum.",
        "stop",
        "freeze",
        "ignore",
        "demote",
        "suicide",
    ),
    _option(
        "node-action-limit",
        Kind.INTEGER,
        "0",
        "Maximum number of actions that run on a node at the same time; 0 means 4 per CPU, and at"
        " least 8.",
    ),
    _option("node-health-base", Kind.INTEGER, "0", "Base health score of every node."),
    _option(
        "node-health-green",
        Kind.INTEGER,
        "0",
        "Score of a health attribute with the value 'green'.",
    ),
    _option(
        "node-health-red",
        Kind.SCORE,
        "-INFINITY",
        "Score of a health attribute with the value 'red'.",
    ),
    _option(
        "node-health-strategy",
        Kind.CHOICE,
        "none",
        "How node health attributes affect resource placement.",
        "none",
        "migrate-on-red",
        "only-green",
        "progressive",
        "custom",
    ),
    _option(
        "node-health-yellow",
        Kind.INTEGER,
        "0",
        "Score of a health attribute with the value 'yellow'.",
    ),
    _recent("node-pending-timeout", Kind.TIME, "0", "How long a node may take to finish joining."),
    _managed(
        FENCE_TESTS, Kind.TEXT, "", "Schedule of fencing tests ('paceline stonith schedule')."
    ),
    _managed(
        FORMAT,
        Kind.INTEGER,
        "1",
        "Newest storage format that may be written ('paceline upgrade finish').",
    ),
    _ignored(_option("pe-error-series-max", Kind.INTEGER, "-1", _NO_SERIES)),
    _ignored(_option("pe-input-series-max", Kind.INTEGER, "4000", _NO_SERIES)),
    _ignored(_option("pe-warn-series-max", Kind.INTEGER, "5000", _NO_SERIES)),
    _option(
        "placement-strategy",
        Kind.CHOICE,
        "default",
        "How utilization and load affect resource placement.",
        "default",
        "utilization",
        "minimal",
        "balanced",
    ),
    _option(
        "priority-fencing-delay",
        Kind.TIME,
        "0",
        "Delay before fencing the node with the highest total resource priority.",
    ),
    _warned(
        _option(
            "remove-after-stop",
            Kind.BOOLEAN,
            "false",
            "The history of a stopped resource is always kept.",
            rare=True,
        )
    ),
    _option(
        "shutdown-escalation",
        Kind.TIME,
        "20min",
        "How long a clean shutdown of a node may take.",
        rare=True,
    ),
    _option(
        "shutdown-lock",
        Kind.BOOLEAN,
        "false",
        "Keep resources locked to a node that was shut down cleanly.",
    ),
    _option(
        "shutdown-lock-limit", Kind.TIME, "0", "How long a shutdown lock lasts; 0 means no limit."
    ),
    _option(
        "start-failure-is-fatal",
        Kind.BOOLEAN,
        "true",
        "A failed start keeps the resource off that node until it is cleaned up.",
    ),
    _option(
        "startup-fencing",
        Kind.BOOLEAN,
        "true",
        "Fence nodes that have not been seen at cluster startup.",
        rare=True,
    ),
    _option(
        "stonith-action",
        Kind.CHOICE,
        "reboot",
        "Action that is used to fence a node.",
        "reboot",
        "off",
        "poweroff",
    ),
    _option(
        "stonith-enabled",
        Kind.BOOLEAN,
        "true",
        "Fence nodes that fail. Without fencing, the resources of a lost node can run on two nodes"
        " at once.",
        rare=True,
    ),
    _warned(_option("stonith-max-attempts", Kind.INTEGER, "10", _NO_ATTEMPTS)),
    _option("stonith-timeout", Kind.TIME, "60s", "Timeout for a fencing action."),
    _option(
        "stonith-watchdog-timeout",
        Kind.TIME,
        "0",
        WATCHDOG_TIMEOUT_HELP,
        rare=True,
    ),
    _option("stop-all-resources", Kind.BOOLEAN, "false", "Stop all resources."),
    _option(
        "stop-orphan-actions",
        Kind.BOOLEAN,
        "true",
        "Cancel recurring operations that were removed from the configuration.",
    ),
    _option(
        "stop-orphan-resources",
        Kind.BOOLEAN,
        "true",
        "Stop resources that were removed from the configuration.",
    ),
    _recent(
        "stop-removed-resources",
        Kind.BOOLEAN,
        "true",
        "Stop resources that were removed from the configuration.",
    ),
    _option(
        "symmetric-cluster", Kind.BOOLEAN, "true", "Allow resources to run on any node by default."
    ),
    _warned(
        _option(
            "transition-delay",
            Kind.TIME,
            "0s",
            "The cluster reacts immediately; to wait for attributes, use attrd_updater --delay.",
            rare=True,
        )
    ),
)
OWN_OPTIONS = (
    known(
        HOLD,
        "",
        "Keeps the cluster in maintenance mode during a migration from or to Pacemaker ('paceline"
        " adopt').",
    ),
    known(ACKNOWLEDGED, "", "Problems that are deliberate, and until when ('paceline problem')."),
    known(
        MONITORING_FROM, "", "Addresses that are allowed to read metrics ('paceline monitoring')."
    ),
    known(
        MONITORING_TOKENS, "", "Tokens that are allowed to read metrics ('paceline monitoring')."
    ),
)
"""What Paceline's own commands store among the options; `pcs property` does not describe them."""


_RECENT_CHOICES = {"no-quorum-policy": ("fence",)}
"""Values that are understood beside those that are offered."""


def is_valid(option: ClusterOption, value: str) -> bool:
    """Say whether the option can have this value."""
    match option.kind:
        case Kind.BOOLEAN:
            return value.lower() in BOOLEANS
        case Kind.INTEGER:
            return _is_integer(value) or value in ("INFINITY", "-INFINITY", "+INFINITY")
        case Kind.PERCENTAGE:
            return value.endswith("%") and _is_integer(value[:-1])
        case Kind.SCORE:
            return _is_score(value)
        case Kind.TIME:
            return interval_ms_or_none(value) is not None or value == "-1"
        case Kind.CHOICE:
            return value in option.choices or value in _RECENT_CHOICES.get(option.name, ())
        case Kind.TEXT:
            return True


def allowed_words(option: ClusterOption) -> str:
    """Return how a message describes the values that the option can have."""
    match option.kind:
        case Kind.BOOLEAN:
            return f"a pacemaker boolean value: {quoted_sorted(BOOLEANS)}"
        case Kind.INTEGER:
            return "an integer or INFINITY or -INFINITY"
        case Kind.PERCENTAGE:
            return "a non-negative integer followed by '%' (e.g. 0%, 50%, 200%, ...)"
        case Kind.SCORE:
            return "an integer or INFINITY or -INFINITY"
        case Kind.TIME:
            return "time interval (e.g. 1, 2s, 3m, 4h, PT1H2M3S, ...)"
        case Kind.CHOICE:
            return ", ".join(f"'{choice}'" for choice in sorted(option.choices))
        case Kind.TEXT:
            return "a string"


def _is_integer(text: str) -> bool:
    return text.lstrip("+-").isdecimal()


def _is_score(text: str) -> bool:
    try:
        parse_score(text)
    except ValueError:
        return False
    return True
