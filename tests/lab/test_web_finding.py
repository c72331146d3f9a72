"""Finding things in the web UI of a large cluster: search, filters, links and the back button."""

import json
from collections.abc import Iterator

import pytest
from browser import DESKTOP, PHONE, Browser
from web_ui import signed_in, web_lab

from paceline.lab import cluster
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

STOPPED = (
    '<meta_attributes id="{0}-m"><nvpair id="{0}-t" name="target-role" value="Stopped"/>'
    "</meta_attributes>"
)
GROUPS, MEMBERS = 40, 3
SETUP = """pcs property set stonith-enabled=false
pcs resource create Web ocf:heartbeat:Dummy
pcs resource create Database ocf:lab:Stateful promotable
cibadmin --modify --allow-create -o resources -X '<resources>{groups}</resources>'
pcs resource create Zebra ocf:heartbeat:IPaddr2 ip=nonsense --force
crm_resource --wait
"""
HOOK = """cat > /tmp/hook.py <<'END'
from http.server import BaseHTTPRequestHandler, HTTPServer
class Hook(BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/tmp/alerts", "ab") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response(204)
        self.end_headers()
HTTPServer(("127.0.0.1", 8099), Hook).serve_forever()
END
setsid python3 /tmp/hook.py > /dev/null 2>&1 < /dev/null &
pcs alert webhook http://127.0.0.1:8099/ id=hook
"""
ROWS = "[...document.querySelectorAll('#results .list > ul > li')].map((it) => it.dataset.name)"
PHONE_HEIGHT_MAX = 2 * PHONE[1]


def group(number: int) -> str:
    members = "".join(
        f'<primitive id="job{number}-{each}" class="ocf" provider="heartbeat" type="Dummy"/>'
        for each in range(MEMBERS)
    )
    return f'<group id="team{number}">{STOPPED.format(f"team{number}")}{members}</group>'


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    script = SETUP.format(groups="".join(map(group, range(GROUPS))))
    with web_lab("find", script=script) as made:
        yield made


@pytest.fixture(scope="module")
def browser(lab: Lab) -> Iterator[Browser]:
    with signed_in(lab) as opened:
        yield opened


@pytest.fixture
def page(browser: Browser) -> Browser:
    browser.look_like(*DESKTOP)
    browser.go("#")
    browser.sees("#verdict", "Zebra is DOWN")
    return browser


def run(lab: Lab, script: str) -> str:
    return lab.nodes[0].shell(script).check().out


def lists(page: Browser, *names: str) -> None:
    page.wait(f"{ROWS}.join() === {json.dumps(','.join(names))}")


def test_overview_and_list_are_short_on_a_phone_with_problems_first(page: Browser) -> None:
    page.sees("#inactive", f"All {GROUPS * MEMBERS + 1} resources.*Zebra")
    page.check_view("overview")
    page.look_like(*PHONE)
    assert page.value("document.body.scrollHeight") < PHONE_HEIGHT_MAX
    page.click("#menu")
    page.click("#sections a", "Resources")
    assert "job0-0" not in page.sees("#results", "team0.*3 disabled")
    assert page.value(ROWS)[:6] == ["Zebra", "Database", "Web", "team0", "team1", "team2"]
    assert page.value("document.body.scrollHeight") < PHONE_HEIGHT_MAX
    page.click("#results summary", "team0")
    page.sees("#results", "job0-0.*job0-2")
    page.check_view("resources")


def test_search_works_from_any_view_by_keyboard(page: Browser) -> None:
    page.go("#nodes")
    page.sees("#view", "worker1.*online")
    page.check_view("nodes")
    page.press("/")
    page.type("J")
    page.type("OB39")
    lists(page, "job39-0", "job39-1", "job39-2")
    assert page.value("results.dataset.query") == "JOB39"
    page.type("-1")
    lists(page, "job39-1")
    page.press("Enter")
    page.sees("#detail", "job39-1.*in team39.*It is disabled")
    page.wait("document.activeElement.matches('h1') && document.title === 'job39-1 · lab'")
    page.check_view("resource")
    page.value("history.back()")
    lists(page, "job39-1")
    page.fill("#search", "<b>nothing")
    page.sees("#results", "Nothing matches")


def test_filters_are_kept_in_the_url(page: Browser) -> None:
    page.go("#resources")
    page.choose("#filter-state", "Needs attention")
    lists(page, "Zebra")
    page.choose("#filter-state", "All")
    page.choose("#filter-node", "worker1")
    lists(page, "Database", "Web")
    page.choose("#filter-agent", "Dummy")
    lists(page, "Web")
    assert page.value("location.hash") == "#resources?node=worker1&agent=Dummy"
    page.value("window.isOld = true; location.reload()")
    page.wait("!window.isOld")
    lists(page, "Web")


def test_back_button_restores_folds_scroll_position_and_focus(page: Browser) -> None:
    page.go("#resources")
    page.click("#results button", "Show 23 more")
    page.click("#results summary", "team30")
    page.tab_to("#results a", "job30-1")
    scrolled = page.wait("scrollY")
    page.press("Enter")
    page.sees("#detail h1", "job30-1")
    assert page.value("scrollY") == 0
    page.value("history.back()")
    page.wait("document.activeElement.matches('#results a[href$=job30-1]')")
    assert page.value("scrollY") == scrolled


def test_focus_stays_while_the_list_changes(lab: Lab, page: Browser) -> None:
    page.go("#resources")
    page.tab_to("#results a", "^Database$")
    run(lab, "pcs resource enable team0")
    page.sees("#results [data-name=team0]", "3 started")
    assert page.value("document.activeElement.textContent") == "Database"
    run(lab, "pcs resource disable team0 --wait=60")


@pytest.mark.parametrize(
    ("address", "shown"),
    [
        ("#cluster/", "lab.*stonith-enabled=false"),
        ("#node/worker1", "worker1.*RESOURCES.*Web"),
        ("#episode/1", "Incident 1.*the cluster of worker1 was created"),
        ("#history", "Incidents.*Zebra failed"),
        ("#problem/no-quorum", "does not have the problem no-quorum"),
        ("#episode?at=1", "has no incident at"),
        ("#resource/%", "there is no resource '%'"),
        ("#constructor", "Page not found"),
    ],
)
def test_each_address_has_a_page(page: Browser, address: str, shown: str) -> None:
    page.go(address)
    page.sees("#view", shown)
    if address in ("#node/worker1", "#history", "#problem/no-quorum"):
        page.check_view(address.strip("#").split("/")[0])


def test_controls_follow_the_users_rights(lab: Lab, page: Browser) -> None:
    run(lab, f"useradd -G haclient ann && echo ann:{cluster.PASSWORD} | chpasswd")
    run(lab, "pcs acl role create r read xpath /cib && pcs acl user create ann r && pcs acl enable")
    page.click("#sign-out")
    page.sign_in("ann", cluster.PASSWORD)
    page.click("#sections a", "Resources")
    page.click("#results a", "^Web$")
    page.sees("#user", r"ann \(read-only\)")
    assert "Stop" not in page.sees("#detail", "will stay there")
    run(lab, "pcs acl permission add r write id Web")
    page.sees("#detail button", "^Stop")
    run(lab, "pcs acl disable")


def test_link_of_an_alert_leads_to_its_incident_when_it_is_over(lab: Lab, page: Browser) -> None:
    run(lab, HOOK)
    run(lab, "until grep -qs firing /tmp/alerts; do sleep 0.2; done")
    url = json.loads(run(lab, "head -1 /tmp/alerts"))["url"]
    address = url.removeprefix("https://worker1:2224/")
    page.go(address)
    page.sees(
        "#view", "Zebra is DOWN.*paceline resource update Zebra.*INCIDENT.*Zebra failed to start"
    )
    page.check_view("alert")
    run(lab, "pcs resource update Zebra ip=192.168.222.31 cidr_netmask=24")
    page.sees("#view h1", "not current")
    page.click("#sign-out")
    page.sees("#sign-in")
    page.go(address)
    page.sign_in("hacluster", cluster.PASSWORD)
    page.sees("#view", "not current.*INCIDENT.*Zebra failed to start.*TIMELINE")
    page.click("#view h2 a", "INCIDENT")
    page.sees("#view", r"^Incident \d+.*Zebra failed to start")
    page.check_view("incident")
    run(lab, "pcs alert delete hook && pcs resource update Zebra ip=nonsense --force")
