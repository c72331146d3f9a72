"""A node without a carrier aborts a service's connections, but only once that is stopping."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from paceline.adapters.interfaces import InterfaceMemory
from paceline.api.service_failover import Marks
from paceline.model.health.node_report import DeadInterface
from paceline.services.failover.per_node import Evidence

DEAD = (DeadInterface(name="eth0", networks=("192.0.2.0/24",)),)
STOPPING = Evidence(
    node="node1",
    marks={},
    holder="node1",
    is_up=False,
    is_managed=True,
    is_cut_off=False,
    verdict=None,
    host="192.0.2.10",
    addresses=("192.0.2.10", "192.0.2.11", "198.51.100.10"),
    routes={},
    is_stopping=True,
)


@pytest.mark.parametrize(
    ("evidence", "dead", "expected"),
    [
        (STOPPING, DEAD, ["192.0.2.10", "192.0.2.11"]),
        (STOPPING, (), []),
        (replace(STOPPING, is_stopping=False), DEAD, []),
    ],
)
def test_connections_are_aborted_once(monkeypatch, evidence, dead, expected):
    monkeypatch.setattr(InterfaceMemory, "dead", lambda _: dead)
    daemon = SimpleNamespace(set_attributes=lambda *_, **__: SimpleNamespace(is_ok=True))
    aborted = []
    marks = Marks(daemon, aborted.append)
    marks.follow({"web": evidence}, {})
    for _ in range(4):
        marks.update()
    assert aborted == expected
