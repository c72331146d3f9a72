"""Ask for the address and the login of each power switch, unless they are known."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from paceline.cib.fencing.devices import FenceDevice
from paceline.commands.host import parse_address
from paceline.commands.init.fencing.kinds import PowerKind
from paceline.commands.init.fencing.plan import PASSWORD, Site
from paceline.commands.request.questions import ask_secret, ask_secrets, ask_value
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.node_name import find_name, is_node_name
from paceline.ports.node_calls import FileName, secret_instance
from paceline.ports.setup_calls import PARAMETER_PATTERNS, DeviceError

_LOGIN_OPTIONS = ("fence-user", "fence-password-file", "fence-key", "fence-insecure")


@dataclass(slots=True, kw_only=True)
class Switch:
    """One fence device: its nodes, and the agent's parameters as they become known."""

    address: str
    nodes: tuple[str, ...]
    parameters: dict[str, str] = field(repr=False)
    existing: FenceDevice | None = None
    """The configured device that gets more nodes, if no new one is needed."""


def by_node(site: Site, option: str) -> dict[str, str]:
    """Return the values of `--OPTION VALUE` or `--OPTION NODE=VALUE,...`, by target."""
    text = site.request.value(option)
    if text is None:
        return {}
    if "=" not in text:
        return dict.fromkeys(site.targets, text)
    values = {}
    for pair in text.split(","):
        name, _, value = pair.partition("=")
        if (node := find_name(name, site.nodes)) is None or not value or node in values:
            message = f"--{option}: '{pair}' is not NODE=VALUE for one of {', '.join(site.nodes)}"
            raise refusal("invalid-answer", message)
        values[node] = value
    return values


def ask_switches(site: Site, kind: PowerKind) -> list[Switch]:
    """Return the devices for the targets, with their logins."""
    known = [device for device in site.devices if device.agent_type == kind.agent]
    addresses = _ask_addresses(site, kind, known)
    groups: dict[str, list[str]] = {}
    for node, address in addresses.items():
        groups.setdefault(node if kind.is_bmc else address, []).append(node)
    switches = [_switch(site, kind, addresses[nodes[0]], nodes, known) for nodes in groups.values()]
    if new := [switch for switch in switches if switch.existing is None]:
        _ask_logins(site, kind, new, known)
    return switches


def _ask_addresses(site: Site, kind: PowerKind, known: Sequence[FenceDevice]) -> dict[str, str]:
    request, addresses = site.request, by_node(site, "fence-address")
    for address in addresses.values():
        if problem := _address_problem(address):
            raise refusal("invalid-answer", f"--fence-address: {problem}")
    last = _address_of(known[0]) if known and not kind.is_bmc else None
    for node in site.targets:
        found = site.machines[node].has.bmc_address if kind.is_bmc else ""
        if node in addresses:
            continue
        if found or (last and kind.is_central):
            addresses[node] = found or last or ""
            continue
        if request.has("fence-address"):
            raise refusal("answer-missing", f"--fence-address names no {kind.device} for {node}")
        question = f"Address of the {kind.device}" + f" of {node}" * (not kind.is_central)
        addresses[node] = ask_value(
            request, "fence-address", question, default=last, find_problem=_address_problem,
            is_required=_lacks_secret(site),
        )  # fmt: skip
        last = None if kind.is_bmc else addresses[node]
    return {node: addresses[node] for node in site.targets}


def _address_problem(address: str) -> str:
    try:
        host, _ = parse_address(address)
    except InvalidRequestError as error:
        return str(error)
    is_valid = is_node_name(host) and PARAMETER_PATTERNS["ip"].fullmatch(host)
    return "" if is_valid else f"'{address}' is not HOST or HOST:PORT"


def _address_of(device: FenceDevice) -> str:
    given = dict(device.parameters)
    host, port = given.get("ip", ""), given.get("ipport")
    return host if port is None else f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _switch(
    site: Site, kind: PowerKind, address: str, nodes: Sequence[str], known: Sequence[FenceDevice]
) -> Switch:
    is_extensible = not kind.is_bmc and not any(map(site.request.has, _LOGIN_OPTIONS))
    for device in known if is_extensible else ():
        if _address_of(device) == address and (login := _find_login(site, device)):
            return Switch(address=address, nodes=tuple(nodes), parameters=login, existing=device)
    host, port = parse_address(address, 0)
    parameters = {"ip": host, **({"ipport": str(port)} if port else {}), **dict(kind.parameters)}
    return Switch(address=address, nodes=tuple(nodes), parameters=parameters)


def _find_login(site: Site, device: FenceDevice) -> dict[str, str] | None:
    """Return a device's parameters with its password; None if it has others than `init` sets."""
    parameters = dict(device.parameters)
    if parameters.get(PASSWORD) == SECRET_WORD:
        files, instance = site.ports.open_node().files, secret_instance(device.id, PASSWORD)
        parameters[PASSWORD] = (files.read(FileName.RESOURCE_SECRET, instance) or b"").decode()
    return parameters if parameters.keys() <= PARAMETER_PATTERNS.keys() else None


def _ask_logins(
    site: Site, kind: PowerKind, switches: Sequence[Switch], known: Sequence[FenceDevice]
) -> None:
    request = site.request
    usual = dict(known[0].parameters).get("username") if known else kind.user
    question = f"User name on the {kind.device}"
    user = _ask_parameter(site, "fence-user", question, "username", usual)
    logins: Sequence[Mapping[str, str]]
    if request.has("fence-key"):
        if request.has("fence-password-file"):
            raise refusal("invalid-answer", "use either --fence-key or --fence-password-file")
        key = _ask_parameter(site, "fence-key", "Private key", "identity_file", None)
        logins = [{"identity_file": key}] * len(switches)
    else:
        questions = [f"Password of {user} on {switch.address}" for switch in switches]
        passwords = ask_secrets(request, site.ports, "fence-password-file", questions)
        logins = [{PASSWORD: password} for password in passwords]
    for switch, login in zip(switches, logins, strict=True):
        switch.parameters |= {"username": user, **login}


def ask_again(site: Site, kind: PowerKind, switch: Switch, code: str, message: str) -> bool:
    """After a slip on a terminal, ask for what may be wrong; say whether that was done."""
    request, parameters = site.request, switch.parameters
    option = {
        DeviceError.LOGIN.value: "fence-password-file",
        DeviceError.UNREACHABLE: "fence-address",
    }
    if (
        not request.is_terminal
        or switch.existing
        or code not in option
        or request.has(option[code])
    ):
        return False
    if code == DeviceError.LOGIN and PASSWORD not in parameters:
        return False
    request.progress(message)
    if code == DeviceError.UNREACHABLE:
        question = f"Address of the {kind.device}" + f" of {switch.nodes[0]}" * kind.is_bmc
        switch.address = ask_value(
            request, option[code], question, default=switch.address, find_problem=_address_problem,
            is_required=True,
        )  # fmt: skip
        parameters["ip"], port = parse_address(switch.address, 0)
        parameters.pop("ipport", None)
        parameters |= {"ipport": str(port)} if port else {}
        return True
    question = f"User name on the {kind.device}"
    user = _ask_parameter(site, "fence-user", question, "username", parameters["username"])
    password = ask_secret(
        request, site.ports, option[code], f"Password of {user} on {switch.address}"
    )
    parameters |= {"username": user, PASSWORD: password}
    return True


def _ask_parameter(site: Site, option: str, question: str, name: str, default: str | None) -> str:
    def find_problem(answer: str) -> str:
        what = "an absolute path without spaces" if name == "identity_file" else "a user name"
        return "" if PARAMETER_PATTERNS[name].fullmatch(answer) else f"'{answer}' is not {what}"

    return ask_value(
        site.request, option, question, default=default, find_problem=find_problem,
        is_required=_lacks_secret(site),
    )  # fmt: skip


def _lacks_secret(site: Site) -> bool:
    return not any(map(site.request.has, ("fence-password-file", "fence-key")))
