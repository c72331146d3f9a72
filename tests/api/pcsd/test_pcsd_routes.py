"""pcsd's routes over real TLS: what they do, and whom they refuse."""

import json
import logging
from types import SimpleNamespace

import pytest
from msgspec import to_builtins
from msgspec.structs import replace
from tests.api.node_on_loopback import PASSWORD, LoopbackNode

from paceline.api.pcsd.cluster import show_node
from paceline.api.pcsd.routes import LOGIN, ROUTES
from paceline.api.server import OPEN_REQUEST_BYTES_MAX
from paceline.cib.xml_text import EMPTY_CIB
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.ports.cib_store import CibSnapshot
from paceline.ports.node_calls import FILE_BYTES_MAX, FileName, FilesRead, GetFiles, Service

Nodes = tuple[LoopbackNode, LoopbackNode]

CONF = "nodelist {\n node {\n name: two\n nodeid: 1\n ring0_addr: two\n }\n}\n"
KEY = {"type": "corosync_authkey", "data": "a2V5"}


@pytest.fixture
def one(nodes: Nodes) -> LoopbackNode:
    return nodes[0]


def log_in(node: LoopbackNode) -> str:
    return node.call_route("auth", username="hacluster", password=PASSWORD)[1]


def call(node: LoopbackNode, route: str, /, **form: str) -> tuple[int, str]:
    return node.call_route(route, f"token={node.tokens.issue('afar')}", **form)


def hand_over(node: LoopbackNode, tokens: dict[LoopbackNode, str]) -> int:
    hosts = {
        host.name: {"token": token, "dest_list": [{"addr": "127.0.0.1", "port": host.port}]}
        for host, token in tokens.items()
    }
    return call(node, "known_hosts_change", data_json=json.dumps({"known_hosts_add": hosts}))[0]


def test_no_route_but_the_login_is_open_to_strangers(one: LoopbackNode) -> None:
    assert {name for name in ROUTES if one.call_route(name)[0] != 401} == {LOGIN}
    for cookies in ("token=guessed", "token=\xff", "CIB_user=root"):
        assert one.call_route("cluster_destroy", cookies)[0] == 401
    assert one.network.log == []


def test_token_of_pcs_is_revoked_by_its_address(one: LoopbackNode) -> None:
    cookies = f"token={log_in(one)}"
    assert one.call_route("check_auth", cookies) == (200, '{"success":true}')
    one.tokens.revoke(("127.0.0.1",))
    assert one.call_route("check_auth", cookies)[0] == 401


def test_token_of_a_member_opens_no_route_without_its_certificate(one: LoopbackNode) -> None:
    token = one.tokens.issue("two")
    one.files.write(FileName.CLUSTER_CA, one.certificates.make_authority("shop")[0])
    one.tokens.bind_hosts(("two",))
    assert one.call_route("check_auth", f"token={token}")[0] == 403


def test_wrong_login_gets_no_token_and_is_logged_without_its_password(
    one: LoopbackNode, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO)
    assert one.call_route("auth", username="eve", password="guessed") == (200, "")
    assert caplog.messages == ["127.0.0.1: auth of 'eve' refused: wrong-password"]


def test_login_of_pcs_may_have_a_few_words_only(one: LoopbackNode) -> None:
    assert one.call_route("auth", password="x" * OPEN_REQUEST_BYTES_MAX)[0] == 413


def test_what_is_not_understood_changes_nothing(one: LoopbackNode) -> None:
    bad_files = (
        {"type": "../passwd", "data": "a2V5"},
        {"type": "pcmk_remote_authkey", "data": "?"},
        {"type": "pcmk_remote_authkey", "data": "a2V5" * (FILE_BYTES_MAX // 3 + 1)},
        {"type": "corosync_conf", "data": "totem {"},
    )
    for route, form in (
        *(("put_file", {"data_json": json.dumps({"a": KEY, "b": bad})}) for bad in bad_files),
        ("put_file", {"data_json": "[" * 10_000}),
        ("put_file", {}),
        ("remove_file", {"data_json": json.dumps({"a": KEY})}),
        ("set_corosync_conf", {"corosync_conf": ""}),
        ("cluster_start", {}),
        ("cluster_stop", {}),
        ("cluster_stop", {"force": "1", "component": "sshd"}),
        ("cluster_destroy", {"name": "two"}),
        ("cluster_destroy?name=two", {}),
        ("cluster_enable", {"all": "1"}),
    ):
        assert call(one, route, **form)[0] == 400, route
    assert hand_over(one, {one: "two\r\nlines"}) == 400
    assert call(one, "add_node")[0] == 404
    assert not one.files.has_cluster_state()
    assert (one.network.log, one.files.read(FileName.COROSYNC_AUTHKEY)) == ([], None)


def test_key_is_replaced_only_on_demand(one: LoopbackNode) -> None:
    for change, code, kept in (
        ({}, "written", b"key"),
        ({}, "same_content", b"key"),
        ({"data": "bmV3"}, "conflict", b"key"),
        ({"data": "bmV3", "rewrite_existing": True}, "written", b"new"),
    ):
        _, text = call(one, "put_file", data_json=json.dumps({"k": {**KEY, **change}}))
        assert json.loads(text)["files"]["k"]["code"] == code
        assert one.files.read(FileName.COROSYNC_AUTHKEY) == kept


def test_services_start_and_stop_in_their_order(one: LoopbackNode) -> None:
    conf = CONF + "quorum {\n device {\n model: net\n }\n}\n"
    call(one, "set_corosync_conf", corosync_conf=conf)
    assert call(one, "get_corosync_conf") == (200, conf)
    call(one, "cluster_start")
    call(one, "cluster_stop", force="1")
    assert [line.removeprefix("one: ") for line in one.network.log] == [
        "start corosync", "start corosync-qdevice", "start paceline",
        "stop paceline", "stop corosync",
    ]  # fmt: skip
    assert "pacemaker_not_running" in call(one, "pacemaker_node_status")[1]


@pytest.mark.parametrize(
    ("is_quorate", "up_ms", "is_pending"),
    [(True, 0, False), (False, 0, True), (False, 60_000, False)],
)
def test_node_without_quorum_is_joining_for_a_while(
    is_quorate: bool, up_ms: int, is_pending: bool
) -> None:
    node = NodeStatus(name="one", is_online=True, online_since_ms=10**9)
    status = ClusterStatus(
        now_ms=10**9 + up_ms, is_quorate=is_quorate, local_node="one", nodes=(node,)
    )
    cib = SimpleNamespace(read=lambda: CibSnapshot(document=b"", version="", status=status))
    state = SimpleNamespace(configuration=EMPTY_CIB, status=to_builtins(status))
    daemon = SimpleNamespace(state=lambda *_, **__: state)
    answer = json.loads(show_node(SimpleNamespace(ports=SimpleNamespace(cib=cib, daemon=daemon))))
    assert answer == {"name": "one", "online": True, "pending": is_pending}


def test_corosync_counts_as_running_only_in_a_cluster(one: LoopbackNode) -> None:
    machine = one.network.nodes["one"]
    machine.active[Service.COROSYNC] = True
    for is_in_cluster in (False, True):
        said = json.loads(call(one, "check_host")[1])
        assert said["services"]["corosync"]["running"] is is_in_cluster
        assert said["cluster_configuration_exists"] is is_in_cluster
        machine.files[FileName.COROSYNC_CONF] = CONF.encode()


def test_token_that_pcs_hands_over_buys_one_of_our_own(nodes: Nodes) -> None:
    one, two = nodes
    lent = log_in(two)
    assert hand_over(one, {one: log_in(one), two: lent}) == 200
    assert lent not in one.paths.known_hosts.read_text()
    two.tokens.revoke(("127.0.0.1",))
    [(_, answer)] = one.peers.ask([("two", GetFiles(names=(FileName.COROSYNC_CONF,)))], FilesRead)
    assert isinstance(answer, FilesRead)


def test_token_of_pcs_goes_to_no_other_key_than_is_pinned(nodes: Nodes) -> None:
    one, two = nodes
    hand_over(one, {two: log_in(two)})
    pinned = replace(one.tokens.known_hosts()["two"], fingerprint="another")
    one.tokens.remember((pinned,))
    two.calls.clear()
    hand_over(one, {two: log_in(two)})
    assert [type(request).__name__ for _, request in two.calls] == ["SayHello"]
    assert one.tokens.known_hosts()["two"] == pinned


def test_known_hosts_are_there_for_ansible_unless_a_real_pcs_has_its_own(nodes: Nodes) -> None:
    one, two = nodes
    path = one.paths.pcsd_known_hosts
    path.parent.mkdir()
    hand_over(one, {two: log_in(two)})
    host = json.loads(path.read_text())["known_hosts"]["two"]
    assert two.call_route("check_auth", f"token={host['token']}")[0] == 200
    assert path.stat().st_mode & 0o777 == 0o600
    call(one, "known_hosts_change", data_json='{"known_hosts_remove": ["two"]}')
    assert json.loads(path.read_text())["known_hosts"] == {}
    path.write_text('{"known_hosts": {}}')
    hand_over(one, {two: log_in(two)})
    assert path.read_text() == '{"known_hosts": {}}'


def test_key_in_pacemakers_place_counts_until_one_is_sent(one: LoopbackNode) -> None:
    one.paths.pacemaker_authkey.parent.mkdir()
    one.paths.pacemaker_authkey.write_bytes(b"of a playbook")
    assert one.files.read(FileName.REMOTE_AUTHKEY) == b"of a playbook"
    sent = {**KEY, "type": "pcmk_remote_authkey", "rewrite_existing": True}
    call(one, "put_file", data_json=json.dumps({"k": sent}))
    assert one.files.read(FileName.REMOTE_AUTHKEY) == b"key"
