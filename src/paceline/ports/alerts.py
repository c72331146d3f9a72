"""Telling people: by mail and webhook, and by the programs of alerts."""

from collections.abc import Iterator
from typing import Protocol

from paceline.cib.features.builtin_alerts import Receiver
from paceline.model.health.alert_message import AlertMessage

EXIT_REFUSED = 3
"""The exit status of the sending process if the receiver refused; its output has the details."""


class Refused(str):
    """Why a message was not taken, where the receiver said whether and when to try again."""

    is_final = False
    """It would refuse this message every time."""
    retry_s = 0
    """How long it asked us to wait."""


def refused(why: str, *, is_final: bool, retry_s: int = 0) -> Refused:
    """Return a reason with what the receiver said of another try."""
    made = Refused(why)
    made.is_final, made.retry_s = is_final, retry_s
    return made


class Alerts(Protocol):
    """Both block, within a time limit."""

    def send(self, receiver: Receiver, message: AlertMessage) -> str:
        """Return why the message was not taken, without any secret; "" where it was.

        The reason is a `Refused` if the receiver answered.
        """
        ...

    def try_program(self, cib: bytes, alert_id: str, node: str) -> Iterator[tuple[str, str]]:
        """Tell an alert's program that the node is a member; yield each recipient and problem."""
        ...
