"""An idle node runs three processes, and starts the others when they are needed."""

import sys
from collections.abc import Iterator

import pytest
from real_things import run, settle
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until

import paceline
from paceline.lab.cluster import set_up
from paceline.lab.lab import Member

pytestmark = [pytest.mark.lab, pytest.mark.long]

HEALTH = "curl -sk --max-time 60 https://127.0.0.1:2224/health"
MAIN = "$(pgrep -of '[p]aceline.api')"
NEW_MODULES = """
import os, sys
import paceline.api.main
from paceline.api.warm_up import warm_up
from paceline.commands.dispatch.run import Session, run_words
from paceline.runtime.wiring import make_ports

class Terminal:
    out = err = staticmethod(len)

warm_up(os.environ)
before = set(sys.modules)
session = Session(program="pcs", user="root", cwd="/", environment=dict(os.environ))
for line in sys.argv[1:]:
    assert run_words(line.split(), session=session, terminal=Terminal(), make_ports=make_ports) == 0
print(*sorted(set(sys.modules) - before))
"""


@pytest.fixture(scope="module")
def node() -> Iterator[Member]:
    with CheckedLab("idle", nodes=1) as lab:
        set_up(lab, lambda line: None)
        node = lab.nodes[0]
        run(node, "pcs property set stonith-enabled=false")
        run(node, "pcs resource create web ocf:heartbeat:Dummy")
        settle(node)
        yield node


def count(node: Member, pattern: str) -> int:
    return len(node.shell(f"pgrep -f '{pattern}'").out.split())


def api_processes(node: Member) -> int:
    return count(node, "[p]aceline.api")


def wait_for_event(node: Member, text: str) -> None:
    line = "paceline events --output-format=json"
    wait_until(lambda: text in run(node, line), lambda: run(node, line))


def test_the_frequent_commands_need_no_further_module(node):
    lines = ("status", "status --full", "overview", "monitoring metrics", "monitoring health")
    assert node.run([sys.executable, "-c", NEW_MODULES, *lines]).check().out.split() == []


@pytest.mark.timeout(900)
def test_rare_parts_end_and_return(node):
    def is_at_rest() -> bool:
        return api_processes(node) == 1 and not count(node, "[a]dapters.history.worker")

    main = run(node, f"echo {MAIN}")
    wait_until(is_at_rest, lambda: run(node, "ps axf"), seconds=480)
    assert run(node, f"for n in 1 2 3; do {HEALTH} & done; wait").split() == ["well"] * 3
    run(node, "pcs resource disable web")
    wait_for_event(node, "target-role")
    run(node, "pcs resource meta web target-role= paceline-check=tcp://127.0.0.1:9")
    wait_for_event(node, "check-doubted")
    run(node, "pcs resource meta web paceline-check=")
    assert run(node, f"echo {MAIN}") == main


def test_the_service_loads_itself_anew_when_its_files_are_replaced(node):
    run(node, HEALTH)
    main, parts = run(node, f"echo {MAIN}"), set(run(node, f"pgrep -P {MAIN}").split())
    run(node, f"cp {paceline.__file__} /tmp/new && mount --bind /tmp/new {paceline.__file__}")

    def has_new_parts() -> bool:
        now = set(node.shell(f"pgrep -P {MAIN}").out.split())
        return bool(now) and not now & parts

    wait_until(has_new_parts, lambda: run(node, "ps axf"))
    assert run(node, HEALTH).strip() == "well"
    assert run(node, f"echo {MAIN}") == main


@pytest.mark.expects("paceline-api")
def test_no_part_outlives_the_main_process(node):
    run(node, HEALTH)
    parts = run(node, f"pgrep -d, -P {MAIN}").strip()
    run(node, f"kill -9 {MAIN}")
    wait_until(lambda: not node.shell(f"ps -o stat= -p {parts} | grep -v Z").out, lambda: parts)
