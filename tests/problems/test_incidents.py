"""Problems are grouped under their root cause, and ordered by impact."""

from paceline.model.health.problem import Acknowledgement, Impact, Problem, Remedy, Severity
from paceline.problems.incidents import group_by_cause


def problem(code, severity=Severity.WARNING, **fields):
    return Problem(code=code, severity=severity, title=code, **fields)


def test_root_takes_the_severity_and_impact_of_indirect_consequences():
    shop = Impact(service="shop", since_ms=5)
    found = (
        problem("other", Severity.ERROR),
        problem("down", Severity.OUTAGE, affected=(shop,), caused_by=("absent", "middle")),
        problem("middle", caused_by=("root",)),
        problem("root"),
    )
    root, other = group_by_cause(found, {}, 0)
    assert (root.id, root.severity, root.affected) == ("root", Severity.OUTAGE, (shop,))
    assert [each.id for each in root.consequences] == ["down", "middle"]
    assert other.id == "other"


def test_fault_that_lasts_comes_before_a_reminder():
    found = group_by_cause((problem("check-moved"), problem("not-ready")), {}, 0)
    assert [each.id for each in found] == ["not-ready", "check-moved"]


def test_problems_that_cause_each_other_are_one_incident():
    found = (problem("b", caused_by=("a",)), problem("a", caused_by=("b",)))
    (root,) = group_by_cause(found, {}, 0)
    assert [root.id, *(each.id for each in root.consequences)] == ["a", "b"]


def test_dangerous_remedy_comes_last():
    confirm, fix = Remedy(text="Confirm", warning="Data can be lost"), Remedy(text="Fix")
    (root,) = group_by_cause([problem("a", remedies=(confirm, fix))], {}, 0)
    assert root.remedies == (fix, confirm)


def test_dangerous_remedy_can_be_put_first():
    confirm = Remedy(text="Confirm", warning="Data can be lost", is_first=True)
    (root,) = group_by_cause([problem("a", remedies=(Remedy(text="Fix"), confirm))], {}, 0)
    assert root.remedies[0] == confirm


def test_acknowledgement_expires_and_never_hides_an_outage():
    found = (problem("a"), problem("b"), problem("c", Severity.OUTAGE))
    given = dict.fromkeys("ac", Acknowledgement(until_ms=10))
    marks = [(each.id, bool(each.acknowledged)) for each in group_by_cause(found, given, 9)]
    assert marks == [("c", False), ("b", False), ("a", True)]
    assert not any(each.acknowledged for each in group_by_cause(found, given, 10))
