"""The plan: what the scheduler decided, as actions with the actions they wait for, and why.

A plan crosses process borders and the ring, so these are msgspec structs. Action numbers are
unique within the plan and start at 1; `after` names the actions that must be done first.
"""

from enum import StrEnum

from msgspec import Struct

from paceline.model.identifiers import ActionId, NodeName, ResourceId

UNMANAGED = ("managed", "false")
"""A fact of a probe: the administrator is in charge, and may have restarted the resource."""


UNMANAGED_ON = "unmanaged-on"
"""A fact of `do_shutdown`: the nodes that have active unmanaged resources, separated by spaces."""


FENCES_REMOTE = ("remote", "true")
"""In the meta attributes of a fencing: the target is a remote node."""


AWAIT_ANSWER = "await-answer"
"""The task of a pseudo action that never ends. Its plan has a recheck time, and is replaced."""


class ActionKind(StrEnum):
    """Who carries an action out."""

    RESOURCE = "resource"
    """An agent's operation on `node` (through `router` where the node is a remote one)."""
    FENCE = "fence"
    """`task` is reboot, off or on; `node` is the target."""
    CLUSTER = "cluster"
    """`task` is do_shutdown, clear_failcount or lrm_delete."""
    PSEUDO = "pseudo"
    """Nothing happens: a point that orders others."""


class Agent(Struct, frozen=True, gc=False, kw_only=True):
    """Which agent: class (`ocf`, `systemd`, `lsb`, `service`, `stonith`), provider, type."""

    agent_class: str
    provider: str = ""
    agent_type: str


class NotifiedOperation(Struct, frozen=True, gc=False, kw_only=True):
    """A start, stop, promotion or demotion after which a clone's instances are to be notified."""

    resource: ResourceId
    node: NodeName
    task: str
    recipients: tuple[tuple[ResourceId, NodeName], ...] = ()
    """The instances that have been notified so far."""


class PlannedAction(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """One action of a plan.

    `resource` is the name for the agent and the history (`R`, or `R:1` of a unique clone);
    `parameters` are the agent's own (OCF_RESKEY_* without the prefix), `meta` the CRM_meta_*
    variables without their prefix, both sorted by name. `target_rc` is the exit status that counts
    as expected (a probe: 7; -1 where any will do). `notify` is what a notify announces
    (`pre-start`, ...). A cancel names what it cancels in `cancels` with `interval_ms`.
    `reason_code` and `facts` say why, as data for the log. `priority`: higher first.
    """

    id: ActionId
    kind: ActionKind
    task: str
    resource: ResourceId = ResourceId("")
    node: NodeName = NodeName("")
    router: NodeName = NodeName("")
    interval_ms: int = 0
    timeout_ms: int = 20_000
    start_delay_ms: int = 0
    target_rc: int = 0
    agent: Agent | None = None
    parameters: tuple[tuple[str, str], ...] = ()
    meta: tuple[tuple[str, str], ...] = ()
    notify: str = ""
    cancels: str = ""
    migrate_source: NodeName = NodeName("")
    migrate_target: NodeName = NodeName("")
    digest: str = ""
    secure_digest: str = ""
    secure_parameters: str = ""
    on_fail: str = ""
    downed: tuple[NodeName, ...] = ()
    fencing_delay_ms: int = 0
    priority: int = 0
    reason_code: str = ""
    facts: tuple[tuple[str, str], ...] = ()
    after: tuple[ActionId, ...] = ()
    fencers: tuple[NodeName, ...] = ()
    """Of a fencing: the members that can carry it out, best first. Nobody: whoever is there."""
    resource_parameters: tuple[tuple[str, str], ...] | None = None
    """The resource's own parameters, where the operation adds some to them in `parameters`."""
    lock_ms: int = 0
    """Of a stop under `shutdown-lock`: since when the resource is kept for this node."""
    ignores_record: bool = False
    """Of a probe: it runs with these parameters, and not with those of the activation record."""
    confirms: tuple[NotifiedOperation, ...] = ()
    """Of the step that follows a clone's post-notifications: the operations that they report."""
    probed_address: str = ""
    """Of the start of a stateless address: it begins when the network shows that it is free."""


class Succession(Struct, frozen=True, gc=False, kw_only=True):
    """The starts that `successor` may run by itself if `holder` falls silent (ADR 26).

    It is void as soon as anything calls for another plan. `resource` is the top-level one.
    """

    resource: ResourceId
    holder: NodeName
    successor: NodeName
    starts: tuple[PlannedAction, ...]


class Finding(Struct, frozen=True, gc=False, kw_only=True, omit_defaults=True):
    """Something about the configuration or state that the scheduler could not do or had to bend."""

    severity: str
    code: str
    message: str
    resource: ResourceId = ResourceId("")
    node: NodeName = NodeName("")


class Placement(Struct, frozen=True, gc=False, kw_only=True):
    """Where a resource (instance) will be after the plan: `role` is Started, Promoted, ..."""

    resource: ResourceId
    node: NodeName
    role: str


class Plan(Struct, frozen=True, gc=False, kw_only=True):
    """What is to be done: every action that is both wanted and possible now.

    `recheck_at_ms` is the earliest moment at which time alone could change the decision (0: never).
    `blocked` is true where something wanted could not be planned, `has_more` where what comes after
    this plan is known only once it is done: another one is wanted then.
    """

    actions: tuple[PlannedAction, ...] = ()
    placements: tuple[Placement, ...] = ()
    findings: tuple[Finding, ...] = ()
    recheck_at_ms: int = 0
    blocked: bool = False
    has_more: bool = False
    batch_limit: int = 0
    migration_limit: int = -1
    stonith_timeout_ms: int = 60_000
    successions: tuple[Succession, ...] = ()
    unmanaged: tuple[ResourceId, ...] = ()
    """The active resources that the administrator is in charge of, by their agents' names."""
