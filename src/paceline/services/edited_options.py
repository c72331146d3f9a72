"""Judge a change of a service's recorded options that `service add` or `update` did not make.

A few options, such as the commands, take effect through the record alone. The others only describe
resources and constraints, so a new value is accepted if those follow it, as in an export.

It is refused only if they still follow the old value. Any other mismatch is a warning, because it
may come from an export in which `pcs` had changed the resources.
"""

import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from posixpath import normpath

from paceline.cib.features.services import check_command_options, parse_check_duration
from paceline.cib.options.service_meta import OPTIONS
from paceline.model.configuration import (
    Clone,
    Configuration,
    ConfiguredResource,
    LocationConstraint,
)
from paceline.model.resource_tree import own_meta, primitives_in, virtual_ips, with_inner
from paceline.model.service import user_commands as names
from paceline.model.service.check_settings import parse_target
from paceline.model.service.preference import PREFER, PREFER_AFTER, preference_ids
from paceline.model.service.services import (
    LOCAL_DATA,
    NEEDS,
    WARM,
    WITHOUT_FENCING,
    Service,
    ban_id,
)
from paceline.model.stateless import is_marked
from paceline.services.checks.configured import read_all_checks
from paceline.services.databases import OPTION_PARAMETERS, parameter_value
from paceline.services.needs import awaited_resources, need_id
from paceline.services.preference import read_preferences
from paceline.services.records import read_services

_OF_COMMANDS = (
    *names.COMMANDS, names.CHECK_USER, names.CHECK_INTERVAL, names.CHECK_TIMEOUT, names.HOOK_TIMEOUT
)  # fmt: skip
_ADDRESSES = ("address", "more-addresses")
_SWITCHES = (WARM, "stateless", WITHOUT_FENCING, LOCAL_DATA)
_PARAMETERS = {
    "directory": "directory", "export-options": "options", "unit": "",
    **OPTION_PARAMETERS,
}  # fmt: skip
"""The parameter that a built-in recipe makes of an option. "" stands for the agent."""
_RECORD = re.compile(rb'<nvpair [^>]*?name="%b"[^>]*' % OPTIONS.encode())


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """What is wrong with an edit. `option` is "" if it concerns no single one."""

    message: str
    advice: str
    option: str = ""
    is_warning: bool = False
    is_guess: bool = False
    """Only the recipe knows whether this option should have changed anything."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Edit:
    """A service whose record differs between two configurations. `old` is None if it is new."""

    service: Service
    old: Service | None
    before: Configuration
    after: Configuration

    @property
    def changed(self) -> dict[str, str]:
        """The options that differ, with their new values. A removed one has ""."""
        new, old = self.service.answers, self.old.answers if self.old else {}
        return {x: new.get(x, "") for x in {**new, **old} if new.get(x, "") != old.get(x, "")}

    def fault(self, option: str, why: str, value: str = "VALUE", *, warns: bool = False) -> Fault:
        """Return the fault of one option, with the command that sets it."""
        setting = f"--{option}={value}" if option in _SWITCHES else f"--{option} {value}"
        return Fault(
            message=f"the option '{option}' of service '{self.service.name}' {why}",
            advice=f"  To set it: paceline service update {self.service.name} {setting}",
            option=option,
            is_warning=warns,
        )


def may_have_edits(before: bytes, after: bytes) -> bool:
    """Say quickly whether two documents can differ in a service's options."""
    return _RECORD.findall(before) != _RECORD.findall(after)


def find_edits(before: Configuration, after: Configuration) -> Iterator[Edit]:
    """Yield each service of `after` whose options were written differently before."""
    services = read_services(before)
    for name, service in read_services(after).items():
        old = services.get(name)
        old = old if old and old.kind == service.kind else None
        if old is None or _text_of(before, old) != _text_of(after, service):
            yield Edit(service=service, old=old, before=before, after=after)


def find_faults(edit: Edit) -> list[Fault]:
    """Return what would be misread or have no effect. No recipe is needed for that."""
    return [*_syntax_faults(edit)] or [*_value_faults(edit)] or [*_effect_faults(edit)]


def is_like(edit: Edit, earlier: Configuration) -> bool:
    """Say whether the service had the new options before, and they fitted it no better."""
    service = read_services(earlier).get(edit.service.name)
    if service is None or _text_of(earlier, service) != _text_of(edit.after, edit.service):
        return False
    return find_faults(replace(edit, service=service, after=earlier)) == find_faults(edit)


def _text_of(configuration: Configuration, service: Service) -> str:
    main = (x for x in with_inner(configuration.resources) if x.id == service.resources[0])
    return own_meta(next(main)).get(OPTIONS, "")


def _syntax_faults(edit: Edit) -> Iterator[Fault]:
    """An unchanged word is no fault, so that an old mistake blocks no other change."""
    old: list[str] = []
    with suppress(ValueError):
        old = shlex.split(_text_of(edit.before, edit.old)) if edit.old else []
    subject = f"the options of service '{edit.service.name}' ({OPTIONS})"
    advice = (
        "  Write each option once, as NAME=VALUE or 'NAME=VALUE WITH SPACES'. Or use: "
        f"paceline service update {edit.service.name} --NAME VALUE"
    )
    try:
        words = shlex.split(_text_of(edit.after, edit.service))
    except ValueError:
        yield Fault(message=f"{subject} end inside quotes, or with a backslash", advice=advice)
        return
    given = [each.partition("=")[0] for each in words]
    for word, name in dict(zip(words, given, strict=True)).items():
        if word not in old and not re.match(r"[^\s=-][^\s=]*=", word):
            yield Fault(message=f"{subject} have '{word}', which is not NAME=VALUE", advice=advice)
        elif word not in old and given.count(name) > 1:
            yield Fault(message=f"{subject} have '{name}' more than once", advice=advice)


def _is_in_record_only(edit: Edit, option: str) -> bool:
    service = edit.service
    if option == WITHOUT_FENCING:
        return True
    if option == PREFER_AFTER:
        return _is_built_in(edit) or service.resources[0] in read_preferences(edit.after)
    has_commands = _is_built_in(edit) and service.kind in names.KINDS
    of_kind = {"web": "sync-files", "unit": LOCAL_DATA}.get(service.kind)
    return has_commands and option in (*_OF_COMMANDS, of_kind)


def _is_built_in(edit: Edit) -> bool:
    return not edit.service.is_of_plugin


def _value_faults(edit: Edit) -> Iterator[Fault]:
    for option, value in edit.changed.items():
        try:
            if value not in ("", "yes") and option in _SWITCHES and _is_built_in(edit):
                yield edit.fault(option, "is either 'yes' or left out", "yes|no")
            elif value and _is_in_record_only(edit, option):
                _check_value(option, value)
        except ValueError as error:
            yield edit.fault(option, f"is invalid: {str(error).removeprefix(f'--{option}: ')}")


def _check_value(option: str, value: str) -> None:
    if value == "none":
        raise ValueError("leave it out instead of writing 'none'")
    if option == PREFER_AFTER:
        parse_check_duration(value)
    elif option == "sync-files" and value not in ("yes", "no"):
        raise ValueError(f"'{value}' is neither yes nor no")
    check_command_options({option: value})


def _effect_faults(edit: Edit) -> Iterator[Fault]:
    for option, value in edit.changed.items():
        if _is_in_record_only(edit, option):
            if option == PREFER_AFTER and value and not edit.service.answers.get(PREFER):
                why = f"has no effect without '{PREFER}'"
                yield edit.fault(option, why, f"{value} --{PREFER} NODE", warns=edit.old is None)
            continue
        known = _has_known_effect(edit, option)
        if known or (known is None and _seems_to_have_effect(edit, option)):
            continue
        given = shlex.quote(value) if value else "no" if option in _SWITCHES else "none"
        why = "has no effect by itself: the resources and constraints do not follow it"
        fault = edit.fault(option, why, given, warns=not _follows_old_value(edit, option))
        if known is None and not value and option in _PARAMETERS:  # It has no value `none`.
            old = edit.old.answers[option] if edit.old else "VALUE"
            fault = replace(
                fault, advice=edit.fault(option, why, shlex.quote(old)).advice, is_guess=True
            )
        elif known is None and option != WARM:  # An update to the recorded value changes nothing.
            advice = fault.advice.replace(":", ", undo that edit, and run:", 1)
            fault = replace(fault, advice=advice, is_guess=True)
        yield fault


def _follows_old_value(edit: Edit, option: str) -> bool:
    service, old = edit.service, edit.old
    if old is None:
        return False
    back = replace(edit, service=replace(service, answers=old.answers), old=service)
    known = _has_known_effect(back, option)
    if known is None:  # A later release records more, so an older export may lack an option.
        return bool(service.answers.get(option)) and _has_same_settings(edit, old)
    return known


def _has_known_effect(edit: Edit, option: str) -> bool | None:
    """Say whether the configuration follows an option; None if only its recipe could tell."""
    service, after, main = edit.service, edit.after, edit.service.resources[0]
    tops = _tops(after, service)
    if option == "nodes":
        return _has_bans(edit)
    if option == NEEDS:
        return _has_orders(edit)
    if option in _ADDRESSES and _is_built_in(edit):
        return _has_addresses(edit, option)
    if option == PREFER and (_is_built_in(edit) or main in read_preferences(after)):
        return _preferred_nodes(after, main) == {service.answers.get(PREFER, "")}
    if option == "stateless" and (_is_built_in(edit) or service.is_warm):
        return any(map(is_marked, tops[:1])) == bool(service.answers.get(option))
    if option == WARM and _is_built_in(edit):
        return any(isinstance(each, Clone) for each in tops[1:]) == service.is_warm
    return None


def _tops(configuration: Configuration, service: Service) -> list[ConfiguredResource]:
    found = {str(each.id): each for each in with_inner(configuration.resources)}
    return [found[each] for each in service.resources]


def _preferred_nodes(configuration: Configuration, main: str) -> set[str]:
    """Return the nodes that the two constraints name; "" if there is no failback."""
    failback = read_preferences(configuration).get(main)
    starts = (
        str(each.node)
        for each in configuration.constraints
        if isinstance(each, LocationConstraint) and each.id == preference_ids(main)[0]
    )
    return {failback.node if failback else "", *starts}


def _has_bans(edit: Edit) -> bool:
    ids, main = {str(x.id) for x in edit.after.constraints}, edit.service.resources[0]
    nodes = {str(each.name) for each in edit.after.nodes}
    allowed = {*edit.service.nodes} or nodes
    were = ({*edit.old.nodes} or nodes) if edit.old else nodes
    follows = all((ban_id(main, x) in ids) != (x in allowed) for x in (allowed ^ were) & nodes)
    return follows and allowed - were <= nodes


def _has_orders(edit: Edit) -> bool:
    service, ids = edit.service, {str(x.id) for x in edit.after.constraints}
    services = read_services(edit.after)
    for name in {*service.needs} ^ {*(edit.old.needs if edit.old else ())}:
        firsts = awaited_resources(edit.after, services[name]) if name in services else {}
        if any(need_id(service, each) in ids for each in firsts) != (name in service.needs):
            return False
    return True


def _has_addresses(edit: Edit, option: str) -> bool:
    tops = _tops(edit.after, edit.service)
    ips, values = virtual_ips(tops), _parameters(tops)
    present = {*ips.values(), *(f"{ip}/{values.get((x, 'cidr_netmask'))}" for x, ip in ips.items())}
    new, old = (_addresses(each, option) for each in (edit.service, edit.old))
    kept = {x.partition("/")[0] for each in _ADDRESSES for x in _addresses(edit.service, each)}
    gone = {each.partition("/")[0] for each in old} - kept
    return new - old <= present and not gone & present


def _addresses(service: Service | None, option: str) -> set[str]:
    return {*service.answers.get(option, "").lower().split(",")} - {""} if service else set()


def _parameters(tops: list[ConfiguredResource]) -> Mapping[tuple[str, str], str]:
    """Return each primitive's parameters by its id and their name, and its agent by ""."""
    found = {}
    for each in primitives_in(tops):
        found[str(each.id), ""] = each.agent.agent_type
        found |= {(str(each.id), name): value for x in each.parameters for name, value in x.pairs}
    return found


def _seems_to_have_effect(edit: Edit, option: str) -> bool:
    """Look for the value in the parameters and checks; else for any change that may be its."""
    service, old = edit.service, edit.old
    if option in _PARAMETERS and _is_built_in(edit) and service.answers.get(option):
        return _has_parameter(edit, option)
    if old is None:
        return option != "port" or not _is_built_in(edit) or _has_port(edit)
    tops = _tops(edit.after, service)
    ips = virtual_ips(tops)
    values = (value for (resource, _), value in _parameters(tops).items() if resource not in ips)
    text = " ".join((*values, *check_urls(edit.after, service)))
    has_new, has_old = (_has_value(text, each.answers.get(option, "")) for each in (service, old))
    if has_new or has_old:
        return has_new
    return not _has_same_settings(edit, old)


def _has_parameter(edit: Edit, option: str) -> bool:
    """Say whether the resources have what their recipe makes of an option."""
    name, value = _PARAMETERS[option], parameter_value(option, edit.service.answers[option])
    parameters = _parameters(_tops(edit.after, edit.service))
    found = {_plain(each) for (_, key), each in parameters.items() if key == name}
    return _plain(value) in (found or {"none"})


def _plain(value: str) -> str:
    return normpath(value).removesuffix(".service")


def _has_port(edit: Edit) -> bool:
    """Say whether a check of the kind that the recipe makes has the port, or there is none."""
    schemes = ("http:", "https:") if edit.service.kind == "web" else ("tcp:", "postgresql:")
    urls = [each for each in check_urls(edit.after, edit.service) if each.startswith(schemes)]
    return not urls or edit.service.answers["port"] in {str(parse_target(x).port) for x in urls}


def _has_same_settings(edit: Edit, old: Service) -> bool:
    return _settings(edit.after, edit.service) == _settings(edit.before, old)


def check_urls(configuration: Configuration, service: Service) -> list[str]:
    """Return the URLs of a service's checks."""
    return [each.url for each in read_all_checks(configuration).get(service.resources[0], ())]


def _settings(configuration: Configuration, service: Service) -> list[object]:
    """Return what a recipe can make of an option. Built-in ones change no more than parameters."""
    tops = _tops(configuration, service)
    found: list[object] = [_parameters(tops), check_urls(configuration, service)]
    if service.is_of_plugin:
        found += ({**own_meta(each), OPTIONS: ""} for each in with_inner(tops))
        operations = (x for each in primitives_in(tops) for x in each.operations)
        found.append({(x.name, x.interval_ms, frozenset(x.attributes)) for x in operations})
        found.append({each.id for each in configuration.constraints})
    return found


def _has_value(text: str, value: str) -> bool:
    is_telling = value not in ("", "yes", "no")
    return is_telling and bool(re.search(rf"(?<![\w.-]){re.escape(value)}(?![\w-])", text))
