"""What `service remove` does once the database has stopped."""

from collections.abc import Sequence

from paceline.commands.service.builtin.postgresql.replication import find_stored
from paceline.commands.service.parts import NodeAttribute, render
from paceline.commands.service.recipe import HAND_BACK, Job
from paceline.model.errors import InvalidRequestError
from paceline.model.postgresql.attributes import ELECTION, ELECTION_FILE
from paceline.model.postgresql.election import find_last_election
from paceline.ports.host_calls import InspectHost, RunProgram
from paceline.ports.postgresql.storage import STANDBY_SIGNAL


def unset_attributes(job: Job) -> list[NodeAttribute]:
    """Return the service's node attributes without values, which removes them."""
    return [NodeAttribute(node=node, name=key, value="") for node, key in find_stored(job)]


def after_remove(job: Job) -> Sequence[str]:
    """Remove the attributes, and let only the last primary start as a writable server."""
    last = find_last_election(
        {node: x for (node, key), x in find_stored(job).items() if key == f"{job.name}-{ELECTION}"}
    )
    job.steps.configure(render(*unset_attributes(job)))
    folder, source = job.answers["data-dir"], job.answers["from"]
    if last is None:
        # With that file, the records were lost, and the first primary may be a standby by now.
        wanted = InspectHost(paths=(f"{folder}/{ELECTION_FILE}",))
        if source and not job.on(source).inspect(wanted)[source].paths:
            _make_writable(job, source)
        return ()
    _make_writable(job, last.node)
    return (
        f"The data directories were kept. {last.node} was the last primary; to use its database"
        f" again, add the service with: --from {last.node} --data-dir {folder} --replace-data",
        *(_how_to_run_alone(job, last.node) if job.request.has(HAND_BACK) else ()),
    )


def _how_to_run_alone(job: Job, node: str) -> tuple[str, ...]:
    folder = job.answers["data-dir"]
    return (
        f"To run it without the cluster, on {node} only, let commits stop waiting for standbys, "
        "and start it:",
        f"  sed -i /^synchronous_standby_names/d {folder}/paceline.conf",
        f"  runuser -u postgres -- {job.answers['bin-dir']}/pg_ctl -D {folder} start",
    )


def _make_writable(job: Job, node: str) -> None:
    """Every stop leaves a standby, so that nobody starts a second primary by hand."""
    path = f"{job.answers['data-dir']}/{STANDBY_SIGNAL}"
    try:
        job.hosts.change(node, RunProgram(argv=("rm", "-f", path), user="postgres"))
    except InvalidRequestError as error:
        job.request.findings.warn(
            "cleanup-skipped",
            f"PostgreSQL on {node} starts read-only until you remove {path} there: {error}",
        )
