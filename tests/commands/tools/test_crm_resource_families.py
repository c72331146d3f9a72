"""`crm_resource` with groups, clones and colocations. Expected: what Pacemaker's tool does."""

import shlex

import pytest
from lxml import etree
from tests.commands.tools.test_crm_resource import CIB, bench, constraints
from tests.commands.tools.tool_bench import Bench, FakeDaemon

from paceline.commands.request.notices import RESOURCE_META
from paceline.commands.tools.contract import Said
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.model.values.json import JsonRecord

ROLE = "-m -p target-role -v"
SECOND_MEMBER = CIB.replace(b"</group>", b'<primitive id="B2" class="lsb" type="b"/></group>')


def run(made: Bench, line: str) -> Said:
    return made.run(crm_resource, *shlex.split(line))


def after(*lines: str, document: bytes = CIB) -> Bench:
    made = bench()
    made.store.document = document
    for line in lines:
        assert run(made, line).status == 0
    return made


def xml(made: Bench, line: str) -> etree._Element:
    return etree.fromstring(run(made, f"{line} --output-as=xml").out)


def roles(made: Bench) -> dict[str, str]:
    """Return the target-role of each resource that has its own."""
    pairs = etree.fromstring(made.store.document).iterfind(".//nvpair[@name='target-role']")
    return {each.getparent().getparent().get("id"): each.get("value") for each in pairs}


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([f"-r B {ROLE} Stopped", f"-r G {ROLE} Started"], {"G": "Started", "B": "Started"}),
        ([f"-r B {ROLE} Stopped", f"-r G {ROLE} Started -f"], {"G": "Started", "B": "Stopped"}),
        ([f"-r B {ROLE} Stopped", "-r G -m -d target-role"], {}),
        (
            [f"-r C {ROLE} Stopped -f", f"-r C-clone {ROLE} Started"],
            {"G": "Stopped", "C": "Started"},
        ),
        (
            [f"-r C {ROLE} Stopped", f"-r C {ROLE} Started -f", "-r C-clone -m -d target-role"],
            {"G": "Stopped", "C-clone": "Stopped"},
        ),
        ([f"-r A {ROLE} Started --recursive"], dict.fromkeys("ADG", "Started")),
    ],
)
def test_meta_attribute_is_changed_where_it_counts(lines: list[str], expected: dict) -> None:
    assert roles(after(*lines)) == expected


def test_changed_values_are_listed_in_xml() -> None:
    member, group = xml(after(f"-r B {ROLE} Stopped"), f"-r G {ROLE} Started")[0]
    assert (member.tag, member.get("id"), group.get("id")) == ("primitive", "B", "G")
    pair = dict(group.find("meta_attributes/nvpair").attrib)
    assert pair == {"id": "G-m-t", "name": "target-role", "value": "Started"}


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("A stop", 64), ("-e", 64), ("--validate -r A --class ocf", 64), ("-L --agent Dummy", 64),
        ("--force-check -r A junk", 64), ("--list-options=node", 64), ("-r C:0 -B -N n1", 2),
        ("-r B -p target-role -v Started", 109), ("-r A -p fake -v 1", 109), ("-r A -d fake", 109),
        ("-O -N n9", 105), ("-Y -N n9", 105), ("-C -N n9", 105), ("--digests -r G -N n1", 3),
        ("-r A --element -d class", 78),
    ],
)  # fmt: skip
def test_wrong_command_changes_nothing(line: str, status: int) -> None:
    made = after("-r A -p fake -v y -s second -i mine")
    before = made.store.document
    assert b'<nvpair id="mine"' in before
    assert (run(made, line).status, made.store.document) == (status, before)


def test_attribute_of_the_element_is_set_read_and_deleted() -> None:
    made = after("-r A -p description -v hi --element --output-as=xml")
    assert b'description="hi"' in made.store.document
    assert run(made, "-r A -g description --element").out == "hi"
    assert xml(made, "-L").find("resources/resource").get("description") == "hi"
    run(made, "-r A --set-property description -v ho -t primitive")
    assert run(made, "-r A --get-property description").out == "ho"
    run(made, "-r A --element -d description")
    assert b"description" not in made.store.document


def test_parameter_is_read_for_the_node_where_the_resource_runs() -> None:
    rule = (
        b'<instance_attributes id="here" score="5"><rule id="r" score="1">'
        b'<expression id="e" attribute="#uname" operation="eq" value="n1"/></rule>'
        b'<nvpair id="here-fake" name="fake" value="on-n1"/></instance_attributes></primitive>'
    )
    made = after(document=CIB.replace(b"</primitive>", rule, 1))
    assert run(made, "-r A -g fake").out == "on-n1"


def test_ban_keeps_an_earlier_move() -> None:
    made = after("-r A -M -N n2", "-r A -B -N n2 -u P1M")
    assert {"cli-prefer-A", "cli-ban-A-on-n2"} <= set(constraints(made))
    end = etree.fromstring(made.store.document).find(".//*[@id='cli-ban-A-on-n2-lifetime']")
    assert end.get("end") == "2023-12-14 22:15:00Z"


def test_expired_constraints_of_all_resources_are_cleared() -> None:
    made = after("-r G -B -N n1 -u PT1S", "-r D -M -N n1 -u PT1S", "-r A -B -N n1 -u PT1H")
    made.ports = made.ports._replace(now_ms=lambda: 1_700_000_200_000)
    assert run(made, "--clear --expired --promoted").out == ""
    assert run(made, "--clear --expired").status == 0
    assert {name for name in constraints(made) if "cli" in name} == {
        "cli-ban-A-on-n1",
        "cli-ban-A-on-n2",
    }


def test_member_has_its_own_constraints_with_force() -> None:
    made = after("-r B -B -N n1")
    assert [each.get("id") for each in xml(made, "-a -r B -f")[0]] == ["cli-ban-B-on-n1"]
    (colocation,) = xml(made, "-a -r B")[0]
    assert (colocation.get("id"), colocation.get("node-attribute")) == ("further", "#uname")


def test_loop_of_colocations_is_marked() -> None:
    back = b'<rsc_colocation id="back" rsc="A" with-rsc="G" score="1"/></constraints>'
    made = after(document=CIB.replace(b"</constraints>", back))
    assert "* A (id=back - loop)" in run(made, "-A -r A").out


def test_stopped_resource_has_no_active_operations() -> None:
    made = after(
        document=CIB.replace(b'A_start_0" operation="start"', b'A_stop_0" operation="stop"')
    )
    assert [each.tag for each in xml(made, "-O -r A")] == ["status"]
    assert "A_stop_0" in run(made, "-o -r A").out


def test_digests_leave_out_what_the_history_names() -> None:
    names = b'op-secure-params=" passwd " op-force-restart=" passwd " op-restart-digest="x"'
    made = after("-r A -p passwd -v s", document=CIB.replace(b'exec-time="12"', names))
    (digests, _) = xml(made, "--digests -r A -N n1 CRM_meta_interval=10000")
    assert digests.get("interval") == "10000ms"
    assert {each.get("type"): sorted(each[0].attrib) for each in digests} == {
        "all": ["CRM_meta_timeout", "fake", "passwd"],
        "nonprivate": ["fake"],
        "nonreloadable": ["passwd"],
    }


def test_why_answers_for_one_node() -> None:
    made = bench()
    assert dict(xml(made, "-Y -r A -N n1")[0].attrib) == {"running_on": "n1"}
    assert dict(xml(made, "-Y -r B -N n1")[0][0].attrib) == {"id": "G", "remain_stopped": "true"}


def test_why_names_an_unhealthy_node() -> None:
    strategy = b'<nvpair id="s" name="node-health-strategy" value="migrate-on-red"/>'
    red = b'<instance_attributes id="h"><nvpair id="r" name="#health-x" value="red"/>'
    document = CIB.replace(
        b"<crm_config/>",
        b'<crm_config><cluster_property_set id="o">%s</cluster_property_set></crm_config>'
        % strategy,
    ).replace(b'uname="n2"/>', b'uname="n2">%s</instance_attributes></node>' % red)
    made = after(document=document)
    assert xml(made, "-Y -r D -N n2").find("reason/check").get("unhealthy") == "true"
    assert "unhealthy" not in run(made, "-Y -r D").out


def test_agent_gets_inherited_and_overriding_parameters() -> None:
    made = bench()
    inherited = {
        "OCF_RESKEY_op_sleep": "soon",
        "OCF_RESKEY_fake": "lost",
        "OCF_RESKEY_CRM_meta_x": "",
    }
    made.ports = made.ports._replace(environment=inherited)
    assert xml(made, "--force-check -r A state=s -T 7s").find(".//override").get("name") == "state"
    run(made, "--force-stop --class ocf --provider heartbeat --agent Dummy")
    configured, named = made.agents.runs
    assert dict(configured.parameters) == {"op_sleep": "soon", "fake": "x", "state": "s"}
    assert (configured.timeout_ms, dict(configured.meta).get("timeout")) == (7000, None)
    assert (named.task, dict(named.parameters)["op_sleep"]) == ("stop", "soon")


def test_options_are_listed() -> None:
    listed = xml(bench(), "--list-options=primitive").iterfind(".//parameter")
    assert {each.get("name") for each in listed} == RESOURCE_META
    assert "pcmk_off_action" not in run(bench(), "--list-options=fencing").out
    assert "pcmk_off_action" in run(bench(), "--list-options=fencing --all").out


def test_resources_of_a_named_file_are_listed_for_programs() -> None:
    made = Bench(is_up=False)
    made.files["old.xml"] = CIB
    lines = run(made, "--list-cts --xml-file old.xml").out.splitlines()
    assert "Resource: primitive A A NA heartbeat ocf Dummy n1 1 34 0x0000000000000022" in lines
    assert "Constraint rsc_colocation with D A INFINITY NA NA" in lines
    assert run(made, "-r A -B -x old.xml").status == 64


@pytest.mark.parametrize(("force", "cleaned"), [("", ["B", "B2"]), ("-f", ["B"])])
def test_cleanup_of_a_member_is_for_its_group(force: str, cleaned: list[str]) -> None:
    made = Bench()
    made.store.document = SECOND_MEMBER
    run(made, f"-C -r B {force}")
    assert made.daemon.asked[0]["resources"] == cleaned


BAN_OF_RESTART = "paceline-temporary-restart-C-clone.pid4711-9f3a1c22.n1"


class Watching(FakeDaemon):
    """Keeps the configuration that it finds whenever it is waited for, and stops nothing."""

    def __init__(self, made: Bench) -> None:
        super().__init__()
        self.seen: list[tuple[dict[str, str], set[str]]] = []
        self._made = made

    def ask(self, request: JsonRecord, *, timeout_ms: int = 60_000) -> JsonRecord:
        if request["do"] == "wait":
            self.seen.append((roles(self._made), set(constraints(self._made))))
        return super().ask(request, timeout_ms=timeout_ms)


@pytest.mark.parametrize(
    ("node", "role", "ban"),
    [("", "Stopped", set()), ("-N n2", "Started", {BAN_OF_RESTART})],
)
def test_restart_stops_what_is_asked_and_restores_all(node: str, role: str, ban: set[str]) -> None:
    made = after(f"-r C {ROLE} Started -f")
    before = roles(made), set(constraints(made))
    daemon = Watching(made)
    made.ports = made.ports._replace(daemon=daemon)
    run(made, f"--restart -r C-clone {node}")
    assert (daemon.seen[0][0]["C"], daemon.seen[0][1] - before[1]) == (role, ban)
    assert (roles(made), set(constraints(made))) == before
