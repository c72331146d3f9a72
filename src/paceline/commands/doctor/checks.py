"""What `paceline doctor` concludes from what nodes say of themselves and of each other. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from ipaddress import ip_interface
from pathlib import PurePath
from sys import maxsize

from paceline.commands.peers.checks import (
    COROSYNC_MIN,
    COROSYNC_MIN_WORDS,
    name_trouble,
    version,
)
from paceline.commands.peers.trouble import (
    TROUBLE_TEXTS,
    clock_words,
    explain,
    firewall_lines,
    is_clock_apart,
)
from paceline.display.problems import remedy_text
from paceline.model.corosync.corosync_conf import UDP_PORT
from paceline.model.health.node_report import (
    COROSYNC_CONF,
    COROSYNC_KEY,
    REMOTE_KEY,
    NodeReport,
    SharedFile,
)
from paceline.model.health.problem import Problem, node, problem_id
from paceline.model.host.packages import install_advice
from paceline.model.values.node_name import find_name, is_address
from paceline.ports.node_calls import (
    DatagramsTried,
    FileName,
    NodeFacts,
    PeerSeen,
    Service,
    ServiceState,
)
from paceline.ports.peers import PORT, PeerProblem, Trouble
from paceline.problems.hosts import (
    SET_CLOCKS,
    boot_problem,
    disk_problem,
    file_problems,
    reported_copies,
)

_AT_BOOT = ("enabled", "alias", "static", "unknown")
_OUR_UNITS = {"pcsd": "paceline-api", "pacemaker_remote": "paceline-remote"}
_DOWN = ("node-lost", "node-fenced")
"""With these problems a node is silent because it is down, and not because of a firewall."""


class State(StrEnum):
    """How a check came out."""

    OK = "ok"
    NOTE = "note"
    """Nothing is wrong; something to know."""
    WARNING = "warn"
    BROKEN = "FAIL"


@dataclass(frozen=True, slots=True, kw_only=True)
class Check:
    """One thing that was looked at, on one node; `fix` are the lines that say what to do."""

    what: str
    state: State = State.OK
    detail: str = ""
    cause: tuple[str, ...] = ()
    fix: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Examined:
    """Everything that was seen.

    `facts` has the nodes that answered, `problems` the others. `seen` is by observer. `heard` is
    what each node heard of the others' datagrams, by node and port; `ports` are the links' UDP
    ports with the addresses that use each (none: all do). `node_names` are by Corosync's node id.
    `names_as_addresses` are the names that have to lead to their nodes. `problem_ids` are the
    finder's problems, which are shown with their remedies in a section of their own. `reports`
    are those of the running daemons, which know when a file has changed.
    """

    names: tuple[str, ...]
    names_as_addresses: tuple[str, ...]
    local: str
    facts: Mapping[str, NodeFacts]
    problems: Mapping[str, PeerProblem]
    seen: Mapping[str, Sequence[PeerSeen]]
    heard: Mapping[tuple[str, int], DatagramsTried]
    ports: tuple[tuple[int, frozenset[str]], ...] = ((UDP_PORT, frozenset()),)
    node_names: Mapping[int, str] = field(default_factory=dict)
    problem_ids: frozenset[str] = frozenset()
    reports: Sequence[NodeReport] = ()


def examine(found: Examined) -> tuple[tuple[str, tuple[Check, ...]], ...]:
    """Return the checks of each node, in the order of the nodes."""
    return tuple((name, tuple(_examine_node(name, found))) for name in found.names)


def is_broken(checks: Sequence[tuple[str, Sequence[Check]]]) -> bool:
    """Say whether anything has to be mended."""
    return any(check.state is State.BROKEN for _, of_node in checks for check in of_node)


def _examine_node(name: str, found: Examined) -> Iterator[Check]:
    facts = found.facts.get(name)
    yield from _check_reached(name, found)
    if facts is None:
        return
    trouble, fix = name_trouble(name, found.facts)
    if trouble and name in found.names_as_addresses:
        yield Check(what="name", state=State.BROKEN, detail=trouble, fix=(fix,))
    yield _check_programs(name, facts)
    yield _check_corosync(name, facts, found.facts)
    yield _check_disk(name, facts)
    yield from _check_tokens(name, facts, found)
    yield from _check_services(name, facts, found)
    yield from _check_settings(name, facts)
    yield from _check_membership(name, facts, found)
    yield _check_mtu(name, facts, found.facts)
    yield from _check_datagrams(name, facts, found)
    if facts.watchdog:
        yield Check(what="watchdog", detail=facts.watchdog)
    else:
        yield Check(
            what="watchdog",
            state=State.NOTE,
            detail="none; only sbd and watchdog fencing (stonith-watchdog-timeout) need one. "
            "'systemctl enable --now paceline-watchdog@softdog' provides a software watchdog",
        )


def _check_reached(name: str, found: Examined) -> Iterator[Check]:
    """Look at names, port 2224, keys and clocks: this node's way to the others, and theirs."""
    problem = found.problems.get(name)
    is_down = any(problem_id(code, name) in found.problem_ids for code in _DOWN)
    if problem is not None:
        yield Check(
            what="node service",
            state=State.BROKEN,
            detail=f"requests from {found.local} fail ({TROUBLE_TEXTS[problem.trouble]})",
            fix=_fix(name, problem, is_down=is_down),
        )
    for observer, seen in found.seen.items():
        for one in seen:
            if one.name == name and not (problem is not None and observer == found.local):
                yield _check_seen(observer, one, is_down=is_down)


def _fix(name: str, problem: PeerProblem, *, is_down: bool, observer: str = "") -> tuple[str, ...]:
    if problem.trouble in (Trouble.NOT_KNOWN, Trouble.NOT_AUTHORIZED):
        return (f"pcs host auth {name}",)
    if problem.trouble is Trouble.REFUSED_CALL:
        return (problem.detail,)
    advice = explain(name, problem, observer=observer, suspects_firewall=not is_down)
    return tuple(line.strip() for line in advice.splitlines())


def _check_seen(observer: str, seen: PeerSeen, *, is_down: bool) -> Check:
    what = f"from {observer}"
    where = f"{seen.address}:{seen.port}/tcp" if seen.address else f"port {seen.port}/tcp"
    if seen.state == "wrong-node":
        return Check(
            what=what,
            state=State.BROKEN,
            detail=f"the name '{seen.name}' resolves to {seen.address}, which is node "
            f"'{seen.detail}'",
            fix=(f"on {observer}: correct '{seen.name}' in /etc/hosts",),
        )
    if seen.state != "ok":
        problem = PeerProblem(
            trouble=Trouble(seen.state), address=seen.address, port=seen.port, detail=seen.detail
        )
        lines = _fix(seen.name, problem, is_down=is_down, observer=observer)
        detail = f"{where}: {TROUBLE_TEXTS[problem.trouble]}"
        return Check(what=what, state=State.BROKEN, detail=detail, fix=lines)
    if is_clock_apart(seen.clock_ms, seen.clock_error_ms):
        return Check(
            what=what,
            state=State.BROKEN,
            detail=f"{where} responds, but the clock is {clock_words(seen.clock_ms)} {observer}'s",
            fix=(remedy_text(SET_CLOCKS),),
        )
    return Check(what=what, detail=f"{where} responds, clock within {_within(seen)}")


def _within(seen: PeerSeen) -> str:
    return f"{(abs(seen.clock_ms) + seen.clock_error_ms) / 1000:.2f} s"


def _check_programs(name: str, facts: NodeFacts) -> Check:
    if facts.missing:
        return Check(
            what="packages",
            state=State.BROKEN,
            detail=f"missing: {', '.join(facts.missing)}",
            fix=(f"on {name}: {install_advice(facts, facts.missing)}",),
        )
    return Check(
        what="packages", detail=f"all installed, {facts.agents} OCF agents; {facts.system}"
    )


def _check_corosync(name: str, facts: NodeFacts, all_facts: Mapping[str, NodeFacts]) -> Check:
    own = facts.corosync_version
    others = sorted({f.corosync_version for f in all_facts.values() if f.corosync_version})
    if own and version(own) < COROSYNC_MIN:
        return Check(
            what="versions",
            state=State.BROKEN,
            detail=f"Corosync {own} is too old: {COROSYNC_MIN_WORDS} or later is required",
            fix=(f"on {name}: upgrade corosync",),
        )
    releases = sorted({found.version for found in all_facts.values()})
    shown = f"Corosync {own or 'missing'}, Paceline {facts.version}"
    if len(others) > 1 or len(releases) > 1:
        seen = f"{', '.join(others)}; Paceline {', '.join(releases)}"
        return Check(
            what="versions",
            state=State.WARNING,
            detail=f"{shown}; versions differ between nodes (Corosync {seen})",
            fix=("upgrade all nodes to the same versions",),
        )
    return Check(what="versions", detail=shown)


def _check_disk(name: str, facts: NodeFacts) -> Check:
    free = f"{facts.disk_free // (1024 * 1024)} MiB free for the cluster's state"
    worst = max(facts.short_disks, key=lambda each: each.is_full, default=None)
    if worst is None:
        return Check(what="disk", detail=free)
    problem = disk_problem(name, worst)
    state = State.BROKEN if worst.is_full else State.WARNING
    fix = tuple(map(remedy_text, problem.remedies))
    return Check(what="disk", state=state, detail=f"{problem.title}; {free}", fix=fix)


def _check_tokens(name: str, facts: NodeFacts, found: Examined) -> Iterator[Check]:
    """Look whether commands that are typed on this node reach the others."""
    # A node that corosync.conf has no name for goes by its address, and is driven by its name.
    named = [other for other in found.facts if other != name and not is_address(other)]
    strangers = [other for other in named if not find_name(other, facts.drives)]
    if strangers:
        yield Check(
            what="authenticated",
            state=State.WARNING,
            detail=f"not to {', '.join(strangers)}: commands run on this node cannot reach them",
            fix=(f"pcs host auth {' '.join(found.names)}",),
        )


def _check_services(name: str, facts: NodeFacts, found: Examined) -> Iterator[Check]:
    states = {each.service: each for each in facts.services}
    if api := states.get(Service.NODE_SERVICE):
        yield from _check_boot("node service", name, [api], found)
    if not facts.cluster_name:
        return
    wanted = [states[s] for s in (Service.COROSYNC, Service.PACELINE) if s in states]
    down = [each.service.value for each in wanted if each.active != "active"]
    if down:
        yield Check(
            what="services",
            state=State.WARNING,
            detail=f"not running: {', '.join(down)}",
            fix=(f"pcs cluster start {name}",),
        )
    elif wanted:
        at_boot = _check_boot("services", name, wanted, found)
        yield from at_boot or [Check(what="services", detail=_service_words(wanted))]


def _check_boot(
    what: str, name: str, states: Sequence[ServiceState], found: Examined
) -> list[Check]:
    """Return a warning if these units stay down after a reboot; a note if the finder says so."""
    disabled = [each.service.value for each in states if each.enabled not in _AT_BOOT]
    if (problem := boot_problem(name, disabled)) is None:
        return []
    detail = f"{problem.title}; {_service_words(states)}"
    if problem.id in found.problem_ids:
        return [Check(what=what, state=State.NOTE, detail=detail)]
    fix = tuple(map(remedy_text, problem.remedies))
    return [Check(what=what, state=State.WARNING, detail=detail, fix=fix)]


def _check_settings(name: str, facts: NodeFacts) -> Iterator[Check]:
    """Name the mistakes in paceline.conf, and what was set for Pacemaker and has no effect."""
    for mistake in facts.setting_mistakes:
        fix = f"on {name}: correct /etc/paceline/paceline.conf (docs/reference/settings.md)"
        yield Check(what="settings", state=State.WARNING, detail=mistake, fix=(fix,))
    for path in dict.fromkeys(path for path, _ in facts.ignored_settings):
        variables = ", ".join(each for file, each in facts.ignored_settings if file == path)
        if variables:
            detail = f"no effect on Paceline: {variables} in {path}"
            fix = f"on {name}: correct or comment out these lines (docs/reference/settings.md)"
        else:
            detail = f"the drop-in {path} does not apply to Paceline"
            theirs = PurePath(path).parent.name.removesuffix(".service.d")
            unit = _OUR_UNITS.get(theirs, "paceline")
            folder = f"/etc/systemd/system/{unit}.service.d"
            copy = f"install -D -m 644 -t {folder} {path}"
            fix = f"on {name}, if you still need it: {copy}; systemctl daemon-reload"
        yield Check(what="settings", state=State.WARNING, detail=detail, fix=(fix,))


def _service_words(states: Sequence[ServiceState]) -> str:
    return ", ".join(f"{found.service.value} {found.active}/{found.enabled}" for found in states)


def _check_membership(name: str, facts: NodeFacts, found: Examined) -> Iterator[Check]:
    """Name the node's cluster, and those of its shared files that are missing or wrong."""
    if not any(each.cluster_name for each in found.facts.values()):
        fix = f"pcs cluster setup NAME {' '.join(found.names)}"
        yield Check(what="cluster", state=State.NOTE, detail="not set up yet", fix=(fix,))
        return
    if facts.cluster_name:
        detail = f"'{facts.cluster_name}' with nodes {', '.join(facts.cluster_nodes)}"
        yield Check(what="cluster", detail=detail)
    # The keys of different clusters are meant to differ.
    is_one = len({(each.cluster_name, each.cluster_nodes) for each in found.facts.values()}) == 1
    for file in (COROSYNC_CONF, COROSYNC_KEY, REMOTE_KEY) if is_one else (COROSYNC_CONF,):
        for problem in (x for x in _file_problems(file, found) if x.subject == node(name)):
            yield Check(
                what="remote key" if file == REMOTE_KEY else "cluster",
                state=State.BROKEN,
                detail=f"{problem.title}: {problem.cause}",
                fix=tuple(map(remedy_text, problem.remedies)),
            )


def _file_problems(file: str, found: Examined) -> list[Problem]:
    """Compare the files as they are now, also on stopped nodes. One that all lack is not needed."""
    # A stopped node may have missed a change, so it loses a tie: its copy counts as the newest.
    since_ms = {n: maxsize for n, x in found.facts.items() if not x.is_active(Service.COROSYNC)}
    since_ms |= {name: x.since_ms for name, x in reported_copies(file, found.reports).items()}
    copies = {
        name: SharedFile(name=file, digest=_digest(facts, file), since_ms=since_ms.get(name, 0))
        for name, facts in found.facts.items()
    }
    return list(file_problems(copies)) if any(each.digest for each in copies.values()) else []


def _digest(facts: NodeFacts, file: str) -> str:
    """Return "" for a file that is missing."""
    if file == REMOTE_KEY:
        return facts.remote_key
    stored = FileName.COROSYNC_CONF if file == COROSYNC_CONF else FileName.COROSYNC_AUTHKEY
    # Outside a cluster, a corosync.conf is the example from the distribution's package.
    return dict(facts.engine_files).get(stored.value, "") if facts.cluster_name else ""


def _check_mtu(name: str, facts: NodeFacts, all_facts: Mapping[str, NodeFacts]) -> Check:
    """Compare the MTU of interfaces in the same network."""
    own = _mtus(facts)
    for other, found in all_facts.items():
        for network, mtu in _mtus(found).items():
            if network in own and own[network] != mtu:
                return Check(
                    what="MTU",
                    state=State.BROKEN,
                    detail=f"{own[network]} in {network}, but {mtu} on {other}",
                    fix=(f"on {name} or {other}: ip link set DEVICE mtu {max(mtu, own[network])}",),
                )
    shown = ", ".join(f"{network}: {mtu}" for network, mtu in sorted(own.items()))
    return Check(what="MTU", detail=shown or "no interface with an address")


def _mtus(facts: NodeFacts) -> dict[str, int]:
    return {
        str(ip_interface(address).network): interface.mtu
        for interface in facts.interfaces
        if interface.is_up
        for address in interface.addresses
    }


def _check_datagrams(name: str, facts: NodeFacts, found: Examined) -> Iterator[Check]:
    """Look at Corosync's port: by its own links where it runs, else by datagrams of ours."""
    if facts.links:
        yield from _check_links(name, facts, found)
        return
    for port, users in found.ports:
        tried = found.heard.get((name, port))
        if tried is None:
            continue
        what = f"{port}/udp"
        if tried.problem:
            yield Check(what=what, state=State.NOTE, detail=f"not tested: {tried.problem}")
            continue
        heard = dict(tried.heard)
        for other, its in found.facts.items():
            if other == name or (other, port) not in found.heard:
                continue
            for address in shared_addresses(its, facts):
                if not users or address in users:
                    size = max(heard.get(each, 0) for each in _senders(its, address))
                    yield _check_heard(what, other, address, size, _open_udp(name, found))


def _check_links(name: str, facts: NodeFacts, found: Examined) -> Iterator[Check]:
    """Tell links that are cut from nodes whose Corosync is not there to answer."""
    cut, absent, is_isolated = [], [], False
    reached = {node_id for _, node_id, state in facts.links if state == "connected"}
    for link, node_id, state in facts.links:
        other = found.node_names.get(node_id, f"node {node_id}")
        if state == "connected":
            continue
        if other in found.names and not _runs_corosync(found.facts.get(other)):
            absent.append(other)
        else:
            cut.append(f"link {link} to {other}")
            is_isolated |= node_id not in reached
    if cut:
        yield Check(
            what="links",
            state=State.BROKEN,
            detail=f"Corosync reports {', '.join(cut)} not connected",
            fix=_link_fix(name, found, is_isolated=is_isolated),
        )
    if absent:
        shown = ", ".join(dict.fromkeys(absent))
        yield Check(
            what="links",
            state=State.NOTE,
            detail=f"none to {shown}: Corosync is not running there, or the node is not responding",
        )
    if not cut and not absent:
        count = len({link for link, _, _ in facts.links})
        yield Check(what="links", detail=f"Corosync is connected over {count} link(s)")


def _link_fix(name: str, found: Examined, *, is_isolated: bool) -> tuple[str, ...]:
    """Blame the firewall only if a node answers requests, and its Corosync does on no link."""
    if is_isolated:
        # Nodes whose Corosync files differ never meet, whatever the firewall does.
        differ = any(_file_problems(file, found) for file in (COROSYNC_CONF, COROSYNC_KEY))
        return () if differ else _open_udp(name, found)
    if any(each.startswith("link-down:") for each in found.problem_ids):
        return ()
    ports = ", ".join(f"{port}/udp" for port, _ in found.ports)
    return (f"check the interface, cable and switch of that link; the links use {ports}",)


def _runs_corosync(facts: NodeFacts | None) -> bool:
    states = facts.services if facts is not None else ()
    return any(s.service is Service.COROSYNC and s.active == "active" for s in states)


def _senders(facts: NodeFacts, address: str) -> set[str]:
    """Return a node's addresses that may stand for this one as the sender's.

    Where an interface has several in one network, the system chooses among them.
    """
    for interface in facts.interfaces:
        own = tuple(map(ip_interface, interface.addresses))
        networks = [one.network for one in own if str(one.ip) == address]
        if networks:
            return {str(one.ip) for one in own if one.network in networks}
    return {address}


def _check_heard(what: str, other: str, address: str, size: int, fix: tuple[str, ...]) -> Check:
    if not size:
        detail = f"no packets arrive from {other} ({address})"
        return Check(what=what, state=State.BROKEN, detail=detail, fix=fix)
    return Check(what=what, detail=f"packets of {size} bytes arrive from {other} ({address})")


def _open_udp(name: str, found: Examined) -> tuple[str, ...]:
    return firewall_lines(name, (*((port, "udp") for port, _ in found.ports), (PORT, "tcp")))


def shared_addresses(facts: NodeFacts, other: NodeFacts) -> tuple[str, ...]:
    """Return a node's addresses in the networks that another node has too."""
    networks = set(_mtus(other))
    return tuple(
        str(found.ip)
        for interface in facts.interfaces
        if interface.is_up
        for found in map(ip_interface, interface.addresses)
        if str(found.network) in networks
    )
