"""Offer the real fencing test for the nodes that were never fenced."""

from collections.abc import Sequence

from paceline.cib.features.fence_tests import under_test
from paceline.commands.init.fencing.plan import Site
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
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
    interrupted = () if steps.is_dry_run else under_test(read_cib(site.ports), site.ports.now_ms())
    for node in interrupted:
        steps.run("stonith", "test", node, "--cancel")
    for node in others:
        if not steps.is_dry_run:  # The test refuses a cluster that is busy.
            steps.read("status", "wait", "5min")
        steps.run("stonith", "test", node, "--yes")
