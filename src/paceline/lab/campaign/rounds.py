"""The run of a campaign: rounds of faults and commands, each undone and then judged.

set up --> well --strike, hold, mend--> mending --nobody misses anything--> well
                                        mending --bound passed--> broken: evidence kept, all
                                        nodes powered off and on, once

With an administrator, mending also starts the stopped nodes and restores the first configuration.
"""

import contextlib
import shutil
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path
from random import Random

from paceline.lab import cluster, layout
from paceline.lab.campaign import judge, services
from paceline.lab.campaign.administrator import Administrator
from paceline.lab.campaign.clients import Clients
from paceline.lab.campaign.copies import find_copies
from paceline.lab.campaign.eras import Eras
from paceline.lab.campaign.evidence import (
    SOURCE,
    Command,
    Look,
    Mark,
    Owners,
    PowerLoss,
    Window,
    look_at,
    now_ms,
    read_all_marks,
    read_fencings,
    read_owners,
)
from paceline.lab.campaign.faults import Round
from paceline.lab.campaign.hands import Hands
from paceline.lab.campaign.judge import Violation
from paceline.lab.lab import Lab, LabError
from paceline.lab.members import Running, member_python
from paceline.lab.outages import Outage

WELL_SECONDS_MAX = 120.0
"""From the last mend until all is well: the watchdog's 30 s, and agents at their time limits."""
_POLL_SECONDS = 0.5
_PROBE_MS = 50
_STEADY_SECONDS = 0.5
_HEAD_START_SECONDS_MAX = 4.0
"""For how long the administrator works before a round's first fault."""
STATUS_PAGE = "<Location /server-status>\n SetHandler server-status\n Require local\n</Location>\n"
_KEPT = "var/log var/lib/paceline/journal* var/lib/paceline/cib*"
_REFUSALS = "grep -h interlock-refused /var/log/paceline/paceline.log"


@dataclass(frozen=True, slots=True, kw_only=True)
class RoundResult:
    """What came of one round.

    `settle_ms`: from the last mend until all was well. `own_ms`: how long after the first strike
    the address was started again, by the daemons' own record; None where it was not.
    """

    faults: Round
    window: Window
    settle_ms: int
    own_ms: int | None
    dark: tuple[Outage, ...]
    violations: tuple[Violation, ...]
    commands: tuple[Command, ...] = ()


@dataclass(slots=True)
class Evidence:
    """All that was seen so far."""

    marks: list[Mark] = field(default_factory=list)
    losses: list[PowerLoss] = field(default_factory=list)
    owners: list[Owners] = field(default_factory=list)
    looks: list[Look] = field(default_factory=list)
    windows: list[Window] = field(default_factory=list)


class Campaign:
    """One campaign in one lab."""

    def __init__(
        self,
        lab: Lab,
        *,
        seed: int,
        is_fencing_on: bool,
        is_real_time: bool = False,
        commands: int = 0,
        folder: Path,
        say: Callable[[str], None],
    ) -> None:
        """Describe it: `commands` are spread over its rounds, and evidence goes to `folder`."""
        self._lab = lab
        self._chance = Random(f"{seed}-head-start")
        self._commands = commands
        self._is_fencing_on = is_fencing_on
        self._is_real_time = is_real_time
        self._folder = folder
        self._say = say
        self._hands = Hands(lab, say)
        self._eras = Eras()
        self._administrator = Administrator(
            lab, self._hands, self._eras, seed=seed, book=folder / "commands.jsonl"
        )
        self._begun_ms = now_ms()
        self._seen = Evidence()
        self._told: set[tuple[str, int, str]] = set()
        self.broken_off = ""
        """Why the campaign ended before its last round; nothing where it did not."""

    def prepare(self) -> None:
        """Make the cluster, its resources and the watch over the address."""
        lab = self._lab
        cluster.set_up(lab, lambda line: None)
        if self._is_real_time:
            cluster.run_in_real_time(lab)
        for node in lab.nodes:
            node.write_text("/etc/httpd/conf.d/status.conf", STATUS_PAGE)
            node.write_text("/var/www/html/index.html", f"{node.name}\n")
        for line in services.set_up_lines(
            lab.spec.node_names, is_fencing_on=self._is_fencing_on, has_storage=self._commands > 0
        ):
            lab.nodes[0].shell(line).check()

    def run(self, rounds: Iterable[Round], clients: Clients) -> list[RoundResult]:
        """Play all rounds, or up to the one after which the cluster does not come back."""
        results: list[RoundResult] = []
        with self._watch_address(), clients:
            self.broken_off = "; ".join(self._wait_well(needs_cleanup=False))
            if not self.broken_off:
                self._note_configuration()
                self._administrator.take_over(self._seen.looks[0], frozenset({services.WEB_GROUP}))
            for number, (faults, commands) in enumerate(self._share_commands(rounds), start=1):
                if self.broken_off:
                    break
                self._say(f"{number}. " + "; ".join(map(str, faults)))
                result = self._play(faults, commands, clients)
                results.append(result)
                self._tell(number, result)
                if not result.window.settled_ms:
                    self.broken_off = "; ".join(self._power_cycle())
        return results

    def _share_commands(self, rounds: Iterable[Round]) -> Iterable[tuple[Round, int]]:
        """Return each round with the number of commands that have run by its end."""
        if not self._commands:
            return ((faults, 0) for faults in rounds)
        known = list(rounds)
        return [(each, self._commands * n // len(known)) for n, each in enumerate(known, start=1)]

    # ---- one round ----

    def _play(self, faults: Round, commands: int, clients: Clients) -> RoundResult:
        administrator, begun_ms = self._administrator, now_ms()
        commands_before = len(administrator.commands)
        self._note_configuration()
        page = f"http://{layout.virtual_address()}/"
        with self._lab.client.probe(page, interval_ms=_PROBE_MS) as probe:
            clients.go_on()
            struck_ms = self._disturb(faults, commands)
            clients.hold()
            mended = time.monotonic()
            if self._commands:
                missing, found = self._undo_commands(commands, clients)
            else:
                missing, found = [], []
            needs_cleanup = any(fault.kind.name in ("agent", "disk-full") for fault in faults)
            missing = missing or self._wait_well(needs_cleanup=needs_cleanup or self._commands > 0)
            settle_ms = round((time.monotonic() - mended) * 1000)
            time.sleep(_STEADY_SECONDS)
        window = Window(
            title="; ".join(map(str, faults)),
            begun_ms=begun_ms,
            settled_ms=0 if missing else now_ms(),
            parts_nodes=any(fault.kind.parts_nodes for fault in faults)
            or administrator.has_dropped_a_node(begun_ms),
            waives_fencing=self._is_fencing_on and self._eras.waives_fencing(begun_ms),
        )
        self._seen.windows.append(window)
        violations = [Violation(rule="L1", at_ms=now_ms(), what=what) for what in missing]
        violations += self._fresh([*found, *self._judge(clients)])
        if probe.outages and not probe.outages[-1].is_over and not missing:
            what = f"the web server does not respond: {probe.outages[-1].reason}"
            violations.append(Violation(rule="L2", at_ms=now_ms(), what=what))
        return RoundResult(
            faults=faults,
            window=window,
            settle_ms=settle_ms,
            own_ms=self._own_ms(struck_ms),
            dark=probe.outages,
            violations=tuple(violations),
            commands=tuple(administrator.commands[commands_before:]),
        )

    def _disturb(self, faults: Round, commands: int) -> int:
        """Inject and repair faults while commands run; return the time of the first fault."""
        time.sleep(_STEADY_SECONDS)
        with ThreadPoolExecutor(1) as beside:
            working = beside.submit(self._administrator.work, commands)
            if commands:
                time.sleep(self._chance.uniform(0, _HEAD_START_SECONDS_MAX))
            self._eras.fault_begins()
            struck_ms = now_ms()
            self._strike(faults)
            self._mend(faults)
            working.result()
        return struck_ms

    def _undo_commands(self, commands: int, clients: Clients) -> tuple[list[str], list[Violation]]:
        """Bring all nodes back, then the first configuration.

        Returns what could not be done, and the violations whose traces the restoring removes.
        """
        missing = self._wait_together()
        # The administrator gave up while no node answered.
        while not missing and len(self._administrator.commands) < commands:
            self._administrator.work(commands)
            missing = self._wait_together()
        if missing:
            return missing, []
        refused = judge.refused_by_interlock(self._seen.looks, self._logged_refusals(), now_ms())
        found = [*self._lost_writes(clients), *refused]
        failed = self._administrator.restore(self._seen.looks[0])
        return [failed] if failed else [], found

    def _wait_together(self) -> list[str]:
        """Start the nodes until they are one cluster; return what is missing at the bound."""
        deadline = time.monotonic() + WELL_SECONDS_MAX
        while True:
            self._seen.looks = self._look_around()
            missing = judge.why_not_together(self._seen.looks)
            if not missing:
                self._note_configuration()
            if not missing or time.monotonic() > deadline:
                return missing
            self._administrator.start_nodes()
            time.sleep(_POLL_SECONDS)

    def _note_configuration(self) -> None:
        """Note the configuration that all nodes had at the last look."""
        self._eras.fault_ends()
        self._eras.saw(self._seen.looks[0].configuration, asked_ms=now_ms(), answered_ms=now_ms())

    def _own_ms(self, struck_ms: int) -> int | None:
        started_ms = max(look.started_ms.get(services.ADDRESS, 0) for look in self._seen.looks)
        return started_ms - struck_ms if started_ms > struck_ms else None

    def _strike(self, faults: Round) -> None:
        """Let each fault begin at its moment, and the last one last as long as it should."""
        began = time.monotonic()
        for fault in faults:
            _sleep_until(began + fault.offset_ms / 1000)
            self._hands.strike(fault)
        _sleep_until(began + max(fault.offset_ms + fault.hold_ms for fault in faults) / 1000)

    def _mend(self, faults: Round) -> None:
        self._hands.mend_all()
        for fault in faults:
            if fault.kind.name == "kill-corosync":
                for node in fault.targets:
                    self._hands.start_corosync(node)

    def _wait_well(self, *, needs_cleanup: bool) -> list[str]:
        """Wait until nothing is missing; return what still is when the bound has passed."""
        deadline = time.monotonic() + WELL_SECONDS_MAX
        is_cleaned = not needs_cleanup
        wanted = services.wanted_copies(self._lab.spec.node_names, has_storage=self._commands > 0)
        while True:
            self._gather()
            seen = self._seen
            copies = find_copies(seen.marks, seen.losses)
            missing = judge.why_not_well(seen.looks, copies, seen.owners, wanted)
            is_up = all(not look.error and look.is_settled for look in self._seen.looks)
            is_late = bool(missing) and any(look.late for look in self._seen.looks)
            if is_up and (is_late or not is_cleaned):
                # Failures of agents keep resources away until a person says that all is well. On
                # busy processors an agent may run out of time in any round.
                is_cleaned = self._clean_up("pcs resource cleanup")
            elif is_up and any(look.leftovers for look in self._seen.looks):
                # A client that was cut off in the middle of a move left its constraint.
                moved = " ".join(self._seen.looks[0].leftovers)
                self._clean_up(f"for name in {moved}; do pcs resource clear $name; done")
            elif not missing:
                return []
            if time.monotonic() > deadline:
                self._seen.looks = [look_at(self._lab, node) for node in self._lab.spec.node_names]
                return missing or ["the cleanup failed"]
            time.sleep(_POLL_SECONDS)

    def _clean_up(self, line: str) -> bool:
        with contextlib.suppress(LabError):
            return self._lab.nodes[0].shell(line).is_ok
        return False

    # ---- evidence ----

    def _gather(self) -> None:
        self._gather_books()
        self._seen.looks = self._look_around()

    def _gather_books(self) -> None:
        lab, seen = self._lab, self._seen
        seen.marks = read_all_marks(lab)
        losses = self._hands.power_losses + read_fencings(lab) + self._administrator.confirmations
        seen.losses = sorted(losses, key=lambda loss: loss.ended_ms)
        seen.owners, _ = read_owners(self._address_book, lab.spec)

    def _look_around(self) -> list[Look]:
        """Ask every node, but nobody after the first one that is not at rest: it is early yet."""
        looks = []
        for node in self._lab.spec.node_names:
            looks.append(look_at(self._lab, node))
            if looks[-1].error or not looks[-1].is_settled:
                break
        return looks

    def _judge(self, clients: Clients) -> list[Violation]:
        self._gather_books()
        seen, is_on, eras = self._seen, self._is_fencing_on, self._eras.all
        found = [
            *judge.ran_twice(seen.marks, seen.losses, seen.windows, is_fencing_on=is_on, eras=eras),
            *judge.answered_twice(seen.owners, seen.windows, now_ms(), is_fencing_on=is_on),
            *judge.fenced_without_device(seen.looks, seen.losses, self._begun_ms),
            *judge.refused_by_interlock(seen.looks, self._logged_refusals(), now_ms()),
            *self._lost_writes(clients),
        ]
        if is_on:
            boots = self._hands.boots if self._commands else ()
            found += judge.recovered_unfenced(
                seen.marks, seen.losses, seen.windows, eras=eras, boots=boots
            )
        return found

    def _lost_writes(self, clients: Clients) -> list[Violation]:
        since_ms = self._administrator.overwritten_ms
        writes = [write for write in clients.writes if write.asked_ms > since_ms]
        looks = [look for look in self._seen.looks if not look.error]
        return [found for look in looks for found in judge.lost_writes(writes, look, now_ms())]

    def _logged_refusals(self) -> list[str]:
        lines = []
        for node in self._lab.nodes:
            with contextlib.suppress(LabError):
                lines += node.shell(_REFUSALS).out.splitlines()
        return lines

    def _fresh(self, found: list[Violation]) -> list[Violation]:
        """Return the violations that were not reported before."""
        fresh = []
        for violation in found:
            # A lost write stays lost, and a refusal stays in the log: each is reported once.
            at_ms = 0 if violation.rule in ("S4", "S9", "I") else violation.at_ms
            known = (violation.rule, at_ms, violation.what)
            if known not in self._told:
                self._told.add(known)
                fresh.append(violation)
        return fresh

    @property
    def _address_book(self) -> Path:
        return self._lab.paths.run(layout.CLIENT) / "address.log"

    @contextlib.contextmanager
    def _watch_address(self) -> Iterator[Running]:
        command = [
            *member_python(), "-m", "paceline.lab.campaign.arp",
            layout.virtual_address(), layout.PUBLIC.device,
            str(layout.NODE_RUN / self._address_book.name),
        ]  # fmt: skip
        with self._lab.client.start(command, environment={"PYTHONPATH": SOURCE}) as watching:
            yield watching

    def _tell(self, number: int, result: RoundResult) -> None:
        for command in result.commands:
            ending = {0: "", None: "  (no answer)"}.get(command.code, f"  (exit {command.code})")
            self._say(f"   {command.node}# {command.line}{ending}")
        dark_s = sum(outage.duration_ms for outage in result.dark) / 1000
        self._say(
            f"   downtime {dark_s:.1f} s, healthy {result.settle_ms / 1000:.1f} s after the fault"
            " ended"
        )
        for violation in result.violations:
            self._say(f"   *** {violation.rule} VIOLATED at {violation.at_ms}: {violation.what}")
        if result.violations:
            self._keep_evidence(self._folder / f"round-{number}")

    def _keep_evidence(self, folder: Path) -> None:
        """Copy what tells of a broken promise: the nodes' logs and disks, all books."""
        folder.mkdir(parents=True, exist_ok=True)
        for node in self._lab.spec.node_names:
            with contextlib.suppress(LabError):
                archive = layout.NODE_RUN / "evidence.tar"
                line = f"cd / && tar --ignore-failed-read -cf {archive} {_KEPT}"
                self._lab.node(node).shell(line)
                shutil.move(self._lab.paths.run(node) / archive.name, folder / f"{node}.tar")
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(self._lab.paths.agent_log(node), folder / f"{node}.agents.log")
        for book in (self._lab.paths.ledger, self._address_book):
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(book, folder)
        self._say(f"   logs are saved in {folder}")

    def _power_cycle(self) -> list[str]:
        """Switch all off and on, as people do in the end; return what is not well even then."""
        self._hands.cut_power(self._lab.spec.node_names)
        self._hands.mend_all()
        if self._commands and not self._wait_together():
            self._administrator.restore(self._seen.looks[0])
        missing = self._wait_well(needs_cleanup=False)
        self._seen.windows[-1] = replace(self._seen.windows[-1], settled_ms=now_ms())
        return missing


def _sleep_until(at: float) -> None:
    time.sleep(max(0.0, at - time.monotonic()))
