"""`cluster report DEST`: logs, configuration and state of this node in one archive, no secrets."""

import time

from lxml import etree

from paceline import __version__
from paceline.cib.access.masking import find_secrets, mask_document
from paceline.cib.tree import parse_cib
from paceline.commands.request.archives import archive_of
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.snapshots import view_of_snapshot, with_live_status
from paceline.commands.request.stashed import stashed_values
from paceline.display.status.text import Shown, status_text
from paceline.model.errors import InvalidRequestError, UnreachableError, refusal
from paceline.model.rights import Right
from paceline.model.secrecy.masking import Secrets

DAY_MS = 86_400_000
TIME_FORMS = ("%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%d")
TIME_FORMS_TODAY = ("%H:%M:%S", "%H:%M")


def report(request: Request, ports: Ports) -> Outcome:
    """Collect and write the archive."""
    if len(request.arguments) != 1:
        raise UsageError()
    name = request.arguments[0].removesuffix(".tar.xz")
    now_ms = ports.now_ms()
    since_ms, until_ms = _times(request, now_ms=now_ms)
    with request.waits.saying("Collecting the logs and files of this node."):
        parts = list(ports.open_report_files().collect(since_ms, until_ms))
    parts.append(("version", f"Paceline {__version__}\n".encode()))
    try:
        secrets, state = _state(request, ports)
        # Transient attributes are on no disk, so the logs were not searched for them yet.
        parts = [(file, secrets.mask_bytes(content)) for file, content in parts] + state
    except (UnreachableError, InvalidRequestError) as error:
        request.findings.warn("no-state", f"the report does not include the cluster state: {error}")
    folder = name.rpartition("/")[2]
    content = _archive(folder, parts, now_ms)
    path = name if name.startswith("/") else f"{request.cwd}/{name}"
    try:
        ports.open_report_files().write(f"{path}.tar.xz", content, replaces=request.has("force"))
    except FileExistsError as problem:
        message = f"'{name}.tar.xz' already exists, use --force to override"
        raise refusal("file-exists", message) from problem
    except OSError as problem:
        message = f"cannot write '{name}.tar.xz': {problem.strerror or problem}"
        raise refusal("report-unwritable", message) from problem
    return Outcome(text=f"Report written to {name}.tar.xz ({len(parts)} files, secrets are masked)")


def _times(request: Request, *, now_ms: int) -> tuple[int, int]:
    """Return from when and until when logs are wanted: `--from`, `--to`, else the last day."""
    since, until = request.value("from"), request.value("to")
    until_ms = parse_time_ms(until, now_ms=now_ms) if until else now_ms
    since_ms = parse_time_ms(since, now_ms=now_ms) if since else until_ms - DAY_MS
    if since_ms > until_ms:
        raise UsageError(f"--from is later than --to ({since or 'a day ago'}, {until or 'now'})")
    return since_ms, until_ms


def parse_time_ms(text: str, *, now_ms: int) -> int:
    """Return a person's time in ms since 1970: a date, a date and a time, or a time of today.

    It is in this machine's time zone. Raises UsageError.
    """
    today = time.strftime("%Y-%m-%d ", time.localtime(now_ms // 1000))
    forms = [(form, text.replace("T", " ")) for form in TIME_FORMS]
    forms += [(f"%Y-%m-%d {form}", today + text) for form in TIME_FORMS_TODAY]
    for form, words in forms:
        try:
            return int(time.mktime(time.strptime(words, form))) * 1000
        except (ValueError, OverflowError):
            continue
    raise UsageError(
        f"'{text}' is not a valid time, use a form like '2026-01-31 12:00:00', '2026-01-31 12:00', "
        "'2026-01-31' or '12:00'"
    )


def _state(request: Request, ports: Ports) -> tuple[Secrets, list[tuple[str, bytes]]]:
    snapshot = ports.cib.read()
    root = parse_cib(with_live_status(snapshot))
    secrets = find_secrets(root, more=stashed_values(request, ports, root))
    mask_document(root, secrets)
    shown = Shown(has_inactive=True, is_detailed=True, has_attributes=True, has_fail_counts=True)
    text = status_text(view_of_snapshot(snapshot, ports.now_ms()), shown)
    found = [
        ("cib.xml", etree.tostring(root, pretty_print=True)),
        ("crm_mon.txt", secrets.mask_all(f"{text}\n".encode())),
    ]
    if figures := ports.daemon.internals().values:
        lines = "".join(f"{name}: {value}\n" for name, value in figures.items())
        found.append(("internals.txt", lines.encode()))
    return secrets, found


def _archive(folder: str, parts: list[tuple[str, bytes]], now_ms: int) -> bytes:
    files = ((f"{folder}/{name}", content) for name, content in parts)
    return archive_of(files, mode="w:xz", now_ms=now_ms)


COMMANDS = (
    Command(
        words="cluster report",
        handler=report,
        needs=Needs.CLUSTER,
        right=Right.READ,
        is_in_place=True,
        arguments="<dest> [--from <time>] [--to <time>]",
        options=("from=<value>", "to=<value>", "force"),
        help="Collect this node's logs, configuration and state into <dest>.tar.xz.",
        details="Passwords and keys are masked. By default the report covers the last 24 hours. "
        "Write a time as '2026-01-31 12:00:00', '2026-01-31 12:00', '2026-01-31' or '12:00' "
        "(today). --force overwrites an existing report.",
    ),
)
