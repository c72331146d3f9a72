"""The options of another package's kind in a mixed cluster."""

from paceline.cib.features.service_releases import new_features


def test_only_our_own_options_count_for_the_kind_of_another_package():
    answers = {"prefer": "node1", "check-command": "own", "warm": "yes"}
    assert new_features("mail", answers, can_prefer=True) == {"--prefer": "node1"}
    assert not new_features("mail", answers, can_prefer=False)
