"""Refuse to share a cluster with a release before the last one (`log.old_members`).

This member either goes on as if the older daemons were not running, or exits and stays down.

The older daemons have usually counted it as present by the time that it knows their release, and
would fence it if it just vanished. So it waits for their view, and sends `Left` in it. It cannot do
that with managed resources running, because it has no plan by which to stop them.
"""

from collections.abc import Callable

from paceline import PREVIOUS_RELEASE
from paceline.model.activation import Activation
from paceline.replica.effects import EXIT_STAYS_DOWN
from paceline.replica.events import GroupChanged
from paceline.replica.identity import Identity
from paceline.replica.log.entries import Left, Transfer
from paceline.replica.log.happenings import FoundTooOld, Refused
from paceline.replica.log.log import Log
from paceline.replica.member.fencing.self_fencing import SelfFencing
from paceline.replica.member.outlet import Outlet, Timer
from paceline.replica.member.settings import SettingsReader
from paceline.replica.member.shutdown.leaving import Leaving
from paceline.replica.member.storage.disk import Disk

VIEW_MS = 10_000
"""How long to wait for the older daemons' view. They form none if they need our snapshot."""


class MixedReleases:
    """Keeps daemons that are too old out of this member's views, or ends this daemon."""

    def __init__(
        self,
        identity: Identity,
        log: Log,
        outlet: Outlet,
        settings: SettingsReader,
        disk: Disk,
        leaving: Leaving,
        self_fencing: SelfFencing,
        *,
        own_activations: Callable[[], tuple[Activation, ...]],
        change_group: Callable[[GroupChanged], None],
    ) -> None:
        """`change_group` makes the replica act as after a change of the process group."""
        self._identity = identity
        self._log = log
        self._outlet = outlet
        self._settings = settings
        self._disk = disk
        self._leaving = leaving
        self._self_fencing = self_fencing
        self._own_activations = own_activations
        self._change_group = change_group
        self._why = ""
        """The last refusal, which is also the reason for an exit."""
        self._left_in = ""
        """The last view of the older daemons in which this member has sent `Left`."""
        self._timer = Timer(name="older-release", owner=self._exit)

    def found_too_old(self, happening: FoundTooOld) -> None:
        """Log the refusal with its steps, and go on without these members or begin to exit."""
        releases = ", ".join(f"{x.node} runs {x.version}" for x in happening.hellos)
        self._why = f"{releases}, but this release mixes only with {PREVIOUS_RELEASE}"
        if happening.can_keep_out:
            nodes = " ".join(hello.node for hello in happening.hellos)
            steps = (
                f"run 'pcs cluster stop {nodes}', upgrade Paceline there, and run 'pcs cluster "
                f"start {nodes}'"
            )
            self._outlet.note("error", "release-too-old", f"{self._why}: {steps}")
            ids = {hello.node_id for hello in happening.hellos}
            others = tuple(x for x in self._log.hellos.members if x.node_id not in ids)
            self._change_group(GroupChanged(members=others))
            return
        steps = (
            "run 'pcs cluster stop --all', upgrade Paceline on every node, and run 'pcs cluster "
            "start --all'"
        )
        self._outlet.note("error", "release-too-old", f"{self._why}: {steps}")
        if not self._own_activations() or self._settings.read().is_in_maintenance:
            self._outlet.set_timer(self._timer, VIEW_MS)
        elif not self._self_fencing.reset_if_active(self._why):
            self._exit()

    def refused(self, happening: Refused) -> None:
        """Send `Left` once an entry shows that the older daemons have their view, and then exit."""
        entry, me = happening.entry, self._identity
        if entry.view != self._log.refused_view or isinstance(entry, Transfer):
            return
        if isinstance(entry, Left) and entry.node == me.node:
            self._exit()
        elif self._left_in != entry.view:
            self._left_in = entry.view
            self._disk.mark_not_current()
            self._outlet.send(
                Left(view=entry.view, node=me.node, boot_id=me.boot_id, incarnation=me.incarnation)
            )

    def _exit(self) -> None:
        """Exit, unless the older daemons have gone meanwhile."""
        if self._log.refused_view is not None:
            is_clean = not self._own_activations()
            self._leaving.leave(self._why, exit_status=EXIT_STAYS_DOWN, is_clean=is_clean)
