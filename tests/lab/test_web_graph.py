"""The dependency graph and the user's own certificate, in Chromium."""

import json
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest
from browser import OPTIONS, Browser
from tests.certificates import ROOT, issue
from web_ui import signed_in, web_lab

from paceline.lab import page
from paceline.lab.cluster import PASSWORD
from paceline.lab.lab import Lab
from paceline.lab.page import PageDoors
from paceline.model.secrecy.web_certificate import WEB_PORT

pytestmark = [pytest.mark.lab, pytest.mark.long]

RESOURCES = """
pcs cluster cib new.xml; pcs() { command pcs -f new.xml "$@"; }
pcs property set stonith-enabled=false
for name in disk address web mail backup report alone; do
    pcs resource create $name ocf:pacemaker:Dummy
done
pcs resource create db ocf:pacemaker:Stateful promotable
pcs resource group add shop address web
pcs constraint colocation add disk with Promoted db-clone
pcs constraint order promote db-clone then start disk
pcs constraint colocation add shop with disk
pcs constraint order disk then shop
pcs constraint order shop then mail kind=Optional
pcs constraint colocation add backup with web score=-INFINITY
pcs constraint ticket add east report
command pcs cluster cib-push new.xml --config --wait
"""
PLACES = """[...document.querySelectorAll(".box, .label")].map((each) => each.style.cssText)"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with web_lab("graph", nodes=2, script=RESOURCES) as lab:
        yield lab


def test_graph_follows_the_cluster_and_leads_to_the_root_cause(lab: Lab) -> None:
    node = lab.nodes[0]
    with signed_in(lab, address="#graph") as browser:
        browser.sees(".entry", r"^web\s+started on worker")
        browser.sees(".label", "with promoted")
        browser.sees(".cause", "The ticket east is not granted")
        places = browser.value(PLACES)
        browser.tab_to(".entry", "^web")

        node.shell("pcs resource disable disk").check()
        browser.sees(".entry:focus", r"^web\s+blocked by address")
        browser.sees(".path", "^web is blocked by address, which is blocked by disk$")
        browser.sees(".label.blocking", "⚠ with")
        assert browser.value(PLACES) == places
        browser.click("summary", "Without dependencies")
        browser.sees(".entries li", "alone")
        browser.check_view("graph")

        browser.fill(".graph input", "mail")
        browser.press("Enter")
        browser.sees(".entry[aria-current]", "^mail")
        assert "backup" not in browser.sees(".picture")
        browser.click("summary", "As text")
        browser.sees(".relations li", r"^mail will start after shop \(optional\)")
        browser.check_view("graph-focus")

        node.shell("pcs constraint order mail then alone").check()
        browser.click(".entry", "^alone")
        browser.sees("h1", "^alone")
        browser.go("#graph/--typo")
        browser.sees("[role=alert]", "there is no resource '--typo'")


@contextmanager
def trusting_browser(folder: Path) -> Iterator[Browser]:
    """Start a browser that checks certificates, and trusts the test's root."""
    database = folder / ".pki/nssdb"
    database.mkdir(parents=True)
    for words in (("-N", "--empty-password"), ("-A", "-n", "root", "-t", "C,,", "-a")):
        certutil = ("certutil", "-d", f"sql:{database}", *words)
        subprocess.run(certutil, input=ROOT.pem, text=True, check=True)
    names = "MAP worker2 127.0.0.1, MAP *.example.com 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
    options = [each for each in OPTIONS if not each.startswith(("--ignore-cert", "--host-res"))]
    with closing(Browser(folder, (*options, f"--host-resolver-rules={names}"))) as browser:
        yield browser


def visit(browser: Browser, doors: PageDoors, host: str) -> str:
    """Open worker2's web UI under this name, and return the browser's error."""
    url = doors.urls["worker2"].replace("127.0.0.1", host)
    return browser.call("Page.navigate", url=url).get("errorText", "")


def wait_for_web_port(lab: Lab, *, is_open: bool) -> None:
    node = lab.node("worker2")
    probe = f"{'' if is_open else '!'} (: <>/dev/tcp/{node.address}/{WEB_PORT})"
    node.shell(f"timeout 60 bash -c 'until {probe}; do sleep 0.2; done'").check()


def test_browser_trusts_the_users_certificate_while_others_keep_the_clusters(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    if not shutil.which("certutil"):
        pytest.skip("certutil (libnss3-tools) is not installed")
    made = issue("*.example.com", "worker1", "worker2", "127.0.0.1")
    with signed_in(lab, address="#certificate") as browser:
        browser.sees(".certificate li", "uses the cluster's certificate")
        for name, text in (("chain", made.chain), ("key", made.key)):
            browser.value(f"""{{
                const chosen = new DataTransfer();
                chosen.items.add(new File([{json.dumps(text)}], "web.pem"));
                document.querySelector("[name={name}]").files = chosen.files;
            }}""")
        browser.click(".certificate button", "Install")
        browser.sees("dialog", "paceline pcsd certkey import --all")
        browser.click("dialog button", "^Install")
        browser.sees("dialog", "worker2: installed")
        browser.press("Escape")
        browser.sees(".certificate a", "https://worker2:2225/")
        browser.check_view("certificate")
    wait_for_web_port(lab, is_open=True)

    with trusting_browser(tmp_path) as browser:
        with PageDoors(lab, 0) as doors:
            assert visit(browser, doors, "worker2") == "net::ERR_CERT_AUTHORITY_INVALID"
            assert visit(browser, doors, "worker2.example.com") == ""
        monkeypatch.setattr(page, "PORT", WEB_PORT)
        with PageDoors(lab, 0) as doors:
            assert visit(browser, doors, "127.0.0.1") == visit(browser, doors, "worker2") == ""
            browser.faults.clear()  # The warning that was expected.
            browser.sign_in("hacluster", PASSWORD)
            browser.sees("#link", "^live")

    first = lab.nodes[0]
    assert first.shell("pcs status pcsd").check().out.count("Online") == 2
    hello = "curl -sS -o /dev/null -w '%{http_code}' -d {} https://worker2"
    cluster_ca = "--cacert /var/lib/paceline/cluster/ca.crt"
    assert first.shell(f"{hello}:2224/v1/hello {cluster_ca}").check().out == "200"
    assert first.shell(f"{hello}:2225/v1/hello --insecure").check().out == "404"
    first.shell("pcs pcsd certkey remove --all").check()
    wait_for_web_port(lab, is_open=False)
