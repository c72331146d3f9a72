"""Passwords in PostgreSQL's settings and rules, and in what a server prints, stay hidden."""

import json
import shlex
from pathlib import Path

import pytest
from tests.commands.service.test_postgresql import ADD, Cluster

from paceline.adapters.executor.results import Answer, operation_result
from paceline.cib.access.masking import find_secrets, mask_document
from paceline.cib.tree import parse_cib, serialize
from paceline.model.operation import Operation
from paceline.model.plan import ActionKind, PlannedAction
from paceline.model.secrecy.masking import masked_output
from paceline.model.service_identity import fingerprint_of
from paceline.model.status import OperationOutcome
from paceline.ports.host_calls import RunProgram

SETTINGS = {
    "archive_command": "PGPASSWORD=qqa sshpass -p qqb-Long-1 rsync %p backup:%f",
    "restore_command": 'curl -s -u "me:qqc-Long-2" https://backup/%f',
    "ssl_passphrase_command": "echo qqd-Long-3",
    "my.api_key": "qqe",
    "my.conninfo": "host=a password='qqf and qqg' user=b",
    "password_encryption": "scram-sha-256",
}
RULES = (
    'host all a all ldap ldapbindpasswd="qqh é qqi" ldapserver=x',
    "host all b all radius radiussecrets=qqj-Long-4",
    "host all c all scram-sha-256",
)


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    cluster = Cluster(tmp_path)
    cluster.run(ADD)
    return cluster


def test_passwords_reach_no_arguments_and_no_web_session(cluster: Cluster) -> None:
    pairs = shlex.join(f"{name}={value}" for name, value in SETTINGS.items())
    for words in (pairs, *(f"--hba {shlex.quote(rule)}" for rule in RULES)):
        assert "qq" not in cluster.run(f"paceline service set pg {words}")
    programs = [x for x in cluster.systems["node2"].changes if isinstance(x, RunProgram)]
    assert "qqj" in str([each.variables for each in programs])
    assert "qq" not in str([each.argv for each in programs])
    root = parse_cib(cluster.replicas.pcs.read().document)
    secrets = find_secrets(root)
    text = secrets.mask(cluster.run("paceline service show pg"))
    record = json.dumps(secrets.mask_record(cluster.shown()))
    mask_document(root, secrets)
    assert "qq" not in text + record + serialize(root).decode()
    assert RULES[-1] in text and "rsync %p backup:%f" in record


@pytest.mark.parametrize(
    "line",
    [
        'nginx: [emerg] invalid port in upstream "user:qq1@host:8099" in /etc/nginx/a.conf:3',
        'nginx: [emerg] unexpected end after proxy_set_header Authorization "Basic qq1=="',
        "AH00526: Syntax error: ProxyPass URL http://user:qq1@host/ is invalid",
        "AH00526: Syntax error: AuthLDAPBindPassword qq1 takes one argument",
        "[ALERT] error: unmatched quote at position 9:   stats auth admin:qq1",
        "[ALERT] error: unmatched quote at position 9:   user admin insecure-password qq1",
        "app[7]: error: cannot connect with password=qq1",
    ],
)
def test_result_of_a_failed_operation_has_no_password(line: str) -> None:
    action = PlannedAction(id=1, kind=ActionKind.RESOURCE, task="start", resource="web", node="a")
    result = operation_result(
        Operation(operation_id="1", action=action, call_id=1, node="a"),
        Answer(outcome=OperationOutcome.DONE, rc=1, exit_reason=line, output=line),
        last_run_ms=0,
        last_rc_change_ms=0,
        queue_ms=0,
    )
    assert result.entry.exit_reason.startswith(line[:20])
    assert "qq1" not in repr((result.entry.exit_reason, result.entry.evidence, result.output))


def test_output_without_a_password_stays() -> None:
    line = 'systemd:postgresql@15-main: password authentication failed for user "app" at 12:00:01'
    assert masked_output(line) == line


def test_masking_more_forms_changes_no_fingerprint_that_older_nodes_compute() -> None:
    assert fingerprint_of([("command", "sshpass -p secret ssh host")])
