"""Every command that shows something does so as JSON too, with values that a program can take."""

import json
from typing import Any

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.command_line import CommandLine
from tests.commands.status_cib import CIB

from paceline.commands.dispatch.reading import own_options
from paceline.commands.dispatch.table import all_commands
from paceline.model.errors import InvariantError
from paceline.model.rights import Right

WITHOUT_JSON = {
    "cluster cib": "it is the XML; `config show` has JSON",
    "status xml": "it is the XML; `status` has JSON",
    "completion": "a shell reads it",
    "property get_cluster_properties_definition": "it has nothing but JSON",
    "cluster report": "it writes an archive",
    "history export": "it writes an archive",
    "cluster verify": "it answers by its exit status",
    "stonith level verify": "it answers by its exit status",
    "status wait": "it answers by its exit status",
    "stonith history update": "it shows nothing",
    "client local-auth": "it shows nothing",
}
SHOWING_WORDS = {"status", "config", "show", "list", "attribute", "utilization", "description"}

OF_A_CIB = """
status                                 | nodes.1.is_online                | false
status                                 | nodes.0.attributes               | {"pingd": "100"}
status                                 | failures.0.exit_reason           | "no pid file"
status --hide-inactive                 | resources.-1.id                  | "Ping-clone"
status cluster                         | coordinator                      | "web1"
status nodes                           | nodes.1.name                     | "web2"
status resources Web                   | resources.0.children.0.nodes     | ["web1"]
status resources node=web2             | resources                        | []
stonith status                         | resources.0.agent                | "stonith:fence_lab"
stonith history show                   | fencing                          | []
status query resource Web get-nodes    | answer                           | ["web1"]
status query resource Web is-in-group  | container                        | "Shop"
graph Address                          | components.0.relations.1.source  | "first"
why Old                                | resources.0.causes.0.code        | "target-role"
why Web web2                           | resources.0.verdicts.0.refusal   | "offline"
why Address web2 --scores              | scores.0.node                    | "web2"
why web2                               | tasks                            | []
resource group list                    | groups.0.member_ids              | ["Disk", "Web"]
resource relations Address             | children.0.options.then          | "Shop"
resource utilization                   | utilization.Address              | {"cpu": "2"}
resource failcount show                | fail_counts.0.failures           | 2
resource relocate show                 | actions.-1.resource              | "Power"
resource relocate dry-run Address      | moves                            | []
resource standards                     | standards.1                      | "ocf"
resource providers                     | providers.0                      | "heartbeat"
resource agents ocf:pacemaker          | agents                           | ["Dummy"]
resource list apache                   | agents.0.name                    | "ocf:heartbeat:apache"
stonith describe fence_lab             | parameters.0.is_required         | true
resource options clone                 | clone.3.type                     | "boolean"
resource options                       | operation.5.choices.0            | "block"
cib element description Web            | description                      | null
constraint ref Address                 | constraints.Address              | ["first"]
property defaults no-quorum-policy     | defaults.no-quorum-policy        | "stop"
acl config                             | roles.0.permissions.0.kind       | "read"
config show                            | constraints.order.0.then_action  | "start"
config checkpoint list                 | checkpoints.0.number             | 1
config checkpoint view 1               | resources.groups.0.id            | "Shop"
config checkpoint diff 1 live          | differences.-1.name              | "Power"
"""
OF_NODES = """
pcsd status                | nodes.1                          | {"name": "b", "state": "Online"}
pcsd certkey show          | nodes.1.certificate              | null
cluster corosync b         | sections.0.options.cluster_name  | "shop"
cluster uidgid             | uidgids                          | [{"uid": "ann", "gid": null}]
quorum config              | options.wait_for_all             | "1"
stonith sbd status         | nodes.b.is_running               | false
stonith sbd config         | nodes.b                          | {}
booth config               | arbitrators                      | ["10.0.0.3"]
doctor                     | checks.0.node                    | "a"
"""


def rows(table: str) -> list[list[str]]:
    return [[cell.strip() for cell in line.split("|")] for line in table.strip().splitlines()]


def value_at(text: str, path: str) -> Any:
    found = json.loads(text)
    for step in path.split("."):
        found = found[int(step) if isinstance(found, list) else step]
    return found


@pytest.fixture(scope="module")
def pcs() -> CommandLine:
    pcs = CommandLine(CIB.decode())
    pcs.checkpoints.documents[1] = CIB
    pcs.files.texts["corosync.conf"] = "totem {\ncluster_name: shop\n}\n"
    pcs.ok("constraint order Address then Shop id=first")
    pcs.ok("resource utilization Address cpu=2")
    pcs.ok("stonith create Power fence_lab ip=a")
    pcs.ok("acl role create looker read xpath /cib")
    return pcs


@pytest.fixture(scope="module")
def node() -> ClusterLine:
    node = ClusterLine(make_cluster("a", "b"), "a")
    node.ok("cluster uidgid add uid=ann")
    node.ok("quorum update wait_for_all=1")
    node.ok("booth setup sites 10.0.0.1 10.0.0.2 arbitrators 10.0.0.3")
    return node


def test_no_command_that_shows_something_is_without_json() -> None:
    without = {
        command.words
        for command in all_commands()
        if command.right in (Right.READ, Right.NOTHING)
        or command.words.split()[-1] in SHOWING_WORDS
        if "output-format" not in own_options(command)
    }
    assert without == set(WITHOUT_JSON)


def test_no_command_takes_the_option_and_shows_text(pcs: CommandLine, node: ClusterLine) -> None:
    """Tries all that need no argument, and no port that is not in memory."""
    shown = set()
    for command in all_commands():
        for run in (pcs, node) if "json" in own_options(command) else ():
            try:
                out = run(f"{command.words} --json")[1]
            except (AssertionError, AttributeError, TypeError, InvariantError):
                continue
            if out:
                assert isinstance(json.loads(out), dict), command.words
                shown.add(command.words)
    assert len(shown) >= 55


@pytest.mark.parametrize(("line", "path", "value"), rows(OF_A_CIB))
def test_values_of_a_cib(pcs: CommandLine, line: str, path: str, value: str) -> None:
    assert value_at(pcs.ok(f"{line} --output-format=json"), path) == json.loads(value)


@pytest.mark.parametrize(("line", "path", "value"), rows(OF_NODES))
def test_values_of_nodes(node: ClusterLine, line: str, path: str, value: str) -> None:
    assert value_at(node(f"{line} --json")[1], path) == json.loads(value)


def test_exported_json_is_a_description() -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:heartbeat:IPaddr2 ip=10.0.0.1")
    exported = pcs.ok("cluster export --json")
    pcs.files.texts["shop.json"] = exported.replace("10.0.0.1", "10.0.0.2")
    (difference,) = value_at(pcs.ok("cluster plan shop.json --json"), "differences")
    (value,) = difference["values"]
    assert (difference["name"], value["before"], value["after"]) == ("A", "10.0.0.1", "10.0.0.2")


@pytest.mark.parametrize(
    "line",
    [
        "status --output-format=cmd",
        "status --json --output-format=text",
        "why no --json",
        "node standby --json",
    ],
)
def test_errors_leave_standard_output_empty(pcs: CommandLine, line: str) -> None:
    status, out, err = pcs(line)
    assert (status, out, err[:6]) == (1, "", "Error:")
