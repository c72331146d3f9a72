"""A cluster is made: every check first, then everything on every node."""

import shlex
from functools import partial
from itertools import count

import pytest
from tests.commands.cluster_line import ClusterLine
from tests.commands.command_line import FilesInMemory, TerminalInMemory
from tests.commands.nodes_in_memory import PASSWORD, Asked, MemoryNetwork, ask, ports_of
from tests.commands.trapped_peers import WAYS, Trap, TrappedPeers

from paceline.commands.cluster.setup import set_up
from paceline.commands.dispatch.rendering import render_report
from paceline.commands.dispatch.run import Session, run_words
from paceline.commands.host import auth_hosts
from paceline.commands.request.contract import UsageError
from paceline.model.corosync.corosync_conf import parse_corosync_conf, read_link_ports, read_nodes
from paceline.model.findings import ErrorsHaveOccurredError
from paceline.ports.node_calls import FileName, Service

NODES = ("worker1", "worker2")


@pytest.fixture
def network() -> MemoryNetwork:
    """Two nodes that know each other."""
    made = MemoryNetwork()
    made.add(*NODES)
    asked = ask("host auth", *NODES, u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(made, "worker1"))
    made.log.clear()
    return made


def _errors(asked: Asked) -> str:
    return "\n".join(render_report(report) for report in asked.request.findings.reports)


def _conf(network: MemoryNetwork, name: str) -> str:
    return network.nodes[name].files[FileName.COROSYNC_CONF].decode()


def test_setup_sends_the_same_files_to_all_nodes(network: MemoryNetwork) -> None:
    asked = ask("cluster setup", "demo", *NODES)
    set_up(asked.request, ports_of(network, "worker1"))
    first, second = (network.nodes[name].files for name in NODES)
    assert set(first) == {
        FileName.COROSYNC_CONF,
        FileName.COROSYNC_AUTHKEY,
        FileName.REMOTE_AUTHKEY,
        FileName.CLUSTER_CA,
        FileName.CLUSTER_CA_KEY,
        FileName.NODE_CERTIFICATE,
    }
    for name in set(first) - {FileName.NODE_CERTIFICATE}:
        assert first[name] == second[name]
    assert len(first[FileName.COROSYNC_AUTHKEY]) == 256
    assert second[FileName.NODE_CERTIFICATE] == b"certificate of worker2"
    assert asked.shown[-1] == "Cluster has been successfully set up."


@pytest.mark.parametrize(
    ("folders", "log_file"),
    [
        ((("/var/log/corosync",), ("/var/log/corosync",)), "/var/log/corosync/corosync.log"),
        ((("/var/log/cluster",), ("/var/log/cluster",)), "/var/log/cluster/corosync.log"),
        ((("/var/log/cluster",), ("/var/log/corosync",)), None),
        (((), ()), None),
    ],
)
def test_corosync_logs_to_a_folder_that_all_nodes_have(
    network: MemoryNetwork, folders: tuple[tuple[str, ...], ...], log_file: str | None
) -> None:
    for name, found in zip(NODES, folders, strict=True):
        network.nodes[name].log_folders = found
    set_up(ask("cluster setup", "demo", *NODES).request, ports_of(network, "worker1"))
    logging = parse_corosync_conf(_conf(network, "worker1")).whole("logging")
    assert logging.find_option("logfile") == log_file
    assert logging.find_option("to_logfile") == ("yes" if log_file else "no")


def test_setup_takes_both_networks_when_the_nodes_have_two_in_common(
    network: MemoryNetwork,
) -> None:
    set_up(ask("cluster setup", "demo", *NODES).request, ports_of(network, "worker1"))
    root = parse_corosync_conf(_conf(network, "worker1"))
    assert [node.addresses for node in read_nodes(root)] == [
        ("192.168.222.31", "172.16.1.31"),
        ("192.168.222.32", "172.16.1.32"),
    ]
    assert read_link_ports(root) == {0: 5405, 1: 5405}
    totem = next(root.all_named("totem"))
    assert totem.find_option("transport") == "knet"
    assert totem.find_option("crypto_cipher") == "aes256"
    assert next(root.all_named("quorum")).find_option("two_node") == "1"


def test_setup_leaves_the_second_network_out_when_nodes_do_not_reach_each_other_there(
    network: MemoryNetwork,
) -> None:
    network.unreached.add("172.16.1.32")
    asked = ask("cluster setup", "demo", *NODES)
    set_up(asked.request, ports_of(network, "worker1"))
    nodes = read_nodes(parse_corosync_conf(_conf(network, "worker1")))
    assert [node.addresses for node in nodes] == [("192.168.222.31",), ("192.168.222.32",)]
    assert "Warning: the nodes share a second network" in _errors(asked)


def test_setup_says_the_lines_of_the_notes_when_they_are_wanted(network: MemoryNetwork) -> None:
    asked = ask("cluster setup", *NODES, name="demo_cluster", classic=True)
    set_up(asked.request, ports_of(network, "worker1"))
    assert "\n".join(asked.shown).splitlines() == [
        "Destroying cluster on nodes: worker1, worker2...",
        "worker1: Stopping Cluster (pacemaker)...",
        "worker2: Stopping Cluster (pacemaker)...",
        "worker1: Successfully destroyed cluster",
        "worker2: Successfully destroyed cluster",
        "",
        "Sending 'pacemaker_remote authkey' to 'worker1', 'worker2'",
        "worker1: successful distribution of the file 'pacemaker_remote authkey'",
        "worker2: successful distribution of the file 'pacemaker_remote authkey'",
        "Sending cluster config files to the nodes...",
        "worker1: Succeeded",
        "worker2: Succeeded",
        "",
        "Synchronizing pcsd certificates on nodes worker1, worker2...",
        "worker1: Success",
        "worker2: Success",
        "Restarting pcsd on the nodes in order to reload the certificates...",
        "worker1: Success",
        "worker2: Success",
    ]


def test_setup_replaces_the_example_that_corosyncs_package_started(network: MemoryNetwork) -> None:
    """Debian's package does so on every fresh machine."""
    example = b"nodelist {\n node {\n  name: node1\n  ring0_addr: 127.0.0.1\n  nodeid: 1\n }\n}\n"
    for name in NODES:
        network.nodes[name].files[FileName.COROSYNC_CONF] = example
        network.nodes[name].active[Service.COROSYNC] = True
    set_up(ask("cluster setup", "demo", *NODES).request, ports_of(network, "worker1"))
    for name in NODES:
        assert f"{name}: stop corosync" in network.log
        assert b"cluster_name: demo" in network.nodes[name].files[FileName.COROSYNC_CONF]


def test_setup_changes_nothing_when_a_node_is_in_a_cluster(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] = b"totem {\n}\n"
    network.nodes["worker2"].active[Service.COROSYNC] = True
    asked = ask("cluster setup", "demo", *NODES)
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert "worker2: Running cluster services: 'corosync'" in _errors(asked)
    assert "use --force to override" in _errors(asked)
    assert network.log == []
    assert not network.nodes["worker1"].files


def test_setup_takes_a_node_out_of_its_cluster_when_forced(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] = b"totem {\n}\n"
    asked = ask("cluster setup", "demo", *NODES, force="")
    set_up(asked.request, ports_of(network, "worker1"))
    assert "worker2: removed" in network.log
    assert _conf(network, "worker2") == _conf(network, "worker1")


def test_setup_warns_before_it_destroys_when_forced(network: MemoryNetwork) -> None:
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] = b"totem {\n}\n"
    terminal = TerminalInMemory()
    status = run_words(
        ("cluster", "setup", "demo", *NODES, "--force"),
        session=Session(program="pcs", user="root", cwd="/", environment={}),
        terminal=terminal,
        make_ports=lambda _places: ports_of(network, "worker1"),
    )
    lines = terminal.screen.splitlines()
    assert status == 0
    assert lines[0].startswith("Warning: worker2: Cluster configuration files found")
    assert lines[-1] == "Cluster has been successfully set up."


@pytest.mark.parametrize("trouble", ["silent", "unauthorized", "clock", "name", "no name"])
def test_setup_changes_nothing_when_a_node_is_not_fit(network: MemoryNetwork, trouble: str) -> None:
    match trouble:
        case "silent":
            network.silent.add("worker2")
        case "unauthorized":
            network.nodes["worker2"].issued.clear()
        case "clock":
            network.nodes["worker2"].clock_ms = 3_600_000
        case "name":
            network.nodes["worker2"].resolves["worker1"] = ("10.0.0.1",)
        case "no name":
            network.nodes["worker2"].resolves["worker1"] = ()
    asked = ask("cluster setup", "demo", *NODES)
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert "worker2" in _errors(asked)
    assert network.log == []


@pytest.mark.parametrize("how", WAYS)
def test_whichever_step_of_a_setup_fails_no_node_holds_anything_of_it(how: str) -> None:
    for at in count(1):
        network, trap = MemoryNetwork(), Trap(how=how, at=at)
        network.add(*NODES)
        pcs = ClusterLine(network, "worker1", open_peers=partial(TrappedPeers, network, trap))
        ClusterLine(network, "worker1").ok(
            f"host auth {' '.join(NODES)} -u hacluster -p '{PASSWORD}'"
        )
        status, _out, err = pcs("cluster setup demo worker1 worker2")
        if status == 0:  # what does not stop at once is killed when its node is emptied
            assert len(network.nodes["worker2"].files) == 6
            if not trap.sprung:
                assert at > len(NODES)
                return
            continue
        assert "cluster setup failed" in err
        if "keys and settings may be left on" in err:
            assert how == "gone" and "on worker2, before you start anything there" in err
            network.silent.clear()
            ClusterLine(network, "worker2").ok("cluster destroy --force")
        assert not any(node.files for node in network.nodes.values())
        network.silent.clear()
        ClusterLine(network, "worker1").ok("cluster setup demo worker1 worker2 --start")


def test_setup_that_fails_late_says_why_and_how_to_repeat_it(network: MemoryNetwork) -> None:
    network.nodes["worker2"].broken.add(FileName.COROSYNC_CONF.value)
    pcs = ClusterLine(network, "worker1")
    text = pcs.refused("cluster setup demo worker1 worker2 --start")
    assert "worker2: 'corosync.conf' cannot be written: No space left on device" in text
    assert "cluster setup failed. Nothing was left behind on any node. " in text
    assert "then run again:  pcs cluster setup demo worker1 worker2 --start\n" in text
    assert not any("start" in line for line in network.log)
    assert not any(node.files for node in network.nodes.values())


@pytest.mark.parametrize(
    ("broken", "states"),
    [
        (
            "worker2",
            "worker2: the old cluster was stopped but not completely removed. worker1: the old "
            "cluster was stopped but not removed. No node was started",
        ),
        (
            "worker1",
            "worker1: the old cluster was stopped but not completely removed. worker2: the old "
            "cluster was removed. No node was started",
        ),
    ],
)
def test_setup_names_each_state_when_the_old_cluster_cannot_be_removed(
    network: MemoryNetwork, broken: str, states: str
) -> None:
    network.nodes[broken].broken.add("removal")
    asked = ask("cluster setup", "demo", *NODES, force="")
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    text = _errors(asked)
    assert "cannot be removed: Read-only file system (/etc/corosync/authkey)" in text
    assert states in text


def test_setup_starts_and_enables_when_asked(network: MemoryNetwork) -> None:
    asked = ask("cluster setup", "demo", *NODES, start="", enable="")
    set_up(asked.request, ports_of(network, "worker1"))
    for node in network.nodes.values():
        assert node.active == {Service.COROSYNC: True, Service.PACELINE: True}
        assert node.enabled == {Service.COROSYNC: True, Service.PACELINE: True}


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (("demo", "n1", "totem", "token=abc"), "'abc' is not a valid token value"),
        (("demo", "n1", "totem", "nosuch=1"), "invalid totem option 'nosuch', allowed options"),
        (("demo", "n1", "transport", "nosuch"), "'nosuch' is not a valid transport value"),
        (
            ("demo", "n1", "quorum", "wait_for_all=x"),
            "not a valid wait_for_all value, use '0', '1'",
        ),
        (("demo", "n1", "addr=10.0.0.1", "n2", "addr=10.0.0.1"), "duplicate addresses: '10.0.0.1'"),
        (("demo", "n1", "addr=1", "n2", "addr=2", "addr=3"), "the same number of addresses"),
        (("demo", "n1", "transport", "knet", "crypto", "hash=none"), "'hash' must be enabled"),
    ],
)
def test_setup_refuses_wrong_words_before_asking_any_node(
    words: tuple[str, ...], message: str
) -> None:
    network = MemoryNetwork()
    network.add("worker1")
    asked = ask("cluster setup", *words)
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert message in _errors(asked)


@pytest.mark.parametrize("words", [(), ("demo",), ("demo", "n1", "n1"), ("demo", "n1", "port=3")])
def test_setup_shows_usage_when_the_words_make_no_sense(words: tuple[str, ...]) -> None:
    network = MemoryNetwork()
    network.add("worker1")
    with pytest.raises(UsageError):
        set_up(ask("cluster setup", *words).request, ports_of(network, "worker1"))


def test_setup_says_what_to_do_when_hosts_are_not_authenticated() -> None:
    network = MemoryNetwork()
    network.add(*NODES)
    asked = ask("cluster setup", "demo", *NODES)
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert "not authenticated: 'worker1', 'worker2'" in _errors(asked)
    assert "pcs host auth worker1 worker2" in _errors(asked)


def test_setup_lets_nodes_drive_each_other_that_were_authenticated_one_by_one() -> None:
    network = MemoryNetwork()
    network.add(*NODES)
    ports = ports_of(network, "worker1")
    for name in NODES:
        auth_hosts(ask("host auth", name, u="hacluster", p=PASSWORD).request, ports)
    assert "worker1" not in network.nodes["worker2"].hosts
    set_up(ask("cluster setup", "demo", *NODES).request, ports)
    token = network.nodes["worker2"].hosts["worker1"].token
    assert network.nodes["worker1"].issued[token] == "worker2"


def test_setup_sends_no_keys_when_they_are_brought_by_hand(network: MemoryNetwork) -> None:
    asked = ask("cluster setup", "demo", *NODES, **{"no-keys-sync": ""})
    set_up(asked.request, ports_of(network, "worker1"))
    files = network.nodes["worker2"].files
    assert FileName.COROSYNC_CONF in files
    assert FileName.NODE_CERTIFICATE in files
    assert not {FileName.COROSYNC_AUTHKEY, FileName.REMOTE_AUTHKEY} & set(files)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("transport knet link linknumber=1", "non-existent link '1', existing links: '0'"),
        ("transport udp link link", "more links (2) than"),
        ("transport udp link broadcast=1 mcastaddr=239.1.1.1", "'broadcast' must be disabled"),
        ("transport udp link mcastaddr=239.1.1.256", "'239.1.1.256' is not a valid mcastaddr"),
        ("transport udp crypto cipher=none", "does not support 'crypto' options"),
        ("quorum last_man_standing_window=5", "'last_man_standing' must be enabled as well"),
        ("transport knet link ping_interval=5 ping_timeout=300", "greater than or equal to 200"),
        ("transport knet compression model=", "model cannot be empty"),
    ],
)
def test_setup_refuses_options_that_do_not_go_together(words: str, message: str) -> None:
    network = MemoryNetwork()
    network.add("worker1")
    asked = ask("cluster setup", "demo", "n1", *words.split())
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert message in _errors(asked)


def test_setup_takes_an_address_up_to_its_last(network: MemoryNetwork) -> None:
    words = "transport udp link bindnetaddr=10.0.0.255 mcastaddr=239.255.1.1"
    set_up(
        ask("cluster setup", "demo", *NODES, *words.split()).request, ports_of(network, NODES[0])
    )
    written = network.nodes[NODES[1]].files[FileName.COROSYNC_CONF]
    assert b"mcastaddr: 239.255.1.1" in written


@pytest.mark.parametrize("name", ["n1\n}\nevil {\na: 1", "n1{", "n1 n2", ".n1", "n1:", ""])
def test_setup_refuses_names_that_corosync_would_read_otherwise(
    network: MemoryNetwork, name: str
) -> None:
    pcs = ClusterLine(network, "worker1")
    word = shlex.quote(name)
    for nodes in (f"{word} n2", f"n1 addr={word} n2 addr=n2"):
        err = pcs.refused(f"cluster setup shop {nodes} --corosync_conf c.conf")
        assert "is not a valid node name" in err or "cannot be empty" in err


def test_a_cluster_without_encryption_is_set_up_by_force_only(network: MemoryNetwork) -> None:
    pcs = ClusterLine(network, "worker1")
    line = "cluster setup demo worker1 worker2 transport knet crypto cipher=none hash=none"
    assert "traffic is not encrypted" in pcs.refused(line)
    assert network.log == []
    pcs.ok(f"{line} --force")
    status, _out, err = pcs("cluster setup demo worker1 worker2 transport udpu --force")
    assert (status, "traffic is not encrypted" in err) == (0, True)


def test_everything_wrong_is_said_at_once_and_in_order(network: MemoryNetwork) -> None:
    words = "c# a addr=1.1.1.1 addr=2.1.1.1 b addr=1.1.1.1 c transport knet link x=1 crypto y=1"
    asked = ask("cluster setup", *words.split(), corosync_conf="new.conf")
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    codes = [report.code for report in asked.request.findings.reports]
    assert codes == [
        "name-as-address", "name-not-for-gfs2", "unknown-name", "duplicate-address",
        "address-count", "invalid-options", "invalid-options",
    ]  # fmt: skip
    assert "nodes 'b', 'c' have 1 address; node 'a' has 2 addresses" in _errors(asked)


def test_a_file_may_name_hosts_that_only_others_know(network: MemoryNetwork) -> None:
    pcs = ClusterLine(network, "worker1", files=FilesInMemory())
    status, _out, err = pcs("cluster setup shop far1 far2 --corosync_conf new.conf")
    assert (status, "Unable to resolve addresses: 'far1', 'far2'" in err) == (0, True)


def test_addresses_have_to_be_of_the_family_that_the_links_have(network: MemoryNetwork) -> None:
    words = "demo a addr=::1 b addr=192.0.2.2 transport knet ip_version=ipv4"
    asked = ask("cluster setup", *words.split(), corosync_conf="new.conf")
    with pytest.raises(ErrorsHaveOccurredError):
        set_up(asked.request, ports_of(network, "worker1"))
    assert "'::1' cannot be used in link '0' because the link uses IPv4" in _errors(asked)


def test_links_without_a_number_get_the_free_ones(network: MemoryNetwork) -> None:
    links = "link linknumber=1 mcastport=5501 link mcastport=5500"
    words = f"demo a addr=192.0.2.1 addr=198.51.100.1 transport knet {links}"
    options = {"corosync_conf": "new.conf", "dry-run": ""}
    asked = ask("cluster setup", *words.split(), **options)
    set_up(asked.request, ports_of(network, "worker1"))
    (text,) = asked.shown
    numbers = [line.split()[1] for line in text.splitlines() if "linknumber" in line]
    assert numbers == ["0", "1"]
    assert text.index("5500") < text.index("5501")
