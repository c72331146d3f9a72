"""Who gets in where: every role through every way, as one table.

Users have numbers and no accounts, so that the tests need none: the kernel says who asks.
"""

import grp
import http.client
import json
import os
import socket
import subprocess
import sys
import threading
import traceback
from asyncio import StreamReader, StreamWriter, to_thread
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile

import pytest
from tests.api.node_on_loopback import PASSWORD, LoopbackNode, post_to_socket
from tests.daemon.test_server import Echo, talk

from paceline.adapters.auth.acl_lookup import ClusterRights
from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.clients.peer_https import client_context
from paceline.adapters.node_paths import node_paths
from paceline.adapters.process.user_ids import UserIds, rights_of
from paceline.cli.tools import run_once
from paceline.daemon.notes import NoteLog
from paceline.ports.node import LoginAnswer, LoginVerdict, Node
from paceline.ports.node_calls import NodeAnswer, NodeRequest
from paceline.runtime.node_actions import perform
from paceline.runtime.overview_client import run_in_service

TABLE = """
way     nobody member reader owner root  what
pcs     no     yes    yes    yes   yes   resource standards
pcs     no     no     yes    yes   yes   acl config
pcs     no     no     yes    yes   yes   config checkpoint view 1
pcs     no     no     yes    yes   yes   cluster uidgid
pcs     no     no     no     yes   yes   resource meta A priority=1
pcs     no     no     no     yes   yes   resource update A fake=1
pcs     no     no     no     no    yes   resource update A state=/tmp/A --agent-validation
pcs     no     no     no     no    yes   resource meta B priority=1
pcs     no     no     no     no    yes   config checkpoint restore 1
pcs     no     no     no     no    yes   acl role create all write xpath /cib
pcs     no     no     no     no    yes   cluster uidgid add uid=eve gid=eve
pcs     no     no     no     no    yes   pcsd deauth somebody
pcs     no     no     no     no    yes   resource debug-stop A
tool    no     no     yes    yes   yes   cibadmin --query
tool    no     no     no     no    yes   crm_attribute --name a --update 1 --lifetime reboot
tool    no     no     no     no    yes   cibsecret sync
tool    no     no     no     no    yes   crm_attribute --type crm_config --name a --update 1
socket  no     no     yes    yes   yes   {"do": "state"}
socket  no     yes    yes    yes   yes   {"do": "wait"}
socket  no     no     yes    yes   yes   {"do": "internals"}
socket  no     no     yes    yes   yes   {"do": "subscribe"}
socket  no     no     no     no    yes   {"do": "clear-history"}
socket  no     no     no     no    yes   {"do": "set-ticket", "ticket": "t", "remove": true}
socket  no     no     no     no    yes   {"do": "forget-node", "node": "n1", "is_trial": true}
socket  no     no     no     no    yes   {"do": "fence", "node": "n1", "user": "root"}
2224    no     no     no     no    yes   facts {}
2224    no     no     no     no    yes   get-files {"names": ["corosync.conf"]}
2224    no     no     no     no    no    get-files {"names": ["corosync authkey"]}
2224    no     no     no     no    no    get-files {"names": ["cluster authority key"]}
2224    no     no     no     no    no    get-files {"names": ["resource secret"], "instance": "A:p"}
route   no     no     no     no    yes   check_host
route   no     no     no     no    yes   cluster_enable
behalf  no     no     yes    yes   yes   check_host
behalf  no     no     no     no    yes   cluster_enable
behalf  no     no     no     no    yes   cluster_destroy
task    no     no     no     no    yes   qdevice.client_net_destroy
"""
"""The reader has `read /cib`, the owner also `write id A`. On port 2224 each logs in first, and
then has a token, but no certificate of the cluster; so it is with a `route` of pcsd. On `behalf`:
a pcs with root's token says that it acts for the user."""

HEAD, *ROWS = [line.split(maxsplit=6) for line in TABLE.strip().splitlines()]
USERS = {"nobody": 64_000, "member": 64_001, "reader": 64_002, "owner": 64_003, "root": 0}
GROUP = "haclient"
CIB = b"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
<configuration>
  <crm_config><cluster_property_set id="good">
    <nvpair id="enable" name="enable-acl" value="true"/>
  </cluster_property_set></crm_config>
  <nodes/>
  <resources>
    <primitive id="A" class="ocf" provider="heartbeat" type="Dummy"/>
    <primitive id="B" class="ocf" provider="heartbeat" type="Dummy"/>
  </resources>
  <constraints/>
  <acls>
    <acl_role id="readers"><acl_permission id="r1" kind="read" xpath="/cib"/></acl_role>
    <acl_role id="owners">
      <acl_permission id="o1" kind="read" xpath="/cib"/>
      <acl_permission id="o2" kind="write" reference="A"/>
    </acl_role>
    <acl_target id="t1" name="64002"><role id="readers"/></acl_target>
    <acl_target id="t2" name="64003"><role id="owners"/></acl_target>
  </acls>
</configuration></cib>"""

SERVER = """
import json, os, socket, sys
from paceline.api.command_server import CommandServer
parent = os.getpid()
if os.fork() == 0:
    os.umask(0)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(sys.argv[1])
    listener.listen()
    print("ready", flush=True)
    server = CommandServer(listener, json.loads(sys.argv[2]), ())
    server.serve(until=lambda: os.getppid() != parent)
sys.stdin.read()
"""

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or all(each.gr_name != GROUP for each in grp.getgrall()),
    reason=f"only root can become other users; the group {GROUP} has to be there",
)


class Guarded(Echo):
    """A replica whose configuration has access control lists."""

    configuration = CIB


class Service(LoopbackNode):
    """A node service that does what it is asked, and knows every user's password."""

    def __init__(self, folder: Path, rights: ClusterRights) -> None:
        self._rights = rights
        super().__init__("n1", folder)

    def make_node(self) -> Node:
        return replace(super().make_node(), rights=self._rights, login=self)

    def check(self, user: str, password: str, *, source: str) -> LoginAnswer:
        is_in_group = password == PASSWORD and user != str(USERS["nobody"])
        verdict = LoginVerdict.ACCEPTED if is_in_group else LoginVerdict.NOT_A_CLUSTER_USER
        return LoginAnswer(verdict=verdict)

    def perform(self, request: NodeRequest, source: str) -> NodeAnswer:
        return perform(request, self.node, source=source)


@dataclass(frozen=True, slots=True, kw_only=True)
class Cluster:
    """A node: its folder with the sockets, and its service for other nodes."""

    folder: Path
    service: Service

    def may(self, way: str, user: str, what: str) -> bool:
        """Say whether a user gets what he asks for this way."""
        asking = {"pcs": _ask_pcs, "tool": _ask_tool, "socket": _ask_socket, "task": _ask_task}
        from_afar = {"2224": _ask_service, "route": _ask_route, "behalf": _ask_on_behalf}
        if way in from_afar:
            return from_afar[way](self.service, str(USERS[user]) if USERS[user] else "root", what)
        return _as_user(USERS[user], user != "nobody", lambda: asking[way](self.folder, what))


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """A folder that other users reach, as they do not pytest's."""
    with TemporaryDirectory() as name:
        Path(name).chmod(0o755)
        yield Path(name)


@pytest.fixture(scope="module")
def cluster(folder: Path) -> Iterator[Cluster]:
    """A node with a daemon, a service for the command line, and one for other nodes."""
    (folder / "state" / "cib.older").mkdir(parents=True)
    (folder / "state" / "cib.older" / "cib-1.xml").write_bytes(
        CIB.replace(b'id="B"', b'id="B" description="old"')
    )
    environment = {
        "PATH": "/usr/bin",
        "PACELINE_RUNTIME_DIR": str(folder),
        "PACELINE_STATE_DIR": str(folder / "state"),
        "PACELINE_COROSYNC_DIR": str(folder / "corosync"),
    }
    is_over = threading.Event()

    async def wait(reader: StreamReader, writer: StreamWriter, notes: NoteLog) -> None:
        ready.set()
        await to_thread(is_over.wait)

    ready = threading.Event()
    daemon = threading.Thread(
        target=talk, args=(folder, wait, Guarded()), kwargs={"seconds_max": 3600}
    )
    daemon.start()
    assert ready.wait(10)
    (folder / "daemon.sock").chmod(0o666)
    service = Service(
        folder / "n1", ClusterRights(node_paths(environment), DaemonClient(environment))
    )
    service.start()
    service.serve_tasks(folder / "pcsd.socket")
    words = [sys.executable, "-c", SERVER, str(folder / "api.sock"), json.dumps(environment)]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdin is not None and process.stdout is not None
        assert process.stdout.readline() == b"ready\n"
        yield Cluster(folder=folder, service=service)
        process.stdin.close()
    service.stop()
    is_over.set()
    daemon.join()


@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"{row[0]} {row[-1]}")
def test_everybody_gets_what_his_role_allows_and_no_more(cluster: Cluster, row: list[str]) -> None:
    way, *expected, what = row
    users = HEAD[1:-1]
    found = ["yes" if cluster.may(way, user, what) else "no" for user in users]
    assert dict(zip(users, found, strict=True)) == dict(zip(users, expected, strict=True))


def _as_user(number: int, is_in_group: bool, ask: Callable[[], bool]) -> bool:
    """Ask in a child process whose effective user, which sockets report, is this one."""
    group = grp.getgrnam(GROUP).gr_gid if is_in_group else number
    with TemporaryFile("w+", buffering=1) as failure:
        pid = os.fork()
        if pid == 0:
            status = 2
            try:
                with rights_of(UserIds(uid=number, gid=group, groups=())):
                    status = 0 if ask() else 1
            except BaseException:
                traceback.print_exc(file=failure)
                raise
            finally:
                os._exit(status)
        status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
        failure.seek(0)
        assert status in (0, 1), f"user {number} ended with status {status}:\n{failure.read()}"
    return status == 0


def test_exception_of_the_asking_child_is_shown() -> None:
    with pytest.raises(AssertionError, match=r"ValueError: .*no number"):
        _as_user(USERS["member"], True, lambda: int("no number") > 0)


def _ask_pcs(folder: Path, what: str) -> bool:
    with socket.socket(socket.AF_UNIX) as link:
        link.settimeout(20)
        link.connect(str(folder / "api.sock"))
        link.sendall(json.dumps({"words": what.split()}).encode() + b"\n")
        with link.makefile("rb") as answers:
            return [json.loads(answer) for answer in answers][-1] == {"exit": 0}


def _ask_tool(folder: Path, what: str) -> bool:
    name, *words = what.split()
    os.environ["PACELINE_RUNTIME_DIR"] = str(folder)  # of this process, which ends with the answer
    return run_once(name, words) == 0


def _ask_socket(folder: Path, what: str) -> bool:
    """Ask the daemon itself; whatever it says, it must not be that the user may not."""
    with socket.socket(socket.AF_UNIX) as link:
        link.settimeout(20)
        link.connect(str(folder / "daemon.sock"))
        with suppress(BrokenPipeError):  # he may be refused before he speaks
            link.sendall(what.encode() + b"\n")
        with link.makefile("rb") as answers:
            return bool(json.loads(answers.readline()).get("code") != "not-permitted")


def _ask_service(service: Service, user: str, what: str) -> bool:
    """Log in from another host, and use the token."""
    login = {"user": user, "password": PASSWORD, "holder": "elsewhere"}
    status, answer = _post(service, "authenticate", json.dumps(login), "")
    if status != 200:
        return False
    name, _, request = what.partition(" ")
    return _post(service, name, request, str(answer["token"]))[0] == 200


def _ask_route(service: Service, user: str, what: str) -> bool:
    _, token = service.call_route("auth", username=user, password=PASSWORD)
    return service.call_route(what, f"token={token}")[0] == 200


def _ask_on_behalf(service: Service, user: str, what: str) -> bool:
    _, token = service.call_route("auth", username="root", password=PASSWORD)
    return service.call_route(what, f"CIB_user={user};token={token}")[0] == 200


def _ask_task(folder: Path, what: str) -> bool:
    return post_to_socket(folder / "pcsd.socket", json.dumps({"command_name": what}))[0] == 200


def _post(service: Service, name: str, body: str, token: str) -> tuple[int, dict[str, object]]:
    link = http.client.HTTPSConnection(
        "127.0.0.1", service.port, context=client_context(), timeout=20
    )
    link.request("POST", f"/v1/{name}", body, headers={"Authorization": f"Bearer {token}"})
    with link.getresponse() as answer:
        return answer.status, json.loads(answer.read())


def test_only_root_has_a_command_run_for_another_user(cluster: Cluster) -> None:
    def may_for(user: str) -> bool:
        environment = {"PACELINE_RUNTIME_DIR": str(cluster.folder)}
        return run_in_service(environment, user, ("acl", "config")).is_ok

    assert [may_for(user) for user in ("root", "nobody", "no such user")] == [True, False, False]
    assert not _as_user(USERS["member"], True, lambda: may_for("root"))
