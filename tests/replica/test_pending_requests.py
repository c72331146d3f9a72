"""Requests that wait."""

from paceline.model.identifiers import NodeName, RequestId
from paceline.replica.member.requests.pending_requests import REQUEST_WAIT_MS, PendingRequests
from paceline.replica.requests import FenceNode


def test_fencing_under_way_has_no_deadline_that_would_be_over_again_and_again() -> None:
    """A timer that is always due keeps the inbox full, and then nothing is ever begun."""
    clients = PendingRequests()
    request = FenceNode(target=NodeName("worker2"), task="reboot", client="pcs")
    clients.ask(RequestId("1"), request, 0)
    assert clients.next_deadline_ms() == REQUEST_WAIT_MS, "there may never be a view"
    assert clients.unsent("view")
    assert clients.next_deadline_ms() is None
    assert clients.overdue(10 * REQUEST_WAIT_MS) == ()
    assert clients.waiting()


def test_fencing_that_no_view_takes_is_refused_in_the_end() -> None:
    clients = PendingRequests()
    request = FenceNode(target=NodeName("worker2"), task="reboot", client="pcs")
    clients.ask(RequestId("1"), request, 0)
    [(_, answer)] = clients.overdue(REQUEST_WAIT_MS)
    assert answer.code == "no-view"
    assert clients.next_deadline_ms() is None
