"""The warm standby of a service: the server runs on all nodes, and only the addresses move.

The group then holds only the addresses, and the server is a clone. An address leaves before its
server stops. Their starts have no order: an address would wait for the servers of all nodes, also
for one that is broken.
"""

from collections.abc import Sequence
from dataclasses import replace

from paceline.cib.edit.temporary import add_ban_from_others, hide_temporary
from paceline.cib.tree import Element, has_id
from paceline.commands.request.edit import read_cib
from paceline.commands.request.questions import ask_yes_no
from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.commands.service import stateless
from paceline.commands.service.own_answers import examine_answers
from paceline.commands.service.parts import (
    Clone,
    Colocation,
    Order,
    Resource,
    Words,
    clone_command,
    render,
    resources_in,
)
from paceline.commands.service.recipe import (
    Job,
    MovePolicy,
    Option,
    OptionType,
    Plan,
)
from paceline.commands.service.state import wait_until_settled
from paceline.display.services import serving_nodes
from paceline.model.errors import refusal
from paceline.model.service.services import WARM
from paceline.model.temporary_change import Purpose

OPTION = Option(
    name=WARM,
    label="Keep the server running on all nodes",
    help="Run the server on all nodes, and move only the address, which is much faster",
    type=OptionType.SWITCH,
)
STANDBY_OPTIONS = (OPTION, stateless.OPTION)
CANNOT_BE_WARM = "cannot-be-warm"
_QUESTION = "Keep the server running on all nodes, so that only the address has to move?"
_ONE_WAY = {"kind": "Optional", "symmetrical": "false"}
CLONE = Clone(meta={"migration-threshold": "3", "failure-timeout": "60s"})


def is_asked_for(job: Job) -> bool:
    """Say whether the answers make a service warm. `--stateless` implies that."""
    return bool(job.answers[WARM] or job.answers[stateless.OPTION.name])


def with_standby(
    job: Job, plan: Plan, *, server: str, obstacle: tuple[str, ...] = (), may_offer: bool = False
) -> Plan:
    """Return the plan of a cold service, changed as `STANDBY_OPTIONS` ask.

    `server` is the member of the service's group that can run on all nodes. An `obstacle` is a
    reason why it cannot, followed by any advice. With `may_offer`, a dialogue asks about both
    options for a new service. Raises InvalidRequestError.
    """
    stateless.check_possible(job, plan)
    is_warm, clone = _choose(job, plan, obstacle, may_offer=may_offer), f"{server}-clone"
    changed = replace(
        plan,
        cold_parts=plan.parts,
        switch=lambda: _switch(job, plan, server, is_warm=is_warm),
    )
    if is_warm:
        parts = (
            replace(x, group="", clone=CLONE) if isinstance(x, Resource) and x.id == server else x
            for x in plan.parts
        )
        changed = replace(
            changed,
            parts=(*parts, *_constraints(job, clone)),
            resources=(*plan.resources, clone),
            move=MovePolicy(is_warm=True),
            examine=lambda node: examine_answers(job, plan, node, clone=clone),
        )
    return stateless.with_stateless(job, changed, may_offer=may_offer and is_warm)


def _choose(job: Job, plan: Plan, obstacle: tuple[str, ...], *, may_offer: bool) -> bool:
    if not is_asked_for(job):
        is_open = not (job.is_configured or job.request.has(WARM) or obstacle or plan.has_disk)
        return may_offer and is_open and ask_yes_no(job.request, WARM, _QUESTION, default=False)
    if plan.has_disk:
        raise refusal(
            CANNOT_BE_WARM,
            "a service with a disk cannot be warm: only the active node can mount the disk",
            advice="  Repeat the command without --warm.",
        )
    if not job.answers["address"]:
        raise refusal(
            CANNOT_BE_WARM,
            "--warm and --stateless move only the address, and this service has none",
            advice="  Give it one with --address.",
        )
    if job.request.has(WARM) and not job.answers[WARM]:
        _report_contradiction(job)
    if obstacle:
        options = "--stateless=no " * bool(job.answers["stateless"]) + "--warm=no"
        use = "Or use" if obstacle[1:] else "Use"
        advice = (*obstacle[1:], f"{use} {options}, which runs it on one node at a time.")
        job.error(CANNOT_BE_WARM, obstacle[0], "\n  ".join(advice))
    return True


def _report_contradiction(job: Job) -> None:
    if job.request.has(stateless.OPTION.name):
        message = "--stateless needs the server on all nodes, so it cannot be used with --warm=no"
        job.error(stateless.CANNOT, message, "Leave out one of the two options.")
    else:
        command = f"{job.request.program} service update {job.name} --stateless=no --warm=no"
        message = f"service '{job.name}' is stateless, so its server must run on all nodes"
        job.error(stateless.CANNOT, message, f"To end both: {command}")


def _constraints(job: Job, clone: str) -> tuple[Colocation, Order]:
    return (
        Colocation(resource=job.name, with_resource=clone, score="INFINITY"),
        Order(
            first=job.name, first_action="stop", then=clone, then_action="stop", options=_ONE_WAY
        ),
    )


def _switch(job: Job, cold: Plan, server: str, *, is_warm: bool) -> Sequence[Words]:
    """Return the commands that make a configured service warm or cold. Its server keeps running."""
    root, clone = read_cib(job.ports), f"{server}-clone"
    ban = f"location-{clone}-ending"
    is_implied = job.request.has("stateless") and job.answers["stateless"]
    if has_id(root, clone) == is_warm or not (job.request.has("warm") or is_implied):
        # A killed command of release 0.4.0 may have left its ban.
        return (("constraint", "delete", ban),) if has_id(root, ban) else ()
    if is_warm and not has_id(root, f"{job.name}-ip"):  # The group would go with its last member.
        command = f"service update {job.name} --address {job.answers['address']}"
        raise refusal(
            CANNOT_BE_WARM,
            f"service '{job.name}' must have its address before it can become warm",
            advice=f"  First run: {job.request.program} {command}",
        )
    if is_warm:
        ungroup = ("resource", "group", "remove", job.name, server)
        return (ungroup, clone_command(server, CLONE), *render(*_constraints(job, clone)))
    holders = serving_nodes(view_of_snapshot(job.ports.cib.read(), job.ports.now_ms()), (job.name,))
    node = next(iter(holders), job.nodes[0])

    def add(root: Element, naming: Naming) -> None:
        add_ban_from_others(root, naming(clone), node)

    # A primitive that is found on several nodes would be restarted. The ban goes with the clone.
    job.request.progress(f"Stopping {server} on all nodes except {node}.")
    change = Temporary(Purpose.COLD, f"the stop of {server} on the other nodes", add)
    if not job.steps.is_dry_run:
        with temporarily(job.request, job.ports, change, outlasts_block=True):
            wait_until_settled(job, (clone,))
    root = read_cib(job.ports)
    hide_temporary(root)
    ids = (
        each.get("id", "")
        for each in root.iterfind("configuration/constraints/*")
        if clone in each.attrib.values()
    )
    members = (
        each.get("id", "") for each in root.iterfind(f".//group[@id='{job.name}']/primitive")
    )
    planned = list(resources_in(cold.parts))
    later = next((each for each in members if each in planned[planned.index(server) :]), "")
    return (
        *(("constraint", "delete", each) for each in ids),
        ("resource", "unclone", server),
        ("resource", "group", "add", job.name, server, *(("--before", later) if later else ())),
    )
