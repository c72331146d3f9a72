"""Questions of scripts, and what disabling would do to others, on a cluster in a file."""

import pytest
from tests.commands.command_line import CommandLine
from tests.commands.status_cib import CIB


@pytest.mark.parametrize(
    ("question", "status"),
    [
        ("Nobody exists", 2),
        ("Nobody is-stonith", 1),
        ("A is-type", 1),
    ],
)
def test_no_is_two_and_what_cannot_be_asked_is_one(question: str, status: int) -> None:
    assert CommandLine(CIB.decode())(f"status query resource {question}")[0] == status


def test_yes_is_said_and_quiet_says_nothing() -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:pacemaker:Dummy")
    pcs.ok("resource group add G A")
    assert pcs.ok("status query resource A is-in-group") == "True\nG\n"
    assert pcs.ok("status query resource A is-in-group G --quiet") == ""
    assert pcs("status query resource A is-in-group H") == (2, "False\nG\n", "")


def test_unique_is_what_the_status_says_of_it() -> None:
    pcs = CommandLine()
    for name in ("A", "B", "C"):
        pcs.ok(f"resource create {name} ocf:pacemaker:Dummy")
    pcs.ok("resource clone A meta globally-unique=true")
    pcs.ok("resource clone B meta clone-node-max=2")
    pcs.ok("resource clone C")
    pcs.ok("resource bundle create Two container docker image=x replicas=2 replicas-per-host=2")
    pcs.ok("resource bundle create One container docker image=x")
    for name in ("A-clone", "B-clone", "Two"):
        assert pcs.ok(f"status query resource {name} get-type").endswith(" unique\n")
    for name in ("C-clone", "One"):
        kind = pcs.ok(f"status query resource {name} get-type").strip()
        assert pcs(f"status query resource {name} is-type {kind} unique")[0] == 2


def test_safe_disable_needs_a_cluster() -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:pacemaker:Dummy")
    before = pcs.text
    for words in ("disable A --safe", "disable A --simulate", "disable A --brief"):
        assert pcs(f"resource {words}")[0] == 1
    assert pcs.text == before


def test_fail_counts_of_what_never_failed_say_what_was_asked() -> None:
    out = CommandLine(CIB.decode()).ok("resource failcount show X operation=start node=n9")
    assert out == "No failcounts for operation 'start' of resource 'X' on node 'n9'\n"


@pytest.mark.parametrize(
    ("question", "message"),
    [
        ("is-type primitive unique", "type 'primitive' cannot be unique"),
        ("is-state started members all", "'members' quantifier can be used only on group"),
        ("get-members", "unexpected type 'primitive'"),
        ("get-type --quiet", "'--quiet' is not supported"),
    ],
)
def test_questions_that_make_no_sense_say_why(question: str, message: str) -> None:
    pcs = CommandLine()
    pcs.ok("resource create A ocf:pacemaker:Dummy")
    status, _out, err = pcs(f"status query resource A {question}")
    assert status == 1
    assert message in err


@pytest.mark.parametrize(
    ("question", "status"),
    [
        ("Shop is-state started on-node web1", 0),
        ("Shop is-state started on-node web2", 2),
        ("Half is-state started on-node web1", 2),
        ("Half is-state started on-node web1 members any", 0),
        ("Ping is-state started", 0),
        ("Ping is-state started instances all", 2),
        ("Ping-clone is-state started on-node web1 instances all", 2),
        ("Ping:0 is-state started", 0),
        ("Ping:7 is-state started", 1),
        ("Web is-state locked_to web1", 2),
    ],
)
def test_a_state_holds_for_all_members_of_any_instance(question: str, status: int) -> None:
    pcs = CommandLine(CIB.decode())
    pcs.ok("resource group add Half Address Old")
    assert pcs(f"status query resource {question}")[0] == status
