"""`quorum config|update`: quorum in corosync.conf."""

from collections.abc import Mapping

from paceline.cib.edit.option_messages import bad_value, check_option_names
from paceline.commands.corosync.changing import write_conf
from paceline.commands.corosync.file import options_of
from paceline.commands.corosync.options import QUORUM, Kind
from paceline.commands.peers.members import read_conf
from paceline.commands.request.arguments import parse_pairs
from paceline.commands.request.contract import (
    Alias,
    Command,
    Needs,
    Outcome,
    Ports,
    Request,
    UsageError,
)
from paceline.commands.request.output_format import JSON, as_json, wants_json
from paceline.model.corosync.corosync_conf import Section, with_two_node
from paceline.model.corosync.ring_timers import with_safe_step
from paceline.model.rights import Right
from paceline.model.values.json import JsonRecord

QUORUM_SHOWN = (
    "auto_tie_breaker", "last_man_standing", "last_man_standing_window", "wait_for_all",
)  # fmt: skip
WITH_DEVICE_REMOVED = (
    "auto_tie_breaker", "last_man_standing", "last_man_standing_window", "allow_downscale",
)  # fmt: skip
"""Options that a quorum device makes meaningless or forbids. Source: votequorum(5)."""


def quorum_config(request: Request, ports: Ports) -> Outcome:
    """Show quorum options and the quorum device."""
    if request.arguments:
        raise UsageError
    if wants_json(request):
        return as_json(quorum_settings(read_conf(ports)))
    return Outcome(text="\n".join(quorum_lines(read_conf(ports))))


def quorum_settings(conf: Section) -> JsonRecord:
    """Return the options of quorum and its device, for programs."""
    quorum = conf.whole("quorum")
    options = {name: value for name, value in quorum.options if name in QUORUM_SHOWN}
    device = next(quorum.all_named("device"), None)
    if device is None:
        return {"options": options, "device": None}
    inner = {each.name: options_of(each) for each in device.sections}
    return {"options": options, "device": {**options_of(device), **inner}}


def quorum_lines(conf: Section) -> list[str]:
    """Return the lines of quorum options and quorum device."""
    quorum = conf.whole("quorum")
    options = options_of(quorum)
    lines = [f"  {name}: {options[name]}" for name in QUORUM_SHOWN if name in options]
    lines = ["Options:", *lines] if lines else []
    for device in quorum.all_named("device"):
        lines.append("Device:")
        own = options_of(device)
        model = own.pop("model", "")
        lines += [f"  {name}: {own[name]}" for name in sorted(own)]
        lines.append(f"  Model: {model}")
        for inner in device.all_named(model):
            lines += [f"    {name}: {value}" for name, value in sorted(inner.options)]
        for inner in device.all_named("heuristics"):
            lines.append("  Heuristics:")
            lines += [f"    {name}: {value}" for name, value in sorted(inner.options)]
    return lines


def check_kinds(request: Request, given: Mapping[str, str], kinds: Mapping[str, Kind]) -> None:
    """Report the values that cannot be; an empty one removes an option, and always can."""
    for name, value in given.items():
        kind = kinds.get(name)
        if kind is not None and value != "" and not kind.is_valid(value):
            request.findings.add(bad_value(name, value, kind.words))


def quorum_update(request: Request, ports: Ports) -> Outcome:
    """Change quorum options: `quorum update NAME=[VALUE]...`."""
    if not request.arguments:
        raise UsageError
    changes = parse_pairs(request.arguments)
    request.findings.extend(check_option_names(changes, QUORUM, what="quorum"))
    check_kinds(request, dict(sorted(changes.items())), QUORUM)
    conf = read_conf(ports)
    quorum = conf.whole("quorum")
    has_device = next(quorum.all_named("device"), None) is not None
    forbidden = [name for name in changes if name in QUORUM and name in WITH_DEVICE_REMOVED]
    if has_device and forbidden:
        listed = ", ".join(f"'{name}'" for name in sorted(forbidden))
        request.findings.error(
            "with-device",
            f"These options cannot be set when the cluster uses a quorum device: {listed}",
        )
    standing = {"last_man_standing": "0", **options_of(quorum), **changes}["last_man_standing"]
    if "last_man_standing_window" in changes and standing == "0":
        request.findings.error(
            "prerequisite-missing",
            "If quorum option 'last_man_standing_window' is enabled, quorum option "
            "'last_man_standing' must be enabled as well",
        )
    request.findings.stop_if_errors()
    changed = conf.with_sections("quorum", (quorum.with_options(sorted(changes.items())),))
    write_conf(
        request, ports, with_safe_step(with_two_node(changed)), needs_stopped=("quorum options",)
    )
    return Outcome()


COMMANDS = (
    Command(
        words="quorum config",
        handler=quorum_config,
        needs=Needs.CIB_AND_COROSYNC_CONF,
        right=Right.READ,
        options=(JSON,),
        help="Show quorum options and the quorum device.",
        aliases=(Alias(words="quorum", takes_arguments=False),),
    ),
    Command(
        words="quorum update",
        handler=quorum_update,
        needs=Needs.COROSYNC_CONF,
        right=Right.EVERYTHING,
        arguments="[auto_tie_breaker=[0|1]] [last_man_standing=[0|1]] "
        "[last_man_standing_window=[<ms>]] [wait_for_all=[0|1]]",
        options=("force", "skip-offline", "request-timeout"),
        help="Change quorum options; an empty value removes an option.",
    ),
)
