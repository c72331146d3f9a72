"""Seeded histories of edits, syncs, faults and returning nodes lose no version of a file.

Every edit writes a new number, so a text names one version, and a higher one is a later edit.
`tests/power_cuts/test_sync_histories.py` adds an application, mounts and real power cuts.
"""

import os
import random
import shutil
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

import pytest
from tests.commands.service.synced_nodes import FolderCluster, FolderNode

from paceline.adapters.service_files.store import Store
from paceline.model.errors import InvalidRequestError
from paceline.model.service.file_tree import Kind
from paceline.ports.file_calls import Apply, Shelf

PATHS = (
    "etc/site/main", "etc/site/part", "etc/site/part/one", "srv/www/index", "srv/www/up",
    "srv/www/up/a", "srv/www/up/deep/b",
)  # fmt: skip


def files_of(node: FolderNode) -> dict[str, str]:
    found = ((path, x) for path, x in node.tree().items() if path.startswith(PATHS))
    return {path: x for path, x in found if x != "/" and ".paceline" not in path}


def backed_up(node: FolderNode) -> set[str]:
    store = Store(node.state, "web")
    entries = (x for n in store.backup_numbers() for x in store.find_backup(n).entries.values())
    return {
        store.path_of(Shelf.CONTENT, x.content.hex()).read_text()
        if x.kind is Kind.FILE
        else x.content.decode()
        for x in entries
    }


class History:
    """Makes random events, and judges each from the nodes' folders alone."""

    def __init__(self, cluster: FolderCluster, seed: int) -> None:
        self.cluster, self.random, self.count = cluster, random.Random(seed), 0
        self.needed: set[str] = set()
        """The versions that no user has replaced or deleted."""
        self.unsynced: dict[tuple[str, str], str] = {}
        """By node and path, the edits that no sync has taken yet."""
        self.synced_in: dict[str, int] = {}
        """The generation that has made each version current."""
        self.seen, self.usual = Counter[str](), cluster.nodes["a"]

    def step(self) -> None:
        node = self.random.choice(list(self.cluster.nodes.values()))
        # People mostly stay on one node. Otherwise nearly every sync would end in a conflict.
        self.usual = node if self.random.random() < 0.1 or not self.usual.is_up else self.usual
        if not node.is_up:
            node.boot()
            if self.random.random() < 0.7:
                self.catch_up(node)
        else:
            events = (self.edit, self.sync, self.catch_up, self.leave)
            (event,) = self.random.choices(events, (9, 8, 1, 3))
            event(self.usual if event in events[:2] and self.random.random() < 0.8 else node)
        present = {
            x for n in self.cluster.nodes.values() for x in (*files_of(n).values(), *backed_up(n))
        }
        assert self.needed <= present

    def leave(self, node: FolderNode) -> None:
        node.is_up = False

    def edit(self, node: FolderNode) -> None:
        self.count += 1
        path, before = self.random.choice(PATHS), files_of(node)
        file, kind = (
            node.root / path,
            self.random.choices(("file", "link", "gone", "BAD"), (14, 2, 3, 1))[0],
        )
        for each in (*reversed(file.parents), file):
            if each.is_relative_to(node.root) and (each.is_symlink() or each.is_file()):
                each.unlink()
        shutil.rmtree(file, ignore_errors=True)
        text = f"{self.count}{' BAD' * (kind == 'BAD')}"
        if kind == "link":
            file.parent.mkdir(parents=True, exist_ok=True)
            file.symlink_to(text)
        elif kind != "gone":
            node.write(path, text)
        after = files_of(node)
        for each in (each for each in before if before[each] != after.get(each)):
            self.needed.discard(before[each])
            self.unsynced.pop((node.name, each), None)
        if kind != "gone":
            self.needed.add(text)
            self.unsynced[node.name, path] = text

    def sync(self, node: FolderNode) -> None:
        only = self.random.choice(((), (), (), ("/etc/site",), ("/srv/www/up/a",)))
        overwrites, current = self.random.random() < 0.2, self.cluster.current
        # Without a base, the user agrees to replace older files.
        has_bases = all(
            Store(x.state, "web").state().generation for x in self.cluster.nodes.values()
        )
        work = partial(self.run_sync, node, only, overwrites)
        self.judge(work, may_discard=overwrites or not has_bases)
        if (new := self.cluster.current) != current:
            self.seen["sync"] += 1
            for path, text in files_of(node).items():
                is_selected = f"/{path}/".startswith(tuple(f"{x}/" for x in only) or "/")
                if is_selected and self.unsynced.pop((node.name, path), None):
                    self.synced_in[text] = new.number

    def run_sync(self, node: FolderNode, only: tuple[str, ...], overwrites: bool) -> None:
        self.cluster.sync(node.name, *only, overwrites=overwrites, has_consent=True)

    def catch_up(self, node: FolderNode) -> None:
        before = files_of(node)
        self.judge(partial(self.cluster.catch_up, node.name), may_discard=False)
        for path, text in files_of(node).items():
            if before.get(path) != text and node.is_up:
                self.seen["caught up"] += 1
                assert text in self.synced_in, "a node catches up only to what was synced"

    def judge(self, work: Callable[[], object], *, may_discard: bool) -> None:
        cluster = self.cluster
        before = {name: files_of(each) for name, each in cluster.nodes.items()}
        was_up = [each for each in cluster.nodes.values() if each.is_up]
        if self.random.random() < 0.3:
            cluster.writes_left = self.random.randrange(120)
            cluster.fault = self.random.choice(("power", "disk"))
        with suppress(InvalidRequestError):
            work()
        self.seen["fault"] += bool(cluster.full) or not all(each.is_up for each in was_up)
        cluster.writes_left, cluster.full = -1, set()
        for node in was_up:
            is_up = node.is_up
            node.boot()
            node.is_up, after = is_up, files_of(node)
            assert not [path for path in node.tree() if ".paceline" in path]
            for path, old in before[node.name].items():
                if (new := after.get(path)) == old:
                    continue
                if self.unsynced.pop((node.name, path), None):
                    assert may_discard, f"the edit of {path} on {node.name} was overwritten"
                    assert old in backed_up(node)
                elif old in self.synced_in and new in self.synced_in:
                    assert self.synced_in[new] > self.synced_in[old], (
                        "old files replaced newer ones"
                    )
            for path, text in after.items():
                is_bad = "BAD" in text and path.startswith("etc/")
                assert not is_bad or before[node.name].get(path) == text

    def converge(self) -> None:
        for node in self.cluster.nodes.values():
            node.boot()
            for path in (path for path, text in files_of(node).items() if "BAD" in text):
                (node.root / path).unlink()
        prepared = self.cluster.sync("a", overwrites=True, is_forced=True, has_consent=True)
        trees = [each.tree() for each in self.cluster.nodes.values()]
        assert not prepared.failures
        assert trees == trees[:1] * len(trees)


@pytest.fixture(autouse=True)
def _no_flushing(monkeypatch: pytest.MonkeyPatch) -> None:
    """The suite's watch over fsync would take most of the time. test_sync.py runs with it."""
    monkeypatch.setattr(os, "fsync", lambda _file: None)
    monkeypatch.setattr(os, "replace", os.rename)


def play(folder: Path, seeds: range) -> None:
    seen = Counter[str]()
    for seed in seeds:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr("paceline.adapters.service_files.store.BACKUPS_MAX", 1000)
            history = History(FolderCluster(folder / str(seed), patch), seed)
            print(f"seed {seed}")
            if seed % 2:
                history.cluster.sync("a")
            for _ in range(50):
                history.step()
            history.converge()
        seen += history.seen
        shutil.rmtree(folder / str(seed))
    print(seen)
    assert all(seen[each] for each in ("sync", "caught up", "fault")), seen


def test_random_histories_lose_no_version(tmp_path: Path) -> None:
    play(tmp_path, range(3))


@pytest.mark.long
def test_many_random_histories_lose_no_version(tmp_path: Path) -> None:
    play(tmp_path, range(3, 100))


def fail_during_sync(folder: Path, patch: pytest.MonkeyPatch, fault: str, writes: int) -> bool:
    """Say whether the fault came before the end."""
    cluster = FolderCluster(folder, patch, "ab")
    source, target = cluster.nodes.values()
    cluster.active = source.name
    for path in ("etc/site/main", "srv/www/gone/a", "srv/www/to-file/a", "srv/www/to-folder"):
        source.write(path, f"old {path}")
    cluster.sync("a")
    old = target.tree()
    shutil.rmtree(source.root / "srv/www")
    for path in ("etc/site/main", "srv/www/to-file", "srv/www/to-folder/a"):
        source.write(path, f"new {path}")
    (source.root / "etc/site/link").symlink_to("main")
    new = source.tree()

    def arm(_node: str, request: object) -> None:
        if isinstance(request, Apply):
            cluster.fault, cluster.writes_left = fault, writes
            cluster.before_call = lambda _node, _request: None

    cluster.before_call = arm
    with suppress(InvalidRequestError):
        cluster.sync("a")
    has_failed = cluster.writes_left < 0
    cluster.writes_left, cluster.full = -1, set()
    assert target.tree() in (old, new) or (target.state / "files/web/journal").exists()
    for node in (source, target):
        node.boot()
    assert source.tree() == new
    assert target.tree() in (old, new)
    for name in "ab":
        cluster.catch_up(name)
    assert target.tree() == new or cluster.current.number == 1
    cluster.sync("a")
    assert target.tree() == new
    assert {text for text in old.values() if text != "/"} <= backed_up(target)
    return has_failed


@pytest.mark.parametrize("fault", ["power", "disk"])
@pytest.mark.parametrize("stride", [13, pytest.param(1, marks=pytest.mark.long)])
def test_fault_at_any_write_leaves_old_or_new_files(
    tmp_path: Path, fault: str, stride: int
) -> None:
    for writes in range(0, 1000, stride):
        with pytest.MonkeyPatch.context() as patch:
            if not fail_during_sync(tmp_path / str(writes), patch, fault, writes):
                break
    assert 50 < writes < 900
