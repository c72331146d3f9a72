"""Telling people: by mail and webhook, and by the programs of alerts."""

from collections.abc import Iterator
from typing import Protocol

from paceline.cib.ready_alerts import Receiver
from paceline.model.alert_message import AlertMessage


class Alerts(Protocol):
    """Both block, within a time limit."""

    def send(self, receiver: Receiver, message: AlertMessage) -> str:
        """Return why the message was not taken, without any secret; "" where it was."""
        ...

    def try_program(self, cib: bytes, alert_id: str, node: str) -> Iterator[tuple[str, str]]:
        """Tell an alert's program that the node is a member; yield each recipient and problem."""
        ...
