"""Ask a BMC by IPMI and a libvirt host by ssh for their machines, and run a fence agent."""

import re
import socket
from collections.abc import Mapping

from msgspec.structs import replace

from paceline.adapters.setup.programs import Programs
from paceline.model.errors import refusal
from paceline.ports.agents import AgentAnswer, AgentMetadataError, AgentRun, AgentRunner
from paceline.ports.setup_calls import (
    DeviceError,
    Parameters,
    Plug,
    PlugsRead,
    PowerAgent,
    PowerRead,
    ReadPlugs,
)

AGENT_MS_MAX = 60_000
CONNECT_S_MAX = 10
_CIPHERS = ("3", "17")
"""Old BMCs know only suite 3, and hardened ones only 17. Some ignore a request for the other."""
_IPMI_LEVEL_ERRORS = re.compile(
    r"unauthorized role|invalid role|Privilege Level to \w+ failed", re.I
)
_IPMI_LOGIN_ERRORS = re.compile(
    f"unauthorized name|HMAC is invalid|password is longer|{_IPMI_LEVEL_ERRORS.pattern}", re.I
)
_STATUS_OFF = 2
_SSH_PORT = 22


def ipmi_plugs(request: ReadPlugs, programs: Programs) -> PlugsRead:
    """Return the BMC's one machine, and the cipher suite that works."""
    parameters = dict(request.parameters)
    port, said = parameters.get("ipport", "623"), ""
    login = ("-I", "lanplus", "-H", parameters["ip"], "-p", port, "-U", parameters["username"])
    password = {"IPMI_PASSWORD": parameters.get("password", "")}
    for cipher in _CIPHERS:
        words: tuple[str, ...] = (*login, "-E", "-C", cipher, "-N", "2", "-R", "2")
        words += ("-L", "OPERATOR") if "privlvl" in parameters else ()
        done = programs.run(
            "ipmitool", *words, "-v", "chassis", "power", "status", variables=password
        )
        said = (done.err + done.out).decode(errors="replace")
        if done.rc == 0:
            # Get System GUID, unparsed: ipmitool's releases differ in the byte order they guess.
            guid = programs.run("ipmitool", *words, "raw", "0x06", "0x37", variables=password)
            plug = Plug(id="", uuid=guid.out.decode(errors="replace").strip())
            level = [(name, value) for name, value in parameters.items() if name == "privlvl"]
            return PlugsRead(plugs=(plug,), parameters=(("cipher", cipher), *level))
        if _IPMI_LEVEL_ERRORS.search(said) and "privlvl" not in parameters:
            as_operator = (*request.parameters, ("privlvl", "operator"))
            return ipmi_plugs(replace(request, parameters=as_operator), programs)
        if found := _IPMI_LOGIN_ERRORS.search(said):
            message = (
                "the user name or the password is wrong, or the user is not at least an operator"
            )
            raise refusal(DeviceError.LOGIN, f"{message} ({found[0]})")
        if "Get Auth Capabilities error" in said or "Address lookup" in said:
            raise refusal(DeviceError.UNREACHABLE, f"no answer to IPMI on port {port}/udp")
    raise refusal(DeviceError.OTHER, f"ipmitool failed: {_last_words(said)}")


def libvirt_plugs(request: ReadPlugs, agents: AgentRunner) -> PlugsRead:
    """Return the host's domains by name, and by UUID those that were asked for."""
    parameters = dict(request.parameters)
    _check_port(parameters)
    # Without the agent's own timeouts it would wait forever at a second password prompt.
    patient = (*request.parameters, ("disable_timeout", "false"), ("login_timeout", "15"),
               ("shell_timeout", "15"))  # fmt: skip
    listed = _run_agent(agents, request.agent, "list", patient)
    if listed.rc != 0:
        message = f"the ssh login failed ({_last_words(listed.err)})"
        raise refusal(DeviceError.LOGIN, message)
    names = (line.rpartition(",")[0] for line in listed.out.splitlines())
    plugs = [Plug(id=name, name=name) for name in names if name]
    for uuid in request.uuids:
        if _run_agent(agents, request.agent, "status", (*patient, ("plug", uuid))).rc == 0:
            plugs.append(Plug(id=uuid, uuid=uuid))
    if not plugs:
        # The agent lists nothing, and succeeds, also if virsh has failed.
        message = (
            f"'virsh list --all' shows no domains to the user '{parameters['username']}'. Check "
            "that libvirtd is running, and that this user's default URI is qemu:///system"
        )
        raise refusal(DeviceError.OTHER, message)
    return PlugsRead(plugs=tuple(plugs))


def read_power(agents: AgentRunner, agent: PowerAgent, parameters: Parameters) -> PowerRead:
    """Run `status` as the cluster would run the agent. Raises InvalidRequestError."""
    answer = _run_agent(agents, agent, "status", parameters)
    if answer.rc in (0, _STATUS_OFF) and "Status: " in answer.out:
        return PowerRead(is_on=answer.rc == 0)
    why = "it timed out" if answer.has_timed_out else _last_words(answer.err or answer.out)
    raise refusal(DeviceError.OTHER, f"'{agent.value} --action=status' failed: {why}")


def _run_agent(
    agents: AgentRunner, agent: PowerAgent, task: str, parameters: Parameters
) -> AgentAnswer:
    run = AgentRun("stonith", "", agent.value, task, "init", parameters, timeout_ms=AGENT_MS_MAX)
    try:
        return agents.run(run)
    except AgentMetadataError as error:
        raise refusal(DeviceError.OTHER, str(error)) from error


def _check_port(parameters: Mapping[str, str]) -> None:
    port = int(parameters.get("ipport", _SSH_PORT))
    try:
        socket.create_connection((parameters["ip"], port), CONNECT_S_MAX).close()
    except OSError as error:
        message = f"no connection to port {port}/tcp: {error.strerror or error}"
        raise refusal(DeviceError.UNREACHABLE, message) from error


def _last_words(output: str) -> str:
    """Return the last line that says something, without a fence agent's time and level."""
    lines = (re.sub(r"^[\d\s:,-]+ERROR: ", "", line).strip() for line in output.splitlines())
    said = [line for line in lines if line and not line.startswith("Please use '-h'")]
    return said[-1] if said else "no output"
