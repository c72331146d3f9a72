"""Listings for programs say all that is configured, in today's words."""

import json

from tests.commands.command_line import CommandLine

OLD = """<cib><configuration><crm_config><cluster_property_set id="a"/>
<cluster_property_set id="b"/></crm_config><nodes/><resources><master id="M">
<primitive id="A" class="lsb" type="a"><operations>
<op id="o" name="monitor" interval="5" role="Master"/></operations></primitive></master></resources>
<constraints><rsc_location id="l" node="n" score="1" role="Slave"><resource_set id="s">
<resource_ref id="M"/></resource_set><lifetime><rule id="r"/></lifetime></rsc_location>
<rsc_location id="two" rsc="M"><rule id="r1"/><rule id="r2"/></rsc_location>
</constraints></configuration></cib>"""


def test_an_old_master_is_listed_as_promotable() -> None:
    pcs = CommandLine(OLD)
    record = json.loads(pcs.ok("resource config --output-format=json"))
    assert record["clones"][0]["meta_attributes"][0]["nvpairs"][0]["name"] == "promotable"
    assert record["primitives"][0]["operations"][0]["role"] == "Promoted"
    assert "promotable=true" in pcs.ok("resource config")


def test_constraints_have_roles_lifetimes_and_empty_fields() -> None:
    (one,) = json.loads(CommandLine(OLD).ok("constraint config --output-format=json"))[
        "location_set"
    ]
    assert (one["role"], one["attributes"]["lifetime"][0]["id"]) == ("Unpromoted", "r")
    assert one["resource_sets"][0]["sequential"] is None


def test_commands_for_several_rules_come_with_a_warning() -> None:
    assert "'two' has several rules" in CommandLine(OLD)("constraint config --output-format=cmd")[2]


def test_all_sets_of_properties_are_listed() -> None:
    record = json.loads(CommandLine(OLD).ok("property config --output-format=json"))
    assert [one["id"] for one in record["nvsets"]] == ["a", "b"]


def test_properties_are_described_in_both_forms() -> None:
    pcs = CommandLine()
    record = json.loads(pcs.ok("property describe --output-format=json"))
    described = {one["name"]: one for one in record["properties_metadata"]}
    assert "freeze" in described["no-quorum-policy"]["enum_values"]
    assert "cluster-name" in record["readonly_properties"]
    defined = json.loads(pcs.ok("property get_cluster_properties_definition"))
    assert "freeze" in defined["no-quorum-policy"]["enum"]
    assert pcs("property describe --output-format=cmd")[0] == 1


def test_an_operation_is_listed_with_its_own_sets_and_empty_fields() -> None:
    own = '<meta_attributes id="m"><nvpair id="p" name="timeout" value="9"/></meta_attributes>'
    pcs = CommandLine(OLD.replace('role="Master"/>', f">{own}</op>"))
    record = json.loads(pcs.ok("resource config --output-format=json"))
    (operation,) = record["primitives"][0]["operations"]
    assert operation["meta_attributes"][0]["nvpairs"][0]["value"] == "9"
    assert (operation["timeout"], operation["instance_attributes"]) == (None, [])
