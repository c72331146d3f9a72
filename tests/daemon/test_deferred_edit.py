"""A node that has only a witness's vote cannot store an offline edit, and starts nothing."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from paceline.adapters.storage.offline_cib import Edit
from paceline.daemon import late_edit
from paceline.model.status import ClusterStatus
from paceline.replica.effects import ComputePlan


class LoneNode:
    """The files, planner, log, driver and answerer of a daemon whose partner is `awaited`."""

    path, configuration, version = "cib.xml", b"old", "1"

    def __init__(self):
        self.awaited, self.replica = ("n2",), self
        self.planned, self.codes = [], []

    def find_edit(self):
        return Edit(before=b"old", after=b"new")

    def clear(self):
        self.configuration = b"new"

    def put_aside(self):
        return SimpleNamespace(name="aside")

    def say(self, _level, code, _text):
        self.codes.append(code)

    def compute(self, request):
        self.planned.append(request.status.is_quorate)

    def status(self):
        return ClusterStatus(now_ms=0, is_quorate=True, coordinator="n1", awaited=self.awaited)

    def plan_request(self):
        return ComputePlan(token=1, version="1", configuration=b"", status=self.status())

    async def wait_until(self, is_reached, *, timeout_ms):
        return is_reached()

    async def wait_for_whole(self):
        pass

    async def answer(self, _ask, _peer):
        return json.dumps({"ok": not self.awaited, "code": "copy-awaited", "message": ""})


@pytest.mark.safety("0.8.0")
def test_lone_node_plans_without_quorum_until_its_partner_is_back(monkeypatch):
    monkeypatch.setattr(late_edit, "with_edit", lambda _running, before, after: after)
    node = LoneNode()

    async def story():
        edit = late_edit.LateEdit(node, node, node)
        edit.compute(node.plan_request())
        task = asyncio.create_task(edit.bring_in(node, node))
        while not node.codes:  # noqa: ASYNC110  # the log is all that there is to watch
            await asyncio.sleep(0.01)
        edit.compute(node.plan_request())
        assert (node.codes, node.planned) == (["edit-deferred"], [False, False])
        node.awaited = ()
        edit.compute(node.plan_request())
        assert node.planned == [False, False]
        await task

    asyncio.run(story())
    assert (node.codes[-1], node.planned[-1], node.configuration) == ("edit-taken", True, b"new")
