"""Why a stateless address stays away while a node is out of contact, and what ends that."""

from paceline.display.diagnosis.fencing import confirm_remedy
from paceline.display.problems import HELD
from paceline.display.status.view import StatusView
from paceline.model.health.problem import Remedy
from paceline.model.stateless import AddressWait


def will_fence(view: StatusView) -> bool:
    """Say whether this partition tries to fence a lost node."""
    return view.is_fencing_enabled and view.is_quorate


def wait_text(view: StatusView, wait: AddressWait, name: str) -> str:
    """Return what the probe of the address has found, and what follows from it."""
    holders = " or ".join(wait.holders)
    if wait.is_answered:
        return (
            f"The address of {name} answers, so it is {HELD}: probably {holders}. Until the nodes"
            " can talk again, a failing check does not move it."
        )
    end = f"{holders} is fenced" if will_fence(view) else f"you confirm that {holders} is off"
    return (
        f"Neither the gateway nor any other host answers {wait.node}, which may be cut off itself."
        f" The address of {name} starts when a host answers, or when {end}."
        + " The cluster will not fence it."
        * (not will_fence(view))
    )


def confirmations(view: StatusView, wait: AddressWait) -> tuple[Remedy, ...]:
    """Return the commands that end the wait of an address that does not answer."""
    if wait.is_answered or will_fence(view):
        return ()
    return (confirm_remedy(*wait.holders, has_quorum=view.is_quorate),)
