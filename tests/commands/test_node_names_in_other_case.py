"""A node's name may be written in any case: a line does what it does with the name as it is."""

import pytest
from tests.commands.cluster_line import ClusterLine, make_cluster
from tests.commands.command_line import CommandLine, FilesInMemory
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork
from tests.commands.status_cib import CIB
from tests.commands.tools.tool_bench import Bench

from paceline.commands.tools.table import load_tool

LINES = (
    "node attribute web1 rack=b",
    "node attribute web1",
    "node utilization web2 cpu=4",
    "node standby web2",
    "node maintenance web1",
    "constraint location Old prefers web2=50",
    "constraint location Old avoids web1",
    "constraint location add mine Old web1 100",
    "resource ban Shop web1",
    "resource move-with-constraint Address web2",
    "resource failcount show Web node=web1",
    "status resources node=web1",
    "status query resource Web is-state started on-node web1",
    "why Web web1",
    "why web2",
)
TOOL_LINES = (
    "crm_resource --ban -r Address -N web1",
    "crm_resource --move -r Address -N web2",
    "crm_resource --why -r Web -N web1",
    "crm_resource --list-all-operations -N web1",
    "crm_attribute -N web1 -n rack -v b",
    "crm_attribute -N web1 -n pingd -l reboot -G",
    "crm_mon -1 --node web1",
)


@pytest.mark.parametrize("line", LINES)
def test_commands_take_it(line: str) -> None:
    found = []
    for typed in (line, line.replace("web", "WEB")):
        pcs = CommandLine(CIB.decode())
        found.append((pcs(typed), pcs.text))
    assert found[0] == found[1]
    assert found[0][0][0] == 0


@pytest.mark.parametrize("line", TOOL_LINES)
def test_tools_take_it(line: str) -> None:
    found = []
    for typed in (line, line.replace("web", "WEB")):
        bench = Bench()
        bench.store.document, bench.store.is_live = CIB, False
        name, *words = typed.split()
        found.append((bench.run(load_tool(name), *words), bench.store.document))
    assert found[0] == found[1]
    assert found[0][0].status == 0


@pytest.mark.parametrize(
    ("before", "line", "status"),
    [
        ("resource ban Shop web1", "resource clear Shop web1", 0),
        ("resource ban Shop web1", "constraint location config nodes web1", 0),
        ("resource ban Shop web1", "cluster node rename-cib web1 db", 0),
        ("stonith level add 1 web1 F --force", "stonith level delete 1 target web1", 0),
        ("stonith level add 1 web1 F --force", "stonith level add 1 web1 F --force", 1),
        ("node standby web1", "cluster node rename-cib web1 web2", 1),
    ],
)
def test_what_was_said_of_a_node_is_found_again(before: str, line: str, status: int) -> None:
    found = []
    for typed in (line, line.replace("web", "WEB")):
        pcs = CommandLine(CIB.decode())
        pcs.ok(before)
        found.append((*pcs(typed)[:2], pcs.text))
    assert found[0] == found[1]
    assert found[0][0] == status


@pytest.mark.parametrize(
    "line",
    [
        "host deauth N2",
        "cluster link add N1=10.9.0.31 N2=10.9.0.32",
        "cluster node rename-corosync N2 db",
    ],
)
def test_commands_for_the_nodes_take_it(line: str) -> None:
    ClusterLine(make_cluster("n1", "n2"), "n1").ok(line)


def test_a_renamed_node_is_still_fenced_by_its_plug() -> None:
    pcs = CommandLine(CIB.decode())
    pcs.ok(
        "stonith create F fence_lab ip=x pcmk_host_list=WEB1,web10 pcmk_host_map=web1:web1;web2:2"
    )
    pcs.ok("cluster node rename-cib web1 db")
    assert '"db,web10"' in pcs.text and '"db:web1;web2:2"' in pcs.text


def test_a_set_up_into_a_file_takes_the_addresses_that_host_auth_noted() -> None:
    network, files = MemoryNetwork(), FilesInMemory()
    network.add("n1", "n2")
    pcs = ClusterLine(network, "n1", files=files)
    pcs.ok(f"host auth beta addr=n2 -u hacluster -p '{PASSWORD}'")
    pcs.ok("cluster setup shop n1 BETA --corosync_conf F")
    assert "ring0_addr: n2\n        name: BETA" in files.texts["F"]


def test_the_old_words_of_a_set_up_want_force_for_unknown_names() -> None:
    pcs = ClusterLine(make_cluster("n1"), "n1", files=FilesInMemory())
    line = "cluster setup --local --corosync_conf F --name shop far away"
    assert "Unable to resolve" in pcs.refused(line)
    pcs.ok(f"{line} --force")
