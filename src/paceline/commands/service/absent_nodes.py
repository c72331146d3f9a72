"""Let `service add`, `update` and `repair` go on without nodes that are down.

Such a node stays one of the service's. When it is back, it examines itself, writes the files that
it lacks, and reports what else keeps it from taking over.
"""

from collections.abc import Collection
from dataclasses import replace

from paceline.commands.request.snapshots import view_of_snapshot
from paceline.commands.service import stateless
from paceline.commands.service.answers import NEEDS
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.prefer import can_prefer
from paceline.commands.service.recipe import ADDRESS, MORE_ADDRESSES, Job, Plan, Recipe
from paceline.display.problems import names_are, names_text
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.preference import PREFER, PREFER_AFTER
from paceline.ports.host_calls import InspectHost

_ONLY_CONFIGURED = {ADDRESS.name, MORE_ADDRESSES.name, NEEDS.name}
"""For a stateless service, these and `--prefer` change no file, unit or firewall of a node."""


def without_absent(job: Job, *, only: Collection[str] | None = None) -> Job:
    """Return the job without the nodes that are offline and do not answer, and warn of them.

    A node that waits to be fenced may still run the service, unless that is stateless.
    """
    view = view_of_snapshot(job.ports.cib.read(), job.ports.now_ms())
    down = {x.name for x in view.nodes if not x.is_online and (only is None or x.name in only)}
    if not job.answers["stateless"]:
        down -= {each.name for each in view.nodes if each.is_unclean}
    present = tuple(each for each in job.nodes if each not in down or _answers(job, each))
    if present in ((), job.nodes):
        return job
    for node in (each for each in job.nodes if each not in present):
        verify = f"{job.request.program} service verify {job.name}"
        message = f"{node} is offline, and was not checked. When it is back, run: {verify}"
        job.request.findings.warn("node-away", message)
    return replace(job, nodes=present, all_nodes=job.nodes)


def for_adding(recipe: Recipe, job: Job) -> Job:
    """Return the job for the nodes that `service add` has to ask.

    Storage must be checked on every node before it is used, and so must a replicated database.
    What another package's recipe needs of each node is unknown.
    """
    has_storage = recipe.has_fixed_nodes or job.answers["device"] or job.answers["drbd"]
    needs_all = recipe.is_of_plugin or (has_storage and not job.is_configured)
    return job if needs_all else without_absent(job)


def for_updating(recipe: Recipe, job: Job, before: Job, changed: Collection[str]) -> Job:
    """Return the job for the nodes that an update has to ask. A node that it adds must answer."""
    if recipe.is_of_plugin:
        harmless = _ONLY_CONFIGURED | ({PREFER, PREFER_AFTER} if can_prefer(recipe) else set())
        is_stateless = stateless.OPTION in recipe.options and job.answers["stateless"]
        if not (is_stateless and harmless.issuperset(changed)):
            return job
    return without_absent(job, only=before.nodes)


def warn_of_units(job: Job, plan: Plan) -> None:
    """Warn that the units of a new service could not be taken over on the absent nodes."""
    if job.absent and plan.units:
        job.request.findings.warn(
            "unit-not-taken-over",
            f"if {names_are(plan.units)} enabled on {names_text(job.absent)}, it starts there at "
            "boot, and the cluster may have to restart the service. To end that, run when the "
            f"node is back: {job.request.program} service repair {job.name}",
        )


def check_files_stay(job: Job, old: Plan, new: Plan) -> None:
    """Refuse to rewrite a file of Paceline's, because an absent node would keep the old one."""
    texts = {(each.node, each.path): each.text for each in old.files}
    paths = [x.path for x in new.files if texts.get((x.node, x.path), x.text) != x.text]
    if job.absent and paths:
        raise refusal(
            "node-away",
            f"{names_are(job.absent)} offline, and could not run the service without the new "
            f"{paths[0]}; nothing was changed",
            advice="  Repeat the command when it is back, or leave it out with: "
            f"--nodes {','.join(job.nodes)}",
        )


def with_known_interfaces(job: Job) -> Job:
    """Keep only the interface that the service has. An absent node may name others differently."""
    own = {parameter_of(x, "nic") for x in configured_primitives(job) if x.id == f"{job.name}-ip"}
    return replace(job, interfaces={ip: x for ip, x in job.interfaces.items() if x[0] in own})


def _answers(job: Job, node: str) -> bool:
    try:
        job.on(node).inspect(InspectHost())
    except InvalidRequestError:
        return False
    return True
