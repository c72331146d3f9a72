"""The table of what a write can make the cluster do, and the right that each effect needs.

Being allowed to write an element is not always enough: an alert names a program, an attribute
powers a node off. Effects are found by comparing the state before and after a change, with
templates, references, tags and defaults resolved, so it does not matter which tool made it.
`docs/reference/security.md` shows this table; a test keeps the two equal.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property, partial

from paceline.cib.access import acl, effect_facts
from paceline.cib.access.acl import Access, Permission, View
from paceline.cib.access.effect_facts import Fact, State
from paceline.cib.access.needs import Need
from paceline.cib.access.own_names import FEATURES, Feature, Place
from paceline.cib.features import acknowledgements
from paceline.cib.options.cluster_options import ACKNOWLEDGED
from paceline.cib.tree import find_section


@dataclass(frozen=True, kw_only=True)
class Change:
    """A change that somebody with these permissions asks for.

    `own_resources` are those whose agents ask, from a remote node.
    """

    before: State
    after: State
    permissions: Collection[Permission]
    user: str = ""
    own_resources: Collection[str] = ()

    @cached_property
    def view(self) -> View:
        """The author's access to the configuration as it is."""
        return View(self.before.root, self.permissions)

    def has(self, need: Need) -> bool:
        """Say whether the author has this right, for whichever resource it is needed."""
        root = self.before.root
        if need in (Need.READ_ALL, Need.ITS_RESOURCE, Need.EVERYTHING):
            wanted = Access.READ if need is Need.READ_ALL else Access.WRITE
            return acl.has_all(root, self.permissions, wanted)
        if need is Need.NO_MORE:
            return True
        section = find_section(root, "acls" if need is Need.ACLS else "resources")
        return section is not None and self.view.may(section, Access.WRITE)

    def may_write(self, resource: str) -> bool:
        """Say whether the author may write a primitive, or create it if there is none."""
        if resource in self.own_resources:
            return True
        primitives = self.before.root.iterfind("configuration/resources//primitive")
        found = next((each for each in primitives if each.get("id") == resource), None)
        return self.has(Need.RESOURCES) if found is None else self.view.may(found, Access.WRITE)


Finder = Callable[[Change], Iterable[str]]
"""Yields what a change does that has an effect, as the end of "has no permission to ..."."""
Facts = Callable[[State], Iterable[Fact]]


@dataclass(frozen=True, slots=True, kw_only=True)
class Effect:
    """One row: the writes that have the effect, the effect, the right, and how to detect it."""

    write: str
    effect: str
    need: Need
    finders: tuple[Finder, ...] = ()


def _compare(facts: Facts, *, if_added: bool, if_removed: bool) -> Finder:
    def by_name(state: State) -> dict[str, list[object]]:
        found: dict[str, list[object]] = {}
        for name, value in facts(state):
            found.setdefault(name, []).append(value)  # a forced change may repeat an id
        return found

    def find(change: Change) -> Iterator[str]:
        old, new = by_name(change.before), by_name(change.after)
        for name in {**old, **new}:
            if name not in new:
                counts = if_removed
            else:
                counts = old[name] != new[name] if name in old else if_added
            if counts:
                yield name

    return find


def _any_change(facts: Facts) -> Finder:
    return _compare(facts, if_added=True, if_removed=True)


def _added_or_changed(facts: Facts) -> Finder:
    return _compare(facts, if_added=True, if_removed=False)


def _changed(facts: Facts) -> Finder:
    return _compare(facts, if_added=False, if_removed=False)


def _own_changes(feature: Feature, change: Change) -> Iterable[str]:
    """Find the changes to a feature's names. Meta attributes may go with their resource."""
    kept = {"", *(each.resource.id for each in change.after.resources)}

    def facts(state: State) -> Iterator[Fact]:
        for each in (one for one in state.own_values if one.feature is feature):
            is_deleted = each.declared.place is Place.META and each.resource not in kept
            is_permitted = feature.need is Need.ITS_RESOURCE and change.may_write(each.resource)
            if not (is_deleted or is_permitted):
                yield f"change {each.label}", (each.text, each.conditions)

    return _compare(facts, if_added=True, if_removed=not feature.is_free_to_remove)(change)


def _forged_acknowledgements(change: Change) -> Iterable[str]:
    def facts(state: State) -> Iterator[Fact]:
        for stored in (each for each in state.own_values if each.declared.name == ACKNOWLEDGED):
            with suppress(ValueError):  # Such a value acknowledges nothing.
                for name, one in acknowledgements.parse(stored.text).items():
                    if one.user != change.user:
                        yield f"acknowledge '{name}' as '{one.user}'", one
                    elif acknowledgements.lasts_too_long(one, state.status.now_ms):
                        yield f"acknowledge '{name}' for more than a year", one

    return _added_or_changed(facts)(change)


def _turns_acls_off(change: Change) -> Iterator[str]:
    if acl.turns_off(change.before.root, change.after.root):
        yield "turn access control lists off"


def _shifts_permissions(change: Change) -> Iterator[str]:
    if change.after.root is not change.before.root:
        shifted = acl.shifted_permissions(change.before.root, change.after.root, change.view)
        yield from (f"make {each}" for each in shifted)


def _redirects_references(change: Change) -> Iterator[str]:
    """Find an `id-ref` that gets another target because its id is added, repeated or removed."""
    roots = change.before.root, change.after.root
    old, new = ({each.get("id-ref") for each in root.iterfind(".//*[@id-ref]")} for root in roots)
    if kept := old & new:
        had, has = (Counter(each.get("id") for each in root.iter()) for root in roots)
        for name in sorted(filter(None, kept)):
            if had[name] != has[name]:
                yield f"change what the id-ref '{name}' refers to"


EFFECTS: tuple[Effect, ...] = (
    # Programs and their environment
    Effect(
        write="add or change an alert that names a program, or its recipients and options",
        effect="runs that program as hacluster, who is not subject to ACLs",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.alert_programs),),
    ),
    Effect(
        write="add or change a resource or template whose agent is given by a path, other than "
        "its `target-role`, `is-managed` and `maintenance`",
        effect="runs that file as root",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.agents_by_path),),
    ),
    Effect(
        write="add a bundle, or change its image, command, options, network or storage",
        effect="runs a container as root, with the host's files and ports",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.containers),),
    ),
    Effect(
        write="set the parameter `trace_file` or `trace_dir`",
        effect="makes the agent write there as root",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.trace_files),),
    ),
    Effect(
        write="change the agent of an existing resource",
        effect="chooses a program that runs as root, as creating a resource does",
        need=Need.RESOURCES,
        finders=(_changed(effect_facts.agents),),
    ),
    # Power
    Effect(
        write="set or delete the node attribute `terminate` or `shutdown`",
        effect="fences the node, or takes it out of the cluster",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.power_attributes),),
    ),
    Effect(
        write="set or delete a node attribute that begins with `#`, except `#health...`",
        effect="changes the node's identity in rules, or whether it is unfenced",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.internal_attributes),),
    ),
    Effect(
        write="add, change, disable or remove a fence device or a fencing level; set `provides`, "
        "or a node attribute that a level selects by; ban a fence device from a node",
        effect="decides which machine is powered off or on, and sets a fence agent's environment",
        need=Need.EVERYTHING,
        finders=(
            _any_change(effect_facts.fencing_setup),
            _added_or_changed(effect_facts.barred_fence_devices),
        ),
    ),
    Effect(
        write="change `stonith-enabled`, `stonith-action`, `stonith-watchdog-timeout` (or their "
        "`fencing-` names), `have-watchdog`, `startup-fencing`, `node-pending-timeout`, or "
        "`no-quorum-policy` to or from `ignore`, `suicide`, `fence`",
        effect="decides whether and when nodes are fenced",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.fencing_properties),),
    ),
    Effect(
        write="set `on-fail=fence`, or add or change a constraint with `loss-policy=fence`",
        effect="turns a failure or the loss of a ticket into fencing",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.fencing_policies),),
    ),
    Effect(
        write="revoke a ticket with `loss-policy=fence`; declare a failure (`crm_resource --fail`) "
        "of a resource with `on-fail=fence`, or of a remote or guest node",
        effect="fences the nodes concerned",
        need=Need.EVERYTHING,
        finders=(_added_or_changed(effect_facts.fencing_triggers),),
    ),
    Effect(
        write="add, rename or remove a cluster node in `<nodes>`",
        effect="changes which machines are fenced when they are missing",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.node_entries),),
    ),
    # Data that leaves the cluster
    Effect(
        write="add or remove a remote or guest node, or change its address, port or `container`",
        effect="sends the parameters and secrets of resources to that address",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.remote_connections),),
    ),
    Effect(
        write="add or change a mail or webhook alert, or its recipients and options",
        effect="makes the nodes report every event to any address that they can reach",
        need=Need.READ_ALL,
        finders=(_added_or_changed(effect_facts.ready_alerts),),
    ),
    # Paceline's own properties and attributes
    *(
        Effect(write=x.write, effect=x.effect, need=x.need, finders=(partial(_own_changes, x),))
        for x in FEATURES
    ),
    Effect(
        write="store an acknowledgement in another user's name, or for more than a year",
        effect="hides who silenced a problem, or that it is due for review",
        need=Need.EVERYTHING,
        finders=(_forged_acknowledgements,),
    ),
    # Who may do what
    Effect(
        write="begin or end the hold of `paceline adopt`",
        effect="decides which software may run the cluster",
        need=Need.EVERYTHING,
        finders=(_any_change(effect_facts.adoption_hold),),
    ),
    Effect(
        write="add, repeat or remove an id that an `id-ref` refers to",
        effect="changes every element that has this reference",
        need=Need.EVERYTHING,
        finders=(_redirects_references,),
    ),
    Effect(
        write="turn `enable-acl` off",
        effect="makes every member of haclient an administrator",
        need=Need.ACLS,
        finders=(_turns_acls_off,),
    ),
    Effect(
        write="move, tag or edit something so that an element leaves a denial, or so that another"
        " permission starts or stops matching an element that you may not write",
        effect="changes who may do what",
        need=Need.ACLS,
        finders=(_shifts_permissions,),
    ),
    # What cannot be narrowed: these rows tell what an ordinary permission implies.
    Effect(
        write="write anything in `<acls>`",
        effect="can give the writer every right",
        need=Need.NO_MORE,
    ),
    Effect(
        write="create a resource, in `<resources>` or in a group",
        effect="**amounts to root on every node**: some installed agents run any command",
        need=Need.NO_MORE,
    ),
    Effect(
        write="change the parameters or operations of a resource",
        effect="runs its agent as root with these values: **amounts to root** if a parameter "
        "names a program or a file, as with most agents",
        need=Need.NO_MORE,
    ),
    Effect(
        write="change other meta attributes, properties and node attributes (`standby`), defaults, "
        "constraints, tags or tickets; clean up; remove a resource or an alert",
        effect="starts, stops and moves resources, also to remote nodes. A stop that fails or "
        "times out, for example by a short default timeout, fences its node",
        need=Need.NO_MORE,
    ),
)


def find_unpermitted(change: Change) -> str:
    """Return the first effect that the author has no right to, in words; "" if there is none.

    The text continues "has no permission to". Raises ValueError for an unreadable configuration.
    """
    lacking = [need for need in Need if not change.has(need)]
    for row in (each for each in EFFECTS if each.need in lacking):
        for what in (each for finder in row.finders for each in finder(change)):
            return f"{what}: that {row.effect}, so it needs {row.need.value}"
    return ""
