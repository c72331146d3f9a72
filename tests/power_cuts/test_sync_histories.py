"""The histories of `test_sync_property.py`, with an application, mounts and real power cuts.

Each node has a bind mount of its own below the document root, and all share another folder.
"""

import shutil
from collections import Counter
from contextlib import ExitStack, suppress

import pytest
from tests.commands.service.synced_nodes import WRITER, FolderCluster, is_refused
from tests.commands.service.test_sync_property import History, files_of
from tests.harness.disks import bind, need_disk_images, power_cycle, unmount

from paceline.lab.disk_image import private_disks
from paceline.model.errors import InvalidRequestError
from paceline.ports.file_calls import Declared

MEDIA, COMMON, DATA = "srv/www/media", "srv/common", "srv/www/data"
DATABASE, LOG = f"{DATA}/site.sqlite", "srv/www/debug.log"


def versions(*folders):
    return {x: (x.stat().st_ino, x.read_text()) for each in folders for x in each.glob("*")}


class HarshHistory(History):
    def __init__(self, cluster, seed, disks, common):
        super().__init__(cluster, seed)
        self.disks, self.common = dict(zip(cluster.nodes.values(), disks, strict=True)), common
        self.mounted, self.unflushed, self.has_consent = set(), set(), False
        self.synced_uploads = set()
        cluster.declared = Declared(paths=(*cluster.declared.paths, f"/{COMMON}"))
        for node, disk in self.disks.items():
            node.write(DATABASE, "empty")
            self.mount_all(node)
            node.write(f"{MEDIA}/film", "film")
            node.write(f"{COMMON}/page", "usual")
            disk.flush()
        cluster.sync("a")

    def toggle(self, node, path):
        if (node, path) in self.mounted:
            unmount(node.root / path)
        else:
            bind(self.common if path == COMMON else node.root.parent / "media", node.root / path)
        self.mounted ^= {(node, path)}

    def mount_all(self, node):
        for path in (MEDIA, COMMON):
            if (node, path) not in self.mounted:
                self.toggle(node, path)

    def cut_power(self, node):
        power_cycle(self.disks[node])
        self.mounted -= {(node, MEDIA), (node, COMMON)}
        self.mount_all(node)

    def step(self):
        node = self.random.choice(list(self.disks))
        events = (self.use, self.fail_over, self.lose_mount, self.edit_common, self.deploy_again)
        self.mount_all(node)
        self.random.choices(events, (4, 2, 1, 3, 2))[0](node)
        super().step()

    def use(self, _node):
        self.count += 1
        active, path = self.cluster.nodes[self.cluster.active], f"{DATA}/upload-{self.count}"
        uploads = sorted(active.root.glob(f"{DATA}/upload-*"))
        if self.random.random() < 0.3:
            active.write(DATABASE, f"row {self.count}")
        elif uploads and self.random.random() < 0.5:
            uploads[0].unlink()
        else:
            shutil.chown(active.write(path, path), WRITER)

    def fail_over(self, node):
        self.cluster.active = node.name

    def lose_mount(self, node):
        self.toggle(node, self.random.choice((MEDIA, COMMON)))

    def edit_common(self, _node):
        (self.common / "page").write_text(self.random.choice(("usual", "maintenance")))

    def deploy_again(self, _node):
        for path, text in files_of(self.usual).items():
            if not (self.usual.root / path).is_symlink():
                (self.usual.root / path).unlink()
                self.usual.write(path, text)
                self.unflushed.add(self.usual)

    def edit(self, node):
        super().edit(node)
        self.unflushed.add(node)

    def leave(self, node):
        """What no finished sync has covered may be lost, so the test flushes that."""
        if node in self.unflushed:
            self.disks[node].flush()
        before = files_of(node)
        self.cut_power(node)
        assert files_of(node) == before, "a power cut has changed synced files"
        super().leave(node)

    def sync(self, node):
        was_unflushed = node in self.unflushed
        super().sync(node)
        if was_unflushed and node not in self.unflushed:
            self.seen["cut after a sync"] += 1
            self.leave(node)
            node.boot()

    def run_sync(self, node, only, overwrites):
        self.has_consent = self.random.random() < 0.4
        done = self.cluster.sync(
            node.name, *only, overwrites=overwrites, has_consent=self.has_consent
        )
        plans = [each.planned for each in done.plans.values()]
        self.seen["protected"] += any(each.harm for each in plans)
        self.seen["not mounted"] += any(each.unmounted.count for each in plans)
        if done.has_work and not (
            only or done.failures or is_refused(done, False, self.has_consent)
        ):
            self.unflushed.discard(node)

    def judge(self, work, *, may_discard):
        cluster, self.has_consent = self.cluster, False
        active = cluster.nodes[cluster.active]
        foreign = (self.common, *(each.root.parent / "media" for each in self.disks))
        foreign_before, data_before = versions(*foreign), versions(active.root / DATA)

        def log(*_):
            with (active.root / LOG).open("a") as file:
                file.write(active.name)

        def work_under_load():
            was_up = [each for each in self.disks if each.is_up]
            for disk in self.disks.values() if cluster.writes_left >= 0 else ():
                disk.flush()  # Only the sync's own writes are at stake in the coming fault.
            with suppress(InvalidRequestError), ExitStack() as stack:
                stack.enter_context((active.root / DATABASE).open("r+"))
                if self.random.random() < 0.3:
                    cluster.before_call = log
                work()
            cluster.before_call = lambda *_: None
            for node in (each for each in was_up if not each.is_up):
                self.seen["cut during a sync"] += 1
                self.cut_power(node)
            for folder in (self.common, *(each.root / COMMON for each in self.disks)):
                for marker in folder.glob(".paceline-sync-*"):
                    marker.unlink()  # A node that has failed removes it only at its next sync.

        super().judge(work_under_load, may_discard=may_discard)
        assert versions(*foreign) == foreign_before, "a mounted or shared folder was written"
        lost = {x.name for x, _ in data_before.items() - versions(active.root / DATA).items()}
        # The application may have deleted an upload while another node was active.
        is_unharmed = lost <= self.synced_uploads
        assert is_unharmed or self.has_consent, "the application's files were changed unasked"
        copies = Counter(x.name for each in self.disks for x in each.root.glob(f"{DATA}/upload-*"))
        self.synced_uploads |= {name for name, count in copies.items() if count > 1}

    def converge(self):
        self.seen["skipped"] += sum("are skipped" in each for each in self.cluster.warnings)
        for node in self.disks:
            self.mount_all(node)
        super().converge()


def play(folder, seeds):
    need_disk_images()
    seen = Counter()
    for seed in seeds:
        print(f"seed {seed}")
        top = folder / str(seed)
        with (
            private_disks(*(top / x for x in "abc")) as disks,
            pytest.MonkeyPatch.context() as patch,
        ):
            patch.setattr("paceline.adapters.service_files.store.BACKUPS_MAX", 1000)
            history = HarshHistory(FolderCluster(top, patch), seed, disks, top / "common")
            for _ in range(50):
                history.step()
            history.converge()
        seen += history.seen
    print(seen)
    assert {"protected", "not mounted", "skipped", "cut after a sync", "cut during a sync"} <= {
        *seen
    }


def test_histories_harm_no_site(tmp_path):
    play(tmp_path, range(2))


@pytest.mark.long
def test_many_histories_harm_no_site(tmp_path):
    play(tmp_path, range(2, 40))
