"""`./dev regress`: this checkout beside the last release, and beside itself with a bug."""

import re
import shutil
from pathlib import Path

import pytest
from old_release import old_release
from regress import main
from regress_releases import CHECKOUT, Played, Release

from paceline.lab.upgrade.history import RELEASES
from paceline.sim.pair.comparing import find_regression
from paceline.sim.pair.drawing import draw_history
from paceline.sim.pair.judge import Harm

pytestmark = [
    pytest.mark.seeds,
    pytest.mark.skipif(not Path("/usr/sbin/fence_ipmilan").exists(), reason="needs fence-agents"),
]

SAMPLE = "1..8"
ACCEPTED = {("4: seconds down while a node could serve", "the switch is down for 5.232 s")}
"""Each is in the changelog. With a witness, a node now notices the loss of its vote within seconds,
so a short outage of the switch restarts its services. That costs this seed 1 to 3 s, which is not
always enough to be reported."""
SEEDS = range(5001, 5151)
BUGS = {
    "an address starts although it answers": (
        "replica/member/stateless/guard.py",
        "if not question.answer.obstacle and is_enough and",
        "if is_enough and",
    ),
    "the successor waits for the ring": (
        "replica/member/stateless/successor.py",
        "heard_ms >= self.token_ms",
        "heard_ms < self.token_ms",
    ),
    "a lone node starts nothing": (
        "replica/member/stateless/pair.py",
        "and not self._outlet.has_timer(",
        "and self._outlet.has_timer(",
    ),
    "a node without the network does not give way": (
        "replica/member/fencing/gate.py",
        "has_passed = not connection.is_lost and not event.is_device_unreachable",
        "has_passed = True",
    ),
    "a node that returns is fenced": (
        "replica/member/fencing/rejoin.py",
        "            return False\n    return True",
        "            return False\n    return False",
    ),
    "a failed fencing counts as done": (
        "replica/member/fencing/summary.py",
        "OperationOutcome.DONE and result.rc == 0",
        "OperationOutcome.DONE",
    ),
    "a trouble must last ten times as long": (
        "services/failover/policies.py",
        "OUTAGE_MS = 3_000",
        "OUTAGE_MS = 30_000",
    ),
    "a warm standby is only a guess": (
        "services/failover/policies.py",
        "is_guess = not (passes or _is_closed(finding))",
        "is_guess = not _is_closed(finding)",
    ),
    "a service never returns": (
        "services/failback.py",
        "if healthy_ms < self._after_ms:",
        "if healthy_ms < self._after_ms * 1000:",
    ),
    "the standby hook is skipped": (
        "services/hooks.py",
        "if all(held) or not any(held):",
        "if all(held):",
    ),
}


def regress(tmp_path, *arguments):
    return main([*arguments, "--folder", str(tmp_path / "results"), "--jobs", "1"])


def with_bug(tmp_path, name):
    path, right, wrong = BUGS[name]
    folder = tmp_path / "buggy"
    shutil.copytree(CHECKOUT / "src", folder / "src")
    (folder / "tests").symlink_to(CHECKOUT / "tests")
    source = folder / "src/paceline" / path
    assert source.read_text().count(right) == 1
    source.write_text(source.read_text().replace(right, wrong))
    return folder


def test_only_accepted_stories_of_the_sample_are_worse_than_with_the_last_release(tmp_path, capsys):
    old_release(RELEASES[-1])
    status = regress(tmp_path, "--seeds", SAMPLE)
    report = capsys.readouterr().out
    worse = re.findall(r"(?m)^Worse in seed (.*)\n.*\n.*\n +\S+ s  (.*)\n  timelines", report)
    assert set(worse) <= ACCEPTED
    assert len(re.findall(r"(?m)^(?:Worse in seed|Seed \d+:)", report)) == len(worse)
    assert status == bool(worse)
    assert not re.search(r"(?m)  worse$", report)
    assert "healthy nodes reset" in report
    assert "not compared" not in report


def test_release_that_lacks_a_part_is_refused_with_its_name(tmp_path, capsys):
    old_release("0db21573")
    assert regress(tmp_path, "--of", "0db21573", "--seeds", "1") == 2
    said = capsys.readouterr().err
    assert re.search(r"0db21573 lacks a part that today's world needs: .*'paceline\.", said)


@pytest.mark.long
def test_release_before_the_last_plays_all_set_ups(tmp_path, capsys):
    old_release(RELEASES[-2])
    regress(tmp_path, "--against", RELEASES[-2], "--seeds", SAMPLE, "--no-shrink")
    report = capsys.readouterr().out
    assert re.search(r"(?m)^exceptions +0 +0$", report)
    assert "not compared" not in report


def test_control_that_plays_no_history_is_no_pass(tmp_path, capsys, monkeypatch):
    def play(release, _history):
        is_control = release.name != "this checkout"
        return Played(error="a bug") if is_control else Played(harms=dict.fromkeys(Harm, 0))

    monkeypatch.setattr(Release, "_start", lambda _: None)
    monkeypatch.setattr(Release, "play", play)
    assert regress(tmp_path, "--against", str(CHECKOUT), "--seeds", "1..2") == 2
    assert "could not play 2 of 2 seeds" in capsys.readouterr().err


@pytest.mark.long
def test_report_has_the_smallest_story_and_a_second_run_plays_only_that(tmp_path, capsys):
    folder = with_bug(tmp_path, "the standby hook is skipped")
    seed = next(
        each
        for each in SEEDS
        if (history := draw_history(each)).setup.has_commands
        and any(x.kind.name == "MOVE" and x.node == "node2" for x in history.faults)
    )
    arguments = ("--of", str(folder), "--against", str(CHECKOUT), "--seeds", str(seed))
    assert regress(tmp_path, *arguments) == 1
    report, results = capsys.readouterr().out, sorted(tmp_path.glob("results/*.jsonl"))
    assert f"Worse in seed {seed}: seconds with the wrong last hook" in report
    assert "--on-standby has run" in (tmp_path / f"results/{seed}-old.txt").read_text()
    sizes = [each.stat().st_size for each in results]
    assert regress(tmp_path, *arguments) == 1
    assert [each.stat().st_size for each in results] == sizes


@pytest.mark.long
@pytest.mark.parametrize("name", BUGS)
def test_seeds_find_an_injected_bug(name, tmp_path):
    results = CHECKOUT / "build/regress"
    with (
        Release(name, with_bug(tmp_path, name), results) as buggy,
        Release("this checkout", CHECKOUT, results) as right,
    ):

        def play_both(history):
            return buggy.harms_of(history).harms, right.harms_of(history).harms

        found = ((each, find_regression(draw_history(each), play_both)) for each in SEEDS)
        seed, regression = next(each for each in found if each[1])
    print(f"{name}: seed {seed}, {regression.harm}\n{regression.history}")
