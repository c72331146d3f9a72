"""Who may run how many commands at once: nobody takes the places of others, least of all root's."""

import mmap
from dataclasses import dataclass

COMMANDS_OF_USER_MAX = 8
COMMANDS_OF_OTHERS_MAX = 24
"""Of all users but root together."""
COMMANDS_OF_ROOT_MAX = 32
"""Agents are root's, and call tools at every monitor."""
QUESTIONS = 2
"""As many commands again may wait for an answer of their users."""
SLOTS = QUESTIONS * (COMMANDS_OF_OTHERS_MAX + COMMANDS_OF_ROOT_MAX)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Command:
    """One that was begun: whose it is, and where its process says whether it waits."""

    user: int
    slot: int


class CommandPlaces:
    """The commands that run, each in a process of its own.

    One that waits for an answer of its user does no work and takes nobody's place. Its process says
    so in memory that it shares with us.
    """

    def __init__(self) -> None:
        """Begin with none."""
        self._commands: dict[int, _Command] = {}
        self._is_asking = mmap.mmap(-1, SLOTS)

    def find(self, user: int) -> int | None:
        """Return the slot for one more command of this user (his number); None for none."""
        others = [each for each in self._commands.values() if each.user != 0]
        if self._is_at_own_limit(user):
            return None
        if user and not self._has_room(others, COMMANDS_OF_OTHERS_MAX):
            return None
        taken = {each.slot for each in self._commands.values()}
        slot = next(slot for slot in range(SLOTS) if slot not in taken)
        self._is_asking[slot] = 0
        return slot

    def _is_at_own_limit(self, user: int) -> bool:
        """Say whether this user's own commands take all the places that one user may have."""
        own = [each for each in self._commands.values() if each.user == user]
        return not self._has_room(own, COMMANDS_OF_USER_MAX if user else COMMANDS_OF_ROOT_MAX)

    def refusal(self, user: int) -> str:
        """Return why this user gets no place."""
        if self._is_at_own_limit(user):
            return (
                "you have too many commands running on this node: wait for one to finish, or "
                "cancel one"
            )
        return "this node is busy with other users' commands: try again later, or on another node"

    def _has_room(self, commands: list[_Command], count_max: int) -> bool:
        working = sum(not self._is_asking[each.slot] for each in commands)
        return working < count_max and len(commands) < QUESTIONS * count_max

    def begin(self, process: int, user: int, slot: int) -> None:
        """Keep that a command has begun."""
        self._commands[process] = _Command(user=user, slot=slot)

    def end(self, process: int) -> None:
        """Give its place back."""
        self._commands.pop(process, None)

    def say(self, slot: int, *, is_asking: bool) -> None:
        """Say, in the command's own process, whether it waits for its user."""
        self._is_asking[slot] = is_asking
