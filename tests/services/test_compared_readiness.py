"""Which differences between nodes are obstacles, which are hints, and from when on."""

import pytest
from msgspec.structs import replace

from paceline.model.service.readiness import Connection, Firewall, Readiness, Setup
from paceline.services.readiness import (
    find_avoided,
    find_differences,
    find_hints,
    find_obstacles,
    judge_ports,
    with_seen,
)


def result(node, **facts):
    return Readiness(resource="web", node=node, is_active=node == "a", **facts)


def to(node, answer, port=80, **more):
    is_answered, is_reset = answer != "nothing", answer == "reset"
    return Connection(node=node, port=port, is_answered=is_answered, is_reset=is_reset, **more)


@pytest.mark.parametrize(
    ("active", "standby", "is_warm", "verdict"),
    [
        ("accepted", "reset", False, Firewall.OPEN),
        ("accepted", "reset", True, Firewall.BLOCKED),
        ("accepted", "nothing", False, Firewall.BLOCKED),
        ("nothing", "nothing", False, Firewall.FILTERED),
        ("reset", "reset", True, Firewall.FILTERED),
        ("nothing", "accepted", True, Firewall.OPEN),
    ],
)
def test_port_is_blocked_only_if_that_of_the_active_node_is_not(active, standby, is_warm, verdict):
    from_b = (to("a", active), to("a", "accepted", is_virtual=True))
    a = result("a", ports=((80, True),), connections=(to("b", standby),))
    b = result("b", ports=((80, is_warm),), connections=from_b)
    assert [*judge_ports(b, [a, b])] == [(80, verdict)]
    assert find_avoided([a, b], "web") == ({"b"} if verdict is Firewall.BLOCKED else set())


def test_closed_https_port_is_named():
    tried = (to("a", "accepted", is_virtual=True), to("a", "nothing", 443, is_virtual=True))
    results = [result("a", ports=((80, True), (443, True))), result("b", connections=tried)]
    assert "port 443 of a" in find_hints(results, "web")["a"][0].text


@pytest.mark.parametrize(
    ("is_serving", "has_page", "is_hint"),
    [(True, True, True), (False, False, True), (False, True, False)],
)
def test_missing_folder_is_a_hint_if_the_site_may_work_without_it(is_serving, has_page, is_hint):
    results = [
        result("a", setup=Setup(folders=(("/x", True),), pages=(("/x", has_page),))),
        result("b", setup=Setup(folders=(("/x", False),), is_serving=is_serving)),
    ]
    assert bool(find_hints(results, "web")["b"]) is is_hint
    assert bool(find_avoided(results, "web")) is not is_hint


def test_difference_counts_once_both_nodes_have_seen_it():
    b = result("b", setup=Setup(files=(("/f", "1"),), backends=(("81", False),)), seen=())
    a = result("a", setup=Setup(files=(("/f", "2"),), backends=(("81", True),)))
    a = with_seen(a, [a, b])
    assert (find_differences(a, b), find_avoided([a, b], "web")) == ([], set())
    b = with_seen(b, [a, b])
    assert (find_differences(a, b), find_avoided([a, b], "web")) == (["/f"], {"b"})


def test_expired_certificate_marks_a_node_only_if_another_has_a_valid_one():
    a = result("a", setup=Setup(certificates=(("/c", 9),)))
    b = result("b", setup=Setup(certificates=(("/c", 1),)), expired=("/c",))
    assert find_avoided([a, b], "web") == {"b"}
    both = [replace(a, expired=("/c",)), b]
    assert all(find_obstacles(both, "web").values())
    assert not find_avoided(both, "web")
