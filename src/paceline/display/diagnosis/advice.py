"""The cause and the fix for each kind of failure of a resource.

A remedy has a command only if running it as printed is the fix. A command that needs a value from
the user, or only shows something, is part of the text.
"""

import re
from collections.abc import Callable, Mapping

from paceline.display.diagnosis.case import Case
from paceline.model.agents.diagnosis import FailureKind
from paceline.model.agents.symptoms import find_port
from paceline.model.configuration import Operation
from paceline.model.health.problem import Remedy
from paceline.model.values.durations import format_duration, parse_duration_ms

Advice = tuple[str, tuple[Remedy, ...]]
"""The cause, and the remedies that come before the cleanup."""
RAISED_TIMEOUT_MS_MIN = 60_000
"""The agent was killed, so nobody knows how long it needs. A generous timeout costs little."""
_DISK_PARAMETERS = ("device", "vgname", "volgrpname", "raiddev")


def correct(case: Case, name: str, *, lead: str = "Correct") -> Remedy:
    """Return the advice to give a parameter another value."""
    return Remedy(text=f"{lead} the parameter: {case.command('update', f'{name}=VALUE')}")


def _fix(case: Case, text: str, parameter: str = "") -> tuple[Remedy, ...]:
    """Return a manual step on the nodes, and the alternative of correcting a parameter."""
    on_nodes = Remedy(text=f"On {case.where}, {text}")
    return (on_nodes, correct(case, parameter, lead="Or correct")) if parameter else (on_nodes,)


def _named(case: Case, thing: str) -> tuple[str, str]:
    """Return a thing, as `name=value` if a parameter names it, and that parameter."""
    name = next((name for name, value in case.parameters.items() if value == thing), "")
    return (case.setting(name), name) if name and thing else (thing, "")


def _bad_parameter(case: Case) -> Advice:
    if name := case.find_parameter():
        return f"the parameter {case.setting(name)} is not valid", (correct(case, name),)
    text = f"Correct the parameters: {case.command('update')} NAME=VALUE"
    if case.agent:
        text += f" (see pcs resource describe {case.agent})"
    return f"a parameter is wrong or missing{_quoted(case.line)}", (Remedy(text=text),)


def _missing_agent(case: Case) -> Advice:
    if case.agent.startswith(("systemd:", "service:", "lsb:")):
        what = f"the service {case.agent.partition(':')[2]}"
        fix = f"install {what}, or unmask it"
    else:
        what = f"the agent {case.agent.removeprefix('stonith:')}".strip()
        fix = f"install {what}"
    return f"{what} is not installed on {case.where}", _fix(case, fix)


def _broken_agent(case: Case) -> Advice:
    path, _, fault = case.line.removeprefix("cannot run ").partition(": it ")
    fault, _, command = fault.partition(" (to fix it: ")
    fix = f"repair it: {command.removesuffix(')')}" if command else f"correct {path}"
    return f"the agent {case.agent} cannot run on {case.where}: it {fault}", _fix(case, fix)


def _missing_program(case: Case) -> Advice:
    patterns = (
        r"find (?:command|executable):? (\S+?):?(?:\s|$)",
        r"(\S+): (?:command )?not found",
        r"(\S+) (?:binary|program|executable) not found",
    )
    found = next(filter(None, (re.search(each, case.line) for each in patterns)), None)
    program = found[1] if found else case.path
    if not program:
        return f"a program is missing on {case.where}", _fix(case, "install the missing program")
    what, name = _named(case, program)
    cause = f"the program {what} is not installed on {case.where}"
    return cause, _fix(case, f"install {program}", name)


def _missing_file(case: Case) -> Advice:
    path = case.path
    what, name = _named(case, path)
    is_written = re.search("creat|touch|writ", case.line.replace(path, "")) or (
        "open" in case.line and re.search(r"/logs?/|\.(?:log|pid)$", path)
    )
    if path.count("/") > 1 and is_written:
        cause = f"the directory for {what} does not exist on {case.where}"
        return cause, _fix(case, f"create or mount {path.rpartition('/')[0]}", name)
    cause = f"{what or 'a file'} does not exist on {case.where}"
    if name and len(case.nodes) > 1:  # What no node has is more likely a typing error.
        create = Remedy(text=f"Or create {path} on {case.where}")
        return cause, (correct(case, name), create)
    return cause, _fix(case, f"create or restore {path or 'the missing file'}", name)


def _missing_device(case: Case) -> Advice:
    disks = (each for each in _DISK_PARAMETERS if each in case.parameters)
    name = next(disks, "") or case.find_parameter()
    what = case.setting(name) if name else case.path or "a device"
    fix = "attach the device (lsblk shows what is there)"
    return f"{what} does not exist on {case.where}", _fix(case, fix, name)


def _missing_interface(case: Case) -> Advice:
    if "find nic" in case.line and "ip" in case.parameters:
        cause = f"no network interface of {case.where} is in the subnet of {case.setting('ip')}"
        other = Remedy(text="Or name the interface with nic= and cidr_netmask=, or bring it up")
        return cause, (correct(case, "ip"), other)
    name = case.find_parameter()
    what = f"the network interface {case.setting(name)}" if name else "a network interface"
    create = f"create the interface on {case.where} (ip link shows what is there)"
    remedies = (
        (correct(case, name), Remedy(text=f"Or {create}"))
        if name
        else (Remedy(text=f"C{create[1:]}"),)
    )
    return f"{what} does not exist on {case.where}", remedies


def _missing_account(case: Case) -> Advice:
    name = case.find_parameter(re.sub(r"\b(?:user|group)\b", "", case.line, flags=re.I))
    found = re.search(r"(?i)(?:nam\(|(?:user|group)(?: name)?:? )[\"']?([\w.-]+)", case.line)
    account = case.parameters[name] if name else found[1] if found else ""
    account = "" if account == "credentials" else account
    kind = "group" if re.search(r"(?i)group|getgr", case.line) else "user"
    what = f"the {kind} {account}" if account else f"its {kind}"
    return f"{what} does not exist on {case.where}", _fix(case, f"create {what}", name)


def _missing_address(case: Case) -> Advice:
    found = re.search(r"\b\d+(?:\.\d+){3}\b", case.line)
    what = f"the address {found[0]}" if found else "the address"
    text = (
        f"Correct the address that {case.name} listens on, or put {case.name} into one group with"
        " the resource for that address, after it"
    )
    return f"{what} that it listens on is not on {case.where}", (Remedy(text=text),)


def _address_in_use(case: Case) -> Advice:
    name = case.find_parameter()
    what = case.setting(name) if name else "its address"
    release = Remedy(text="Remove the address from the other host (arping shows its MAC address)")
    other = (correct(case, name, lead="Or correct"),) if name else ()
    return f"another host already uses {what}", (release, *other)


def _port_in_use(case: Case) -> Advice:
    number = find_port(case.line, case.parameters)
    port = f"port {number}" if number else "its port"
    cause = f"{port} is already in use on {case.where}"
    if case.holders and len(case.nodes) == 1:
        return f"{cause}, by {case.holders}", _fix(case, f"stop {case.holders}")
    return cause, _fix(case, f"stop the program that uses {port} (ss -tulpn shows it)")


def _permission_denied(case: Case) -> Advice:
    path = case.path
    cause = f"permission denied{f' for {path}' if path else ''} on {case.where}"
    if path:
        return cause, _fix(case, f"correct the owner and mode of {path} (namei -l shows them)")
    return cause, _fix(case, "give it the rights that it lacks; check SELinux or AppArmor too")


def _read_only(case: Case) -> Advice:
    what, name = _named(case, case.path)
    cause = f"{what or 'a file'} is on a read-only file system on {case.where}"
    return cause, _fix(case, "make the file system writable (dmesg may say why it is not)", name)


def _syntax_error(case: Case) -> Advice:
    path = case.path
    found = re.search(rf"\bline (\d+)|{re.escape(path or '/')}:(\d+)", case.line)
    what = path or "its configuration file"
    what += f", line {found[1] or found[2]}," if found and path else ""
    cause = f"{what} has a syntax error on {case.where}"
    return cause, _fix(case, f"correct {what.rstrip(',')}")


def _busy_mount(case: Case) -> Advice:
    path = case.path or case.parameters.get("directory", "")
    fix = f"stop the programs that use it (fuser -vm {path or 'DIRECTORY'} shows them)"
    fix = f"stop {case.holders}" if case.holders else fix
    cause = f"{path or 'the file system'} is busy on {case.where} and cannot be unmounted"
    return cause, _fix(case, fix)


def _bad_file_system(case: Case) -> Advice:
    settings = [case.setting(each) for each in ("fstype", "options") if each in case.parameters]
    device = case.parameters.get("device", "the device")
    how = f" with {' '.join(settings)}" if settings else ""
    text = (
        f"See what is on the device (blkid on {case.nodes[0]}), and correct the parameters:"
        f" {case.command('update')} fstype=TYPE options=OPTIONS"
    )
    cause = f"{device} cannot be mounted{how}: wrong file system type or option, or no file system"
    return cause, (Remedy(text=text),)


def _io_error(case: Case) -> Advice:
    cause = f"I/O error{f' for {case.path}' if case.path else ''} on {case.where}"
    return cause, _fix(case, "repair the disk or the path to it (see dmesg)")


def _no_space(case: Case) -> Advice:
    path = case.path
    cause = f"no space is left{f' for {path}' if path else ''} on {case.where}: the disk is full"
    return cause, _fix(case, "free some space (see df -h and df -i)")


def _no_memory(case: Case) -> Advice:
    fix = "free some memory, or raise the service's limit (see free -m and dmesg)"
    return f"it ran out of memory on {case.where}", _fix(case, fix)


def _login_failed(case: Case) -> Advice:
    text = f"Correct the user name or password: {case.command('update')} NAME=VALUE"
    return f"a login was refused{_quoted(case.line)}", (Remedy(text=text),)


def _unreachable(case: Case) -> Advice:
    name = case.find_parameter()
    what = case.setting(name) if name else "a server that it needs"
    fix = "check the network, and that the server is running"
    return f"{what} cannot be reached from {case.where}", _fix(case, fix, name)


def _status_page(case: Case) -> Advice:
    name = next((each for each in case.parameters if each.endswith("url")), "")
    what = f"the status page {case.setting(name)}" if name else "its status page"
    fix = "make the server answer there (Apache needs SetHandler server-status for localhost)"
    cause = f"the server starts, but {what} does not answer on {case.where}"
    return cause, _fix(case, fix, name or "statusurl")


def _timeout(case: Case) -> Advice:
    failure = case.failure
    operation = _operation(case)
    attributes = dict(operation.attributes) if operation else {}
    old_ms = _timeout_ms(attributes.get("timeout", ""), failure.exec_ms)
    new = format_duration(max(RAISED_TIMEOUT_MS_MIN, 2 * old_ms, case.advised_ms))
    interval = operation.interval if operation else ""
    # `update` replaces the whole operation, so its other attributes are repeated.
    attributes = {"interval": interval or "0s", **attributes, "timeout": new}
    task = failure.task
    if operation is None and failure.interval_ms:
        attributes["interval"] = format_duration(failure.interval_ms)
    elif operation is None and task == "monitor":
        del attributes["interval"]
    update = case.command("update", "op", task, *(f"{k}={v}" for k, v in attributes.items()))
    raise_it = Remedy(
        text=f"If it is only slow, raise the {task} timeout to {new} and try again",
        command=f"{update} && {case.command('cleanup')}",
    )
    look = Remedy(
        text=f"If it hangs, see where: /var/log/paceline/diagnosis on {failure.node} has its"
        " process tree"
    )
    cause = f"its {task} took longer than the timeout of {format_duration(old_ms)} on {case.where}"
    return cause, (raise_it,) if case.agent.startswith("systemd:") else (raise_it, look)


def _operation(case: Case) -> Operation | None:
    """Return the configured operation that failed. A probe has the timeout of a monitor."""
    failure = case.failure
    named = (
        [op for op in case.primitive.operations if op.name == failure.task]
        if case.primitive
        else []
    )
    same = (each for each in named if each.interval_ms == failure.interval_ms)
    return next(same, min(named, key=lambda each: each.interval_ms, default=None))


def _timeout_ms(configured: str, exec_ms: int) -> int:
    try:
        return parse_duration_ms(configured)
    except ValueError:  # A default applied, and the agent was killed when it was over.
        return max(1000, exec_ms - exec_ms % 1000)


def _process_died(case: Case) -> Advice:
    if case.failure.task == "asyncmon":
        return f"it was reported as failed on {case.where} by a program or a user", ()
    other = "stopped working" if case.failure.rc == 1 else "was stopped outside the cluster"
    return f"it died or {other} on {case.where}", ()


def _unknown(case: Case) -> Advice:
    return case.line.removeprefix("ERROR: ").rstrip(".!"), ()


def _quoted(line: str) -> str:
    return f" ({line.removeprefix('ERROR: ').rstrip('.!')})" if line else ""


ADVICE: Mapping[FailureKind, Callable[[Case], Advice]] = {
    FailureKind.BAD_PARAMETER: _bad_parameter,
    FailureKind.MISSING_AGENT: _missing_agent,
    FailureKind.BROKEN_AGENT: _broken_agent,
    FailureKind.MISSING_PROGRAM: _missing_program,
    FailureKind.MISSING_FILE: _missing_file,
    FailureKind.MISSING_DEVICE: _missing_device,
    FailureKind.MISSING_INTERFACE: _missing_interface,
    FailureKind.MISSING_ACCOUNT: _missing_account,
    FailureKind.MISSING_ADDRESS: _missing_address,
    FailureKind.ADDRESS_IN_USE: _address_in_use,
    FailureKind.PORT_IN_USE: _port_in_use,
    FailureKind.PERMISSION_DENIED: _permission_denied,
    FailureKind.READ_ONLY: _read_only,
    FailureKind.SYNTAX_ERROR: _syntax_error,
    FailureKind.BUSY_MOUNT: _busy_mount,
    FailureKind.BAD_FILE_SYSTEM: _bad_file_system,
    FailureKind.IO_ERROR: _io_error,
    FailureKind.NO_SPACE: _no_space,
    FailureKind.NO_MEMORY: _no_memory,
    FailureKind.LOGIN_FAILED: _login_failed,
    FailureKind.UNREACHABLE: _unreachable,
    FailureKind.STATUS_PAGE: _status_page,
    FailureKind.TIMEOUT: _timeout,
    FailureKind.PROCESS_DIED: _process_died,
    FailureKind.UNKNOWN: _unknown,
}
