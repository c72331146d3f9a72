"""What an agent has to say when a resource is made: its own check, its monitors."""

from types import SimpleNamespace

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.command_line import AgentsInMemory, CibInMemory

from paceline.model.values.agent_name import AgentName


@pytest.mark.parametrize(("rc", "force", "pushes"), [(0, "", 1), (1, "", 0), (1, "--force", 1)])
def test_a_fence_device_is_not_made_when_its_agent_refuses(
    rc: int, force: str, pushes: int
) -> None:
    cib = CibInMemory()
    runner = SimpleNamespace(run=lambda _run: SimpleNamespace(rc=rc, out="", err="no such plug"))
    pcs = ClusterLine(
        make_cluster("n1"), "n1", cib=cib, agents=AgentsInMemory(), open_agent_runner=lambda: runner
    )
    err = pcs(f"stonith create F fence_lab ip=x --agent-validation {force}")[2]
    assert (cib.pushes, "no such plug" in err) == (pushes, bool(rc))


class TwoMonitors(AgentsInMemory):
    """Agents that recommend the same interval for two roles."""

    def metadata(self, agent: AgentName) -> bytes:
        second = b'<action name="monitor" timeout="20s" interval="10s" role="Promoted"/></actions>'
        return super().metadata(agent).replace(b"</actions>", second)


def test_equal_intervals_of_the_agent_are_adapted_and_those_of_the_user_refused() -> None:
    pcs = ClusterLine(make_cluster("n1"), "n1", cib=CibInMemory(), agents=TwoMonitors())
    assert "from 10s to 11" in pcs("resource create A ocf:pacemaker:Dummy")[2]
    twice = "op monitor interval=10s op monitor interval=10s role=Promoted"
    assert "the same interval" in pcs.refused(f"resource create B ocf:pacemaker:Dummy {twice}")
