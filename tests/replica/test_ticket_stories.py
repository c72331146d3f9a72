"""A site never counts on a ticket that may have been granted to another site meanwhile."""

import pytest
from msgspec.structs import replace
from replica_bus import Bus
from replica_stories import configure, options, started
from test_real_scheduler_stories import DUMMY, Services, real

from paceline.replica.events import Departure
from paceline.replica.requests import SetTicket

NAMES = ("worker1", "worker2", "worker3")
GRANTED, REVOKED = ("granted", "true"), ("granted", "false")
OF_BOOTH = (("owner", "1567313215"), ("expires", "1798196000"), ("term", "0"))


def site() -> Bus:
    bus = started(Bus(*NAMES), *NAMES)
    bus.ask("worker1", SetTicket(ticket="lent", values=(GRANTED, *OF_BOOTH)))
    bus.ask("worker1", SetTicket(ticket="own", values=(GRANTED,)))
    bus.settle()
    return bus


def granted(bus: Bus) -> list[str]:
    bus.settle()
    return sorted(
        each.ticket for each in bus.replica("worker1").status().tickets if each.is_granted
    )


def restart(bus: Bus, *names: str, why: Departure = Departure.NODE_DOWN) -> None:
    bus.crash(*names, why=why)
    bus.settle()
    bus.start(*names)


def test_grants_are_gone_for_good_when_the_whole_site_lost_its_power() -> None:
    bus = site()
    restart(bus, *NAMES)
    assert granted(bus) == []
    restart(bus, *NAMES, why=Departure.PROCESS_DOWN)
    assert granted(bus) == []


def test_ticket_of_booth_stays_when_one_node_boots_or_only_the_daemons_begin_anew() -> None:
    bus = site()
    restart(bus, "worker1")
    assert granted(bus) == ["lent", "own"]
    restart(bus, *NAMES, why=Departure.PROCESS_DOWN)
    assert granted(bus) == ["lent", "own"]


@pytest.mark.parametrize(("policy", "left"), [("freeze", ["own"]), ("ignore", ["new", "own"])])
def test_ticket_is_revoked_without_quorum_and_granted_only_where_that_is_ignored(
    policy: str, left: list[str]
) -> None:
    bus = site()
    properties = options(stonith_enabled="false", no_quorum_policy=policy)
    bus.ask("worker1", configure(bus, "worker1", properties=properties))
    bus.settle()
    bus.crash("worker2", "worker3")
    bus.settle()
    bus.ask("worker1", SetTicket(ticket="lent", values=(REVOKED, *OF_BOOTH)))
    bus.ask("worker1", SetTicket(ticket="new", values=(GRANTED,)))
    assert granted(bus) == left


def test_site_starts_nothing_after_a_power_cut_until_its_ticket_is_granted_again() -> None:
    """Meanwhile an administrator has granted the ticket to the other site."""
    bus = started(Bus(*NAMES, scheduler=real, agent=(services := Services())), *NAMES)
    change = configure(bus, "worker1", resources=DUMMY, properties=options(stonith_enabled="false"))
    needs = b'<constraints><rsc_ticket id="t" rsc="IP" ticket="own"/></constraints>'
    document = change.configuration.replace(b"<constraints/>", needs)
    bus.ask("worker1", replace(change, configuration=document))

    def copies_after_grant(*, is_granted: bool) -> int:
        if is_granted:
            bus.ask("worker1", SetTicket(ticket="own", values=(GRANTED,)))
        bus.settle()
        bus.tick(1000)
        return sum(map(len, services.running.values()))

    assert copies_after_grant(is_granted=True) == 1
    services.running.clear()
    restart(bus, *NAMES)
    assert copies_after_grant(is_granted=False) == 0
    assert copies_after_grant(is_granted=True) == 1
