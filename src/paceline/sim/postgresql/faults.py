"""What goes wrong. A condition leaves the primary in place, and a blow may take it away.

Each function takes the world and a machine, and may let time pass.
"""

from collections.abc import Callable, Mapping

from paceline.model.postgresql.guarantee import Mode
from paceline.sim.postgresql.server import FLUSH_S, REPLAY_BYTES_PER_S, Full, Host, Role
from paceline.sim.postgresql.world import World

Fault = Callable[[World, Host], None]
MB = 1 << 20
SLOW_BYTES_PER_S, BACKLOG_BYTES = 0.1 * MB, 37 * MB
"""Replaying that takes six minutes."""
SWITCHOVER_S_MAX = 60
"""The administrator then interrupts the command, which removes its constraint."""


def _write(world: World, size: int) -> None:
    """Commit a large transaction."""
    if (server := world.last_primary.server) is not None:
        server.commit(size)


def _slow_replay(world: World, host: Host) -> None:
    """Give a server more WAL than it can replay for minutes."""
    host.replay_bytes_per_s = SLOW_BYTES_PER_S
    _write(world, BACKLOG_BYTES)


def _pause_replay(_world: World, host: Host) -> None:
    if host.server is not None and host.server.role is Role.STANDBY and host.server.is_open:
        host.server.is_paused = True


def _block_replay(world: World, host: Host) -> None:
    """Run reports on a standby, and write WAL that conflicts with them."""
    host.runs_reports = True
    world.kernel.sleep(1)
    if primary := world.find_primary():
        primary.alter_table()
        primary.commit(MB // 2)


def _fail_forks(world: World, _host: Host) -> None:
    host = world.last_primary
    host.cannot_fork = True
    world.kernel.sleep(world.chance.uniform(6, 30))
    host.cannot_fork = False


def _overflow(world: World, _host: Host) -> None:
    if primary := world.find_primary():
        primary.begin_transaction(overflows=True)
        primary.checkpoint()
        world.kernel.sleep(1)
        for server in world.network.servers():
            if server.is_open and server.role is Role.STANDBY:
                server.checkpoint()


def _lock_catalog(world: World, _host: Host) -> None:
    if primary := world.find_primary():
        primary.begin_transaction(locks=True)


def _refuse_logins(world: World, _host: Host) -> None:
    for host in world.hosts.values():
        host.refuses_logins = True


def _slow_disk(world: World, _host: Host) -> None:
    world.last_primary.flush_s = 3


def _freeze_briefly(world: World, _host: Host) -> None:
    host = world.last_primary
    host.is_frozen = True
    world.kernel.sleep(world.chance.uniform(2, 20))
    host.thaw()


def _fill_briefly(world: World, _host: Host) -> None:
    host = world.last_primary
    host.full = world.chance.choice(list(Full))
    world.kernel.sleep(world.chance.uniform(2, 20))
    host.full = None


def _fill(world: World, host: Host) -> None:
    host.full = world.chance.choice(list(Full))


def _fill_with_wal(world: World, host: Host) -> None:
    """Leave no room for WAL, and write more than a segment of it."""
    host.full = world.chance.choice((Full.DATA, Full.WAL))
    world.kernel.sleep(world.chance.uniform(0, 10))
    _write(world, 20 * MB)


def _stall(world: World, host: Host) -> None:
    """Keep a standby from receiving a transaction that exceeds the limit on lag."""
    host.is_receiver_stalled = True
    _write(world, 3 * MB)


def _lag_briefly(world: World, _host: Host) -> None:
    """Let one monitor see that all standbys lag, and then let them catch up."""
    primary, standbys, since_s = world.find_primary(), world.standbys, world.kernel.now_s
    for host in standbys:
        _stall(world, host)
    world.kernel.wait_for(lambda: primary is None or primary.observed_s > since_s, 10)
    world.kernel.sleep(1)
    for host in standbys:
        host.is_receiver_stalled = False
    world.kernel.sleep(1)


def _stop_sender(_world: World, host: Host) -> None:
    """Send SIGSTOP to the WAL sender of a standby."""
    if host.server is not None and host.server.receiver is not None:
        host.server.receiver.is_stopped = True


def _cut_client_network(_world: World, host: Host) -> None:
    host.lacks_client_network = True


def _change_mode(world: World, _host: Host) -> None:
    world.change_mode(world.chance.choice(list(Mode)))


def _restore(world: World, _host: Host) -> None:
    """Put back one of the earlier configurations."""
    world.restore(world.chance.choice(world.backups[-3:]))


def _cut_power(world: World, host: Host) -> None:
    """Turn a machine off."""
    world.membership.power_off(host.name)


def _isolate(world: World, host: Host) -> None:
    """Cut a machine off from the others, often while a large transaction runs."""
    host.is_isolated = True
    world.membership.notice()
    _write(world, world.chance.choice((200, MB // 2, 6 * MB)))


def _boot(world: World, _host: Host) -> None:
    for name, host in world.hosts.items():
        host.is_isolated = False
        world.boot(name)
    world.membership.notice()


def _black_out(world: World, host: Host) -> None:
    for each in world.hosts.values():
        _cut_power(world, each)
    world.kernel.sleep(5)
    _boot(world, host)


def _kill(_world: World, host: Host) -> None:
    host.kill_server()


def _crash_backend(_world: World, host: Host) -> None:
    if host.server is not None and not host.server.is_hung:
        host.server.crash_backend()


def _recover_slowly(world: World, host: Host) -> None:
    _slow_replay(world, host)
    world.kernel.sleep(2)
    _crash_backend(world, host)


def _hang(_world: World, host: Host) -> None:
    if host.server is not None:
        host.server.is_hung = True


def _freeze(_world: World, host: Host) -> None:
    host.is_frozen = host.is_on


def _put_in_standby(world: World, host: Host) -> None:
    world.placement.banned.add(host.name)


def _switch_over(world: World, _host: Host) -> None:
    streaming = [x for x in world.standbys if x.server is not None and x.server.receiver]
    if not streaming or world.placement.target or world.find_primary() is None:
        return
    target = world.chance.choice(streaming)
    world.log(f"the target is {target.name}")
    world.placement.target = target.name

    def wait() -> None:
        world.kernel.wait_for(lambda: target.has_address, SWITCHOVER_S_MAX)
        world.placement.target = ""

    world.kernel.spawn("", wait)


def end_all(world: World) -> None:
    """End every fault. A transaction stays open in the WAL if its primary is gone."""
    world.placement.banned.clear()
    for host in world.hosts.values():
        host.thaw()
        host.is_receiver_stalled = host.refuses_logins = host.runs_reports = False
        host.lacks_client_network, host.full = False, None
        host.flush_s, host.replay_bytes_per_s = FLUSH_S, REPLAY_BYTES_PER_S
        if (server := host.server) is not None:
            server.is_hung = server.is_paused = False
            server.end_transactions()
            server.sessions.clear()
            for sender in server.senders:
                sender.is_stopped = False
    _boot(world, world.last_primary)


HARMLESS: Mapping[str, Fault] = {
    "slow-replay": _slow_replay,
    "paused-replay": _pause_replay,
    "blocked-replay": _block_replay,
    "failed-forks": _fail_forks,
    "overflow": _overflow,
    "catalog-lock": _lock_catalog,
    "refused-logins": _refuse_logins,
    "slow-disk": _slow_disk,
    "short-freeze": _freeze_briefly,
    "short-lag": _lag_briefly,
}
"""Conditions after which the standbys still receive all WAL."""
BLOWS: Mapping[str, Fault] = {
    "power-cut": _cut_power,
    "isolation": _isolate,
    "blackout": _black_out,
    "kill": _kill,
    "backend-crash": _crash_backend,
    "long-recovery": _recover_slowly,
    "hang": _hang,
    "long-freeze": _freeze,
    "node-standby": _put_in_standby,
    "switchover": _switch_over,
}
FAULTS: Mapping[str, Fault] = {
    **HARMLESS,
    **BLOWS,
    "full-disk": _fill,
    "full-wal": _fill_with_wal,
    "short-full-disk": _fill_briefly,
    "stall": _stall,
    "stopped-sender": _stop_sender,
    "no-client-network": _cut_client_network,
    "mode-change": _change_mode,
    "restore": _restore,
    "boot": _boot,
}
