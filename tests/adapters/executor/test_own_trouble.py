"""A full /run, or a shortage in the daemon's own process, is not a failure of a service."""

import asyncio
import errno
import os
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest
from tests.full_disk import small_disk

from paceline.adapters.executor import runner
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.ports.node_calls import secret_instance


@pytest.fixture
def disks(site):
    site.folders = replace(site.folders, spare=site.folder / "state/spare")
    with small_disk(site.folders.runtime) as run, small_disk(site.folder / "state") as state:
        yield run, state


def outcomes(site):
    return [(each.result.entry.outcome, each.result.entry.rc) for each in site.events]


async def run(site, executor, *operations):
    for each in operations:
        count = len(site.events) + 1
        executor.execute(each)
        await site.wait_for(count)


@pytest.mark.parametrize("inodes", [False, True])
def test_with_a_full_run_a_start_is_known_to_the_next_daemon(site, make_operation, disks, inodes):
    site.agent("agent", "")

    async def play():
        first = site.executor()
        disks[0].fill(inodes=inodes)
        await run(site, first, make_operation("start"), make_operation("promote"))
        second = site.executor(incarnation=2)
        await second.settle_orphans()
        assert [(each.resource, each.role) for each in second.started()] == [("R", "Promoted")]
        disks[0].empty()
        await run(site, second, make_operation("demote"))
        assert [each.role for each in site.executor(incarnation=3).started()] == ["Started"]
        await run(site, second, make_operation("stop"))
        assert site.executor(incarnation=4).started() == ()

    asyncio.run(play())
    assert outcomes(site) == [("done", 0)] * 4


def test_with_a_full_run_the_next_daemon_finds_a_running_agent(site, make_operation, disks):
    site.agent("agent", f"touch {site.folder}/runs; exec sleep 60")
    site.agent("quick", "")

    async def play():
        first = site.executor()
        await run(site, first, make_operation("monitor", "quick"))
        disks[0].fill()
        # More than the page that the log already has.
        await run(site, first, *(make_operation("monitor", "quick") for _ in range(30)))
        first.execute(make_operation("monitor", resource="other"))
        while not (site.folder / "runs").exists():  # noqa: ASYNC110  # a file
            await asyncio.sleep(0.01)
        return await site.executor(incarnation=2).settle_orphans()

    assert len(asyncio.run(play())) == 1
    assert outcomes(site)[:31] == [("done", 0)] * 31


def test_without_room_anywhere_only_a_start_is_held_back(site, make_operation, disks):
    site.agent("agent", f"echo $1 >> {site.folder}/calls")
    tasks = ("monitor", "notify", "demote", "migrate_to", "stop", "start")

    async def play():
        for each in disks:
            each.fill(inodes=True)
        await run(site, site.executor(), *map(make_operation, tasks))

    asyncio.run(play())
    assert (site.folder / "calls").read_text().split() == list(tasks[:-1])
    assert "No space left" in site.events[-1].result.entry.exit_reason


def failing(real, number, times):
    left = iter(range(times))

    def call(*given, **named):
        if next(left, None) is not None:
            raise OSError(number, os.strerror(number))
        return real(*given, **named)

    return call


@pytest.mark.parametrize(
    ("call", "number"),
    [("posix_spawn", errno.EAGAIN), ("posix_spawn", errno.ENOMEM), ("pipe2", errno.EMFILE)],
)
def test_agent_waits_until_a_process_can_be_started(
    site, make_operation, monkeypatch, call, number
):
    site.agent("agent", "")
    monkeypatch.setattr(os, call, failing(getattr(os, call), number, 2))

    async def play():
        executor = site.executor()
        executor.execute(make_operation("stop"))
        while not executor.shortage() and not site.events:  # noqa: ASYNC110  # no event says it
            await asyncio.sleep(0.01)
        assert executor.shortage() == os.strerror(number)
        await site.wait_for(1)
        assert executor.shortage() == ""

    asyncio.run(play())
    assert outcomes(site) == [("done", 0)]


def test_monitor_waits_until_its_secret_can_be_opened(site, make_operation, monkeypatch):
    site.agent("agent", 'test "$OCF_RESKEY_passwd" = right')
    site.folders.secrets.mkdir()
    (site.folders.secrets / secret_instance("R", "passwd")).write_text("right")

    async def play():
        executor = site.executor()
        monkeypatch.setattr(Path, "read_text", failing(Path.read_text, errno.EMFILE, 1))
        await run(site, executor, make_operation("monitor", parameters=(("passwd", SECRET_WORD),)))

    asyncio.run(play())
    assert outcomes(site) == [("done", 0)]


def test_lasting_shortage_ends_as_a_failure(site, make_operation, monkeypatch):
    site.agent("agent", "")
    monkeypatch.setattr(runner, "PATIENCE_MS", 500)
    monkeypatch.setattr(os, "posix_spawn", failing(os.posix_spawn, errno.EAGAIN, 100))

    async def play():
        await run(site, site.executor(), make_operation("stop"))

    asyncio.run(play())
    assert outcomes(site) == [("error", 1)]


def test_result_is_reported_although_no_thread_can_be_started(site, make_operation, monkeypatch):
    site.agent("agent", "echo something for the log")

    async def play():
        executor = site.executor()
        with monkeypatch.context() as patch:
            patch.setattr("threading.Thread.start", Mock(side_effect=RuntimeError("no thread")))
            await run(site, executor, make_operation("stop"))

    asyncio.run(play())
    assert outcomes(site) == [("done", 0)]
