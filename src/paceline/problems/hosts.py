"""Lost redundancy that the members report about their own hosts."""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from shlex import join, quote

from paceline.display.dates import date_text, length_text
from paceline.display.problems import names_text
from paceline.model.corosync.missing_vote import NoVote
from paceline.model.corosync.quorum_device import QNETD_PORT
from paceline.model.health.node_report import (
    COROSYNC_CONF,
    COROSYNC_KEY,
    DISK_LOW_PERCENT,
    REMOTE_KEY,
    Disk,
    NodeReport,
    QuorumDevice,
    SharedFile,
)
from paceline.model.health.problem import Problem, Remedy, Severity, node
from paceline.model.status import NodeKind
from paceline.problems.known import Known
from paceline.problems.missing_vote import Explanation, explain_missing_vote

DAY_MS = 86_400_000
CERTIFICATE_WARNING_MS = 30 * DAY_MS
FILE_SETTLE_MS = 8_000
"""A file that was sent to all nodes is not reported by all of them at the same moment."""
SET_CLOCKS = Remedy(text="On both nodes, turn on NTP", command="timedatectl set-ntp true")

_DEVICE_STATUS = "pcs quorum device status"
_OWN_LIMIT = "Too many open files"
"""The text of EMFILE: the daemon has reached its own limit, by default 1024."""
_FILES = {
    COROSYNC_CONF: ("corosync.conf", "may not be able to rejoin after a restart"),
    COROSYNC_KEY: ("the Corosync key", "cannot rejoin the cluster after a restart"),
    REMOTE_KEY: ("the key for remote nodes", "cannot connect to remote nodes"),
}
"""What each shared file is called, and what it means for a node not to have the right one."""
_NOT_AT_BOOT = {
    "paceline": (
        "will not start the cluster at boot",
        "After a reboot or fencing it stays out of the cluster until someone starts it.",
    ),
    "corosync-qdevice": (
        "will not start corosync-qdevice at boot",
        "After a reboot it does not get the vote of the quorum device.",
    ),
    "paceline-api": (
        "will not start the API service at boot",
        "After a reboot it sends no alerts, and other nodes cannot send commands to it.",
    ),
}
"""By unit, the most important first."""


def host_problems(known: Known) -> Iterator[Problem]:
    """Yield what the members found on their hosts, and what differs between them."""
    reports = known.snapshot.status.reports
    yield from _quorum_device(known)
    for report in reports:
        yield from (disk_problem(report.node, each) for each in report.disks)
        yield from _shortage(report)
        yield from _services(report)
        yield from _certificate(report, known.now_ms)
        yield from _superseded(report)
    for name in _FILES:
        yield from _differing(name, reports, known.now_ms)
    yield from _clocks(reports)


def _warning(code: str, name: str, title: str, cause: str, *remedies: Remedy, key: str = "",
             since_ms: int = 0) -> Problem:  # fmt: skip
    return Problem(
        code=code,
        severity=Severity.WARNING,
        subject=node(name),
        key=key,
        title=title,
        cause=cause,
        remedies=remedies,
        since_ms=since_ms,
    )


def _quorum_device(known: Known) -> Iterator[Problem]:
    risk = "Without its vote, the cluster may lose quorum when a node fails or stops."
    status = known.snapshot.status
    silent = {each.node: each.quorum_device for each in status.reports if each.quorum_device}
    members = [each for each in status.nodes if each.kind is NodeKind.MEMBER]

    def explain(why: NoVote, names: Sequence[str], device: QuorumDevice) -> Explanation:
        return explain_missing_vote(
            why,
            names_text(names),
            host=device.host or "HOST",
            port=device.port or QNETD_PORT,
            nodes=[each.name for each in members],
            is_whole=all(each.is_online for each in members),
        )

    for name, device in silent.items():
        if not device.is_running:
            title = f"the quorum device client, corosync-qdevice, is not running on {name}"
            steps = explain(NoVote.CLIENT_STOPPED, (name,), device).remedies
            yield _warning("qdevice-stopped", name, title, risk, *steps, since_ms=device.since_ms)
    cut_off = {name: device for name, device in silent.items() if device.is_running}
    if not cut_off:
        return
    device = next(iter(cut_off.values()))
    found = [
        explain(why, names, device)
        for why in NoVote
        if (names := [name for name in cut_off if cut_off[name].found == why])
    ]
    causes = [f"The cause: {each.cause}." for each in found]
    look = Remedy(text=f"To see why, run on {names_text(cut_off)}", command=_DEVICE_STATUS)
    whom = "any node" if len(silent) == len(status.reports) > 1 else names_text(cut_off)
    yield Problem(
        code="quorum-device-down",
        severity=Severity.WARNING,
        title=f"the quorum device on {device.host or 'its host'} does not vote for {whom}",
        cause=" ".join((*causes, risk)),
        remedies=tuple(dict.fromkeys(x for each in found for x in each.remedies)) or (look,),
        since_ms=min(each.since_ms for each in cut_off.values()),
        caused_by=("no-quorum",),
    )


def disk_problem(name: str, disk: Disk) -> Problem:
    """Return the problem of a file system that is short of something. `doctor` shows it too."""
    mount = disk.mount or disk.folder
    what = "is full" if disk.is_full else f"is nearly full (less than {DISK_LOW_PERCENT}% free)"
    text = f"Free some space on {name}; this shows what uses it"
    command = f"{join(('du', '-xh', '-d', '2', mount))} | sort -h | tail"
    if disk.lacks == "inodes":
        what = "is full (no free inodes)" if disk.is_full else what.replace("%", "% of its inodes")
        text = f"Delete files on {name}; this shows where they are"
        command = f"{join(('du', '-x', '--inodes', '-d', '2', mount))} | sort -n | tail"
    elif disk.lacks == "writes":
        what, text = "is read-only", f"Repair the file system on {name}; this shows its errors"
        command = "journalctl -k -p warning"
    when = "" if disk.is_full else "When it is full, "
    cause = f"{when}Paceline cannot write to {disk.folder}, and services there may fail to start."
    if disk.resources:
        cause = (
            f"{when}{names_text(disk.resources)} cannot store data in {disk.folder}. A failover"
            " does not help if the other node has the same disk, or a copy of it."
        )
    return Problem(
        code="disk-full" if disk.is_full else "disk-low",
        severity=Severity.ERROR if disk.is_full else Severity.WARNING,
        subject=node(name),
        key=mount,
        title=f"the disk {mount} of {name} {what}",
        cause=cause,
        remedies=(Remedy(text=text, command=command),),
        since_ms=disk.since_ms,
    )


def _shortage(report: NodeReport) -> Iterator[Problem]:
    if report.shortage:
        name = report.node
        remedy = Remedy(
            text=f"On {name}, look for what uses up memory, processes or open files",
            command="systemd-cgtop -n 1",
        )
        if report.shortage == _OWN_LIMIT:
            remedy = Remedy(
                text=f"On {name}, let the daemon open more files",
                command="prlimit --nofile=8192: --pid $(systemctl show -P MainPID paceline)",
            )
        yield Problem(
            code="agents-postponed",
            severity=Severity.ERROR,
            subject=node(name),
            title=f"Paceline cannot start agents on {name}: {report.shortage}",
            cause="Its services keep running, but are not monitored, started or stopped."
            " Operations fail after they have waited for 10 minutes.",
            remedies=(remedy,),
        )


def boot_problem(name: str, disabled: Collection[str]) -> Problem | None:
    """Return the problem of a node that does not start these units at boot. Also for `doctor`."""
    if not (units := [unit for unit in _NOT_AT_BOOT if unit in disabled]):
        return None
    what, cause = _NOT_AT_BOOT[units[0]]
    remedies = []
    if "paceline" in units:  # This enables the quorum device too.
        remedies.append(Remedy(text="Enable it", command=join(("pcs", "cluster", "enable", name))))
        units = [unit for unit in units if unit == "paceline-api"]
    if units:
        command = join(("systemctl", "enable", *units))
        remedies.append(Remedy(text=f"On {name}, run", command=command))
    return _warning("not-at-boot", name, f"{name} {what}", cause, *remedies)


def _services(report: NodeReport) -> Iterator[Problem]:
    name = report.node
    if problem := boot_problem(name, report.not_at_boot):
        yield problem
    if report.api_down_since_ms:
        yield _warning(
            "api-down",
            name,
            f"the API service is not running on {name}",
            "Its web UI, metrics and health checks do not answer, and other nodes cannot send"
            " commands to it.",
            Remedy(text=f"On {name}, start it", command="systemctl start paceline-api"),
            since_ms=report.api_down_since_ms,
        )


def _certificate(report: NodeReport, now_ms: int) -> Iterator[Problem]:
    name, ends_ms = report.node, report.certificate_ends_ms
    if ends_ms and ends_ms - now_ms < CERTIFICATE_WARNING_MS:
        verb = "expires" if ends_ms > now_ms else "expired"
        yield _warning(
            "certificate-expiring",
            name,
            f"the cluster certificate of {name} {verb} on {date_text(ends_ms)}",
            "Without a valid certificate, the nodes cannot send commands to each other.",
            Remedy(
                text=f"If the date on {name} is right, renew the certificates of all nodes",
                command="pcs pcsd sync-certificates",
            ),
        )


def _superseded(report: NodeReport) -> Iterator[Problem]:
    name, paths = report.node, report.superseded
    if paths:
        yield _warning(
            "configuration-superseded",
            name,
            f"configuration changes of {name} were set aside",
            f"The cluster's configuration does not descend from the one that {name} had, for"
            " example after a split brain or a rebuild. That one is saved, but not used.",
            *(
                Remedy(
                    text=f"On {name}, see what it has, and repeat the changes that you still need",
                    # As in pcs, `config` leaves out the nodes' attributes.
                    command=f"pcs -f {quote(path)} config && pcs -f {quote(path)} node attribute",
                )
                for path in paths
            ),
            Remedy(text="Then clear this warning there", command=join(("rm", *paths))),
        )


def reported_copies(file: str, reports: Sequence[NodeReport]) -> dict[str, SharedFile]:
    """Return each member's copy of a shared file."""
    return {each.node: one for each in reports for one in each.files if one.name == file}


def file_problems(copies: Mapping[str, SharedFile]) -> Iterator[Problem]:
    """Yield a problem for each node whose copy is missing or wrong. Also for `doctor`.

    The most common version is taken as the right one; of equally common ones, the older.
    """
    counts = Counter(each.digest for each in copies.values())
    present = sorted(
        (-counts[each.digest], each.since_ms, name) for name, each in copies.items() if each.digest
    )
    source = present[0][2] if present else ""
    for name, copy in copies.items():
        if not copy.digest or copy.digest != copies[source].digest:
            yield _wrong_file(name, copy, source)


def _differing(file: str, reports: Sequence[NodeReport], now_ms: int) -> Iterator[Problem]:
    copies = reported_copies(file, reports)
    changed_ms = max((each.since_ms for each in copies.values()), default=0)
    if 0 <= now_ms - changed_ms < FILE_SETTLE_MS:
        return
    if file == REMOTE_KEY:  # A missing one matters only with such nodes: see remote-key-missing.
        copies = {name: each for name, each in copies.items() if each.digest}
    yield from file_problems(copies)


def _wrong_file(name: str, copy: SharedFile, source: str) -> Problem:
    what, consequence = _FILES[copy.name]
    title = f"{what} on {name} differs from that on {source}"
    text = f"If the one on {source} is right, run there" if copy.digest else f"On {source}, run"
    remedies = [Remedy(text=text, command="pcs cluster sync")]
    if not source:
        remedies = [Remedy(text=f"Restore {what} from a backup before any node restarts")]
    elif copy.name == COROSYNC_KEY:
        remedies = [Remedy(text=text, command="pcs cluster authkey corosync /etc/corosync/authkey")]
        if copy.digest:
            text = f"If that is refused because Corosync runs on {name}, first run"
            remedies.append(Remedy(text=text, command=join(("pcs", "cluster", "stop", name))))
    elif copy.name == REMOTE_KEY and copy.digest:
        command = "rm -f /var/lib/paceline/cluster/remote-authkey /etc/pacemaker/authkey"
        remedies = [
            Remedy(text=f"If the one on {source} is right, run on {name}", command=command),
            Remedy(text=f"Then run on {source}", command="pcs cluster sync"),
        ]
    return _warning(
        "file-differs",
        name,
        title if copy.digest else f"{what} is missing on {name}",
        f"{name} {consequence}.",
        *remedies,
        key=copy.name,
        since_ms=copy.since_ms,
    )


def _clocks(reports: Sequence[NodeReport]) -> Iterator[Problem]:
    """Name the node that disagrees with the most others."""
    apart = [(ahead, each.node, s) for each in reports for ahead, s in each.clocks_ahead]
    if not apart:
        return
    counts = Counter(name for ahead, behind, _ in apart for name in (ahead, behind))
    name = counts.most_common(1)[0][0]
    ahead, behind, seconds = next(each for each in apart if name in each[:2])
    relation = f"ahead of {behind}'s" if name == ahead else f"behind {ahead}'s"
    yield Problem(
        code="clock-skew",
        severity=Severity.WARNING,
        title=f"the clock of {name} is {length_text(1000 * seconds)} {relation}",
        cause="Time-based rules and failure timeouts go wrong, and logs cannot be compared.",
        remedies=(SET_CLOCKS,),
    )
