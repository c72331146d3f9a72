"""The cluster as worker1 reads it while the other nodes are missing."""

from paceline.model.identifiers import NodeName
from paceline.model.status import ClusterStatus, NodeStatus
from paceline.ports.cib_store import CibSnapshot

CIB = b"<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"


class LoneCib:
    def __init__(self, *, is_quorate: bool, awaited: tuple[str, ...] = ()) -> None:
        self.is_quorate, self.awaited = is_quorate, awaited

    def read(self) -> CibSnapshot:
        status = ClusterStatus(
            now_ms=0,
            is_quorate=self.is_quorate,
            nodes=(NodeStatus(name=NodeName("worker1"), is_online=True),),
            awaited=tuple(map(NodeName, self.awaited)),
        )
        return CibSnapshot(CIB, "1", status)
