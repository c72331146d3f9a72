"""Let nobody new log in to a database that `--from` takes over, except the clients of `--clients`.

The cluster's server listens on all addresses, and offers TLS. Either can wake up a rule of
`pg_hba.conf` that no connection has met so far.
"""

from collections.abc import Iterator, Sequence
from ipaddress import ip_interface, ip_network
from posixpath import dirname, join

from paceline.commands.service.builtin.postgresql.reach import (
    LOOPBACK,
    Include,
    Rule,
    find_reach,
    has_wildcard,
    overlaps,
    parse_rules,
)
from paceline.commands.service.recipe import Job
from paceline.model.postgresql.closed_networks import Network, format_closed, without
from paceline.ports.host_calls import InspectHost

_DEPTH_MAX = 10
"""PostgreSQL's limit for files that include others."""


def read_rules(job: Job, pattern: str, depth: int = 0) -> Iterator[Rule]:
    """Yield the rules in the source's files that match a pattern, and in those they include."""
    node = job.answers["from"]
    for path, state in job.hosts.inspect((node,), InspectHost(files=(pattern,)))[
        node
    ].paths.items():
        for each in parse_rules(path, state.text):
            if not isinstance(each, Include):
                yield each
            elif depth < _DEPTH_MAX:
                yield from read_rules(job, join(dirname(path), each.pattern), depth + 1)


def check_without_tls(job: Job, rules: Sequence[Rule]) -> None:
    """Report the rules of a server without TLS that keep clients out only for that reason."""
    for rule in (each for each in rules if each.changes_with_tls):
        job.error(
            "opens-database",
            f"replication needs TLS, and with it the {rule.kind} rule in {rule.place} on "
            f"{job.answers['from']} would admit clients that cannot log in now",
            "Remove that rule, or turn ssl on yourself first.",
        )


def find_closed(job: Job, listen_addresses: str, rules: Sequence[Rule]) -> str:
    """Return the agent's parameter `closed`, and report what needs the user's decision."""
    source, given = job.answers["from"], job.answers["clients"]
    clients = [ip_network(given, strict=False)] if given else []
    hosts = job.inspect(InspectHost(with_network=True))
    attached = [ip_interface(x).network for host in hosts.values() for x in host.addresses]
    earlier = [x for each in rules if each.is_closure for x in each.networks]
    reach = without(find_reach(listen_addresses, hosts[source].addresses), earlier)
    admitting = [each for each in rules if each.admits]
    # Only an IP version is new to a server with a wildcard, and closing that locks nobody out.
    is_clear = has_wildcard(listen_addresses) and not earlier
    for rule in admitting:
        new = without(attached if rule.is_samenet else rule.networks, reach)
        if rule.gives_more_than_a_login and overlaps(new, clients):
            _refuse_rights(job, rule)
        elif not (clients or is_clear) and without(new, LOOPBACK):
            _ask_for_clients(job, rule, reach)
    return format_closed((x for each in admitting for x in each.networks), (*reach, *clients))


def _ask_for_clients(job: Job, rule: Rule, reach: Sequence[Network]) -> None:
    near = ", ".join(map(str, without(reach, LOOPBACK)[:3])) or "its own node"
    job.error(
        "opens-database",
        f"PostgreSQL on {job.answers['from']} is known to serve only {near}. In the cluster it "
        f"listens on all addresses, so {rule.place} would let other hosts in",
        "Name the network that may log in with --clients NETWORK. All others are then rejected.",
    )


def _refuse_rights(job: Job, rule: Rule) -> None:
    what = "copy all data" if rule.may_replicate else "log in without a password"
    job.error(
        "opens-database",
        f"{rule.place} on {job.answers['from']} would let hosts of --clients {what}, and they "
        "may not have reached the database so far",
        "Narrow or remove that rule. If you want it, add it afterwards with: "
        f"paceline service set {job.name} --hba RULE",
    )
