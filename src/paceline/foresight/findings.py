"""What is wrong with a configuration, and what of it the scheduler could not do."""

from msgspec.structs import replace

from paceline.cib.edit.ignored_options import find_ignored
from paceline.cib.options.set_conflicts import find_set_conflicts
from paceline.cib.parse.document import has_watchdog_option, read_configuration, read_status
from paceline.cib.tree import Element
from paceline.foresight.invalid_values import find_invalid_values
from paceline.model.reports import Report, Severity
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus
from paceline.scheduler import schedule

NO_DEVICES = "no-fence-device"
STONITH_LINES = (
    "Resource start-up disabled since no STONITH resources have been defined",
    "Either configure some or disable STONITH with the stonith-enabled option",
    "NOTE: Clusters with shared data need STONITH to ensure data integrity",
)
"""What administrators know these three findings by."""
WATCHDOG_IGNORED = (
    "have-watchdog=true has no effect: this cluster has no watchdog fencing; create a fence device"
)


def findings_of(root: Element, *, has_watchdogs: bool | None = None) -> tuple[list[str], list[str]]:
    """Return the errors and the warnings of a configuration, each as a sentence.

    A file's option `have-watchdog` is believed; a running cluster says itself what it has.
    """
    from paceline.cib.validate import validate

    reports = validate(root)
    errors = [_sentence(each) for each in reports if each.severity is Severity.ERROR]
    warnings = [_sentence(each) for each in reports if each.severity is Severity.WARNING]
    if errors:
        return errors, warnings
    warnings.extend(find_set_conflicts(root))
    warnings.extend(find_ignored(root))
    if has_watchdogs is False and has_watchdog_option(root):
        warnings.append(WATCHDOG_IGNORED)
    snapshot = _snapshot(root, has_watchdogs)
    errors.extend(find_invalid_values(root, snapshot))
    for finding in schedule(snapshot).findings:
        lines = STONITH_LINES if finding.code == NO_DEVICES else (finding.message,)
        (errors if finding.severity == "error" else warnings).extend(lines)
    return errors, [each for each in warnings if each not in errors]


def _sentence(report: Report) -> str:
    """Return what was found, where, and what to do."""
    line = dict(report.facts).get("line")
    where = f" (line {line})" if line else ""
    return f"{report.message}{where}{f'; {report.advice}' if report.advice else ''}"


def _snapshot(root: Element, has_watchdogs: bool | None) -> Snapshot:
    status = read_status(root) or ClusterStatus(now_ms=0, is_quorate=True)
    if has_watchdogs is not None:
        status = replace(status, has_watchdog_fencing=has_watchdogs)
    return Snapshot(configuration=read_configuration(root), status=status)
