"""The dependency graph and the user's own certificate, in Chromium."""

from collections.abc import Iterator

import pytest
from web_ui import signed_in, web_lab

from paceline.lab.lab import Lab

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
        browser.sees(".entry:focus", r"^web\s+stopped, blocked by address")
        browser.sees(".path", "^web is blocked by address, which is blocked by disk$")
        browser.sees(".label.blocking", "✕ with")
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
