"""The PostgreSQL agent stores attributes in a whole daemon, as `crm_attribute` does."""

import os
from unittest.mock import Mock

import pytest
from lxml import etree
from tests.daemon.test_options_with_a_daemon import PROGRAMS, configure, tool
from tests.daemon.test_whole_daemon import CIB, Node, node

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.postgresql.cluster import DaemonLink
from paceline.adapters.scheduler.process import SchedulerProcess

__all__ = ["node"]

BEFORE = CIB.replace(
    "<nodes/>",
    '<nodes><!-- rack 3 --><node id="1" uname="worker1"><instance_attributes id="own">'
    '<nvpair id="a" name="kept" value="1"/><nvpair id="b" name="old" value="1"/>'
    "</instance_attributes></node></nodes>",
)
VALUES = {"kept": "2", "old": None, "new": "x=1"}


def make_link() -> DaemonLink:
    return DaemonLink(Mock(resource="db", node="worker1"), {**os.environ, "PATH": str(PROGRAMS)})


def read_cib() -> tuple[int, tuple[object, ...]]:
    root = etree.fromstring(DaemonClient().state("configuration").configuration)
    content = (etree.tostring(root[0]), root.get("update-client"), root.get("update-user"))
    return int(root.get("epoch")), content


def test_one_change_gives_what_several_calls_of_crm_attribute_give(node: Node) -> None:
    def story() -> None:
        configure(node, BEFORE)
        for change in ("kept -v 2", "old -D", "new -v x=1"):
            tool(f"crm_attribute -N worker1 -l forever -n {change}", node.folder)
        _, expected = read_cib()
        configure(node, BEFORE.replace('epoch="5"', 'epoch="50"'))
        epoch, _ = read_cib()
        for _ in range(2):
            make_link().store(VALUES)
            assert read_cib() == (epoch + 1, expected)

    node.run(story)


def test_a_configuration_needs_a_trial_plan_and_an_agents_attributes_do_not(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def find_plan_error(_self, _running: bytes, submitted: bytes, _status) -> str:
        return "no plan" if b"x=1" in submitted else ""

    monkeypatch.setattr(SchedulerProcess, "find_plan_error", find_plan_error)

    def story() -> None:
        configure(node, BEFORE)
        make_link().store(VALUES)
        state = DaemonClient().state("configuration")
        changed = state.configuration.decode().replace('"kept"', '"other"')
        ask = {"do": "configure", "configuration": changed, "based_on": state.version}
        assert "cannot compute a plan" in str(DaemonClient().ask(ask)["message"])

    node.run(story)
