"""The PostgreSQL campaign's judge and its choice of faults, without real nodes."""

from paceline.lab.postgresql.faults import NEED_WITNESS, TASKS, Kind, Task, draw_faults, draw_steps
from paceline.lab.postgresql.judge import (
    STALE_S_MAX,
    Resumption,
    find_silent,
    find_terms,
    find_violations,
)
from paceline.lab.postgresql.pauses import PAUSES

HANDOVER = ["a|boot1|1.0|t", "b|boot1|1.5|f", "a|boot1|2.0|t", "b|boot1|3.0|t", "b|boot1|4.0|t"]


def test_primaries_in_turn_and_unacknowledged_extra_rows_are_no_violation() -> None:
    terms = find_terms([*HANDOVER, "a|boot2|5.0|t"])
    assert len(terms) == 3
    assert find_violations(["x"], {"a": {"x", "y"}}, terms) == []


def test_commit_that_one_node_lacks_is_a_violation() -> None:
    found = find_violations(["x", "y"], {"a": {"x", "y"}, "b": {"x"}}, [])
    assert found == ["b lacks 1 acknowledged commits, such as y"]


def test_primary_that_answers_again_after_a_silence_was_one_all_the_time() -> None:
    found = find_violations([], {}, find_terms([*HANDOVER, "a|boot1|9.0|t"]))
    assert found == ["a and b were both primaries for 1.0 s"]


def test_server_without_a_recent_answer_is_not_taken_as_watched() -> None:
    assert find_silent(["a", "b", "c"], HANDOVER, 2.5) == {"a", "c"}


def test_seed_decides_the_faults_and_every_kind_is_equally_frequent() -> None:
    faults = draw_faults(1, 30)
    assert faults == draw_faults(1, 30) != draw_faults(2, 30)
    assert [sum(fault.kind is kind for fault in faults) for kind in Kind] == [10, 10, 10]


def test_forty_steps_hold_every_chore_and_power_cut() -> None:
    drawn = {step.chore for step in draw_steps(1, 45) if isinstance(step, Task)}
    assert drawn == TASKS.keys() - NEED_WITNESS


def test_long_run_with_a_witness_has_all_of_its_faults() -> None:
    drawn = {step.chore for step in draw_steps(1, 56, has_witness=True) if isinstance(step, Task)}
    assert drawn > NEED_WITNESS


def test_forty_steps_with_a_witness_have_every_pause() -> None:
    drawn = {step.chore for step in draw_steps(1, 40, has_witness=True) if isinstance(step, Task)}
    assert drawn > PAUSES.keys()


def test_paused_primary_must_be_gone_soon_after_its_resumption() -> None:
    resumed = [Resumption(node="a", at_s=50.0)]
    samples = ["a|boot1|1.0|t", "b|boot1|30.0|t", "a|boot1|52.0|t", "b|boot1|200.0|t"]
    assert find_violations([], {}, find_terms(samples, resumed)) == []
    late = f"a|boot1|{51.0 + STALE_S_MAX}|t"
    assert len(find_violations([], {}, find_terms([*samples, late], resumed))) == 1
