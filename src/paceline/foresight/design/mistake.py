"""The result of the design check."""

from msgspec import Struct


class Mistake(Struct, frozen=True, kw_only=True):
    """One design mistake. `resources[0]` is the resource that suffers from it.

    `title` is a clause and `remedy` an imperative, both without a final period; `consequence` is
    full sentences. `commands` carry out the remedy, in order. They are to be run on `nodes` if
    there are any, and on any node otherwise. A mistake that `is_certain` cannot be deliberate.
    """

    code: str
    resources: tuple[str, ...]
    title: str
    consequence: str
    remedy: str
    commands: tuple[str, ...] = ()
    nodes: tuple[str, ...] = ()
    is_certain: bool = False


class DesignCheck(Struct, frozen=True, kw_only=True):
    """The mistakes, and short phrases for what was and was not checked."""

    mistakes: tuple[Mistake, ...] = ()
    checked: tuple[str, ...] = ()
    unchecked: tuple[str, ...] = ()
