"""corosync.conf changed: a file in place, or the cluster's on all its nodes."""

from collections.abc import Sequence

from paceline.commands.corosync.file import show_difference
from paceline.commands.request.contract import Ports, Request
from paceline.model.corosync.corosync_conf import Section, render_corosync_conf
from paceline.model.errors import refusal


def write_conf(
    request: Request, ports: Ports, conf: Section, *, needs_stopped: Sequence[str] = ()
) -> None:
    """Write the file, or bring it to all nodes. Raises InvalidRequestError.

    `needs_stopped` names the options that Corosync does not take over while it runs.
    """
    if request.has("dry-run"):
        show_difference(request, ports, conf, needs_stopped)
        return
    if not request.has("corosync_conf"):
        # Slow to load, and a change of a file needs none of it.
        from paceline.commands.corosync.spreading import spread_conf

        spread_conf(request, ports, conf, needs_stopped=needs_stopped)
        return
    try:
        ports.files.write(ports.corosync_conf_path, render_corosync_conf(conf))
    except OSError as problem:
        message = f"Unable to write '{ports.corosync_conf_path}': {problem.strerror}"
        raise refusal("conf-unwritable", message) from problem
