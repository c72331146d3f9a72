"""Paceline's own properties and attributes, each with its parser, size limit and required right.

A feature that stores something declares it here. A `paceline-*` name that is not declared may mean
anything to another release, so it needs the right to everything. `effects` enforces the rights, and
`own_values` the parsers and limits.
"""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum
from functools import partial

from paceline.cib.access.needs import Need
from paceline.cib.features import (
    acknowledgements,
    fence_tests,
    monitoring_access,
    service_origin,
    services,
    synced_files,
)
from paceline.cib.features.adoption_freeze import Origin
from paceline.cib.options import service_meta
from paceline.cib.options.cluster_options import (
    ACKNOWLEDGED,
    FORMAT,
    MONITORING_FROM,
    MONITORING_TOKENS,
    SYNCED,
)
from paceline.cib.options.node_attributes import PATCH_PROGRESS, WHOLE_STOP
from paceline.cib.parse.option_names import FENCE_TESTS, HOLD
from paceline.model.health.node_report import REPORT_ATTRIBUTE, NodeReport
from paceline.model.host.file_system import FILE_SYSTEM
from paceline.model.idle_monitors import IDLE_INTERVAL
from paceline.model.postgresql import attributes as postgresql
from paceline.model.postgresql.report import Report
from paceline.model.restart import RESTART_ATTRIBUTE
from paceline.model.service.check_result import RESULT_PREFIX, CheckResult
from paceline.model.service.check_settings import parse_host_name, parse_target
from paceline.model.service.databases import REPORT_PREFIX
from paceline.model.service.decision import AVOID_PREFIX, DECISION_PREFIX, Decision
from paceline.model.service.observation import OBSERVATION_PREFIX, Observation
from paceline.model.service.preference import FAILBACK_PREFIX
from paceline.model.service.readiness import READINESS_PREFIX, Readiness
from paceline.model.stateless import STATELESS
from paceline.model.values.durations import parse_duration_ms
from paceline.model.values.stored_json import parse_stored

PREFIX = "paceline-"
WORD, LINE, RECORD = 256, 16 << 10, 256 << 10
"""Size limits in characters."""


class Place(Enum):
    """Where a name is stored. A node attribute may be permanent, transient or private."""

    PROPERTY = "property"
    META = "meta attribute"
    NODE = "attribute"


@dataclass(frozen=True, slots=True)
class OwnName:
    """A name, in which `*` stands for a resource or a check. `parse` raises ValueError."""

    place: Place
    name: str
    length_max: int
    parse: Callable[[str], object] = str
    is_list: bool = False
    """It has words as in a shell. An invalid one that is stored does not block the others."""

    def find_resource(self, name: str) -> str | None:
        """Return what `*` stands for in a name, or "" without a `*`; None if it does not match."""
        before, star, after = self.name.partition("*")
        if not star:
            return "" if name == self.name else None
        is_match = name.startswith(before) and name.endswith(after)
        return name.removeprefix(before).removesuffix(after) if is_match else None


@dataclass(frozen=True, slots=True, kw_only=True)
class Feature:
    """The names of one feature. `write`, `effect` and `need` are its row among the effects.

    With `agents`, the names count only if `*` is a resource of one of them.
    """

    write: str
    effect: str
    need: Need
    names: tuple[OwnName, ...]
    is_free_to_remove: bool = False
    agents: tuple[str, ...] = ()


def _names_of_check(name: str) -> tuple[OwnName, ...]:
    attributes = service_meta.check_attributes(name)
    return (
        OwnName(Place.META, attributes.url, LINE, parse_target),
        OwnName(Place.META, attributes.host, WORD, parse_host_name),
        OwnName(Place.META, attributes.strict, WORD, services.parse_check_flag),
        OwnName(Place.META, attributes.interval, WORD, services.parse_check_duration),
        OwnName(Place.META, attributes.timeout, WORD, services.parse_check_duration),
    )


FEATURES = (
    Feature(
        write="change the meta attributes `paceline-service*`",
        effect="sets the commands that all nodes run for a service, and decides what root's "
        "`service`, `init --add` and `cluster node replace` run, ban and delete",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.META, service_meta.SERVICE, WORD),
            OwnName(Place.META, service_meta.KIND, WORD),
            OwnName(Place.META, service_meta.ORIGIN, WORD, service_origin.parse_origin),
            OwnName(Place.META, service_meta.RESOURCES, LINE),
            OwnName(Place.META, service_meta.OPTIONS, LINE, services.parse_answers),
        ),
    ),
    Feature(
        write="change the meta attribute `paceline-service-files` or `-excluded`, or the property "
        "`paceline-synced`",
        effect="decides which files root copies between the nodes",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.META, service_meta.FILES, LINE, synced_files.parse_paths, is_list=True),
            OwnName(
                Place.META,
                service_meta.EXCLUDED_FILES,
                LINE,
                synced_files.parse_excludes,
                is_list=True,
            ),
            OwnName(Place.PROPERTY, SYNCED, RECORD, synced_files.parse_generations),
        ),
    ),
    Feature(
        write="add or change an end-to-end check (`paceline-check*`)",
        effect="makes the nodes send requests to any address, also their own loopback",
        need=Need.RESOURCES,
        is_free_to_remove=True,
        names=(*_names_of_check(""), *_names_of_check("*")),
    ),
    Feature(
        write="change the meta attribute `paceline-failover-chosen`",
        effect="decides whether `service repair` turns failover on for a service without a check",
        need=Need.NO_MORE,
        names=(OwnName(Place.META, service_meta.FAILOVER_CHOSEN, WORD, services.parse_check_flag),),
    ),
    Feature(
        write="change the meta attribute `paceline-failover-after`",
        effect="delays the move of a service whose check fails",
        need=Need.NO_MORE,
        names=(
            OwnName(Place.META, service_meta.FAILOVER_AFTER, WORD, services.parse_check_duration),
        ),
    ),
    Feature(
        write="change the meta attribute `paceline-idle-interval`",
        effect="decides how often the agent checks an address that the kernel shows in its place",
        need=Need.NO_MORE,
        names=(OwnName(Place.META, IDLE_INTERVAL, WORD, parse_duration_ms),),
    ),
    Feature(
        write="change the meta attribute `paceline-file-system`",
        effect="decides which file system a device must hold to be mounted",
        need=Need.NO_MORE,
        names=(OwnName(Place.META, FILE_SYSTEM, LINE),),
    ),
    Feature(
        write="set the meta attribute `paceline-stateless`",
        effect="lets an address move without fencing, so that two nodes can hold it",
        need=Need.EVERYTHING,
        is_free_to_remove=True,
        names=(OwnName(Place.META, STATELESS, WORD, services.parse_check_flag),),
    ),
    # For any name: consent that is given before a database is added would apply to it.
    Feature(
        write="set a database's node attribute `NAME-replace-data`, `-accept-data-loss`, "
        "`-discard-old-data`, `-may-begin` or `-may-rejoin`",
        effect="lets its agent replace or lose data",
        need=Need.ITS_RESOURCE,
        is_free_to_remove=True,
        names=(
            OwnName(Place.NODE, f"*-{postgresql.REPLACE_DATA}", WORD),
            OwnName(Place.NODE, f"*-{postgresql.MAY_LOSE}", WORD),
            OwnName(Place.NODE, f"*-{postgresql.MAY_REJOIN}", WORD),
            OwnName(Place.NODE, f"*-{postgresql.MAY_DISCARD}", WORD),
            OwnName(Place.NODE, f"*-{postgresql.MAY_BEGIN}", WORD),
        ),
    ),
    Feature(
        write="change a database's node attribute `NAME-election`, `-guarantee`, `-rejoined`, "
        "`-election-era`, `-election-call`, `-election-vote` or `-primary-position`",
        effect="decides which copy of the data counts as the newest",
        need=Need.ITS_RESOURCE,
        agents=postgresql.AGENTS,
        names=(
            OwnName(Place.NODE, f"*-{postgresql.ELECTION}", LINE),
            OwnName(Place.NODE, f"*-{postgresql.GUARANTEE}", LINE),
            OwnName(Place.NODE, f"*-{postgresql.REJOINED}", LINE),
            OwnName(Place.NODE, f"*-{postgresql.ERA}", WORD),
            OwnName(Place.NODE, f"*-{postgresql.CALL}", LINE),
            OwnName(Place.NODE, f"*-{postgresql.VOTE}", LINE),
            OwnName(Place.NODE, f"*-{postgresql.PRIMARY_POSITION}", LINE),
        ),
    ),
    Feature(
        write="change the schedule of fencing tests, or the node attribute `paceline-fence-test`",
        effect="decides when nodes are fenced as a test",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.PROPERTY, FENCE_TESTS, WORD, fence_tests.parse_schedule),
            OwnName(Place.NODE, fence_tests.PROBLEM_ATTRIBUTE, RECORD),
        ),
    ),
    Feature(
        write="change the node attribute `paceline-patch`",
        effect="decides which nodes `cluster patch` skips or reboots",
        need=Need.EVERYTHING,
        names=(OwnName(Place.NODE, PATCH_PROGRESS, LINE),),
    ),
    Feature(
        write="change the node attribute `paceline-report`, `paceline-check-*`, "
        "`paceline-observed-*`, `paceline-decision-*`, `paceline-ready-*` or `paceline-database-*`",
        effect="forges or hides what a node reports, and the commands that root is advised to run",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.NODE, REPORT_ATTRIBUTE, RECORD, partial(parse_stored, kind=NodeReport)),
            OwnName(
                Place.NODE, f"{RESULT_PREFIX}*", RECORD, partial(parse_stored, kind=CheckResult)
            ),
            OwnName(
                Place.NODE, f"{READINESS_PREFIX}*", RECORD, partial(parse_stored, kind=Readiness)
            ),
            OwnName(
                Place.NODE,
                f"{OBSERVATION_PREFIX}*",
                RECORD,
                partial(parse_stored, kind=Observation),
            ),
            OwnName(
                Place.NODE, f"{DECISION_PREFIX}*", RECORD, partial(parse_stored, kind=Decision)
            ),
            OwnName(Place.NODE, f"{REPORT_PREFIX}*", RECORD, partial(parse_stored, kind=Report)),
        ),
    ),
    Feature(
        write="change the node attribute `paceline-restart`",
        effect="shows a daemon that is not responding as being upgraded",
        need=Need.EVERYTHING,
        names=(OwnName(Place.NODE, RESTART_ATTRIBUTE, WORD),),
    ),
    Feature(
        write="change the node attribute `paceline-stop-all`",
        effect="keeps the shutdown of all nodes from sending an alert",
        need=Need.EVERYTHING,
        names=(OwnName(Place.NODE, WHOLE_STOP, WORD),),
    ),
    Feature(
        write="change the node attribute `paceline-avoid-NAME`",
        effect="moves a service whose failover by the check is on",
        need=Need.ITS_RESOURCE,
        names=(OwnName(Place.NODE, f"{AVOID_PREFIX}*", WORD),),
    ),
    Feature(
        write="change the node attribute `paceline-failback-NAME`",
        effect="moves a service to its preferred node",
        need=Need.ITS_RESOURCE,
        names=(OwnName(Place.NODE, f"{FAILBACK_PREFIX}*", WORD),),
    ),
    Feature(
        write="`pcs monitoring allow`, `deny` and `token`, or the properties that they set",
        effect="decides who reads all metrics and events without a role",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.PROPERTY, MONITORING_FROM, LINE, monitoring_access.parse_networks),
            OwnName(Place.PROPERTY, MONITORING_TOKENS, LINE),
        ),
    ),
    Feature(
        write="`paceline upgrade finish` and `undo`; change the property `paceline-adopt`",
        effect="decides which software may run the cluster",
        need=Need.EVERYTHING,
        names=(
            OwnName(Place.PROPERTY, FORMAT, WORD, int),
            OwnName(Place.PROPERTY, HOLD, RECORD, partial(parse_stored, kind=Origin)),
        ),
    ),
    Feature(
        write="acknowledge a problem, or remove an acknowledgement",
        effect="keeps that problem out of the headline and the alerts, unless it is an outage",
        need=Need.NO_MORE,
        names=(OwnName(Place.PROPERTY, ACKNOWLEDGED, RECORD, acknowledgements.parse),),
    ),
    Feature(
        write="change any other property, meta attribute or node attribute `paceline-*`",
        effect="may mean anything to another release",
        need=Need.EVERYTHING,
        names=tuple(OwnName(place, f"{PREFIX}*", RECORD) for place in Place),
    ),
)
"""A name belongs to the first feature that it matches, and with `PREFIX` only to such a name."""
