"""The first screen of `paceline overview` names each trouble's impact and cause, and its cure.

The troubles are in `troubles.py`. They share one cluster of three nodes with IPMI fencing.
`--long` runs a few. All take 15 minutes: `./dev test --everything tests/lab/test_troubles.py`.
"""

import json
import re
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import pytest
from tests.harness.labs import CheckedLab
from tests.harness.waiting import wait_until
from troubles import ALL_ONLINE, TROUBLES, Step, Trouble

from paceline.commands.dispatch.rendering import with_program
from paceline.lab.cluster import fence_device_command, set_up

pytestmark = [pytest.mark.lab, pytest.mark.long]

SCREEN_LINES = 24
WAIT_SECONDS = 120
BASE = "/root/base.xml"
STATUS_PAGE = "<Location /server-status>\nSetHandler server-status\n</Location>\n"
TIDY = """
    for each in /usr/sbin/nginx /srv/t/data; do ! mountpoint -q $each || umount -l $each; done
    rm -rf /srv/t /srv/agents/shop; mkdir /srv/t
"""
Concern = dict[str, Any]
T = TypeVar("T")


class Cluster:
    """The shared lab, with a fence device for each node."""

    def __init__(self, lab: CheckedLab) -> None:
        self.lab = lab
        set_up(lab, lambda line: None)
        devices = (fence_device_command(node) for node in lab.spec.node_names)
        self.run("\n".join(devices) + " pcmk_monitor_timeout=10s")
        self.run(f"crm_resource --wait; pcs cluster cib >{BASE}")
        lab.node("worker2").write_text("/etc/httpd/conf.d/status.conf", STATUS_PAGE)

    def restore(self) -> None:
        self.wait(lambda: self.succeeds(ALL_ONLINE, "worker1"), "all nodes are online")
        self.run(f"""
            crm_resource --wait
            pcs cluster cib-push {BASE} --config; crm_resource --wait
            crm_resource --cleanup; crm_resource --wait
        """)

    def run(self, script: str, node: str = "worker1") -> str:
        done = self.lab.node(node).shell(f"set -e\n{script}", timeout_s=2 * WAIT_SECONDS)
        assert done.is_ok, f"{script}\n{done.out}{done.err}"
        return done.out

    def succeeds(self, script: str, node: str) -> bool:
        is_on = self.lab.state.power(node) == "on"
        return is_on and self.lab.node(node).shell(script, timeout_s=WAIT_SECONDS).is_ok

    def do(self, step: Step) -> None:
        if isinstance(step, str):
            self.run(step, "worker2")
        else:
            step(self.lab)

    def create(self, trouble: Trouble) -> None:
        """Create the service and its constraint in one step."""
        where = "rule score=-INFINITY '#uname' ne worker2"
        self.run(f"""
            pcs cluster cib >/root/new.xml
            pcs -f /root/new.xml resource create shop {trouble.service} --force
            pcs -f /root/new.xml constraint location shop \\
                {where if trouble.is_pinned else "prefers worker2=50"}
            pcs cluster cib-push /root/new.xml --config
            crm_resource --wait
        """)

    def screen(self) -> str:
        return "\n".join(self.run("paceline overview").splitlines()[:SCREEN_LINES])

    def concerns(self) -> list[Concern]:
        """Return the problems, with their commands as the screen names them."""
        overview = with_program(self.run("paceline overview --json"), "paceline")
        return list(json.loads(overview)["concerns"])

    def wait(self, find: Callable[[], T | None], what: str) -> T:
        return wait_until(find, lambda: f"{what}\n{self.screen()}")


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with CheckedLab("trouble", nodes=3, controllers=True) as lab:
        yield Cluster(lab)


def unwrapped(text: str) -> str:
    return " ".join(text.replace("\\\n", " ").split())


def cures(concern: Concern) -> list[dict[str, str]]:
    """Return the advice about the cause. After a failed fencing, the confirmation precedes it."""
    return [each for each in concern["remedies"] if not each["is_first"]]


def find_explained(cluster: Cluster, trouble: Trouble) -> Concern | None:
    """Return the problem, once the first screen shows its impact, cause and first advice."""
    screen = cluster.screen()
    for block in screen.split("\n\n"):
        text = unwrapped(block)
        if all(re.search(each, text) for each in (trouble.impact, trouble.cause, trouble.advice)):
            for concern in cluster.concerns():
                first = next(iter(cures(concern)), {"text": "?", "command": ""})
                shown = (concern["title"], first["text"], first["command"])
                is_first = re.search(trouble.advice, f"{first['text']} {first['command']}")
                if is_first and all(unwrapped(each) in text for each in shown):
                    print(screen)
                    return concern
    return None


def follow_first_advice(cluster: Cluster, trouble: Trouble, concern: Concern) -> None:
    """Run its command. If it has none that acts, do what it says, and the cleanup after that."""
    first, *rest = cures(concern)
    assert not first["warning"]
    needs_value = re.search("=[A-Z]+$", first["command"])
    if first["command"] and not needs_value:
        named = re.match(r"On (worker\d)", first["text"])
        cluster.run(first["command"], named[1] if named else "worker1")
        if "this shows" not in first["text"]:
            return
    step = trouble.by_hand
    assert step, f"the advice has no command: {first['text']}"
    if isinstance(step, str) and (pid := re.search(r"pid (\d+)", first["text"])):
        step = step.format(pid=pid[1])
    cluster.do(step)
    for each in rest:
        if each["text"].startswith("After the fix"):
            cluster.run(each["command"])


def as_case(trouble: Trouble) -> object:
    marks = [] if trouble.is_in_long_suite else [pytest.mark.extra]
    marks += [pytest.mark.expects("node loss")] if trouble.is_fenced else []
    return pytest.param(trouble, id=re.sub(r"\W+", "-", trouble.name), marks=marks)


@pytest.mark.parametrize("trouble", [as_case(each) for each in TROUBLES])
def test_overview_names_impact_and_cause_and_its_first_advice_cures(
    cluster: Cluster, trouble: Trouble
) -> None:
    cluster.run(TIDY, "worker2")
    for step in trouble.before:
        cluster.do(step)
    if trouble.service:
        cluster.create(trouble)
    for step in trouble.after:
        cluster.do(step)

    concern = cluster.wait(lambda: find_explained(cluster, trouble), "impact, cause and advice")
    follow_first_advice(cluster, trouble, concern)
    if trouble.is_fenced:
        cluster.lab.boot_fenced("worker2")

    cluster.wait(lambda: cluster.succeeds(trouble.works, trouble.works_on), trouble.works)
    cluster.wait(
        lambda: (
            not any(
                each["id"] == concern["id"] or each["level"] == "broken"
                for each in cluster.concerns()
            )
        ),
        "the problem is gone",
    )
    cluster.restore()
