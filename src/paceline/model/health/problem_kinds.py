"""The one declaration of each kind of problem. docs/reference/problems.md says what they mean."""

from enum import Enum
from typing import NamedTuple


class Alert(Enum):
    """Whether a problem sends an alert while it is only a warning. Errors and outages always do."""

    FAULT = "fault"
    SETTING = "setting"
    """When it begins, and not again at each start of the API service."""
    NEVER = "never"
    """It follows from planned work, is only advice, or is never a warning."""


class InStatus(Enum):
    """How `pcs status` shows a problem."""

    LISTED = "listed"
    """Under WARNINGS, in the order of the table. Scripts look for that, so few are."""
    EVIDENT = "evident"
    """The status itself shows it, or the user has chosen it."""
    HINTED = "hinted"
    """A person on a terminal is told of the worst one."""


class ProblemKind(NamedTuple):
    """The traits of a problem's code."""

    alert: Alert
    in_status: InStatus
    setting: str = ""
    """For a problem that a configuration change begins: what the history says of that change."""
    is_reminder: bool = False
    """It is about something that is over, and ends by itself."""


PROBLEM_KINDS = {
    "interlock-refused": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "no-progress": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "corosync-blocked": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "corosync-hung": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "corosync-down": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "waiting-for-node": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "adoption": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "node-silent": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "recorded-active": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "address-awaited": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "address-held": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "node-assumed-down": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "no-fence-device": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "watchdog-ignored": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "qdevice-not-voting": ProblemKind(Alert.FAULT, InStatus.LISTED),
    "watchdog-too-short": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "remote-key-missing": ProblemKind(Alert.FAULT, InStatus.LISTED),
    "fence-test-failed": ProblemKind(Alert.FAULT, InStatus.LISTED),
    "fence-test-overdue": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "check-failed": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "planning-failed": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "agents-postponed": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "configuration-unconfirmed": ProblemKind(Alert.FAULT, InStatus.LISTED),
    "service-down": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "check-partly-failed": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "service-overloaded": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "check-never-passed": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "checker-failed": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "address-unreachable": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "temporary-change": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "service-maintenance": ProblemKind(Alert.NEVER, InStatus.EVIDENT),
    "part-disabled": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "check-moved": ProblemKind(Alert.FAULT, InStatus.HINTED, is_reminder=True),
    "check-invalid": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "hook-failed": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "not-ready": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "readiness-hint": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "local-data": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "unit-timeout": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "readiness-unknown": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "failed-earlier": ProblemKind(Alert.NEVER, InStatus.HINTED, is_reminder=True),
    "failover-in-doubt": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "setup-differs": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "files-differ": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "files-written": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "files-behind": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "files-unknown": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "files-left-out": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "certificate-not-delivered": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "site-certificate-expiring": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "commits-wait": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "standby-not-streaming": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "database-split-brain": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "no-successor": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "primary-cut-off": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "database-fault": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "still-asynchronous": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "pending-restart": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "resource-failed": ProblemKind(Alert.NEVER, InStatus.EVIDENT),
    "resource-stopped": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "resource-changing": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "dependency-disabled": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "leftover-constraint": ProblemKind(Alert.NEVER, InStatus.EVIDENT),
    "unmanaged": ProblemKind(Alert.NEVER, InStatus.EVIDENT),
    "multiple-active": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "no-ticket": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "address-apart": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "storage-apart": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "missing-order": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "order-without-colocation": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "unsafe-clone": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "clone-options": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "bad-address": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "duplicate-address": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "short-timeout": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "no-monitor": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "order-cycle": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "no-failover": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "stateless-ignored": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "program-missing": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "unit-enabled": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "node-lost": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "node-unclean": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "node-fenced": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "node-offline": ProblemKind(Alert.NEVER, InStatus.EVIDENT),
    "node-standby": ProblemKind(Alert.NEVER, InStatus.EVIDENT, "standby"),
    "node-maintenance": ProblemKind(Alert.NEVER, InStatus.EVIDENT, "maintenance"),
    "all-in-standby": ProblemKind(Alert.NEVER, InStatus.HINTED, "standby"),
    "all-in-maintenance": ProblemKind(Alert.NEVER, InStatus.EVIDENT, "maintenance"),
    "node-unhealthy": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "node-restarting": ProblemKind(Alert.NEVER, InStatus.LISTED),
    "node-joining": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "node-leaving": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "patch-stopped": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "unfenceable": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "fence-device-unreachable": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "plug-off": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "fencing-disabled": ProblemKind(Alert.SETTING, InStatus.EVIDENT, "-enabled="),
    "timers-too-short": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "link-down": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "interface-down": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "quorum-device-down": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "qdevice-stopped": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "disk-full": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "disk-low": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "not-at-boot": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "file-differs": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "api-down": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "clock-skew": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "certificate-expiring": ProblemKind(Alert.FAULT, InStatus.HINTED),
    "configuration-superseded": ProblemKind(Alert.SETTING, InStatus.HINTED),
    "recently-reset": ProblemKind(Alert.NEVER, InStatus.HINTED, is_reminder=True),
    "recently-fenced": ProblemKind(Alert.NEVER, InStatus.HINTED, is_reminder=True),
    "no-quorum": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "maintenance-mode": ProblemKind(Alert.NEVER, InStatus.EVIDENT, "maintenance-mode="),
    "stop-all-resources": ProblemKind(Alert.NEVER, InStatus.HINTED, "stop-all-resources="),
    "stopped-by-default": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "opt-in-cluster": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "invalid-property": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "limited-view": ProblemKind(Alert.NEVER, InStatus.HINTED),
    "status-unavailable": ProblemKind(Alert.NEVER, InStatus.HINTED),
}


def kind_of(code: str) -> ProblemKind:
    """Return a code's traits. One that is not declared must not go unnoticed."""
    return PROBLEM_KINDS.get(code) or ProblemKind(Alert.FAULT, InStatus.HINTED)
