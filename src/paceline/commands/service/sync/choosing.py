"""The option `--sync-files`, and what `service add` shows and asks about a service's files."""

from collections.abc import Iterator
from dataclasses import replace

from paceline.commands.request.questions import ask_yes_no, is_in_dialogue
from paceline.commands.request.snapshots import status_of
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, Option, OptionType, Plan, Recipe
from paceline.commands.service.sync.declared import declare
from paceline.commands.service.sync.site import FileNodes
from paceline.display.service_files import left_out_of, left_out_text
from paceline.model.errors import refusal
from paceline.ports.file_calls import Preview
from paceline.services.records import read_services

SYNC_FILES = Option(
    name="sync-files",
    label="Compare and sync the files",
    is_advanced=True,
    help="Compare the nodes' files, and let 'service sync' copy them; say no if Ansible, git or "
    "another tool deploys them (default: yes)",
    type=OptionType.CHOICE,
    choices=("yes", "no"),
)
_QUESTION = "Compare and sync these files? Say no if a tool such as Ansible deploys them."


def is_turned_off(job: Job) -> bool:
    """Say whether the user has turned the comparison and the sync off."""
    service = read_services(read_configured(job)).get(job.name)
    if service and service.is_of_plugin:  # Its option of that name has another meaning.
        return False
    return job.answers[SYNC_FILES.name] == "no"


def check_turned_on(job: Job) -> None:
    """Raise InvalidRequestError if they are off."""
    if is_turned_off(job):
        command = f"{job.request.program} service update {job.name} --{SYNC_FILES.name}=yes"
        message = f"the files of service '{job.name}' are neither compared nor synced"
        raise refusal("sync-off", message, advice=f"  To turn that on: {command}")


def agree_on_files(recipe: Recipe, job: Job, plan: Plan) -> Plan:
    """In a dialogue, show what a new service would sync. Return the plan with the answer."""
    request = job.request
    is_open = SYNC_FILES in recipe.options and not request.has(SYNC_FILES.name)
    if not (is_open and is_in_dialogue(request)):
        return plan
    preview = Preview(declared=declare(job, plan.resources[0], plan.synced))
    nodes = FileNodes(job.ports.open_peers(), job.name)
    answers, failures = nodes.ask_each(dict.fromkeys(job.nodes, preview))
    if failures:  # The list would be incomplete.
        return plan
    states = [each.state for each in answers.values() if each.state]
    left_out = left_out_of(states)
    request.progress(f"'{request.program} service sync' will copy these to the other nodes:")
    for root in sorted({x for each in states for x in each.roots} - {x.path for x in left_out}):
        request.progress(f"  {root}")
    for each in left_out:
        request.progress(f"  but not {each.path}, unless you add it: {each.why}")
    if ask_yes_no(request, SYNC_FILES.name, _QUESTION, default=True):
        return plan
    return replace(plan, detected={**plan.detected, SYNC_FILES.name: "no"})


def advise_on_files(recipe: Recipe, job: Job, plan: Plan) -> Iterator[str]:
    """Yield the last lines for a service that was just examined, and warn of what is left out."""
    results = status_of(job.ports.cib.read(), job.ports.now_ms()).readiness
    states = [x.files for x in results if x.resource == plan.resources[0] and x.files]
    if text := left_out_text(job.name, left_out_of(states)):
        job.request.findings.warn("files-left-out", text)
    if SYNC_FILES in recipe.options and {**job.answers, **plan.detected}[SYNC_FILES.name] != "no":
        yield (
            "To copy this node's configuration, certificates and content to the others, now and "
            f"after each change: {job.request.program} service sync {job.name}"
        )
