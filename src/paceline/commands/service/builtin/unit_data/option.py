"""The option `--local-data`, without which a unit must have no data that stays behind."""

from collections.abc import Mapping

from paceline.commands.service import stateless
from paceline.commands.service.builtin.unit_data.search import find_foreign_mounts, find_unit_data
from paceline.commands.service.lookup import read_configured
from paceline.commands.service.recipe import Job, Option, OptionType
from paceline.model.service.readiness import UnitData
from paceline.model.service.services import LOCAL_DATA, WARM
from paceline.model.unit_data.places import is_below
from paceline.services.left_behind import find_left_behind, is_data_decided, places_text
from paceline.services.records import read_services

OPTION = Option(
    name=LOCAL_DATA,
    label="Each node has its own data",
    help="Accept that each node has its own data, which a failover does not take along. --warm "
    "and --stateless imply that",
    type=OptionType.SWITCH,
)


def examine_data(job: Job, node: str, unit: str) -> UnitData | None:
    """Return the data of a unit on a node, unless it does not matter."""
    return None if is_data_decided(job.answers) else find_unit_data(job, node, unit)


def check_data(job: Job, unit: str) -> None:
    """Record an error if the command lets a unit fail over without its data."""
    if is_data_decided(job.answers) or not _adds_risk(job):
        return
    if not (left := find_left_behind({x: find_unit_data(job, x, unit) for x in job.nodes})):
        return
    disk = "add --device DEVICE or --drbd RESOURCE, and --directory PATH"
    if job.answers["directory"]:
        disk = f"move it below {job.answers['directory']}, where --device or --drbd is mounted"
    elif job.is_configured:
        disk = "remove the service, and add it again with --device or --drbd"
    advice = (
        f"To take it along, put it on a disk that moves with the service: {disk}.",
        *(
            f"{folder} moves with {top}. To share that disk, limit the service to its present node "
            f"with --nodes, run 'pcs constraint colocation add {job.name} with {top}' and 'pcs "
            f"constraint order {top} then {job.name}', and add the other nodes with "
            "'service update'."
            for folder, top in find_foreign_mounts(job).items()
            if any(is_below(each, (folder,)) for each in left)
        ),
        f"If each node may have its own data, add --{LOCAL_DATA}.",
        f"If {unit} no longer uses these files, move them away.",
    )
    message = f"the data of {unit} would stay behind in a failover: {places_text(left)}"
    job.error(LOCAL_DATA, message, "\n  ".join(advice))


def _adds_risk(job: Job) -> bool:
    """A service that already has the risk can still be changed in every other way."""
    if not job.is_configured:
        return True
    if not any(map(job.request.has, (LOCAL_DATA, WARM, stateless.OPTION.name, "nodes"))):
        return False
    recorded = read_services(read_configured(job))[job.name].answers
    return is_data_decided(recorded) or _has_new_node(job, recorded)


def _has_new_node(job: Job, recorded: Mapping[str, str]) -> bool:
    return bool(recorded.get("nodes") and {*job.members} - {*recorded["nodes"].split(",")})
