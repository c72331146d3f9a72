"""A configuration's ancestry says which other versions it contains."""

import pytest

from paceline.replica.log.ancestry import BLANK, VERSIONS_MAX, descend, is_ancestor, is_blank


def history(first, *versions):
    ancestry = ()
    for replaced, version in zip((first, *versions), versions, strict=False):
        ancestry = descend(ancestry, replaced, version, is_by_client=True)
    return ancestry


@pytest.mark.parametrize(
    ("version", "is_contained"),
    [
        ("1.1.aaaa", True),
        ("1.2.aaaa", True),
        ("1.3.aaaa", False),
        ("1.2+1.bbbb", True),
        ("1.2+1.cccc", False),
        ("1.1.other", False),
    ],
)
def test_history_from_blank_disks_knows_every_ancestor(version, is_contained):
    ancestry = history(BLANK, "1.1.aaaa", "1.2.aaaa", "1.2+1.bbbb", "2.3.bbbb")
    assert is_ancestor(version, ancestry) is is_contained


def test_history_of_an_upgraded_cluster_knows_nothing_before_the_upgrade():
    ancestry = history("5.9.aaaa", "6.10.bbbb")
    answers = [is_ancestor(each, ancestry) for each in ("2.2.old", "5.8.aaaa", "5.10.aaaa")]
    assert answers == [None, True, False]


def test_changes_by_the_daemons_leave_a_configuration_blank():
    ancestry = descend((), BLANK, "1.1.aaaa", is_by_client=False)
    assert is_blank("1.1.aaaa", ancestry)
    assert not is_blank("1.2.aaaa", descend(ancestry, "1.1.aaaa", "1.2.aaaa", is_by_client=True))


def test_long_history_forgets_its_beginning_and_says_so():
    ancestry = history(BLANK, *(f"{n}.{n}.view{n}" for n in range(1, 2 * VERSIONS_MAX)))
    assert len(ancestry) == VERSIONS_MAX
    assert is_ancestor("1.1.view1", ancestry) is None
