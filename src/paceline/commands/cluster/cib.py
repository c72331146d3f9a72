"""`cluster cib`, `cib-push`, `cib-upgrade`, `verify`: the configuration as a whole."""

from lxml import etree

from paceline.cib.diff.merge import has_changes, merge_changes
from paceline.cib.diff.preserve import (
    Brought,
    count_up,
    keep_comments,
    with_comments,
)
from paceline.cib.edit.outdated import find_outdated
from paceline.cib.parse.legacy_syntax import UPGRADED, has_old_words, in_todays_words, raise_schema
from paceline.cib.parse.legacy_syntax import upgrade as upgrade_words
from paceline.cib.tree import (
    Element,
    attributes_of,
    find_section,
    get_configuration,
    parse_cib,
    remove,
    serialize,
)
from paceline.cib.validate import new_errors
from paceline.cib.xml_text import XmlTextError, parse_text
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import (
    ATTEMPTS_MAX,
    check_own_values,
    edit_cib,
    keep_records,
    preview,
    tell_upgrade,
)
from paceline.commands.request.snapshots import with_live_status
from paceline.commands.request.waiting import check_wait, wait_if_asked
from paceline.commands.stonith.level import check_levels
from paceline.foresight.findings import findings_of
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.values.numbers import clamped_int
from paceline.ports.cib_store import VersionMovedError

SCOPES = (
    "acls", "alerts", "configuration", "constraints", "crm_config", "fencing-topology", "nodes",
    "op_defaults", "resources", "rsc_defaults", "tags",
)  # fmt: skip
COUNTERS = ("admin_epoch", "epoch", "num_updates")


def _read_arguments(request: Request, *names: str) -> tuple[str, dict[str, str]]:
    """Return the file (or "") and the options among the arguments. Raises UsageError."""
    file, options = "", {}
    for word in request.arguments:
        name, equals, value = word.partition("=")
        if equals and name in names:
            options[name] = value
        elif equals or file:
            raise UsageError
        else:
            file = word
    if request.has("config"):
        if "scope" in options:
            raise refusal("scope-given-twice", "Cannot use both scope and --config")
        options["scope"] = "configuration"
    scope = options.get("scope")
    if scope is not None and scope not in SCOPES:
        raise refusal("scope-unknown", f"invalid CIB scope '{scope}'")
    return file, options


def _find_scope(root: Element, scope: str) -> Element | None:
    return root.find("configuration") if scope == "configuration" else find_section(root, scope)


def show(request: Request, ports: Ports) -> Outcome:
    """Print the CIB or save it: `cluster cib [FILE] [scope=SCOPE | --config]`."""
    file, options = _read_arguments(request, "scope")
    snapshot = ports.cib.read()
    root = parse_cib(with_live_status(snapshot))
    keep_comments(root, snapshot.document)
    element: Element | None = root
    if "scope" in options:
        element = _find_scope(root, options["scope"])
        if element is None:
            raise refusal("scope-empty", f"unable to get cib: there is no '{options['scope']}'")
        element.tail = None
    if element is None:
        return Outcome()
    text = serialize(element).decode().rstrip("\n")
    if not file:
        return Outcome(text=text)
    if request.has("dry-run"):
        return Outcome(text=f"Would write the CIB to '{file}'.")
    try:
        ports.files.write(file, text + "\n")
    except OSError as problem:
        message = f"Unable to write to file '{file}', {problem.strerror or problem}"
        raise refusal("file-unwritable", message) from problem
    return Outcome()


def push(request: Request, ports: Ports) -> Outcome:
    """Replace the cluster's configuration by a file's: `cluster cib-push FILE [...]`.

    With `diff-against=ORIGINAL` only what differs from that file is changed; without, the whole
    configuration is replaced, if the file is not older than what runs.
    """
    file, options = _read_arguments(request, "scope", "diff-against")
    if not file or ("scope" in options and "diff-against" in options):
        raise UsageError
    check_wait(request, ports)
    text = _read_file(ports, file)
    original = options.get("diff-against")
    base = None if original is None else _as_cib(_read_file(ports, original))
    for _attempt in range(ATTEMPTS_MAX):
        new = _as_cib(text)
        snapshot = ports.cib.read()
        root = parse_cib(snapshot.document)
        if base is not None and not has_changes(base, new):
            message = "The new CIB is the same as the original CIB, nothing to push."
            request.findings.inform("no-difference", message)
            return Outcome()
        root = _pushed(request, root, new, base, options.get("scope", ""))
        running = parse_cib(snapshot.document)
        keep_records(request, root, running)
        _check(request, running, root)
        if not ports.cib.is_live:
            _count_on(root, snapshot.document)
        elif (status := root.find("status")) is not None:
            remove(status)
        if ports.cib.is_live:
            check_own_values(request, snapshot.document, serialize(root))
        if request.has("dry-run"):
            preview(request, ports, snapshot, serialize(root))
            return Outcome()
        brought = Brought(_part_of(text, options.get("scope", "")), replaces=base is None)
        try:
            outcome = ports.cib.push(
                with_comments(root, snapshot.document, brought),
                based_on=snapshot.version,
                is_forced=request.is_forced,
            )
        except VersionMovedError:
            continue
        request.findings.inform("pushed", "CIB updated")
        if not outcome.is_safe:
            request.findings.warn(
                "not-yet-safe",
                f"The change is not yet safely stored; waiting for {outcome.waits_for}",
            )
        wait_if_asked(request, ports)
        return Outcome()
    raise refusal(
        "version-moved",
        "the configuration was changed repeatedly by someone else during the push; try again",
    )


def _pushed(
    request: Request, root: Element, new: Element, base: Element | None, scope: str
) -> Element:
    """Return the configuration after a push. Old words would not count under a newer schema."""
    if has_old_words(new) and not has_old_words(root):
        tell_upgrade(request, (*upgrade_words(new), UPGRADED))
        base = None if base is None else in_todays_words(base)
    if base is not None:
        keep_records(request, new, base)  # They must not cause a conflict either.
        root = _with_changes(request, root, base, new)
    elif scope:
        _replace_section(root, new, scope)
    else:
        _refuse_older(request, root, new)
        root = new
    tell_upgrade(request, raise_schema(root))
    return root


def _count_on(root: Element, before: bytes) -> None:
    """Give a file its next version, unless what was pushed has brought its own."""
    if _version(root) == _version(parse_cib(before)):
        count_up(root, before)


def _part_of(text: bytes, scope: str) -> bytes:
    """Return what is pushed of a file, with its comments."""
    part = next(parse_text(text, keeps_blanks=True).iter(scope), None) if scope else None
    return text if part is None else etree.tostring(part, encoding="utf-8", with_tail=False)


def _read_file(ports: Ports, file: str) -> bytes:
    try:
        return ports.files.read(file).encode()
    except (OSError, ValueError) as problem:
        message = f"unable to parse new cib: unable to read '{file}': {problem}"
        raise refusal("file-unreadable", message) from problem


def _as_cib(document: bytes) -> Element:
    """Return a file's CIB; a file with one section only is put into an empty one."""
    try:
        element = parse_text(document)
    except XmlTextError as problem:
        raise refusal("cib-not-xml", f"unable to parse new cib: {problem}") from problem
    if element.tag == "cib":
        return element
    root = etree.Element("cib")
    if element.tag == "configuration":
        root.append(element)
    elif element.tag in SCOPES:
        get_configuration(root).append(element)
    else:
        raise refusal(
            "cib-wrong-root", f"unable to parse new cib: unexpected root element {element.tag}"
        )
    return root


def _refuse_older(request: Request, current: Element, new: Element) -> None:
    """Refuse a file that was saved before the last change, unless forced: it would be undone."""
    old_version, new_version = _version(current), _version(new)
    if new_version and old_version and new_version < old_version:
        shown = ".".join(str(part) for part in old_version)
        request.findings.error(
            "cib-older",
            f"Unable to push: the file is older than the running configuration ({shown}), which "
            "has been changed since",
            is_forceable=True,
            advice="Use diff-against=<original file> to push only your changes, or --config to "
            "import the configuration of another cluster.",
        )
        request.findings.stop_if_errors()


def _version(root: Element) -> tuple[int, ...]:
    values = [attributes_of(root).get(name, "") for name in COUNTERS]
    return (
        tuple(clamped_int(value) for value in values) if all(v.isdecimal() for v in values) else ()
    )


def _replace_section(root: Element, new: Element, scope: str) -> None:
    section = _find_scope(new, scope)
    if section is None:
        raise refusal("scope-empty", f"unable to push cib: the file has no '{scope}'")
    old = _find_scope(root, scope)
    if scope == "configuration":
        if old is not None:
            remove(old)
        root.insert(0, section)
    elif old is not None and (parent := old.getparent()) is not None:
        parent.replace(old, section)
    else:
        get_configuration(root).append(section)


def _with_changes(request: Request, root: Element, base: Element, new: Element) -> Element:
    """Return the configuration with what differs between `base` and `new`.

    What others changed meanwhile too is refused; `--force` replaces the sections that differ.
    """
    merged, conflicts = merge_changes(root, base, new)
    if not conflicts:
        return merged
    named = ", ".join(f"{kind} '{name}'" if name else kind for kind, name in sorted(conflicts))
    request.findings.error(
        "changed-by-both",
        f"your changes conflict with changes made since the original was saved: {named}",
        is_forceable=True,
    )
    request.findings.stop_if_errors()
    for scope in SCOPES:
        before, after = find_section(base, scope), find_section(new, scope)
        if scope != "configuration" and _text(before) != _text(after):
            current = find_section(root, scope)
            if current is not None:
                remove(current)
            if after is not None:
                get_configuration(root).append(after)
    return root


def _text(element: Element | None) -> bytes:
    if element is None:
        return b""
    return etree.tostring(element, method="c14n")


def _check(request: Request, before: Element, root: Element) -> None:
    """Refuse a configuration that has new errors, with every reason."""
    for report in new_errors(before, root):
        request.findings.add(report)
    request.findings.stop_if_errors()


def verify(request: Request, ports: Ports) -> Outcome:
    """Check the configuration, and what the scheduler thinks of it: `cluster verify [FILE]`."""
    if len(request.arguments) > 1:
        raise UsageError
    has_watchdogs: bool | None = None
    if request.arguments:
        try:
            root = parse_cib(ports.files.read(request.arguments[0]).encode())
        except (OSError, ValueError) as problem:
            message = f"unable to read '{request.arguments[0]}': {problem}"
            raise refusal("file-unreadable", message) from problem
    else:
        snapshot = ports.cib.read()
        root = parse_cib(with_live_status(snapshot))
        if snapshot.status is not None:
            has_watchdogs = snapshot.status.has_watchdog_fencing
    errors, warnings = findings_of(root, has_watchdogs=has_watchdogs)
    if request.has("full") or request.has("verbose"):
        for message in (*warnings, *find_outdated(root)):
            request.findings.warn("verify", message)
    if errors:
        listed = "\n".join(f"  {message}" for message in errors)
        request.findings.error("cib-invalid", f"invalid cib:\n{listed}")
    check_levels(request, root)
    request.findings.stop_if_errors()
    return Outcome()


def upgrade(request: Request, ports: Ports) -> Outcome:
    """Put the configuration into today's words, and name the newest schema."""
    if request.arguments:
        raise UsageError

    def change(root: Element) -> str:
        tell_upgrade(request, upgrade_words(root))
        return ""

    edit_cib(request, ports, change)
    request.findings.inform("upgraded", UPGRADED)
    return Outcome()


COMMANDS = (
    Command(
        words="cluster cib",
        handler=show,
        needs=Needs.CIB,
        right=Right.READ,
        is_in_place=True,
        arguments="[<file>] [scope=<scope> | --config]",
        options=("config",),
        help="Print the configuration and the status as XML, or save them to a file.",
        details=f"Scopes are {', '.join(SCOPES)}.",
    ),
    Command(
        words="cluster cib-push",
        handler=push,
        needs=Needs.CIB,
        right=Right.WRITE,
        is_in_place=True,
        arguments="<file> [diff-against=<original file> | scope=<scope> | --config]",
        options=("config", "wait", "force"),
        help="Replace the cluster configuration with a file, or push only your changes to it.",
    ),
    Command(
        words="cluster verify",
        handler=verify,
        needs=Needs.CIB,
        right=Right.READ,
        is_in_place=True,
        arguments="[<file>]",
        options=("full", "verbose"),
        help="Check the configuration for errors; --full also shows warnings.",
    ),
    Command(
        words="cluster cib-upgrade",
        handler=upgrade,
        needs=Needs.CIB,
        right=Right.WRITE,
        help="Upgrade the configuration to the latest schema version.",
    ),
)
