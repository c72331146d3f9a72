"""Who has quorum, by votequorum(5)."""

import pytest
from designs import ARBITER, PDU, TWO, Design, service

from paceline.foresight.survey.ring import find_ring
from paceline.model.corosync.corosync_conf import parse_corosync_conf


@pytest.mark.parametrize(
    ("nodes", "quorum", "side", "is_quorate"),
    [
        (2, "", "n1", False),
        (2, TWO, "n2", True),
        (3, TWO, "n2", False),
        (3, "expected_votes: 5", "n1 n2", False),
        (4, "auto_tie_breaker: 1", "n1 n3", True),
        (4, "auto_tie_breaker: 1", "n2 n4", False),
        (4, "auto_tie_breaker: 1\nauto_tie_breaker_node: highest", "n2 n4", True),
        (4, ARBITER, "n3 n4", True),
        (4, ARBITER, "n4", False),
        (4, ARBITER.replace("ffsplit", "lms"), "n4", True),
    ],
)
def test_side_has_quorum(nodes: int, quorum: str, side: str, is_quorate: bool) -> None:
    conf = parse_corosync_conf(Design(nodes, (), quorum).made().files.texts["corosync.conf"])
    ring = find_ring(conf, (), {})
    assert ring is not None
    assert ring.is_quorate(tuple(side.split()), has_device=True) is is_quorate


def foresee_without_daemon(design: Design) -> str:
    """Return what `foresee` says if the last node runs only Corosync."""
    pcs = design.made()
    found = '<lrm_rsc_op id="op" operation="monitor" call-id="1" rc-code="7" op-status="0"/>'
    agent = 'class="ocf" provider="pacemaker" type="Dummy"'
    states = "".join(
        f'<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"'
        ' expected="member"/>'
        for n in range(1, design.nodes)
    )
    states += (
        f'<node_state id="{design.nodes}" uname="n{design.nodes}" in_ccm="true" crmd="offline"'
        f' join="down" expected="down"><lrm><lrm_resources><lrm_resource id="web" {agent}>{found}'
        "</lrm_resource></lrm_resources></lrm></node_state>"
    )
    document = pcs.text.replace("<status/>", f"<status>{states}</status>")
    pcs.cib.document = document.replace("<cib ", '<cib have-quorum="1" dc-uuid="1" ').encode()
    return " ".join(pcs("foresee --single")[1].split())


def test_node_without_a_daemon_has_no_vote_for_a_failover() -> None:
    out = foresee_without_daemon(Design(3, (PDU, service("web"))))
    assert "has 1 of 3 votes" in out
    assert "there is none on n3. Fix: Start n3." in out


def test_failover_is_foreseen_if_enough_daemons_are_left() -> None:
    out = foresee_without_daemon(Design(5, (PDU, service("web"))))
    assert "web is down for up to" in out
    assert "no quorum" not in out
