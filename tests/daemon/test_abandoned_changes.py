"""When the owner of a temporary change counts as gone, and who may make such a change."""

import asyncio
import os
import subprocess

import pytest

from paceline.adapters.process.stamps import stamp_of_process
from paceline.cib.edit.resources import find_resource
from paceline.cib.edit.temporary import add_marker, add_stop, find_temporary
from paceline.cib.tree import parse_cib, serialize
from paceline.daemon.abandoned_changes import AbandonedChanges, is_gone
from paceline.daemon.permissions import find_refusal
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.model.temporary_change import Owner, Purpose, TemporaryChange, parse_temporary_id
from paceline.ports.daemon_protocol import AskConfigure

OWNER = Owner("n2.example.org", 4711, "9f3a1c22")


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        ({"is_online": True}, False),
        ({"is_lost": True, "is_unclean": True}, False),
        ({"is_lost": True}, True),
        ({"is_fenced": True}, True),
        ({"is_online": True, "in_maintenance": True}, True),
        ({"is_online": True, "in_maintenance": True, "is_restarting": True}, False),
        ({"name": "renamed", "is_online": True}, True),
    ],
)
def test_command_elsewhere_is_gone_when_its_node_is_down_or_has_no_daemon(node, expected):
    nodes = (NodeStatus(**{"name": OWNER.node, **node}),)
    status = ClusterStatus(now_ms=0, is_quorate=True, local_node="n1", nodes=nodes)
    assert is_gone(OWNER, status, lambda _: "") is expected


def test_stamp_ends_with_the_process_and_with_the_boot():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        stamp = stamp_of_process("boot", child.pid)
        assert stamp not in ("", stamp_of_process("next", child.pid), stamp_of_process("boot", 1))
        assert stamp == stamp_of_process("boot", child.pid)
        child.kill()
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        assert stamp_of_process("boot", child.pid) == ""
    assert stamp_of_process("boot", child.pid) == ""


def test_id_gives_back_its_change():
    change = TemporaryChange(Purpose.MOVE, "a.pid1-00000000.b", OWNER)
    assert parse_temporary_id(change.id) == change
    assert parse_temporary_id("paceline-temporary-mine") is None


RUNNING = b"""<cib><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes/><resources>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m">
<nvpair id="role" name="target-role" value="Started"/></meta_attributes></primitive>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="n"/>
</primitive></resources><constraints/><acls><acl_role id="operator">
<acl_permission id="r" kind="read" xpath="/cib"/>
<acl_permission id="w" kind="write" xpath="//nvpair[@id='role']"/></acl_role>
<acl_target id="ann"><role id="operator"/></acl_target></acls></configuration></cib>"""


def stopped(resource: str) -> bytes:
    root = parse_cib(RUNNING)
    add_stop(root, find_resource(root, resource), TemporaryChange(Purpose.RESTART, "", OWNER))
    return serialize(root)


def refusal(running: bytes, wanted: bytes) -> str:
    return find_refusal("ann", running, AskConfigure(configuration=wanted.decode(), based_on="1"))


def test_user_may_stop_temporarily_only_what_they_may_disable():
    assert refusal(RUNNING, stopped("web")) == refusal(stopped("web"), RUNNING) == ""
    assert "no permission" in refusal(RUNNING, stopped("db"))
    assert "no permission" in refusal(stopped("db"), RUNNING)
    other = stopped("web").replace(b'"target-role" value="Stopped"', b'"priority" value="1"')
    assert "no permission" in refusal(RUNNING, other)


def test_user_may_mark_only_what_they_may_disable():
    for name, is_refused in (("web", False), ("db", True)):
        root = parse_cib(RUNNING)
        add_marker(find_resource(root, name), TemporaryChange(Purpose.RESUME, name, OWNER))
        assert ("no permission" in refusal(RUNNING, serialize(root))) == is_refused


class Cluster:
    """The driver, its replica and the answerer of a daemon on which only process 1 runs."""

    def __init__(self):
        self.replica, self.configuration, self.version = self, RUNNING, "1"
        self.is_idle, self.has_news, self.has_changed = (asyncio.Event() for _ in range(3))

    def stamp_of(self, pid):
        return OWNER.stamp if pid == 1 else ""

    def status_for_client(self, **_):
        return ClusterStatus(now_ms=0, is_quorate=True, coordinator="n1", local_node=OWNER.node)

    async def wait_for_whole(self):
        pass

    async def wait_until(self, is_reached, *, timeout_ms):
        self.is_idle.set()
        while not is_reached():
            await self.has_news.wait()
            self.has_news.clear()

    async def answer(self, ask, peer):
        self.configuration, self.version = ask.configuration.encode(), "3"
        self.has_changed.set()
        return b'{"ok": true}'


def test_idle_daemon_wakes_for_a_change_and_ends_only_that_of_the_dead_command():
    root, alive = parse_cib(RUNNING), OWNER._replace(pid=1)
    for owner in (OWNER, alive):
        add_stop(root, find_resource(root, "web"), TemporaryChange(Purpose.RESTART, "", owner))

    async def run():
        cluster = Cluster()
        search = asyncio.ensure_future(AbandonedChanges(cluster, cluster, lambda *_: None).run())
        await cluster.is_idle.wait()
        cluster.configuration, cluster.version = serialize(root), "2"
        cluster.has_news.set()
        await cluster.has_changed.wait()
        search.cancel()
        return cluster.configuration

    left = find_temporary(parse_cib(asyncio.run(asyncio.wait_for(run(), 20))))
    assert [each.owner for _, each in left] == [alive]
