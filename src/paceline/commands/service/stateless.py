"""The option `--stateless`: a service's addresses move without fencing (ADR 26).

The mark on the group is the only state. `model.stateless` says when it counts.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache
from ipaddress import ip_interface

from paceline.cib.parse.document import read_configuration
from paceline.commands.peers.checks import read_facts
from paceline.commands.request.questions import ask_yes_no, is_in_dialogue
from paceline.commands.service.addresses import find_interface
from paceline.commands.service.parts import Meta, Words, render
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, addresses_in
from paceline.model.corosync.platforms import CLOUDS
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.resource_tree import with_inner
from paceline.model.stateless import STATELESS, is_marked, why_not_stateless
from paceline.ports.host_calls import InspectHost, RunProgram

HELP = (
    "Move the address of a lost node in about 1 s, without waiting for fencing; two nodes can "
    "then hold it after a pause or a network split"
)
OPTION = Option(
    name="stateless",
    label="Move the address without waiting for fencing",
    help=f"{HELP}. It implies --warm",
    type=OptionType.SWITCH,
)
CANNOT = "cannot-be-stateless"
_QUESTION = (
    "Move the address of a lost node in about 1 s, without waiting for fencing, although two nodes "
    "can then hold it after a pause or a network split?"
)
_GATEWAY = re.compile(r"\bvia (?:inet6? )?\S+ dev (\S+)")


def refusal_for_kind(kind: str) -> InvalidRequestError:
    """Return the error for the option with a kind that lacks it."""
    return refusal(
        CANNOT,
        f"--stateless is not for a service of the kind '{kind}': it can have data, "
        "and only fencing makes sure that a lost node no longer writes to it",
        advice="  Repeat the command without --stateless.",
    )


def check_possible(job: Job, plan: Plan) -> None:
    """Raise InvalidRequestError if a stateless service has what only one node may have."""
    if job.answers[OPTION.name] and (why := _why_fenced(plan)):
        advice = "  Leave out --stateless, or end it with --stateless=no."
        raise refusal(CANNOT, f"service '{job.name}' cannot be stateless: {why}", advice=advice)


def _why_fenced(plan: Plan) -> str:
    if plan.has_disk:
        return "only fencing makes sure that a lost node no longer writes to its disk"
    if plan.timers:
        return "only fencing makes sure that a lost node no longer runs its timers"
    return ""


def with_stateless(job: Job, plan: Plan, *, may_offer: bool) -> Plan:
    """Return a plan with the mark if that is chosen. With `may_offer`, a dialogue asks."""
    is_stateless = _choose(job, plan, may_offer=may_offer)

    def check_result(document: bytes) -> None:
        plan.check_result(document)
        _check_result(job, plan, document)

    return replace(
        plan,
        parts=(*plan.parts, _mark(job, is_stateless=True)) if is_stateless else plan.parts,
        cold_parts=plan.cold_parts or plan.parts,
        switch=lambda: (*plan.switch(), *_switch(job)),
        check_result=check_result,
        detected={**plan.detected, OPTION.name: "yes" * is_stateless},
    )


def _choose(job: Job, plan: Plan, *, may_offer: bool) -> bool:
    request = job.request
    if request.has(OPTION.name):
        is_chosen = bool(job.answers[OPTION.name])
        for why, advice in _obstacles(job, plan) if is_chosen else ():
            job.error(CANNOT, f"service '{job.name}' cannot be stateless: {why}", advice)
    elif job.is_configured:
        return bool(job.answers[OPTION.name])
    else:
        may_ask = may_offer and is_in_dialogue(request) and not _why_fenced(plan)
        may_ask = may_ask and not any(_obstacles(job, plan))
        is_chosen = may_ask and ask_yes_no(request, OPTION.name, _QUESTION, default=False)
    if is_chosen:
        _warn_without_gateway(job)
    return is_chosen


def _instead(plan: Plan) -> str:
    return "with --warm in place of --stateless" if plan.has_server else "without --stateless"


def _obstacles(job: Job, plan: Plan) -> Iterator[tuple[str, str]]:
    """Yield what rules it out on these nodes, each with the next step."""
    facts = read_facts(job.request, job.ports.open_peers(), job.nodes)
    if node := next((name for name, each in facts.items() if each.platform in CLOUDS), ""):
        yield (
            f"{node} runs on {CLOUDS[facts[node].platform].name}, whose network does not show "
            "whether an address is in use",
            f"Repeat the command {_instead(plan)}.",
        )


def _warn_without_gateway(job: Job) -> None:
    hosts = job.inspect(InspectHost(with_network=True))

    @cache
    def find_routed(node: str, version: int) -> list[str] | None:
        """Return the interfaces that have a gateway; None if that is not known."""
        routes = RunProgram(argv=("ip", f"-{version}", "route", "show", "table", "all"))
        shown = job.hosts.query(node, routes)
        return None if shown.status else _GATEWAY.findall(shown.out)

    for text in addresses_in(job.answers):
        address, lacking = ip_interface(text).ip, []
        for node, host in hosts.items():
            routed = find_routed(node, address.version)
            if routed is not None and find_interface(text, host)[0] not in routed:
                lacking.append(node)
        if lacking:
            job.request.findings.warn(
                "no-gateway",
                f"the network of {address} has no gateway on {', '.join(lacking)}. A node there "
                "can check only its carrier: if it is cut off behind its switch port, it takes the "
                "address too, although no client reaches it.",
            )


def _mark(job: Job, *, is_stateless: bool) -> Meta:
    """Return the meta attribute that sets or removes the mark."""
    return Meta(resource=job.name, values={STATELESS: "true" if is_stateless else ""})


def _switch(job: Job) -> Sequence[Words]:
    """Return the command that marks a configured service as the option asks, if it is needed."""
    resources = with_inner(read_configuration(job.ports.cib.read().document).resources)
    has_mark = any(is_marked(each) for each in resources if each.id == job.name)
    is_wanted = bool(job.answers[OPTION.name])
    is_needed = job.request.has(OPTION.name) and has_mark != is_wanted
    return render(_mark(job, is_stateless=is_wanted)) if is_needed else ()


def _check_result(job: Job, plan: Plan, document: bytes) -> None:
    """Raise InvalidRequestError if this command asks for a mark that would not count."""
    if job.is_configured and not job.request.has(OPTION.name):
        return
    configuration = read_configuration(document)
    for group in (each for each in with_inner(configuration.resources) if each.id == job.name):
        if is_marked(group) and (why := why_not_stateless(configuration, group)):
            raise refusal(
                CANNOT,
                f"service '{job.name}' cannot be stateless: {why}. Only addresses that nothing "
                "else depends on can move without fencing",
                advice=f"  Change that, or repeat the command {_instead(plan)}.\n"
                "  To see the resources and constraints: pcs config",
            )
