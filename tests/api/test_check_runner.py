"""A checking node blames the service only for a request during which its own network worked."""

from types import SimpleNamespace

import pytest

from paceline.api import service_checks
from paceline.model.service.service_checks import Observer, ServiceCheck

CHECK = ServiceCheck(resource="web", url="http://127.0.0.1/", interval_ms=1)


@pytest.mark.parametrize(
    ("requests", "expected"),
    [
        ("ok fails fails ok", "passing failing passing"),
        ("ok unplugged fails ok", "passing"),
        ("ok unplugged unplugged fails ok", "passing cut-off passing"),
        ("ok unplugged unplugged fails fails ok", "passing cut-off failing passing"),
    ],
)
def test_cable_that_comes_back_raises_no_alarm(monkeypatch, requests, expected):
    """After a request that `fails`, the network answers."""
    todo, done, published = requests.split(), [], []

    def probe(*_, **__):
        if not todo:
            runner.stop()
        done.append(todo.pop(0) if todo else "ok")
        return "" if done[-1] == "ok" else "the connection timed out"

    def publish(_, result):
        state = "cut-off" if result.is_cut_off else "failing"
        published.append(state if result.problem else "passing")
        return True

    monkeypatch.setattr(service_checks, "probe", probe)
    neighbors = SimpleNamespace(is_cut_off_from=lambda _: done[-1] == "unplugged")
    runner = service_checks._Runner(CHECK, Observer(node="node2", check=CHECK), publish, neighbors)
    runner.follow(None, [{"node1"}], SimpleNamespace(local_node="node2", nodes=()))
    runner.thread.join()
    assert published == expected.split()
