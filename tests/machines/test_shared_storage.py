"""The GFS2 example of `docs/storage.md` through a power cut.

All agents and scripts are the distribution's, unchanged, on machines where Paceline is installed.
"""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from on_machines import boots, cluster_of_machines, done, wait_for, wait_until

from paceline.lab.lab import Lab, Member

pytestmark = pytest.mark.machines

PAGE = Path(__file__).resolve().parents[2] / "docs/storage.md"


@pytest.fixture(scope="module")
def cluster() -> Iterator[Lab]:
    with cluster_of_machines() as made:
        yield made


@pytest.fixture
def lab(cluster: Lab) -> Iterator[Lab]:
    """The cluster; afterwards all stops cleanly, and it is configured as it was."""
    one = cluster.nodes[0]
    done(one, "pcs cluster cib >/root/before.xml; sync")
    yield cluster
    wait_for(one, "crm_mon -1", r"Online: \[ worker1 worker2 \]")
    done(one, "pcs property set stop-all-resources=true; crm_resource --wait")
    status = done(one, "crm_mon -1; pcs cluster cib-push /root/before.xml --config --wait")
    assert "Failed" not in status, status


def examples(heading: str) -> list[str]:
    """Return the commands that the page has below a heading, block by block."""
    section = PAGE.read_text().split(f"\n## {heading}")[1].split("\n## ")[0]
    return re.findall(r"^```sh\n(.*?)^```", section, re.MULTILINE | re.DOTALL)


class Writer:
    """Writes 1, 2, ... on a machine, each by a command; remembers which of them succeeded."""

    def __init__(self, node: Member, command: str, notes: Path) -> None:
        self._notes = notes
        script = f"for i in $(seq 10000); do {command} || exit; echo $i; sleep 0.2; done"
        with open("/dev/null", "r+b") as nothing, notes.open("wb") as out:
            files = (nothing.fileno(), out.fileno(), nothing.fileno())
            self.running = node.begin(["sh", "-c", script], files=files)

    def acknowledged(self) -> set[str]:
        return set(self._notes.read_text().split())

    def wait_for_more(self) -> None:
        wanted = len(self.acknowledged()) + 10
        wait_until(lambda: len(self.acknowledged()) >= wanted, f"more writes in {self._notes}")


@contextmanager
def power_cut(lab: Lab, node: Member) -> Iterator[None]:
    """Take a machine's power. By the end its one fencing has switched it on again, and no other."""
    other = next(each for each in lab.nodes if each.name != node.name)
    done(other, "pcs stonith history cleanup")
    before = boots(lab, node.name), boots(lab, other.name)
    lab.crash(node.name)
    yield
    wait_for(other, "crm_mon -1", r"Online: \[ worker1 worker2 \]")
    (fencing,) = re.findall(
        r".*able to.*", done(other, "crm_resource --wait; stonith_admin -H '*'")
    )
    assert f"was able to reboot node {node.name} on behalf of paceline" in fencing
    assert (boots(lab, node.name) - 1, boots(lab, other.name)) == before


def test_gfs2_goes_on_after_one_fencing_and_loses_nothing(lab: Lab, tmp_path: Path) -> None:
    one, two = lab.nodes
    done(one, examples("GFS2")[0])
    append = "echo {}-$i | dd of=/srv/shared/log oflag=append conv=notrunc,fsync"
    lost, left = (
        Writer(each, append.format(each.name), tmp_path / each.name) for each in lab.nodes
    )
    with lost.running, left.running:
        lost.wait_for_more()
        left.wait_for_more()
        with power_cut(lab, one):
            wait_for(two, "dlm_tool dump", r"fence result 1 pid \d+ result 0")
            left.wait_for_more()
    told = {f"{one.name}-{number}" for number in lost.acknowledged()}
    told |= {f"{two.name}-{number}" for number in left.acknowledged()}
    for node in lab.nodes:
        assert told <= set(done(node, "cat /srv/shared/log").split())
