"""Real nodes for tests. `plugin` checks them after each test, and saves their logs if it fails."""

import os
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import ClassVar

import pytest
from tests.harness.incidents import NODE_LOSS, Incident, find_incidents
from tests.harness.waiting import wait_until

from paceline.lab import launching, layout, systemd_node
from paceline.lab.lab import Lab, LabError
from paceline.lab.systemd_node import SystemdNode

TOKEN_MS = 5000
"""A busy host must not look like a lost node."""
NOTICED_TOKENS = 3
"""After this many tokens the others have noticed a fault: one, the consensus, and a margin."""
SYSTEMD_LOGS = {
    "journal": "journalctl --no-pager --merge --quiet --output short-iso-precise",
    "paceline/paceline.log": "cat /var/log/paceline/paceline.log",
}


def need_lab() -> None:
    """Skip the test where no lab can be made."""
    try:
        launching.check_machine()
    except launching.LaunchError as error:
        pytest.skip(str(error))


class Checked:
    """Nodes with the latest copy of their logs, which outlives them until the test has ended."""

    in_use: ClassVar[list["Checked"]] = []

    def begin_checks(self) -> None:
        self.copied: dict[tuple[str, str], str] = {}
        """The logs by node and name."""
        self.is_over = False
        self._reported: Counter[Incident] = Counter()
        self.in_use.append(self)

    def end_checks(self) -> None:
        if not self.is_over:
            self.copy_logs()
        self.is_over = True

    def copy_logs(self) -> None:
        raise NotImplementedError

    def all_incidents(self) -> Iterator[Incident]:
        for (node, name), log in self.copied.items():
            yield from find_incidents(node, name, log)

    def take_incidents(self) -> list[Incident]:
        """Return what has happened since the last call."""
        if not self.is_over:
            self.copy_logs()
        before, self._reported = self._reported, Counter(self.all_incidents())
        return list(self._reported - before)

    def end_test(self) -> None:
        if self.is_over:
            self.in_use.remove(self)


class CheckedLab(Lab, Checked):
    """A lab for a `with`, in a test or a fixture. `name` has at most 8 characters.

    A test that crashes, freezes, pauses or isolates a node has asked for its loss and its fencing.
    A fenced plain node stays down until `boot_fenced`. Machines boot as slowly as servers anyway.
    """

    def __init__(self, name: str, *, token_ms: int = TOKEN_MS, **options: int) -> None:
        super().__init__(f"{name}-{os.getpid()}", token_ms=token_ms, **options)
        self._struck: dict[str, float] = {}
        self._fenced: list[str] = []

    def __enter__(self) -> "CheckedLab":
        need_lab()
        self.up()
        self.hold_boots(is_held=not self.spec.has_machines)
        self.begin_checks()
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.end_checks()
        finally:
            self.down()

    def boot_fenced(self, *names: str) -> None:
        """Wait until a fence device has switched these nodes on again, and let them boot."""
        wait_until(lambda: {*names} <= {*self.state.held}, f"the fencing of {', '.join(names)}")
        for name in names:
            self.boot(name)

    @contextmanager
    def booting_at_once(self) -> Iterator[None]:
        """Let fenced nodes boot by themselves, for a command or a campaign that waits for them."""
        self.hold_boots(is_held=False)
        try:
            yield
        finally:
            self.hold_boots()

    # The faults after which a node may be lost.

    def crash(self, name: str) -> int:
        self._strike(name)
        return super().crash(name)

    def freeze(self, name: str) -> None:
        self._strike(name)
        super().freeze(name)

    def hang(self, name: str) -> None:
        self._strike(name)
        super().hang(name)

    def pause(self, name: str, *, stops_clock: bool = False, is_tolerated: bool = False) -> None:
        """`is_tolerated`: the pause will be so short that it explains no loss of the node."""
        if not is_tolerated:
            self._strike(name)
        super().pause(name, stops_clock=stops_clock)

    def panic(self, name: str) -> None:
        self._strike(name)
        super().panic(name)

    def cut(self, first: str, second: str = "", *, device: str = "", **how: bool) -> None:
        if not device and layout.is_node(first) and layout.is_node(second or first):
            self._strike(first, second or first)
        super().cut(first, second, device=device, **how)

    def _strike(self, *names: str) -> None:
        self._struck |= dict.fromkeys(names, time.monotonic())

    # The checks.

    def copy_logs(self) -> None:
        switched = [each for each in self.ledger() if each.verb != "on"]
        self._fenced = [each.plug for each in switched if each.is_done]
        self.copied["lab", "power.log"] = "\n".join(map(str, self.ledger()))
        self.copied["lab", "keeper.log"] = self.paths.log.read_text()
        for node in self.nodes:
            self.copied[node.name, "console"] = self.console(node.name)
            if not self.spec.has_machines:
                self.copied |= {(node.name, n): log for n, log in self.logs(node.name).items()}
            elif self.state.power(node.name) == "on":
                with suppress(LabError):  # It is going down.
                    for name, line in SYSTEMD_LOGS.items():
                        self.copied[node.name, name] = node.shell(line).out

    def all_incidents(self) -> Iterator[Incident]:
        yield from super().all_incidents()
        for node in self._fenced:
            yield Incident(kind=NODE_LOSS, nodes=(node,), text=f"{node} was fenced")

    def take_incidents(self) -> list[Incident]:
        return [
            each
            for each in super().take_incidents()
            if each.kind != NODE_LOSS or self._struck.keys().isdisjoint(each.nodes)
        ]

    def end_test(self) -> None:
        """A fault explains nothing in the next test, unless the cluster has yet to notice it."""
        since = time.monotonic() - NOTICED_TOKENS * self.spec.token_ms / 1000
        self._struck = {name: at for name, at in self._struck.items() if at > since}
        super().end_test()


class CheckedSystemdNode(SystemdNode, Checked):
    """A node with a real systemd, for a `with`."""

    def __init__(
        self, folder: Path, name: str = systemd_node.NAME, *, root: Path | None = None
    ) -> None:
        if reason := systemd_node.why_not():
            pytest.skip(reason)
        super().__init__(folder, name, root=root)

    def __enter__(self) -> "CheckedSystemdNode":
        super().__enter__()
        self.begin_checks()
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.end_checks()
        finally:
            super().__exit__()

    def copy_logs(self) -> None:
        if not self.pid:
            return
        for name, line in SYSTEMD_LOGS.items():
            self.copied[self.name, name] = self.run(line).stdout
