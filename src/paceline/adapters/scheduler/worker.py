"""The scheduler's own process: reads requests on standard input, writes answers on standard output.

    python -m paceline.adapters.scheduler.worker

It ends when its input does. The daemon starts it (`process`) and shares these frames:
a length of four bytes, then msgpack. What happened on a node comes before the request, in parts,
and only where it is not what this process has already.

A trial plans a configuration that is not yet accepted. It runs in a fork, so it delays no real
plan, and whatever it does to its process costs nothing.
"""

import contextlib
import fcntl
import gc
import os
import pkgutil
import signal
import traceback
from collections import OrderedDict
from collections.abc import Callable
from importlib import import_module

import msgspec
from msgspec.structs import replace

from paceline import scheduler
from paceline.adapters.process.frames import read_frames, write_frame
from paceline.cib.parse.document import read_configuration
from paceline.model.configuration import Configuration
from paceline.model.identifiers import NodeName
from paceline.model.snapshot import Snapshot
from paceline.model.status import ClusterStatus, HistoryEntry
from paceline.replica.packed_plans import PackedPlan, pack_plan

CONFIGURATIONS_KEPT = 2
ERROR_CHARACTERS_MAX = 4000
TRIAL_LIFE_SECONDS_MAX = 60
"""Nobody waits for its answer any more."""


class HistoryPart(msgspec.Struct, frozen=True, kw_only=True, tag="HistoryPart"):
    """Rows of a node's history: the first part replaces what was known, the others go on."""

    node: NodeName
    rows: tuple[HistoryEntry, ...]
    is_first: bool


class PlanRequest(msgspec.Struct, frozen=True, kw_only=True, tag="PlanRequest"):
    """Compute a plan. `configuration` is None where this process has that version already.

    The nodes of `status` are without their histories: those came before, or are known.
    """

    token: int
    version: str
    configuration: bytes | None
    status: ClusterStatus


class TrialRequest(msgspec.Struct, frozen=True, kw_only=True, tag="TrialRequest"):
    """Find out whether `submitted` can be planned within `seconds` of processor time.

    The answer has no plan. It has an error only if `running` can be planned: otherwise every
    change may be a step of the repair. Its token is negative, and `status` is as in `PlanRequest`.
    """

    token: int
    running: bytes
    submitted: bytes
    status: ClusterStatus
    seconds: float


class PlanAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """The plan, or why there is none. `is_unknown_version`: send the configuration along."""

    token: int
    plan: PackedPlan | None = None
    error: str = ""
    is_unknown_version: bool = False
    took_us: int = 0


_Message = HistoryPart | PlanRequest | TrialRequest


class Worker:
    """Answers requests; keeps the newest configurations parsed, and what happened on each node."""

    def __init__(self) -> None:
        """Begin with nothing known."""
        self._configurations: OrderedDict[str, Configuration] = OrderedDict()
        self._histories: dict[NodeName, tuple[HistoryEntry, ...]] = {}

    def hear(self, part: HistoryPart) -> None:
        """Take in a part of a node's history."""
        known = () if part.is_first else self._histories[part.node]
        self._histories[part.node] = (*known, *part.rows)

    def answer(self, request: PlanRequest) -> PlanAnswer:
        """Compute the plan; whatever goes wrong is told, the process goes on."""
        try:
            configuration = self._configuration(request)
            if configuration is None:
                return PlanAnswer(token=request.token, is_unknown_version=True)
            status = self._with_histories(request.status)
            plan = scheduler.schedule(Snapshot(configuration=configuration, status=status))
        except Exception:  # the border of this process: the daemon logs it and goes on
            return PlanAnswer(
                token=request.token, error=traceback.format_exc()[-ERROR_CHARACTERS_MAX:]
            )
        return PlanAnswer(token=request.token, plan=pack_plan(plan))

    def answer_trial(self, request: TrialRequest) -> PlanAnswer:
        """Try the plan. It uses SIGPROF and may be cut off anywhere, so call it in a fork."""
        status = self._with_histories(request.status)
        error = _find_error(request.submitted, status, request.seconds)
        is_new = error and not _find_error(request.running, status, request.seconds)
        return PlanAnswer(token=request.token, error=error if is_new else "")

    def _with_histories(self, status: ClusterStatus) -> ClusterStatus:
        nodes = tuple(
            replace(node, history=self._histories.get(node.name, ())) for node in status.nodes
        )
        return replace(status, nodes=nodes)

    def _configuration(self, request: PlanRequest) -> Configuration | None:
        known = self._configurations.get(request.version)
        if known is not None or request.configuration is None:
            return known
        configuration = read_configuration(request.configuration)
        self._configurations[request.version] = configuration
        while len(self._configurations) > CONFIGURATIONS_KEPT:
            self._configurations.popitem(last=False)
        return configuration


def _find_error(document: bytes, status: ClusterStatus, seconds: float) -> str:
    """Return why this configuration cannot be planned; empty if it can."""

    def give_up(_number: int, _frame: object) -> None:
        raise TimeoutError(f"planning takes more than {seconds:g} s")

    signal.signal(signal.SIGPROF, give_up)
    try:
        signal.setitimer(signal.ITIMER_PROF, seconds)
        scheduler.schedule(Snapshot(configuration=read_configuration(document), status=status))
    except Exception as error:  # whatever it is, the user is told
        return f"{type(error).__name__}: {error}"[:ERROR_CHARACTERS_MAX]
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
    return ""


def _try_in_fork(worker: Worker, request: TrialRequest, send: Callable[[PlanAnswer], None]) -> None:
    try:
        if os.fork():
            return
    except OSError:  # This node's trouble says nothing about the change.
        send(PlanAnswer(token=request.token))
        return
    try:
        signal.alarm(TRIAL_LIFE_SECONDS_MAX)
        send(worker.answer_trial(request))
    finally:
        os._exit(0)


def _load_all_phases() -> None:
    """Import now what a plan may need: later it delays a failover, or meets upgraded files."""
    for module in pkgutil.walk_packages(scheduler.__path__, f"{scheduler.__name__}."):
        if module.name.split(".")[2] not in ("explain", "query"):
            import_module(module.name)


def main() -> int:
    """Answer until the input ends."""
    encoder = msgspec.msgpack.Encoder()
    decoder: msgspec.msgpack.Decoder[_Message] = msgspec.msgpack.Decoder(_Message)
    lock = os.memfd_create("answers")

    def send(answer: PlanAnswer) -> None:
        fcntl.lockf(lock, fcntl.LOCK_EX)  # Trials write to the same pipe.
        with contextlib.suppress(BrokenPipeError):  # The daemon is gone, so the input ends too.
            write_frame(1, encoder.encode(answer))
        fcntl.lockf(lock, fcntl.LOCK_UN)

    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # The kernel reaps the trials.
    _load_all_phases()
    worker = Worker()
    gc.disable()  # collected between requests instead, where nobody waits
    gc.freeze()
    for raw in read_frames(0):
        message = decoder.decode(raw)
        if isinstance(message, HistoryPart):
            worker.hear(message)
            continue
        if isinstance(message, TrialRequest):
            _try_in_fork(worker, message, send)
            continue
        send(worker.answer(message))
        del message
        gc.collect()
    return 0


if __name__ == "__main__":
    raise SystemExit(main())
