"""Find the intents of a change: services that were added, removed, stopped, moved or synced."""

from collections.abc import Collection

from paceline.cib.diff.compare import Facts, Thing
from paceline.cib.features.synced_files import parse_generations
from paceline.cib.options.cluster_options import SYNCED
from paceline.cib.options.service_meta import SERVICE
from paceline.history.intents.comparison import (
    Comparison,
    Configured,
    ConfiguredService,
    resource,
    services_in,
)
from paceline.history.intents.updates import (
    Update,
    is_ban,
    is_failover_rule,
    is_needs_order,
    only_nodes,
)
from paceline.model.service.preference import preference_ids
from paceline.model.service.services import part_noun
from paceline.model.temporary_change import Purpose, parse_temporary_id
from paceline.model.values.booleans import is_true

_ROLE = "meta target-role"
_MAINTENANCE = "meta maintenance"
_TEMPORARY_ROLE = f"{_ROLE} (score INFINITY)"


def find_intents(before: Configured, after: Configured) -> Comparison:
    """Return the comparison, with all that can be said about services."""
    found = Comparison(before, after)
    for main in sorted(before.resuming - after.resuming):
        name = before.value(resource(main), f"meta {SERVICE}") or main
        found.tell("resume", f"the alerts for {name}")
    if not found.changed:
        return found
    were, are = services_in(before), services_in(after)
    for name in sorted(were | are):
        old, new = were.get(name), are.get(name)
        if old and new and (old.main, old.record.kind) == (new.main, new.record.kind):
            Update(found, old, new).tell()
            _tell_start_or_stop(found, old, new)
            _tell_maintenance(found, old, new)
            _tell_temporary_stops(found, new)
            _tell_temporary_constraints(found, new, {*old.parts, *new.parts})
        elif new and not old and new.main not in before.things:
            _tell_whole(found, "add", new)
        elif old and not new and all(found.is_removed(resource(each)) for each in old.parts):
            _tell_whole(found, "remove", old)
    _tell_syncs(found)
    return found


def _tell_whole(found: Comparison, verb: str, service: ConfiguredService) -> None:
    """A constraint of the user's own is not explained, unless it just goes with the service."""
    record, own = service.record, service.parts.keys()
    things = [*map(resource, own)]
    for thing, facts, named in found.constraints(own):
        is_inner = named <= own
        is_limit = is_ban(thing, facts) or bool(only_nodes(facts))
        is_usual = len(named) > 1 or is_limit or is_failover_rule(thing, facts)
        is_usual |= thing.name in preference_ids(service.main.name)
        if is_needs_order(thing, facts, own) or (is_inner and (is_usual or verb == "remove")):
            things.append(thing)
    what = " ".join(filter(None, ("the", record.kind, "service", record.name)))
    if verb == "add" and (addresses := ", ".join(service.addresses.values())):
        what += f" at {addresses}"
    found.tell(verb, what, found.whole(things))
    if verb == "add" and _is_stopped(service, record.resources):
        found.tell("stop", record.name, [(service.main, _ROLE)])


def _is_stopped(service: ConfiguredService, names: Collection[str]) -> bool:
    return all(service.parts[each].get(_ROLE) == "Stopped" for each in names)


def _tell_start_or_stop(found: Comparison, old: ConfiguredService, new: ConfiguredService) -> None:
    """A change of only some of its resources is no start or stop of the service."""
    tops, name = new.record.resources, new.record.name
    roles = [(resource(each), _ROLE) for each in tops]
    was_stopped = _is_stopped(old, old.record.resources)
    if _is_stopped(new, tops) and not was_stopped:
        found.tell("stop", name, roles)
    elif was_stopped and all(new.parts[x].get(_ROLE, "Started") == "Started" for x in tops):
        found.tell("start", name, roles)


def _tell_maintenance(found: Comparison, old: ConfiguredService, new: ConfiguredService) -> None:
    was, now = (
        [is_true(each.parts[x].get(_MAINTENANCE)) for x in each.record.resources]
        for each in (old, new)
    )
    settings = [(resource(each), _MAINTENANCE) for each in new.parts]
    if all(now) and not all(was):
        found.tell("put", f"{new.record.name} in maintenance", settings)
    elif all(was) and not any(now):
        found.tell("end", f"the maintenance of {new.record.name}", settings)


def _tell_temporary_stops(found: Comparison, service: ConfiguredService) -> None:
    for name in service.parts:
        setting = (resource(name), _TEMPORARY_ROLE)
        if not found.is_changed(*setting):
            continue
        is_top = name in service.record.resources
        subject = service.record.name if name == service.main.name else name
        if (purpose := found.after.stops.get(name)) is Purpose.RESTART:
            found.tell("restart", _part_text(service, name), [setting])
        elif purpose is Purpose.DELETE:
            is_whole = is_top and all(x in found.after.stops for x in service.record.resources)
            what = service.record.name if is_whole else name
            found.tell("stop", f"{what} before its removal", [setting])
        elif name in found.before.stops:
            found.tell("let", f"{subject} start again", [setting])


def _tell_temporary_constraints(
    found: Comparison, service: ConfiguredService, own: Collection[str]
) -> None:
    for thing, facts, _ in found.constraints(own):
        change, settings = parse_temporary_id(thing.name), found.whole([thing])
        if change is None or (name := facts.get("rsc", "")) not in own:
            continue
        subject = service.record.name if name == service.main.name else name
        if thing not in found.after.things:
            found.tell("remove", f"the temporary constraint of {subject}", settings)
        elif change.purpose is Purpose.MOVE:
            found.tell("move", _move_text(subject, facts), settings)
        elif change.purpose is Purpose.RESTART and "node" in facts:
            found.tell("restart", f"{_part_text(service, name)} on {facts['node']}", settings)
        elif change.purpose is Purpose.HOLD and "node" in facts:
            found.tell("keep", f"{subject} on {facts['node']} during a restart", settings)
        elif change.purpose is Purpose.COLD:
            found.tell("stop", f"{subject} on the standby nodes", settings)


def _part_text(service: ConfiguredService, name: str) -> str:
    owner = service.record.name
    if name == service.main.name:
        return owner
    noun = part_noun(owner, name.removesuffix("-clone"))
    return f"the {noun} of {owner}" if noun else name


def _move_text(subject: str, facts: Facts) -> str:
    what = f"the primary of {subject}" if facts.get("role") == "Promoted" else subject
    way = "away from" if facts.get("score", "").startswith("-") else "to"
    return f"{what} {way} {facts['node']}" if "node" in facts else what


def _tell_syncs(found: Comparison) -> None:
    setting = (Thing("properties", ""), SYNCED)
    if not found.is_changed(*setting):
        return
    try:
        old, new = (parse_generations(each or "{}") for each in found.values(*setting))
    except ValueError:
        return
    for name in sorted(old | new):
        if name not in new:
            found.tell("remove", f"the record of the last sync of {name}", [setting])
        elif new[name] != old.get(name):
            source = f" from {new[name].source}" * bool(new[name].source)
            what = f"the files of {name}{source} (generation {new[name].number})"
            found.tell("sync", what, [setting])
