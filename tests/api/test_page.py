"""The page's side of the server, over real TLS: who is served, and how much."""

import json
import logging
import threading
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

import pytest
from tests.api.node_on_loopback import PASSWORD, LoopbackNode

from paceline.adapters.auth.pam_login import FAILURES_MAX, PamLogin
from paceline.adapters.clients.peer_https import client_context
from paceline.api.web import sessions
from paceline.api.web.commands import ACTIONS, find_action, find_unlisted
from paceline.api.web.site import AT_ONCE_MAX, CHANGE_BYTES_MAX, PageSite
from paceline.commands.dispatch.reading import own_options
from paceline.commands.dispatch.table import all_commands
from paceline.commands.service.kinds import BUILT_IN
from paceline.model.values.json import JsonRecord
from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import Listener, Onlooker, Said

STOP = {"command": "pcs resource disable Web"}


class Served(LoopbackNode, Daemon):
    """A node with the page. It notes commands instead of running them, and is its own daemon."""

    def __init__(self, folder: Path) -> None:
        super().__init__("n1", folder)
        self.ran: list[str] = []
        self.mark, self.configuration = "1", ""
        self.has_begun, self.may_end = threading.Semaphore(0), threading.Event()
        login = PamLogin(
            ask=lambda user, password, service: (0 if password == PASSWORD else 7, ""),
            is_cluster_user=lambda user: user != "stranger",
        )
        self.server.serve_site(PageSite(replace(self.node, login=login), self._onlooker))

    def _onlooker(self, user: str) -> Onlooker:
        def run(
            words: Sequence[str], answers: Sequence[str] = (), listener: Listener | None = None
        ) -> Said:
            if listener is not None:
                listener(f"got {' '.join((*words, *answers))}\n")
            self.ran.append(f"{user}: {' '.join(words)}")
            if "Slow" in words:
                self.has_begun.release()
                self.may_end.wait(30)
            return Said(is_ok=True, out=(json.dumps([user, self.mark]),))

        return Onlooker(run, self)

    def ask(self, request: JsonRecord, *, timeout_ms: int = 0) -> JsonRecord:
        return {"mark": self.mark, "configuration": self.configuration}

    def link(self) -> closing[HTTPSConnection]:
        return closing(
            HTTPSConnection("127.0.0.1", self.port, context=client_context(), timeout=30)
        )

    def post(self, name: str, token: str, body: object, **headers: str) -> tuple[int, Any]:
        usual = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        with self.link() as link:
            link.request("POST", f"/page/{name}", json.dumps(body), usual | headers)
            answer = link.getresponse()
            assert answer.getheader("Set-Cookie") is None
            return answer.status, json.load(answer)

    def sign_in(self, user: str = "admin", password: str = PASSWORD, **more: bool) -> str:
        _, answer = self.post("sign-in", "", {"user": user, "password": password, **more})
        return answer.get("token", "")


@pytest.fixture
def node(tmp_path: Path) -> Iterator[Served]:
    made = Served(tmp_path)
    made.start()
    yield made
    made.stop()


def test_files_come_with_a_strict_policy_and_no_others_come(node: Served) -> None:
    with node.link() as link:
        link.request("GET", "/")
        answer = link.getresponse()
        policy = answer.getheader("Content-Security-Policy")
        assert b"<title>Paceline" in answer.read()
        assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy
        assert "unsafe" not in policy
        for path in ("/page/../site.py", "/page/%2e%2e/site.py", "/page/act"):
            link.request("GET", path)
            with link.getresponse() as answer:
                assert (answer.status, b"import" in answer.read()) == (404, False)


def test_nothing_is_run_without_a_session(node: Served) -> None:
    ended = node.sign_in()
    assert node.post("sign-out", ended, {})[0] == 200
    for token in ("", ended, node.tokens.issue("a host")):
        for name in ("look", "detail", "others", "foresee", "act"):
            assert node.post(name, token, STOP)[0] == 401
    assert not node.ran


def test_sign_in_has_the_limits_of_host_auth(
    node: Served, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO)
    token = node.sign_in()
    assert not node.sign_in("stranger")
    assert not any(node.sign_in(password="guess") for _ in range(FAILURES_MAX))
    assert not node.sign_in()
    assert "127.0.0.1: web UI: sign-in of 'stranger'" in caplog.text
    assert PASSWORD not in caplog.text and token not in caplog.text


def test_foreign_page_does_nothing(node: Served) -> None:
    token = node.sign_in()
    for header in ({"Origin": "https://127.0.0.1"}, {"Content-Type": "text/plain"}):
        assert node.post("act", token, STOP, **header)[0] == 403
    assert not node.ran


def test_only_offered_commands_are_run_and_in_the_users_name(node: Served) -> None:
    token = node.sign_in()
    for command in ("pcs cluster destroy", "pcs resource disable Web -f x", "pcs", "pcs node '"):
        assert node.post("act", token, {"command": command})[0] == 403
    assert node.post("act", token, [])[0] == 400
    assert node.post("act", token, {"command": "x" * CHANGE_BYTES_MAX})[0] == 413
    assert node.post("act", node.sign_in(may_act=False), STOP)[0] == 403
    node.post("foresee", token, STOP)
    node.post("act", token, STOP)
    assert node.ran == ["admin: --dry-run resource disable Web", "admin: resource disable Web"]


@pytest.mark.parametrize("line", ["config --json", "resource config", "stonith config", "alert"])
def test_commands_that_print_passwords_are_not_read_unmasked(node: Served, line: str) -> None:
    assert node.post("read", node.sign_in(), {"words": line.split()})[0] == 403


def test_read_only_session_runs_only_commands_that_change_nothing(node: Served) -> None:
    token = node.sign_in(may_act=False)
    for words in ("resource disable Web", "foresee -f /etc/shadow", "why --no-such", "", "nothing"):
        assert node.post("read", token, {"words": words.split()})[0] == 403
    assert node.post("read", token, {"words": ["doctor", "--json"]})[1]["record"] == ["admin", "1"]
    assert node.post("read", token, {"words": ["why", "Web"]})[1]["record"] is None
    assert node.ran == ["admin: doctor --json", "admin: why Web"]


@pytest.mark.parametrize(
    "line",
    [
        "cluster destroy",
        "resource update Web -f x",
        "resource create A Dummy --wait",
        "resource debug-start Web",
        "config batch x",
        "config backup x",
        "host auth n2 -p words",
        "cluster node join n2 --fence-password-file=x",
        "service add web --corosync_conf=x",
    ],
)
def test_unlisted_command_or_option_is_not_run(node: Served, line: str) -> None:
    token, request = node.sign_in(), {"words": line.split(), "commands": [line.split()]}
    for name in ("stage", "preview", "start", "read-draft"):
        assert node.post(name, token, request)[0] == 403
    assert not node.ran


def test_listed_actions_exist_and_run_in_the_service() -> None:
    commands = {each.words: each for each in all_commands()}
    recipes = {f"service add {kind}": ACTIONS["service add"] for kind in BUILT_IN}
    assert all(find_action(words.split()) for words in recipes)
    for words, options in {**ACTIONS, **recipes}.items():
        if words == "service add":
            continue
        assert not commands[words].is_in_place
        assert {each.partition("=")[0] for each in options} <= {"*", *own_options(commands[words])}


def test_preview_cannot_be_turned_into_the_command(node: Served) -> None:
    node.post("preview", node.sign_in(), {"words": ["resource", "disable", "--", "Web"]})
    assert node.ran == ["admin: --dry-run resource disable -- Web"]


def test_output_comes_while_a_command_runs_and_only_to_its_session(
    node: Served, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO)
    token, words = node.sign_in(), ["resource", "move", "Slow", "hexadecimal_kg=0badc0ffee"]
    _, run = node.post("start", token, {"words": words, "answers": ["Tr0ub4dor"]})
    assert node.has_begun.acquire(timeout=30)
    lines = ["got resource move Slow hexadecimal_kg=******** ********"]
    assert node.post("follow", token, run)[1] == {"lines": lines, "waiting": "", "is_ok": None}
    assert node.post("follow", node.sign_in("other"), run)[0] == 404
    assert [each["id"] for each in node.post("pending", token, {})[1]["running"]] == [run["id"]]
    node.may_end.set()
    while node.post("follow", token, {**run, "count": 1})[1]["is_ok"] is None:
        pass
    assert "resource move Slow" in caplog.text and "c0ffee" not in caplog.text


def test_picture_is_the_users_own_and_sent_only_when_it_is_new(node: Served) -> None:
    admin, reader = node.sign_in(), node.sign_in("reader")
    seen = {"seen": node.post("look", admin, {})[1]["id"]}
    assert node.post("look", admin, seen)[1]["told"] is None
    assert node.post("look", reader, {})[1]["told"]["record"] == ["reader", "1"]
    node.mark = "2"
    assert node.post("look", admin, seen)[1]["told"]["record"] == ["admin", "2"]


def test_user_with_many_requests_keeps_nobody_else_out(node: Served) -> None:
    token, count = node.sign_in(), AT_ONCE_MAX["act"][0]
    with ThreadPoolExecutor(count) as threads:
        for _ in range(count):
            threads.submit(node.post, "act", token, {"command": "pcs resource move Slow"})
            assert node.has_begun.acquire(timeout=30)
        assert node.post("act", token, STOP)[0] == 429
        assert node.post("look", token, {})[0] == 200
        assert node.post("act", node.sign_in("other"), STOP)[0] == 200
        node.may_end.set()
    assert node.post("act", token, STOP)[0] == 200


def test_sessions_end_when_idle_and_when_old() -> None:
    now_s = 0
    book = sessions.Sessions(lambda: now_s)
    idle, used, wall = (book.begin("admin", may_act=may) for may in (True, True, False))
    while now_s <= sessions.WALL_AGE_S_MAX:
        now_s += sessions.IDLE_S_MAX * 2 // 3
        assert now_s < sessions.IDLE_S_MAX or not book.find(idle)
        assert bool(book.find(used)) == (now_s < sessions.AGE_S_MAX)
        assert bool(book.find(wall)) == (now_s < sessions.WALL_AGE_S_MAX)


def test_many_sessions_displace_only_their_users_own() -> None:
    book = sessions.Sessions(lambda: 0)
    other = book.begin("other", may_act=True)
    own = [book.begin("admin", may_act=True) for _ in range(sessions.SESSIONS_MAX)]
    assert sum(book.find(each) is not None for each in own) == sessions.SESSIONS_OF_USER_MAX
    assert not all(book.begin(f"user{n}", may_act=True) for n in range(sessions.SESSIONS_MAX))
    assert book.find(other)


@pytest.mark.parametrize(
    ("words", "status"),
    [
        ("resource describe ocf:heartbeat:../../../../../srv/a.sh", 403),
        ("resource describe ocf:..:a", 403),
        ("resource describe lsb:/srv/a.sh", 403),
        ("stonith describe ../../srv/a.sh", 403),
        ("stonith describe external/ipmi", 200),
        ("resource describe systemd:app@one", 200),
        ("resource list ocf:", 200),
    ],
)
def test_read_does_not_run_an_agent_that_is_given_by_a_path(node: Served, words, status) -> None:
    assert node.post("read", node.sign_in(may_act=False), {"words": words.split()})[0] == status
    assert bool(node.ran) == (status == 200)


def test_secret_of_the_configuration_is_masked_in_reads_and_actions(node: Served) -> None:
    node.mark, token = "it said s3cr3t-word", node.sign_in()
    node.configuration = '<cib><configuration><nvpair name="password" value="s3cr3t-word"/>'
    node.configuration += "</configuration></cib>"
    reads = [("read", {"words": words}) for words in (["doctor"], ["doctor", "--json"])]
    for name, body in (*reads, ("foresee", STOP), ("act", STOP)):
        assert "it said ********" in json.dumps(node.post(name, token, body)[1])


def test_confirmed_command_is_held_to_the_code_of_its_preview(node: Served) -> None:
    token = node.sign_in()
    code = node.post("preview", token, STOP)[1]["code"]
    _, run = node.post("start", token, {**STOP, "code": code})
    while node.post("follow", token, {**run, "count": 9})[1]["is_ok"] is None:
        pass
    assert code and node.ran[-1] == f"admin: --as-previewed={code} resource disable Web"


def test_refusal_names_a_terminal_for_the_options_that_the_dialog_lacks() -> None:
    text = "use --force to override, or --off"
    assert find_unlisted(["stonith", "disable", "ipmi"], text) == ["--force"]
    assert not find_unlisted(["stonith", "test", "n1"], text)
