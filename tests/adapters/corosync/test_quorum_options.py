"""What is said of quorum options before is what a real Corosync does with them."""

import subprocess
from pathlib import Path

import pytest
from tests.adapters.corosync.corosync_nodes import Node, Nodes, can_run

from paceline.model.corosync.corosync_conf import (
    ClusterConf,
    ConfNode,
    build_corosync_conf,
    find_quorum_fault,
    parse_corosync_conf,
)

pytestmark = [
    pytest.mark.real_corosync,
    pytest.mark.skipif(not can_run(), reason="needs root, corosync and bwrap"),
]
BOTH = ("auto_tie_breaker", "last_man_standing")


@pytest.mark.parametrize(
    ("votes", "options", "starts"),
    [
        ((1, 1, 1), BOTH, False),
        ((1, 1, 1), (*BOTH, "wait_for_all"), True),
        ((1, 1, 1, 1), BOTH, True),
        ((1, 1, 1), ("last_man_standing",), True),
        ((1, 1, 1), ("auto_tie_breaker",), True),
    ],
)
def test_corosync_starts_where_nothing_is_said_against_its_quorum_options(
    tmp_path: Path, votes: tuple[int, ...], options: tuple[str, ...], starts: bool
) -> None:
    conf = ClusterConf(
        name="trial",
        nodes=tuple(
            ConfNode(name=f"n{i}", nodeid=i, addresses=(f"127.0.0.{i}",),
                     options=(("quorum_votes", str(each)),))
            for i, each in enumerate(votes, start=1)
        ),
        quorum=tuple((name, "1") for name in options),
        system=(("sched_rr", "no"), ("move_to_root_cgroup", "no"),
                ("allow_knet_handle_fallback", "yes")),
        crypto=(("cipher", "none"), ("hash", "none")),
    )  # fmt: skip
    text = build_corosync_conf(conf)
    node = Node(tmp_path, 1)
    try:
        node.run("ip", "link", "set", "lo", "up")
        (tmp_path / "etc/corosync.conf").write_text(text)
        engine = subprocess.Popen(node.enter("corosync", "-f"), stderr=subprocess.DEVNULL)
        is_up = node.enter("corosync-quorumtool", "-l")
        Nodes([node]).wait(
            lambda: (
                engine.poll() is not None
                or subprocess.run(is_up, capture_output=True, check=False).returncode in (0, 2)
            )
        )
        assert (engine.poll() is None) is starts, (tmp_path / "log/corosync.log").read_text()
        assert (find_quorum_fault(parse_corosync_conf(text)) == "") is starts
    finally:
        node.close()
        engine.wait()
