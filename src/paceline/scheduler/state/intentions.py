"""Run the scheduler's first phases, which read only what the administrator has set."""

from paceline.cib.rule_evaluation import Moment
from paceline.model.snapshot import Snapshot
from paceline.scheduler.options import read_options
from paceline.scheduler.state.configured_resources import make_resources
from paceline.scheduler.state.nodes import make_nodes, read_wishes
from paceline.scheduler.work import Work


def read_intentions(snapshot: Snapshot) -> Work:
    """Return the nodes and resources with their standby, maintenance and management settings."""
    moment = Moment(snapshot.status.now_ms)
    work = Work(snapshot, read_options(snapshot.configuration, moment), moment)
    make_nodes(work)
    make_resources(work)
    for each in work.nodes:
        read_wishes(each)
    return work
