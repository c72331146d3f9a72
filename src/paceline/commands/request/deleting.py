"""Stop resources before they are deleted, so that they run again if the command dies first."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

from paceline.cib.edit.resources import find_resource
from paceline.cib.edit.temporary import add_stop
from paceline.cib.tree import Element
from paceline.commands.request.contract import Ports, Request
from paceline.commands.request.edit import Change, edit_cib
from paceline.commands.request.temporary_change import Naming, Temporary, temporarily
from paceline.model.errors import InvalidRequestError
from paceline.model.temporary_change import Purpose


def stop_before_deletion(names: Sequence[str]) -> Temporary:
    """Return the change that stops those of these resources that exist."""

    def add(root: Element, naming: Naming) -> None:
        for name in names:
            if (element := find_resource(root, name)) is not None:
                add_stop(root, element, naming(name))

    return Temporary(Purpose.DELETE, f"the stop of {', '.join(names)}", add)


@contextmanager
def stopped_first(
    request: Request, ports: Ports, names: Sequence[str], wait: Callable[[], None], disable: Change
) -> Iterator[None]:
    """Keep resources stopped during the block, which deletes them.

    `wait` raises InvalidRequestError if they do not stop. They are then left disabled with
    `disable`, as pcs leaves them, so that the command can be repeated.
    """
    with temporarily(request, ports, stop_before_deletion(names)):
        try:
            wait()
        except InvalidRequestError:
            edit_cib(request, ports, disable)
            raise
        yield
