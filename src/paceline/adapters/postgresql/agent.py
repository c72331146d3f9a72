"""The actions of `ocf:paceline:paf`. PAF starts and monitors the server, and keeps the scores.

Stop, demote and promote call `pg_ctl` directly: clients wait for them, and each run of PAF begins
with a dozen programs that check its settings.

PAF alone leaves three things to the administrator, which are done here:

- A crashed server counts as stopped and is started as a standby. PAF reports it as failed after a
  reboot, and would either start it as a second primary or fail to stop it.
- A node without data, or with data that has diverged, is rebuilt from the primary (`rejoin`).
- Enough nodes take part in an election (`promotion`).

A standby would take 15 s to give up its connection to a dead primary, so two notifications make it
reconnect. They run in the background, because the cluster starts the address only after them.
Safety does not depend on them: without them a failover only takes longer.
"""

import contextlib
import os
import sys
import time
from collections.abc import Callable

from paceline.adapters.postgresql.cluster import Cluster, log
from paceline.adapters.postgresql.instance import Instance
from paceline.adapters.postgresql.promotion import promote
from paceline.adapters.postgresql.rejoin import Rejoin
from paceline.adapters.postgresql.settings import (
    ERR_ARGS,
    ERR_INSTALLED,
    ERR_UNIMPLEMENTED,
    NOT_RUNNING,
    RUNNING_PROMOTED,
    SUCCESS,
    AgentError,
    Settings,
    read_settings,
)
from paceline.model.errors import UnreachableError
from paceline.model.postgresql import (
    ELECTION,
    PROBLEM,
    REPLACE_DATA,
    STANDBYS,
    Obstacle,
    Server,
    find_obstacle,
    format_standbys,
)

REPLAY_WAIT_S = 10
"""How long a start waits to see whether the standby has diverged. The monitor finds it later."""
CHECKPOINT_WAIT_S = 60
"""How long a demotion waits for its checkpoint. The shutdown then writes the rest."""


class Agent:
    """One action on one node. Each returns an OCF exit status or raises AgentError."""

    def __init__(self, settings: Settings, instance: Instance, cluster: Cluster) -> None:
        """Change nothing yet."""
        self._settings, self._instance, self._cluster = settings, instance, cluster
        self._rejoin = Rejoin(settings, instance, cluster)

    def validate(self) -> int:
        """Check what can be checked before there is a database."""
        self._instance.check_installed()
        self._cluster.check_paf()
        return SUCCESS

    def start(self) -> int:
        """Start the server as a standby, after creating or rebuilding its data if need be."""
        settings, instance = self._settings, self._instance
        self.validate()
        if settings.node not in settings.nodes:
            raise AgentError(f"{settings.node} is not in the parameter 'nodes'", ERR_ARGS)
        if instance.is_running():
            return self._cluster.run_paf("start")
        self._cluster.publish(PROBLEM, "none")
        self._instance.kill()
        instance.prepare_node()
        self._provide_data()
        status = self._start_standby()
        stuck = self._find_why_stuck(REPLAY_WAIT_S) if status == SUCCESS else None
        if stuck is None:
            return status
        instance.control("stop", "--mode=fast")
        self._rejoin.repair(*stuck)
        return self._start_standby()

    def stop(self) -> int:
        """Stop the server, and kill it if that fails."""
        with contextlib.suppress(AgentError, OSError):
            if self._instance.is_running():
                self._instance.control("stop", "--mode=fast")
        self._instance.kill()
        return SUCCESS

    def monitor(self) -> int:
        """Ask PAF. Fail a standby that may be rebuilt, so that the cluster restarts it."""
        if not self._instance.is_running():
            if self._instance.processes():
                raise AgentError("the postmaster is gone, but some of its processes still run")
            return NOT_RUNNING
        status = self._cluster.run_paf("monitor")
        if status == RUNNING_PROMOTED:
            with contextlib.suppress(AgentError, UnreachableError):
                self._cluster.publish(STANDBYS, format_standbys(self._instance.standbys()))
                self._restore_election()
        elif status == SUCCESS and (stuck := self._find_why_stuck(0)):
            raise AgentError(f"restarting this standby to rebuild it: {stuck[1].text}")
        return status

    def promote(self) -> int:
        """Promote the server if an election allows it."""
        own = self._instance.find_own_state()
        if own is not None and own.is_primary:
            return SUCCESS
        try:
            return promote(self._settings, self._instance, self._cluster)
        except AgentError as error:
            self._cluster.publish(PROBLEM, f"not promoted: {error}")
            raise AgentError(f"not promoted: {error}") from error

    def demote(self) -> int:
        """Restart the primary as a standby. A crashed one is left for the stop that follows."""
        instance = self._instance
        if not instance.is_running():
            instance.kill()
            return SUCCESS
        own = instance.find_own_state()
        if own is not None and not own.is_primary:
            return SUCCESS
        with contextlib.suppress(AgentError):
            # Clients can work during this checkpoint, but not during that of the shutdown.
            instance.query(f"set statement_timeout = '{CHECKPOINT_WAIT_S}s'; checkpoint")
        instance.control("stop", "--mode=fast")
        instance.become_standby()
        instance.start_standby()
        return SUCCESS

    def prepare_vote(self) -> int:
        """Drop the connection to a primary that is gone, before an election.

        A standby that has received half a WAL record cannot vote while it waits for the rest.
        """
        self._instance.reconnect()
        return SUCCESS

    def follow(self) -> int:
        """Connect to the new primary as soon as it has the address.

        Synchronous commits wait for this.
        """
        if self._instance.wait_for_address():
            self._instance.reconnect()
        return SUCCESS

    def _restore_election(self) -> None:
        """Record this primary's election again if an older configuration was restored."""
        won, last = self._instance.find_election(), self._cluster.last_election()
        if won is None or (last is not None and last.timeline >= won.timeline):
            return
        own = self._instance.find_own_state()
        if own is not None and own.position.timeline == won.timeline:
            self._cluster.store(ELECTION, str(won))

    def _provide_data(self) -> None:
        """Make sure that the data directory holds a copy of this service's database."""
        settings, instance = self._settings, self._instance
        last = self._cluster.last_election()
        if last is None and instance.find_election() and not self._rejoin.was_interrupted:
            log("The configuration has lost the record of the last election.")
            self._cluster.set_score(settings.node, 1)
            return
        if last is None:
            if settings.node != settings.initial_primary:
                raise AgentError(f"{settings.initial_primary} has not been the primary yet")
            if self._rejoin.was_interrupted:
                raise AgentError("this node needs a base backup, and no election is recorded")
            if others := instance.ask(settings.nodes)[0]:
                raise AgentError(f"{others[0].node} runs the database, but no election is recorded")
            instance.initialize()
            self._cluster.set_score(settings.node, 1)
            return
        if not self._rejoin.was_interrupted and not self._cluster.has(REPLACE_DATA):
            if instance.exists and self._system() == last.system:
                return
            with instance.as_owner():
                is_empty = not instance.path.exists() or not any(instance.path.iterdir())
            if not is_empty:
                self._ask_for_rejoin(f"{instance.path} holds other data", " --base-backup")
                raise AgentError(f"{instance.path} holds other data than this service's database")
        primary = self._rejoin.find_primary()
        if primary is None:
            raise AgentError("this node needs a base backup, and no primary answers")
        self._rejoin.clone(primary)

    def _system(self) -> str:
        try:
            return self._instance.control_data()["Database system identifier"]
        except AgentError as error:
            log(str(error))
            return ""

    def _start_standby(self) -> int:
        instance = self._instance
        if instance.is_running():  # A rewind ends with the server running.
            return self._cluster.run_paf("start")
        instance.configure()
        instance.become_standby()
        if not instance.control_data()["Database cluster state"].startswith("shut down"):
            instance.start_standby()
        return self._cluster.run_paf("start")

    def _find_why_stuck(self, wait_s: float) -> tuple[Server, Obstacle] | None:
        """Return the primary and the obstacle if this standby must be rebuilt, and may be."""
        deadline = time.monotonic() + wait_s
        while own := self._instance.find_own_state():
            primary = None if own.is_streaming and not wait_s else self._rejoin.find_primary()
            if primary is None:
                break
            obstacle = find_obstacle(own, primary)
            if obstacle is not None and self._rejoin.is_allowed:
                return primary, obstacle
            if obstacle is not None:
                self._ask_for_rejoin(obstacle.text)
                break
            if own.has_replayed_all or own.is_streaming or time.monotonic() > deadline:
                break
            time.sleep(0.5)
        return None

    def _ask_for_rejoin(self, reason: str, option: str = "") -> None:
        command = f"paceline service rejoin {self._settings.resource} {self._settings.node}{option}"
        log(f"{reason}; run '{command}'")
        self._cluster.publish(PROBLEM, f"{reason}; run '{command}'")


def main(action: str) -> int:
    """Run an action and return its exit status."""
    environment = os.environ
    node = environment.get("OCF_RESKEY_CRM_meta_on_node") or os.uname().nodename
    is_probe = action == "monitor" and not environment.get("OCF_RESKEY_CRM_meta_interval")
    try:
        settings = read_settings(environment, node)
        agent = Agent(settings, Instance(settings), Cluster(settings, environment))
        actions: dict[str, Callable[[], int]] = {
            "start": agent.start,
            "stop": agent.stop,
            "monitor": agent.monitor,
            "promote": agent.promote,
            "demote": agent.demote,
            "pre-promote": agent.prepare_vote,
            "post-promote": agent.follow,
            "validate-all": agent.validate,
        }
        return actions[action]() if action in actions else ERR_UNIMPLEMENTED
    except (AgentError, OSError, UnreachableError) as error:
        status = error.status if isinstance(error, AgentError) else 1
        if status == ERR_INSTALLED and (is_probe or action == "stop"):
            return NOT_RUNNING if is_probe else SUCCESS
        sys.stderr.write(f"ocf-exit-reason:{error}\n")
        return status
