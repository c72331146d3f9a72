"""Offer the watchdog as a fallback behind a BMC or a hypervisor, which can fail with its node.

No fencing level is needed: a watchdog counts as fencing if no device answers in time (ADR 0014).
"""

from collections.abc import Iterator
from dataclasses import replace
from shlex import join

from paceline.commands.init.fencing.plan import FencingPlan, Site
from paceline.commands.init.fencing.watchdog import plan_watchdog
from paceline.commands.request.questions import ask_yes_no, is_in_dialogue
from paceline.model.errors import refusal

OPTION = "watchdog-fallback"
WITNESS_PAGE = "see the manual's page 'Two machines and a witness'"
FALLBACK_OPTIONS = (OPTION, "watchdog", "softdog")
_EXPLANATION = """
A server that loses power takes its BMC or its hypervisor with it, so it cannot be fenced. With a
watchdog as the fallback, its services recover all the same, after a wait; on virtual machines, only
while it has no shared disk in use. In return, a node resets itself if it loses quorum while it runs
resources, or if its Paceline daemon hangs."""


def with_fallback(
    site: Site, plan: FencingPlan, nodes: tuple[str, ...], *, is_offered: bool = True
) -> FencingPlan:
    """Return the plan, with watchdogs on those of `nodes` that lack one if that is wanted.

    Unless it `is_offered`, only its option or the other nodes' watchdogs lead to it.
    Raises InvalidRequestError.
    """
    site = replace(site, targets=tuple(node for node in nodes if node not in site.watched))
    if not site.targets:
        _mention_unused(site)
        return plan
    if not _is_wanted(site, is_offered=is_offered):
        for option in filter(site.request.has, ("watchdog", "softdog")):
            raise refusal("invalid-answer", f"--{option} needs --{OPTION}, or another --fencing")
        return plan
    watchdog = plan_watchdog(site)
    # The devices come first: a repeated run asks for none for a node whose watchdog counts.
    return replace(
        plan,
        before_setup=watchdog.before_setup,
        before_start=watchdog.before_start,
        while_running=watchdog.while_running,
        after_configure=watchdog.after_start,
    )


def fallback_advice(site: Site) -> Iterator[str]:
    """Yield lines on how a running cluster gets the fallback."""
    device = ("--qdevice", "HOST") if site.has_fence_race else ()
    how = join(("paceline", "init", *site.nodes, *device, f"--{OPTION}"))
    if not site.has_fence_race:
        yield f"Give each node a watchdog, and use it as a fallback:  {how}"
        return
    yield "Watchdogs can be the fallback. That needs a third vote, from a small host with"
    yield f"corosync-qnetd ({WITNESS_PAGE}):"
    yield f"  {how}"


def _mention_unused(site: Site) -> None:
    if unused := [f"--{option}" for option in FALLBACK_OPTIONS if site.request.has(option)]:
        site.request.progress(f"The watchdogs are already set up. Not used: {', '.join(unused)}.")


def _is_wanted(site: Site, *, is_offered: bool) -> bool:
    request = site.request
    is_named = request.has("watchdog") or request.has("softdog")
    has_watchdogs = is_named or all(site.machines[node].has.watchdog for node in site.targets)
    if request.has(OPTION):
        is_wanted = ask_yes_no(request, OPTION, "", default=False)
        if is_wanted:
            _check_possible(site)
        return is_wanted
    if site.is_adding:  # The new node gets what the others have.
        if site.watched and not has_watchdogs:
            request.findings.warn(
                "watchdog-missing",
                f"{', '.join(site.targets)} has no watchdog, unlike the other nodes: it cannot be "
                "fenced if it loses power together with its BMC or hypervisor",
            )
        return bool(site.watched) and has_watchdogs
    is_left_out = not is_offered or site.watchdog_fencing_ms > 0
    if site.has_fence_race or is_left_out or not (has_watchdogs or request.has("qdevice")):
        return False
    if is_in_dialogue(request):
        request.progress(_EXPLANATION)
    question = "Use the watchdogs as a fallback?"
    question += " A node without one needs softdog." * (not has_watchdogs)
    return ask_yes_no(request, OPTION, question, default=has_watchdogs)


def _check_possible(site: Site) -> None:
    if site.has_fence_race:
        raise refusal(
            "invalid-answer",
            f"--{OPTION} needs three votes: of two nodes alone, neither ever loses quorum",
            advice="  name a third node, or add a quorum device with --qdevice HOST",
        )
    if site.is_adding and not site.watched:
        message = f"--{OPTION} concerns all nodes, so it cannot be chosen with --add"
        raise refusal("invalid-answer", message)
