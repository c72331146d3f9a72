"""`property`: the cluster's options."""

import json
from collections.abc import Collection, Sequence

from paceline.cib.edit.live_records import without_live_records
from paceline.cib.edit.operations import interval_ms_or_none
from paceline.cib.edit.option_edits import find_property_set, get_property_set, set_options
from paceline.cib.edit.option_messages import (
    TIME_INTERVAL,
    bad_value,
    check_option_names,
    quoted,
    quoted_sorted,
)
from paceline.cib.edit.property_values import allowed_words, is_valid
from paceline.cib.nvsets import pairs_of
from paceline.cib.options.cluster_options import CLUSTER_OPTIONS, FORMAT, ClusterOption
from paceline.cib.parse.option_names import names_of, new_name
from paceline.cib.parse.options import (
    SET_TAG,
    find_value,
    option_sets_of,
    possible_values,
    values_in_force,
)
from paceline.cib.rule_evaluation import Moment
from paceline.cib.tree import Element, find_section, get_section
from paceline.commands.node import set_node_attributes
from paceline.commands.peers.members import read_conf
from paceline.commands.request.arguments import parse_pairs, refuse_twice
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.edit import edit_cib, read_cib
from paceline.commands.request.output_format import JSON, as_json, output_format, wants_json
from paceline.commands.request.watchdog import own_watchdog_ms, runs_diskless_sbd
from paceline.display.configuration.commands import property_commands
from paceline.display.configuration.option_records import defined_options, described_options
from paceline.display.configuration.resource_records import set_records
from paceline.display.configuration.resources import quote, set_lines
from paceline.model.corosync.watchdog_times import configured_ring_ms, why_too_short
from paceline.model.errors import InvalidRequestError
from paceline.model.host.sbd_devices import DISKLESS, DISKLESS_FIX
from paceline.model.rights import Right

_NO_WATCHDOG = (
    "  This requires a watchdog that reports its timeout and keeps running if the process "
    "that feeds it dies.\n"
    "  Set PACELINE_WATCHDOG in /etc/paceline/paceline.conf, then restart the cluster."
)
WATCHDOG_TIMEOUT = "stonith-watchdog-timeout"
_OFFERED = tuple(option for option in CLUSTER_OPTIONS if not option.is_managed)
"""Those that are for people to set."""


def set_properties(request: Request, ports: Ports) -> Outcome:
    """Set or, with an empty value, remove options: `property set NAME=[VALUE]...`."""
    if not request.arguments:
        raise UsageError
    changes = parse_pairs(request.arguments)
    if node := request.value("node"):
        edit_cib(request, ports, lambda root: set_node_attributes(request, root, node, changes))
        return Outcome()

    def change(root: Element) -> str:
        _check_changes(request, ports, changes, get_property_set(root))
        set_options(root, changes)
        _warn_of_no_effect(request, root, changes)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def _check_changes(request: Request, ports: Ports, changes: dict[str, str], nvset: Element) -> None:
    """Report unknown options and values that make no sense."""
    settable = {option.name: option for option in _OFFERED}
    removed_unknown = _missing([name for name, value in changes.items() if value == ""], nvset)
    managed = _managed_names()
    if removed_unknown:
        _report_missing(request, removed_unknown, nvset.get("id", ""))
    unknown = [name for name, value in changes.items() if value and name not in settable]
    _report_unknown(request, set(unknown) - managed, is_forceable=True)
    _report_managed(request, managed & changes.keys())
    for name, value in changes.items():
        option = settable.get(name)
        current = new_name(name)
        if changes.get(current, value) != value:
            request.findings.error(
                "property-given-twice",
                f"'{name}' and '{current}' are two names of one property: set only one of them",
            )
        elif current == new_name(WATCHDOG_TIMEOUT) and value:
            _check_watchdog_timeout(request, ports, name, value)
        elif option is not None and value and not is_valid(option, value):
            request.findings.add(bad_value(name, value, allowed_words(option), is_forceable=True))


def _missing(names: Collection[str], nvset: Element) -> list[str]:
    """Return the options that the set has under none of their names."""
    present = pairs_of(nvset)
    return [name for name in names if present.keys().isdisjoint(names_of(name))]


def _warn_of_no_effect(request: Request, root: Element, changes: dict[str, str]) -> None:
    """Warn where another property set overrides a change."""
    sets = option_sets_of(root)
    for name, value in changes.items() if len(sets) > 1 else ():
        others = [each for each in possible_values(sets, name) if each not in (value, None)]
        if others and value != "#default":
            request.findings.warn(
                "property-overridden",
                f"Another property set sets '{name}' to '{others[0]}' whenever its rule, if it "
                f"has one, applies; see '{request.program} property config'",
            )


def _managed_names() -> frozenset[str]:
    return frozenset(option.name for option in CLUSTER_OPTIONS if option.is_managed)


def _report_managed(request: Request, names: Collection[str]) -> None:
    """Report options that are not for people to set."""
    _report_unknown(request, names, is_forceable=False)
    if "cluster-name" in names:
        request.findings.error(
            "use-command",
            "This command cannot be used for renaming a cluster, use "
            f"'{request.program} cluster rename'",
        )
    if FORMAT in names:
        request.findings.error(
            "use-command",
            f"This command cannot be used for changing the data format, use '{request.program} "
            "upgrade'",
        )


def _report_unknown(request: Request, names: Collection[str], *, is_forceable: bool) -> None:
    """Report names that are no options."""
    offered = [option.name for option in _OFFERED if not option.is_recent]
    reports = check_option_names(names, offered, what="cluster property", is_forceable=is_forceable)
    request.findings.extend(reports)


def _check_watchdog_timeout(request: Request, ports: Ports, name: str, value: str) -> None:
    """Refuse a watchdog's time where this node has none to count on, or not so soon.

    What the other nodes have is seen when they say it: who says nothing is not counted on.
    """
    timeout_ms = interval_ms_or_none(value)
    if timeout_ms is None:
        request.findings.add(bad_value(name, value, TIME_INTERVAL))
        return
    own_ms = own_watchdog_ms(ports) if timeout_ms else 0
    if timeout_ms and not own_ms and runs_diskless_sbd(ports):
        advice = "\n    ".join(("  Use Paceline's own watchdog fencing:", *DISKLESS_FIX))
        request.findings.error("diskless-sbd", f"{name} cannot be set: {DISKLESS}", advice=advice)
    elif timeout_ms and not own_ms:
        request.findings.error(
            "watchdog-without-sbd",
            f"{name} can only be unset or set to 0 while SBD is disabled",
            advice=_NO_WATCHDOG if ports.cib.is_live else "",
        )
    elif why := _why_outlasted(ports, timeout_ms, own_ms):
        request.findings.error("watchdog-timeout-short", why)
    elif timeout_ms < 2 * own_ms:
        request.findings.error(
            "watchdog-timeout-short",
            f"{name} must be at least {2 * own_ms / 1000:g}s: twice the time after "
            "which the watchdog resets this node (PACELINE_WATCHDOG_TIMEOUT)",
        )


def _why_outlasted(ports: Ports, timeout_ms: int, own_ms: int) -> str:
    """Say why Corosync can stall for longer than these times; the daemon checks that again."""
    if not timeout_ms:
        return ""
    try:
        silence_ms = configured_ring_ms(read_conf(ports))
    except InvalidRequestError:
        return ""
    return why_too_short(silence_ms, fencing_ms=timeout_ms, reset_ms=own_ms)


def _report_missing(request: Request, names: list[str], set_id: str) -> None:
    noun = "property" if len(names) == 1 else "properties"
    they = "it is" if len(names) == 1 else "they are"
    request.findings.error(
        "property-not-set",
        f"Cannot remove {noun} {quoted_sorted(names)}, {they} not present in property set "
        f"'{set_id}'",
        is_forceable=True,
    )


def unset_properties(request: Request, ports: Ports) -> Outcome:
    """Remove options: `property unset NAME...`."""
    if not request.arguments:
        raise UsageError
    names = dict.fromkeys(request.arguments, "")
    refuse_twice(request.arguments)
    if node := request.value("node"):
        edit_cib(request, ports, lambda root: set_node_attributes(request, root, node, names))
        return Outcome()

    def change(root: Element) -> str:
        nvset = get_property_set(root)
        _report_managed(request, _managed_names() & names.keys())
        request.findings.stop_if_errors()
        if missing := _missing(names, nvset):
            _report_missing(request, missing, nvset.get("id", ""))
        set_options(root, names)
        _warn_of_no_effect(request, root, names)
        return ""

    edit_cib(request, ports, change)
    return Outcome()


def config(request: Request, ports: Ports) -> Outcome:
    """List options: `property config [NAME...] [--all | --defaults]`."""
    chosen = [name for name in ("all", "defaults", "output-format") if request.has(name)]
    if len(chosen) > 1:
        shown = quoted(f"--{name}" for name in chosen)
        raise UsageError(f"Only one of {shown} can be used")
    if chosen and request.arguments:
        raise UsageError(
            "cannot specify properties when using '--all', '--defaults', '--output-format'"
        )
    wanted_format = output_format(request)
    if wanted_format != "text":
        root = read_cib(ports)
        if wanted_format == "cmd":
            commands = property_commands(without_live_records(root), skipped=_managed_names())
            return Outcome(text=";\n".join(commands))
        section = get_section(root, "crm_config")
        return Outcome(text=json.dumps({"nvsets": set_records(section, SET_TAG, ports.now_ms())}))
    if request.has("defaults"):
        request.findings.deprecate(
            "deprecated-option",
            "Option --defaults is deprecated and will be removed. Please use command "
            f"'{request.program} property defaults' instead.",
        )
        return Outcome(text="\n".join(f"{name}={value}" for name, value in _defaults().items()))
    root = read_cib(ports)
    wanted = None if request.has("all") else request.arguments
    values = values_in_force(option_sets_of(root), Moment(ports.now_ms()))
    for name in _defaults() if wanted is None else wanted:
        if (value := find_value(values, name)) is not None:
            values[name] = value
    if request.is_classic:
        return Outcome(text="\n".join(_classic_listing(values, wanted)))
    if request.arguments or request.has("all"):
        return Outcome(text="\n".join(_with_defaults(root, values, wanted)))
    return Outcome(text="\n".join(listing(root)))


def listing(root: Element) -> list[str]:
    """Return the lines of all sets of options, each with a title."""
    section = find_section(root, "crm_config")
    return [] if section is None else set_lines(section, SET_TAG, "Cluster Properties")


def _with_defaults(
    root: Element, values: dict[str, str], wanted: Sequence[str] | None
) -> list[str]:
    """Return these options (None: all there are); what is not set has its default, marked."""
    shown = {name: f"{value} (default)" for name, value in _defaults().items()}
    shown |= {name: quote(value) for name, value in values.items()}
    nvset = find_property_set(root)
    title = "Cluster Properties:" + ("" if nvset is None else f" {nvset.get('id')}")
    chosen = sorted(name for name in shown if wanted is None or name in wanted)
    return [title, *(f"  {name}={shown[name]}" for name in chosen)]


def _classic_listing(values: dict[str, str], wanted: Sequence[str] | None) -> list[str]:
    """Return options as pcs 0.9 shows them."""
    shown = values if wanted is not None else {**_defaults(), **values}
    chosen = sorted(name for name in shown if not wanted or name in wanted)
    return ["Cluster Properties:", *(f" {name}: {shown[name]}" for name in chosen)]


def _defaults() -> dict[str, str]:
    return {option.name: option.default for option in _OFFERED if not option.is_recent}


def defaults(request: Request, ports: Ports) -> Outcome:
    """List defaults of options: `property defaults [NAME...] [--full]`."""
    chosen = _chosen_options(request, "default value", _OFFERED)
    if wants_json(request):
        return as_json({"defaults": {option.name: option.default for option in chosen}})
    return Outcome(text="\n".join(f"{option.name}={option.default}" for option in chosen))


def describe(request: Request, ports: Ports) -> Outcome:
    """Describe options: `property describe [NAME...] [--full]`."""
    if output_format(request, ("json", "text")) == "json":
        if request.arguments or request.has("full"):
            raise UsageError(
                "JSON output always includes all properties: do not specify property names or "
                "--full"
            )
        return Outcome(text=json.dumps(described_options()))
    chosen = _chosen_options(request, "description", CLUSTER_OPTIONS)
    return Outcome(text="\n".join(line for option in chosen for line in _describe(option)))


def definition(request: Request, ports: Ports) -> Outcome:
    """Describe options for web pages: `property get_cluster_properties_definition`."""
    if request.arguments:
        raise UsageError
    return Outcome(text=json.dumps(defined_options()))


def _chosen_options(
    request: Request, what: str, options: Sequence[ClusterOption]
) -> list[ClusterOption]:
    """Return the options that are named, or all that people set; rare ones only with --full."""
    known = {option.name: option for option in options}
    unknown = sorted(name for name in request.arguments if name not in known)
    if unknown:
        noun = "property" if len(unknown) == 1 else "properties"
        request.findings.error("property-unknown", f"No {what} for {noun}: {quoted(unknown)}")
        request.findings.refuse_if_errors()
    return [
        option
        for name, option in sorted(known.items())
        if (name in request.arguments)
        or (
            (not request.arguments and option in _OFFERED and not option.is_recent)
            and (request.has("full") or not option.is_advanced)
        )
    ]


def _describe(option: ClusterOption) -> list[str]:
    lines = [option.name, f"  Description: {option.description}"]
    if option.choices:
        lines.append(f"  Allowed values: {quoted_sorted(option.choices)}")
    else:
        lines.append(f"  Type: {option.kind.value}")
    lines.append(f"  Default: {option.default}")
    return lines


COMMANDS = (
    Command(
        words="property config",
        handler=config,
        needs=Needs.CIB,
        right=Right.READ,
        arguments="[<property>...]",
        options=("all", "defaults", "output-format"),
        help="List the cluster properties that are set. --all includes the defaults.",
        aliases=(
            Alias(words="property", takes_arguments=False),
            Alias(words="property list", replaced_by="property config"),
            Alias(words="property show", replaced_by="property config"),
        ),
    ),
    Command(
        words="property set",
        handler=set_properties,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<property>=[<value>] ...",
        options=("force", "node"),
        help="Set cluster properties. An empty value resets a property to its default.",
    ),
    Command(
        words="property unset",
        handler=unset_properties,
        needs=Needs.CIB,
        right=Right.WRITE,
        arguments="<property> ...",
        options=("force", "node"),
        help="Reset cluster properties to their defaults.",
    ),
    Command(
        words="property defaults",
        handler=defaults,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<property>...]",
        options=("full", JSON),
        help="List the default values of cluster properties.",
    ),
    Command(
        words="property describe",
        handler=describe,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        arguments="[<property>...] [--output-format text|json]",
        options=("full", "output-format"),
        help="Describe cluster properties.",
    ),
    Command(
        words="property get_cluster_properties_definition",
        handler=definition,
        needs=Needs.NOTHING,
        right=Right.NOTHING,
        help="Describe cluster properties as JSON, for other programs.",
    ),
)
