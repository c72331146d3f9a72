"""The history of one seed: a few rounds of faults, and the progress that each round must make.

Every round begins with a healthy database. It ends by repairing everything, and then a primary must
appear without a command, and all standbys must follow it. The judge checks the commits throughout.
In the last round, a node returns that the others had counted as off.
"""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from random import Random

from paceline.model.postgresql.guarantee import Mode
from paceline.model.postgresql.timeouts import DEFAULTS_S
from paceline.sim.postgresql.faults import BLOWS, FAULTS, HARMLESS, end_all
from paceline.sim.postgresql.judge import Violation
from paceline.sim.postgresql.server import REPLAY_BYTES_PER_S, Full, Host
from paceline.sim.postgresql.world import FENCE_S, World

ROUNDS = 3
CALM_S = 14
"""Two monitors of each node. By then a healthy database is ready for a failover."""
FAILOVER_S = 120
"""For detection, fencing, one refused promotion, and one that succeeds."""
REPAIR_S = 300
"""This includes the expiry of a failed start."""
REPLAY_S = 3600
"""For the promotion of a node that replays slowly. Each fault of a storm can add six minutes."""
RETURN_S = 10
"""For a resumed node to rejoin, and for the first plan after that."""
_DETECTION_S = {
    # A server on a frozen disk cannot be stopped, so its node is fenced.
    "long-freeze": DEFAULTS_S["disk_timeout"] + 2 * max(FENCE_S),
    "long-recovery": DEFAULTS_S["recovery_timeout"],
}
_PAUSES_S = (0.3, 1, 3, 8, 20, 40)


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """What is left empty is chosen by the seed. `faults` restricts the random choices of faults."""

    nodes: int = 0
    mode: Mode | None = None
    rounds: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """What happened. Each line of the story has a time, a speaker and a text."""

    nodes: int
    mode: Mode
    violations: tuple[Violation, ...]
    story: tuple[tuple[float, str, str], ...]
    counts: Mapping[str, int]


def run_history(seed: int, options: Options) -> Result:
    """Run one seed. Any six consecutive seeds cover two and three nodes in each mode."""
    nodes, mode = options.nodes or 2 + seed % 2, options.mode or list(Mode)[seed % 3]
    world = World(Random(seed), nodes, mode)
    history, judge = _History(world, options), world.judge
    try:
        history.run()
        counts = {
            "faults": history.faults,
            "promotions": judge.promotions,
            "commits kept": len(judge.acknowledged),
            "commits lost": len(judge.lost),
            "simulated seconds": int(world.kernel.now_s),
        }
        story, violations = tuple(world.kernel.story), tuple(judge.violations)
        return Result(nodes=nodes, mode=mode, violations=violations, story=story, counts=counts)
    finally:
        world.kernel.close()


class _History:
    def __init__(self, world: World, options: Options) -> None:
        self._world, self._options = world, options
        self._kernel, self._chance, self._judge = world.kernel, world.chance, world.judge
        self.faults = 0

    def run(self) -> None:
        world = self._world
        self._expect(world.find_primary, FAILOVER_S, "no-primary", "at the first start")
        self._repair()
        named = self._options.rounds
        for kinds in [named] * ROUNDS if named else [*[_WEIGHTED_KINDS] * ROUNDS, _RETURNS]:
            if self._judge.violations:
                return
            self._kernel.sleep(CALM_S + self._chance.uniform(0, 6))
            world.back_up()
            kind = self._chance.choice(kinds)
            world.log(f"ROUND {kind}, with {world.last_primary.name} as the primary")
            ROUND_KINDS[kind](self)
            self._repair()

    # ---- steps ----

    def _expect(
        self, condition: Callable[[], object], limit_s: float, rule: str, when: str
    ) -> None:
        if not self._kernel.wait_for(condition, limit_s):
            self._judge.violate(rule, f"for {limit_s} s {when}")

    def _allowed(self, kinds: Collection[str]) -> list[str]:
        return [each for each in kinds if each in (self._options.faults or kinds)]

    def _pick(self, kinds: Collection[str]) -> str:
        return self._chance.choice(self._allowed(kinds) or list(kinds))

    def _inject(self, kind: str, host: Host) -> None:
        self.faults += 1
        self._world.log(f"{kind} ({host.name})")
        FAULTS[kind](self._world, host)

    def _pause(self) -> None:
        self._kernel.sleep(self._chance.uniform(0, self._chance.choice(_PAUSES_S)))

    def _add_conditions(self) -> list[str]:
        allowed, standby = self._allowed(HARMLESS), self._chance.choice(self._world.standbys)
        kinds = self._chance.sample(allowed, min(len(allowed), self._chance.choice((0, 1, 1, 2))))
        for kind in kinds:
            self._inject(kind, standby)
            self._pause()
        return kinds

    def _repair(self) -> None:
        world = self._world

        def boot_fenced() -> None:
            for node in world.hosts:
                world.boot(node)

        def has_primary() -> bool:
            boot_fenced()
            return world.find_primary() is not None

        def is_healthy() -> bool:
            boot_fenced()
            world.allow_rejoin(is_allowed=world.find_primary() is not None)
            return world.is_healthy()

        world.log("all faults end")
        world.fence_choices_s = FENCE_S
        end_all(world)
        self._expect(has_primary, REPAIR_S, "no-primary", "after all faults had ended")
        if not self._judge.violations:
            self._expect(is_healthy, REPAIR_S, "no-recovery", "after all faults had ended")
        world.allow_rejoin(is_allowed=False)

    def _perhaps_accept_loss(self) -> None:
        """If the cluster stays without a primary, force a node that has consistent data."""
        world = self._world
        if self._chance.random() < 0.5 or self._kernel.wait_for(world.find_primary, 60):
            return
        partition = world.membership.find_working()
        if partition is None or world.membership.is_fencing(partition) or world.placement.target:
            return
        hosts = [world.hosts[node] for node in partition.nodes]
        usable = [x.name for x in hosts if _has_data(x) and x.name not in world.placement.banned]
        if usable and not any(each.is_frozen or each.full for each in hosts):
            node = self._chance.choice(usable)
            if not world.accept_data_loss(
                node, REPAIR_S if all(map(_is_fast, hosts)) else REPLAY_S
            ):
                self._judge.violate("not-forced", f"--accept-data-loss on {node} yields no primary")

    # ---- rounds ----

    def calm(self) -> None:
        """Conditions that must cause no failover. Commits go on despite a stopped WAL sender."""
        world, primary = self._world, self._judge.primary
        ended = [each.ended_queries for each in world.hosts.values()]
        if not self._add_conditions():
            self._inject("stopped-sender", self._chance.choice(world.standbys))
            self._kernel.sleep(CALM_S)
            self._expect(world.is_healthy, FAILOVER_S, "no-recovery", "with a stopped WAL sender")
        self._kernel.sleep(DEFAULTS_S["disk_timeout"] + CALM_S)
        if world.find_primary() is not primary:
            self._judge.violate("needless-failover", "a primary that worked was stopped")
        if ended != [each.ended_queries for each in world.hosts.values()]:
            self._judge.violate("needless-cancel", "a query was ended, and nothing waited for it")

    def failover(self) -> None:
        """One blow to the primary, which is not repaired. A standby with all WAL must take over."""
        world, judge, old = self._world, self._judge, self._world.last_primary
        conditions, blow = self._add_conditions(), self._pick(BLOWS)
        promotions, lost = judge.promotions, len(judge.lost)
        self._inject(blow, old)

        def has_successor() -> bool:
            has_won_race = blow == "isolation" and not any(each.is_on for each in world.standbys)
            return has_won_race or (judge.promotions > promotions and bool(world.find_primary()))

        limit_s = FAILOVER_S + _DETECTION_S.get(blow, 0)
        has_moved = self._kernel.wait_for(has_successor, limit_s)
        # Adaptive mode may have gone on alone, and then no standby can know what it lacks.
        may_be_alone = judge.mode is Mode.ADAPTIVE and "short-lag" in conditions
        may_be_slow = blow == "switchover" and "slow-replay" in conditions
        # A successor's commits would wait for the same recovery, or the same disk.
        is_pair = judge.mode is Mode.SYNCHRONOUS and len(world.hosts) == 2
        should_stay = is_pair and blow in ("long-recovery", "backend-crash", "long-freeze")
        if is_pair and blow == "long-freeze" and has_moved:
            judge.violate("needless-failover", "the successor's commits wait for the fenced node")
        if not (has_moved or may_be_alone or may_be_slow or should_stay) and self._has_heir(old):
            judge.violate("no-failover", f"for {limit_s} s after {', '.join([*conditions, blow])}")
        if has_moved and not is_pair and "slow-replay" not in conditions:
            self._expect_commits(f"after {', '.join([*conditions, blow])}")
        if blow in ("switchover", "node-standby") and len(judge.lost) > lost:
            judge.violate("lost-commit", f"a {blow} has lost commits")
        self._perhaps_accept_loss()
        self._pause()

    def _expect_commits(self, when: str) -> None:
        since_s = self._kernel.now_s + 1
        self._expect(lambda: self._judge.has_served_since(since_s), FAILOVER_S, "no-commits", when)

    def desertion(self) -> None:
        """A standby is lost. Commits go on, unless the mode needs that very node."""
        world, conditions = self._world, self._add_conditions()
        self._inject("power-cut", self._chance.choice(world.standbys))
        if self._judge.mode is not Mode.SYNCHRONOUS or len(world.hosts) > 2:
            self._expect_commits(f"after {', '.join([*conditions, 'the loss of a standby'])}")
        if self._chance.random() < 0.5:
            self._inject(self._pick(BLOWS), world.last_primary)
            self._pause()

    def _has_heir(self, old: Host) -> bool:
        """Say whether a fast standby has every acknowledged commit, and all that any other has."""
        last = self._judge.acknowledged[-1][1]
        copies = {
            x: x.directory for x in self._world.hosts.values() if x is not old and x.directory
        }
        longest = max(len(each.wal) for each in copies.values())
        return any(
            host.is_on and _is_fast(host) and last.is_in(copy) and len(copy.wal) == longest
            for host, copy in copies.items()
        )

    def storm(self) -> None:
        """Any faults on any nodes, also in the middle of the actions that earlier ones caused."""
        world = self._world
        for _ in range(self._chance.randint(2, 6)):
            kind = self._pick(self._chance.choice((FAULTS, BLOWS)))
            busy = [each.host for each in world.instances.values() if each.pending]
            self._inject(
                kind, self._chance.choice([*world.hosts.values(), world.last_primary, *busy])
            )
            if self._chance.random() < 0.4:
                self._kernel.wait_for(
                    lambda: any(x.pending == "promote" for x in world.instances.values()), 20
                )
                self._kernel.sleep(self._chance.uniform(0, 1))
            else:
                self._pause()
        self._perhaps_accept_loss()

    def relapse(self) -> None:
        """The primary is isolated and returns, and then its successor is isolated."""
        world = self._world
        world.fence_choices_s = self._chance.choice((FENCE_S, (60,)))
        for _ in range(2):
            self._inject("isolation", world.last_primary)
            self._kernel.wait_for(
                lambda: not all(x.is_on for x in world.hosts.values()), FAILOVER_S
            )
            self._kernel.wait_for(world.find_primary, 40)
            self._inject("boot", world.last_primary)
            self._kernel.sleep(CALM_S)
            self._pause()

    def stale(self) -> None:
        """Standbys fall behind, and the primary is lost. The configuration may be put back."""
        world, old = self._world, self._world.last_primary
        for host in self._chance.sample(
            world.standbys, self._chance.randint(1, len(world.standbys))
        ):
            self._inject("stall", host)
            self._pause()
        self._kernel.sleep(CALM_S)
        for kind in self._chance.sample(("restore", self._pick(("power-cut", "hang", "kill"))), 2):
            self._inject(kind, old)
            self._pause()
        for host in world.hosts.values():
            host.is_receiver_stalled = False
        self._kernel.wait_for(world.find_primary, 40)
        self._perhaps_accept_loss()

    def absence(self) -> None:
        """A standby is off while the primary goes on. It returns when the primary is off."""
        world, old = self._world, self._world.last_primary
        absent = self._chance.choice(world.standbys)
        self._inject("power-cut", absent)
        self._inject("stall", absent)
        self._kernel.sleep(CALM_S)
        if self._chance.random() < 0.5:
            self._inject(self._pick(("mode-change", "slow-replay", "overflow")), old)
        self._pause()
        self._inject("power-cut", old)
        self._pause()
        absent.is_receiver_stalled = False
        world.boot(absent.name)
        self._kernel.sleep(5)
        if len(world.hosts) == 2:
            world.log(f"{absent.name} may go on alone")
            world.membership.confirm_alone(absent.name)
        if not self._kernel.wait_for(world.find_primary, 40) and self._chance.random() < 0.5:
            self._inject("boot", old)
            self._pause()
            self._inject(self._pick(BLOWS), old)
            self._kernel.wait_for(world.find_primary, 40)
        self._perhaps_accept_loss()

    def suspension(self) -> None:
        """A machine is paused with its watchdog, and perhaps another one dies meanwhile.

        Nothing resets it when it runs on, so the agent must be safe by itself.
        """
        world, chance, judge, old = self._world, self._chance, self._judge, self._world.last_primary
        if chance.random() < 0.3:  # The pause then interrupts a demotion or an election.
            self._inject(self._pick(("switchover", "kill", "short-lag")), old)
            self._kernel.sleep(chance.uniform(0, chance.choice((1, 3, 8))))
        host, began_s = chance.choice([old, *world.hosts.values()]), self._kernel.now_s
        self.faults += 1
        world.log(f"{host.name} is paused")
        judge.resumed.update(filter(None, [host.server]))
        world.membership.pause(host.name)
        self._kernel.sleep(chance.uniform(0.5, 1) * chance.choice((2, 10, 60, 60, 120)))
        if chance.random() < 0.4:
            others = [each for each in world.hosts.values() if each is not host]
            is_other = world.last_primary in others
            self._inject("power-cut", world.last_primary if is_other else chance.choice(others))
            self._pause()
        successor, does_jump = world.find_primary(), chance.random() < 0.5
        world.log(f"{host.name} resumes, and its clock {'jumps' if does_jump else 'does not jump'}")
        world.membership.resume(
            host.name, missed_s=0 if does_jump else self._kernel.now_s - began_s
        )
        self._kernel.sleep(RETURN_S)
        if successor is not None and successor.host is not old and host.has_address:
            judge.violate("stale-primary", f"{host.name} keeps the address beside its successor")
        self._kernel.sleep(FAILOVER_S / 2)
        if successor is not None and successor.host is not old and not successor.can_write:
            judge.violate("stale-primary", f"the elected primary is stopped for {host.name}")

    def seesaw(self) -> None:
        """Two nodes are each confirmed to be off while the other runs, and then they meet."""
        world, judge, first = self._world, self._judge, self._world.last_primary
        if len(world.hosts) > 2:
            self.absence()
            return
        (second,) = world.standbys
        self._inject("power-cut", first)
        self._expect(world.find_primary, FAILOVER_S, "no-failover", "after a power cut")
        self._pause()
        self._inject("power-cut", second)
        world.boot(first.name)
        self._kernel.sleep(5)
        world.log(f"{first.name} may go on alone")
        world.membership.confirm_alone(first.name)
        self._kernel.sleep(25)
        if self._chance.random() < 0.5 or judge.violations:
            return
        if not world.accept_data_loss(first.name, REPAIR_S):
            judge.violate("not-forced", f"--accept-data-loss on {first.name} yields no primary")
        self._pause()
        serving, wal = world.find_primary(), list(second.get_directory().wal)
        world.boot(second.name)
        self._kernel.sleep(FAILOVER_S / 2)
        if world.find_primary() is not serving or second.get_directory().wal != wal:
            judge.violate("own-choice", "the cluster has chosen a copy after a split brain")
        chosen = self._chance.choice((first, second))
        if not world.accept_data_loss(chosen.name, REPAIR_S) or world.last_primary is not chosen:
            judge.violate("not-forced", f"the choice of {chosen.name} does not end a split brain")

    def shortage(self) -> None:
        """Disks fill. The primary hands over if a standby has room, and stays if none has."""
        world, judge, old = self._world, self._judge, self._world.last_primary
        victims = self._chance.sample(
            list(world.hosts.values()), self._chance.randint(1, len(world.hosts))
        )
        kind = self._pick(("full-disk", "full-wal"))
        server, lost, tries = old.server, len(judge.lost), judge.full_promotions
        for host in sorted(victims, key=lambda each: each is old):
            self._inject(kind if host is old else "full-disk", host)
        if kind == "full-wal" and old not in victims:
            self._inject(kind, victims[0])
        handover_s = DEFAULTS_S["disk_timeout"] + FAILOVER_S / 2
        self._kernel.sleep(handover_s)
        if world.last_primary is not old and world.last_primary.full is Full.TABLESPACE:
            self._kernel.sleep(handover_s)  # It has its own timeout before it hands over in turn.
        spare = len(world.hosts) - len(victims)
        needed = 2 if judge.mode is Mode.SYNCHRONOUS else 1
        if spare >= needed:
            self._expect_commits("although enough nodes have room")
            if world.last_primary.full:
                judge.violate("no-failover", "the primary's disk is full, and a standby has room")
        has_crashed = kind == "full-wal" and old in victims
        has_crashed |= server is not None and server.has_run_out_of_room
        may_stop = has_crashed or old.full is Full.DATA or (old in victims and spare >= needed)
        # A full tablespace is better than a WAL without room, with which the server will exit.
        with_room_for_wal = sum(x.full in (None, Full.TABLESPACE) for x in world.hosts.values())
        may_stop |= old.full is Full.WAL and with_room_for_wal >= needed
        if old.server is not server and not may_stop:
            judge.violate("needless-failover", "a primary was stopped, and none could do better")
        # A server that has crashed could not send its last commits. Any other one hands them over.
        if not all(each.server.has_run_out_of_room for each in judge.lost[lost:]):
            judge.violate("lost-commit", "the handover from a full disk has lost commits")
        # Each standby may be tried once before its monitor has noticed the disk.
        if judge.full_promotions > tries + len(world.hosts) - 1:
            judge.violate("full-promoted", "the cluster keeps promoting a node with a full disk")

    def backlog(self) -> None:
        """The primary's disk fills while no standby receives its commits. It must keep them."""
        world, server = self._world, self._world.find_primary()
        if server is None or self._judge.mode is not Mode.ASYNCHRONOUS:
            return
        for host in world.standbys:
            host.is_receiver_stalled = True
        self._inject("full-disk", server.host)
        self._kernel.sleep(DEFAULTS_S["disk_timeout"] + FAILOVER_S / 2)
        if server.host.server is not server and not server.has_run_out_of_room:
            self._judge.violate("needless-failover", "a primary was stopped with unsent commits")

    def pool(self) -> None:
        """Sessions outlive their role's lower `synchronous_commit`. Then the primary is lost."""
        world, chance, primary = self._world, self._chance, self._world.find_primary()
        if primary is None:
            return
        primary.alter_role(is_lowered=True)
        self._kernel.sleep(CALM_S)
        pooled = chance.choice([each for each in world.network.servers() if each.is_open])
        world.log(f"a session on {pooled.host.name} keeps a lower synchronous_commit")
        pooled.open_session()
        self._pause()
        primary.alter_role(is_lowered=False)
        self._kernel.sleep(CALM_S)
        if pooled is not primary:
            self._inject("switchover", primary.host)
            self._kernel.wait_for(lambda: self._judge.primary is not primary, FAILOVER_S)
        for host in world.standbys:
            host.is_receiver_stalled = True
        self._pause()
        if chance.random() < 0.5:
            world.log("that session ends")
            pooled.sessions.clear()
            self._pause()
        self._inject(self._pick(("power-cut", "isolation")), world.last_primary)
        for host in world.standbys:
            host.is_receiver_stalled = False
        self._kernel.sleep(FAILOVER_S)


def _is_fast(host: Host) -> bool:
    return host.replay_bytes_per_s == REPLAY_BYTES_PER_S


def _has_data(host: Host) -> bool:
    is_whole = host.directory is not None and not host.directory.is_in_backup
    return is_whole and not host.is_copy_unfinished


ROUND_KINDS: Mapping[str, Callable[[_History], None]] = {
    "calm": _History.calm,
    "failover": _History.failover,
    "storm": _History.storm,
    "relapse": _History.relapse,
    "stale": _History.stale,
    "absence": _History.absence,
    "desertion": _History.desertion,
    "pool": _History.pool,
    "shortage": _History.shortage,
    "backlog": _History.backlog,
    "pause": _History.suspension,
    "seesaw": _History.seesaw,
}
_RETURNS = ("pause", "pause", "pause", "seesaw")
_WEIGHTED_KINDS = (
    *(x for x in ROUND_KINDS if x not in ("backlog", *_RETURNS)),
    *("failover", "storm") * 3,
)
"""`backlog` runs only if it is named: a new kind here would change the history of every seed."""
