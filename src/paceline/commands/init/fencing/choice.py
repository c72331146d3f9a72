"""Find out what fencing the cluster has and what the machines offer, and let the user choose."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from paceline.cib.fencing.devices import devices_for, levels_for, read_devices
from paceline.cib.fencing.paused_guests import cuts_off_all_disks
from paceline.cib.fencing.shared_power import devices_lost_with
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.cib.xml_text import EMPTY_CIB
from paceline.commands.init.fencing.fallback import FALLBACK_OPTIONS, OPTION, with_fallback
from paceline.commands.init.fencing.kinds import POWER_KINDS, find_hypervisor
from paceline.commands.init.fencing.plan import FencingPlan, Site, Words
from paceline.commands.init.fencing.power import plan_power
from paceline.commands.init.fencing.sbd import find_shared_disks, plan_sbd
from paceline.commands.init.fencing.watchdog import plan_watchdog
from paceline.commands.init.nodes import Machine
from paceline.commands.request.contract import Request
from paceline.commands.request.questions import ask_value, is_in_dialogue
from paceline.commands.request.watchdog import watched_nodes
from paceline.model.errors import refusal
from paceline.model.host.sbd_devices import DEVICES_SAFE
from paceline.model.identifiers import NodeName
from paceline.replica.member.settings import read_settings

_POWER_OPTIONS = ("fence-address", "fence-user", "fence-password-file", "fence-delay")
METHODS: Mapping[str, tuple[str, ...]] = {
    **{
        name: (*_POWER_OPTIONS, *kind.options, *FALLBACK_OPTIONS)
        for name, kind in POWER_KINDS.items()
    },
    "sbd": ("sbd-disks", "overwrite-disks", "reset-on-disk-outage", "watchdog", "fence-delay"),
    "watchdog": ("watchdog", "softdog"),
    "none": (),
}
"""The values of --fencing, each with the options that belong to it."""
_EXPLANATION = """
Fencing makes sure that a node which stops responding is off, before its services start elsewhere.
  ipmi      physical servers with a BMC (iDRAC, iLO, XClarity, Supermicro)
  redfish   the same BMCs, over HTTPS
  vmware    virtual machines in vCenter
  libvirt   KVM guests, through ssh to their host
  proxmox   virtual machines in Proxmox VE
  sbd       any machines that have three shared disks and a watchdog
  watchdog  each node resets itself when it loses quorum; needs three nodes or a quorum device
  none      a choice for production while every service is stateless (service add --stateless);
            any other service can run on two nodes after a network failure
On virtual machines, a service on a shared disk needs the hypervisor: sbd and watchdogs do not stop
a guest that is paused."""
_OPTIONS = tuple(dict.fromkeys(option for options in METHODS.values() for option in options))


def check_options(request: Request) -> None:
    """Refuse a wrong --fencing, or options of another method, before any machine is asked."""
    if request.has("fencing"):
        _check_options(request, ask_value(request, "fencing", "Method", choices=tuple(METHODS)))


def _check_options(request: Request, method: str) -> None:
    if alien := [f"--{o}" for o in _OPTIONS if request.has(o) and o not in METHODS[method]]:
        raise refusal(
            "invalid-answer", f"{', '.join(alien)} cannot be used with --fencing {method}"
        )


def with_cluster(site: Site, document: bytes) -> Site:
    """Return the site with the running cluster's devices, and only the targets that have none."""
    configuration = read_configuration(document)
    watchdog_ms = read_settings(document, site.ports.now_ms()).watchdog_timeout_ms
    watched = watched_nodes(site.ports.daemon) if watchdog_ms else ()

    wanted = POWER_KINDS.get(site.request.value("fencing") or "")

    def is_covered(node: str) -> bool:
        if wanted is not None and not wanted.is_bmc:  # It is added to a watchdog or to sbd.
            return any(map(cuts_off_all_disks, devices_for(configuration, NodeName(node))))
        return node in watched or bool(levels_for(configuration, NodeName(node), ()))

    def is_power_bound(node: str) -> bool:
        return bool(devices_lost_with(configuration, NodeName(node), (), has_watchdog=False))

    root = parse_cib(document)
    primitives = root.iterfind("configuration/resources//primitive")
    return replace(
        site,
        targets=tuple(node for node in site.targets if not is_covered(node)),
        devices=read_devices(configuration),
        used_ids=frozenset(each.get("id", "") for each in root.iter()),
        watchdog_fencing_ms=watchdog_ms,
        watched=tuple(node for node in site.nodes if node in watched),
        power_bound=tuple(filter(is_power_bound, site.nodes)),
        has_services=any(each.get("class") != "stonith" for each in primitives),
    )


def plan_fencing(
    site: Site, nodes: tuple[str, ...], *, is_enabled: bool
) -> tuple[FencingPlan, list[Words]]:
    """Return the plan, and the command that switches fencing on or off if that is needed.

    `nodes` are those that are being set up, whether or not they can be fenced already.
    """
    request = site.request
    is_chosen = request.has("fencing") or (request.is_terminal and not site.is_adding)
    if not is_enabled and not is_chosen:
        return _nothing(request, "Fencing is switched off; --fencing sets it up."), []
    if not site.targets:
        turn_on = not is_enabled and request.value("fencing") not in (None, "none")
        is_requested = request.has(OPTION) and _method_in_use(site) in POWER_KINDS
        if (is_enabled or turn_on) and (is_requested or any(x in site.power_bound for x in nodes)):
            plan = _nothing(request, "Fencing is already configured.", FALLBACK_OPTIONS)
            plan = with_fallback(site, plan, nodes)
        else:
            plan = _nothing(request, "Fencing is already configured.")
        return plan, [("property", "set", "stonith-enabled=true")] * turn_on
    method = _choose(site)
    _check_options(request, method)
    allowed = (*POWER_KINDS, _method_in_use(site), "" if is_enabled else "none")
    if site.is_adding and method not in allowed:
        message = f"--fencing {method} concerns all nodes, so it cannot be chosen with --add"
        raise refusal("invalid-answer", message)
    if method == "none":
        return FencingPlan(), [("property", "set", "stonith-enabled=false")] * is_enabled
    if method in POWER_KINDS:
        plan = plan_power(site, method, POWER_KINDS[method])
        # A witness alone is there for the watchdogs, which also cover the loss of a host.
        is_offered = POWER_KINDS[method].is_bmc or (request.has("qdevice") and _is_open(request))
        plan = with_fallback(site, plan, nodes, is_offered=is_offered)
    else:
        plan = plan_sbd(site) if method == "sbd" else plan_watchdog(site)
    for words in plan.commands:
        if words[:2] == ("stonith", "create"):  # The agent's releases differ in their parameters.
            site.steps.check(words, EMPTY_CIB)
    return plan, [("property", "set", "stonith-enabled=true")] * (not is_enabled)


def _nothing(request: Request, why: str, used: Sequence[str] = ()) -> FencingPlan:
    unused = [f"--{o}" for o in ("fencing", *_OPTIONS) if request.has(o) and o not in used]
    request.progress(why + (f" Not used: {', '.join(unused)}." if unused else ""))
    return FencingPlan()


def _is_open(request: Request) -> bool:
    """Say whether no option has anything to do with the method."""
    return not any(map(request.has, ("fencing", *_OPTIONS)))


def _choose(site: Site) -> str:
    request, is_open = site.request, _is_open(site.request)
    if not request.has("fencing"):
        if in_use := _method_in_use(site):
            return in_use
        for node in site.targets:
            request.progress(f"{node}: {_describe(site.machines[node])}")
        if is_in_dialogue(request) or (request.is_terminal and is_open):
            request.progress(_EXPLANATION)
    usual = None if request.has("fencing") else _suggest(site)
    return ask_value(
        request,
        "fencing",
        "Fencing method",
        default=usual,
        choices=tuple(METHODS),
        is_required=is_open,
    )


def _method_in_use(site: Site) -> str:
    agents = {device.agent_type for device in site.devices}
    found = (name for name, kind in POWER_KINDS.items() if kind.agent in agents)
    return next(found, "watchdog" if site.watchdog_fencing_ms else "")


def _describe(machine: Machine) -> str:
    has = machine.has
    bmc = f"a BMC at {has.bmc_address}" if has.bmc_address else "a BMC" * has.has_bmc
    hypervisor = f"a hypervisor ({has.vendor})" if find_hypervisor((has.vendor,)) else ""
    found = (bmc, hypervisor, has.watchdog and f"the watchdog {has.watchdog}")
    return "found " + (", ".join(filter(None, found)) or "no BMC, known hypervisor or watchdog")


def _suggest(site: Site) -> str | None:
    """Prefer a power switch: it also works for a node whose kernel hangs, or that is paused.

    It needs a login, though. So without a terminal, a witness alone leads to watchdogs.
    """
    request = site.request
    machines: Sequence[Machine] = [site.machines[node] for node in site.targets]
    names_device = any(request.has(o) for o in _OPTIONS if o not in METHODS["watchdog"])
    is_witness_alone = request.has("qdevice") and not names_device
    if all(each.has.has_bmc for each in machines) and (request.is_terminal or not is_witness_alone):
        return "ipmi"
    hypervisor = find_hypervisor(each.has.vendor for each in machines)
    is_proposed = hypervisor and request.is_terminal and _is_open(request)
    if not is_proposed and (is_witness_alone or request.has("softdog")):
        return "watchdog"
    if hypervisor:
        return hypervisor
    if site.is_adding or not all(machine.has.watchdog for machine in machines):
        return None
    if request.has("sbd-disks") or len(find_shared_disks(site)) >= DEVICES_SAFE:
        return "sbd"
    # Two nodes are then asked for a witness.
    return "watchdog" if request.is_terminal or not site.has_fence_race else None
