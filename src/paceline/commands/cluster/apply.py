"""`cluster plan`, `apply`, `export`: a cluster described in files, and made what they describe."""

import shlex
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import replace
from functools import partial

from paceline.cib.access.masking import secrets_of_document
from paceline.cib.access.placeholders import hide_secrets
from paceline.cib.access.shown_changes import shown_things
from paceline.cib.diff.compare import Difference, difference_records, differences
from paceline.cib.edit.option_messages import bad_value
from paceline.cib.edit.resources import find_resource, is_stonith
from paceline.cib.edit.service_maintenance import is_commanded, mark_commanded
from paceline.cib.edit.temporary import META
from paceline.cib.nvsets import set_values, update_first_set
from paceline.cib.options.service_meta import SERVICE
from paceline.cib.parse.document import read_configuration
from paceline.cib.parse.legacy_syntax import UPGRADED, has_old_words, in_todays_words, upgrade
from paceline.cib.tree import Element, find_section, parse_cib, serialize
from paceline.commands.cluster.declarative.commands import (
    Forcing,
    plain_words,
    play,
    sections_of,
)
from paceline.commands.cluster.declarative.script import begins_with_command, read_commands
from paceline.commands.corosync.options import choice
from paceline.commands.request.confirming import check_as_shown, says_yes
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.deleting import stopped_first
from paceline.commands.request.edit import (
    edit_cib,
    forecast_of,
    keep_records,
    read_cib,
    tell_upgrade,
)
from paceline.commands.request.output_format import JSON, as_json, asked_format, wants_json
from paceline.commands.request.places import places_of, states_in
from paceline.commands.request.snapshots import cluster_of, with_configuration
from paceline.commands.request.waiting import (
    check_wait,
    is_stopped,
    wait_for_resources,
    wait_if_asked,
    wait_limit_ms,
)
from paceline.commands.resource.meta import disable_wholly
from paceline.model.errors import refusal
from paceline.model.findings import Findings
from paceline.model.host.file_system import FILE_SYSTEM
from paceline.model.rights import Right
from paceline.model.secrecy.secret_word import PLACEHOLDER
from paceline.model.text.file_text import unpacked_name
from paceline.model.values.json import JsonRecord
from paceline.ports.cib_store import CibSnapshot
from paceline.services.maintenance import MAINTENANCE, is_in_maintenance
from paceline.services.records import read_services

YAML_ENDINGS = (".yaml", ".yml")
FILE_ENDINGS = (".pcs", ".sh", *YAML_ENDINGS)
FORMATS = ("cmd", "json", "yaml")
NOTHING = "The cluster already matches the files; nothing to do."
REMOVES = "Applying this stops and deletes the following, because the files leave them out:"
OTHERS_WORDS = (
    "cluster", "host", "quorum", "config", "status", "help", "--help", "-h", "--version",
)  # fmt: skip
"""First words of commands that describe no configuration: they are told of, and passed over."""


def _read(request: Request, ports: Ports) -> list[list[str]]:
    """Return the commands of the file or folder that is named. Raises InvalidRequestError."""
    if len(request.arguments) != 1:
        raise UsageError
    commands: list[list[str]] = []
    for path in _paths(ports, request.arguments[0]):
        try:
            text = ports.files.read(path)
            name = unpacked_name(path.lower())
            is_named = name.endswith((*YAML_ENDINGS, ".json"))  # JSON is YAML
            is_yaml = is_named and not begins_with_command(text)
            found = _described(text) if is_yaml else read_commands(text)
        except OSError as problem:
            message = f"Unable to read '{path}': {problem.strerror or problem}"
            raise refusal("file-unreadable", message) from problem
        except ValueError as problem:
            message = f"Unable to parse '{path}': {problem}"
            raise refusal("file-broken", message) from problem
        for words in found:
            plain = plain_words(words) or words
            if plain[:1] and plain[0] in OTHERS_WORDS:
                request.findings.warn(
                    "passed-over",
                    f"'{shlex.join(plain[:3])} ...' is not allowed in a configuration file",
                )
            else:
                commands.append(words)
    if not commands:
        message = f"'{request.arguments[0]}' contains no configuration"
        raise refusal("file-empty", message)
    return commands


def _described(text: str) -> list[list[str]]:
    """Return the commands that a readable description stands for. Raises ValueError."""
    from paceline.commands.cluster.declarative.readable import commands_of_description
    from paceline.commands.cluster.declarative.yaml_text import read_yaml  # few commands need it

    return commands_of_description(read_yaml(text))


def _paths(ports: Ports, path: str) -> tuple[str, ...]:
    """Return the file, or the files of a folder by name."""
    names = ports.files.names_in(path)
    if names is None:
        return (path,)
    return tuple(f"{path}/{name}" for name in sorted(names) if name.lower().endswith(FILE_ENDINGS))


def _wanted(
    request: Request, ports: Ports, commands: Sequence[Sequence[str]], current: Element
) -> Element:
    """Return the configuration that is described. Raises ErrorsHaveOccurredError."""
    forcing = Forcing(is_for_all=request.is_forced)
    with request.waits.saying():
        wanted, problems = play(commands, current, request.waits, ports, forcing)
    told = {report.message for report in request.findings.reports}
    for warning in forcing.warnings:
        if (message := f"forced in the configuration file: {warning}") not in told:
            request.findings.warn("description-forced", message)
    for problem in problems:
        request.findings.error("description-wrong", f"in the configuration file: {problem}")
    request.findings.stop_if_errors()
    keep_records(request, wanted, current)
    _keep_maintenance(request, wanted, current)
    _keep_file_systems(wanted, current)
    return wanted


def _keep_file_systems(wanted: Element, current: Element) -> None:
    """The cluster records a file system's UUID by itself, so a file need not have it."""
    for old in current.iterfind("configuration/resources//primitive[@type='Filesystem']"):
        new, record = (
            find_resource(wanted, old.get("id", "")),
            set_values(old, META).get(FILE_SYSTEM),
        )
        if record and new is not None and FILE_SYSTEM not in set_values(new, META):
            update_first_set(wanted, new, META, {FILE_SYSTEM: record})


def _keep_maintenance(request: Request, wanted: Element, current: Element) -> None:
    """A file that does not mention it does not end what `service maintenance` has begun."""
    configuration = read_configuration(current)
    for name, service in read_services(configuration).items():
        main = service.resources[0]
        if not (is_in_maintenance(configuration, service) and is_commanded(current, main)):
            continue
        tops = [x for each in service.resources if (x := find_resource(wanted, each)) is not None]
        if tops and not any(MAINTENANCE in set_values(each, META) for each in tops):
            for each in tops:
                update_first_set(wanted, each, META, {MAINTENANCE: "true"})
            mark_commanded(wanted, main)
            end = f"{request.program} service unmaintenance {name}"
            message = f"Service '{name}' stays in maintenance. To end that: {end}"
            if all(each.message != message for each in request.findings.reports):
                request.findings.inform("maintenance-kept", message)


def _differences(
    current: Element, wanted: Element, commands: Sequence[Sequence[str]]
) -> tuple[Difference, ...]:
    return differences(*shown_things(current, wanted, sections_of(commands)))


def difference_lines(found: Sequence[Difference]) -> list[str]:
    """Return differences as people read them."""
    lines = []
    for one in found:
        lines.append(f"{one.mark} {one.thing.kind} {one.thing.name}".rstrip())
        lines += [f"      {detail}" for detail in one.details]
    return lines


def plan(request: Request, ports: Ports) -> Outcome:
    """Show what `apply` would change: `cluster plan FILE|DIR`."""
    commands = _read(request, ports)
    snapshot = ports.cib.read()
    current = in_todays_words(parse_cib(snapshot.document))
    wanted = _wanted(request, ports, commands, current)
    found = _differences(current, wanted, commands)
    going = _going(found) if ports.cib.is_live else []
    steps = [wanted]
    if going:
        steps.insert(0, parse_cib(serialize(current)))
        _disable(going, steps[0])
    warnings = ports.preview_warnings(snapshot, serialize(wanted)) if found else []
    if wants_json(request):
        from paceline.foresight.records import action_records, forecast_record  # the scheduler

        records = difference_records(*shown_things(current, wanted, sections_of(commands)))
        told: JsonRecord = {"differences": records, "warnings": [*warnings]}
        if (follows := forecast_of(ports, snapshot, steps)) is not None:
            return as_json({**told, **forecast_record(follows)})
        then = with_configuration(cluster_of(snapshot, ports.now_ms()), wanted)
        return as_json({**told, "actions": action_records(then)})
    if not found:
        return Outcome(text=NOTHING)
    from paceline.foresight.dry_run import forecast_lines  # the scheduler loads slowly

    lines = (
        *difference_lines(found),
        *_removal_lines(ports, snapshot, going),
        "",
        *forecast_lines(forecast_of(ports, snapshot, steps)),
    )
    request.progress("\n".join(lines))
    for text in warnings:
        request.findings.warn("design-mistake", text)
    return Outcome()


def apply(request: Request, ports: Ports) -> Outcome:
    """Make the cluster what is described: `cluster apply FILE|DIR [--wait] [--yes]`.

    The differences are shown first. What goes is stopped before it is deleted; all else is one
    change, so that nobody sees half of it.
    """
    commands = _read(request, ports)
    check_wait(request, ports)
    snapshot = ports.cib.read()
    current = in_todays_words(parse_cib(snapshot.document))
    wanted = _wanted(request, ports, commands, current)
    found = _differences(current, wanted, commands)
    if not found:
        return Outcome(text=NOTHING)
    going = _going(found) if ports.cib.is_live else []
    removals = _removal_lines(ports, snapshot, going)
    request.progress("\n".join((*difference_lines(found), *removals)))
    if ports.cib.is_live and SERVICE.encode() in (document := serialize(wanted)):
        from paceline.commands.service.applied import check_applied  # loads slowly

        check_applied(request, ports, document)
    stops_first = going and not request.has("dry-run")
    if stops_first:  # Otherwise the push finds these mistakes.
        from paceline.commands.service.edited import check_edits  # the recipes load slowly

        check_edits(request, ports, snapshot, serialize(wanted))
    if stops_first and removals and request.is_terminal and not request.has("yes"):
        _confirm(request, ports, commands, [*difference_lines(found), *removals])
    sections = sections_of(commands)

    def change(root: Element) -> str:
        if has_old_words(root):
            tell_upgrade(request, (*upgrade(root), UPGRADED))
        again = _wanted(request, ports, commands, root)
        for section in sections:
            _replace(root, again, section)
        return ""

    disable, wait = partial(_disable, going), partial(_wait_until_stopped, request, ports, going)
    with stopped_first(request, ports, going, wait, disable) if stops_first else nullcontext():
        edit_cib(request, ports, change, first=disable if going else None)
    wait_if_asked(request, ports)
    return Outcome()


def _going(found: Sequence[Difference]) -> list[str]:
    """Return the resources that are deleted."""
    return [one.thing.name for one in found if one.mark == "-" and one.thing.kind == "resource"]


def _removal_lines(ports: Ports, read: CibSnapshot, going: Sequence[str]) -> list[str]:
    """Return the list of the running resources and the fence devices among those that go."""
    if not going:
        return []
    root = parse_cib(read.document)
    running, devices = [], []
    for name, states in zip(going, states_in(read, ports.now_ms(), going), strict=True):
        element = find_resource(root, name)
        if element is not None and is_stonith(element):
            devices.append(f"  fence device {name}")
        elif places := places_of(states):
            running.append(f"  resource {name}, running on {', '.join(places)}")
    return ["", REMOVES, *running, *devices] if running or devices else []


def _confirm(
    request: Request, ports: Ports, commands: Sequence[Sequence[str]], shown: Sequence[str]
) -> None:
    """Ask before anything is stopped. Raises InvalidRequestError unless the answer is yes."""
    if not says_yes(request, "Stop and delete them? [y/N] "):
        advice = "  to keep them, add them to the file; 'pcs cluster export' shows their settings"
        raise refusal("not-confirmed", "canceled; nothing was changed", advice=advice)
    read, quiet = ports.cib.read(), replace(request, findings=Findings(is_forced=request.is_forced))
    current = in_todays_words(parse_cib(read.document))
    found = _differences(current, _wanted(quiet, ports, commands, current), commands)
    check_as_shown(shown, [*difference_lines(found), *_removal_lines(ports, read, _going(found))])


def _disable(names: Sequence[str], root: Element) -> str:
    for name in names:
        element = find_resource(root, name)
        if element is not None:
            disable_wholly(root, element)
    return ""


def _wait_until_stopped(request: Request, ports: Ports, names: Sequence[str]) -> None:
    answer = wait_for_resources(request, ports, wait_limit_ms(request), names, is_stopped)
    if not answer.is_ok:
        message = (
            f"Unable to stop the resources that are to be deleted: {', '.join(names)}; nothing "
            "else was changed"
        )
        raise refusal("not-stopped", message)


def _replace(root: Element, wanted: Element, section: str) -> None:
    """Let a section be what it is in another configuration."""
    old, new = find_section(root, section), find_section(wanted, section)
    if new is None:
        if old is not None:
            for child in list(old):
                old.remove(child)
        return
    copied = parse_cib(serialize(wanted)).find(f"configuration/{section}")
    if copied is None:
        return
    if old is None:
        configuration = root.find("configuration")
        if configuration is not None:
            configuration.append(copied)
    else:
        parent = old.getparent()
        if parent is not None:
            parent.replace(old, copied)


def export(request: Request, ports: Ports) -> Outcome:
    """Write the description of the cluster: `cluster export [FILE]`."""
    if len(request.arguments) > 1:
        raise UsageError
    path = "".join(request.arguments)
    wanted = asked_format(request) or ("yaml" if path.lower().endswith(YAML_ENDINGS) else "cmd")
    if wanted not in FORMATS:
        request.findings.add(bad_value("--output-format", wanted, choice(*FORMATS).words))
        request.findings.refuse_if_errors()
    from paceline.commands.cluster.declarative.export import describe  # few commands need YAML

    root = in_todays_words(read_cib(ports))
    if not request.has("with-secrets"):
        hide_secrets(root)
    with request.waits.saying("Checking the exported commands on a copy of the configuration."):
        text = describe(root, request.waits, ports, form=wanted)
    if PLACEHOLDER in text:
        message = (
            f"Secrets are written as {PLACEHOLDER}, for which 'cluster apply' keeps the present "
            "value. For another cluster, export with --with-secrets."
        )
        request.findings.inform("secrets-left-out", message)
    if not request.arguments:
        return Outcome(text=text.rstrip("\n"), is_exact=True)
    if ports.files.exists(path) and not (request.is_forced or request.has("overwrite")):
        message = f"'{path}' already exists"
        raise refusal("file-exists", message, is_forceable=True)
    if request.has("dry-run"):
        return Outcome(text=f"Would write the configuration to '{path}'.")
    is_new = not ports.files.exists(path)
    ports.files.write(path, text)
    if request.has("with-secrets") and next(secrets_of_document(root), None) is not None:
        mode = "It is readable only by you" if is_new else "It keeps the permissions that it had"
        message = f"'{path}' contains passwords or other secrets in clear text. {mode}"
        request.findings.warn("secrets-exported", message)
    return Outcome()


COMMANDS = (
    Command(
        words="cluster plan",
        handler=plan,
        needs=Needs.CIB,
        right=Right.READ,
        is_in_place=True,
        arguments="<file or folder>",
        options=(JSON,),
        help="Show what 'cluster apply' would change, and how the cluster would react.",
    ),
    Command(
        words="cluster apply",
        handler=apply,
        needs=Needs.CIB,
        right=Right.WRITE,
        is_in_place=True,
        arguments="<file or folder>",
        options=("force", "wait", "yes"),
        help="Make the cluster match configuration files. Resources, fence devices and "
        "constraints that the files leave out are stopped and deleted.",
        details="The files are YAML (.yaml or .yml; see docs/guide/yaml-configuration.md), or "
        "contain commands as written by '--output-format cmd'. If they define any resource, they "
        "must define all. Only areas that they do not mention at all, such as alerts, are kept. "
        "The running resources and the fence devices that would be deleted are listed first; on a "
        "terminal you are asked to confirm, unless --yes is given. Running it a second time "
        "changes nothing. --force is passed to each command that would be refused without it.",
    ),
    Command(
        words="cluster export",
        handler=export,
        needs=Needs.CIB,
        right=Right.READ,
        is_in_place=True,
        arguments="[<file>] [--output-format cmd|yaml|json]",
        options=("force", "overwrite", "output-format", "with-secrets"),
        help="Export the configuration as commands, YAML or JSON.",
        details="A file name that ends in .yaml or .yml also selects YAML. Passwords, tokens and "
        f"webhook URLs are written as {PLACEHOLDER}, for which 'cluster apply' keeps the present "
        "value. --with-secrets writes them in clear text, as another cluster needs them.",
    ),
)
