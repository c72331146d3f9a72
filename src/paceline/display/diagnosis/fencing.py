"""Diagnose a failed fencing, and a fence device that fails its start or monitor."""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from shlex import join

from paceline.display.diagnosis.advice import ADVICE, Advice
from paceline.display.diagnosis.case import Case
from paceline.display.diagnosis.changes import with_change
from paceline.display.problems import make_sure_off_text
from paceline.model.agents.diagnosis import Diagnosis, FailureKind
from paceline.model.agents.symptoms import cleaned, find_symptoms
from paceline.model.config_change import ConfigChange
from paceline.model.configuration import Configuration, find_effective_primitive
from paceline.model.health.problem import Remedy
from paceline.model.identifiers import NodeName, ResourceId
from paceline.model.state import FailedOperation
from paceline.model.status import FencingRecord

REFUSAL_MS_MAX = 7000
"""Fence agents print the same line for a refused login and for a device that is silent. A refusal
comes at once, while ipmitool, the quickest to give up, waits at least 8 s for an answer."""
_ANSWER = (
    r"(?:^|; )([^\s:;]+): (?:(\w+) failed after (\d+)\.(\d) s \((.*?)\)(?=; |$)"
    r"|(it does not know \S+?|its host list has no \S+?)(?=; |$))"
)
"""One failure in the text that `replica.member.fencing.summary` puts on record."""
_NO_STATUS = "correct plug status"
_NO_LOGIN = r"connect/login|unable to establish|correct privileges|login password"
_NO_PLUG = r"(?i)does not know|host list has no|VM UUID|(?:no such|unknown) (?:plug|node|domain|vm)"
_SILENT = r"no answer within|Connection lost|^timed-out$"
_PLUG_PARAMETERS = ("plug", "port", "pcmk_host_map")


def diagnose_fencing(
    record: FencingRecord,
    configuration: Configuration,
    *,
    find_change: Callable[[str], ConfigChange | None] = lambda _device: None,
) -> Diagnosis:
    """Return why a fencing failed; `find_change` gives a device's change just before."""
    target = record.target
    answers = list(re.finditer(_ANSWER, record.exit_reason))
    if not answers:
        text = f"Give {target} a fence device, or correct pcmk_host_list (see pcs stonith config)"
        has_none = "no fence device" in record.exit_reason
        return Diagnosis(
            kind=FailureKind.WRONG_PLUG if has_none else FailureKind.UNKNOWN,
            cause=record.exit_reason or "no reason was given",
            remedies=(Remedy(text=text),) if has_none else (),
        )
    # A device that tried and failed says more than one that is meant for other nodes.
    answer = max(reversed(answers), key=lambda each: bool(each[2]))
    device, task, seconds, tenths, said, unknown = answer.groups("")
    lines = tuple(map(cleaned, (said or unknown).split(" | ")))
    node = NodeName(record.executor or "another node")
    case = Case(
        failure=FailedOperation(
            resource=ResourceId(device), node=node, operation_key="", task=task
        ),
        primitive=find_effective_primitive(configuration, device),
        nodes=(node,),
    )
    exec_ms = int(seconds or 0) * 1000 + int(tenths or 0) * 100
    kind, line, (cause, fixes) = device_advice(case, lines, exec_ms, target)
    if not fixes:
        log = join(("paceline", "agent-log", device))
        fixes = (Remedy(text=f"On {node}, read the whole output and fix the cause", command=log),)
    found = Diagnosis(
        kind=kind,
        cause=f"{device}: {cause}",
        evidence=tuple(dict.fromkeys(filter(None, (line, *lines)))),
        remedies=tuple(fixes),
    )
    return with_change(found, case, find_change(device), 0)


def confirm_remedy(*targets: str, is_first: bool = False, has_quorum: bool = True) -> Remedy:
    """Return the one command with which the cluster goes on without nodes that are off.

    Under the name `pcs` it does not lower the expected votes.
    """
    who = targets[0] if len(targets) == 1 else f"each of {', '.join(targets)}"
    return Remedy(
        text=f"{make_sure_off_text(who)}. Only then confirm that it is off",
        command=join(("pcs" if has_quorum else "paceline", "stonith", "confirm", *targets)),
        warning=f"If {' or '.join(targets)} is still running, this can corrupt data",
        is_first=is_first,
    )


def device_advice(
    case: Case, lines: Sequence[str], exec_ms: int, target: str = ""
) -> tuple[FailureKind, str, Advice]:
    """Return the kind of a fence agent's failure, the line that shows it, and the advice."""
    kind, line = _symptom(case, lines, exec_ms, target)
    parameters = case.parameters
    address = parameters.get("ip") or parameters.get("ipaddr") or "the device"
    update = case.command("update")
    if kind is FailureKind.LOGIN_FAILED:
        text = f"Correct the login: {update} username=USER password=PASSWORD"
        other = f"If the login is right, check the address ({address}) and the account's rights"
        return kind, line, (f"cannot log in to {address}", (Remedy(text=text), Remedy(text=other)))
    if kind is FailureKind.UNREACHABLE:
        text = f"Check the power and network of {address}, and the firewall on the way to it"
        other = f"Or correct its address: {update} ip=ADDRESS"
        return kind, line, (f"{address} does not answer", (Remedy(text=text), Remedy(text=other)))
    if kind is FailureKind.WRONG_PLUG:
        name = next((each for each in _PLUG_PARAMETERS if each in parameters), "")
        what = case.setting(name) if name else f"a plug named {target}"
        setting = f"{name}=VALUE" if name else f"pcmk_host_map={target}:PLUG"
        text = f"Correct the plug: {update} {setting} (the agent's list action shows them)"
        return kind, line, (f"{address} does not know {what}", (Remedy(text=text),))
    if kind is FailureKind.TIMEOUT:
        task, seconds = case.failure.task, max(120, 2 * exec_ms // 1000)
        text = f"If the device is only slow, give it {seconds}s"
        command = case.command("update", f"pcmk_{task}_timeout={seconds}s")
        cause = f"{address} did not switch the power in time"
        return kind, line, (cause, (Remedy(text=text, command=command),))
    return kind, line, ADVICE[kind](replace(case, line=line))


def may_be_wrong_plug(agent: str, line: str) -> bool:
    """Return whether an agent's error can mean that its device does not know the plug."""
    # A BMC has no plugs, and its agent reports a refused login as a missing status.
    is_bmc = re.search("ipmi|ilo[3-9]$|idrac$|imm$", agent)
    return bool(re.search(_NO_PLUG, line)) or (_NO_STATUS in line and not is_bmc)


def _symptom(
    case: Case, lines: Sequence[str], exec_ms: int, target: str
) -> tuple[FailureKind, str]:
    def find(pattern: str) -> str:
        return next((each for each in lines if re.search(pattern, each)), "")

    if line := find(_NO_PLUG):
        return FailureKind.WRONG_PLUG, line
    if line := find("Timed out waiting to power"):
        return FailureKind.TIMEOUT, line
    if line := find("^fence agent .* is not installed"):
        return FailureKind.MISSING_AGENT, line
    telling = (each for each in lines if not re.search(f"{_NO_STATUS}|{_NO_LOGIN}", each))
    if symptom := next(find_symptoms(telling), None):
        return symptom
    if line := find(_SILENT):
        return FailureKind.UNREACHABLE, line
    line = find(_NO_STATUS) or find(_NO_LOGIN)
    if not line:
        return FailureKind.UNKNOWN, lines[-1] if lines else ""
    if exec_ms > REFUSAL_MS_MAX:
        return FailureKind.UNREACHABLE, line
    has_plug = target or any(each in case.parameters for each in ("plug", "port"))
    is_plug = has_plug and may_be_wrong_plug(case.agent, line)
    return FailureKind.WRONG_PLUG if is_plug else FailureKind.LOGIN_FAILED, line
