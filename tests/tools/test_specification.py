"""`./dev specification` accepts only a complete search, and only the failure that it expects."""

import re

import pytest
from specification import FAULTS, GOALS, SPECIFICATION, find_problem

COMPLETE = "State-vector 120 byte, depth reached 86, errors: 0\n    85684 states, stored\n"
TWICE = "pan:1: assertion violated never_twice (at depth 43)\nWarning: Search not completed\n"


@pytest.mark.parametrize(("output", "expected"), [(COMPLETE, ""), (TWICE, "never_twice")])
def test_right_result_is_accepted(output, expected):
    assert find_problem(output, expected) == ""


@pytest.mark.parametrize(
    ("output", "expected", "problem"),
    [
        (TWICE, "", "this fails: never_twice"),
        (TWICE, "no_old_data", "this fails: never_twice"),
        (COMPLETE, "never_twice", "no run violates"),
        (
            f"pan: reached -DMEMLIM bound\nWarning: Search not completed\n{COMPLETE}",
            "",
            "incomplete",
        ),
        (f"error: max search depth too small\n{COMPLETE}", "", "incomplete"),
        ("", "", "incomplete"),
    ],
)
def test_any_other_result_is_a_failure(output, expected, problem):
    assert problem in find_problem(output, expected)


def test_every_rule_is_taken_back_and_every_goal_is_sought():
    text = SPECIFICATION.read_text()
    assert {*re.findall(r"RULE\(([A-Z_]+)\)", text)} == {case.without for case, _ in FAULTS}
    assert {*re.findall(r"reached\(([A-Z_]+),", text)} == {case.goal for case in GOALS}
