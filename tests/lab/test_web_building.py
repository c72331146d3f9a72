"""Building and editing a cluster with the forms of the web UI, in Chromium on two real nodes."""

import json
import re
from collections.abc import Iterator

import pytest
from browser import Browser
from web_ui import signed_in, web_lab

from paceline.lab.cluster import PASSWORD
from paceline.lab.demo.scene import VIRTUAL_ADDRESS
from paceline.lab.demo.services import WRITE_STATUS_CONF
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

DUMMY = "ocf:heartbeat:Dummy"
AWKWARD = """-a "b" c='d' <i>e</i>"""
SAMPLE_STEP = 12


@pytest.fixture(scope="module")
def made() -> Iterator[Lab]:
    with web_lab("building", nodes=2) as lab:
        lab.shell_everywhere(f"{WRITE_STATUS_CONF}\necho hello world > /var/www/html/index.html")
        run(lab, "pcs property set stonith-enabled=false; pcs cluster cib --config /root/empty.xml")
        yield lab


@pytest.fixture(scope="module")
def browser(made: Lab) -> Iterator[Browser]:
    with signed_in(made) as browser:
        yield browser


@pytest.fixture
def bare(made: Lab) -> Lab:
    """The cluster without any resources."""
    run(made, "pcs cluster cib-push /root/empty.xml --config --wait=60")
    return made


@pytest.fixture
def page(browser: Browser, bare: Lab) -> Browser:
    """The browser, without the edits that a failed test may have left."""
    browser.go("#changes")
    if "Discard all" in browser.sees("#view", "No edits are pending|Discard all"):
        browser.click("#view button", "^Discard all")
        browser.sees("#view", "No edits are pending")
    return browser


def run(lab: Lab, script: str) -> str:
    return lab.node("worker1").shell(f"set -e\n{script}").check().out


def configured(lab: Lab, command: str = "config") -> str:
    """Return what a `pcs` command shows, on one line."""
    return " ".join(run(lab, f"pcs {command}").split())


def named(name: str) -> str:
    return f'.editor [name="{name}"]'


def fill(page: Browser, values: dict[str, str]) -> None:
    """Type into fields, or choose an option that begins with the text."""
    for name, text in values.items():
        page.sees(named(name))
        if page.value(f"document.querySelector('{named(name)}').tagName") == "SELECT":
            page.choose(named(name), f"^{re.escape(text)}")
        else:
            page.fill(named(name), text)


def press(page: Browser, *labels: str) -> None:
    for label in labels:
        page.click(f'button[aria-label="{label}"]')


def unfold(page: Browser, title: str) -> None:
    page.click(".editor details:not([open]) > summary", f"^{title}$")


def add_row(page: Browser, noun: str, row: str, **cells: str) -> None:
    page.click(".editor button", f"^Add {noun}$")
    fill(page, {f"{row}/{name}": text for name, text in cells.items()})


def open_form(page: Browser, section: str, link: str) -> None:
    page.click("#sections a", "^Configure$")
    page.click("#view .tabs a", f"^{section}$")
    page.sees("h1", f"^Configure {section.lower()}$")
    page.click("#view a", f"^{link}$")


def pick_agent(page: Browser, section: str, link: str, agent: str) -> None:
    open_form(page, section, link)
    page.fill('#view [type="search"]', agent)
    page.click("a.agent", rf"^\S*{agent}(\s|$)")


def add_to_changes(page: Browser, button: str = "Add to pending edits") -> None:
    page.click(".editor button", f"^{button}$")
    page.sees('[data-view="configure"] .card')


def commands(page: Browser) -> list[str]:
    return page.value("[...document.querySelectorAll('.lines code')].map((it) => it.textContent)")


def error_at_focus(page: Browser, name: str) -> str:
    """Wait until a field is invalid and has the focus, and return its error."""
    page.wait(f"""document.activeElement.matches('{named(name)}[aria-invalid="true"]')""")
    return page.value("document.getElementById(`${document.activeElement.id}-error`).innerText")


def apply(page: Browser) -> None:
    if page.value("location.hash") != "#changes":
        page.click('#pending a[href="#changes"]')
    page.click("#apply")
    page.sees("#change-message", "edits were applied")


def test_resource_form_sends_only_changes_and_keeps_text_as_text(bare: Lab, page: Browser) -> None:
    pick_agent(page, "Resources", "Add resource", DUMMY)
    page.click(".editor button", "^Add to pending edits")
    assert "required" in error_at_focus(page, "id")
    fill(page, {"id": "-f", "parameter/fake": AWKWARD})
    page.click(".editor button", "^Add to pending edits")
    assert "invalid resource name '-f'" in error_at_focus(page, "id")
    fill(page, {"id": "App", "parameter/state": "/run/app"})
    for title in ("Operations", "Meta attributes", "Utilization"):
        unfold(page, title)
    fill(page, {"meta/priority": "5", "op/2/interval": "often"})
    add_row(page, "requirement", "other-utilization/0", name="cpu", value="2")
    page.click(".editor button", "^Add to pending edits")
    assert "'often' is not a valid interval" in error_at_focus(page, "op/2/interval")
    page.check_view("form-with-error")
    fill(page, {"op/2/interval": "45s"})
    add_to_changes(page)
    assert AWKWARD in page.sees(".configured", "^App")
    apply(page)
    shown = configured(bare)
    for part in ("<i>e</i>", "state=/run/app", "priority=5", "cpu=2", "interval=45s", "App-reload"):
        assert part in shown

    page.go("#resource/App")
    page.click("#view a", "^Edit$")
    page.sees(".lines", "Nothing has been changed")
    assert page.value(f"document.querySelector('{named('parameter/fake')}').value") == AWKWARD
    unfold(page, "Operations")
    fill(page, {"parameter/fake": "", "meta/priority": "7", "op/2/timeout": "33s"})
    press(page, "Remove operation 4")
    assert commands(page) == [
        "paceline resource update App fake=",
        "paceline resource op delete App-monitor-interval-45s",
        "paceline resource op delete App-reload-interval-0s",
        "paceline resource op add App monitor interval=45s timeout=33s",
        "paceline resource meta App priority=7",
    ]
    unfold(page, "More parameters")
    add_row(page, "parameter", "other-parameter/0", name="colour", value="red")
    page.click(".editor button", "^Add to pending edits")
    assert "invalid resource option 'colour'" in error_at_focus(page, "other-parameter/0/name")
    page.click(".editor label", "Do it anyway")
    add_to_changes(page)
    apply(page)
    shown = configured(bare)
    assert "colour=red state=/run/app" in shown
    assert "interval=45s timeout=33s" in shown
    assert not re.search("fake=|App-reload", shown)

    open_form(page, "Resources", "App")
    add_to_changes(page, "Delete")
    apply(page)
    assert "App" not in configured(bare)


def test_password_is_never_shown_and_changes_only_if_typed(bare: Lab, page: Browser) -> None:
    run(bare, "pcs stonith create power fence_lab username=admin password=first-s3cret")
    open_form(page, "Fencing", "power")
    page.sees(".field", "^password.*A value is set")
    assert page.value(f"document.querySelector('{named('parameter/password')}').value") == ""
    page.check_view("fence-device-form")
    fill(page, {"parameter/username": "root"})
    add_to_changes(page)
    assert "s3cret" not in page.value("document.body.outerHTML")
    apply(page)
    assert "password=first-s3cret username=root" in configured(bare)

    open_form(page, "Fencing", "power")
    fill(page, {"parameter/password": "second-s3cret"})
    assert commands(page) == ["paceline stonith update power 'password=********'"]
    add_to_changes(page)
    open_form(page, "Fencing", "Add fencing level")
    fill(page, {"target": "worker2", "level": "2"})
    press(page, "Add power")
    add_to_changes(page)
    apply(page)
    assert "password=second-s3cret" in configured(bare)
    assert "Target (node): worker2 Level 2: power" in configured(bare)

    open_form(page, "Fencing", "power")
    page.click(".editor label", "^Remove password")
    add_to_changes(page)
    open_form(page, "Fencing", "Level 2 for worker2")
    fill(page, {"target": "regexp%work.*"})
    add_to_changes(page)
    apply(page)
    assert "password" not in configured(bare)
    assert configured(bare, "stonith level") == "Target (regexp): work.* Level 2: power"


def create_stopped(lab: Lab, *names: str) -> None:
    run(lab, "\n".join(f"pcs resource create {name} {DUMMY} --disabled" for name in names))


def test_groups_clones_and_tags(bare: Lab, page: Browser) -> None:
    create_stopped(bare, "A", "B", "C")
    run(bare, "pcs resource create Db ocf:pacemaker:Stateful --disabled")
    open_form(page, "Resources", "Add group")
    fill(page, {"id": "Shop"})
    press(page, "Add A", "Add B")
    add_to_changes(page)
    open_form(page, "Resources", "Shop")
    press(page, "Add C", "Move C up", "Remove A")
    page.check_view("group-form")
    add_to_changes(page)
    pick_agent(page, "Resources", "Add resource", DUMMY)
    fill(page, {"id": "D", "group": "Shop"})
    page.click(".editor label", "^Do not start")
    unfold(page, "Operations")
    press(page, *(f"Remove operation {number}" for number in range(2, 7)))
    assert commands(page) == [
        f"paceline resource create D {DUMMY} op start interval=0s timeout=20s"
        " --no-default-ops --disabled",
        "paceline resource op delete D monitor",
        "paceline resource group add Shop D",
    ]
    add_to_changes(page)
    open_form(page, "Resources", "Add clone")
    fill(page, {"resource": "Db", "meta/notify": "true"})
    page.click(".editor label", "^Promotable")
    add_to_changes(page)
    open_form(page, "Resources", "Db-clone")
    fill(page, {"meta/clone-max": "2"})
    add_to_changes(page)
    page.check_view("configure-resources")
    open_form(page, "Tags", "Add tag")
    fill(page, {"id": "mine"})
    press(page, "Add A")
    add_to_changes(page)
    open_form(page, "Tags", "mine")
    press(page, "Add B", "Remove A")
    add_to_changes(page)
    apply(page)
    assert configured(bare, "resource group list") == "Shop: C B D"
    assert re.findall(r"D-(\w+)-interval", configured(bare)) == ["start"]
    assert "clone-max=2 notify=true promotable=true" in configured(bare)
    assert configured(bare, "tag") == "mine B"

    for section, name, button in (
        ("Resources", "Shop", "Ungroup"),
        ("Resources", "Db-clone", "Unclone"),
        ("Tags", "mine", "Delete"),
    ):
        open_form(page, section, name)
        add_to_changes(page, button)
    apply(page)
    assert not re.search("Shop|Db-clone|mine", configured(bare))


def test_constraints_are_changed_without_losing_their_options(bare: Lab, page: Browser) -> None:
    create_stopped(bare, "A", "B")
    run(
        bare,
        """pcs constraint location add place A worker1 score=5 resource-discovery=never
        pcs constraint colocation add A with B score=10 id=near influence=false
        pcs constraint order stop A then start B id=after symmetrical=false
        pcs constraint order set A B setoptions id=chain""",
    )
    for name, values in {
        "place": {"sign": "avoids"},
        "near": {"sign": "runs apart", "score": ""},
        "after": {"kind": "Optional"},
    }.items():
        open_form(page, "Constraints", name)
        fill(page, values)
        add_to_changes(page)
    page.go("#resource/B")
    page.click("#view a", "^Add constraint$")
    fill(page, {"by": "the nodes", "rule": "site eq north or not_defined site", "score": "20"})
    page.check_view("constraint-form")
    add_to_changes(page)
    open_form(page, "Constraints", "Add ticket")
    fill(page, {"resource": "A", "ticket": "north", "loss-policy": "freeze"})
    add_to_changes(page)
    page.sees(".configured", r"^chain.*sets \(A, B\)")
    page.check_view("configure-constraints")
    open_form(page, "Constraints", "chain")
    add_to_changes(page, "Delete")
    apply(page)
    shown = configured(bare, "constraint config --output-format=cmd").replace("\\ ", "")
    for part in (
        "add place resource%A worker1 score=-5 resource-discovery=never",
        "score=20 'site eq north or not_defined site'",
        "A with B id=near score=-INFINITY influence=false",
        "stop A then start B id=after symmetrical=0 kind=Optional",
        "add north A id=ticket-north-A loss-policy=freeze",
    ):
        assert part in shown
    assert "chain" not in shown


def test_roles_rule_ids_and_borrowed_settings_survive_edits(bare: Lab, page: Browser) -> None:
    create_stopped(bare, "A")
    run(
        bare,
        """pcs resource create st ocf:pacemaker:Stateful promotable --disabled
        pcs constraint location add plain st-clone worker1 score=5
        pcs constraint location add primary st-clone worker1 score=20 role=Promoted
        pcs constraint location A rule id=r1 constraint-id=ping score-attribute=net 'defined net'
        cibadmin -C -o resources -X '<primitive id="lender" class="ocf" provider="pacemaker"
            type="Dummy"><instance_attributes id="set"><nvpair id="pair" name="fake" value="two"/>
            </instance_attributes><operations id="ops"><op id="op" name="monitor" interval="9s"/>
            </operations></primitive>'
        cibadmin -C -o resources -X '<primitive id="ref" class="ocf" provider="pacemaker"
            type="Dummy"><instance_attributes id-ref="set"/><operations id-ref="ops"/></primitive>'
        """,
    )
    for name, values in {
        "primary": {"score": "30"},
        "plain": {"score": "6"},
        "ping": {"score-attribute": "reach"},
    }.items():
        open_form(page, "Constraints", name)
        fill(page, values)
        add_to_changes(page)
    open_form(page, "Constraints", "Add location")
    unfold(page, "More options")
    fill(page, {"resource": "st-clone", "node": "worker2", "role": "Promoted", "score": "7"})
    add_to_changes(page)
    page.go("#edit/resource/ref")
    unfold(page, "Operations")
    assert page.value(f"document.querySelector('{named('parameter/fake')}').value") == "two"
    fill(page, {"parameter/fake": "three", "op/0/interval": "8s"})
    add_to_changes(page)
    run(bare, "pcs constraint location add primary st-clone worker1 score=21 role=Promoted")
    page.click('#pending a[href="#changes"]')
    page.sees(".conflict", "21")
    assert page.value("document.querySelectorAll('.conflict').length") == 1
    page.click(".conflict button", "^Overwrite")
    page.wait("!document.querySelector('.conflict')")
    apply(page)
    shown = configured(bare, "cluster cib")
    for part in (
        'node="worker1" score="30" role="Promoted"',
        'node="worker1" score="6"',
        'node="worker2" score="7" role="Promoted"',
    ):
        assert part in shown
    assert re.search('<rule id="r1"[^>]* score-attribute="reach"', shown)
    assert re.search("fake=two.*interval=9s", configured(bare, "resource config lender"))
    assert re.search("fake=three.*interval=8s", configured(bare, "resource config ref"))


def test_properties_defaults_and_nodes(bare: Lab, page: Browser) -> None:
    open_form(page, "Properties", "Cluster properties")
    unfold(page, "More properties")
    fill(page, {"property/batch-limit": "many"})
    page.click(".editor button", "^Add to pending edits")
    assert "not a valid batch-limit" in error_at_focus(page, "property/batch-limit")
    page.click(".editor label", "Do it anyway")
    fill(page, {"property/batch-limit": "9"})
    assert commands(page) == ["paceline property set batch-limit=9"]
    page.check_view("properties-form")
    add_to_changes(page)
    for name, values in (
        ("Resource defaults", {"meta/resource-stickiness": "60"}),
        ("Resource defaults", {"meta/migration-threshold": "3"}),
        ("Operation defaults", {"meta/timeout": "60s"}),
    ):
        open_form(page, "Properties", name)
        fill(page, values)
        add_to_changes(page)
    page.go("#node/worker2")
    page.click("#view a", "^Edit")
    add_row(page, "attribute", "other-attribute/0", name="site=a", value="north")
    page.click(".editor button", "^Add to pending edits")
    assert "cannot contain '='" in error_at_focus(page, "other-attribute/0/name")
    fill(page, {"other-attribute/0/name": "site"})
    add_row(page, "capacity", "other-utilization/0", name="cpu", value="8")
    add_to_changes(page)
    apply(page)
    shown = configured(bare)
    for part in ("batch-limit=9", "migration-threshold=3", "resource-stickiness=60", "timeout=60s"):
        assert part in shown
    assert re.search("worker2 .* site=north", configured(bare, "node attribute"))
    assert re.search("worker2 .* cpu=8", configured(bare, "node utilization"))


def test_alerts(bare: Lab, page: Browser) -> None:
    open_form(page, "Alerts", "Add email alert")
    fill(page, {"recipient/0/value": "root@localhost", "option/quiet": "10min"})
    add_to_changes(page)
    open_form(page, "Alerts", "Add webhook alert")
    fill(page, {"option/secret-url": "http://127.0.0.1:9/s3cret-hook-path"})
    assert "s3cret" not in page.sees(".lines")
    add_to_changes(page)
    open_form(page, "Alerts", "Add alert program")
    fill(page, {"id": "note", "path": "/bin/true"})
    add_row(page, "recipient", "recipient/0", value="ops")
    add_to_changes(page)
    open_form(page, "Alerts", "webhook")
    fill(page, {"option/format": "slack"})
    add_to_changes(page)
    open_form(page, "Alerts", "mail")
    fill(page, {"recipient/0/value": "admin@localhost"})
    page.check_view("alert-form")
    add_to_changes(page)
    assert "s3cret" not in page.value("document.body.outerHTML")
    apply(page)
    shown = configured(bare, "alert")
    for part in (
        "Value: admin@localhost",
        "quiet=10min",
        "format=slack",
        "s3cret-hook",
        "Value: ops",
    ):
        assert part in shown

    page.go("#configure/alerts")
    press(page, "Test note")
    page.click("dialog button.primary")
    page.sees("dialog", "note: sent to ops")
    page.press("Escape")


def test_roles_and_users_by_keyboard_alone(bare: Lab, page: Browser) -> None:
    def enter(selector: str, pattern: str) -> None:
        page.tab_to(selector, pattern)
        page.press("Enter")

    def type_into(name: str, text: str) -> None:
        page.tab_to(named(name))
        page.type(text)

    enter("#sections a", "^Configure$")
    page.sees("#view", "no resources")
    enter("#view .tabs a", "^Access$")
    page.sees(".configured")
    enter("#view a", "^Add role$")
    type_into("id", "watcher")
    enter(".editor button", "^Add permission$")
    page.press("ArrowDown")
    type_into("permission/1/target", "//nvpair[@name='target-role']")
    page.check_view("role-form")
    enter(".editor button", "^Add to pending edits$")
    page.sees(".configured", "^watcher")
    enter("#view a", "^Add user$")
    type_into("id", "anna")
    type_into("roles", "wat")
    page.press("Enter")
    enter(".editor button", "^Review and apply$")
    enter("#apply:enabled", "^Apply")
    page.sees("#change-message", "edits were applied")
    shown = configured(bare, "acl")
    assert "User: anna Roles: watcher" in shown
    assert re.search(r"read xpath /cib .* write xpath //nvpair\[@name='target-role'\]", shown)


def test_roles_and_groups_are_changed(bare: Lab, page: Browser) -> None:
    run(bare, "pcs acl role create old read xpath /cib; pcs acl role create new deny xpath //op")
    open_form(page, "Access", "Add user group")
    fill(page, {"id": "staff"})
    press(page, "Add old")
    add_to_changes(page)
    open_form(page, "Access", "staff")
    press(page, "Add new", "Remove old")
    add_to_changes(page)
    open_form(page, "Access", "new")
    fill(page, {"permission/0/kind": "write"})
    add_to_changes(page)
    open_form(page, "Access", "old")
    add_to_changes(page, "Delete")
    open_form(page, "Access", "Access control")
    page.click(".editor label", "^Enforce roles")
    add_to_changes(page)
    apply(page)
    assert configured(bare, "acl") == (
        "ACLs are enabled Group: staff Roles: new "
        "Role: new Permission: write xpath //op (new-write)"
    )


def test_forms_of_many_agents_open(bare: Lab, page: Browser) -> None:
    page.go("#create/resource")
    page.sees("a.agent", "IPaddr2.*Manages virtual IP")
    page.check_view("agent-picker")
    for kind, command in (("resource", "resource list ocf:"), ("fence-device", "stonith list")):
        agents = json.loads(run(bare, f"pcs {command} --json"))["agents"]
        assert len(agents) > SAMPLE_STEP
        for name in (agent["name"] for agent in agents[::SAMPLE_STEP]):
            page.go(f"#create/{kind}?agent={name}")
            page.sees(".lines code", f"create '' {re.escape(name)}$")


def test_long_list_is_filtered_and_what_has_no_form_is_listed(bare: Lab, page: Browser) -> None:
    run(
        bare,
        f"""pcs resource create A {DUMMY} --disabled
        pcs resource create Gone ocf:nobody:Missing colour=red --disabled --force
        pcs resource bundle create Box container podman image=none --disabled
        for n in $(seq 500); do
            echo "<rsc_location id='at$n' rsc-pattern='x$n' node='worker1' score='$n'/>"
        done > /root/rows
        cibadmin --replace -o constraints -X "<constraints>$(cat /root/rows)</constraints>"
        """,
    )
    open_form(page, "Resources", "Box")
    page.sees("#view", "Bundles have no form")
    open_form(page, "Resources", "Gone")
    fill(page, {"other-parameter/0/value": "blue"})
    assert commands(page) == ["paceline resource update Gone colour=blue"]
    page.go("#configure/constraints")
    page.sees(".filter", "50 of 500")
    page.click("#view button", "^Show more")
    page.sees(".filter", "100 of 500")
    page.fill('#view [type="search"]', "x119")
    page.sees(".filter", "^1 of 500")
    page.sees(".configured", "regexp%x119 prefers worker1")


def sign_in_again(page: Browser, *, is_read_only: bool) -> None:
    page.click("button", "^Sign out$")
    page.sees("#sign-in")
    if is_read_only:
        page.click("#sign-in .check")
    page.sign_in("hacluster", PASSWORD)
    page.sees("#link", "^live")


def test_read_only_session_sees_the_lists_and_no_form(bare: Lab, page: Browser) -> None:
    run(bare, "pcs stonith create power fence_lab password=first-s3cret --disabled")
    sign_in_again(page, is_read_only=True)
    try:
        page.go("#configure/fencing")
        page.sees(".configured", r"^power.*password=\*{8}")
        assert not page.value("document.querySelector('#view .heading a, .configured a')")
        for view, name in (("edit", "resource/power"), ("create", "group")):
            page.go(f"#{view}/{name}")
            page.sees(f'[data-view="{view}"]', "read-only")
            assert not page.value("document.querySelector('.editor')")
    finally:
        sign_in_again(page, is_read_only=False)


def test_cluster_is_built_by_clicks_and_a_crash_is_explained(bare: Lab, page: Browser) -> None:
    """This comes last, because it leaves a node fenced."""
    for node in ("worker1", "worker2"):
        pick_agent(page, "Fencing", "Add fence device", "fence_lab")
        fill(
            page, {"id": f"fence-{node}", "parameter/plug": node, "parameter/pcmk_host_list": node}
        )
        add_to_changes(page)
    open_form(page, "Properties", "Cluster properties")
    fill(page, {"property/stonith-enabled": "true"})
    add_to_changes(page)
    pick_agent(page, "Resources", "Add resource", "IPaddr2")
    fill(page, {"id": "VirtualIP"})
    page.click(".editor button", "^Add to pending edits")
    assert "'ip' is missing" in error_at_focus(page, "parameter/ip")
    fill(page, {"parameter/ip": VIRTUAL_ADDRESS, "parameter/cidr_netmask": "24"})
    page.check_view("resource-form")
    add_to_changes(page)
    pick_agent(page, "Resources", "Add resource", "apache")
    fill(page, {"id": "WebService", "parameter/configfile": "/etc/httpd/conf/httpd.conf"})
    fill(page, {"parameter/statusurl": "http://localhost/server-status"})
    add_to_changes(page)
    open_form(page, "Constraints", "Add colocation")
    fill(page, {"resource": "WebService", "with": "VirtualIP"})
    add_to_changes(page)
    open_form(page, "Constraints", "Add order")
    fill(page, {"resource": "VirtualIP", "next": "WebService"})
    add_to_changes(page)
    open_form(page, "Constraints", "Add location")
    fill(page, {"resource": "WebService", "node": "worker2", "score": "50"})
    assert commands(page) == ["paceline constraint location WebService prefers worker2=50"]
    assert "VirtualIP" not in configured(bare)
    page.click(".editor button", "^Review and apply")
    page.wait("location.hash === '#changes'")
    apply(page)

    shown = configured(bare, "constraint --classic")
    assert "WebService Enabled on: worker2 (score:50)" in shown
    assert "start VirtualIP then start WebService" in shown
    assert "WebService with VirtualIP (score:INFINITY)" in shown
    assert_served_by(bare, page, "worker2")

    bare.crash("worker2")
    assert_served_by(bare, page, "worker1")
    page.click("#sections a", "^Overview$")
    page.click("#view a", "worker2 was lost")
    page.sees('[data-view="episode"]', "worker2.*fenced.*fence-worker2.*WebService")


def assert_served_by(lab: Lab, page: Browser, node: str) -> None:
    page.click("#sections a", "^Resources$")
    page.click('#view a[href="#resource/WebService"]')
    page.sees("#view", f"WebService is started on {node} and will stay there")
    fetch = f"curl -sS --max-time 5 --retry 10 --retry-all-errors http://{VIRTUAL_ADDRESS}/"
    assert "hello world" in lab.client.shell(fetch).check().out
