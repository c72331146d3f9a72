"""Files that stand in for the cluster with limits: as one user sees it, or only to be read."""

from collections.abc import Callable

from paceline.cib.access.acl import Access, Permission, View, find_denied
from paceline.cib.access.authorize import UNRESTRICTED, Caller, parse_if_restricted, permissions_for
from paceline.cib.access.effect_facts import State
from paceline.cib.access.effects import Change, find_unpermitted
from paceline.cib.tree import Element, parse_cib, serialize
from paceline.commands.request.snapshots import status_of
from paceline.commands.tools.contract import ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_NOT_PERMITTED, EXIT_USAGE
from paceline.commands.tools.options import ToolError
from paceline.ports.cib_store import CibSnapshot, CibStore, PushOutcome


class ReadOnlyCib:
    """A CIB that is read once, for example from standard input, and cannot be changed."""

    is_live = False

    def __init__(self, read: Callable[[], bytes], source: str) -> None:
        """Call `read` when the CIB is first needed; `source` names it in messages."""
        self._read, self._source = read, source
        self._document: bytes | None = None

    def read(self) -> CibSnapshot:
        """Return the CIB."""
        if self._document is None:
            self._document = self._read()
        return CibSnapshot(document=self._document, version="1")

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Raise ToolError."""
        message = f"a CIB from {self._source} cannot be changed; name a file with CIB_file=FILE"
        raise ToolError(message, EXIT_USAGE)


class RestrictedFile:
    """A CIB file under its own access control lists, to try them out.

    This protects nothing: whoever can name a user can also edit the file. So it applies Pacemaker's
    rules, and warns where the stricter ones of a running cluster (`cib.access.acl`) would refuse.
    """

    is_live = False

    def __init__(
        self, store: CibStore, caller: Caller, ports: ToolPorts, *, is_filtered: bool
    ) -> None:
        """With `is_filtered` a read leaves out what the caller may not read."""
        self._store, self._caller, self._ports = store, caller, ports
        self._is_filtered = is_filtered

    def read(self) -> CibSnapshot:
        """Return the CIB. Raises ToolError if the user may read nothing of it."""
        snapshot = self._store.read()
        root = parse_if_restricted(snapshot.document)
        if root is None:
            return snapshot
        shown = View(root, permissions_for(root, self._caller)).readable()
        if shown is None:
            raise self._denied("may read nothing")
        return snapshot._replace(document=serialize(shown)) if self._is_filtered else snapshot

    def push(self, document: bytes, *, based_on: str, is_forced: bool = False) -> PushOutcome:
        """Replace the file. Raises ToolError if the user may not make this change."""
        snapshot = self._store.read()
        old = parse_if_restricted(snapshot.document)
        if old is not None:
            new, permissions = parse_cib(document), permissions_for(old, self._caller)
            if denied := find_denied(old, new, permissions, trusts_additions=True):
                raise self._denied(f"has no permission to {denied}")
            if stricter := self._refused_live(snapshot, old, new, permissions):
                self._ports.write_err(
                    f"warning: a running cluster would not let '{self._caller.user}' {stricter}"
                )
        return self._store.push(document, based_on=based_on, is_forced=is_forced)

    def _refused_live(
        self, snapshot: CibSnapshot, old: Element, new: Element, permissions: tuple[Permission, ...]
    ) -> str:
        if not View(old, permissions).may_everywhere(Access.READ):
            return "change the configuration without permission to read all of it"
        status = status_of(snapshot, self._ports.now_ms())
        before, after = State(root=old, status=status), State(root=new, status=status)
        change = Change(before=before, after=after, permissions=permissions, user=self._caller.user)
        return find_denied(old, new, permissions) or find_unpermitted(change)

    def _denied(self, what: str) -> ToolError:
        message = f"Permission denied: user '{self._caller.user}' {what}"
        return ToolError(message, EXIT_NOT_PERMITTED)


def with_restricted_files(ports: ToolPorts, user: str) -> ToolPorts:
    """Return the ports with each CIB file under the user's permissions."""
    if user in UNRESTRICTED:
        return ports
    caller = Caller(user=user, groups=ports.groups_of(user))

    def restricted(store: CibStore, *, is_filtered: bool = True) -> CibStore:
        return (
            store
            if store.is_live
            else RestrictedFile(store, caller, ports, is_filtered=is_filtered)
        )

    return ports._replace(
        cib=restricted(ports.cib),
        whole_cib=None if ports.cib.is_live else restricted(ports.cib, is_filtered=False),
        original_cib=ports.original_cib and restricted(ports.original_cib),
    )
