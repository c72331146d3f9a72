"""Editing what an element borrows by `id-ref` changes that element, and not the lender."""

import json

import pytest
from tests.commands.command_line import CommandLine
from tests.commands.tools.tool_bench import Bench

from paceline.cib.parse.attributes import References, read_sets
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.commands.tools.crm_attribute import crm_attribute
from paceline.commands.tools.crm_resource.tool import crm_resource
from paceline.model.configuration import find_effective_primitive

DUMMY = 'class="ocf" provider="pacemaker" type="Dummy"'
LENDER = f"""<primitive id="lender" {DUMMY}>
<instance_attributes id="instance_attributes"><nvpair id="i" name="x" value="1"/>
<nvpair id="i2" name="y" value="2"/></instance_attributes>
<meta_attributes id="meta_attributes"><nvpair id="m" name="x" value="1"/>
<nvpair id="m2" name="y" value="2"/></meta_attributes>
<utilization id="utilization"><nvpair id="u" name="x" value="1"/>
<nvpair id="u2" name="y" value="2"/></utilization>
<operations id="ops"><op id="op" name="monitor" interval="10s"/></operations></primitive>"""
FORMS = {
    "set": '<{tag} id-ref="{tag}"/>',
    "pair": '<{tag} id="own"><nvpair id-ref="i"/><nvpair id-ref="i2"/></{tag}>',
    "renamed pair": '<{tag} id="own"><nvpair id-ref="i" name="x"/><nvpair id-ref="i2"/></{tag}>',
}
RESOURCE, NODE, ALERT = ".//primitive[@id='R']", ".//node", ".//alert"


def cluster(place: str, borrowed: str) -> CommandLine:
    def at(wanted: str) -> str:
        return borrowed if place == wanted else ""

    return CommandLine(
        f"""<cib epoch="1"><configuration><crm_config/>
        <nodes><node id="1" uname="n1">{at(NODE)}</node></nodes>
        <resources>{LENDER}<primitive id="R" {DUMMY}>{at(RESOURCE)}</primitive></resources>
        <constraints/><rsc_defaults>{at(".//rsc_defaults")}</rsc_defaults>
        <op_defaults>{at(".//op_defaults")}</op_defaults>
        <alerts><alert id="A" path="/bin/true">{at(ALERT)}</alert></alerts>
        </configuration><status/></cib>"""
    )


def in_effect(pcs: CommandLine, place: str, tag: str) -> dict[str, str]:
    root = parse_cib(pcs.cib.document)
    owner = root.find(place)
    assert owner is not None
    sets = read_sets(owner, tag, References(root))
    return {name: value for each in reversed(sets) for name, value in each.pairs}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    ("command", "place", "tag"),
    [
        ("resource update R --force", RESOURCE, "instance_attributes"),
        ("resource meta R", RESOURCE, "meta_attributes"),
        ("resource utilization R", RESOURCE, "utilization"),
        ("resource defaults update", ".//rsc_defaults", "meta_attributes"),
        ("resource op defaults update", ".//op_defaults", "meta_attributes"),
        ("node attribute n1", NODE, "instance_attributes"),
        ("node utilization n1", NODE, "utilization"),
        ("alert update A options", ALERT, "instance_attributes"),
        ("alert update A meta", ALERT, "meta_attributes"),
    ],
)
def test_pairs(command: str, place: str, tag: str, form: str) -> None:
    for edit, expected in {
        "x=3": {"x": "3", "y": "2"},
        "x=": {"y": "2"},
        "z=4": {"x": "1", "y": "2", "z": "4"},
    }.items():
        pcs = cluster(place, FORMS[form].format(tag=tag))
        pcs.ok(f"{command} {edit}")
        assert in_effect(pcs, place, tag) == expected
        for each in {tag, "instance_attributes"}:
            assert in_effect(pcs, ".//primitive[@id='lender']", each) == {"x": "1", "y": "2"}


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    ("place", "words", "expected"),
    [
        (RESOURCE, "-r R -p x -v 3", {"x": "3", "y": "2"}),
        (RESOURCE, "-r R -d x", {"y": "2"}),
        (NODE, "-N n1 -n x -v 3", {"x": "3", "y": "2"}),
        (NODE, "-N n1 -n x -D", {"y": "2"}),
    ],
)
def test_tools(form: str, place: str, words: str, expected: dict[str, str]) -> None:
    tag = "instance_attributes"
    pcs, bench = cluster(place, FORMS[form].format(tag=tag)), Bench()
    bench.store.document = pcs.cib.document
    bench.run(crm_resource if place == RESOURCE else crm_attribute, *words.split())
    pcs.cib.document = bench.store.document
    assert in_effect(pcs, place, tag) == expected
    assert in_effect(pcs, ".//primitive[@id='lender']", tag) == {"x": "1", "y": "2"}


@pytest.mark.parametrize("form", FORMS)
def test_edit_that_changes_nothing_keeps_the_reference(form: str) -> None:
    pcs = cluster(RESOURCE, FORMS[form].format(tag="meta_attributes"))
    pcs.ok("resource meta R x=1 z=")
    assert pcs.cib.pushes == 0


def test_borrowed_set_does_not_hide_an_edit_of_the_first() -> None:
    pcs = cluster(
        RESOURCE, '<meta_attributes id="own"/><meta_attributes id-ref="meta_attributes"/>'
    )
    pcs.ok("resource meta R x=3")
    assert in_effect(pcs, RESOURCE, "meta_attributes") == {"x": "3", "y": "2"}


def test_dangling_reference_is_refused() -> None:
    status, _, err = cluster(RESOURCE, '<meta_attributes id-ref="gone"/>')("resource meta R x=3")
    assert status == 1
    assert "'gone'" in err


@pytest.mark.parametrize(
    "borrowed", ['<operations id-ref="ops"/>', '<operations><op id-ref="op"/></operations>']
)
@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("resource update R op monitor interval=5s", ["monitor 5s"]),
        ("resource op add R start interval=0s", ["monitor 10s", "start 0s"]),
        ("resource op delete R monitor interval=10s", []),
        ("resource unmanage R --monitor", ["monitor 10s false"]),
    ],
)
def test_operations(borrowed: str, command: str, expected: list[str]) -> None:
    pcs = cluster(RESOURCE, borrowed)
    pcs.ok(command)
    configuration = read_configuration(parse_cib(pcs.cib.document))
    for name, wanted in (("R", expected), ("lender", ["monitor 10s"])):
        primitive = find_effective_primitive(configuration, name)
        assert primitive is not None
        assert len(primitive.operations) == len(wanted)
        found = parse_cib(pcs.cib.document).iterfind(f".//primitive[@id='{name}']/operations/op")
        keys = ("name", "interval", "enabled")
        assert [" ".join(filter(None, map(op.get, keys))) for op in found] == wanted


def test_borrowed_settings_are_shown() -> None:
    pcs = cluster(RESOURCE, '<utilization id-ref="utilization"/><operations id-ref="ops"/>')
    assert "x=1" in pcs.ok("resource config R")
    (record,) = json.loads(pcs.ok("resource config R --output-format=json"))["primitives"]
    assert [each["value"] for each in record["utilization"][0]["nvpairs"]] == ["1", "2"]
    assert [(each["id"], each["interval"]) for each in record["operations"]] == [(None, "10s")]
