"""The end of `init`: where the web UI is, and what still threatens availability."""

import json
from collections.abc import Iterator, Sequence

from paceline.cib.fencing.devices import devices_for, read_devices
from paceline.cib.fencing.paused_guests import RESERVATION_AGENTS, cuts_off_all_disks
from paceline.cib.fencing.shared_power import devices_lost_with
from paceline.cib.parse.document import read_configuration
from paceline.commands.corosync.single_link import find_single_link
from paceline.commands.init.fencing.fallback import WITNESS_PAGE, fallback_advice
from paceline.commands.init.fencing.kinds import find_hypervisor
from paceline.commands.init.fencing.plan import Site
from paceline.commands.peers.members import read_cluster_conf
from paceline.commands.problems.gather import Depth, gather
from paceline.display.paragraphs import paragraph
from paceline.display.paused_guests import hypervisor_command
from paceline.foresight.survey.survey import Level
from paceline.model.corosync.platforms import BARE_METAL
from paceline.model.health.problem import Severity
from paceline.model.host.sbd_devices import few_devices_warning
from paceline.model.identifiers import NodeName
from paceline.ports.peers import PORT
from paceline.ports.setup_calls import PowerAgent
from paceline.problems.finder import find_problems
from paceline.replica.member.settings import read_settings

WIDTH = 100
SETTLE_MS_MAX = 30_000
"""A node that has just started needs some seconds to examine itself for each service."""
POLL_MS = 1000


def summary(site: Site, untested: Sequence[str]) -> str:
    """Return the closing text for a running cluster."""
    _wait_until_settled(site)
    local = site.access.local
    host = f"[{local}]" if ":" in local else local
    single_link = list(_single_link(site))
    foreseen = _foreseen(site, is_link_named=bool(single_link)) if site.is_in_place else ()
    risks = [
        *_problems(site),
        *single_link,
        *foreseen,
        *_limits_of_devices(site),
        *_limit_of_guests(site),
        *_untested(site, untested),
    ]
    lines = [
        "",
        f"The cluster of {', '.join(site.nodes)} is running, and starts at boot.",
        f"Web UI: https://{host}:{PORT}/ (log in as hacluster, after 'passwd hacluster')",
        "",
        "What still threatens availability:" if risks else "No risk to availability was found.",
        *risks,
    ]
    if not site.is_adding:
        lines += ["", *_next_step(site)]
    return "\n".join(lines)


def _wait_until_settled(site: Site) -> None:
    """Wait for work in progress, which is no threat unless it lasts."""
    ports = site.ports
    deadline_ms = ports.monotonic_ms() + SETTLE_MS_MAX
    with site.request.waits.saying("Waiting for the nodes to finish their checks."):
        while ports.monotonic_ms() < deadline_ms:
            found = find_problems(gather(ports, ports.cib.read()))
            if not any(each.severity is Severity.BUSY for each in found):
                return
            ports.pause(POLL_MS)


def _next_step(site: Site) -> tuple[str, ...]:
    add = "Next, for example:  paceline service add web --address ADDRESS/PREFIX"
    if read_settings(site.ports.cib.read().document, site.ports.now_ms()).is_fencing_on:
        return (add,)
    device = " --qdevice HOST" * site.has_fence_race
    return (
        "Fencing is off. That is a choice for production while every service is stateless.",
        f"For data without a fence device, {WITNESS_PAGE}:",
        f"  paceline init {' '.join(site.nodes)}{device} --fencing watchdog",
        f"{add} --stateless",
    )


def _problems(site: Site) -> Iterator[str]:
    for problem in find_problems(gather(site.ports, site.ports.cib.read(), Depth.DOCTOR)):
        safe = (remedy for remedy in problem.remedies if not remedy.warning)
        remedy = next(safe, None)
        fix = remedy and (f"{remedy.text}:  {remedy.command}" if remedy.command else remedy.text)
        yield _item(f"{problem.title}. {problem.cause}", fix or "")


def _single_link(site: Site) -> Iterator[str]:
    facts = {name: machine.facts for name, machine in site.machines.items()}
    if single := find_single_link(read_cluster_conf(site.ports), facts):
        yield _item(single.text, "\n    ".join(single.fix))


def _foreseen(site: Site, *, is_link_named: bool) -> Iterator[str]:
    result = site.steps.read("foresee", "--single", "--output-format=json")
    if not result.out:
        yield _item(f"Failures could not be simulated: {result.err.strip()}", "pcs foresee")
        return
    for found in json.loads(result.out)["findings"]:
        is_repeated = is_link_named and found["code"] == "no-link"
        # A finding has no "why" if all services recover.
        if found["level"] != Level.RECOVERED.value and found["why"] and not is_repeated:
            faults = " and ".join(fault["text"] for fault in found["cases"][0]["faults"])
            yield _item(f"If {faults}: {found['why']}" if faults else found["why"], found["change"])


def _limits_of_devices(site: Site) -> Iterator[str]:
    """Name the failures that take a node's only fence device with it."""
    document = site.ports.cib.read().document
    configuration, settings = (
        read_configuration(document),
        read_settings(document, site.ports.now_ms()),
    )
    devices = read_devices(configuration)
    for each in (x for x in devices if x.agent_type == "fence_sbd"):
        if risk := few_devices_warning(len(dict(each.parameters).get("devices", "").split(","))):
            yield _item(f"{risk}.", f"Or use watchdogs without sbd: {WITNESS_PAGE}.")
    if not settings.is_fencing_on or settings.watchdog_timeout_ms:
        return
    agents = {each.agent_type for each in devices}
    second = "a second way of fencing, such as a PDU or sbd, as level 2:  pcs stonith level --help"
    if any(
        devices_lost_with(configuration, NodeName(n), (), has_watchdog=False) for n in site.nodes
    ):
        text = "A server that loses power takes its BMC with it, so it cannot be fenced."
        text += " Its services then stay down until you confirm that it is off."
        yield _item(text, "\n    ".join((*fallback_advice(site), f"Or add {second}")))
    if configuration.fencing_levels:
        return
    if agents and agents <= {PowerAgent.LIBVIRT, PowerAgent.PROXMOX}:
        yield _item("If a hypervisor host fails, its guests cannot be fenced.", f"Add {second}")
    for each in (x for x in devices if x.agent_type == PowerAgent.LIBVIRT):
        if len(each.hosts) > 1:
            text = f"{', '.join(each.hosts)} are on one libvirt host, and fail together with it."
            yield _item(text, "Put the nodes on different hosts.")
    if PowerAgent.LIBVIRT in agents:
        text = "A guest that migrates to another libvirt host can no longer be fenced."
        yield _item(
            text, "After a migration, update its device:  pcs stonith update DEVICE ip=HOST"
        )


def _limit_of_guests(site: Site) -> Iterator[str]:
    """Propose the hypervisor for the virtual machines that only fence themselves."""
    document = site.ports.cib.read().document
    configuration = read_configuration(document)
    guests = {
        name: each
        for name, each in site.machines.items()
        if each.facts.platform != BARE_METAL
        if not any(
            cuts_off_all_disks(device) or device.agent_type in RESERVATION_AGENTS
            for device in devices_for(configuration, NodeName(name))
        )
    }
    if not guests or not read_settings(document, site.ports.now_ms()).is_fencing_on:
        return
    fix = "Add the hypervisor as a fence device"
    if kind := find_hypervisor(each.has.vendor for each in guests.values()):
        fix += f":  {hypervisor_command(site.nodes, kind)}"
    else:
        fix += ", with one of these agents:  pcs stonith list"
    yield _item(
        f"No service can use a shared disk on {', '.join(guests)}: a paused virtual machine is not "
        "reset by its watchdog or by sbd, and would write to that disk when it resumes.",
        fix,
    )


def _untested(site: Site, nodes: Sequence[str]) -> Iterator[str]:
    for node in nodes:
        other = next(each for each in (site.access.local, *site.nodes) if each != node)
        fix = f"On {other}, run:  pcs stonith test {node}"
        yield _item(f"Fencing of {node} was never tested.", fix)


def _item(text: str, fix: str) -> str:
    first = paragraph("  * ", text.strip(), WIDTH)
    return f"{first}\n    {fix}" if fix else first
