"""Play one sequence on Pacemaker and then on Paceline, and report where they differ."""

import shutil
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import msgspec

from paceline.lab.comparison.judge import MUTUAL, Difference, Effect, find_differences
from paceline.lab.comparison.known import find_reason
from paceline.lab.comparison.player import Player
from paceline.lab.comparison.procedures import Episode, draw_episodes
from paceline.lab.comparison.products import Paceline, Pacemaker, Product
from paceline.lab.lab import Lab, LabError

_TOKEN_MS = 3000
"""Corosync's default. A busy machine must not cause a fault in only one of the two runs."""
_PACEMAKERD = "/usr/sbin/pacemakerd"


@dataclass(frozen=True, slots=True, kw_only=True)
class Played:
    """An episode as one product played it: its steps, the state before, and each step's effect."""

    steps: tuple[str, ...]
    before: Effect
    effects: tuple[Effect, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """One comparison. Records and logs go to `folder`, and progress to `say`."""

    lab_name: str
    nodes: int
    seed: int
    steps: int
    folder: Path
    say: Callable[[str], None]

    def run(self) -> bool:
        """Return whether Paceline did no unexplained harm. Raises LabError."""
        if not shutil.which(_PACEMAKERD):
            raise LabError("Pacemaker is not installed; install the packages pacemaker and pcs")
        episodes = draw_episodes(self.seed, self._lab().spec.node_names, self.steps)
        self.folder.mkdir(parents=True, exist_ok=True)
        theirs = self._played_by_pacemaker(episodes)
        worse: list[str] = []
        explained: list[str] = []
        better: list[str] = []
        fencings = 0
        for number, ours in enumerate(self._play(Paceline(), episodes, theirs), start=1):
            fencings += sum(len(effect.fenced) for effect in ours.effects)
            for line, _, found in _describe(number, theirs[number - 1], ours):
                if found.harm not in MUTUAL:
                    better.append(line)
            for line, step, found in _describe(number, ours, theirs[number - 1]):
                if reason := find_reason(step, found):
                    explained.append(f"{line}; {reason}")
                else:
                    worse.append(line)
                    self.say(f"  DIFFERENT: {line}")
        if not fencings:
            worse.append("no node was fenced, although one was lost")
        steps = sum(map(len, episodes))
        self.say(f"\n{steps} steps in {len(episodes)} episodes; fencings by Paceline: {fencings}")
        for title, lines in (
            ("Harm that only Pacemaker did", better),
            ("Harm that only Paceline did, for a known reason", explained),
            ("Harm that only Paceline did, unexplained", worse),
        ):
            self.say("\n  ".join([f"{title}: {len(lines)}", *lines]))
        return not worse

    def _lab(self) -> Lab:
        return Lab(self.lab_name, nodes=self.nodes, token_ms=_TOKEN_MS, controllers=True)

    def _record(self, product: Product) -> Path:
        return self.folder / f"{product.name.lower()}.jsonl"

    def _played_by_pacemaker(self, episodes: Sequence[Episode]) -> list[Played]:
        """Return Pacemaker's run. Episodes that the folder has from an earlier run are kept."""
        record, known = self._record(Pacemaker()), []
        lines = record.read_bytes().split(b"\n")[:-1] if record.exists() else []
        for line, episode in zip(lines, episodes, strict=False):
            played = msgspec.json.decode(line, type=Played)
            if played.steps != tuple(map(str, episode)):
                break
            known.append(played)
        if known:
            self.say(f"Pacemaker: {len(known)} episodes are taken from {record}")
        if len(known) == len(episodes):
            return known
        return [*known, *self._play(Pacemaker(), episodes, (), known)]

    def _play(
        self,
        product: Product,
        episodes: Sequence[Episode],
        like: Sequence[Played],
        known: Sequence[Played] = (),
    ) -> Iterator[Played]:
        """Play the episodes after those `known`, each from where it began in `like`."""
        with self._lab() as lab, self._record(product).open("wb", buffering=0) as record:
            record.writelines(msgspec.json.encode(played) + b"\n" for played in known)
            player = Player(lab, product)
            try:
                player.set_up()
                for index in range(len(known), len(episodes)):
                    before = player.reset(like[index].before if like else None)
                    effects = []
                    for number, step in enumerate(episodes[index], start=1):
                        self.say(f"{product.name} {index + 1}.{number}: {step}")
                        effects.append(player.play(step))
                    steps = tuple(map(str, episodes[index]))
                    played = Played(steps=steps, before=before, effects=tuple(effects))
                    record.write(msgspec.json.encode(played) + b"\n")
                    yield played
            finally:
                self._keep_logs(lab, product)

    def _keep_logs(self, lab: Lab, product: Product) -> None:
        for node in lab.spec.node_names:
            for path, text in lab.logs(node).items():
                name = f"{product.name.lower()}-{node}-{Path(path).name}"
                (self.folder / name).write_text(text, encoding="utf-8")


def _describe(number: int, ours: Played, theirs: Played) -> Iterator[tuple[str, str, Difference]]:
    """Yield a line for the report, the step and the difference, for each harm of only `ours`."""
    for found in find_differences(ours.effects, theirs.effects):
        step = ours.steps[found.index]
        yield f"{number}.{found.index + 1} ({step}) {found}", step, found
