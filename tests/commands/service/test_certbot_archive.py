"""The latest renewal arrives, whatever certbot has done to its archive on each node."""

import os

import pytest
from tests.commands.service.synced_nodes import FolderCluster, FolderNode

from paceline.ports.file_calls import Declared

CERTBOT, ARCHIVE = "/etc/letsencrypt", "etc/letsencrypt/archive/shop"


def renew(node: FolderNode, version: int, day: int) -> None:
    for name in ("cert", "privkey"):
        file = node.write(f"{ARCHIVE}/{name}{version}.pem", f"{name} of day {day}")
        os.utime(file, (day * 86_400, day * 86_400))
        link = node.root / f"etc/letsencrypt/live/shop/{name}.pem"
        link.parent.mkdir(parents=True, exist_ok=True)
        link.unlink(missing_ok=True)
        link.symlink_to(f"../../archive/shop/{file.name}")


def served(cluster: FolderCluster) -> set[str]:
    return {x.read_text() for y in cluster.nodes.values() for x in y.root.glob("etc/*/live/*/*")}


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """Node b is active."""
    made = FolderCluster(tmp_path, monkeypatch, "ab")
    made.declared = Declared(paths=(CERTBOT,))
    renew(made.nodes["a"], 1, day=1)
    return made


@pytest.mark.parametrize("was_away", [False, True])
@pytest.mark.parametrize("days", [(61,), (59, 120)])
def test_later_of_two_independent_renewals_wins(cluster, was_away, days):
    a, b = cluster.nodes.values()
    cluster.sync("a")
    renew(a, 2, day=60)
    for version, day in enumerate(days, 2):
        renew(b, version, day)
    b.is_up = not was_away
    cluster.sync("a", CERTBOT)
    b.boot()
    cluster.sync("b", CERTBOT)
    assert served(cluster) == {f"cert of day {days[-1]}", f"privkey of day {days[-1]}"}
    assert a.tree() == b.tree()


def test_key_that_was_never_synced_is_not_replaced_unasked(cluster):
    renew(cluster.nodes["b"], 1, day=2)
    assert cluster.prepare("b").plans["a"].planned.unproven.count == 2


@pytest.mark.parametrize("has_own_versions", [False, True])
def test_renewal_may_drop_many_old_versions_on_the_active_node(cluster, has_own_versions):
    a, b = cluster.nodes.values()
    cluster.sync("a")
    for version in range(2, 12):
        renew(a, version, day=2 * version)
        if has_own_versions:
            renew(b, version, day=2 * version - 1)
    if not has_own_versions:
        cluster.sync("a")
    for each in a.root.glob(f"{ARCHIVE}/*[ty][1-6].pem"):
        each.unlink()
    renew(a, 12, day=30)
    cluster.sync("a", CERTBOT)
    assert served(cluster) == {"cert of day 30", "privkey of day 30"}
