"""`why` of a promotable clone whose instances have failed for good says each thing once."""

import re
from collections.abc import Sequence

from tests.commands.command_line import CommandLine


def _state(number: int, failure: str = "") -> str:
    return f"""<node_state id="{number}" uname="n{number}" in_ccm="true" crmd="online"
      join="member" expected="member"><transient_attributes id="{number}">
      <instance_attributes id="status-{number}">{failure}</instance_attributes>
      </transient_attributes><lrm id="{number}"><lrm_resources>
      <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="db_last_0" operation="start" call-id="2" rc-code="0" op-status="0"
        interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/>
      </lrm_resource></lrm_resources></lrm></node_state>"""


FAILED = '<nvpair id="f" name="fail-count-db#start_0" value="INFINITY"/>'
CIB = f"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"
  have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
  <nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
  <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
  <resources><clone id="db-clone"><meta_attributes id="m">
  <nvpair id="m1" name="promotable" value="true"/></meta_attributes>
  <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources>
  <constraints/></configuration><status>{_state(1, FAILED)}{_state(2)}{_state(3)}</status></cib>"""


def test_ban_for_failures_is_listed_once_for_each_instance() -> None:
    blocks = CommandLine(CIB).ok("why db-clone").partition("\n\nProblem:")[0].split("\n\n")
    assert [block.count("its fail count reached migration-threshold") for block in blocks] == [
        1,
        1,
        1,
    ]


def test_instance_without_a_place_has_no_promotion_score_on_a_node() -> None:
    text = CommandLine(CIB).ok("why db-clone")
    assert "no node can run it" in text and "on none" not in text and "not assigned" not in text


def test_cleanup_is_advised_without_the_number_of_the_instance() -> None:
    text = CommandLine(CIB).ok("why db-clone")
    assert "resource cleanup db`" in text and "cleanup db:" not in text


def _others(cib: str) -> list[str]:
    """Return the scores of other instances that the promoted one's explanation lists."""
    (found,) = re.findall(
        r"It is chosen for promotion on .* \(others: (.*)\)", CommandLine(cib).ok("why db-clone")
    )
    return found.split(", ")


def _with_scores(cib: str, names: Sequence[str] = ("db",)) -> str:
    for number, score in ((2, 10), (3, 5)):
        begin = f'<instance_attributes id="status-{number}">'
        pairs = (
            f'<nvpair id="s{number}-{at}" name="master-{name}" value="{score}"/>'
            for at, name in enumerate(names)
        )
        cib = cib.replace(begin, begin + "".join(pairs))
    return cib


def test_other_scores_leave_out_an_instance_that_has_no_node() -> None:
    assert _others(_with_scores(CIB)) == ["5 on n3"]


def test_other_scores_name_each_node_once() -> None:
    several = """<nvpair id="m2" name="globally-unique" value="true"/>
      <nvpair id="m3" name="clone-max" value="6"/><nvpair id="m4" name="clone-node-max" value="3"/>
      </meta_attributes>"""
    cib = _with_scores(CIB, [f"db:{number}" for number in range(6)])
    cib = cib.replace("</meta_attributes>", several)
    cib = re.sub(r"<lrm_resource .*?</lrm_resource>", "", cib, flags=re.DOTALL)
    assert _others(cib.replace(FAILED, "")) == ["30 on n2", "15 on n3"]  # 3 instances each
