"""What has to hold on nodes before they can be in one cluster: from their facts to findings."""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from ipaddress import ip_address, ip_interface

from paceline.commands.peers.trouble import (
    answer_limit_ms,
    clock_apart,
    is_clock_apart,
    report_problem,
)
from paceline.commands.request.contract import Request
from paceline.model.corosync.corosync_conf import ConfNode
from paceline.model.findings import Findings
from paceline.model.host.packages import install_advice
from paceline.model.values.node_name import NAME_WORDS, is_node_name
from paceline.ports.node_calls import (
    FileName,
    KnownHost,
    NodeFacts,
    NodeRequest,
    PeerSeen,
    ReadFacts,
    Service,
)
from paceline.ports.peers import Greeting, PeerProblem, Peers, Place

COROSYNC_MIN = (3, 1)
COROSYNC_MIN_WORDS = "3.1"
DISK_FREE_MIN = 64 * 1024 * 1024
"""The journal and some versions of the configuration, with room."""
FACTS_MS_MAX = 20_000


def read_facts(request: Request, peers: Peers, names: Sequence[str]) -> dict[str, NodeFacts]:
    """Return the facts of every node that answers; those that do not become findings."""
    asked: list[tuple[str, NodeRequest]] = [(n, ReadFacts(names=tuple(names))) for n in names]
    facts: dict[str, NodeFacts] = {}
    limit_ms = answer_limit_ms(request, FACTS_MS_MAX)
    for name, answer in peers.ask(asked, NodeFacts, wait_ms_max=limit_ms):
        if isinstance(answer, PeerProblem):
            request.findings.add(report_problem(name, answer))
        else:
            facts[name] = answer
    return facts


def check_node_names(findings: Findings, names: Iterable[str]) -> None:
    """Report what no node, and no address of one, can be called."""
    for name in names:
        if not is_node_name(name):
            findings.error(
                "bad-node-name",
                f"{name!a} is not a valid node name or address, use {NAME_WORDS}",
            )


def check_greetings(request: Request, peers: Peers, names: Sequence[str]) -> dict[str, Greeting]:
    """Greet every node where it is known to listen; report wrong clocks."""
    known = {host.name: host for host in peers.known_hosts()}
    places = [
        Place(name=name, address=known[name].address, port=known[name].port)
        for name in names
        if name in known and not peers.is_local(name)
    ]
    greetings: dict[str, Greeting] = {}
    for place, greeting in peers.greet(places):
        if isinstance(greeting, PeerProblem):
            # The same node is asked for its facts, and reported once.
            continue
        greetings[place.name] = greeting
        if is_clock_apart(greeting.clock_ms, greeting.clock_error_ms):
            request.findings.error(
                "clock-apart", clock_apart(place.name, greeting.clock_ms), is_forceable=True
            )
    return greetings


def check_machines(findings: Findings, peers: Peers, names: Sequence[str]) -> None:
    """Report names that lead to one machine: whatever they are, the key that answers tells."""
    hosts = {host.name: host.fingerprint for host in peers.known_hosts()}
    seen: dict[str, str] = {}
    for name in names:
        key = "" if peers.is_local(name) else hosts.get(name, name)
        if key in seen:
            findings.error(
                "same-machine",
                f"'{seen[key]}' and '{name}' resolve to the same machine",
                advice=f"  correct /etc/hosts, then:  pcs host auth {seen[key]} {name}",
            )
        seen[key] = name


def check_fitness(findings: Findings, name: str, facts: NodeFacts) -> None:
    """Report what is missing or too old on one node."""
    if facts.missing:
        findings.error(
            "not-installed",
            f"{name}: not installed: {', '.join(facts.missing)}",
            advice=f"  on {name}:  {install_advice(facts, facts.missing)}",
        )
    if facts.corosync_version and version(facts.corosync_version) < COROSYNC_MIN:
        findings.error(
            "corosync-too-old",
            f"{name}: Corosync {facts.corosync_version} is too old: {COROSYNC_MIN_WORDS} or later "
            "is required",
        )
    if facts.disk_free < DISK_FREE_MIN:
        findings.error(
            "disk-full",
            f"{name}: only {facts.disk_free // 1024} KiB free in /var/lib/paceline",
            is_forceable=True,
            advice=f"  on {name}:  df -h /var/lib/paceline",
        )


def check_not_in_cluster(findings: Findings, name: str, facts: NodeFacts) -> None:
    """Report a node that is in a cluster already; `--force` takes it out of that one."""
    running = [
        f"'{state.service.value}'"
        for state in facts.services
        if state.active == "active"
        and state.service is not Service.NODE_SERVICE
        and not (state.service is Service.COROSYNC and _has_example(facts))
    ]
    if running:
        findings.error(
            "in-cluster",
            f"{name}: Running cluster services: {', '.join(running)}, the host seems to be in a "
            f"cluster already{_cluster(facts)}",
            is_forceable=True,
        )
    if facts.is_in_cluster:
        findings.error(
            "in-cluster",
            f"{name}: Cluster configuration files found, the host seems to be in a cluster "
            f"already{_cluster(facts)}",
            is_forceable=True,
        )


def _has_example(facts: NodeFacts) -> bool:
    """Say whether Corosync has the example that its package brings, and may be running with it."""
    return not facts.is_in_cluster and FileName.COROSYNC_CONF.value in dict(facts.engine_files)


def check_own_addresses(
    findings: Findings, nodes: Sequence[ConfNode], facts: Mapping[str, NodeFacts]
) -> None:
    """Report addresses that their node does not have: Corosync would never connect the link.

    Names, and nodes that do not tell their addresses, are left alone.
    """
    for node in nodes:
        interfaces = facts[node.name].interfaces if node.name in facts else ()
        own = {ip_interface(text).ip for found in interfaces for text in found.addresses}
        for address in node.addresses if own else ():
            with suppress(ValueError):  # a name
                if ip_address(address) not in own:
                    findings.error(
                        "foreign-address",
                        f"'{address}' is not an address of '{node.name}', which has: "
                        f"{', '.join(map(str, sorted(own, key=str)))}",
                        is_forceable=True,
                    )


def was_reached(seen: PeerSeen, hosts: Sequence[KnownHost]) -> bool:
    """Say whether a node saw the one that was meant; another name of it is no other node."""
    keys = {host.name: host.fingerprint for host in hosts}
    is_known_key = bool(seen.key) and keys.get(seen.name) == seen.key
    return seen.state == "ok" or (seen.state == "wrong-node" and is_known_key)


def check_versions_agree(findings: Findings, facts: Mapping[str, NodeFacts]) -> None:
    """Warn where nodes have different releases of Corosync or of Paceline."""
    corosync = {name: found.corosync_version for name, found in facts.items()}
    paceline = {name: found.version for name, found in facts.items()}
    for what, versions in (("Corosync", corosync), ("Paceline", paceline)):
        known = {name: text for name, text in versions.items() if text}
        if len(set(known.values())) > 1:
            shown = ", ".join(f"{name} {text}" for name, text in known.items())
            findings.warn(
                "versions-differ", f"the nodes have different versions of {what}: {shown}"
            )


def names_as_addresses(peers: Peers, names: Sequence[str]) -> tuple[str, ...]:
    """Return those nodes whose names have to lead to them: no address was given for them."""
    given = {host.name for host in peers.known_hosts() if host.address != host.name}
    return tuple(name for name in names if name not in given)


def check_names_agree(
    findings: Findings, facts: Mapping[str, NodeFacts], names: Sequence[str]
) -> None:
    """Report names that lead somewhere else on one node than on another, or nowhere."""
    for target in names:
        problem, fix = name_trouble(target, facts)
        if problem:
            findings.error("names-differ", problem, is_forceable=True, advice=f"  {fix}")


def name_trouble(target: str, facts: Mapping[str, NodeFacts]) -> tuple[str, str]:
    """Return what is wrong with what the nodes think a name leads to, and the fix; or "" twice."""
    seen: dict[tuple[str, ...], list[str]] = {}
    for observer, found in facts.items():
        addresses = dict(found.resolved).get(target, ())
        if not (observer == target and _is_only_loopback(addresses)):
            seen.setdefault(addresses[:1], []).append(observer)
    if () in seen:
        shown = ", ".join(seen[()])
        return (
            f"the name '{target}' cannot be resolved on {shown}",
            f"add a line 'ADDRESS {target}' to /etc/hosts on {shown}",
        )
    if len(seen) > 1:
        shown = "; ".join(f"{a[0]} on {', '.join(names)}" for a, names in seen.items())
        fix = "make /etc/hosts the same on all nodes"
        if loopback := next((each for each in seen if _is_only_loopback(each)), None):
            fix = (
                f"delete the line that gives {target} the address {loopback[0]} from /etc/hosts "
                f"on {', '.join(seen[loopback])}"
            )
        return f"the name '{target}' resolves to different addresses: {shown}", fix
    return "", ""


def leads_away(name: str, facts: NodeFacts) -> str:
    """Return the address that a name has on a machine where that is another machine's, or ""."""
    addresses = dict(facts.resolved).get(name, ())
    own = {str(ip_interface(text).ip) for one in facts.interfaces for text in one.addresses}
    is_ours = not own or _is_only_loopback(addresses) or bool(own.intersection(addresses))
    return "" if is_ours else next(iter(addresses), "")


def _is_only_loopback(addresses: tuple[str, ...]) -> bool:
    """Say whether a node knows itself by such addresses only (Debian's 127.0.1.1): no harm."""
    return bool(addresses) and all(a.startswith("127.") or a == "::1" for a in addresses)


def _cluster(facts: NodeFacts) -> str:
    return f" ('{facts.cluster_name}')" if facts.cluster_name else ""


def version(text: str) -> tuple[int, ...]:
    """Return a version's leading numbers: `3.1.7-rc` is (3, 1, 7)."""
    numbers = []
    for part in text.split("."):
        digits = part.partition("-")[0]
        if not digits.isdecimal():
            break
        numbers.append(int(digits))
    return tuple(numbers)
