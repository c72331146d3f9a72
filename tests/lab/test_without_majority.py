"""On real nodes: what tools report without a majority, and a node that fences itself."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

from paceline.lab.cluster import set_up
from paceline.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.long]

WRITERS = (
    "crm_attribute -N worker2 -l forever -n data-status -v DISCONNECT",
    "crm_ticket -t site --grant --force",
)


@contextmanager
def cluster(nodes: int, script: str) -> Iterator[Lab]:
    with CheckedLab("minority", nodes=nodes) as lab:
        set_up(lab, lambda line: None)
        lab.node("worker1").shell(f"{script} && crm_resource --wait", timeout_s=120).check()
        yield lab


def test_tools_succeed_only_when_their_change_is_as_safe_as_it_can_be() -> None:
    with cluster(2, "pcs stonith create power fence_lab") as lab:
        node = lab.node("worker1")
        lab.break_power("worker2")
        lab.crash("worker2")
        wait_until(lambda: "UNCLEAN" in node.shell("crm_mon -1").out, "the loss")
        together = " ".join(f"({line}; echo $?) &" for line in WRITERS)
        done = node.shell(f"{together} wait", timeout_s=90)
        assert done.out.split() == ["124", "124"], done.err
        assert "It waits for worker2" in done.err

        node.shell("pcs property set stonith-enabled=false").check()
        for line in (WRITERS[0].replace("DISCONNECT", "LATEST"), WRITERS[1]):
            assert "not yet safe" in node.shell(line).check().err

        node.shell("stonith_admin --confirm worker2").check()
        assert [node.shell(line).check().err for line in WRITERS] == ["", ""]


def test_node_that_loses_quorum_resets_itself_when_nobody_can_fence_it() -> None:
    script = "pcs stonith create power fence_lab && pcs property set no-quorum-policy=suicide"
    with cluster(3, script) as lab:
        before = dict(lab.state.boots)
        lab.break_power("worker3")
        lab.cut("worker3")
        wait_until(lambda: dict(lab.state.boots) != before, "a reset")
        assert dict(lab.state.boots) == {**before, "worker3": before["worker3"] + 1}
        log = "grep -c self-fencing /var/log/paceline/paceline.log"
        wait_until(lambda: lab.state.power("worker3") == "on", "the boot")
        assert lab.node("worker3").shell(log).out.strip() == "1"
