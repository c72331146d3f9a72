"""`crm_attribute` and the scripts around it: `crm_master`, `crm_standby`, `crm_failcount`."""

import shlex

import pytest
from lxml import etree
from tests.commands.tools.tool_bench import CIB, Bench

from paceline.cib.options.cluster_options import CLUSTER_OPTIONS
from paceline.commands.tools.attrd_updater import attrd_updater, crm_failcount
from paceline.commands.tools.contract import Said
from paceline.commands.tools.crm_attribute import crm_attribute, crm_master, crm_standby

STATUS = b'<status><node_state id="1" uname="n1"/></status>'


def on_file(*lines: str) -> Bench:
    """Return a CIB file on which these calls of `crm_attribute` have succeeded."""
    bench = Bench()
    bench.store.is_live = False
    bench.store.document = CIB.replace(b"<status/>", STATUS)
    for line in lines:
        assert run(bench, line).status == 0
    return bench


def run(bench: Bench, line: str) -> Said:
    return bench.run(crm_attribute, *shlex.split(line))


def stored(bench: Bench) -> dict[str, str]:
    """Return every value by its id."""
    pairs = etree.fromstring(bench.store.document).iter("nvpair")
    return {each.get("id"): each.get("value") for each in pairs}


def test_promotion_score_is_read_back_with_the_old_spellings() -> None:
    bench = Bench()
    score = ("-r", "db", "--uname", "n2", "--attr-id", "mine", "--quiet")
    assert bench.run(crm_master, *score, "--attr-value", "1001").status == 0
    assert bench.run(crm_master, *score[:4], "-q", "--get-value").out == "1001"
    assert bench.run(crm_master, *score[:4], "--delete-attr").status == 0
    assert b"master-db" not in bench.store.document


def test_standby_takes_the_old_spellings() -> None:
    bench = Bench()
    assert bench.run(crm_standby, "--uname", "n2", "--attr-value", "on").status == 0
    assert bench.run(crm_standby, "--uname", "n2", "--get-value", "-Q").out == "on"
    assert bench.run(crm_standby, "--uname", "n2", "--delete-attr").status == 0
    assert b"standby" not in bench.store.document


def test_fail_count_takes_the_old_spellings() -> None:
    bench = Bench()
    words = ("--resource-id", "A", "--uname", "n1")
    assert bench.run(crm_failcount, *words, "--get-value", "-Q", "--lifetime", "reboot").out == "3"
    bench.run(crm_failcount, *words, "--delete-attr")
    bench.run(crm_failcount, *words, "--attr-value", "0")
    assert [asked["do"] for asked in bench.daemon.asked] == ["clear-history"] * 2
    assert bench.run(crm_failcount, *words, "--attr-value", "5").status == 64


@pytest.mark.parametrize("where", ["-N n1", "-t crm_config", "-t rsc_defaults", "-N n1 -l reboot"])
def test_stored_value_is_counted_up(where: str) -> None:
    steps = ("4", "value++", "value+=3 --score", "value+=-1")
    bench = on_file(*(f"{where} -n hits -v {step}" for step in steps))
    assert list(stored(bench).values()) == ["7"]


@pytest.mark.parametrize("command", ["-v 6", "-D"])
def test_option_in_two_sets_is_not_changed_until_one_is_named(command: str) -> None:
    bench = on_file("-n batch-limit -v 1", "-n batch-limit -v 2 -s other")
    before = bench.store.document
    assert run(bench, f"-n batch-limit {command}").status == 109
    assert bench.store.document == before
    assert run(bench, "-n batch-limit").out.count("name=batch-limit") == 2
    assert run(bench, f"-n batch-limit {command} -s other").status == 0
    assert stored(bench)["cib-bootstrap-options-batch-limit"] == "1"
    assert stored(bench).get("other-batch-limit") != "2"


def test_option_is_changed_in_the_set_that_has_it() -> None:
    bench = on_file("-n a -v 1", "-n b -v 1 -s other", "-n b -v 2")
    assert stored(bench) == {"cib-bootstrap-options-a": "1", "other-b": "2"}


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("-N n1 -n '#health-x' -v red", {"nodes-1-.health-x": "red"}),
        ("-N n1 -l reboot -n a#b -v 1", {"status-1-a.b": "1"}),
        ("-N n1 -n a -v 1 -i mine", {"mine": "1"}),
        ("-N n1 -n a -v ''", {"nodes-1-a": ""}),
        ("-N n1 -l reboot -z -n cpu -v 2", {"nodes-1-utilization-cpu": "2"}),
        ("-N n1 -l reboot -t nodes -n a -v 1", {"nodes-1-a": "1"}),
        ("-N n1 -t reboot -n a -v 1", {"status-1-a": "1"}),
        ("-t op_defaults -n timeout -v 9", {"op_defaults-options-timeout": "9"}),
        ("-n a -D -v 1", {"cib-bootstrap-options-a": "1"}),
        ("-n a -v 1 -G -d 0", {}),
    ],
)
def test_new_value_is_stored_where_pacemaker_stores_it(line: str, expected: dict[str, str]) -> None:
    assert stored(on_file(line)) == expected


def test_permanent_attributes_are_changed_by_a_pattern() -> None:
    bench = on_file(*(f"-N n1 -n {name} -v 1" for name in ("rack1", "rack2", "racks")))
    run(bench, "-t nodes -N n1 -P 'rack[[:digit:]]' -v 5")
    assert list(stored(bench).values()) == ["5", "5", "1"]
    run(bench, "-t nodes -N n1 -P '^rack[12]' -D")
    assert list(stored(bench)) == ["nodes-1-racks"]


@pytest.mark.parametrize("line", ["-P '(' -G", "-P a -n a -G", "-n a -v 1 --wait=x", "-L node"])
def test_wrong_options_change_nothing(line: str) -> None:
    bench = on_file()
    assert (run(bench, line).status, stored(bench)) == (64, {})


def test_deleting_a_default_that_is_not_there_adds_no_section() -> None:
    assert on_file("-t op_defaults -n a -D").store.document == on_file().store.document


def test_cluster_options_are_listed() -> None:
    bench = Bench(is_up=False)
    assert "startup-fencing" not in run(bench, "--list-options=cluster").out
    assert "startup-fencing" in run(bench, "--list-options=cluster --all").out
    root = etree.fromstring(run(bench, "--list-options=cluster --output-as=xml").out)
    listed = {each.get("name"): each for each in root.iterfind("resource-agent/parameters/*")}
    assert list(listed) == [each.name for each in CLUSTER_OPTIONS]
    assert listed["dc-version"].get("generated") == "1"
    assert listed["no-quorum-policy"].find("content/option[@value='freeze']") is not None


def test_standby_ends_whichever_lifetime_it_has() -> None:
    bench = on_file("-N n1 -n standby -v on", "-N n1 -l reboot -n standby -v on")
    bench.run(crm_standby, "-N", "n1", "-D")
    assert stored(bench) == {}


def test_fail_count_of_a_file_is_not_cleared_in_the_running_cluster() -> None:
    bench = on_file()
    assert "Dry run" in bench.run(crm_failcount, "-D", "-r", "A", "-N", "n1").err
    assert bench.daemon.asked == []


def test_updater_obeys_the_last_command() -> None:
    bench = Bench()
    assert bench.run(attrd_updater, *shlex.split("-n evacuate -Q -N n1 -U yes")) == Said()
    assert bench.run(attrd_updater, *shlex.split("-n pingd -U 1 -Q -q")).out == "100"
    assert [asked["values"] for asked in bench.daemon.asked] == [{"evacuate": "yes"}]
    assert bench.run(attrd_updater, "-n", "pingd").status == 78


def test_updater_changes_what_matches_a_pattern() -> None:
    bench = Bench()
    bench.run(attrd_updater, "-P", "^ping", "-U", "7", "-W", "cluster")
    bench.run(attrd_updater, "-P", "^none", "-D")
    assert [asked["values"] for asked in bench.daemon.asked] == [{"pingd": "7"}]
    assert bench.run(attrd_updater, "-P", "^ping", "-Q").status == 64


def test_updater_sets_a_capacity_that_the_scheduler_reads() -> None:
    bench = Bench()
    assert bench.run(attrd_updater, "-z", "-n", "cpu", "-U", "4").status == 0
    assert stored(bench) == {"nodes-1-utilization-cpu": "4"}
    assert bench.run(attrd_updater, "-z", "-n", "cpu", "-Q", "-q").out == "4"


def test_updater_answers_in_xml() -> None:
    root = etree.fromstring(Bench().run(attrd_updater, "-n", "pingd", "-Q", "--output-as=xml").out)
    assert dict(root.find("attribute").attrib) == {"name": "pingd", "value": "100", "host": "n1"}


@pytest.mark.parametrize("value", ["x\x01y", "x\udcffy"])
def test_value_that_xml_cannot_hold_is_a_usage_error(value: str) -> None:
    bench = on_file()
    before = bench.store.document
    said = bench.run(crm_attribute, "-N", "n1", "-n", "x", "-v", value)
    assert (said.status, bench.store.document) == (64, before)
    assert "has a control character, or is not UTF-8 text" in said.err
