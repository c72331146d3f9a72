"""A recipe's options: how they are declared on the command line, asked for and checked."""

from collections import Counter
from collections.abc import Mapping, Sequence
from functools import partial
from ipaddress import ip_interface
from textwrap import fill

from paceline.cib.options.service_meta import OPTIONS
from paceline.commands.request.contract import Request
from paceline.commands.request.questions import ask_value, ask_yes_no, is_in_dialogue
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, Recipe, addresses_in
from paceline.model.errors import refusal
from paceline.model.service import services

PORT_MAX = 65_535
HELP_WIDTH = 79
NONE = "none"
_PARSED = (OptionType.ADDRESS, OptionType.ADDRESSES, OptionType.PORT)
"""A recipe cannot plan with a malformed value of these types."""
NODES = Option(
    name="nodes",
    is_advanced=True,
    help="Nodes that may run the service, separated by commas (default: all)",
)
NEEDS = Option(
    name=services.NEEDS,
    label="Services that it needs",
    help="Services that must run before it starts, such as its database, separated by commas",
    type=OptionType.NAMES,
)
WITHOUT_FENCING = Option(
    name=services.WITHOUT_FENCING,
    label="Run without fencing",
    is_advanced=True,
    help="Go on although fencing does not cover the data, which a failover can then destroy",
    type=OptionType.SWITCH,
)
_LISTS = (OptionType.ADDRESSES, OptionType.NAMES)
"""`none` empties them."""


def all_options(recipe: Recipe) -> tuple[Option, ...]:
    """Return a recipe's options, and those that every kind has. Any plug-in may have a disk."""
    names = {each.name for each in recipe.options}
    lacks_consent = recipe.is_of_plugin and WITHOUT_FENCING.name not in names
    return (*recipe.options, *[WITHOUT_FENCING] * lacks_consent, NEEDS, NODES)


def changeable_of(recipe: Recipe) -> tuple[str, ...]:
    """Return the names of the options that `service update` can change."""
    common = (each.name for each in (NEEDS, WITHOUT_FENCING) if each in all_options(recipe))
    return (*recipe.changeable, *common)


def is_removable(option: Option) -> bool:
    """Say whether the value `none` removes an option."""
    return option.type in _LISTS or option.can_be_none


def declaration(option: Option) -> str:
    """Return an option as a `Command` declares it."""
    if option.type is OptionType.FLAG:
        return option.name
    if option.type is OptionType.SWITCH:
        return f"{option.name}[=yes|no]"
    word = option.name if option.type is OptionType.TEXT else option.type.value
    return f"{option.name}={'|'.join(option.choices) or f'<{word}>'}"


def read_answers(
    request: Request,
    options: Sequence[Option],
    nodes: Sequence[str],
    saved: Mapping[str, str] | None,
) -> dict[str, str]:
    """Return every option's value: given, `saved`, asked for or default.

    `saved` is None for a new service. Raises InvalidRequestError.
    """
    answers = {each.name: "" for each in options}
    is_new, saved = saved is None, saved or {}
    for option in sorted(options, key=lambda each: not each.is_required):
        name, check = option.name, partial(find_problem, option, nodes)
        if option.type is OptionType.FLAG and request.has(name):
            answers[name] = "yes"
        elif option.type is OptionType.SWITCH and request.has(name):
            answers[name] = "yes" * ask_yes_no(request, name, "", default=False)
        elif is_removable(option) and request.value(name) == NONE:
            answers[name] = ""
        elif request.has(name) or (option.is_required and name not in saved):
            given = ask_value(
                request, name, option.help, choices=option.choices, find_problem=check
            )
            answers[name] = option.normalize(given)
        elif is_new and _is_proposed(request, option):
            request.progress(fill(f"{option.help}.", HELP_WIDTH))
            answers[name] = ask_value(
                request, name, option.label or name, default=option.proposed,
                choices=option.choices, find_problem=check,
            )  # fmt: skip
        else:
            answers[name] = saved.get(name, option.default)
            _check_recorded(request, option, answers[name])
    _check_addresses(answers)
    return answers


def _is_proposed(request: Request, option: Option) -> bool:
    is_open = bool(option.proposed) and not any(map(request.has, option.implied_by))
    return is_open and is_in_dialogue(request)


def plan_recorded(recipe: Recipe, job: Job) -> Plan:
    """Plan a configured service, whose record may be damaged. Raises InvalidRequestError."""
    for option in recipe.options:
        _check_recorded(job.request, option, job.answers[option.name])
    return recipe.plan(job)


def find_recorded_problem(option: Option, value: str) -> str:
    """Return why a recipe cannot plan with a value from a service's record, or ""."""
    if value and option.type in _PARSED:
        return find_problem(option, (), value)
    if value and option.choices and value not in option.choices:
        return f"it is not one of {', '.join(option.choices)}"
    return "it is missing" if option.is_required and not value else ""


def _check_recorded(request: Request, option: Option, value: str) -> None:
    if problem := find_recorded_problem(option, value):
        raise refusal(
            "service-incomplete",
            f"the service's record has no valid --{option.name}: {problem}",
            advice=f"  Correct the meta attribute {OPTIONS}, or run '{request.program} service "
            "remove', which keeps the data, and add the service again.",
        )


def _check_addresses(answers: Mapping[str, str]) -> None:
    if answers.get("more-addresses") and not answers.get("address"):
        raise refusal("invalid-answer", "--more-addresses needs --address")
    for address, count in Counter(ip_interface(x).ip for x in addresses_in(answers)).items():
        if count > 1:
            raise refusal("invalid-answer", f"the address {address} is given twice")


def find_problem(option: Option, nodes: Sequence[str], value: str) -> str:
    """Return why a value is invalid, or ""."""
    if option.type is OptionType.ADDRESS:
        return _find_address_problem(value)
    if option.type is OptionType.ADDRESSES:
        return next(filter(None, map(_find_address_problem, value.split(","))), "")
    if option.type is OptionType.NAMES:
        names = value.split(",")
        is_list = all(names) and len({*names}) == len(names)
        return "" if is_list else f"'{value}' is not a list of different names, such as a,b"
    if option.type is OptionType.PORT:
        is_number = value.isascii() and value.isdecimal() and len(value) <= len(str(PORT_MAX))
        is_port = is_number and 0 < int(value) <= PORT_MAX
        return "" if is_port else f"'{value}' is not a port from 1 to {PORT_MAX}"
    if option.type is OptionType.PATH:
        # The agents are shell scripts that do not quote paths.
        is_plain = all(each.isalnum() or each in "/._-+:@=" for each in value)
        is_path = value.startswith("/") and is_plain and ".." not in value.split("/")
        return "" if is_path else f"'{value}' is not an absolute path without spaces or wildcards"
    if option.type is OptionType.NODE or option is NODES:
        for name in value.split(",") if option is NODES else (value,):
            if name not in nodes:
                return f"'{name}' is not one of the nodes: {', '.join(nodes)}"
    return ""


def _find_address_problem(value: str) -> str:
    _, has_prefix, prefix = value.partition("/")
    try:
        address = ip_interface(value).ip
    except ValueError:
        return f"'{value}' is not an IP address such as 192.168.222.30/24"
    if has_prefix and not prefix.isdecimal():
        return f"give the netmask as a prefix length: {ip_interface(value)}"
    if "%" in value or address.is_multicast or address.is_loopback or address.is_unspecified:
        return f"{address} cannot be a virtual IP"
    return ""
