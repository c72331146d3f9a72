"""Corosync's own tools."""

import os
import shutil

import pytest

from paceline.adapters.programs.quorumtool import SEARCH_PATH, QuorumTool
from paceline.model.corosync.corosync_conf import ClusterConf, ConfNode, build_corosync_conf

pytestmark = [
    pytest.mark.real_corosync,
    pytest.mark.skipif(not shutil.which("corosync", path=SEARCH_PATH), reason="needs corosync"),
]


def _conf(token: str, network: str = "127.0.0") -> str:
    nodes = tuple(ConfNode(name=f"n{i}", nodeid=i, addresses=(f"{network}.{i}",)) for i in (1, 2))
    return build_corosync_conf(ClusterConf(name="trial", nodes=nodes, totem=(("token", token),)))


def test_corosync_says_what_it_has_against_a_configuration_before_there_is_a_key() -> None:
    tools = QuorumTool(os.environ)
    assert tools.find_conf_fault(_conf("1000")) == ""
    assert "token" in tools.find_conf_fault(_conf("100"))


def test_a_cluster_of_others_is_no_fault() -> None:
    assert QuorumTool(os.environ).find_conf_fault(_conf("1000", network="203.0.113")) == ""
