"""Warn that an adaptive pair stops writing when its standby cannot be fenced."""

from paceline.cib.fencing.shared_power import devices_lost_with
from paceline.cib.parse.document import read_configuration
from paceline.commands.service.recipe import Job
from paceline.model.identifiers import NodeName
from paceline.replica.member.settings import read_settings


def warn_of_shared_power(job: Job) -> None:
    """Warn if a node loses power together with its fence devices.

    The primary goes on alone only once its standby is known to be off, because a standby that is
    only cut off could be promoted.
    """
    document = job.ports.cib.read().document
    settings = read_settings(document, job.ports.now_ms())
    if not settings.is_fencing_on or settings.watchdog_timeout_ms:
        return
    configuration = read_configuration(document)
    if any(
        devices_lost_with(configuration, NodeName(x), (), has_watchdog=False) for x in job.nodes
    ):
        job.request.findings.warn(
            "standby-power",
            "if the standby loses power together with its fence device, commits wait until you "
            "confirm that it is off.\n  A witness and watchdogs prevent that, and can be added "
            "while the cluster runs: see the manual's page 'Two machines and a witness'.",
        )
