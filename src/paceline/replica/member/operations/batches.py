"""Queue this member's operation results, and send them in batches.

Each batch is one `Results` entry, and only one is in transit at a time. Results that arrive
meanwhile are collected for the next, so the batches grow with the load, and keep their order. A
result stays queued until its batch is delivered, because a change of view can drop the entry.

The expected result of a probe is not urgent: it may wait for the node's other probes. Any other
result is sent at once, together with all that are queued.
"""

from paceline.replica.log.entries import Reported

RESULTS_BATCH_MAX = 100
"""The most results in one entry. It limits the entry's size, and the time to apply it."""


class Batches:
    """The results that have not been delivered yet."""

    def __init__(self) -> None:
        """Begin with an empty queue."""
        self._reports: dict[int, tuple[Reported, bool]] = {}
        """The queued results by serial number, each with whether it is urgent. Added by `add`, and
        removed by `delivered`."""
        self._in_transit: dict[int, tuple[int, ...]] = {}
        """The serial numbers in the batch that was sent, by its number; at most one batch. Set by
        `next_batch`, and cleared by `delivered` and `send_again`."""
        self._last_report = 0
        self._last_batch = 0
        self._urgent_count = 0
        """How many of the queued results are urgent."""

    def add(self, report: Reported, *, is_urgent: bool) -> None:
        """Queue a result. An urgent one ends the wait of all that are queued."""
        self._last_report += 1
        self._reports[self._last_report] = (report, is_urgent)
        self._urgent_count += is_urgent

    def next_batch(self, *, may_wait: bool) -> tuple[int, tuple[Reported, ...]] | None:
        """Return the number and the results of the batch to send now, if there is one.

        There is none while a batch is in transit or the queue is empty. With `may_wait`, there is
        also none until a result is urgent.
        """
        if self._in_transit or not self._reports or (may_wait and not self._urgent_count):
            return None
        chosen = tuple(self._reports)[:RESULTS_BATCH_MAX]
        self._last_batch += 1
        self._in_transit[self._last_batch] = chosen
        return self._last_batch, tuple(self._reports[number][0] for number in chosen)

    def delivered(self, number: int) -> None:
        """Remove the results of a batch that the log has applied, or has refused for good."""
        for report in self._in_transit.pop(number, ()):
            _, is_urgent = self._reports.pop(report)
            self._urgent_count -= is_urgent

    def send_again(self) -> None:
        """Forget the batch in transit, which a new view refuses. Its results go into the next."""
        self._in_transit.clear()

    @property
    def are_waiting(self) -> bool:
        """Whether results are queued although no batch is in transit."""
        return bool(self._reports) and not self._in_transit

    def __len__(self) -> int:
        """Return how many results have not been delivered."""
        return len(self._reports)
