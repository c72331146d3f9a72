"""Made-up output of `corosync-quorumtool -s`, in the layout of Corosync 3.1."""

from collections.abc import Mapping

from tests.commands.nodes_in_memory import ContentEngine

VOTING, SILENT, DEAD, UNREGISTERED = "A,V,NMW", "A,NV,NMW", "NA,NV,NMW", "NR"
"""A member's column `Qdevice`."""


def report(
    members: Mapping[int, int],
    *,
    expected: int,
    needed: int,
    flags: str = "Quorate",
    device: Mapping[int, str] | None = None,
) -> str:
    """Return the report; `members` are votes by node id."""
    rows = [
        f"{node:>10} {votes:>10} {(device or {}).get(node, ''):>10} worker{node}"
        for node, votes in members.items()
    ]
    if device:
        rows.append("         0          0            Qdevice (votes 1)")
    return "\n".join(
        (
            f"Expected votes:   {expected}",
            f"Highest expected: {expected}",
            f"Quorum:           {needed} {'' if 'Quorate' in flags else 'Activity blocked'}",
            f"Flags:            {flags} ",
            "",
            "    Nodeid      Votes    Qdevice Name",
            *rows,
        )
    )


class ReportingEngine(ContentEngine):
    """A Corosync that runs, and gives one report."""

    def __init__(self, text: str) -> None:
        self._text = text

    def quorum_text(self) -> str:
        return self._text

    def reload(self) -> None:
        pass
