"""Have this node examined for its services: regularly, and soon after a change.

All else is done by the commands `service verify`, `service repair` and `service sync --catch-up`.
"""

import logging
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

import msgspec

from paceline.adapters.clients.daemon import DaemonClient
from paceline.adapters.host.routes import count_default_routes
from paceline.adapters.node_paths import CIB_NAME, node_paths
from paceline.api.watched_work import WatchedWork
from paceline.cib.options.service_meta import SERVICE
from paceline.model.errors import UnreachableError
from paceline.model.service.readiness import FILE_MISSING, INTERVAL_MS, READINESS_PREFIX, Readiness
from paceline.model.service.server_answer import POINTS_PASSED, points_of
from paceline.model.serving import serving_in
from paceline.model.status import ClusterStatus
from paceline.ports.daemon import Daemon
from paceline.runtime.overview_client import AS_JSON, Run, run_in_service, watch
from paceline.services.own_answers import read_own_answers

LOG = logging.getLogger("paceline.api")

LOOK_S = 2.0
PAUSE_S_MIN = 8.0
"""Between two examinations for changes of the cluster, and between two for changed routes."""
ANSWER_S_MAX = 60.0
"""After this long, as on a file system that hangs, the last results no longer count."""


class _Verified(msgspec.Struct):
    results: list[Readiness]


def start_readiness_watch(environment: Mapping[str, str]) -> None:
    """Keep examining, in a thread that ends with the process."""
    work = WatchedWork(node_paths(environment).state / CIB_NAME, (SERVICE.encode(),))
    run = partial(run_in_service, environment, "")
    watcher = ReadinessWatch(DaemonClient(environment), run)
    threading.Thread(target=watcher.run, args=(work,), name="readiness", daemon=True).start()


class ReadinessWatch:
    """Decides when to examine, and withdraws results that could not be renewed."""

    VERIFY = ("service", "verify", "--local", "--routine")

    def __init__(self, daemon: Daemon, run: Run) -> None:
        """`run` runs a command as root."""
        self._daemon, self._run = daemon, run
        self._last_error = ""
        self._last_catch_up: object = None

    def run(self, work: WatchedWork) -> None:
        """Watch for ever. After the last service has gone, its results are removed."""
        seen = examined = ""
        examined_s, had_work, situation = -PAUSE_S_MIN, False, object()
        routes, rerouted_s = count_default_routes(), -PAUSE_S_MIN
        while True:
            time.sleep(LOOK_S)
            has_work = work.exists()
            before, seen = seen, watch(self._daemon, "", 0) if has_work or had_work else ""
            waited_s = time.monotonic() - examined_s
            has_settled = seen == before != examined and waited_s >= PAUSE_S_MIN
            # Clients wait for this result, so only a route that flaps has to pause.
            may_reroute = has_work and time.monotonic() - rerouted_s >= PAUSE_S_MIN
            is_rerouted = may_reroute and routes != count_default_routes()
            is_due = waited_s >= INTERVAL_MS / 1000 or is_rerouted
            if seen and (has_settled or is_due):
                examined, earlier, situation = seen, situation, self._situation()
                if is_due or situation != earlier:
                    examined_s, had_work = time.monotonic(), has_work
                    routes = count_default_routes()
                    rerouted_s = examined_s if is_rerouted else rerouted_s
                    self._examine_in_time()

    @staticmethod
    def situation_in(status: ClusterStatus) -> object:
        """Return what an examination depends on. Attributes change far more often.

        A new result of any node counts: a difference needs this node's confirmation, and a new
        obstacle of its own may be over already. `status` must have the private attributes.
        """
        answers = read_own_answers(x for x in status.nodes if x.name == status.local_node)
        points = {key: points_of(each) for key, each in answers.items()}
        lacking = {key: each for key, each in points.items() if each < POINTS_PASSED}
        return status.readiness, serving_in(status), lacking

    def _situation(self) -> object:
        with suppress(UnreachableError, msgspec.ValidationError):
            answer = self._daemon.state("status", with_private=True)
            return answer.version, self.situation_in(msgspec.convert(answer.status, ClusterStatus))
        return None

    def _examine_in_time(self) -> None:
        thread = threading.Thread(target=self.examine, name="examine", daemon=True)
        thread.start()
        thread.join(ANSWER_S_MAX)
        if thread.is_alive():
            self._withdraw(f"it has not ended after {ANSWER_S_MAX:g} s")
            thread.join()

    def examine(self) -> None:
        """Examine this node once, and write Paceline's own files that are missing or outdated.

        A node that has missed a sync of a service's files catches up.
        """
        results = self._verify()
        if any(each.may_catch_up for each in results):
            said = self._run(("service", "sync", "--catch-up"))
            if self._last_catch_up != said.lines:
                LOG.warning("this node has missed a sync of files: %s", " | ".join(said.lines))
            self._last_catch_up = None if said.is_ok else said.lines
            results = self._verify()
        if any(
            each.is_outdated or any(x.code == FILE_MISSING for x in each.obstacles)
            for each in results
        ):
            said = self._run(("service", "repair", "--local"))
            LOG.warning("a service's file was missing or outdated: %s", " | ".join(said.lines))
            self._verify()

    def _verify(self) -> list[Readiness]:
        said = self._run((*self.VERIFY, AS_JSON))
        if said.is_declined:  # The next service examines the node.
            return []
        try:
            results = msgspec.json.decode("".join(said.out), type=_Verified).results
        except msgspec.DecodeError:
            self._withdraw(" | ".join(said.lines))
            return []
        self._last_error = ""
        return results

    def _withdraw(self, why: str) -> None:
        with suppress(UnreachableError, msgspec.ValidationError):
            status = msgspec.convert(self._daemon.state("status").status, ClusterStatus)
            own = [each.resource for each in status.readiness if each.node == status.local_node]
            if own:
                names = (READINESS_PREFIX + each for each in own)
                self._daemon.set_attributes(dict.fromkeys(names), private=True)
            if self._last_error != why:
                LOG.warning("this node could not be examined for its services: %s", why)
            self._last_error = why
