"""Changes that no `service` command makes get no false sentence, and raise nothing."""

import pytest

from paceline.cib.diff.compare import Thing
from paceline.display.history import CHANGED, episode_words
from paceline.history.intents import finder, updates
from paceline.history.intents.comparison import Configured, resource
from paceline.model.history import Episode, HistoryEvent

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


@pytest.mark.parametrize(
    ("name", "facts", "sentences"),
    [
        ("location-web-n2", BAN, ["kept web off n2"]),
        ("location-web-n2", BAN | {"role": "Promoted"}, []),
        ("location-web-None", {"rsc": "web", "score": "-INFINITY"}, []),
    ],
)
def test_only_a_whole_ban_keeps_a_service_off_a_node(name, facts, sentences):
    assert told(service(), service() | location(name, facts)) == sentences


def test_ban_that_goes_with_its_node_does_not_let_the_service_run_there():
    node = {Thing("node", "n2"): {}}
    before = service() | node | location("location-web-n2", BAN)
    assert told(before, service() | node) == ["let web run on n2"]
    assert told(before, service()) == []


def test_service_whose_resources_stay_was_neither_removed_nor_added():
    ungrouped = service()
    group = ungrouped.pop(resource("web"))
    assert told(service(), ungrouped) == []
    assert told(service(), ungrouped | {resource("renamed"): group}) == []
    assert told(service(), {}) == ["removed the service web"]


@pytest.mark.parametrize("address", ["", "lrm://"])
def test_address_that_became_secret_or_is_set_elsewhere_has_not_changed(address):
    assert told(service(), service(ip=address)) == []


def test_new_interface_is_not_hidden_behind_a_new_address():
    assert told(service(nic="eth0"), service(ip="10.0.1.1", nic="eth1")) == [
        "changed the address of web from 10.0.0.1 to 10.0.1.1 on eth1"
    ]


def test_incident_does_not_end_with_a_start_that_was_taken_back():
    causes = tuple(
        HistoryEvent(time_ms=1, kind="configured", text=f"ann {CHANGED}", intents=(each,))
        for each in ("asked to stop web", "asked to start web", "asked to stop web")
    )
    episode = Episode(number=1, kind="configured", began_ms=1, causes=causes)
    assert episode_words(episode)[0].endswith("asked to start web, asked to stop web")
