"""What commands do while a node is lost and not fenced.

A command that waits for its own result refuses before its first change, if that result needs a
fencing that has failed. If the node is lost later, its wait ends. A plain edit is made, with a
warning, also with `--wait`. The scheduler loads slowly, so it is imported only if a node may have
to be fenced.
"""

from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, Protocol

from paceline.cib.tree import Element, has_id, parse_cib
from paceline.commands.request.snapshots import cluster_of, with_configuration
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.values.node_name import find_name
from paceline.ports.cib_store import CibSnapshot, CibStore
from paceline.ports.daemon import DaemonAnswer
from paceline.ports.waits import Waits

if TYPE_CHECKING:
    from paceline.foresight.course import Change
    from paceline.foresight.fence_waits import FenceWaits
    from paceline.model.status import ClusterStatus

NEEDS_FENCING = "needs-fencing"
"""The code of the refusal, and of the answer that ends a wait."""
ATTEMPT_MS_MAX = 10 * 60_000
"""The longest wait for the outcome of a fencing. It covers several levels of slow devices."""
LOOK_MS = 1000
"""Between two looks at that fencing."""


class ClusterPorts(Protocol):
    """The ports that commands and tools have in common."""

    @property
    def cib(self) -> CibStore:
        """The configuration, with the status."""

    @property
    def now_ms(self) -> Callable[[], int]:
        """The wall clock."""

    @property
    def pause(self) -> Callable[[int], None]:
        """Sleeps for so many milliseconds."""


def may_need_fencing(read: CibSnapshot) -> bool:
    """Say quickly whether a running cluster may have a node to fence. It takes the whole CIB."""
    if read.status is None or read.is_partial:
        return False
    is_tried = any(each.state in ("pending", "failed") for each in read.status.fencing)
    return is_tried or any(each.is_lost and not each.is_fenced for each in read.status.nodes)


def is_lost(ports: ClusterPorts, node: str, *, or_fenced: bool = False) -> bool:
    """Say whether the running cluster has lost this node. Raises UnreachableError."""
    status = ports.cib.read().status
    nodes = status.nodes if status else ()
    offline = (each for each in nodes if each.name == node and not each.is_online)
    return any(each.is_lost or (or_fenced and each.is_fenced) for each in offline)


def configuring(root: Element) -> "Change":
    """Return the step of a command that replaces the configuration."""
    return lambda cluster: with_configuration(cluster, root)


def check_can_finish(
    ports: ClusterPorts,
    waits: Waits,
    steps: Sequence["Change"],
    resources: Collection[str] = (),
    *,
    limit_ms: int = ATTEMPT_MS_MAX,
    otherwise: str = "",
) -> None:
    """Raise InvalidRequestError if the steps of a command need a fencing that has failed.

    If the first attempt is still running, and a service would be down until it succeeds, wait for
    its outcome. `otherwise` is advice on how to go on without the fencing.
    """
    left_ms = min(limit_ms, ATTEMPT_MS_MAX)
    with waits.saying("A node is being fenced. Nothing is changed before that has ended."):
        while found := _find_objection(ports, steps, resources):
            if found.failed or left_ms <= 0:
                advice = "\n  ".join(filter(None, (_advice(found), otherwise)))
                message = f"nothing was changed, because {_reason(found)}"
                raise refusal(NEEDS_FENCING, message, advice=advice)
            ports.pause(LOOK_MS)
            left_ms -= LOOK_MS


def _find_objection(
    ports: ClusterPorts, steps: Sequence["Change"], resources: Collection[str]
) -> "FenceWaits | None":
    if not may_need_fencing(read := ports.cib.read()):
        return None
    from paceline.foresight.fence_waits import foresee_fence_waits, interrupts_service

    now = cluster_of(read, ports.now_ms())
    found = foresee_fence_waits(now, steps, resources)
    return found if found and (found.failed or interrupts_service(now, found)) else None


def unfenced_warnings(before: CibSnapshot, after: bytes) -> list[str]:
    """Return a warning if an edit, or taking it back, needs a fencing that has failed."""
    if before.status is None or not may_need_fencing(before):
        return []
    from paceline.foresight.fence_waits import foresee_fence_waits

    try:
        old, new = parse_cib(before.document), parse_cib(after)
        now = cluster_of(before, before.status.now_ms)
        found = foresee_fence_waits(now, [configuring(new), configuring(old)], ())
    except InvalidRequestError:  # A damaged configuration may be replaced.
        return []
    if found is None or not found.failed:
        return []
    found = found._replace(waiting=tuple(x for x in found.waiting if has_id(new, x.subject)))
    return [f"After this change, {_reason(found)}.\n{_advice(found)}"] if found.waiting else []


def last_stop_warnings(ports: ClusterPorts, leaving: Sequence[str]) -> list[str]:
    """Return a warning if all nodes stop, and their next start needs a fencing that has failed."""
    if not may_need_fencing(read := ports.cib.read()):
        return []
    from paceline.foresight.fence_waits import find_fence_waits
    from paceline.model.stateless import find_needing_fencing

    now = cluster_of(read, ports.now_ms())
    stays = any(each.is_online and not find_name(each.name, leaving) for each in now.status.nodes)
    found = find_fence_waits(now)
    if stays or not found.failed or not find_needing_fencing(now.configuration):
        return []
    reason = f"services with data cannot start again until {_node(found)} is fenced"
    return [f"After this stop, {reason}, and that has failed.\n{_advice(found)}"]


def find_end_of_wait(
    ports: ClusterPorts,
    resources: Collection[str],
    unrelated: Callable[[], Collection[str]] | None = None,
    before: CibSnapshot | None = None,
) -> DaemonAnswer | None:
    """Return the answer for a wait that only a fencing prolongs; None if it should go on.

    It `is_ok`, as from an idle cluster, if nothing is left to do for the `resources`. Without any,
    the wait is for all work that is not `unrelated`. Without that too, it includes the fencing.
    It does not give up if the fence devices differ from those `before` the command's change.
    """
    if not may_need_fencing(read := ports.cib.read()):
        return None
    from paceline.cib.parse.document import read_configuration
    from paceline.foresight.fence_waits import changes_fencing, find_fence_waits, primitives_of
    from paceline.model.stateless import find_stateless_parts

    now = cluster_of(read, ports.now_ms())
    found, own = find_fence_waits(now), primitives_of(now.configuration, resources)
    stateless = find_stateless_parts(now.configuration)
    if own and own <= stateless:
        # No outcome of the fencing matters to them. An address may still follow its server.
        is_done = found.targets and found.busy.isdisjoint(stateless)
        return DaemonAnswer({"ok": True}) if is_done else None
    if not found.failed or found.busy & (own or found.busy):
        return None
    awaited = own or {x.subject for x in found.waiting}.difference(unrelated() if unrelated else ())
    found = found._replace(waiting=tuple(x for x in found.waiting if x.subject in awaited))
    if (own or unrelated) and not found.waiting:
        return None if found.busy else DaemonAnswer({"ok": True})
    if not any(_keeps_failing(now.status, node) for node in found.failed):
        return None
    if before and changes_fencing(read_configuration(before.document), now.configuration):
        return None
    return DaemonAnswer({"code": NEEDS_FENCING, "message": f"{_reason(found)}\n{_advice(found)}"})


def _keeps_failing(status: "ClusterStatus", node: str) -> bool:
    """A busy BMC often fails one attempt, and the next follows within seconds."""
    ends = [x.state for x in status.fencing if x.target == node and x.state != "pending"]
    return ends[-2:] == ["failed", "failed"]


def check_not_given_up(answer: DaemonAnswer, what: str) -> None:
    """Raise InvalidRequestError if a wait has ended at a failed fencing. `what` is the outcome."""
    if answer.code == NEEDS_FENCING:
        raise refusal(NEEDS_FENCING, f"{what}: {answer.message}")


def _reason(found: "FenceWaits") -> str:
    what = found.waiting[0].text if found.waiting else "the cluster cannot settle"
    state = "has failed" if found.failed else "is still in progress"
    return f"{what} until {_node(found)} is fenced, and that {state}"


def _node(found: "FenceWaits") -> str:
    return (found.failed or found.targets)[0]


def _advice(found: "FenceWaits") -> str:
    from paceline.display.diagnosis.fencing import confirm_remedy
    from paceline.display.problems import remedy_text

    if not found.failed:
        return "  To wait for it:  pcs status wait"
    node = _node(found)
    return f"  {remedy_text(confirm_remedy(node))}\n  To see why it fails:  paceline why {node}"
