"""Offer the real fencing test for the nodes that were never fenced."""

from collections.abc import Sequence
from ipaddress import ip_address, ip_interface
from math import ceil

from paceline.cib.features.fence_tests import under_test
from paceline.cib.fencing.devices import FenceDevice, devices_for
from paceline.cib.parse.document import read_configuration
from paceline.commands.init.fencing.plan import DELAY_S, DELAY_S_MAX, Site, find_asked_delay_s
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.display.dates import length_text
from paceline.foresight.survey.causes import head_start_ms
from paceline.model.history import FENCE
from paceline.model.identifiers import NodeName
from paceline.model.status import last_real_fencings
from paceline.model.values.node_name import is_address
from paceline.replica.member.fencing.delays import LEAD_MS, has_guessed_delay


def never_fenced(site: Site, nodes: Sequence[str]) -> list[str]:
    """Return those of the nodes that the running cluster has no record of fencing."""
    ports = site.ports
    view = view_of_snapshot(ports.cib.read(), ports.now_ms())
    fenced = last_real_fencings(view.fencing, ports.open_history().last_fenced(), ports.now_ms())
    return [node for node in nodes if node not in fenced]


def offer_test(site: Site, nodes: Sequence[str], unconfirmed: Sequence[str]) -> None:
    """Test each of the nodes if the user agrees; never this one, which runs the command."""
    request, steps = site.request, site.steps
    others = [node for node in nodes if node != site.access.local]
    if not others:
        return
    if doubtful := [node for node in others if node in unconfirmed]:
        request.progress(
            f"Only a test shows that the right machine is switched for {', '.join(doubtful)}."
        )
    question = f"Test fencing now? This reboots {', '.join(others)}."
    if not ask_yes_no(request, "test-fencing", question, default=False):
        return
    if not steps.is_dry_run:
        configuration = read_configuration(site.ports.cib.read().document)
        for interrupted in under_test(configuration, site.ports.now_ms()):
            steps.run("stonith", "test", interrupted, "--cancel")
    for node in others:
        if not steps.is_dry_run:  # The test refuses a cluster that is busy.
            steps.read("status", "wait", "5min")
        steps.run("stonith", "test", node, "--yes")
        if steps.is_dry_run or not site.has_fence_race:
            continue
        if took_ms := site.ports.open_history().timings().find_ms(FENCE, resource=node):
            _fit_delay(site, node, took_ms)


def _fit_delay(site: Site, tested: str, took_ms: int) -> None:
    """Replace the guessed delay of a fence race by one that fits the time that the test took.

    The first node's lead must cover the time in which it fences the other, so only that counts.
    """
    configuration = read_configuration(read_cib(site.ports))
    first, say = next(node for node in site.nodes if node != tested), site.request.progress
    delay_ms = max(race_delay_ms(took_ms), (find_asked_delay_s(site.request) or 0) * 1000)
    took = f"Fencing {tested} took {length_text(took_ms)}"
    if any(_is_guess(each, tested) for each in devices_for(configuration, NodeName(tested))):
        say(f"The delay stays at {DELAY_S} s, because it depends on the time to fence {first}.")
    for device in (x for x in devices_for(configuration, NodeName(first)) if _is_guess(x, first)):
        used = devices_for(configuration, NodeName(tested))
        routed = [each.id for each in used if not _is_in_network_of(site, first, each)]
        if routed and delay_ms < LEAD_MS:
            why = f"{routed[0]} is not in a network of {first}, so its speed may vary"
            say(f"{took}. The delay stays at {DELAY_S} s, because {why}.")
        else:
            say(f"{took}, so {first} needs a lead of {length_text(delay_ms)}.")
            site.steps.run("stonith", "update", device.id, f"pcmk_delay_base={first}:{delay_ms}ms")


def _is_guess(device: FenceDevice, target: str) -> bool:
    """Return whether the device has a delay for this target that `init` has not measured."""
    node, _, given = (device.find_special("pcmk_delay_base") or "").partition(":")
    is_default = device.id.startswith("fence-") and given == f"{DELAY_S}s"
    return node == target and (is_default or has_guessed_delay(device))


def _is_in_network_of(site: Site, node: str, device: FenceDevice) -> bool:
    host, interfaces = device.address, site.machines[node].facts.interfaces
    addresses = (host,) if is_address(host) else site.ports.open_node().look.resolve(host)
    networks = [ip_interface(each).network for one in interfaces for each in one.addresses]
    return any(ip_address(each) in network for each in addresses for network in networks)


def race_delay_ms(took_ms: int) -> int:
    """Return the lead that wins a fence race, even if the device is a quarter slower then."""
    return min(ceil(head_start_ms(took_ms * 5 // 4) / 100) * 100, DELAY_S_MAX * 1000)
