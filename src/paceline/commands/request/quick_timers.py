"""Undo the quick timers that `cluster setup` chose when fencing is turned off; warn of others.

Without fencing, a node that stalls for longer than the timers allow has its resources started a
second time. The change of the configuration is already made, so nothing here raises.
"""

from collections.abc import Sequence

from paceline.commands.request.timer_ports import TimerPorts
from paceline.model.corosync.corosync_conf import (
    Section,
    parse_corosync_conf,
    read_nodes,
    render_corosync_conf,
)
from paceline.model.corosync.ring_timers import (
    has_quick_timers,
    has_setups_step,
    read_timers,
    unfenced_warning,
    without_timers,
)
from paceline.model.errors import PacelineError
from paceline.ports.engine_tools import reload_corosync
from paceline.ports.node_calls import Done, File, FileName, NodeRequest, PutFiles
from paceline.ports.peers import Peers
from paceline.replica.member.settings import read_settings

ANSWER_MS_MAX = 10_000


def turns_fencing_off(before: bytes, after: bytes, now_ms: int) -> bool:
    """Say whether the change from one configuration to the other disables fencing."""
    was_on = read_settings(before, now_ms).is_fencing_on
    return was_on and not read_settings(after, now_ms).is_fencing_on


def follow_fencing(ports: TimerPorts, before: bytes, after: bytes) -> None:
    """Act if the change from one configuration to the other turned fencing off."""
    if not turns_fencing_off(before, after, ports.now_ms()):
        return
    try:
        conf = parse_corosync_conf(ports.read_conf())
    except (OSError, ValueError, PacelineError):
        return  # `status --full` and `doctor` report a corosync.conf that is quick or unreadable.
    if not has_quick_timers(conf):
        return
    if not has_setups_step(conf):
        ports.warn(unfenced_warning(conf))
        return
    safe = without_timers(conf)
    if read_settings(after, ports.now_ms()).watchdog_timeout_ms > 0:
        problem = "longer ones might exceed stonith-watchdog-timeout"
    else:
        problem = _replace(ports, conf, safe)
    if problem:
        ports.warn(
            f"Corosync keeps its short timeouts, because {problem}. {unfenced_warning(conf)}"
        )
    else:
        ports.warn(
            "Fencing is disabled, so Corosync's default timeouts replace the short ones that "
            "'cluster setup' chose: a lost node is now detected within "
            f"{read_timers(safe).noticed_ms / 1000:.1f} s. After you enable fencing again, "
            "'paceline tune' can shorten that"
        )


def _replace(ports: TimerPorts, old: Section, new: Section) -> str:
    """Give all nodes the new corosync.conf, or leave all the old one and say why."""
    names = [node.name for node in read_nodes(old)]
    try:
        peers = ports.open_peers()
    except (OSError, PacelineError) as error:
        return f"the other nodes cannot be contacted ({error})"
    failed = _put(peers, names, new, instead_of=old)
    problem = f"corosync.conf could not be changed on {', '.join(failed)}" if failed else ""
    if not problem:
        try:
            reload_corosync(ports.open_engine_tools(), has_new_token=True)
        except PacelineError as error:
            problem = str(error)
    if problem and _put(peers, [name for name in names if name not in failed], old, instead_of=new):
        problem += "; the nodes' files differ now, so run 'pcs cluster sync'"
    return problem


def _put(peers: Peers, names: Sequence[str], conf: Section, *, instead_of: Section) -> list[str]:
    """Return the nodes that did not take the file."""
    file = File(name=FileName.COROSYNC_CONF, content=render_corosync_conf(conf).encode())
    put = PutFiles(files=(file,), instead_of=render_corosync_conf(instead_of).encode())
    asked: list[tuple[str, NodeRequest]] = [(name, put) for name in names]
    answers = peers.ask(asked, Done, wait_ms_max=ANSWER_MS_MAX)
    return [name for name, answer in answers if not isinstance(answer, Done)]
