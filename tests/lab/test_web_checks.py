"""The web UI's checks, services and nodes, in Chromium on three real nodes.

The tests share one cluster and run in order: the first adds the service that others look at.
"""

import base64
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from browser import Browser
from tests.cache_recipe import install_cache_recipe
from tests.harness.labs import CheckedLab
from web_ui import signed_in, web_lab

from paceline.commands.service.plugins import FOLDER
from paceline.lab import cluster
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

SECRET = "Xk39-long-secret"
SCRIPT = """
pcs stonith create power fence_lab pcmk_host_list=worker1,worker2
pcs stonith create power3 fence_lab plug=worker3 pcmk_host_list=worker3
"""
AGENT = """
sed 's|^dummy_start() {|& echo "<b>no login</b> with $OCF_RESKEY_password"; return 1|' \\
    /usr/lib/ocf/resource.d/heartbeat/Dummy | install -D -m 755 /dev/stdin /srv/agents/Broken
"""


@pytest.fixture(scope="module")
def lab() -> Iterator[Lab]:
    with web_lab("checks", nodes=3, script=SCRIPT) as made:
        yield made


@pytest.fixture(scope="module")
def browser(lab: Lab) -> Iterator[Browser]:
    with signed_in(lab) as opened:
        yield opened


def run(lab: Lab, script: str) -> str:
    return lab.nodes[0].shell(f"set -e\n{script}").check().out


def confirm(browser: Browser, previewed: str) -> str:
    """Confirm the dialog once its preview has this text, and return the command's output."""
    browser.sees("#foreseen", "Preview")
    browser.value("document.querySelector('#foreseen details:not([open]) summary')?.click()")
    browser.sees("#foreseen", f"Preview.*{previewed}")
    browser.click("#confirm:enabled")
    browser.sees("#foreseen .standing", "Done|Failed")
    output = browser.sees("#foreseen")
    assert output.startswith("Done"), output
    browser.click("#cancel")
    return output


def test_web_service_is_added_by_its_form_and_answers(lab: Lab, browser: Browser) -> None:
    browser.click("#sections a", "Services")
    browser.sees(".empty", "no services")
    browser.click("a", "Add service")
    browser.sees(".recipes", "postgresql")
    browser.check_view("add-service")
    browser.click(".recipes a", "^web")
    browser.fill("[name=address]", "192.168.222.300")
    browser.click("button", "Add the service")
    browser.sees("[name=address] ~ .field-error", "is not an IP address")
    browser.check_view("add-service-web")
    browser.fill("[name=address]", "192.168.222.30/24")
    browser.fill("[name='service name']", "shop")
    browser.press("Enter")
    browser.sees("#action-command", "service add web --address=192.168.222.30/24 .* shop")
    assert "Service 'shop' is running" in confirm(browser, "resource create shop-ip")
    browser.sees(".service", "shop.*running on .* check passing")
    assert "HTTP/1.1 " in run(lab, "curl -si http://192.168.222.30/")


def test_chart_tells_a_failure_from_a_planned_stop(lab: Lab, browser: Browser) -> None:
    browser.go("#services/shop?range=1h")
    browser.sees(".empty", "No outage")
    run(lab, "pcs resource disable shop --wait; pcs resource enable shop --wait")
    run(lab, "crm_resource --fail -r shop-server -N $(crm_resource -Q --locate -r shop-server)")
    browser.sees("table", "Unplanned downtime.*Planned downtime")
    browser.sees(".facts", "running on")
    browser.wait("document.querySelector('.chart rect.no-data').getAttribute('width') > 500")
    browser.check_view("service")
    link = browser.value("document.querySelector('.chart a:has(.unplanned)').getAttribute('href')")
    browser.click("td a", "Incident")
    browser.sees("#view", "shop failed on")
    assert browser.value("location.hash") == link


def test_service_page_begins_and_ends_a_maintenance(lab: Lab, browser: Browser) -> None:
    run(lab, "pcs resource create notes ocf:heartbeat:Dummy --wait")
    run(lab, "paceline service check add notes tcp://127.0.0.1:2224")
    browser.go("#services/notes")
    browser.click("#view button", "Maintenance")
    confirm(browser, "")
    browser.sees(".facts", "in maintenance on worker")
    browser.check_view("service-maintenance")
    browser.click("#view button", "End maintenance")
    confirm(browser, "")
    browser.sees(".facts", "running on")
    run(lab, "pcs resource delete notes")


def test_service_page_has_its_actions_and_every_page_the_health(lab: Lab, browser: Browser) -> None:
    run(lab, "pcs resource cleanup")
    browser.go("#services/shop")
    browser.sees(".facts", "shop can fail over to")
    browser.click("#view button", "Stop")
    confirm(browser, "shop-server")
    browser.click("#view button", "Start")
    confirm(browser, "shop-server")
    browser.click("#view a.button", "Change")
    browser.fill("[name=address]", "192.168.222.29/24")
    browser.check_view("change-service")
    browser.click("button", "Change the service")
    browser.sees("#foreseen .intents", "^This would change the address of shop from .*30 to .*29.$")
    assert "paceline-service" not in browser.sees("#foreseen", "Expected outage")
    browser.check_view("change-service-preview")
    confirm(browser, "shop-ip")
    browser.sees(".facts", "passing: http://192.168.222.29")
    browser.go("#checkpoints")
    browser.click(".made > summary", "hacluster changed the address of shop from")
    assert "paceline-service" not in browser.sees(".made[open]", "Changed the address")
    browser.click(".made[open] .all-settings > summary")
    browser.sees(".made[open]", "paceline-service-options")
    browser.check_view("checkpoint-of-a-service")
    browser.go("#")
    browser.click(".happening", r"hacluster \(web UI on worker\d\) changed the address of shop")
    assert "paceline-service" not in browser.sees("#detail", "Changed settings")
    browser.click("#detail summary", "Changed settings")
    browser.sees("#detail", "paceline-service-options changed")
    browser.check_view("incident-of-a-change")
    browser.go("#")
    browser.sees("#services tbody tr", r"shop.*192\.168\.222\.29.*worker\d.*passing.*worker\d")
    assert "shop-ip" not in browser.sees("#nodes")
    browser.check_view("overview-with-service")
    browser.go("#resources")
    run(lab, "pcs constraint location shop avoids worker1 worker2 worker3")
    browser.sees("#health.broken", "shop is DOWN")
    browser.check_view("resources-in-an-outage")
    run(lab, "pcs constraint remove location-shop-worker{1,2,3}--INFINITY")


def test_failures_are_tabled_against_services(browser: Browser) -> None:
    browser.go("#foresee")
    browser.sees("thead", "shop")
    browser.sees("tbody tr", "crashes.*down up to")
    browser.tab_to("tbody summary")
    browser.press("Enter")
    browser.sees("tbody details[open] .why", "fenced")
    browser.check_view("foresee")


def test_output_of_a_failed_start_is_found_on_another_node(lab: Lab, browser: Browser) -> None:
    for node in lab.nodes:
        node.shell(AGENT).check()
    run(
        lab,
        f"""pcs resource create app ocf:own:Broken password={SECRET} --force --disabled
        pcs constraint location app avoids worker1 worker3
        pcs resource enable app""",
    )
    browser.go("#resource/app")
    browser.click("#view a[href^='#logs/app?node=worker2']")
    browser.sees(".run", r"start of app on worker2.*<b>no login</b> with \*+")
    browser.sees(".log .warning", "operation-failed: start app")
    assert SECRET not in browser.sees("#view")
    browser.check_view("logs")
    unknown = lab.nodes[0].shell("paceline logs nothing")
    assert (unknown.code, "'nothing' does not exist" in unknown.err) == (1, True)


def test_doctor_and_services_list_the_problem_first(lab: Lab, browser: Browser) -> None:
    browser.go("#doctor")
    browser.sees("section:first-of-type .finding", "app is DOWN.*cleanup")
    browser.click("summary", "checks passed")
    browser.check_view("doctor")
    browser.go("#services?range=1h")
    browser.sees(".service:first-child", "^app.*down.*0 %")
    browser.check_view("services")
    run(lab, "pcs resource delete app; pcs resource cleanup; pcs status wait")


def test_reader_gets_no_logs_and_no_controls(lab: Lab) -> None:
    run(
        lab,
        f"""useradd -G haclient reader; echo reader:{cluster.PASSWORD} | chpasswd
        pcs acl role create look read xpath /cib; pcs acl user create reader look
        pcs acl enable""",
    )
    with signed_in(lab, user="reader", address="#logs/shop") as reader:
        reader.sees(".notice.broken", "permission")
        reader.go("#services/shop")
        reader.sees("table", "Unplanned downtime")
        assert not reader.value("document.querySelector('#view button')")
        reader.go("#fencing")
        reader.sees("table", "power3")
        assert not reader.value("document.querySelector('#view button')")


@pytest.mark.expects("node loss")
def test_fencing_test_reboots_another_node(lab: CheckedLab, browser: Browser) -> None:
    browser.go("#fencing")
    browser.sees("tbody tr", "^worker1.*This node serves the web UI")
    browser.sees("tbody tr", "^worker3.*power3.*Never")
    run(lab, "pcs status wait")
    browser.click("button[aria-label='Check and test worker3']")
    with lab.booting_at_once():
        assert "worker3: fencing works" in confirm(browser, "reboot it by fencing")
    browser.sees("tbody tr", r"^worker3.*power3.*ago\)")
    browser.click("summary", "schedule")
    browser.fill("[name=every]", "90d")
    browser.fill("[name=window]", "02:00-04:00")
    browser.press("Enter")
    browser.sees("form", "Added to the pending edits")
    browser.check_view("fencing")


@pytest.mark.in_order
def test_node_is_removed_and_added_again(lab: Lab, browser: Browser) -> None:
    browser.go("#remove-node/worker1")
    browser.sees("#view", "cannot remove itself")
    browser.go("#remove-node/worker3")
    browser.sees("label", "delete its fence device power3")
    browser.check_view("remove-node")
    browser.click("button", "Remove the node")
    confirm(browser, "worker3")
    browser.sees("#view", "stonith schedule set every=90d.*stonith delete power3")
    assert "worker3" not in run(lab, "pcs host deauth worker3; pcs status nodes")

    browser.go("#add-node")
    browser.fill("[name='node name']", "worker3")
    browser.click("summary", "More settings")
    browser.fill("[name=addresses]", "192.168.222.33 172.16.1.33")
    browser.fill("[name=password]", "wrong password")
    browser.click("button", "Add the node")
    browser.sees("form .notice.broken", "worker3")
    browser.check_view("add-node")
    browser.fill("[name=password]", cluster.PASSWORD)
    browser.click("button", "Add the node")
    confirm(browser, "cluster node add worker3")
    assert "Online: worker1 worker2 worker3" in run(lab, "pcs status nodes")


def test_check_stays_strict_with_a_new_url(lab: Lab, browser: Browser) -> None:
    run(lab, "paceline service check failover shop off")
    run(lab, "paceline service check add shop http://192.168.222.29/ --strict")
    browser.go("#services/shop")
    browser.click("summary", "Set the end-to-end check")
    browser.fill("[name=url]", "http://192.168.222.29/health")
    browser.press("Enter")
    browser.sees("form", "Added to the pending edits")
    browser.go("#changes")
    browser.sees("#view", "service check add .*--strict .*/health")


def test_service_is_removed(lab: Lab, browser: Browser) -> None:
    browser.go("#services/shop")
    browser.click("button", "Remove")
    confirm(browser, "resource delete shop")
    browser.sees(".empty", "no services")
    assert "shop" not in run(lab, "pcs resource config")


def test_kind_of_another_package_gets_a_form(lab: Lab, browser: Browser, tmp_path: Path) -> None:
    archive = shutil.make_archive(str(tmp_path / "all"), "gztar", install_cache_recipe(tmp_path))
    packed = base64.b64encode(Path(archive).read_bytes()).decode()
    run(lab, f"mount -t tmpfs -o mode=755 recipes /usr/local/lib; mkdir -p -m 755 {FOLDER}")
    try:
        run(lab, f"echo {packed} | base64 -d | tar -C {FOLDER} --no-same-owner -xz")
        browser.go("#add-service")
        browser.click(".recipes a", "^cache")
        browser.fill("[name=address]", "192.168.222.70/24")
        browser.click("summary", "More settings")
        browser.fill("[name=interval]", "20s")
        browser.click("button", "Add the service")
        # The recipe has run: these nodes have no memcached.
        browser.sees("#view", "memcached is not installed on worker2")
    finally:
        run(lab, "umount /usr/local/lib")


def test_address_is_added_and_loses_its_preference_by_forms(lab: Lab, browser: Browser) -> None:
    browser.go("#add-service/address")
    browser.fill("[name=address]", "192.168.222.29/24")
    shown = "[...document.querySelectorAll('form :is(input, select)')]"
    shown += ".filter((each) => each.checkVisibility()).map((each) => each.name)"
    assert browser.value(shown) == ["address", "service name"]
    browser.click("summary", "More settings")
    browser.choose("[name=prefer]", "worker2")
    browser.click("button", "Add the service")
    assert "Service 'address' is running on worker2" in confirm(browser, "address-ip")
    browser.go("#")
    assert "power" not in browser.sees(".node[aria-label=worker2]", "address.*222.29.*running")
    browser.go("#add-service/address?change=address")
    browser.choose("[name=prefer]", "")
    browser.click("button", "Change the service")
    confirm(browser, "constraint delete location-address-failback")
    assert "--prefer" not in run(lab, "paceline service show address")
    run(lab, "paceline service remove address")
