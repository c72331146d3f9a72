"""The common part of the comparisons with keepalived and Patroni: options, rounds and tables."""

import argparse
import json
import os
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import msgspec
import peer
from msgspec.structs import asdict
from numbers_given import positive
from origin import RESULTS, Origin, made_by, origin_now
from origin import UNPACKED as UNPACKED  # for the contenders
from results import spread
from scenarios import Row
from stacks import Paceline

from paceline.lab import Lab, pacemaker
from paceline.lab.cluster import fence_device_command
from paceline.lab.lab import LabError
from paceline.model.corosync.corosync_conf import parse_corosync_conf
from paceline.model.corosync.ring_timers import read_timers

PAIRS_DEFAULT = 6
"""Even, so that each of two nodes is the victim equally often."""


class Series(Origin, frozen=True, kw_only=True):
    """One contender's rows."""

    rows: Sequence[Row]


@dataclass(frozen=True, slots=True, kw_only=True)
class Contender:
    """A product with one set of settings. `measure` gets the round's number, from 0."""

    name: str
    title: str
    measure: Callable[[int], Row]


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """A benchmark and its section. `columns` has each figure's key, title and decimal places."""

    name: str
    introduction: str
    contenders: tuple[Contender, ...]
    columns: tuple[tuple[str, str, int], ...]
    is_alternating: bool = True
    """Whether the contenders take turns. If not, each makes all its runs before the next begins."""
    is_parallel: bool = False
    """Whether they all run at once, each in its own lab. That suits labs that are mostly idle."""
    command: str = ""
    """The words after `./dev bench`, if they are not the name."""

    def main(self, words: list[str]) -> int:
        """Obey the command line; return the exit status."""
        names = [each.name for each in self.contenders]
        command = self.command or self.name
        parser = argparse.ArgumentParser(prog=f"./dev bench {command}")
        parser.add_argument("only", nargs="*", metavar="CONTENDER", help=", ".join(names))
        parser.add_argument("--pairs", type=positive, default=PAIRS_DEFAULT, help="runs of each")
        parser.add_argument("--no-record", action="store_true", help="only print the figures")
        given = parser.parse_args(words)
        if unknown := [name for name in given.only if name not in names]:
            parser.error(f"there is no {', '.join(unknown)}; choose from {', '.join(names)}")
        if given.pairs < 1:
            parser.error("--pairs must be at least 1")
        peer.install("--alternatives")
        chosen = [each for each in self.contenders if each.name in (given.only or names)]
        origin = asdict(origin_now("bench", *command.split(), *words))
        turns = [
            (each, number)
            for number in range(given.pairs)
            for each in (reversed(chosen) if number % 2 else chosen)
        ]
        if not self.is_alternating:
            turns.sort(key=lambda turn: chosen.index(turn[0]))
        found: dict[str, Series] = {}
        failed: set[str] = set()
        recording = threading.Lock()

        def run(each: Contender, number: int) -> None:
            if each.name in failed:
                return
            try:
                row = each.measure(number)
            except LabError as error:
                print(f"{each.name} is given up: {error}", file=sys.stderr, flush=True)
                failed.add(each.name)
                return
            shown = ", ".join(f"{key} {value:.3f}" for key, value in row.items())
            print(f"{each.name} {number + 1}/{given.pairs}: {shown}", flush=True)
            earlier = found[each.name].rows if each.name in found else ()
            found[each.name] = Series(rows=[*earlier, row], **origin)
            # After each run, so that a late failure loses nothing.
            if not given.no_record:
                with recording:
                    self._record(found)

        if self.is_parallel:
            pool = ThreadPoolExecutor(len(chosen))
            list(pool.map(lambda x: [run(x, number) for number in range(given.pairs)], chosen))
        else:
            for turn in turns:
                run(*turn)
        print("\n".join(self._table(found)))
        return 1 if failed else 0

    def section(self) -> str:
        """Return the section of RESULTS.md; empty where nothing was measured."""
        found = self._recorded()
        if not found:
            return ""
        origins = made_by((name, series.sentence) for name, series in found.items())
        return "\n".join((self.introduction, *self._table(found), "", *origins)) + "\n"

    def _table(self, found: Mapping[str, Series]) -> list[str]:
        measured = {key for series in found.values() for row in series.rows for key in row}
        columns = [each for each in self.columns if each[0] in measured]
        lines = [["", "runs", *(title for _, title, _ in columns)], ["---"] * (len(columns) + 2)]
        for each in self.contenders:
            if each.name in found:
                rows = found[each.name].rows
                cells = (spread(rows, key, places) for key, _, places in columns)
                lines.append([each.title, str(len(rows)), *cells])
        return [f"| {' | '.join(line)} |" for line in lines]

    def _record(self, found: Mapping[str, Series]) -> None:
        text = json.dumps(msgspec.to_builtins({**self._recorded(), **found}), indent=1) + "\n"
        (RESULTS / f"{self.name}.json").write_text(text, encoding="utf-8")

    def _recorded(self) -> dict[str, Series]:
        path = RESULTS / f"{self.name}.json"
        if not path.exists():
            return {}
        return msgspec.json.decode(path.read_bytes(), type=dict[str, Series])


def lab_name() -> str:
    """Return a name that no other benchmark's lab has."""
    return f"versus-{os.getpid()}"


def set_up_paceline(lab: Lab, *, is_tuned: bool) -> None:
    """Make a cluster as on bare metal, with `fence_ipmilan`, that starts at boot."""
    stack = Paceline()
    stack.set_up(lab, "default")
    lab.nodes[0].shell("pcs cluster enable --all").check()
    for node in lab.nodes:
        lab.nodes[0].shell(fence_device_command(node.name)).check()
    if is_tuned:
        stack.tune(lab)
    # `tune` keeps long timers on a busy machine, which would spoil the comparison unnoticed.
    conf = parse_corosync_conf(lab.nodes[0].read_text(pacemaker.COROSYNC_CONF))
    print(read_timers(conf), flush=True)


def isolate(lab: Lab, victim: str) -> None:
    """Cut a node off from the other nodes. The client and the BMCs stay reachable."""
    for other in lab.spec.node_names:
        if other != victim:
            lab.cut(victim, other)
