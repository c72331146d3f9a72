"""XML, exit statuses and bad input of the small tools that show things."""

import pytest
from lxml import etree
from tests.commands.tools.tool_bench import CIB, Bench

from paceline.cib.tree import Element
from paceline.commands.tools.contract import Tool
from paceline.commands.tools.crm_error import crm_error
from paceline.commands.tools.crm_node import crm_node
from paceline.commands.tools.crm_rule import crm_rule
from paceline.commands.tools.crm_simulate import crm_simulate
from paceline.commands.tools.crm_ticket import crm_ticket
from paceline.commands.tools.crm_verify import crm_verify
from paceline.commands.tools.crmadmin import crmadmin
from paceline.commands.tools.iso8601 import iso8601
from paceline.commands.tools.pacemakerd import pacemakerd
from paceline.commands.tools.running import guard
from paceline.commands.tools.table import load_tool

NO_FENCING = (
    '<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" '
    'value="false"/></cluster_property_set></crm_config>'
)
TICKETS = (
    '<status><tickets><ticket_state id="T" granted="true" owner="7"/>'
    '<ticket_state id="U" granted="false"/></tickets></status>'
)


def on_file(*changes: tuple[str, str]) -> Bench:
    """Return a bench whose CIB is a file with these replacements, and without a daemon."""
    bench = Bench(is_up=False)
    bench.store.is_live = False
    for old, new in changes:
        assert old.encode() in bench.store.document
        bench.store.document = bench.store.document.replace(old.encode(), new.encode())
    return bench


def xml_of(bench: Bench, tool: Tool, *words: str) -> Element:
    return etree.fromstring(bench.run(tool, *words, "--output-as=xml").out)


def elements(bench: Bench, tool: Tool, words: str) -> str:
    """Return the answer without its envelope and indentation."""
    root = xml_of(bench, tool, *words.split())
    assert root[-1].attrib == {"code": "0", "message": "OK"}
    text = "".join(etree.tostring(each, encoding="unicode") for each in root[:-1])
    return "".join(line.strip() for line in text.splitlines())


@pytest.mark.parametrize(
    ("tool", "words", "expected"),
    [
        (crm_node, "-q", '<cluster-info quorum="true"/>'),
        (crm_node, "-n", '<node-info nodeid="1" uname="n1"/>'),
        (crm_node, "-i", '<node-info nodeid="1"/>'),
        (crm_node, "-N 2", '<node-info nodeid="2" uname="n2"/>'),
        (crm_node, "-l -p", '<nodes><node id="1" name="n1" state="member"/></nodes>'),
        (crmadmin, "-D", '<dc node_name="n1"/>'),
        (crmadmin, "-S n1", '<crmd node_name="n1" state="S_IDLE" result="ok"/>'),
        (crmadmin, "-N guest", "<nodes/>"),
        (
            crmadmin,
            "-P",
            '<pacemakerd sys_from="pacemakerd" state="running" '
            'last_updated="2026-06-01 12:00:00Z"/>',
        ),
        (
            iso8601,
            "-d 2026-03-01 -D P-2D",
            "<date>2026-03-01 00:00:00Z</date><duration>-2 days </duration>"
            "<duration_ends>2026-02-27 00:00:00Z</duration_ends>",
        ),
        (
            iso8601,
            "-p P1D/2026-002",
            "<period><start>2026-01-01 00:00:00Z</start><end>2026-01-02 00:00:00Z</end></period>",
        ),
    ],
)
def test_tool_answers_with_its_elements(tool: Tool, words: str, expected: str) -> None:
    assert elements(Bench(), tool, words) == expected


def test_crmadmin_lists_the_nodes_of_a_file() -> None:
    remote = '<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'
    bench = on_file(("</resources>", f"{remote}</resources>"))
    assert bench.run(crmadmin, "-N", "-q").out == "n1\nn2\nfar"
    assert elements(bench, crmadmin, "--nodes=remote") == (
        '<nodes><node type="remote" name="far" id="far"/></nodes>'
    )


@pytest.mark.parametrize(
    ("words", "text"),
    [
        ("-n 203", "pcmk_err_schema_validation - Update does not conform to the configured schema"),
        ("-- -2", "No such file or directory"),
        ("-r -n -- -1005", "pcmk_rc_node_unknown - Node not found"),
        ("-r -X 5", "Not installed"),
    ],
)
def test_crm_error_knows_old_and_negative_codes(words: str, text: str) -> None:
    assert Bench().run(crm_error, *words.split()).out == text


@pytest.mark.parametrize(
    "date",
    [
        "2021-05-05 27:00:00Z",
        "2021-05-05 10:70:00Z",
        "2021-05-05 10:00:80Z",
        "2021-366",
        "2021-000",
    ],
)
def test_iso8601_refuses_a_moment_that_does_not_exist(date: str) -> None:
    assert Bench().run(iso8601, "-d", date).status == 2


@pytest.mark.parametrize(
    ("date", "duration", "end"),
    [
        ("2021-05-05 24:00:00Z", "P1D", "2021-05-07 00:00:00Z"),
        ("2021-3-31", "P-1M", "2021-02-28 00:00:00Z"),
        ("2021-W01-1", "PT-90S", "2021-01-03 23:58:30Z"),
        ("2021-03-01 01:00:00 +02:00", "P1M", "2021-04-01 01:00:00 +02:00"),
    ],
)
def test_iso8601_adds_a_duration(date: str, duration: str, end: str) -> None:
    said = Bench().run(iso8601, "-d", date, "-D", duration)
    assert said.out.endswith(f"Duration ends at: {end}")


def test_iso8601_refuses_a_result_beyond_the_calendar() -> None:
    assert Bench().run(iso8601, "-n", "-D", "P100000Y").status == 2


@pytest.mark.parametrize(
    ("spec", "status"),
    [
        ('years="2001-2005"', 110),
        ('years="2040"', 111),
        ('years="2026" months="3"', 110),
        ('years="2026" months="6" monthdays="2"', 111),
        ('years="2026" months="6"', 0),
        ('months="1-12"', 3),
    ],
)
def test_crm_rule_judges_a_date_spec(spec: str, status: int) -> None:
    rule = (
        '<cib><rule id="r"><date_expression id="d" operation="date_spec">'
        f'<date_spec id="s" {spec}/></date_expression></rule></cib>'
    )
    assert Bench().run(crm_rule, "-c", "-r", "r", "-X", rule).status == status


def test_crm_rule_refuses_input_that_is_not_xml() -> None:
    assert Bench().run(crm_rule, "-c", "-r", "r", "-X", "junk").status == 65


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        (
            "</resources>",
            '<clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>'
            '</meta_attributes><primitive id="p" class="systemd" type="cron"/></clone></resources>',
            "Clone c cannot be promotable",
        ),
        (
            "</resources><constraints/>",
            '<primitive id="f" class="stonith" type="fence_x"/></resources><constraints/>'
            '<fencing-topology><fencing-level id="l" index="10" target="n1" devices="f"/>'
            "</fencing-topology>",
            "Fencing level l has index 10",
        ),
        (
            'type="Dummy"/>',
            'type="Dummy"><meta_attributes id="m"><nvpair id="m1" name="target-role" value="true"/>'
            "</meta_attributes></primitive>",
            "Invalid target-role 'true'",
        ),
        (
            'type="Dummy"/>',
            'type="Dummy"><operations><op id="m" name="monitor" interval="5s" on-fail="fence"/>'
            "</operations></primitive>",
            "on-fail=fence of m acts as 'stop' because fencing is disabled",
        ),
        (
            'type="Dummy"/>',
            'type="Dummy"><operations><op id="m" name="stop" interval="0" on-fail="standby"/>'
            "</operations></primitive>",
            "on-fail=standby of m is ignored",
        ),
        (
            "</cluster_property_set>",
            '<nvpair id="q" name="no-quorum-policy" value="suicide"/></cluster_property_set>',
            "no-quorum-policy=suicide acts as 'stop' because fencing is disabled",
        ),
        (
            "</cluster_property_set>",
            '<nvpair id="q" name="symmetric-cluster" value="3"/></cluster_property_set>',
            "Invalid symmetric-cluster '3'",
        ),
    ],
)
def test_crm_verify_lists_invalid_values_as_errors(old: str, new: str, reason: str) -> None:
    cib = CIB.decode().replace("<crm_config/>", NO_FENCING).replace("\n", "")
    assert Bench().run(crm_verify, "-X", cib).status == 0
    root = xml_of(Bench(), crm_verify, "-X", cib.replace(old, new))
    assert (root.findtext("status[@code='78']/errors/error") or "").startswith(f"error: {reason}")


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("-l -t T", '<ticket id="T" status="granted" standby="false" granted="true" owner="7"/>'),
        ("-q -t T", '<ticket id="T" granted="true" owner="7"/>'),
        ("-G owner -t T", '<ticket id="T"><attribute name="owner" value="7"/></ticket>'),
        ("-G x -d y -t V", '<ticket id="V"><attribute name="x" value="y"/></ticket>'),
    ],
)
def test_crm_ticket_answers_in_xml(words: str, expected: str) -> None:
    bench = on_file(("<status/>", TICKETS))
    assert elements(bench, crm_ticket, words) == f"<tickets>{expected}</tickets>"


def test_crm_ticket_lists_constraints_with_their_resources() -> None:
    constraint = '<rsc_ticket id="c" rsc="A" ticket="T"/>'
    bench = on_file(("<constraints/>", f"<constraints>{constraint}</constraints>"))
    assert elements(bench, crm_ticket, "-c") == (
        f'<tickets><ticket id="T"><constraints>{constraint}</constraints></ticket></tickets>'
        '<resources><resource id="A"/></resources>'
    )


@pytest.mark.parametrize("words", ["-t T -C", "-t T -D granted", "-t U -S granted -v yes"])
def test_crm_ticket_needs_force_for_every_way_to_grant_or_revoke(words: str) -> None:
    bench = on_file(("<status/>", TICKETS))
    before = bench.store.document
    assert bench.run(crm_ticket, *words.split()).status == 4
    assert bench.store.document == before
    assert bench.run(crm_ticket, *words.split(), "--force").status == 0
    assert bench.store.document != before


def test_crm_ticket_reads_the_given_file_and_does_not_change_it() -> None:
    bench = Bench()
    bench.files["other.xml"] = CIB.replace(b"<status/>", TICKETS.encode())
    assert bench.run(crm_ticket, "-w", "--xml-file", "other.xml").out == "T\nU"
    assert bench.run(crm_ticket, "-s", "-t", "T", "-x", "other.xml").status == 64


def test_crm_simulate_adds_a_node_and_writes_to_the_file_that_stands_for_the_cluster() -> None:
    bench = on_file(("<crm_config/>", NO_FENCING))
    root = xml_of(bench, crm_simulate, "--live-check", "--in-place", "--node-up=n3")
    assert root.find("modifications/modify_node[@action='Online'][@node='n3']") is not None
    cib = etree.fromstring(bench.store.document)
    assert cib.find("configuration/nodes/node[@id='n3'][@uname='n3']") is not None
    assert cib.find("status/node_state[@uname='n3'][@crmd='online']") is not None
    assert cib.get("epoch") == "4"


def test_crm_simulate_lists_the_fail_count_of_an_injected_failure() -> None:
    bench = on_file(("<crm_config/>", NO_FENCING))
    root = xml_of(bench, crm_simulate, "-L", "-u", "n1", "-i", "A_monitor_10000@n1=1")
    first = root.find("modifications/inject_attr")
    assert first is not None
    assert (first.get("name"), first.get("value")) == ("fail-count-A#monitor_10000", "1")


def test_crm_simulate_never_writes_to_a_running_cluster() -> None:
    bench = Bench()
    assert bench.run(crm_simulate, "-L", "--in-place").status == 64
    assert bench.store.document == CIB


def test_pacemakerd_lists_features_and_refuses_to_stop_the_node() -> None:
    features = xml_of(Bench(), pacemakerd, "--features").iterfind("pacemakerd/features/feature")
    assert "systemd" in [each.text for each in features]
    said = Bench().run(pacemakerd, "--shutdown")
    assert (said.status, "pcs cluster stop" in said.err) == (3, True)


@pytest.mark.parametrize(
    ("name", "listed", "not_listed"),
    [
        ("pacemaker-based", "enable-acl", "batch-limit"),
        ("pacemaker-controld", "stonith-watchdog-timeout", "batch-limit"),
        ("pacemaker-fenced", "pcmk_host_map", "batch-limit"),
        ("pacemaker-schedulerd", "batch-limit", "enable-acl"),
    ],
)
def test_daemon_metadata_lists_its_own_options(name: str, listed: str, not_listed: str) -> None:
    bench = Bench(is_up=False)
    root = etree.fromstring(guard(load_tool(name), name, ["metadata"], bench.ports).out)
    names = [each.get("name") for each in root.iterfind("parameters/parameter")]
    assert (root.get("name"), listed in names, not_listed in names) == (name, True, False)
    assert guard(load_tool(name), name, [], bench.ports).status == 64


def test_crmadmin_lists_no_node_that_only_an_attribute_names() -> None:
    bench = Bench()
    bench.store.document = CIB.replace(b'<node id="2" uname="n2"/>', b"")
    assert bench.run(crmadmin, "-N", "-q").out == "n1"
