"""An administrator who runs the simulator's repertoire of commands on real nodes."""

import contextlib
import json
import re
from dataclasses import asdict
from pathlib import Path

from paceline.lab.campaign.eras import Eras
from paceline.lab.campaign.evidence import Command, Look, PowerLoss, look_at, now_ms
from paceline.lab.campaign.hands import Hands
from paceline.lab.lab import Lab, LabError
from paceline.sim.admins.drawing import Line, Sight, Site, draw, restore
from paceline.sim.admins.repertoire import REPERTOIRE, Mark
from paceline.sim.chance import Chance

AGENTS = ("ocf:lab:Service", "ocf:lab:OtherService")
ENTRIES = tuple(entry for entry in REPERTOIRE if Mark.CHANGES_NODES not in entry.marks)
"""The nodes stay the same: every round strikes them, and has to end with all of them."""
_COMMAND_TIMEOUT_S = 60.0
"""Longer than any `--wait` in the repertoire."""
_SAID_CHARACTERS_MAX = 500
_CHECKPOINT = re.compile(r"^checkpoint (\d+):", re.MULTILINE)
_CHECKPOINTS_USED = 5
_OVERWRITES = re.compile(
    r"cib-push|checkpoint restore|--replace|--commit|cluster apply|<node |--remove|node clear"
)
"""Commands that may legitimately undo what the other clients wrote."""
_DROPS_NODE = re.compile(r"cluster kill|--corosync")
"""Commands after which a node is lost, as after a fault."""
_NAME_WORDS_MAX = 3


def name_of(line: Line) -> str:
    """Return the name under which a line is counted: `pcs resource move`, `crm_ticket`."""
    program, *words = line.argv
    if program != "pcs":
        return program
    if words[0] == "-f":
        return "pcs -f FILE"
    return " ".join(line.argv[:_NAME_WORDS_MAX])


class Administrator:
    """Types on a node that answers, and keeps every command with its result."""

    def __init__(self, lab: Lab, hands: Hands, eras: Eras, *, seed: int, book: Path) -> None:
        """Describe the administrator; `book` gets every command as a line of JSON."""
        self._lab = lab
        self._hands = hands
        self._eras = eras
        self._book = book
        self._chance = Chance(seed, "administrator")
        self._site = Site(agents=AGENTS)
        self._first = b""
        self.commands: list[Command] = []
        """The commands from the repertoire; those that restore the cluster are not among them."""
        self.confirmations: list[PowerLoss] = []
        """When a node that really was off was confirmed to be so."""
        self.overwritten_ms = 0
        """When the whole configuration, or a node's entry, was last replaced."""

    def take_over(self, look: Look, untouched: frozenset[str]) -> None:
        """Remember the configuration that `restore` returns to."""
        self._site = Site(agents=AGENTS, untouched=untouched)
        self._first = look.configuration
        self._lab.shell_everywhere(f"pcs cluster cib {self._site.folder}/saved.xml")

    def work(self, total: int) -> None:
        """Run sequences of commands until there were `total`, or until no node answers."""
        while len(self.commands) < total:
            look = self._look(self._chance.pick(list(self._lab.spec.node_names)))
            if look is None:
                return
            node = look.node
            for line in draw(self._sight(look), self._chance, ENTRIES):
                if line.vouches_off and self._lab.state.power(line.vouches_off) != "off":
                    continue
                self.commands.append(self._run(line, node))
                if line.argv[1] != "-f" and (look := self._look(node)) is not None:
                    node = look.node

    def has_dropped_a_node(self, since_ms: int) -> bool:
        """Say whether a command since then took a node away without stopping its services."""
        return any(_DROPS_NODE.search(c.line) for c in self.commands if c.asked_ms >= since_ms)

    def start_nodes(self) -> None:
        """Boot the nodes that are off, and start the cluster where it is stopped."""
        self._hands.mend_all()
        for node in self._lab.spec.node_names:
            self._hands.start_corosync(node)

    def restore(self, look: Look) -> str:
        """Undo all commands, and return what failed; nothing if all is undone."""
        for line in restore(self._sight(look), self._first):
            done = self._run(line, look.node)
            if done.code != 0:
                return f"{done.line} failed on {done.node}: {done.said}"
        self._look(look.node)
        return ""

    def _look(self, preferred: str) -> Look | None:
        """Return what the preferred node knows, or else another one. It is also a short pause."""
        for node in sorted(self._lab.spec.node_names, key=lambda node: node != preferred):
            if self._lab.state.power(node) != "on":
                continue
            asked_ms = now_ms()
            look = look_at(self._lab, node)
            if not look.error and look.configuration:
                self._eras.saw(look.configuration, asked_ms=asked_ms, answered_ms=now_ms())
                return look
        return None

    def _sight(self, look: Look) -> Sight:
        numbers: list[str] = []
        with contextlib.suppress(LabError):
            listed = self._lab.node(look.node).run(["pcs", "config", "checkpoint"])
            numbers = _CHECKPOINT.findall(listed.out)[-_CHECKPOINTS_USED:]
        return Sight(
            site=self._site,
            cib=look.configuration,
            status=look.status,
            checkpoints=tuple(map(int, numbers)),
        )

    def _run(self, line: Line, default_node: str) -> Command:
        node, asked_ms = self._lab.node(line.on or default_node), now_ms()
        code: int | None = None
        try:
            for path, content in line.files:
                node.write_text(path, content.decode())
            done = node.run(line.argv, timeout_s=_COMMAND_TIMEOUT_S)
            code, said = done.code, (done.out + done.err).strip()
        except LabError as error:
            said = str(error)
        command = Command(
            node=node.name,
            line=str(line),
            name=name_of(line),
            asked_ms=asked_ms,
            answered_ms=now_ms(),
            code=code,
            said=said[-_SAID_CHARACTERS_MAX:],
        )
        if _OVERWRITES.search(command.line):
            self.overwritten_ms = command.answered_ms
        if line.vouches_off:
            self.confirmations.append(
                PowerLoss(
                    node=line.vouches_off, begun_ms=asked_ms, ended_ms=asked_ms, is_fence=True
                )
            )
        with self._book.open("a", encoding="utf-8") as book:
            book.write(json.dumps(asdict(command)) + "\n")
        return command
