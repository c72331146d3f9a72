"""A cluster and signed-in browsers for the tests of the web UI."""

import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from browser import Browser
from tests.harness.labs import CheckedLab

from paceline.lab import cluster
from paceline.lab.lab import Lab
from paceline.lab.page import PageDoors


@contextmanager
def web_lab(name: str, *, nodes: int = 1, script: str = "") -> Iterator[Lab]:
    """Make a cluster, and run a script on its first node. `name` has at most 8 characters."""
    with CheckedLab(name, nodes=nodes) as lab:
        cluster.set_up(lab, lambda _: None)
        lab.nodes[0].shell(f"set -e\n{script}").check()
        yield lab


@contextmanager
def signed_in(
    lab: Lab, node: str = "worker1", *, user: str = "hacluster", address: str = ""
) -> Iterator[Browser]:
    """Open a node's web UI in a new browser. An exception in the page fails the test."""
    with (
        PageDoors(lab, 0) as doors,
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile,
        closing(Browser(Path(profile))) as browser,
    ):
        browser.call("Page.navigate", url=doors.urls[node] + address)
        browser.sign_in(user, cluster.PASSWORD)
        browser.sees("#link", "^live")
        yield browser
        assert not browser.faults
