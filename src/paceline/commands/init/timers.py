"""Find the corosync.conf from which `init` derives the timeouts of a device and of watchdogs."""

from paceline.commands.cluster.first_timers import with_first_timers
from paceline.commands.init.fencing.plan import Site
from paceline.commands.peers.members import read_cluster_conf
from paceline.model.corosync.corosync_conf import (
    ClusterConf,
    ConfNode,
    Section,
    build_corosync_conf,
    parse_corosync_conf,
)
from paceline.model.corosync.watchdog_times import as_with_device, read_device_times


def planned_conf(site: Site, *, has_device: bool) -> Section:
    """Return corosync.conf, with the timers of a quorum device that is still to be added."""
    if site.steps.is_dry_run and not site.machines[site.access.local].facts.cluster_name:
        nodes = tuple(
            ConfNode(name=n, nodeid=i, addresses=(n,)) for i, n in enumerate(site.nodes, 1)
        )
        conf = parse_corosync_conf(build_corosync_conf(ClusterConf(name="dry-run", nodes=nodes)))
        platforms = {name: each.facts.platform for name, each in site.machines.items()}
        conf, _ = with_first_timers(site.request.findings, None, conf, platforms)
    else:
        conf = read_cluster_conf(site.ports)
    is_missing = has_device and not read_device_times(conf).timeout_ms
    return as_with_device(conf) if is_missing else conf


def device_options(site: Site) -> tuple[str, ...]:
    """Return the options of `quorum device add` that fit the cluster's token."""
    return tuple(map("=".join, read_device_times(planned_conf(site, has_device=True)).options))
