"""The state that a remote node is sent holds no secret of another node."""

import asyncio
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

from paceline.adapters.clock import SystemClock
from paceline.adapters.remote.frames import Question
from paceline.daemon.answers import Answerer
from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, NodeStatus

CIB = b"""<cib><configuration><resources><bundle id="box">
<podman image="i" options="-e DB_PASSWORD=CANARY"/></bundle></resources></configuration></cib>"""


def test_state_for_a_remote_node_is_masked() -> None:
    nodes = (
        NodeStatus(name=NodeName("far"), attributes=(("password", "its-own"),)),
        NodeStatus(name=NodeName("n1"), attributes=(("password", "CANARY"),)),
    )
    status = ClusterStatus(now_ms=0, is_quorate=True, nodes=nodes)
    replica = SimpleNamespace(
        configuration=CIB,
        version="1",
        status=lambda: status,
        status_for_client=lambda **_: status,
        internals=dict,
    )
    answerer = Answerer(
        Mock(replica=replica, wait_for_whole=AsyncMock()),
        identity=Mock(node="n1"),
        notes=Mock(),
        clock=SystemClock(),
        check_configuration=Mock(),
    )
    question = Question(name="q", request=b'{"do": "state"}')
    answer = asyncio.run(answerer.answer_remote(NodeName("far"), question))
    assert b"DB_PASSWORD=********" in answer
    assert b"its-own" in answer
    assert b"CANARY" not in answer
