"""A judge who looks from outside: through the client, at the machines, at the power switch.

What the cluster says of itself decides nothing. It is asked only whether it is still busy, and for
its reasons when a goal is missed.
"""

import time
from collections.abc import Callable
from contextlib import suppress

from paceline.lab.lab import Lab, LabError
from paceline.lab.layout import virtual_address

ADDRESS = virtual_address()
NOTICE_S = 5.0
"""By then the cluster has noticed any fault of an exercise: twice what Corosync needs."""
PATIENCE_S = 90.0
"""For so long a cluster is waited for that is still busy."""
POLL_S = 0.2


class MissedError(Exception):
    """The goal is not reached; the text says what was seen instead."""


class Judge:
    """Eyes and hands in one lab; all that they do and see goes to `say`."""

    def __init__(self, lab: Lab, say: Callable[[str], None]) -> None:
        """Look at nothing yet."""
        self.lab, self.say = lab, say
        self._since = time.monotonic()

    # ---- eyes ----

    def nodes_where(self, script: str) -> list[str]:
        """Return the nodes that are on, and in which a script succeeds."""
        return [name for name in self._nodes_on() if self._output(name, script) is not None]

    def address_at(self) -> list[str]:
        """Return the nodes that have the address, if the client gets an answer from it."""
        if not self.lab.client.run(["ping", "-c1", "-W1", ADDRESS]).is_ok:
            return []
        return self.nodes_where(f"ip -o addr | grep -qF ' {ADDRESS}/'")

    def page_at(self) -> list[str]:
        """Return the node whose page the client gets at the address."""
        page = self.lab.client.run(["curl", "-sf", "--noproxy", "*", "-m1", ADDRESS]).out
        return [name for name in self.lab.spec.node_names if name in page]

    def running_at(self, service: str) -> list[str]:
        """Return the nodes on which a service of the agent Logged runs."""
        return self.nodes_where(f"test -e /run/logged/{service}")

    def count(self, service: str, event: str) -> int:
        """Return how often the agent Logged has written an event into the nodes' books."""
        books = (self.lab.paths.agent_log(name) for name in self.lab.spec.node_names)
        return sum(b.read_text().count(f" {service} {event}\n") for b in books if b.exists())

    def switched(self) -> list[tuple[str, str]]:
        """Return who had whose power taken, oldest first."""
        done = (each for each in self.lab.ledger() if each.verb in ("off", "reboot"))
        return [(each.asker, each.plug) for each in done if each.is_done]

    @property
    def after(self) -> str:
        """The time since the last fault, to begin a sentence."""
        return f"After {time.monotonic() - self._since:.1f} s"

    def wait(self, is_so: Callable[[], object], *, at_least_s: float = NOTICE_S) -> bool:
        """Say whether something comes true before the cluster has nothing more to do."""
        begun = time.monotonic()
        while not is_so():
            waited_s = time.monotonic() - begun
            if waited_s > PATIENCE_S or (waited_s > at_least_s and self._is_idle()):
                return bool(is_so())
            time.sleep(POLL_S)
        return True

    def missed(self, seen: str, resource: str = "") -> MissedError:
        """Return the verdict, with what the cluster says of a resource at this moment."""
        said = self._ask(f"paceline why {resource}") if resource else None
        if not said:
            return MissedError(seen)
        quoted = "".join(f"\n  | {line}" for line in said.splitlines())
        return MissedError(f"{seen}\nAt that moment `paceline why {resource}` said:{quoted}")

    # ---- hands ----

    def begin(self, fault: str) -> None:
        """Announce a fault, and start the clock."""
        self.say(fault)
        self._since = time.monotonic()

    def other(self, name: str) -> str:
        """Return the other node."""
        return next(each for each in self.lab.spec.node_names if each != name)

    def put_back(self) -> None:
        """Undo all faults; wait until both nodes are in the cluster and at rest.

        Raises LabError where they do not come.
        """
        self.lab.heal()
        deadline = time.monotonic() + PATIENCE_S
        while not self._is_whole():
            if time.monotonic() > deadline:
                raise LabError(
                    "the two nodes do not form a cluster; check `pcs status` on them, or start"
                    " over with `paceline learn start NUMBER`"
                )
            for name in self.lab.spec.node_names:
                with suppress(LabError):  # The other node may be switching it just now.
                    self._revive(name)
            time.sleep(POLL_S)
        self.wait(lambda: False, at_least_s=0)

    def _revive(self, name: str) -> None:
        match self.lab.state.power(name):
            case "frozen":
                self.lab.crash(name)
            case "off":
                self.lab.boot(name)
            case "on":
                self.lab.node(name).run(["systemctl", "start", "corosync", "paceline"])

    def _is_whole(self) -> bool:
        script = (
            """[ "$(pcs status xml | grep -c '<node .* online="true".* pending="false"')" = 2 ]"""
        )
        return len(self.nodes_where(script)) == len(self.lab.nodes)

    def _is_idle(self) -> bool:
        return self._ask("pcs status wait 1") is not None

    def _nodes_on(self) -> list[str]:
        state = self.lab.state
        return [name for name in self.lab.spec.node_names if state.power(name) == "on"]

    def _ask(self, script: str) -> str | None:
        """Return the answer of the node that was booted least: another may not have joined."""
        boots = dict(self.lab.state.boots)
        answers = (self._output(n, script) for n in sorted(self._nodes_on(), key=boots.__getitem__))
        return next((each for each in answers if each is not None), None)

    def _output(self, name: str, script: str) -> str | None:
        try:
            return self.lab.node(name).shell(script).check().out
        except LabError:  # It failed, or the node lost its power meanwhile.
            return None
