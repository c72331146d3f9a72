"""The one declaration of each cluster property: its type, its default and its traits.

Source: "Pacemaker Explained", cluster options; the names of 2.x and 3.x.
"""

from dataclasses import dataclass
from enum import Enum

from paceline.cib.options.known_option import Effect, KnownOption, known
from paceline.cib.parse.option_names import FENCE_TESTS, HOLD


class Kind(Enum):
    """What a value has to look like."""

    BOOLEAN = "boolean"
    INTEGER = "integer"
    PERCENTAGE = "percentage"
    SCORE = "score"
    TIME = "time"
    CHOICE = "choice"
    TEXT = "string"


class Daemon(Enum):
    """The daemon of Pacemaker whose `metadata` lists an option. crmsh asks each of them."""

    CIB = "based"
    CONTROLLER = "controld"
    SCHEDULER = "schedulerd"
    BOTH = "controld and schedulerd"


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterOption(KnownOption):
    """One option. `is_managed` ones are set by the cluster itself and not for people to set."""

    kind: Kind
    listed_by: Daemon
    decides_fencing: bool
    """Whether a change can cause or prevent a fencing, and so needs the right to fence."""
    choices: tuple[str, ...] = ()
    is_advanced: bool = False
    is_managed: bool = False
    is_recent: bool = False
    """Understood, but not offered: mostly a name of Pacemaker 3.x, whose older one is in use."""

    @property
    def description(self) -> str:
        """What it does, or that it has no effect and why."""
        return self.text if self.effect is Effect.APPLIED else f"No effect. {self.text}"


WATCHDOG_TIMEOUT_HELP = (
    "Time after which a lost node is assumed to have been reset by its watchdog (0 disables this)."
    " Use at least twice the watchdog timeout. Not for two nodes without a quorum device."
)
_NO_JOIN = (
    "Nodes join through Corosync's ordered messages; there is no join handshake that can time out."
)
_NO_SERIES = "Scheduler inputs are kept within fixed limits."
_NO_REACTION = (
    "A node that learns that it was fenced resets itself if it runs something that needs fencing."
)
_NO_ATTEMPTS = "Failed fencing is retried until it succeeds."
FORMAT = "paceline-format"
"""The newest format that a person allowed to be written; without it the first one is."""
MONITORING_FROM, MONITORING_TOKENS = "paceline-monitoring-from", "paceline-monitoring-tokens"
"""Who may read figures from another host (`paceline.cib.features.monitoring_access`)."""
ACKNOWLEDGED = "paceline-acknowledged"
"""Problems that are deliberate (`paceline.cib.features.acknowledgements`)."""
SYNCED = "paceline-synced"
"""The current generation of each service's files (`paceline.cib.features.synced_files`)."""
CLUSTER_OPTIONS: tuple[ClusterOption, ...] = (
    ClusterOption(
        name="batch-limit", kind=Kind.INTEGER, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False,
        text="Maximum number of actions that run at the same time; 0 means no limit.",
    ),
    ClusterOption(
        name="cancel-removed-actions", kind=Kind.BOOLEAN, default="true",
        listed_by=Daemon.SCHEDULER, decides_fencing=False, is_recent=True,
        text="Cancel recurring operations that were removed from the configuration.",
    ),
    ClusterOption(
        name="cluster-delay", kind=Kind.TIME, default="60s", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.NONE,
        text="Each node enforces the timeouts of its own operations.",
    ),
    ClusterOption(
        name="cluster-infrastructure", kind=Kind.TEXT, default="", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.NONE, is_managed=True,
        text="Records the messaging layer that the cluster runs on.",
    ),
    ClusterOption(
        name="cluster-ipc-limit", kind=Kind.INTEGER, default="500", listed_by=Daemon.CIB,
        decides_fencing=False, effect=Effect.NONE,
        text="The daemon has no event queue for its clients.",
    ),
    ClusterOption(
        name="cluster-name", kind=Kind.TEXT, default="", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, is_managed=True, text="Name of the cluster.",
    ),
    ClusterOption(
        name="cluster-recheck-interval", kind=Kind.TIME, default="15min",
        listed_by=Daemon.CONTROLLER, decides_fencing=False,
        text="How often time-based rules are re-evaluated.",
    ),
    ClusterOption(
        name="concurrent-fencing", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Allow several nodes to be fenced at the same time.",
    ),
    # Longer than systemd needs to restart the daemon, and the daemon to adopt what runs.
    ClusterOption(
        name="daemon-grace", kind=Kind.TIME, default="30s", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, is_recent=True,
        text="How long to wait for a node's daemon to come back after it is lost.",
    ),
    ClusterOption(
        name="dc-deadtime", kind=Kind.TIME, default="20s", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, text="How long to wait for the other nodes when the cluster starts.",
    ),
    ClusterOption(
        name="dc-version", kind=Kind.TEXT, default="none", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.NONE, is_managed=True,
        text="Records the software version of the coordinator (DC).",
    ),
    ClusterOption(
        name="election-timeout", kind=Kind.TIME, default="2min", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.NONE, is_advanced=True,
        text="The coordinator (DC) is derived from the membership; there is no election.",
    ),
    ClusterOption(
        name="enable-acl", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.CIB,
        decides_fencing=False, text="Enforce access control lists (ACLs).",
    ),
    ClusterOption(
        name="enable-startup-probes", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, is_advanced=True,
        text="Probe for resources that are already running when a node joins.",
    ),
    ClusterOption(
        name="fence-reaction", kind=Kind.CHOICE, default="stop", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, choices=("stop", "panic"), effect=Effect.WARNED, text=_NO_REACTION,
    ),
    ClusterOption(
        name="fence-remote-without-quorum", kind=Kind.BOOLEAN, default="false",
        listed_by=Daemon.SCHEDULER, decides_fencing=False, effect=Effect.WARNED, is_recent=True,
        text="Without quorum, remote nodes are fenced only if no-quorum-policy=ignore.",
    ),
    ClusterOption(
        name="fencing-action", kind=Kind.CHOICE, default="reboot", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, choices=("reboot", "off"), is_recent=True,
        text="Action that is used to fence a node.",
    ),
    ClusterOption(
        name="fencing-enabled", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, is_recent=True, text="Fence nodes that fail.",
    ),
    ClusterOption(
        name="fencing-max-attempts", kind=Kind.INTEGER, default="10", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.WARNED, is_recent=True, text=_NO_ATTEMPTS,
    ),
    ClusterOption(
        name="fencing-reaction", kind=Kind.CHOICE, default="stop", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, choices=("stop", "panic"), effect=Effect.WARNED, is_recent=True,
        text=_NO_REACTION,
    ),
    ClusterOption(
        name="fencing-timeout", kind=Kind.TIME, default="60s", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, is_recent=True, text="Timeout for a fencing action.",
    ),
    ClusterOption(
        name="fencing-watchdog-timeout", kind=Kind.TIME, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, is_recent=True, text=WATCHDOG_TIMEOUT_HELP,
    ),
    ClusterOption(
        name="have-watchdog", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, effect=Effect.NONE, is_managed=True,
        text="Running nodes report their own watchdogs; this is read only when a file is checked.",
    ),
    ClusterOption(
        name="join-finalization-timeout", kind=Kind.TIME, default="30min",
        listed_by=Daemon.CONTROLLER, decides_fencing=False, effect=Effect.NONE, is_advanced=True,
        text=_NO_JOIN,
    ),
    ClusterOption(
        name="join-integration-timeout", kind=Kind.TIME, default="3min",
        listed_by=Daemon.CONTROLLER, decides_fencing=False, effect=Effect.NONE, is_advanced=True,
        text=_NO_JOIN,
    ),
    ClusterOption(
        name="last-lrm-refresh", kind=Kind.INTEGER, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.NONE, is_managed=True,
        text="Records the time of the last resource cleanup.",
    ),
    ClusterOption(
        name="load-threshold", kind=Kind.PERCENTAGE, default="80%", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.WARNED,
        text="System load does not throttle actions; use node-action-limit.",
    ),
    ClusterOption(
        name="maintenance-mode", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Do not start, stop or monitor any resource.",
    ),
    ClusterOption(
        name="migration-limit", kind=Kind.INTEGER, default="-1", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Maximum number of live migrations that run at the same time.",
    ),
    ClusterOption(
        name="no-quorum-policy", kind=Kind.CHOICE, default="stop", listed_by=Daemon.BOTH,
        decides_fencing=False, choices=("stop", "freeze", "ignore", "demote", "suicide"),
        text="What to do with resources in a partition that has no quorum.",
    ),
    ClusterOption(
        name="node-action-limit", kind=Kind.INTEGER, default="0", listed_by=Daemon.CONTROLLER,
        decides_fencing=False,
        text="Maximum number of actions that run on a node at the same time; 0 means 4 per CPU, "
        "and at least 8.",
    ),
    ClusterOption(
        name="node-health-base", kind=Kind.INTEGER, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Base health score of every node.",
    ),
    ClusterOption(
        name="node-health-green", kind=Kind.INTEGER, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Score of a health attribute with the value 'green'.",
    ),
    ClusterOption(
        name="node-health-red", kind=Kind.SCORE, default="-INFINITY", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Score of a health attribute with the value 'red'.",
    ),
    ClusterOption(
        name="node-health-strategy", kind=Kind.CHOICE, default="none", listed_by=Daemon.SCHEDULER,
        decides_fencing=False,
        choices=("none", "migrate-on-red", "only-green", "progressive", "custom"),
        text="How node health attributes affect resource placement.",
    ),
    ClusterOption(
        name="node-health-yellow", kind=Kind.INTEGER, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Score of a health attribute with the value 'yellow'.",
    ),
    ClusterOption(
        name="node-pending-timeout", kind=Kind.TIME, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, is_recent=True, text="How long a node may take to finish joining.",
    ),
    ClusterOption(
        name=FENCE_TESTS, kind=Kind.TEXT, default="", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, is_managed=True,
        text="Schedule of fencing tests ('paceline stonith schedule').",
    ),
    ClusterOption(
        name=FORMAT, kind=Kind.INTEGER, default="1", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, is_managed=True,
        text="Newest storage format that may be written ('paceline upgrade finish').",
    ),
    ClusterOption(
        name="pe-error-series-max", kind=Kind.INTEGER, default="-1", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.NONE, text=_NO_SERIES,
    ),
    ClusterOption(
        name="pe-input-series-max", kind=Kind.INTEGER, default="4000", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.NONE, text=_NO_SERIES,
    ),
    ClusterOption(
        name="pe-warn-series-max", kind=Kind.INTEGER, default="5000", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.NONE, text=_NO_SERIES,
    ),
    ClusterOption(
        name="placement-strategy", kind=Kind.CHOICE, default="default", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, choices=("default", "utilization", "minimal", "balanced"),
        text="How utilization and load affect resource placement.",
    ),
    ClusterOption(
        name="priority-fencing-delay", kind=Kind.TIME, default="0", listed_by=Daemon.SCHEDULER,
        decides_fencing=False,
        text="Delay before fencing the node with the highest total resource priority.",
    ),
    ClusterOption(
        name="remove-after-stop", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, effect=Effect.WARNED, is_advanced=True,
        text="The history of a stopped resource is always kept.",
    ),
    ClusterOption(
        name="shutdown-escalation", kind=Kind.TIME, default="20min", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, is_advanced=True,
        text="How long a clean shutdown of a node may take.",
    ),
    ClusterOption(
        name="shutdown-lock", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.BOTH,
        decides_fencing=False, text="Keep resources locked to a node that was shut down cleanly.",
    ),
    ClusterOption(
        name="shutdown-lock-limit", kind=Kind.TIME, default="0", listed_by=Daemon.BOTH,
        decides_fencing=False, text="How long a shutdown lock lasts; 0 means no limit.",
    ),
    ClusterOption(
        name="start-failure-is-fatal", kind=Kind.BOOLEAN, default="true",
        listed_by=Daemon.SCHEDULER, decides_fencing=False,
        text="A failed start keeps the resource off that node until it is cleaned up.",
    ),
    ClusterOption(
        name="startup-fencing", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, is_advanced=True,
        text="Fence nodes that have not been seen at cluster startup.",
    ),
    ClusterOption(
        name="stonith-action", kind=Kind.CHOICE, default="reboot", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, choices=("reboot", "off", "poweroff"),
        text="Action that is used to fence a node.",
    ),
    ClusterOption(
        name="stonith-enabled", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=True, is_advanced=True,
        text="Fence nodes that fail. Without fencing, the resources of a lost node can run on two"
        " nodes at once.",
    ),
    ClusterOption(
        name="stonith-max-attempts", kind=Kind.INTEGER, default="10", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.WARNED, text=_NO_ATTEMPTS,
    ),
    ClusterOption(
        name="stonith-timeout", kind=Kind.TIME, default="60s", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Timeout for a fencing action.",
    ),
    ClusterOption(
        name="stonith-watchdog-timeout", kind=Kind.TIME, default="0", listed_by=Daemon.CONTROLLER,
        decides_fencing=True, is_advanced=True, text=WATCHDOG_TIMEOUT_HELP,
    ),
    ClusterOption(
        name="stop-all-resources", kind=Kind.BOOLEAN, default="false", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Stop all resources.",
    ),
    ClusterOption(
        name="stop-orphan-actions", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=False,
        text="Cancel recurring operations that were removed from the configuration.",
    ),
    ClusterOption(
        name="stop-orphan-resources", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Stop resources that were removed from the configuration.",
    ),
    ClusterOption(
        name="stop-removed-resources", kind=Kind.BOOLEAN, default="true",
        listed_by=Daemon.SCHEDULER, decides_fencing=False, is_recent=True,
        text="Stop resources that were removed from the configuration.",
    ),
    ClusterOption(
        name="symmetric-cluster", kind=Kind.BOOLEAN, default="true", listed_by=Daemon.SCHEDULER,
        decides_fencing=False, text="Allow resources to run on any node by default.",
    ),
    ClusterOption(
        name="transition-delay", kind=Kind.TIME, default="0s", listed_by=Daemon.CONTROLLER,
        decides_fencing=False, effect=Effect.WARNED, is_advanced=True,
        text="The cluster reacts immediately; to wait for attributes, use attrd_updater --delay.",
    ),
)  # fmt: skip
OWN_OPTIONS = (
    known(
        HOLD,
        "",
        "Keeps the cluster in maintenance mode during a migration from or to Pacemaker ('paceline"
        " adopt').",
    ),
    known(SYNCED, "", "The last sync of each service's files ('paceline service sync')."),
    known(ACKNOWLEDGED, "", "Problems that are deliberate, and until when ('paceline problem')."),
    known(
        MONITORING_FROM, "", "Addresses that are allowed to read metrics ('paceline monitoring')."
    ),
    known(
        MONITORING_TOKENS, "", "Tokens that are allowed to read metrics ('paceline monitoring')."
    ),
)
"""What Paceline's own commands store among the options; `pcs property` does not describe them."""
