"""A session counts as lowered from the check that first lists it until it ends."""

from paceline.model.postgresql.sessions import (
    ALL,
    Activity,
    Lowered,
    Override,
    Session,
    parse_lowered,
)

SET = Activity(overrides=(Override(10, ALL, "ROLE app"),), now_us=100)
APP = Session(pid=1, began_us=150, role=10, database=5, user="app")


def listing(*sessions, now_us=200):
    return Activity(sessions=sessions, now_us=now_us)


def may_skip_waiting(*checks):
    lowered = Lowered()
    for seen in checks:
        lowered = parse_lowered(str(lowered.updated(seen)))
    return lowered.may_skip_waiting


def test_session_outlives_its_override_whatever_the_clock_does():
    assert may_skip_waiting(SET, *(listing(APP, now_us=x) for x in (50, 10**12, 10**13)))


def test_older_sessions_and_those_of_other_roles_do_not_count():
    assert not may_skip_waiting(SET, listing(APP._replace(role=11)))
    both = Activity(sessions=(APP,), overrides=SET.overrides)
    assert not may_skip_waiting(listing(APP), both, listing(APP))


def test_later_session_with_the_same_pid_does_not_count():
    assert not may_skip_waiting(SET, listing(APP), listing(APP._replace(began_us=250), now_us=300))


def test_login_that_was_under_way_during_the_reset_counts():
    assert may_skip_waiting(SET, listing(), listing(APP, now_us=300))


def test_servers_old_value_lasts_until_the_next_statement():
    first, second = (listing(APP._replace(statement_us=x)) for x in (160, 170))
    assert may_skip_waiting(Activity(is_server_lowered=True), first, first)
    assert not may_skip_waiting(Activity(is_server_lowered=True), first, second)


def test_override_for_a_database_spares_the_sessions_of_others():
    in_database = Activity(overrides=(Override(ALL, APP.database, ""),))
    assert may_skip_waiting(in_database, listing(APP))
    assert not may_skip_waiting(in_database, listing(APP._replace(database=6)))


def test_lower_setting_counts_before_any_session_has_it():
    assert may_skip_waiting(SET)
    assert may_skip_waiting(Activity(is_server_lowered=True))
