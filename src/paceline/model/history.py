"""What happened in a cluster, as a node keeps it: events, episodes, moments, measured times.

Times are milliseconds since 1970, by the clock of the node that keeps them. Numbers are that node's
own, too: they grow, and none is used twice. These records are stored: fields may be added only.
"""

from collections.abc import Iterable

from msgspec import Struct

from paceline.model.identifiers import base_name
from paceline.model.status import ClusterStatus

NOTICE, DECIDE, FENCE, UNFENCE, PROBE = "notice", "decide", "fence", "unfence", "probe"
"""Tasks of steps, beside the operations of agents."""
LISTEN = "listen"
"""The task of a successor's step before a takeover: it notices the silence, and probes."""
NODE_RESET = "node-reset"
"""The kind of event in which a node says, after its boot, why it was reset."""
FAULT_KINDS = (
    "node-lost",
    "resource-failed",
    "fencing-failed",
    "quorum-lost",
    "interlock-refused",
    "check-failed",
    "address-taken-over",
    "contact-lost",
    "corosync-lost",
    "commits-waiting",
)
"""The kinds of events that say that something broke."""
STOPPED_OUTSIDE = "outside the cluster"
"""In the exit reason of an operation that finds that somebody else has stopped a systemd unit."""
HELD_COMMITS = "held up commits"
"""Begins the trouble of a database that runs, but acknowledges nothing."""
SIGN_MS = 60_000
"""After so long without a change a daemon writes down that nothing has changed."""
SILENCE_MS_MAX = SIGN_MS + 15_000
"""Who wrote nothing for longer was not there."""


class HistoryEvent(Struct, frozen=True, kw_only=True):
    """One thing that happened. `docs/guide/history.md` lists the kinds.

    `cause` is empty where it came from outside, `episode` 0 where it belongs to none. `changes`
    names what was changed in the configuration, never with the value of a parameter. `intents`
    say what the user did to services, and `other_changes` are the changes that they do not explain.
    Without intents, both are empty. `epoch` numbers the configuration that a change has made, and
    `continues` is the epoch of the same command's previous change, or 0.
    """

    number: int = 0
    time_ms: int
    kind: str
    text: str
    cause: str = ""
    episode: int = 0
    node: str = ""
    resource: str = ""
    user: str = ""
    changes: tuple[str, ...] = ()
    intents: tuple[str, ...] = ()
    other_changes: tuple[str, ...] = ()
    epoch: int = 0
    continues: int = 0


class Step(Struct, frozen=True, kw_only=True):
    """Something that took time in an episode; `ended_ms` is 0 while it is under way.

    `waited_for` is the number of the step that ended last of those it needed, 0 for none. `problem`
    is empty where it went well. Of a decision, `moment` names its input and `actions` counts what
    came of it.
    """

    number: int
    task: str
    began_ms: int
    ended_ms: int = 0
    resource: str = ""
    node: str = ""
    why: str = ""
    problem: str = ""
    waited_for: int = 0
    moment: int = 0
    actions: int = 0


class Outage(Struct, frozen=True, kw_only=True):
    """A time in which a resource ran nowhere or, with `is_promotion`, was promoted nowhere.

    `ended_ms` is 0 where it was not back when its episode ended; the episode that brings it back
    has the whole outage. `node` is where it came back. `expected_ms` is the length that was
    expected when it was decided, None where too little was measured. `ended_in` is not stored: a
    listing sets it to the name of the later episode that brought the service back.
    `is_upper_bound`: this node was down meanwhile, and counts from when it last knew it to run.
    `is_length_unknown`: another node may have run it for most of that time, so no length is shown.
    `is_planned`: a command began it in an earlier episode, and nothing is known to have failed.
    """

    resource: str
    began_ms: int
    ended_ms: int = 0
    is_promotion: bool = False
    node: str = ""
    expected_ms: int | None = None
    ended_in: str = ""
    is_upper_bound: bool = False
    is_length_unknown: bool = False
    is_planned: bool = False

    @property
    def service(self) -> str:
        """What was away, as it is shown."""
        return f"{self.resource} (promoted)" if self.is_promotion else self.resource


class ServiceEffect(Struct, frozen=True, kw_only=True):
    """What an episode did to a service that `service add` has made.

    `resources` has the main one first. The service is up without its `timers`. `places` are the
    nodes on which it served in turn. `troubles` are clauses whose subject is the service.
    """

    service: str
    resources: tuple[str, ...]
    timers: tuple[str, ...] = ()
    was_up: bool = False
    is_up: bool = False
    places: tuple[str, ...] = ()
    troubles: tuple[str, ...] = ()
    is_fault: bool = False

    def has(self, outage: Outage) -> bool:
        """Say whether an outage is one of this service."""
        return base_name(outage.resource) in self.resources


class StandbyChange(Struct, frozen=True, kw_only=True):
    """A service's server was started or stopped on a node, while the service ran on another."""

    service: str
    resource: str
    node: str
    is_started: bool


class Episode(Struct, frozen=True, kw_only=True):
    """All from a cause until the cluster was at rest again; `ended_ms` is 0 until then.

    `kind` is that of its first cause. `phases` has for each task how long at least one step of it
    was under way, in ms. `deeds` says in a few words what was done. `is_cut`: this node did not see
    its end. Without `had_quorum` this node cannot know what the others did.
    """

    number: int
    key: str = ""
    """The place in the cluster's log at which it began: the same on all nodes that saw it."""
    kind: str
    began_ms: int
    ended_ms: int = 0
    causes: tuple[HistoryEvent, ...] = ()
    deeds: tuple[str, ...] = ()
    outages: tuple[Outage, ...] = ()
    client_outages: tuple[Outage, ...] = ()
    """As end-to-end checks saw them. They have ended, and their `node` is the one that checked."""
    phases: tuple[tuple[str, int], ...] = ()
    steps: tuple[Step, ...] = ()
    had_quorum: bool = True
    is_cut: bool = False
    effects: tuple[ServiceEffect, ...] = ()
    standbys: tuple[StandbyChange, ...] = ()
    left_running: tuple[str, ...] = ()
    """The resources that a node has left without stopping them. Nobody watches them any more."""

    @property
    def has_fault(self) -> bool:
        """Whether something broke."""
        has_cause = any(each.kind in FAULT_KINDS for each in self.causes)
        return has_cause or any(each.is_fault for each in self.effects)

    @property
    def has_outage(self) -> bool:
        """Whether something was down, or a database acknowledged no commit."""
        troubles = (one for each in self.effects for one in each.troubles)
        is_held = any(each.startswith(HELD_COMMITS) for each in troubles)
        return is_held or bool(self.outages or self.client_outages)

    @property
    def decisions(self) -> tuple[Step, ...]:
        """Those of its steps that are decisions."""
        return tuple(step for step in self.steps if step.task == DECIDE)


class Entry(Struct, frozen=True, kw_only=True):
    """One line of the history as people read it. It is not stored.

    `parts` are its episodes with their names, and `whole` sums them up.
    """

    name: str
    whole: Episode
    parts: tuple[tuple[str, Episode], ...]


def joined_spans(spans: Iterable[tuple[int, int]]) -> list[tuple[int, int]]:
    """Return the beginnings and ends of periods in order, with those that overlap made one."""
    found: list[tuple[int, int]] = []
    for began_ms, ended_ms in sorted(spans):
        if found and began_ms <= found[-1][1]:
            found[-1] = (found[-1][0], max(found[-1][1], ended_ms))
        else:
            found.append((began_ms, ended_ms))
    return found


class Fencing(Struct, frozen=True, kw_only=True):
    """When a node was fenced, and why. `reason` is a clause that can follow "because".

    `incident` is what `history show` takes. `resource` is the one whose failure was the reason.
    `reset` is a clause with what the node itself has said about that after its boot.
    """

    node: str
    time_ms: int
    reason: str
    incident: str
    resource: str = ""
    reset: str = ""


class Moment(Struct, frozen=True, kw_only=True):
    """All that a node knew at one time: `configuration` is the `<cib>` without status."""

    configuration: bytes
    status: ClusterStatus


class Version(Struct, frozen=True, kw_only=True):
    """A configuration, and when this node first saw it. It is read from a `KeptConfiguration`."""

    time_ms: int
    document: bytes


class Span(Struct, frozen=True, kw_only=True):
    """A time of which a node has every moment."""

    began_ms: int
    ended_ms: int


class Timings(Struct, frozen=True, kw_only=True):
    """What the last runs of each task took, in ms: by resource and by agent, then by task.

    An agent is named as `ocf:heartbeat:apache`. Fencing stands under the name of its target.
    """

    of_resources: dict[str, dict[str, list[int]]] = {}
    of_agents: dict[str, dict[str, list[int]]] = {}

    def find_ms(self, task: str, *, resource: str = "", agent: str = "") -> int | None:
        """Return the median of the resource's runs, else of its agent's; None without any."""
        runs = self.of_resources.get(base_name(resource), {}).get(task)
        runs = runs or self.of_agents.get(agent, {}).get(task)
        return sorted(runs)[len(runs) // 2] if runs else None
