"""Plan fencing by a power switch: log in, find the plugs, and run the agent on each node."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from paceline.commands.init.fencing.kinds import PowerKind
from paceline.commands.init.fencing.logins import Switch, ask_again, ask_switches, by_node
from paceline.commands.init.fencing.matching import Match, distinct_uuids, find_plug, listed
from paceline.commands.init.fencing.plan import (
    PASSWORD,
    FencingPlan,
    Site,
    Words,
    check_installed,
    race_delay,
)
from paceline.commands.peers.trouble import report_problem
from paceline.commands.request.questions import ask_value, ask_yes_no
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.peers import PeerProblem, Trouble
from paceline.ports.setup_calls import (
    DeviceError,
    Plug,
    PlugsRead,
    PowerRead,
    ReadPlugs,
    ReadPower,
)

ATTEMPTS_MAX = 3
"""Devices lock an account after a few wrong passwords."""
_ADVICE: Mapping[str, str] = {
    DeviceError.UNREACHABLE: "  check the address (--fence-address), that the service is enabled "
    "there, and the firewalls in between",
    DeviceError.LOGIN: "  check the login (--fence-user, --fence-password-file)",
    DeviceError.CERTIFICATE: "  add its CA to the system's certificates on every node, or use "
    "--fence-insecure",
}


def plan_power(site: Site, name: str, kind: PowerKind) -> FencingPlan:
    """Return the plan for the kind called `name`. Raises InvalidRequestError."""
    package = kind.agent.value.replace("fence_", "fence-agents-").replace("_", "-")
    check_installed(site, {kind.agent.value: package, **{each: each for each in kind.needs}})
    given = by_node(site, "fence-plug")
    switches = ask_switches(site, kind)
    uuids = distinct_uuids({node: machine.has.uuid for node, machine in site.machines.items()})
    matches: dict[str, Match] = {}
    for switch in switches:
        plugs = _read_plugs(site, kind, switch, uuids, given, switches)
        for node in switch.nodes:
            matches[node] = _match(site, kind, node, uuids, plugs, given.get(node, ""))
    _check_distinct(site, kind, switches, matches)
    banned = [
        node
        for switch in switches
        for node in switch.nodes
        if not _check_power(site, kind, switch, node, matches[node])
    ]
    delay = race_delay(site)
    commands: list[Words] = []
    passwords: dict[str, str] = {}
    for switch in switches:
        device = site.device_id(name if len(switches) == 1 and not kind.is_bmc else switch.nodes[0])
        own_delay = delay if site.nodes[0] in switch.nodes else ()
        commands += _commands(kind, switch, device, matches, own_delay)
        commands += [
            ("constraint", "location", device, "avoids", n) for n in banned if n in switch.nodes
        ]
        if switch.existing is None and PASSWORD in switch.parameters:
            passwords[device] = switch.parameters[PASSWORD]
    unconfirmed = tuple(node for node, match in matches.items() if not match.is_confirmed)
    return FencingPlan(passwords=passwords, commands=commands, unconfirmed=unconfirmed)


def _read_plugs(
    site: Site,
    kind: PowerKind,
    switch: Switch,
    uuids: Mapping[str, str],
    given: Mapping[str, str],
    switches: Sequence[Switch],
    attempts: int = ATTEMPTS_MAX,
) -> Sequence[Plug]:
    """Log in from a node that will use the device: a server often cannot reach its own BMC."""
    askers = (site.access.local, *site.nodes)
    asker = next((node for node in askers if node not in switch.nodes), site.access.local)
    call = ReadPlugs(
        agent=kind.agent,
        parameters=tuple(switch.parameters.items()),
        uuids=tuple(uuids[node] for node in switch.nodes if node in uuids),
        names=tuple(given.get(node) or node.partition(".")[0] for node in switch.nodes),
    )
    answer = site.access.ask_each((asker,), call, PlugsRead)[asker]
    if isinstance(answer, PlugsRead):
        switch.parameters |= dict(answer.parameters)
        return answer.plugs
    if answer.code == DeviceError.CERTIFICATE and "ssl_insecure" not in switch.parameters:
        site.request.progress(f"{switch.address}: {answer.detail}")
        question = f"Connect to the {kind.device} without verifying its certificate?"
        if ask_yes_no(site.request, "fence-insecure", question, default=False, is_required=True):
            for each in switches:
                each.parameters["ssl_insecure"] = "1"
            return _read_plugs(site, kind, switch, uuids, given, switches)
    failure = _failure(kind, switch, asker, answer)
    if attempts > 1 and ask_again(site, kind, switch, answer.code, failure.reports[0].message):
        return _read_plugs(site, kind, switch, uuids, given, switches, attempts - 1)
    raise failure


def _match(
    site: Site,
    kind: PowerKind,
    node: str,
    uuids: Mapping[str, str],
    plugs: Sequence[Plug],
    given: str,
) -> Match:
    match = find_plug(node, uuids, plugs, given=given, is_bmc=kind.is_bmc)
    if match is None:
        site.request.progress(f"No plug matches {node}. The {kind.device} has: {listed(plugs)}")
        # The option may name other nodes only.
        options = {k: v for k, v in site.request.options.items() if k != "fence-plug"}
        given = ask_value(replace(site.request, options=options), "fence-plug", f"Plug of {node}")
        return _match(site, kind, node, uuids, plugs, given)
    if given and given not in (match.plug.id, match.plug.name):
        message = f"{node}: using the UUID {match.plug.id} instead of the plug '{given}'"
        site.request.findings.warn("plug-replaced", message)
    return match


def _check_distinct(
    site: Site, kind: PowerKind, switches: Sequence[Switch], matches: Mapping[str, Match]
) -> None:
    """Refuse a plug that is known to belong to another node."""
    owners: dict[tuple[str, str, str], str] = {}
    for device in (each for each in site.devices if each.agent_type == kind.agent):
        old = dict(device.parameters)
        for node in device.hosts:
            plug = old.get(kind.plug_parameter, "") if kind.is_bmc else device.plug_of(node)
            owners[old.get("ip", ""), old.get("ipport", ""), plug] = node
    for switch in switches:
        host, port = switch.parameters["ip"], switch.parameters.get("ipport", "")
        for node in switch.nodes:
            owner = owners.setdefault((host, port, matches[node].plug.id), node)
            if kind.is_bmc and owner == node and not matches[node].is_confirmed:
                reported = (n for n, m in site.machines.items() if m.has.bmc_address == host)
                owner = next(reported, node)
            if owner != node:
                what = "BMC" if kind.is_bmc else f"plug '{matches[node].plug.id}'"
                message = f"cannot fence {node}: the {what} at {switch.address} is that of {owner}"
                raise refusal("wrong-plug", message)


def _check_power(site: Site, kind: PowerKind, switch: Switch, node: str, match: Match) -> bool:
    """Run the agent on each node. Return whether the device also works from `node` itself."""
    parameters = dict(switch.parameters)
    if kind.plug_parameter:
        parameters[kind.plug_parameter] = match.plug.id
    call = ReadPower(agent=kind.agent, parameters=tuple(parameters.items()))
    others = [each for each in site.nodes if each != node]
    is_own = len(switch.nodes) == 1 and switch.existing is None
    answers = site.access.ask_each(site.nodes if is_own else others, call, PowerRead)
    where = f"{kind.device} {switch.address}" + f", plug {match.plug.id}" * (not kind.is_bmc)
    for asker in others:
        answer = answers[asker]
        if isinstance(answer, PeerProblem):
            raise _failure(kind, switch, asker, answer)
        if not answer.is_on:
            why = f"{where} reports that the power is off, so it controls another machine"
            raise refusal("wrong-plug", f"cannot fence {node}: {why}")
    how = "confirmed by UUID" if match.is_confirmed else "not confirmed by a UUID"
    site.request.progress(f"{node}: {where} works from {', '.join(others)} ({how})")
    return not isinstance(answers.get(node), PeerProblem)


def _failure(
    kind: PowerKind, switch: Switch, asker: str, found: PeerProblem
) -> InvalidRequestError:
    if found.trouble is not Trouble.REFUSED_CALL:
        return InvalidRequestError(report_problem(asker, found))
    message = f"{asker} cannot use the {kind.device} at {switch.address}: {found.detail}"
    return refusal(found.code, message, advice=_ADVICE.get(found.code, ""))


def _commands(
    kind: PowerKind, switch: Switch, device: str, matches: Mapping[str, Match], delay: Words
) -> Iterator[Words]:
    plugs = {node: matches[node].plug.id for node in switch.nodes}
    if (old := switch.existing) is not None:
        plugs = {node: old.plug_of(node) for node in old.hosts} | plugs
        yield "stonith", "update", old.id, _host_map(plugs)
        return
    parameters = dict(switch.parameters)
    if PASSWORD in parameters:
        parameters[PASSWORD] = SECRET_WORD
    if kind.is_bmc and kind.plug_parameter:
        parameters[kind.plug_parameter] = plugs[switch.nodes[0]]
    hosts = f"pcmk_host_list={switch.nodes[0]}" if kind.is_bmc else _host_map(plugs)
    pairs = (f"{name}={value}" for name, value in parameters.items())
    yield "stonith", "create", device, kind.agent.value, *pairs, hosts, *delay


def _host_map(plugs: Mapping[str, str]) -> str:
    escaped = {node: re.sub(r"([\s;:=\\])", r"\\\1", plug) for node, plug in plugs.items()}
    return "pcmk_host_map=" + ";".join(f"{node}:{plug}" for node, plug in escaped.items())
