"""The page in labs of their own: during the demo, and on a host that knows a second cluster."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from browser import Browser
from tests.harness.labs import CheckedLab, need_lab

from paceline.lab import cluster
from paceline.lab.demo import story
from paceline.lab.demo.main import make_scene
from paceline.lab.demo.scene import PASSWORD
from paceline.lab.demo.troubles import find_active, other_node
from paceline.lab.page import PageDoors

pytestmark = [pytest.mark.lab, pytest.mark.long]


@pytest.fixture
def page(tmp_path: Path) -> Iterator[Browser]:
    need_lab()
    with closing(Browser(tmp_path)) as opened:
        yield opened
        assert not opened.faults


def test_page_alone_tells_what_happened_in_the_demo(page: Browser) -> None:
    with CheckedLab("shown", nodes=2) as lab, lab.booting_at_once(), PageDoors(lab, 0) as doors:
        scene = make_scene(lab)
        *before, fail_over, _remote_node = story.CHAPTERS
        for chapter in before:
            chapter(scene)
        lost = find_active(scene)
        left = other_node(lost)
        page.call("Page.navigate", url=doors.urls[left])
        page.sign_in("hacluster", PASSWORD)
        page.sees(f"#nodes [aria-label={lost}]", "WebService.*started")
        fail_over(scene)
        page.sees(f"#nodes [aria-label={left}]", "WebService.*started")
        page.sees("#picture", f"{lost} was fenced on .*has rejoined")
        page.sees(".happening", f"{lost} was lost.*fenced")
        page.picture("demo")
        page.look_like(1200, 800, "dark")
        page.click(".happening", f"{lost} was lost.*fenced.*WebService")
        # If the fenced node is back early, WebService waits for its probe, in the next episode.
        page.sees(
            "#detail", f"fence {lost}.*start VirtualIP on {left}.*REASONS.*It must leave {lost}"
        )
        page.picture("episode")
        page.click("#sections a", "History")
        page.sees(".happening", "WebService failed to start")
        # Of its own power cut this node knows from the other.
        page.click(".happening", f"{left} was lost.*WebService")
        page.sees("#detail", f"start WebService on {lost}")


def test_clusters_stand_side_by_side(page: Browser) -> None:
    with CheckedLab("sides", nodes=2) as lab, PageDoors(lab, 0) as doors:
        cluster.set_password(lab)
        auth = f"pcs host auth -u hacluster -p {cluster.PASSWORD}"
        lab.shell_everywhere(
            f"{auth} $HOSTNAME && pcs cluster setup of-$HOSTNAME $HOSTNAME --start --enable --wait"
            " && pcs property set stonith-enabled=false"
            " && pcs resource create Job-$HOSTNAME ocf:heartbeat:Dummy --wait"
        )
        lab.nodes[0].shell(f"{auth} worker2").check()
        page.call("Page.navigate", url=doors.urls["worker1"])
        page.sign_in("hacluster", cluster.PASSWORD)
        page.sees(
            "#others", "of-worker1.*No problems found.*of-worker2.*No problems found.*Job-worker2"
        )
        page.picture("clusters")
        lab.crash("worker2")
        assert "Job-worker2" not in page.sees("#others", "Unable to communicate with worker2")
