"""`constraint location add` with a role."""

from tests.commands.test_editing_rules import dummies


def test_constraint_with_a_role_replaces_only_that_of_the_same_role() -> None:
    pcs = dummies("A")
    pcs.ok("constraint location add plain A worker1 score=1")
    pcs.ok("constraint location add old A worker1 score=2 role=Promoted")
    pcs.ok("constraint location add new A worker1 score=3 role=master")
    assert 'id="plain"' in pcs.text
    assert 'id="old"' not in pcs.text
    pcs.ok("constraint location add started A worker1 score=4 role=Started")
    assert 'id="plain"' not in pcs.text
    assert 'score="3" role="Promoted"' in pcs.text


def test_unknown_role_is_refused() -> None:
    status, _, err = dummies("A")("constraint location add x A worker1 score=1 role=Boss")
    assert status == 1
    assert "'Boss' is not a valid role" in err
