"""`paceline init` offers watchdogs behind the BMCs, so that a pulled plug is survived."""

import re
import shlex

import pytest
from msgspec.structs import replace
from tests.commands.init.test_init import INIT, IPMI, LOGIN, Bare, Typist, steps
from tests.commands.init.test_init import pytestmark as needs_agents
from tests.commands.nodes_in_memory import MemoryNode
from tests.commands.setup_in_memory import FENCE_PASSWORD
from tests.sim.admins.calm_cluster import calm_cluster

from paceline.commands.dispatch.run import Session, run_words
from paceline.model.corosync import watchdog_times
from paceline.model.host.watchdog_devices import WatchdogFacts
from paceline.ports.node_calls import FileName, Service, ServiceAction
from paceline.replica.events import Departure

pytestmark = needs_agents

FALLBACK = "--watchdog-fallback"
WITH_DEVICE = f"{IPMI} --qdevice arbiter"
THREE = (
    "init node1 node2 node4 --password-file pw --fencing ipmi"
    f" --fence-address node1=bmc1,node2=bmc2,node4=bmc4 {LOGIN}"
)
ADD = f"init --add node4 --password-file pw --fence-address bmc4 {LOGIN} --dry-run"
RISK = "loses power takes its BMC with it"


class Guarded(Bare):
    """Hosts with watchdogs, which count as soon as they are in the daemon's settings."""

    def __init__(self, folder):
        super().__init__(folder)
        self.give(watchdog="/dev/watchdog")
        self.hosts["arbiter"].set_up_arbiter()

    @property
    def guarded(self):
        settings = {n: h.files.get(FileName.DAEMON_SETTINGS, b"") for n, h in self.hosts.items()}
        return [name for name, text in settings.items() if b"PACELINE_WATCHDOG=" in text]

    def ask(self, request, *, timeout_ms=0):
        if "shutdown" in str(request):  # The replicas do not restart with their hosts' services.
            return {"ok": True}
        answer = super().ask(request, timeout_ms=timeout_ms)
        if "internals" in answer and self.guarded:
            counted = ", ".join(self.guarded)
            settings = self.hosts[self.guarded[0]].files[FileName.DAEMON_SETTINGS].decode()
            (seconds,) = re.findall(r"PACELINE_WATCHDOG_TIMEOUT=(\d+)", settings)
            answer["internals"] |= {"watchdog-ms": f"{seconds}000", "watchdogs-that-count": counted}
        return answer


@pytest.fixture
def bare(tmp_path):
    return Guarded(tmp_path)


def type_in(bare, line, *answers):
    terminal = Typist(*answers)
    session = Session(program="paceline", user="root", cwd="/", environment={}, is_terminal=True)
    words = shlex.split(f"{line} --test-fencing=no --dry-run")
    status = run_words(words, session=session, terminal=terminal, make_ports=bare._ports)
    assert status == 0, terminal.screen
    return terminal.screen


@pytest.mark.parametrize(
    ("line", "answer", "is_asked", "is_used"),
    [(THREE, "", True, True), (WITH_DEVICE, "n", True, False), (IPMI, "y", False, False)],
)
def test_dialogue_offers_it_only_with_three_votes(bare, line, answer, is_asked, is_used):
    screen = type_in(bare, line.replace(" --fence-user admin", ""), "admin", answer)
    assert ("Use the watchdogs as a fallback?" in screen) == is_asked
    assert ("stonith-watchdog-timeout" in screen) == is_used


@pytest.mark.parametrize(
    "has", [{}, {"has_bmc": True}, {"vendor": "QEMU"}, {"vendor": "VMware, Inc."}], ids=str
)
def test_witness_alone_leads_to_watchdogs(bare, has):
    line = f"{INIT} --qdevice arbiter"
    bare.give(**has)
    assert "stonith-watchdog-timeout" in bare(f"{line} --dry-run")
    if not has:
        assert "stonith-watchdog-timeout" in type_in(bare, line, "")
    bare.give("node2", watchdog="")
    assert "with --softdog" in bare(line, 1)


def test_witness_leaves_the_method_to_the_options_of_a_device(bare):
    bare.make_guests()
    line = f"{INIT} --qdevice arbiter --fence-address vcenter {LOGIN} --dry-run"
    assert "fence_vmware" in bare(line)


def test_dialogue_about_a_witness_offers_softdog_behind_bmcs(bare):
    bare.give("node2", watchdog="")
    line = WITH_DEVICE.replace(" --fence-user admin", "")
    assert "paceline-watchdog@softdog" in type_in(bare, line, "admin", "y", "y")
    assert "PACELINE_WATCHDOG" not in type_in(bare, line, "admin", "")


def test_script_gets_no_fallback_that_it_did_not_name_and_is_told_how(bare):
    screen = bare(WITH_DEVICE)
    assert not bare.guarded
    assert RISK in screen
    assert f"paceline init node1 node2 {FALLBACK}" in screen


def test_advice_for_two_votes_adds_the_third_and_the_fallback(bare):
    screen = bare(IPMI)
    assert "needs a third vote" in screen
    (advice,) = re.findall(r"paceline (init .*)", screen)
    line = advice.replace("HOST", "arbiter") + " --password-file pw"
    screen = bare(line)
    assert "Not used" not in screen
    assert RISK not in screen
    assert steps(screen)[-1].startswith("pcs property set stonith-watchdog-timeout=")
    assert bare.guarded == ["node1", "node2"]
    assert steps(bare(line)) == []


def test_added_node_gets_the_fallback_of_the_others(bare):
    bare(f"{WITH_DEVICE} {FALLBACK}")
    assert "node4: set PACELINE_WATCHDOG=/dev/watchdog" in bare(ADD)
    bare.give("node4", watchdog="")
    assert "node4 has no watchdog" in bare(ADD)


def test_cluster_without_the_fallback_does_not_get_it_with_a_node(bare):
    bare(IPMI)
    assert "PACELINE_WATCHDOG" not in bare(ADD)
    assert "concerns all nodes" in bare(f"{ADD} {FALLBACK}", 1)


@pytest.fixture
def serving(bare, monkeypatch):
    """A pair with BMCs and a resource, whose replicas restart when their daemons are asked to."""
    bare(IPMI)
    bare("resource create x ocf:heartbeat:Dummy")
    act = MemoryNode.act

    def restarting(node, action, service, instance=""):
        if action is ServiceAction.RESTART_IN_PLACE:
            bare.replicas.crash(node.name, why=Departure.PROCESS_DOWN)
            bare.replicas.start(node.name)
        return act(node, action, service, instance)

    monkeypatch.setattr(MemoryNode, "act", restarting)
    bare.network.log.clear()
    return bare


def test_cluster_with_resources_gets_it_by_the_advice_and_is_not_stopped(serving):
    (advice,) = re.findall(r"paceline (init .*)", serving(IPMI))
    done = steps(serving(advice.replace("HOST", "arbiter") + " --password-file pw"))
    assert done[-1].startswith("pcs property set stonith-watchdog-timeout=")
    changes = [line for line in serving.network.log if line.endswith((" paceline", " corosync"))]
    assert changes == ["node1: restart-in-place paceline", "node2: restart-in-place paceline"]


def test_running_daemon_is_not_given_a_device_that_is_missing(serving):
    del serving.hosts["node2"].disks["/dev/watchdog"]
    assert "no watchdog device /dev/watchdog on node2" in serving(f"{WITH_DEVICE} {FALLBACK}", 1)
    assert not serving.guarded


def test_running_daemon_gets_no_watchdog_until_the_witness_votes(serving, monkeypatch):
    monkeypatch.setattr(serving, "voted_for", list)
    assert "does not vote" in serving(f"{WITH_DEVICE} {FALLBACK}", 1)
    assert not serving.guarded


def test_watchdogs_are_not_counted_on_until_the_witness_votes(bare, monkeypatch):
    monkeypatch.setattr(bare, "voted_for", lambda: ["node1"])
    assert "does not vote for node2" in bare(f"{WITH_DEVICE} {FALLBACK}", 1)
    assert "stonith-watchdog-timeout" not in bare("cluster cib")


def test_softdog_needs_consent_and_is_loaded_at_boot_where_no_watchdog_is(bare):
    bare.give("node2", watchdog="")
    line = f"{INIT} --fencing watchdog --qdevice arbiter"
    screen = bare(line, 1)
    assert "not one whose kernel is stuck" in screen
    assert "with --softdog" in screen
    assert "node2: systemctl enable --now paceline-watchdog@softdog" in type_in(bare, line, "y")
    bare(f"{line} --softdog")
    assert [x for x in bare.network.log if Service.WATCHDOG_DRIVER in x] == [
        f"node2: {verb} paceline-watchdog@softdog" for verb in ("enable", "start")
    ]
    assert sorted(bare.guarded) == ["node1", "node2"]


def as_guests(bare):
    bare.make_guests()
    for host in bare.hosts.values():
        host.platform = "virtual"


@pytest.mark.safety("0.8.0")
def test_dialogue_proposes_the_hypervisor_with_the_watchdogs_behind_it(bare):
    as_guests(bare)
    screen = type_in(bare, f"{INIT} --qdevice arbiter", "", "vcenter", "admin", FENCE_PASSWORD, "")
    assert "pcs stonith create fence-vmware fence_vmware_rest" in screen
    assert "stonith-watchdog-timeout" in screen


@pytest.mark.safety("0.8.0")
def test_script_is_given_the_command_that_adds_the_hypervisor(bare):
    as_guests(bare)
    screen = bare(f"{INIT} --qdevice arbiter")
    assert "No service can use a shared disk on node1, node2" in screen
    assert "until it is reset" not in " ".join(screen.split())
    (command,) = re.findall(r"hypervisor as a fence device:  paceline (.*)", screen)
    line = f"{command} --password-file pw --fence-address vcenter {LOGIN}"
    screen = bare(line)
    assert [each.split()[:5] for each in steps(screen)][-1:] == [
        ["pcs", "stonith", "create", "fence-vmware", "fence_vmware_rest"]
    ]
    assert "shared disk" not in screen
    assert steps(bare(line)) == []


def test_bare_metal_hears_nothing_of_pauses(bare):
    assert "paused" not in bare(f"{INIT} --qdevice arbiter")


def test_hypervisor_gets_watchdogs_behind_it_only_on_request(bare):
    as_guests(bare)
    line = f"{INIT} --qdevice arbiter --fence-address vcenter {LOGIN}"
    bare(line)
    assert bare.guarded == []
    bare(f"{line} {FALLBACK}")
    assert sorted(bare.guarded) == ["node1", "node2"]


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (f"{IPMI} {FALLBACK}", "needs three votes"),
        (f"{WITH_DEVICE} {FALLBACK}", "there is no watchdog device /dev/watchdog on node2"),
        (f"{WITH_DEVICE} --watchdog /dev/watchdog", f"--watchdog needs {FALLBACK}"),
        (f"{WITH_DEVICE} --softdog", f"--softdog needs {FALLBACK}"),
        (f"{WITH_DEVICE} {FALLBACK}=maybe", "neither yes nor no"),
        (f"{INIT} --fencing sbd {FALLBACK}", "cannot be used with --fencing"),
    ],
)
def test_fallback_that_cannot_work_leaves_no_cluster(bare, line, error):
    bare.give("node2", watchdog="")
    assert error in bare(line, 1)
    assert not bare.has_cluster


@pytest.mark.parametrize(
    ("line", "nodes", "device"), [(THREE, 3, "none"), (WITH_DEVICE, 2, "ffsplit")]
)
def test_configuration_of_init_recovers_when_a_node_and_its_bmc_lose_power(
    bare, line, nodes, device
):
    planned = bare(f"{line} {FALLBACK} --dry-run").replace("node4", "node3")
    (reset_s,) = set(re.findall(r"PACELINE_WATCHDOG_TIMEOUT=(\d+)", planned))
    # The simulator's agent does not know the parameters of the login.
    devices = [f"{x} --force" for x in steps(planned) if x.startswith("pcs stonith create")]
    (timeout,) = (each for each in steps(planned) if each.startswith("pcs property set"))
    with calm_cluster(nodes=nodes, is_empty=True, has_watchdogs=True, quorum_device=device) as sim:
        sim.change(*devices, "pcs property set stonith-watchdog-timeout=0")
        sim.do("pcs cluster stop --all")
        ring_ms = 0
        if witness := sim.world.engine.device:
            options = re.search(r"add timeout=(\d+) sync_timeout=(\d+)", planned)
            witness.timeout_ms, witness.sync_timeout_ms = map(int, options.groups())
            ring_ms = watchdog_times.ring_ms(1000, device_ms=witness.sync_timeout_ms)
        for number in range(1, nodes + 1):
            watchdog = sim.machine(f"node{number}")._watchdog
            watchdog.times = replace(watchdog.times, reset_ms=int(reset_s) * 1000, ring_ms=ring_ms)
        sim.do("pcs cluster start --all --wait")
        sim.change(timeout)
        sim.wait(5)
        sim.change("pcs resource create x ocf:heartbeat:Dummy", "pcs resource move x node2")
        sim.unplug("node2")
        wait_s = int(re.findall(r"\d+", timeout)[0])
        sim.wait(wait_s)
        assert sim.nodes_of("x") == []
        sim.wait(40)
        assert sim.nodes_of("x") in (["node1"], ["node3"])
        asked = [each for each in sim.world.devices.ledger if each.target == "node2"]
        assert any(each.was_unreachable for each in asked)
        assert (sim.fenced(), sim.violations()) == ([], [])


TCO = WatchdogFacts(path="/dev/watchdog0", identity="iTCO_wdt", may_be_dead=True)
ESB = WatchdogFacts(path="/dev/watchdog1", identity="i6300ESB timer")


@pytest.mark.safety("0.8.0")
def test_virtual_tco_chip_alone_needs_softdog(bare):
    line = f"{INIT} --qdevice arbiter"
    bare.hosts["node2"].watchdog_devices = (TCO,)
    assert "with --softdog" in bare(line, 1)
    assert not bare.has_cluster
    assert "virtual TCO chip" in bare(f"{line} --softdog --dry-run")
    bare.hosts["node2"].watchdog_devices = (TCO, ESB)
    assert "softdog" not in bare(f"{line} --dry-run")


def test_busy_watchdog_is_refused_before_anything_is_changed(bare):
    line, busy = (
        f"{INIT} --qdevice arbiter",
        replace(TCO, may_be_dead=False, holder="systemd (pid 1)"),
    )
    bare.hosts["node2"].watchdog_devices = (busy, ESB)
    said = bare(line, 1)
    assert "systemd (pid 1) has it open for RuntimeWatchdogSec" in said
    assert "--watchdog /dev/watchdog1" in said
    assert not bare.has_cluster
