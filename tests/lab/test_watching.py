"""A real cluster watched as people do: the page in a browser, `top` and `crm_mon` on a terminal.

With PACELINE_PICTURES=FOLDER the page's pictures are kept; docs/pictures/lost.webp is one.
"""

import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import closing

import pytest
from browser import Browser
from terminal_screen import DOWN, Terminal
from tests.harness.labs import CheckedLab

from paceline.lab import cluster
from paceline.lab.lab import Lab
from paceline.lab.page import PageDoors

pytestmark = pytest.mark.lab

SHOP = """set -e
pcs stonith create power fence_lab
pcs resource defaults update resource-stickiness=100
pcs resource create Address ocf:heartbeat:IPaddr2 ip=192.168.222.30 cidr_netmask=24 --group Shop
pcs resource create Web ocf:heartbeat:Dummy --group Shop
pcs resource create Database ocf:lab:Stateful promotable
pcs resource create Backup ocf:heartbeat:Dummy --disabled
"""
IN_ORDER = """set -e
pcs resource move-with-constraint Shop worker2 --wait=60
pcs resource clear Shop --wait=60
"""
HOSTILE = "<img src=x onerror=alert(1)>"
WELL = "No problems found"


@pytest.fixture(scope="module")
def made() -> Iterator[Lab]:
    with CheckedLab("watch", nodes=2) as lab:
        cluster.set_up(lab, lambda line: None)
        run(lab, SHOP)
        yield lab


@pytest.fixture
def shop(made: Lab) -> Lab:
    """The cluster with its shop on worker2. It is watched from worker1."""
    run(made, IN_ORDER)
    return made


@pytest.fixture(scope="module")
def browser(made: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with PageDoors(made, 0) as doors, closing(Browser(tmp_path_factory.mktemp("b"))) as opened:
        opened.call("Page.navigate", url=doors.urls["worker1"])
        yield opened


@pytest.fixture
def page(browser: Browser, shop: Lab) -> Iterator[Browser]:
    browser.sign_in("hacluster", cluster.PASSWORD)
    browser.sees("#verdict", WELL)
    yield browser
    browser.look_like(1200, 800)
    browser.value("document.querySelectorAll('dialog').forEach((each) => each.close())")
    browser.click("#sign-out")
    assert "worker2" not in browser.sees("body", "Sign in")
    assert not browser.faults


def run(lab: Lab, script: str) -> str:
    return lab.nodes[0].shell(script).check().out


def column(node: str) -> str:
    return f"#nodes [aria-label={node}]"


def do(page: Browser, thing: str, action: str, foreseen: str) -> str:
    """Open a thing, choose an action, read what would follow, do it; return its command."""
    page.click(f"#picture a[href$='/{thing}']")
    page.click("#detail button", f"^{action}")
    page.sees("#foreseen", f"Preview: nothing has been changed yet.*{foreseen}")
    page.picture(f"action-{action}")
    command = page.sees("#action-command code")
    page.click("#confirm")
    page.sees("#foreseen", "^Done")
    page.click("#cancel")
    page.click("#sections a", "Overview")
    return command


def forget_fencing(lab: CheckedLab, page: Browser) -> None:
    lab.boot_fenced("worker2")
    page.sees("#verdict", "worker2 was fenced on .*has rejoined.*2 of 2 nodes online")
    run(lab, "pcs stonith history cleanup worker2")
    page.sees("#verdict", WELL)


@pytest.mark.smoke
def test_page_shows_what_runs_where_and_moves_it(shop: Lab, page: Browser) -> None:
    page.sees(column("worker2"), "Shop.*Address.*started.*Web.*started")
    page.sees("#inactive", "Backup.*disabled")
    command = do(page, "Web", "Move", r"Move\s+Web.*worker2 -> worker1.*at most \d+")
    assert command == "paceline resource move Shop worker1"
    page.sees(column("worker1"), "Address.*started.*Web.*started")
    assert "192.168.222.30" in run(shop, "ip address")
    assert "by hacluster" in run(shop, "pcs status")


@pytest.mark.smoke
def test_top_follows_the_cluster_and_acts_without_colour(shop: Lab) -> None:
    with closing(Terminal(shop.nodes[0], "paceline top", "vt100")) as top:
        top.sees(rf"\+ lab: {WELL}.*worker1 online +\+ worker2 online.*Backup disabled")
        assert len(top.sent) < 2400, "two seconds at 9600 baud"
        top.press("n")
        top.sees("Web +started on worker2")
        top.press(f"{DOWN}{DOWN}s")
        top.sees("worker2:.*1  Standby until you end it")
        top.press("1")
        top.sees(r"# paceline node standby worker2.*Move +Web.*y confirm")
        assert "standby" not in run(shop, "pcs node attribute")
        confirm(top)
        top.sees(
            "worker2 is in standby.*# paceline node unstandby worker2.*Web +started on worker1"
        )
        run(shop, "pcs node unstandby worker2")
        top.sees(WELL)
        top.press("q")
        top.sees("ended 0 icanon")


def confirm(top: Terminal) -> None:
    top.sees("y confirm")
    top.press("y")
    top.sees("Done")
    top.press("q")


@pytest.mark.long
def test_page_tells_each_state_of_a_fail_over(shop: Lab, page: Browser) -> None:
    page.picture("well")
    page.click(f"{column('worker2')} h3 a")
    page.sees("#detail", r"IF WORKER2 FAILED NOW.*Fence.*worker2.*Move\s+Web")
    page.picture("if-it-died")
    page.click("#sections a", "Overview")
    shop.break_power("worker2")
    shop.crash("worker2")
    page.sees(
        "#verdict", r"Shop.* DOWN for \d+ s.*worker2 stopped responding, and fencing it fails"
    )
    page.sees(".concern", "worker2.*since.*switch does not answer")
    page.sees(".concern", "Danger.*corrupt.*Make sure that worker2 is off.*stonith confirm worker2")
    page.click(".concern summary", "^Related")
    page.sees(".concern", "Address was running on worker2.*once worker2 is fenced")
    page.sees(column("worker2"), "unclean.*Web.*DOWN")
    assert "Web" not in page.sees(column("worker1"))
    page.picture("lost")
    page.look_like(390, 800, "dark")
    assert page.value("document.documentElement.scrollWidth") == 390
    page.picture("phone")
    page.look_like(1200, 800, "dark")
    shop.mend_power("worker2")
    page.sees(column("worker1"), "Address.*started.*Web.*started.*Database.*\npromoted")
    forget_fencing(shop, page)
    page.sees(".happening", "worker2 was lost.*fenced.*Web.*down for")
    page.picture("afterwards")
    page.click(".happening", "worker2 was lost")
    page.sees(
        "#detail", "detect the node failure.*fence worker2.*FAILED.*REASONS.*It must leave worker2"
    )


@pytest.mark.long
@pytest.mark.expects("node loss")
def test_page_does_every_action(shop: Lab, page: Browser) -> None:
    assert do(page, "Backup", "Start", r"Start\s+Backup") == "paceline resource enable Backup"
    page.sees("#nodes .item", "Backup.*started")
    assert do(page, "Backup", "Stop", r"Stop\s+Backup") == "paceline resource disable Backup"
    page.sees("#inactive", "Backup")
    assert do(page, "worker2", "Maintenance", "") == "paceline node maintenance worker2 lifetime=1h"
    page.sees(column("worker2"), r"in maintenance.*until .*\(in (59|60) min\).*unmanaged")
    page.picture("maintenance")
    do(page, "worker2", "End maintenance", "")
    page.sees("#verdict", WELL)
    do(page, "worker2", "Standby", r"Move\s+Web")
    page.sees(column("worker2"), "in standby.*No resources")
    page.sees("#picture", "worker2 is in standby.*since.*paceline node unstandby worker2")
    do(page, "worker2", "End standby", r"Start\s+Database")
    run(shop, "crm_resource --fail --resource Web --node worker1")
    page.sees("#picture", "Web has failed.*worker1.*since.*paceline resource cleanup Web")
    do(page, "Web", "Clean up", "Would clear")
    page.sees("#verdict", WELL)
    boots = dict(shop.state.boots)["worker2"]
    assert do(page, "worker2", "Fence", "Fence") == "paceline stonith fence worker2"
    forget_fencing(shop, page)
    assert dict(shop.state.boots)["worker2"] == boots + 1


@pytest.mark.long
def test_agents_words_are_shown_and_stay_text(shop: Lab, page: Browser) -> None:
    run(shop, f"pcs resource create Odd ocf:heartbeat:IPaddr2 'ip={HOSTILE}' passwd=hush --force")
    page.sees("#picture", f"Odd is DOWN.*{re.escape(HOSTILE)}.*paceline resource update Odd")
    page.picture("failed")
    page.click(".concern a", "^Odd")
    shown = page.sees("#detail", f"OPERATIONS.*Odd on worker.*SETTINGS.*{re.escape(HOSTILE)}")
    page.picture("resource")
    assert "hush" not in shown
    assert page.value("document.querySelectorAll('#view img').length") == 0
    run(shop, "pcs resource delete Odd")
    page.sees("#detail", "there is no resource 'Odd'")


@pytest.mark.long
def test_page_works_by_keyboard_and_names_all_for_a_screen_reader(page: Browser) -> None:
    for _ in range(40):
        page.press("Tab")
        if page.value("document.activeElement.dataset.name") == "Web":
            break
    nodes = page.call("Accessibility.getFullAXTree")["nodes"]
    told = [(n["role"]["value"], n["name"]["value"]) for n in nodes if not n["ignored"]]
    assert ("link", "OK Web Dummy started") in told
    assert {"main", "status", "heading"} <= {role for role, _ in told}
    assert all(name for role, name in told if role in ("button", "image", "link", "region"))
    page.press("Enter")
    page.sees("#detail", "Web is started on worker2 and will stay there")
    page.value("history.back()")
    page.wait("document.activeElement.dataset.name === 'Web'")


@pytest.mark.long
def test_reader_sees_and_may_not_act(shop: Lab, page: Browser) -> None:
    run(shop, "useradd -G haclient reader && echo reader:words | chpasswd")
    run(shop, "pcs acl role create r read xpath /cib; pcs acl user create reader r; pcs acl enable")
    page.click("#sign-out")
    page.sign_in("reader", "wrong")
    page.sees("#refusal", "incorrect")
    page.picture("sign-in")
    page.sign_in("reader", "words")
    page.click("#nodes [data-name=Web]")
    assert "Stop" not in page.sees("#detail", "will stay there")
    run(shop, "useradd -G haclient viewer && pcs acl role create v read xpath /cib/status")
    shown = run(shop, "pcs acl user create viewer v && su viewer -c 'pcs overview; pcs status'")
    assert "may not read the whole" in shown and "No stonith devices" not in shown
    run(shop, "gpasswd -d reader haclient && pcs acl disable")
    page.sees("#lost", "neither root nor in the group")


@pytest.mark.long
def test_old_picture_is_called_old(shop: Lab, page: Browser) -> None:
    page.tab_to("#nodes [data-name=Web]")
    shop.cut("worker1", "client")
    page.sees("#lost", r"No updates from worker1 since \d.*out of date")
    assert WELL not in page.sees("body") + page.value("document.title")
    page.picture("old")
    shop.heal()
    page.sees("#verdict", WELL)
    page.wait("document.activeElement.dataset.name === 'Web'")
    with closing(Terminal(shop.nodes[0], "paceline top", "linux")) as top:
        top.sees(WELL)
        run(shop, "systemctl stop paceline-api && attrd_updater -n any -U change")
        top.sees("NOT LIVE.*systemctl start paceline-api", but_not=WELL)
        run(shop, "systemctl start paceline-api")
        top.sees(WELL)
    page.sees("#refusal", "session has expired")
    page.sign_in("hacluster", cluster.PASSWORD)
    run(shop, "pcs cluster stop")
    page.sees("#picture", "is not running on worker1.*check on worker2.*paceline cluster start")
    assert "Web" not in page.value("document.getElementById('nodes').innerText")
    run(shop, "pcs cluster start")
    page.sees("#verdict", WELL)


@pytest.mark.long
def test_every_change_arrives_by_itself(shop: Lab, page: Browser) -> None:
    """How soon is only told: that depends on the machine."""
    page.value("""new MutationObserver(() => window.drawn ??= Date.now())
        .observe(document.getElementById("verdict"), {childList: true})""")
    delays_ms = []
    for verb, then in (("maintenance", "worker2 is in maintenance"), ("unmaintenance", WELL)) * 5:
        page.value("window.drawn = null")
        done_ms = int(run(shop, f"pcs node {verb} worker2 && date +%s%3N"))
        page.sees("#verdict", then)
        delays_ms.append(page.value("window.drawn") - done_ms)
    print(f"from the end of pcs to the page, in ms: {sorted(delays_ms)}")


@pytest.mark.long
def test_node_service_stays_small_while_it_is_watched(shop: Lab, page: Browser) -> None:
    def memory_kib() -> int:
        service = "$(pgrep -ox paceline-https)"
        return int(run(shop, f"grep VmRSS /proc/{service}/status").split()[1])

    run(shop, "systemctl restart paceline-api")
    before_kib = memory_kib()
    page.sign_in("hacluster", cluster.PASSWORD)
    for node in ("worker1", "worker2"):
        do(page, "Web", "Move", f"-> {node}")
    print(f"the node service, in KiB: {before_kib} fresh, {memory_kib()} watched")
    assert memory_kib() - before_kib < 15 * 1024


@pytest.mark.long
def test_top_has_all_its_keys(shop: Lab) -> None:
    with closing(Terminal(shop.nodes[0], "NO_COLOR=1 paceline top", "linux")) as top:
        top.sees(WELL)
        top.press("rftn")
        top.sees(r"Web +started on worker2 since \w+ \d\d [\d:]+ fails=0", but_not="Not running")
        top.press("?")
        top.sees("move the selected service or resource")
        top.press("qm")
        top.sees("Select a running resource")
        top.press("qjjjjjw")
        top.sees("Address: started on worker2.*will stay there.*Address was started")
        top.press("m")
        top.sees("1  Move to worker1")
        top.press("1")
        confirm(top)
        top.sees("Web +started on worker1")
        top.press("h")
        top.sees("root .* changed the configuration.*enter details")
        top.press("j\n")
        top.sees("arrows scroll", but_not="Loading")
        top.press("qq")
        top.resize(30, 6)
        top.sees(r"lines \d+ to \d+ of")
        assert not re.search(rb"\x1b\[[\d;]*3[1-6]m", top.sent)


@pytest.mark.long
def test_crm_mon_takes_keys_and_does_not_wait_for_its_interval(shop: Lab) -> None:
    with closing(Terminal(shop.nodes[0], "crm_mon -D -i 10min", "linux")) as monitor:
        monitor.sees("Active Resources.*Started worker2", but_not="Backup")
        for key, shown in (
            ("r", "Backup"), ("n", "Node worker2: online"), ("f", "Migration Summary"),
            ("t", "Operations"),
        ):  # fmt: skip
            monitor.press(key)
            monitor.sees(shown)
            monitor.press(key)
            monitor.sees("Node List", but_not=shown)
        monitor.press("?")
        monitor.sees(r"  r  also show inactive.*\* D  hide the cluster summary")
        monitor.press("?")
        run(shop, "pcs resource move Shop worker1")
        monitor.sees(r"Web[^\n]*Started worker1")
        monitor.press("q")
        monitor.sees("ended 0 icanon")


@pytest.mark.long
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_labs_pages_are_closed_to_other_users(made: Lab) -> None:
    with PageDoors(made, 0) as doors:
        curl = ["curl", "-sk", "--noproxy", "*", doors.urls["worker1"]]
        got = [subprocess.run(curl, user=each, capture_output=True).stdout for each in (0, 64_000)]
    assert [b"Paceline" in each for each in got] == [True, False]
