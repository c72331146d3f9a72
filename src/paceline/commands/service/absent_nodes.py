"""Let `service update` go on without a node that is down, if nothing has to be done there."""

from collections.abc import Collection
from dataclasses import replace

from paceline.commands.request.questions import is_granted
from paceline.commands.request.snapshots import status_of
from paceline.commands.service import stateless
from paceline.commands.service.answers import NEEDS
from paceline.commands.service.lookup import configured_primitives, parameter_of
from paceline.commands.service.prefer import can_prefer
from paceline.commands.service.recipe import ADDRESS, MORE_ADDRESSES, Job, Recipe
from paceline.model.errors import InvalidRequestError
from paceline.model.service.preference import PREFER, PREFER_AFTER
from paceline.ports.host_calls import InspectHost

_ONLY_CONFIGURED = {ADDRESS.name, MORE_ADDRESSES.name, NEEDS.name}
"""For a stateless service, these and `--prefer` change no file, unit or firewall of a node."""


def without_absent(recipe: Recipe, job: Job, changed: Collection[str]) -> Job:
    """Return the job for the nodes that an update of these options has to ask, and warn."""
    harmless = _ONLY_CONFIGURED | ({PREFER, PREFER_AFTER} if can_prefer(recipe) else set())
    is_enough = harmless.issuperset(changed) and not is_granted(job.request, "open-ports")
    can_be_stateless = not recipe.is_of_plugin or stateless.OPTION in recipe.options
    if not (is_enough and can_be_stateless and job.answers["stateless"]):
        return job
    nodes = status_of(job.ports.cib.read(), job.ports.now_ms()).nodes
    online = {each.name for each in nodes if each.is_online}
    if not (present := [each for each in job.nodes if each in online or _answers(job, each)]):
        return job
    for node in (each for each in job.nodes if each not in present):
        verify = f"{job.request.program} service verify {job.name}"
        message = f"{node} is offline, and was not checked. When it is back, run: {verify}"
        job.request.findings.warn("node-away", message)
    return job.on(*present)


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
