"""The lab's power switch, which `fence_lab` and the BMCs call, and its ledger."""

import asyncio
import json
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

from paceline.lab import layout
from paceline.lab.chassis import Chassis, ChassisError, PowerState
from paceline.lab.netadmin import NetAdminError
from paceline.lab.wire import Answer, Request

_SWITCHING = ("on", "off", "reboot")
_CODE_OFF = 2
"""A fence agent's exit status for "the machine is off"."""


class PowerSwitch:
    """A plug for each node. While `holds_boots`, a node that gets power waits for `lab boot`."""

    def __init__(
        self,
        members: Mapping[str, Chassis],
        ledger: Path,
        boot: Callable[[tuple[str, ...]], Awaitable[None]],
        later: Callable[[Awaitable[None]], None],
        *,
        delay_ms: int = 0,
    ) -> None:
        """`boot` boots the named members, and `later` runs work in the background.

        With `delay_ms`, a command is acknowledged at once and takes effect that much later.
        """
        self._delay_ms = delay_ms
        self.holds_boots = False
        self._members, self._ledger = members, ledger
        self._boot, self._later = boot, later
        self._broken: set[str] = set()

    def set_broken(self, plug: str, *, is_broken: bool) -> None:
        """Make every request for a plug fail, or work again."""
        self._broken = self._broken | {plug} if is_broken else self._broken - {plug}

    async def answer(self, asker: str, request: Request) -> Answer:
        """Carry out a member's request, and record it if it switches."""
        plug = request.words[0] if request.words else ""
        if self._delay_ms and request.verb in _SWITCHING and plug not in self._broken:
            self._later(self._act_later(asker, request.verb, plug, _now_ms()))
            return Answer()
        return await self._act(asker, request.verb, plug, _now_ms())

    def reset_by_watchdog(self, plug: str) -> None:
        """Reboot a node at once, also if its plug is broken, and record that."""

        async def reset(begun_ms: int) -> None:
            await self._cycle(self._members[plug])
            self._record(layout.WATCHDOG, "reboot", plug, begun_ms, Answer())

        self._later(reset(_now_ms()))

    async def _act_later(self, asker: str, verb: str, plug: str, begun_ms: int) -> None:
        await asyncio.sleep(self._delay_ms / 1000)
        await self._act(asker, verb, plug, begun_ms)

    async def _act(self, asker: str, verb: str, plug: str, begun_ms: int) -> Answer:
        try:
            result = await self._do(verb, plug)
        except (ChassisError, NetAdminError) as error:
            result = Answer(code=1, err=str(error))
        if verb in _SWITCHING:
            self._record(asker, verb, plug, begun_ms, result)
        return result

    def _record(self, asker: str, verb: str, plug: str, begun_ms: int, result: Answer) -> None:
        line = {
            "begun_ms": begun_ms, "ended_ms": _now_ms(), "asker": asker, "verb": verb,
            "plug": plug, "is_done": result.code == 0, "error": result.err,
        }  # fmt: skip
        with open(self._ledger, "a", encoding="utf-8") as ledger:
            ledger.write(json.dumps(line) + "\n")

    async def _do(self, verb: str, plug: str) -> Answer:
        plugs = [name for name in self._members if layout.is_node(name)]
        if verb == "list":
            return Answer(out="".join(f"{name},\n" for name in plugs))
        if verb == "monitor":
            return Answer()
        if verb not in (*_SWITCHING, "status"):
            return Answer(code=1, err=f"the power switch does not support '{verb}'")
        if plug not in plugs:
            return Answer(code=1, err=f"the power switch has no plug '{plug}'")
        if plug in self._broken:
            return Answer(code=1, err=f"the power switch does not answer for plug '{plug}'")
        member = self._members[plug]
        if verb == "status":
            is_off = member.state is PowerState.OFF and not member.is_held
            return Answer(code=_CODE_OFF if is_off else 0, out="off" if is_off else "on")
        if verb == "reboot":
            await self._cycle(member)
        else:
            async with member.lock:
                await (member.crash() if verb == "off" else self._give_power(member))
        return Answer()

    async def _give_power(self, member: Chassis) -> None:
        if member.state is not PowerState.OFF:
            return
        if self.holds_boots:
            member.is_held = True
        else:
            await self._boot((member.name,))

    async def _cycle(self, member: Chassis) -> None:
        """Switch off and on: the answer is due when it was off, as with a real switch.

        The lock is kept until the machine is up, so that an `off` which comes next finds it so.
        """
        await member.lock.acquire()
        try:
            await member.crash()
        except BaseException:
            member.lock.release()
            raise
        self._later(self._give_power_and_release(member))

    async def _give_power_and_release(self, member: Chassis) -> None:
        try:
            await self._give_power(member)
        finally:
            member.lock.release()


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
