"""From what real agents print to the kind of failure, its cause and the order of the remedies."""

import pytest

from paceline.display.diagnosis.fencing import diagnose_fencing
from paceline.display.diagnosis.operations import diagnose_operation
from paceline.model.agents.symptoms import CHARACTERS_MAX, LINES_MAX, explaining_lines
from paceline.model.config_change import ChangedThing, ChangedValue, ConfigChange
from paceline.model.configuration import AttributeSet, Configuration, Operation, Primitive
from paceline.model.operation import FenceResult
from paceline.model.plan import Agent
from paceline.model.state import FailedOperation
from paceline.model.status import FencingRecord, OperationOutcome
from paceline.replica.member.fencing.summary import account, answer_text

REASON = "ocf-exit-reason:"
ERROR = "Dec 27 00:19:24 ERROR: "
WAITING = "Dec 27 00:19:24 INFO: waiting for apache /etc/httpd/conf/httpd.conf to come up\n" * 40
NO_STATUS = "ERROR: Failed: Unable to obtain correct plug status or plug is not available"
TIMED_OUT = 198


def configured(settings="", agent="ocf:heartbeat:x", operations=()):
    agent_class, *provider, agent_type = agent.split(":")
    pairs = tuple(tuple(each.split("=", 1)) for each in settings.split())
    primitive = Primitive(
        id="r",
        agent=Agent(agent_class=agent_class, provider="".join(provider), agent_type=agent_type),
        parameters=(AttributeSet(id="a", pairs=pairs),),
        operations=operations,
    )
    return Configuration(resources=(primitive,))


def failed(output, rc=1, **more):
    fields = {"node": "n1", "task": "start", "exec_ms": 5020, **more}
    outcome = "timed-out" if rc == TIMED_OUT else "done"
    evidence = explaining_lines(output)
    return FailedOperation(
        resource="r", operation_key="", rc=rc, outcome=outcome, evidence=evidence, **fields
    )


# fmt: off
CASES = [
    ("missing-file", "configfile=/etc/htpd.conf does not exist", "configfile=/etc/htpd.conf", 5,
     f"{REASON}Configuration file /etc/htpd.conf not found!\n{REASON}environment is invalid"),
    ("missing-file", "/nope/a does not exist", "", 1,
     "touch: cannot touch '/nope/a': No such file or directory"),
    ("port-in-use", "port 80 is already in use on n1", "", TIMED_OUT,
     f"{ERROR}(98)Address already in use: AH00072: could not bind to address [::]:80\n{WAITING}"),
    ("missing-file", "directory for /var/log/x/e.log does not", "configfile=/etc/n.conf", 5,
     f'{ERROR}file /etc/n.conf syntax is ok open() "/var/log/x/e.log" failed (2: No such file)'),
    ("syntax-error", "/etc/n.d/a.conf, line 3,", "configfile=/etc/n.conf", 5,
     f'{ERROR}unknown directive "x" in /etc/n.d/a.conf:3 file /etc/n.conf test failed'),
    ("missing-file", "configfile=/etc/n.conf does not exist", "configfile=/etc/n.conf", 6,
     f"{REASON}Cannot parse [/etc/n.conf]\npaceline: the file /etc/n.conf does not exist"),
    ("status-page", "statusurl=http://a/s does not answer", "statusurl=http://a/s", 1,
     f"{REASON}Failed to access httpd status page."),
    ("broken-agent", "cannot run on n1: it has DOS line ends", "", 5,
     "cannot run /usr/lib/ocf/resource.d/a/b: it has DOS line ends"),
    ("port-in-use", "port 8080 is", "", 1,
     f"{ERROR}{'x ' * 200} [emerg] bind() to 10.0.0.1:8080 failed (98: Address already in use)"),
    ("port-in-use", "port 5000 is", "port=5000", 1, "OSError: [Errno 98] Address already in use"),
    ("syntax-error", "/etc/x.conf, line 1, has a syntax error", "", TIMED_OUT,
     f"{ERROR}AH00526: Syntax error on line 1 of /etc/x.conf: Invalid command 'Lisen'\n{WAITING}"),
    ("syntax-error", "/etc/ng.conf, line 2,", "", 5,
     f'{ERROR}2026/12/27 00:19:35 [emerg] 488#488: unknown directive "bogus" in /etc/ng.conf:2'),
    ("bad-parameter", "ip=192.168.222.300 is not valid", "ip=192.168.222.300 nic=eth0", 6,
     f"{ERROR}IP address [192.168.222.300] not valid.\n{REASON}[findif] failed"),
    ("bad-parameter", "cidr_netmask=44", "ip=10.0.0.44 cidr_netmask=44", 6,
     f"{ERROR}Invalid netmask specification [44].\n{REASON}[findif] failed"),
    ("bad-parameter", "SQUID_CONF is not defined", "", 6, f"{REASON}SQUID_CONF is not defined"),
    ("missing-interface", "subnet of ip=10.9.9.9", "ip=10.9.9.9", 1,
     f"{ERROR}Unable to find nic or netmask.\n{REASON}[findif] failed"),
    ("missing-interface", "nic=eth7 does not exist", "ip=10.0.0.1 nic=eth7", 6,
     f'{ERROR}Invalid interface name [eth7]: Device "eth7" does not exist.'),
    ("missing-program", "/usr/bin/pg_ctl is not installed", "pgdata=/nope", 5,
     "cat: /nope/PG_VERSION: No such file or directory\n"
     f"{REASON}Setup problem: couldn't find command: /usr/bin/pg_ctl"),
    ("missing-program", "program nginx is not", "", 5, f"{REASON}nginx binary not found! Please"),
    ("missing-program", "program frob is not", "", 1, "/usr/lib/ocf/a/b: 12: frob: not found"),
    ("missing-device", "device=/dev/vdx does not exist", "device=/dev/vdx directory=/srv", 5,
     f"{REASON}Couldn't find device [/dev/vdx]. Expected /dev/??? to exist"),
    ("missing-device", "vgname=no does not exist", "vgname=no", 1,
     f"{REASON}Volume group[no] doesn't exist, or not visible on this node!"),
    ("missing-account", "the user app does not exist", "user=app", 1,
     "su: user app does not exist or the user entry does not contain all the required fields"),
    ("bad-file-system", "with fstype=xfs", "device=/dev/vdb fstype=xfs", 1,
     "mount: /srv/d: wrong fs type, bad option, bad superblock on /dev/vdb, missing codepage"),
    ("busy-mount", "/srv/d is busy on n1", "directory=/srv/d", TIMED_OUT,
     f"umount: /srv/d: target is busy.\n{REASON}Couldn't unmount /srv/d; trying cleanup with TERM"),
    ("read-only", "link=/usr/foo is on a read-only", "link=/usr/foo", 7,
     f"{ERROR}ln: failed to create symbolic link '/usr/foo': Read-only file system"),
    ("permission-denied", "for /srv/key", "", 1, "app: cannot open /srv/key: Permission denied"),
    ("no-space", "disk is full", "", 1, "cp: error writing '/var/x': No space left on device"),
    ("unreachable", "gateway=10.1.1.1 cannot be reached", "gateway=10.1.1.1", 5,
     f"{REASON}Gateway address 10.1.1.1 is unreachable."),
    ("timeout", "timeout of 5s", "", TIMED_OUT, f"curl: (7) Connection refused\n{WAITING}"),
    ("unknown", "the moon is wrong", "", 1, f"INFO: starting\n{ERROR}the moon is wrong."),
    ("unknown", "no reason, only exit status 1", "", 1, ""),
]
# fmt: on


@pytest.mark.parametrize(("kind", "cause", "settings", "rc", "output"), CASES)
def test_the_cause_is_named_and_cleanup_comes_after_the_fix(kind, cause, settings, rc, output):
    found = diagnose_operation(failed(output, rc), configured(settings))
    assert (found.kind, cause in found.cause) == (kind, True), found
    assert found.remedies[0].command != "pcs resource cleanup r"
    assert found.remedies[-1].command == "pcs resource cleanup r"


def test_an_unknown_failure_offers_the_output_and_debug_start():
    found = diagnose_operation(failed("one\ntwo"), configured())
    assert found.evidence == ("one", "two")
    commands = [each.command for each in found.remedies]
    assert commands[:2] == ["paceline agent-log r", "pcs resource debug-start r --full"]


def test_a_refused_promotion_is_not_blamed_on_the_port_of_a_lost_node():
    output = 'n2: connection to server at "10.0.0.2", port 5432 failed: No route to host'
    reason = "not promoted: n2 may have newer data"
    failure = failed(output, task="promote", exit_reason=reason)
    assert diagnose_operation(failure, configured("pgport=5432")).cause == reason


def test_raising_a_timeout_keeps_the_rest_of_the_operation():
    attributes = (("on-fail", "block"), ("timeout", "45s"))
    monitor = Operation(
        id="m", name="monitor", interval_ms=10_000, interval="10s", attributes=attributes
    )
    failure = failed("", TIMED_OUT, task="monitor", interval_ms=10_000)
    found = diagnose_operation(failure, configured(operations=(monitor,)))
    assert found.remedies[0].command == (
        "pcs resource update r op monitor interval=10s on-fail=block timeout=90s"
        " && pcs resource cleanup r"
    )


def test_a_monitor_that_finds_nothing_running_is_a_dead_process():
    output = "cat: /run/app/state: No such file or directory"
    failure = failed(output, 7, task="monitor", interval_ms=1000)
    assert diagnose_operation(failure, configured()).kind == "process-died"


@pytest.mark.parametrize(
    ("output", "kind"),
    [("", "process-died"), ("ERROR: app is not running", "process-died"), ("no pong", "unknown")],
)
def test_a_monitor_may_report_a_dead_process_as_a_generic_error(output, kind):
    failure = failed(output, 1, task="monitor", interval_ms=1000)
    assert diagnose_operation(failure, configured()).kind == kind


def test_only_nodes_that_failed_alike_are_named():
    full, denied = "x: No space left on device", "x: Permission denied"
    others = [failed(full, node="n2"), failed(denied, node="n3")]
    assert "on n1 and n2:" in diagnose_operation(failed(full), configured(), others=others).cause


def test_a_secret_parameter_is_never_named_with_its_value():
    found = diagnose_operation(failed("invalid password", 2), configured("password=hunter22"))
    assert "hunter22" not in repr(found)


def test_the_change_before_a_failure_is_named_and_its_undo_comes_first():
    value = ChangedValue(path="configfile", before="/a", after="/b")
    undo = "pcs resource update r configfile=/a"
    thing = ChangedThing(change="changed", kind="resource", name="r", values=(value,), undo=undo)
    change = ConfigChange(time_ms=1000, user="root", things=(thing,))
    found = diagnose_operation(failed("/b not found"), configured("configfile=/b"), change=change)
    assert "configfile: /a -> /b" in found.change
    assert found.remedies[0].command == undo


@pytest.mark.parametrize(
    ("word", "task", "output", "first", "last"),
    [
        ("changed", "start", "/x: No space left on device", "On n1, free", "Or undo the change"),
        ("changed", "stop", "umount: /x: target is busy", "On n1, stop", "Or undo the change"),
        ("added", "start", "/b not found", "On n1, create", "On n1, create"),
    ],
)
def test_an_undo_that_would_not_cure_comes_after_the_fix(word, task, output, first, last):
    value = ChangedValue(path="configfile", before="/a", after="/b")
    thing = ChangedThing(change=word, kind="resource", name="r", values=(value,), undo="pcs")
    change = ConfigChange(time_ms=1000, user="root", things=(thing,))
    found = diagnose_operation(failed(output, task=task), configured(), change=change)
    assert "root changed the configuration: resource r" in found.change
    assert found.remedies[0].text.startswith(first)
    assert found.remedies[-2].text.startswith(last)


def test_all_exit_reasons_and_the_first_error_survive_a_flood_of_output():
    flood = "".join(f"line {number} {'x' * 150}\n" for number in range(300))
    output = f"bind: Address already in use\n{flood}{REASON}one\n{flood}{REASON}two\n"
    lines = explaining_lines(output)
    assert {"bind: Address already in use", "one", "two"} <= set(lines)
    assert len(lines) <= LINES_MAX
    assert len("".join(lines)) <= CHARACTERS_MAX


def test_a_failed_tool_call_is_evidence_without_its_arguments():
    output = "tool call failed: crm_attribute -v hunter22 [exit 64] crm_attribute: bad option"
    expected = "its call of crm_attribute failed with exit status 64: bad option"
    assert explaining_lines(output) == (expected,)


@pytest.mark.parametrize(
    ("agent", "output", "exec_ms", "kind", "cause"),
    [
        ("fence_ipmilan", NO_STATUS, 200, "login-failed", "r: cannot log in to bmc1"),
        ("fence_ipmilan", NO_STATUS, 28_000, "unreachable", "r: bmc1 does not answer"),
        ("fence_apc", NO_STATUS, 900, "wrong-plug", "r: bmc1 does not know plug=7"),
        ("fence_apc", "ERROR: Unable to connect/login to fencing device", 900, "login-failed", ""),
        ("fence_redfish", "ERROR: No route to host\nERROR: Failed (a; b)", 900, "unreachable", ""),
        ("fence_apc", "ERROR: Failed: Timed out waiting to power OFF", 900, "timeout", ""),
        ("fence_apc", "the moon is wrong", 900, "unknown", "r: the moon is wrong"),
    ],
)
def test_a_failed_fencing_is_diagnosed_and_confirm_comes_last(agent, output, exec_ms, kind, cause):
    result = FenceResult(
        operation_id="1", outcome=OperationOutcome.DONE, rc=1, output=output,
        exit_reason=output.splitlines()[-1], exec_ms=exec_ms,
    )  # fmt: skip
    said = account([answer_text("r", "reboot", result), "other: its host list has no n1"])
    record = FencingRecord(
        target="n1", action="reboot", executor="n2", origin="n2", client="", state="failed",
        exit_reason=said,
    )  # fmt: skip
    found = diagnose_fencing(record, configured("ip=bmc1 plug=7", f"stonith:{agent}"))
    assert (found.kind, cause in found.cause) == (kind, True), found
    assert found.remedies
    assert not any(each.warning or "confirm" in each.command for each in found.remedies)


def test_unit_with_an_invalid_setting_is_not_told_to_correct_parameters():
    found = diagnose_operation(failed("invalid port '80a'"), configured(agent="systemd:app"))
    assert "parameter" not in found.cause and "invalid port" in found.cause
    assert found.remedies[0].command == "journalctl -u app"
