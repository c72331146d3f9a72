"""The doctor names what is broken, and only that."""

import dataclasses

from msgspec.structs import replace
from tests.commands.command_line import AgentsInMemory, CibInMemory, CommandLine
from tests.commands.nodes_in_memory import PASSWORD, MemoryNetwork, ask, ports_of

from paceline.commands.cluster.services import stop
from paceline.commands.cluster.setup import set_up
from paceline.commands.doctor.doctor import examine_nodes
from paceline.commands.host import auth_hosts
from paceline.model.health.node_report import COROSYNC_KEY, NodeReport, SharedFile
from paceline.model.status import ClusterStatus
from paceline.ports.node_calls import DatagramsTried, FileName, NodeFacts, TryDatagrams

NODES = ("worker1", "worker2")


def _network() -> MemoryNetwork:
    network = MemoryNetwork()
    network.add(*NODES)
    asked = ask("host auth", *NODES, u="hacluster", p=PASSWORD)
    auth_hosts(asked.request, ports_of(network, "worker1"))
    return network


def test_doctor_finds_nothing_broken_when_everything_holds() -> None:
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(_network(), "worker1"))
    assert outcome.status == 0
    assert "FAIL" not in outcome.text
    assert "packets of 1472 bytes arrive from worker2 (172.16.1.32)" in outcome.text


def test_doctor_names_port_and_fix_when_a_node_is_silent() -> None:
    network = _network()
    network.silent.add("worker2")
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert outcome.status == 1
    assert "FAIL  API service   requests from worker1 fail (timed out)" in outcome.text
    assert "firewall-cmd --permanent --add-port=2224/tcp" in outcome.text


def test_doctor_says_how_to_authenticate_when_that_is_missing() -> None:
    network = _network()
    network.nodes["worker1"].hosts.clear()
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert "-> pcs host auth worker2" in outcome.text
    assert outcome.status == 1


def test_doctor_names_sender_and_port_when_datagrams_do_not_arrive() -> None:
    network = _network()
    deaf = network.nodes["worker2"]

    class Deaf(type(deaf)):  # type: ignore[misc]
        def try_datagrams(self, request: TryDatagrams) -> DatagramsTried:
            return DatagramsTried()

    network.nodes["worker2"] = Deaf(
        name=deaf.name,
        addresses=deaf.addresses,
        network=network,
        issued=deaf.issued,
        hosts=deaf.hosts,
    )
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert "FAIL  5405/udp      no packets arrive from worker1 (192.168.222.31)" in outcome.text
    assert "--add-port=5405/udp" in outcome.text


def _running() -> MemoryNetwork:
    """Two nodes in a cluster that runs; worker1's Corosync has lost worker2."""
    network = _network()
    set_up(ask("cluster setup", "demo", *NODES, start="").request, ports_of(network, "worker1"))
    network.nodes["worker1"].links = ((0, 2, "disconnected"), (1, 2, "disconnected"))
    return network


def test_doctor_does_not_blame_the_firewall_for_one_of_two_links() -> None:
    network = _running()
    network.nodes["worker1"].links = ((0, 2, "connected"), (1, 2, "disconnected"))
    outcome = examine_nodes(ask("doctor").request, ports_of(network, "worker1"))
    assert (outcome.status, "firewall-cmd" in outcome.text) == (1, False)
    assert "-> check the interface, cable and switch of that link" in outcome.text


def test_doctor_notes_a_single_link_and_does_not_fail() -> None:
    ports = ports_of(_network(), "worker1")
    words = ("worker1", "addr=192.168.222.31", "worker2", "addr=192.168.222.32")
    set_up(ask("cluster setup", "demo", *words, start="").request, ports)
    outcome = examine_nodes(ask("doctor").request, ports)
    assert outcome.status == 0
    assert outcome.text.count("note  redundancy    Corosync has only one link.") == 1
    assert "pcs cluster link add worker1=172.16.1.31 worker2=172.16.1.32" in outcome.text


def test_doctor_warns_of_a_node_that_will_not_start_at_boot() -> None:
    text = examine_nodes(ask("doctor").request, ports_of(_running(), "worker1")).text
    assert "warn  services      worker2 will not start the cluster at boot" in text
    assert "-> Enable it:  pcs cluster enable worker2" in text


def test_doctor_takes_links_as_cut_when_both_nodes_run() -> None:
    outcome = examine_nodes(ask("doctor").request, ports_of(_running(), "worker1"))
    assert outcome.status == 1
    assert "link 0 to worker2, link 1 to worker2 not connected" in outcome.text
    assert "--add-port=5405/udp" in outcome.text


def test_doctor_blames_no_firewall_when_the_other_nodes_corosync_is_stopped() -> None:
    network = _running()
    network.nodes["worker2"].active.clear()
    outcome = examine_nodes(ask("doctor").request, ports_of(network, "worker1"))
    assert outcome.status == 0
    assert "note  links         none to worker2: Corosync is not running there" in outcome.text
    assert "firewall-cmd" not in outcome.text


def test_doctor_names_what_is_missing_and_too_old() -> None:
    network = _network()
    bad = network.nodes["worker2"]

    class Bad(type(bad)):  # type: ignore[misc]
        def facts(self, names: tuple[str, ...]) -> NodeFacts:
            found = super().facts(names)
            fields = {name: getattr(found, name) for name in found.__struct_fields__}
            changed = {"missing": ("iproute2",), "family": "redhat", "corosync_version": "2.4.5"}
            return NodeFacts(**{**fields, **changed})

    network.nodes["worker2"] = Bad(
        name=bad.name, addresses=bad.addresses, network=network, issued=bad.issued, hosts=bad.hosts
    )
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert "on worker2: dnf install iproute\n" in outcome.text
    assert "Corosync 2.4.5 is too old: 3.1 or later is required" in outcome.text
    assert outcome.status == 1


def test_doctor_names_the_nodes_that_do_not_agree_on_a_name() -> None:
    network = _network()
    network.nodes["worker2"].resolves["worker1"] = ("192.168.222.30",)
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert (
        "FAIL  name          the name 'worker1' resolves to different addresses: 192.168.222.31 on "
        "worker1; 192.168.222.30 on worker2"
    ) in outcome.text


def test_doctor_takes_a_nodes_own_loopback_name_as_it_is() -> None:
    network = _network()
    network.nodes["worker1"].resolves["worker1"] = ("127.0.1.1",)
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1"))
    assert outcome.status == 0


def test_doctor_names_the_file_that_differs_and_blames_no_firewall_for_it() -> None:
    network = _running()
    network.nodes["worker2"].files[FileName.COROSYNC_AUTHKEY] = b"another"
    outcome = examine_nodes(ask("doctor").request, ports_of(network, "worker1"))
    assert "FAIL  cluster       the Corosync key on worker2 differs from that on" in outcome.text
    assert (outcome.status, outcome.text.count("FAIL  cluster")) == (1, 1)
    assert "corosync.conf" not in outcome.text
    assert "--add-port" not in outcome.text


def test_doctor_names_the_node_that_lacks_corosync_conf_and_where_to_get_it() -> None:
    network = _running()
    del network.nodes["worker1"].files[FileName.COROSYNC_CONF]
    outcome = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker2"))
    assert (outcome.status, outcome.text.count("FAIL  cluster")) == (1, 1)
    assert "corosync.conf is missing on worker1" in outcome.text
    assert "-> On worker2, run:  pcs cluster sync" in outcome.text


def test_doctor_blames_the_same_one_of_two_nodes_as_the_problems() -> None:
    network = _running()
    network.nodes["worker1"].files[FileName.COROSYNC_AUTHKEY] = b"another"
    reports = tuple(
        NodeReport(node=name, files=(SharedFile(name=COROSYNC_KEY, digest=name, since_ms=since),))
        for name, since in (("worker1", 1000), ("worker2", 0))
    )
    cib = CibInMemory()
    read = cib.read()._replace(status=ClusterStatus(now_ms=0, is_quorate=True, reports=reports))
    cib.read = lambda: read
    ports = dataclasses.replace(ports_of(network, "worker1"), cib=cib, agents=AgentsInMemory())
    text = examine_nodes(ask("doctor").request, ports).text
    assert text.count("the Corosync key on worker1 differs from that on worker2") == 2
    # The failed check has its own advice, because an acknowledged problem is listed without any.
    assert text.count("pcs cluster authkey corosync") == 2


def test_doctor_does_not_advise_to_spread_the_file_of_a_node_that_was_stopped() -> None:
    network = _running()
    asked = ask("cluster stop", "worker1", force="")
    stop(asked.request, ports_of(network, "worker1"))
    network.nodes["worker2"].files[FileName.COROSYNC_CONF] += b"# changed meanwhile\n"
    text = examine_nodes(ask("doctor").request, ports_of(network, "worker1")).text
    assert "corosync.conf on worker1 differs from that on worker2" in text


def test_doctor_names_settings_for_pacemaker_that_have_no_effect() -> None:
    network = _network()
    old = network.nodes["worker2"]
    file, drop_in = "/etc/sysconfig/pacemaker", "/etc/systemd/system/pacemaker.service.d/a.conf"

    class Adopted(type(old)):  # type: ignore[misc]
        def facts(self, names: tuple[str, ...]) -> NodeFacts:
            ignored = ((file, "PCMK_debug"), (file, "PCMK_fail_fast"), (drop_in, ""))
            return replace(super().facts(names), ignored_settings=ignored)

    network.nodes["worker2"] = Adopted(
        name=old.name, addresses=old.addresses, network=network, issued=old.issued, hosts=old.hosts
    )
    text = examine_nodes(ask("doctor", *NODES).request, ports_of(network, "worker1")).text
    assert (
        f"warn  settings      no effect on Paceline: PCMK_debug, PCMK_fail_fast in {file}" in text
    )
    assert f"-t /etc/systemd/system/paceline.service.d {drop_in}" in text


def test_doctor_names_an_ignored_cluster_property_once() -> None:
    pcs = CommandLine()
    pcs("property set fence-reaction=panic")
    ports = dataclasses.replace(ports_of(_running(), "worker1"), cib=pcs.cib)
    text = examine_nodes(ask("doctor").request, ports).text
    assert text.count("warn  options       'fence-reaction' has no effect.") == 1


def test_doctor_names_a_stored_secret_that_no_resource_uses() -> None:
    pcs, network = CommandLine(), _running()
    pcs.ok("resource create used ocf:pacemaker:Dummy passwd=lrm:// --force")
    for instance in ("used:passwd", "gone:passwd"):
        network.nodes["worker1"].more_files[FileName.RESOURCE_SECRET, instance] = b"x"
    ports = dataclasses.replace(ports_of(network, "worker1"), cib=pcs.cib, agents=AgentsInMemory())
    text = examine_nodes(ask("doctor").request, ports).text
    assert (text.count("cibsecret"), "-> cibsecret -C delete gone passwd" in text) == (1, True)
