"""Changes that no `service` command makes get no false sentence, and raise nothing."""

from paceline.cib.diff.compare import Thing
from paceline.history.intents import finder, updates
from paceline.history.intents.comparison import Configured, resource

BAN = {"rsc": "web", "node": "n2", "score": "-INFINITY"}


def service(name="web", **address):
    group = {"members": f"{name}-ip {name}-server", "meta paceline-service": name}
    return {
        resource(name): group,
        resource(f"{name}-ip"): {"type": "IPaddr2", "ip": "10.0.0.1"} | address,
        resource(f"{name}-server"): {"type": "apache"},
    }


def location(name, facts):
    return {Thing("location constraint", name): facts}


def told(before, after):
    found = finder.find_intents(Configured(before, {}), Configured(after, {}))
    return [each.done for each in found.intents]


def test_each_service_looks_only_at_its_own_constraints(monkeypatch):
    before, bans, looked_at = {}, {}, []
    for name in (f"s{number}" for number in range(50)):
        before |= service(name)
        bans |= location(f"location-{name}-n2", BAN | {"rsc": name})
    is_ban = updates.is_ban
    monkeypatch.setattr(updates, "is_ban", lambda *x: looked_at.append(x) or is_ban(*x))
    assert len(told(before, before | bans)) == len(bans)
    assert len(looked_at) <= 3 * len(bans)


def test_constraint_without_attributes_is_no_intent():
    assert told(service(), service() | location("empty", {})) == []
