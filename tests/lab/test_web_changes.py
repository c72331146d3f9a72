"""Changing the cluster from real browsers: pending edits, conflicts, undo, and who may not."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from browser import Browser
from web_ui import signed_in, web_lab

from paceline.api.web.reads import READS
from paceline.commands.dispatch.table import all_commands
from paceline.commands.request.contract import Needs
from paceline.lab import cluster
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

OLD_PASSWORD, NEW_PASSWORD = "0ld-Tr0ub4dor", "n3w c0rrect'horse"
SCRIPT = f"""
pcs property set stonith-enabled=false
pcs resource create Web ocf:pacemaker:Dummy fake=one passwd={OLD_PASSWORD}
pcs resource create Disk ocf:pacemaker:Dummy --group Store
pcs resource create Db ocf:pacemaker:Dummy --group Store --wait
useradd -G haclient alice && echo alice:{cluster.PASSWORD} | chpasswd
useradd -G haclient reader && echo reader:{cluster.PASSWORD} | chpasswd
pcs config batch 'acl role create r read xpath /cib' 'acl user create reader r' \\
    'acl role create w write xpath /cib' 'acl user create alice w' 'acl enable'
"""
RECORD_ANSWERS = """
window.answers = [];
const plain = fetch;
window.fetch = async (...request) => {
  const answer = await plain(...request);
  answers.push(await answer.clone().text());
  return answer;
};
"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with web_lab("changes", script=SCRIPT) as made:
        yield made


@pytest.fixture(scope="module")
def page(lab: Lab) -> Iterator[Browser]:
    with signed_in(lab) as browser:
        yield browser


def run(lab: Lab, script: str) -> str:
    return lab.nodes[0].shell(script).check().out


def call(page: Browser, module: str, name: str, *arguments: object) -> Any:
    """Call a function of the web UI, as a form does."""
    return page.value(f"import('/page/{module}').then((m) => m.{name}(...{json.dumps(arguments)}))")


def stage(page: Browser, title: str, *commands: list[str]) -> Any:
    return call(page, "change/pending.js", "stage", {"title": title, "commands": commands})


def open_form(page: Browser) -> Any:
    page.go("#resources")
    page.sees("h1", "Resources")
    return call(page, "change/pending.js", "readDraft", "config", "--json")


def review(page: Browser) -> None:
    page.click("#pending a", "Review")
    page.sees("#view .decision")
    page.sees("#view .forecast")


def apply(page: Browser) -> None:
    page.click("#apply:enabled")
    page.sees("#change-message", "were applied")


def test_edits_are_applied_together_and_undone_without_showing_a_password(
    lab: Lab, page: Browser
) -> None:
    open_form(page)
    refused = stage(page, "Prefer", ["constraint", "location", "Web", "prefers", "nowhere"])
    assert [each["code"] for each in refused["reports"]] == ["node-unknown"]
    assert stage(page, "Edit Web", ["resource", "update", "Web", f"passwd={NEW_PASSWORD}"])["is_ok"]
    assert stage(page, "Delete <b>Store</b>", ["resource", "delete", "Store"])["is_ok"]
    page.value("window.isOld = true")
    page.call("Page.reload")
    page.wait("!window.isOld")
    page.sees("#pending", "2 pending edits")
    page.value(RECORD_ANSWERS)
    page.check_view("pending-bar")
    assert "Store" not in json.dumps(open_form(page)["record"])
    review(page)
    page.sees(".edits", r"passwd=\*{8}.*Delete <b>Store</b>")
    page.sees(".forecast", "Stopped first.*Db, Disk")
    page.check_view("changes")
    page.tab_to("#apply")
    page.press("Enter")
    page.sees("#change-message", "were applied")
    page.check_view("changes-applied")
    assert "Store" not in run(lab, "pcs status") and "horse" in run(lab, "pcs resource config")

    run(lab, "pcs resource update Web fake=later")
    page.click(".applied button", "Undo")
    page.sees("#foreseen", "Preview.*added.*Store")
    page.check_view("undo")
    page.click("#confirm:enabled")
    page.sees("#foreseen", "^Done")
    page.click("#cancel")
    restored = run(lab, "pcs resource config")
    assert all(each in restored for each in (OLD_PASSWORD, "fake=later", "Store"))
    assert "Stopped" not in restored

    page.go("#checkpoints")
    page.click("summary", "hacluster added")
    page.sees(".made .differences", "the secret is changed")
    page.check_view("checkpoints")
    page.click(".edits a", "^Checkpoint")
    page.sees(".differences", "passwd")
    page.check_view("checkpoint")
    seen = page.value("answers.join() + JSON.stringify([localStorage, sessionStorage])")
    seen += run(lab, "journalctl -u paceline-api")
    assert "resource update Web passwd=********" in seen
    assert "Tr0ub4dor" not in seen and "c0rrect" not in seen


def test_no_command_that_the_browser_may_read_prints_a_password(page: Browser) -> None:
    unmasked = ("config show", "resource config", "config checkpoint diff 3 live", "why Web")
    of_agents = {each.words for each in all_commands() if each.needs is Needs.NOTHING}
    for command in (*sorted(READS.keys() - of_agents), *unmasked):
        told = call(page, "core/node.js", "read", *command.split())
        assert told["status"] in (200, 403) and "Tr0ub4dor" not in json.dumps(told)


def test_prompt_is_answered_and_the_answer_is_not_shown(lab: Lab, page: Browser) -> None:
    words = ["host", "auth", "worker1", "-u", "hacluster"]
    for password, end in (("wr0ng-guess", "^Failed"), (cluster.PASSWORD, "^Done.*Authorized")):
        wanted = json.dumps({"title": "Log in", "words": words, "answers": [password]})
        page.value(f"void import('/page/change/run.js').then((m) => m.runNow({wanted}))")
        page.sees("#foreseen", "no preview")
        page.click("#confirm:enabled")
        page.sees("#foreseen", end)
        page.click("#cancel")
    assert "wr0ng-guess" not in run(lab, "journalctl -u paceline-api")


def test_second_of_two_browsers_is_told_and_chooses(lab: Lab, page: Browser) -> None:
    with signed_in(lab, user="alice") as other:
        for each in (page, other):
            open_form(each)
        assert stage(other, "Edit Web", ["resource", "update", "Web", "fake=hers"])["is_ok"]
        review(other)
        apply(other)
    assert stage(page, "Edit Web", ["resource", "update", "Web", "fake=mine"])["is_ok"]
    review(page)
    page.sees(".conflict", "alice changed the same settings.*fake.*hers")
    page.sees("#apply:disabled")
    page.check_view("conflict")
    page.click(".conflict button", "^Overwrite")
    page.sees("#apply:enabled")

    # This change comes just before the request, so that no new preview can have shown it.
    page.value("""{
      const plain = fetch;
      const held = new Promise((go) => (window.release = go));
      window.fetch = async (url, ...rest) => {
        if (url === "/page/apply") await held;
        return plain(url, ...rest);
      };
    }""")
    page.click("#apply:enabled")
    run(lab, "pcs node attribute worker1 rack=1; pcs resource disable Web --wait")
    page.value("release()")
    page.sees("#change-message", "Nothing was applied")
    assert "fake=hers" in run(lab, "pcs resource config Web")
    page.sees("#apply:enabled")
    run(lab, "pcs resource enable Web --wait")
    page.click(".decision button", "new preview")
    run(lab, "pcs node attribute worker1 row=1")
    apply(page)
    assert "fake=mine" in run(lab, "pcs resource config Web")
    assert "rack=1" in run(lab, "pcs node attribute")

    run(lab, "pcs resource update Web fake=newest")
    page.click(".applied button", "Undo")
    page.sees("#foreseen", "not possible.*root changed the same settings.*newest")
    page.sees("#confirm:disabled")
    page.click("#cancel")


def test_restore_notices_a_change_after_its_preview(lab: Lab, page: Browser) -> None:
    run(lab, "pcs resource update Web fake=wrong")
    page.go("#checkpoints")
    page.sees(".edits li:first-child", "root changed resource Web")
    page.click(".edits a", "^Checkpoint")
    page.click("button", "^Restore")
    page.sees("#foreseen", "Preview.*wrong")
    run(lab, "pcs node attribute worker1 room=2")
    page.value("document.querySelector('#confirm').click()")
    page.click("#foreseen button", "new preview")
    page.sees("#foreseen", "Preview.*room")
    assert "fake=wrong" in run(lab, "pcs resource config Web")
    page.click("#confirm:enabled")
    page.sees("#foreseen", "^Done")
    page.click("#cancel")
    assert "fake=wrong" not in run(lab, "pcs resource config Web")


def test_deliberate_problem_is_acknowledged_and_that_is_ended(lab: Lab, page: Browser) -> None:
    run(lab, "pcs node maintenance worker1")
    page.go("#")
    page.click(".acknowledge summary")
    page.fill(".acknowledge [name=reason]", "-a test, 'really'")
    page.choose(".acknowledge [name=for]", "1 week")
    page.check_view("acknowledge")
    for button, shown in (("^Acknowledge", "-a test, 'really'"), ("^End ack", "is deliberate")):
        page.click(".concern button", button)
        page.click("#confirm")
        page.sees("#foreseen", "^Done")
        page.click("#cancel")
        page.sees(".concern", shown)
    assert "really" not in run(lab, "paceline problem list")
    page.click(".remedies button", "^End maintenance")
    page.click("#confirm")
    page.sees("#foreseen", "^Done")
    page.click("#cancel")


def test_remote_node_is_removed(lab: Lab, page: Browser) -> None:
    run(lab, "pcs resource create far ocf:pacemaker:remote --disabled --force --wait=60")
    page.go("#nodes")
    page.click("#view a", "^far")
    page.click("#view a", "Remove node")
    page.click("#view [name=skip-offline]")
    page.click("#view button", "Remove the node")
    page.click("#confirm")
    page.sees("#foreseen", "^Done")
    page.click("#cancel")
    assert "far" not in run(lab, "pcs resource config")


def test_edits_that_end_with_their_session_are_not_lost_silently(page: Browser) -> None:
    assert stage(page, "Stop Web", ["resource", "disable", "Web"])["is_ok"]
    page.click("#sign-out")
    page.sign_in("hacluster", cluster.PASSWORD)
    page.sees("#pending", "ended with 1 pending edit")


def test_user_who_sees_only_a_part_cannot_replace_the_rest(lab: Lab) -> None:
    run(lab, "useradd -G haclient webmaster")
    run(lab, "pcs acl role create web write id Web; pcs acl user create webmaster web")
    before = run(lab, "pcs cluster cib scope=configuration")
    for option in ("--dry-run", ""):
        line = f"pcs config batch {option} 'resource disable Web'"
        assert "may not read all" in run(lab, f'! su webmaster -c "{line}" 2>&1')
    assert run(lab, "pcs cluster cib scope=configuration") == before


def test_reader_and_read_only_session_change_nothing(lab: Lab) -> None:
    before = run(lab, "pcs cluster cib scope=configuration")
    edit = {"title": "Stop", "commands": [["resource", "disable", "Web"]]}
    epoch = json.loads(run(lab, "pcs config checkpoint list --json"))["live"]["epoch"]
    with signed_in(lab, user="reader", address="#checkpoints") as page:

        def ask(name: str, request: object) -> Any:
            return call(page, "core/node.js", "ask", name, request)

        page.click("summary")
        page.sees(".made .differences")
        assert not page.value("document.querySelector('.made button')")
        assert "Tr0ub4dor" not in json.dumps(open_form(page)["record"]["resources"])
        assert "no permission" in ask("stage", edit)["record"]["reports"][0]["message"]
        assert ask("apply", {"ids": [1], "epoch": epoch})["status"] == 409
        for words in ("resource disable Web", "config undo", "config checkpoint restore 3"):
            started = ask("start", {"words": words.split(), "epoch": epoch})
            while (told := ask("follow", {"id": started["id"], "count": 99}))["is_ok"] is None:
                pass
            assert not told["is_ok"]
            assert "no permission" in str(ask("follow", {"id": started["id"]})["lines"])

        login = {"user": "hacluster", "password": cluster.PASSWORD, "may_act": False}
        call(page, "core/node.js", "keepSession", ask("sign-in", login))
        for name in ("stage", "apply", "start", "act"):
            request = {**edit, "command": "pcs resource disable Web", "epoch": epoch}
            assert ask(name, request)["status"] == 403
    assert run(lab, "pcs cluster cib scope=configuration") == before


def test_old_preview_is_refused_and_a_new_one_is_not(lab: Lab, page: Browser) -> None:
    run(lab, "pcs resource create Extra ocf:pacemaker:Dummy --group Late --wait")
    wanted = {"title": "Stop: Late", "words": ["resource", "disable", "Late"]}
    page.value(f"void import('/page/change/run.js').then((x) => x.runNow({json.dumps(wanted)}))")
    page.sees("#foreseen", "Preview.*Extra")
    run(lab, "pcs resource create More ocf:pacemaker:Dummy --group Late --wait")
    page.click("#confirm:enabled")
    page.sees("#foreseen", "changed since the preview")
    assert "Stopped" not in run(lab, "pcs resource config Late")
    page.click("#foreseen button", "new preview")
    page.sees("#foreseen", "Preview.*More")
    run(lab, "pcs node attribute worker1 agent-state=7")
    page.click("#confirm:enabled")
    page.sees("#foreseen", "^Done")
    page.go("#nodes")
    page.wait("!document.querySelector('#action').open")
