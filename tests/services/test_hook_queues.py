"""Which hooks a node runs, and in which order."""

from dataclasses import replace

from hypothesis import given
from hypothesis import strategies as st

from paceline.model.service.user_commands import UserCommand
from paceline.services.hooks import Hook, Hooked, HookQueues

ACTIVE, STANDBY = (Hook(option=each, command=None) for each in ("on-active", "on-standby"))
HOOKED = Hooked(addresses=("a", "b"), on_active=ACTIVE, on_standby=STANDBY, is_own=True)
SERVICES = {"vip": HOOKED}


def after(queues, *states, services=SERVICES):
    for present in states:
        queues.follow(services, set(present))
    return list(iter(lambda: queues.take("vip"), None))


def test_node_is_active_with_all_addresses_and_a_standby_with_none():
    queues = HookQueues({})
    found = [after(queues, each) for each in ("", "a", "ab", "ab", "b", "")]
    assert found == [[STANDBY], [], [ACTIVE], [], [], [STANDBY]]


def test_next_daemon_runs_only_what_was_missed():
    assert after(HookQueues({"vip": ACTIVE}), "ab") == []
    assert after(HookQueues({"vip": ACTIVE}), "") == [STANDBY]


def test_address_that_was_away_during_a_hook_is_announced_again():
    assert after(HookQueues({"vip": ACTIVE}), "", "ab", "", "ab") == [STANDBY, ACTIVE]


def test_deleted_service_gets_its_last_hook_and_removed_hooks_do_not_run():
    for services, expected in (({}, [STANDBY]), ({"vip": None}, [])):
        queues = HookQueues({})
        after(queues, "ab")
        assert after(queues, "ab", "", "ab", services=services) == expected


def test_other_nodes_run_nothing():
    assert after(HookQueues({}), "", services={"vip": replace(HOOKED, is_own=False)}) == []


@given(st.lists(st.sampled_from(["", "a", "ab", None])), st.sampled_from(["", "ab"]))
def test_last_hook_matches_the_addresses(steps, last):
    queues, ran = HookQueues({}), []
    for step in steps:
        ran.append(queues.take("vip") if step is None else queues.follow(SERVICES, set(step)))
    assert [*filter(None, ran), *after(queues, last)][-1] == (ACTIVE if last else STANDBY)


def test_other_node_that_gets_the_addresses_anyway_runs_both_hooks():
    services = {"vip": replace(HOOKED, is_own=False)}
    assert after(HookQueues({}), "", "ab", "", "", services=services) == [ACTIVE, STANDBY]


def test_replaced_address_gets_its_own_standby_hook_when_it_is_gone():
    command = UserCommand(argv=("tell",), timeout_ms=1, variables=(("PACELINE_ADDRESS", "c"),))
    active, standby = (replace(each, command=command) for each in (ACTIVE, STANDBY))
    services = {"vip": replace(HOOKED, addresses=("c",), on_active=active, on_standby=standby)}
    queues = HookQueues({})
    after(queues, "ab")
    found = [after(queues, each, services=services) for each in ("ab", "a", "", "c")]
    assert found == [[], [], [STANDBY], [active]]
    queues = HookQueues({})
    after(queues, "ab")
    assert after(queues, "abc", services=services) == [active]
