"""Offer the real fencing test for the nodes that were never fenced."""

from collections.abc import Sequence
from math import ceil

from paceline.cib.features.fence_tests import under_test
from paceline.cib.fencing.devices import read_devices
from paceline.cib.parse.document import read_configuration
from paceline.commands.init.fencing.kinds import POWER_KINDS
from paceline.commands.init.fencing.plan import DELAY_S_MAX, Site
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.display.dates import length_text
from paceline.foresight.survey.causes import head_start_ms
from paceline.model.history import FENCE
from paceline.model.status import last_real_fencings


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
        if steps.is_dry_run or request.has("fence-delay"):
            continue
        if took_ms := site.ports.open_history().timings().find_ms(FENCE, resource=node):
            _fit_delay(site, took_ms)


def _fit_delay(site: Site, took_ms: int) -> None:
    """Replace the guessed delay of a fence race by one that fits the time that the test took."""
    for device in read_devices(read_configuration(read_cib(site.ports))):
        first, _, given = (device.find_special("pcmk_delay_base") or "").partition(":")
        kind = next((x for x in POWER_KINDS.values() if x.agent.value == device.agent_type), None)
        if kind and device.id.startswith("fence-") and given == f"{kind.delay_s}s":
            delay_ms = race_delay_ms(took_ms)
            site.request.progress(
                f"The device took {length_text(took_ms)}, so {first} needs a lead of "
                f"{length_text(delay_ms)}."
            )
            site.steps.run("stonith", "update", device.id, f"pcmk_delay_base={first}:{delay_ms}ms")


def race_delay_ms(took_ms: int) -> int:
    """Return the lead that wins a fence race, even if the device is a quarter slower then."""
    return min(ceil(head_start_ms(took_ms * 5 // 4) / 100) * 100, DELAY_S_MAX * 1000)
