"""`paceline init NODE...` and `paceline init --add NODE`: the steps, in their order.

    reach the machines -> refuse foreign ones -> firewall -> authenticate -> doctor
        -> ask for fencing and check it -> set up -> start -> configure fencing -> test -> summary

Every answer is checked before the cluster is set up, so a wrong one leaves no cluster behind.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from paceline.cib.parse.document import read_configuration
from paceline.commands.corosync.witness_vote import check_vote
from paceline.commands.init import network, quorum_device
from paceline.commands.init.access import Access
from paceline.commands.init.call import check_root
from paceline.commands.init.fencing import choice
from paceline.commands.init.fencing.plan import FencingPlan, Site, Words, configure
from paceline.commands.init.fencing.testing import never_fenced, offer_test
from paceline.commands.init.membership import Stage, stage_of_added, stage_of_new
from paceline.commands.init.nodes import Machine, NamedNode, check_addresses, parse_nodes
from paceline.commands.init.summary import summary
from paceline.commands.peers.introducing import revoke_tokens_of_witnesses
from paceline.commands.peers.members import cluster_names, read_cluster_conf
from paceline.commands.quorum.device_on_nodes import add_to_node
from paceline.commands.quorum.witness_change import is_same_host
from paceline.commands.request.contract import Command, Needs, Outcome, Ports, Request, UsageError
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.steps import DRY_RUN_NOTICE, Steps, step_failure
from paceline.commands.service.refit import extend_services
from paceline.model.corosync.corosync_conf import read_nodes
from paceline.model.corosync.quorum_device import arbiter_of, device_of
from paceline.model.errors import refusal
from paceline.model.rights import Right
from paceline.model.secrecy.masked_command import masked_command
from paceline.model.values.node_name import find_name
from paceline.ports.node_calls import DestroyCluster, Done, Service
from paceline.replica.member.settings import read_settings
from paceline.services.records import read_services

START_S_MAX = 180
_SETUP_CHOICES = ("No addresses specified", "Timers")
"""What is shown of `cluster setup`. The rest, such as "Destroying cluster", would only alarm."""
_YES_OR_NO = (
    "open-ports",
    "fence-insecure",
    "overwrite-disks",
    "reset-on-disk-outage",
    "watchdog-fallback",
    "softdog",
    "test-fencing",
)
_WAIT = f"--wait={START_S_MAX}"


def init(request: Request, ports: Ports) -> Outcome:
    """Create a cluster or add a node, beginning wherever an earlier run ended."""
    added = request.value("add")
    nodes = parse_nodes(request, (*([] if added is None else [added]), *request.arguments))
    if added is None and len(nodes) < 2:
        raise UsageError("name at least two nodes", shows_usage=True)
    if added is not None and (len(nodes) > 1 or request.has("name") or request.has("qdevice")):
        raise UsageError("--add takes one node, and neither --name nor --qdevice")
    check_answers(request)
    check_root(request)
    steps = Steps(request, ports)
    access = Access(request, ports, steps)
    site = Site(
        request=request, ports=ports, steps=steps, access=access, machines={},
        targets=tuple(node.name for node in nodes), has_quorum_device=False,
        is_adding=added is not None,
    )  # fmt: skip
    try:
        return Outcome(text=add_node(site, nodes[0]) if site.is_adding else _create(site, nodes))
    finally:
        with ports.interrupts.deferred():
            access.release()


def check_answers(request: Request) -> None:
    """Refuse invalid answers now: a typing error must not show only when the cluster is there."""
    choice.check_options(request)
    for option in _YES_OR_NO:
        if request.has(option):
            ask_yes_no(request, option, "", default=False)


def _create(site: Site, nodes: Sequence[NamedNode]) -> str:
    request, steps = site.request, site.steps
    site = _examine(site, nodes)
    machines = tuple(site.machines.values())
    stage = stage_of_new(machines, request.value("name"))
    _prepare(site, machines, stage)
    is_new, is_enabled, host = stage is not Stage.MEMBER, True, request.value("qdevice")
    if is_new:
        network.run_doctor(request, steps, site.nodes)
    else:
        request.progress(f"The cluster '{machines[0].facts.cluster_name}' is already set up.")
        _mention_unused_addresses(site, nodes)
        if not steps.is_dry_run:
            conf = read_cluster_conf(site.ports)
            revoke_tokens_of_witnesses(request, site.ports.open_peers(), conf)
        if _start_with_device(site, host) and steps.is_dry_run:
            return f"Fencing can be examined only while the cluster runs.\n{DRY_RUN_NOTICE}"
        site, is_enabled = _with_cluster(site)
    has_device = site.has_quorum_device
    site = replace(site, has_quorum_device=has_device or host is not None)
    plan, more = choice.plan_fencing(site, site.nodes, is_enabled=is_enabled)
    host = None if has_device else plan.quorum_host or host
    if plan.before_start and site.has_services:
        plan = _without_stop(site, plan)
    name, witness = _new_name(site) if is_new else machines[0].facts.cluster_name, None
    if host is not None:
        if not is_new:
            quorum_device.check_all_members(site)
        may_rename = is_new and not request.has("name")
        checked = quorum_device.prepare_witness(site, host, name, may_rename=may_rename)
        name, witness = checked.cluster, checked.witness
    plan.before_setup()
    if is_new:
        _set_up(site, name, nodes)
    elif plan.before_start:
        steps.run("cluster", "stop", "--all")
    if witness is not None:
        quorum_device.add_device(site, witness)
    if plan.before_start:
        plan.before_start()
    if is_new or plan.before_start:
        _start_nodes(steps, ("--all",))
    if witness is not None:
        quorum_device.check_device_votes(site)
        more += _without_race_delay(replace(site, has_quorum_device=True))
    return _finish(site, plan, more, site.nodes, is_enabled=is_enabled)


def _start_with_device(site: Site, host: str | None) -> bool:
    """Start the nodes, and renew a quorum device that does not vote; say whether any was stopped.

    That comes first if it can: a node does not start without its certificate for the device.
    """
    machines = tuple(site.machines.values())
    if host is None or device_of(read_cluster_conf(site.ports)) is None:
        return _start(site, machines)
    is_decided = quorum_device.renew_device(site, host)
    has_started = _start(site, machines)
    if not (is_decided or quorum_device.renew_device(site, host, has_started=has_started)):
        current = arbiter_of(read_cluster_conf(site.ports))
        if not (site.steps.is_dry_run or is_same_host(site.ports, host, current)):
            raise refusal(
                "nodes-missing",
                "the quorum device cannot be replaced while not all nodes are members",
                advice="  find the cause with 'pcs doctor'. Then run this command again",
            )
        site.request.progress("Not all nodes are members at the moment. Not used: --qdevice.")
    return has_started


def add_node(site: Site, node: NamedNode) -> str:
    """Add a node to the running cluster, and return the closing text."""
    request, steps = site.request, site.steps
    members = cluster_names(site.ports)
    site.ports.cib.read()  # Refuse at once if the cluster is not running.
    node = replace(node, name=find_name(node.name, members) or node.name)
    named = {name: NamedNode(name=name) for name in members} | {node.name: node}
    site = _examine(replace(site, targets=(node.name,)), tuple(named.values()))
    new, member = site.machines[node.name], site.machines[site.access.local]
    stage = stage_of_added(new, member)
    _prepare(site, (new,), stage)
    if stage is not Stage.MEMBER:
        network.run_doctor(request, steps, site.nodes)
        if not steps.is_dry_run:
            network.check_corosync_ports(site.ports, new, member)
    site, is_enabled = _with_cluster(site)
    plan, more = choice.plan_fencing(site, (node.name,), is_enabled=is_enabled)
    plan.before_setup()
    # The device comes first: a node of the cluster that has none is an error, and sends an alert.
    # A new node gets the password from `cluster node add`, which refuses one that has any.
    holders = {name: each for name, each in site.machines.items() if name in members}
    configure(replace(site, machines=holders), plan, ())
    plan = replace(plan, passwords={}, commands=())
    if plan.before_start:
        plan.before_start()
    witness = None
    if not new.facts.is_active(Service.PACELINE):
        witness = quorum_device.find_plain_witness(request, site.ports, steps, site.access)
    if stage is not Stage.MEMBER:
        skip = ("--skip-qdevice",) if witness else ()
        with site.ports.interrupts.deferred():
            steps.run("cluster", "node", "add", *node.words, "--enable", *skip)
    if witness:
        steps.do(
            f"{node.name}: get a certificate for the quorum device through ssh",
            partial(
                add_to_node, request, site.ports, read_cluster_conf(site.ports), node.name, witness
            ),
        )
    if not new.facts.is_active(Service.PACELINE):
        _extend_services(site, node.name)
    if stage is Stage.MEMBER:
        _mention_unused_addresses(site, (node,))
        _start(site, (new,))
    else:
        _start_nodes(steps, (node.name,))
    if not steps.is_dry_run:
        check_vote(request, site.ports, (node.name,))
    return _finish(
        site, plan, [*more, *_without_race_delay(site)], (node.name,), is_enabled=is_enabled
    )


def _extend_services(site: Site, name: str) -> None:
    if services := read_services(read_configuration(read_cib(site.ports))):
        extend = partial(extend_services, site.request, site.ports, name)
        site.steps.do(f"{name}: prepare it for the services {', '.join(services)}", extend)


def _examine(site: Site, nodes: Sequence[NamedNode]) -> Site:
    places = [node.place for node in nodes]
    site.access.find_local(places)
    site.access.connect(places)
    names = [node.name for node in nodes]
    machines = site.access.examine(names, network.NODE_PORTS)
    for node in nodes:
        check_addresses(site.request, node, machines[node.name])
    site.request.findings.refuse_if_errors()
    return replace(site, machines=machines)


def _mention_unused_addresses(site: Site, nodes: Sequence[NamedNode]) -> None:
    """Members keep the addresses that they have."""
    members = {each.name: each.addresses for each in read_nodes(read_cluster_conf(site.ports))}
    for node in nodes:
        used = members.get(find_name(node.name, members) or "", ())
        if unused := [f"addr={each}" for each in node.addresses if each not in used]:
            site.request.progress(
                f"{node.name} is already a node, at {', '.join(used)}. Not used: "
                f"{', '.join(unused)}. To change a link, see 'pcs cluster link'."
            )


def _prepare(site: Site, machines: Sequence[Machine], stage: Stage) -> None:
    """Make the accepted machines reachable, and clear what is in the way of a setup."""
    steps, access = site.steps, site.access
    network.offer_ports(site.request, steps, access, machines)
    # This node goes last: its certificate is what opens the others.
    for machine in sorted(machines, key=lambda each: each.name == access.local):
        if stage is Stage.INTERRUPTED and machine.facts.is_in_cluster:
            steps.do(
                f"{machine.name}: pcs cluster destroy    # what an interrupted setup has left",
                partial(access.get, machine.name, DestroyCluster(), Done),
            )
    access.authenticate(machines)
    network.stop_example_corosync(steps, access, machines)


def _with_cluster(site: Site) -> tuple[Site, bool]:
    """Return the site as the running cluster has it, and whether fencing is switched on."""
    document = site.ports.cib.read().document
    has_device = device_of(read_cluster_conf(site.ports)) is not None
    site = choice.with_cluster(replace(site, has_quorum_device=has_device), document)
    return site, read_settings(document, site.ports.now_ms()).is_fencing_on


def _without_stop(site: Site, plan: FencingPlan) -> FencingPlan:
    """Return the plan for a cluster that has services. Raises InvalidRequestError."""
    change, then = plan.while_running, plan.after_start
    if change is None:
        raise refusal(
            "restart-needed",
            "this fencing method needs a restart of the cluster, which would stop its resources",
            advice="  set it up one node at a time, as the manual's page 'Fencing' describes",
        )
    if len({machine.facts.version for machine in site.machines.values()}) > 1:
        raise refusal(
            "restart-needed",
            "the nodes run different releases, so their daemons cannot be restarted in place",
            advice="  finish the upgrade first:  paceline upgrade status",
        )

    def after_start() -> None:
        change()
        then()

    return replace(plan, before_start=None, after_start=after_start)


def _new_name(site: Site) -> str:
    usual = f"cluster-{site.nodes[0].partition('.')[0].replace(':', '-')}"
    return site.request.options.get("name", usual[: quorum_device.NAME_LENGTH_MAX])


def _set_up(site: Site, name: str, nodes: Sequence[NamedNode]) -> None:
    words = ("cluster", "setup", name, *(word for node in nodes for word in node.words), "--enable")

    def run_quietly() -> None:
        with site.ports.interrupts.deferred():
            result = site.steps.read(*words)
        if not result.is_ok:
            raise step_failure(words, result)
        choices = [line for line in result.out.splitlines() if line.startswith(_SETUP_CHOICES)]
        for line in (*result.err.splitlines(), *choices):
            site.request.progress(f"  {line}")

    site.steps.do(masked_command(words), run_quietly)


def _start(site: Site, machines: Sequence[Machine]) -> bool:
    """Enable and start the nodes that need it; say whether any was stopped."""
    states = {
        machine.name: next(s for s in machine.facts.services if s.service is Service.PACELINE)
        for machine in machines
    }
    if disabled := [name for name, state in states.items() if state.enabled != "enabled"]:
        site.steps.run("cluster", "enable", *disabled)
    if stopped := [name for name, state in states.items() if state.active != "active"]:
        _start_nodes(site.steps, stopped)
    return bool(stopped)


def _start_nodes(steps: Steps, which: Sequence[str]) -> None:
    words = ("cluster", "start", *which, _WAIT)
    if not (result := steps.attempt(*words)).is_ok:
        advice = (
            "  find the cause with 'pcs doctor'. Then run this command again: it continues here"
        )
        raise step_failure(words, result, advice)


def _without_race_delay(site: Site) -> list[Words]:
    """With a third vote there is no fence race, so the delay of `init` would only cost time."""
    return [
        ("stonith", "update", device.id, "pcmk_delay_base=")
        for device in (() if site.has_fence_race else site.devices)
        if device.id.startswith("fence-")
        and (device.find_special("pcmk_delay_base") or "").startswith(f"{site.nodes[0]}:")
        and ";" not in (device.find_special("pcmk_delay_base") or "")
    ]


def _finish(
    site: Site, plan: FencingPlan, more: Sequence[Words], nodes: Sequence[str], *, is_enabled: bool
) -> str:
    plan.after_start()
    configure(site, plan, more)
    plan.after_configure()
    if ("property", "set", f"stonith-enabled={str(not is_enabled).lower()}") in more:
        is_enabled = not is_enabled
    if not is_enabled and site.request.value("test-fencing") not in (None, "no"):
        site.request.findings.warn("not-tested", "fencing is switched off, so it is not tested")
    if site.steps.is_dry_run:
        is_running = site.machines[site.access.local].facts.is_active(Service.PACELINE)
        if is_enabled:
            offer_test(site, never_fenced(site, nodes) if is_running else nodes, plan.unconfirmed)
        return DRY_RUN_NOTICE
    if is_enabled:
        offer_test(site, never_fenced(site, nodes), plan.unconfirmed)
    site.steps.read("status", "wait", f"{START_S_MAX}s")
    return summary(site, never_fenced(site, site.nodes) if is_enabled else ())


COMMANDS = (
    Command(
        words="init",
        handler=init,
        needs=Needs.CLUSTER,
        right=Right.ROOT,
        is_in_place=True,
        arguments="(<node> [addr=<address>]...)... | --add <node> [addr=<address>]...",
        options=(
            "add=<node>", "name", "dry-run",
            "ssh-user=<user>", "user=<user>", "password-file=<file>", "open-ports[=yes|no]",
            f"fencing={'|'.join(choice.METHODS)}",
            "fence-address=<address>|<node>=<address>,...", "fence-user=<user>",
            "fence-password-file=<file>", "fence-key=<file>", "fence-plug=<node>=<plug>,...",
            "fence-insecure[=yes|no]", "fence-delay=<seconds>",
            "sbd-disks=<path>,...", "overwrite-disks[=yes|no]", "reset-on-disk-outage[=yes|no]",
            "watchdog=<path>",
            "watchdog-fallback[=yes|no]", "softdog[=yes|no]", "qdevice=<host>",
            "test-fencing[=yes|no]",
        ),
        help="Create a fenced cluster from machines that have only Paceline, or add a node.",
        details="Run it as root on one of the nodes. It reaches the others with your ssh access, "
        "or else with the password of hacluster. Under sudo, --ssh-user also tries your own keys. "
        "It checks the machines, offers to open the firewall, finds their means of fencing, checks "
        "each login, and then sets the cluster up and enables it at boot. It asks for what it "
        "cannot find out; without a terminal, each answer is an option. "
        "The file of --fence-password-file has one line, or one for each device. "
        "--qdevice sets up a witness for a third vote, also for a running cluster or in place of "
        "a dead one; with ssh, that host needs only corosync-qnetd. With "
        "three nodes or a quorum device, --watchdog-fallback lets the cluster recover when a node "
        "loses power together with its BMC or hypervisor. On virtual machines, a service on a "
        "shared disk needs the hypervisor, which --fencing also adds to a running cluster. "
        "sbd needs three disks; with fewer, an outage of one resets all nodes, which "
        "--reset-on-disk-outage accepts. A --fence-delay under 12 seconds needs --test-fencing. "
        "--softdog gives a node without a watchdog the kernel's "
        "software one. It prints each command that it runs, and can be "
        "repeated: it continues where it stopped.",
    ),
)  # fmt: skip
