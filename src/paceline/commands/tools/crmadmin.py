"""`crmadmin`: who coordinates, which nodes there are, is the daemon well."""

from collections.abc import Mapping, Sequence

from paceline.commands.tools.contract import Facts, Said, ToolPorts
from paceline.commands.tools.exit_statuses import EXIT_NO_SUCH, EXIT_TIMEOUT, EXIT_USAGE
from paceline.commands.tools.options import (
    NO_EFFECT,
    Given,
    Option,
    ToolError,
    Usage,
    duration_ms,
    parse_options,
)
from paceline.ports.daemon import AnswerLostError

CRMADMIN = Usage(
    "which node coordinates, which nodes there are, whether the daemon is well",
    forms=("-D | -P | -N [KIND,...] [-B] | -S NODE  [-q]",),
    options={
        "Options": (
            Option("dc_lookup", "D", "", "the node that coordinates"),
            Option("nodes", "N", "[KIND,...]", "the nodes: all, cluster, guest or remote"),
            Option("bash-export", "B", "", "print them as lines for a shell (with --nodes)"),
            Option("status", "S", "NODE", "what a node's daemon does: S_IDLE, S_NOT_DC, S_PENDING"),
            Option("pacemakerd", "P", "", "whether this node's daemon runs"),
            Option("timeout", "t", "TIME", "how long --status waits for another node (30 seconds)"),
            Option("quiet", "q", "", "print the answer and nothing else"),
        ),
        NO_EFFECT: (Option("ipc-name", "i", "NAME"),),
    },
    examples=(("-D -q", "Print the node that coordinates, for a script."),),
)
KINDS = {"cluster": "member", "guest": "guest", "remote": "remote"}
IDLE, NOT_COORDINATING, PENDING = "S_IDLE", "S_NOT_DC", "S_PENDING"
"""The states that callers look for; a Paceline node has no others to tell."""
ANSWER_MS_DEFAULT = 30_000
ROUNDS = 2
"""A node that holds Corosync's token hears its first message without anybody else."""


def crmadmin(words: Sequence[str], ports: ToolPorts) -> Said:
    """Answer about the coordinator, the nodes or the daemon."""
    given = parse_options(words, CRMADMIN.all_options)
    if not any(given.has(name) for name in ("dc_lookup", "nodes", "pacemakerd", "status")):
        raise ToolError("give -D, -N, -S NODE or -P", EXIT_USAGE)
    facts = Facts(ports)
    coordinator = str(facts.record.get("coordinator") or "")
    is_quiet = given.has("quiet")
    if given.has("dc_lookup"):
        if not coordinator:
            return Said(err="DC not yet elected", status=EXIT_NO_SUCH)
        return Said(coordinator if is_quiet else f"Designated Controller is: {coordinator}")
    if given.has("nodes"):
        return Said("\n".join(_nodes(given, facts)))
    if given.has("pacemakerd"):
        return Said("running" if is_quiet else "Status of pacemakerd: 'running'")
    node = facts.find_node(given.get("status"))
    if node is not None and _is_up(node) and node["name"] != facts.local_node:
        _hear_from_members(ports, duration_ms(given, "timeout", 0) or ANSWER_MS_DEFAULT)
        facts = Facts(ports)
    return _status(given.get("status"), facts, is_quiet=is_quiet)


def _hear_from_members(ports: ToolPorts, limit_ms: int) -> None:
    """Send a change of nothing round the ring: after it, who is gone is known to be gone.

    DRBD may miss its peer before Corosync does, and writes on alone, unfenced, if it hears "ok".
    Who may only read gets what is known. Raises ToolError where nothing comes round in time.
    """
    silence = ToolError("no answer came from the other nodes in time", EXIT_TIMEOUT)
    for _ in range(ROUNDS):
        try:
            answer = ports.daemon.ask({"do": "set-attributes", "values": {}}, timeout_ms=limit_ms)
        except AnswerLostError as error:
            raise silence from error
        if answer.get("ok") is not True and answer.get("code") != "not-permitted":
            raise silence


def _is_up(node: Mapping[str, object]) -> bool:
    """Say whether its daemon is there; a silent one counts as online and in maintenance."""
    return node.get("is_online") is True and node.get("in_maintenance") is not True


def _nodes(given: Given, facts: Facts) -> list[str]:
    kinds = given.get("nodes") or "all"
    unknown = sorted(set(kinds.split(",")) - {*KINDS, "all"})
    if unknown:
        raise ToolError(f"no type of node: {', '.join(unknown)} (all, {', '.join(KINDS)})",
                        EXIT_USAGE)  # fmt: skip
    wanted = {KINDS.get(kind, "") for kind in kinds.split(",")}
    found = [node for node in facts.nodes if "" in wanted or _kind(node) in wanted]
    if given.has("bash-export"):
        return [f"export {node['name']}={node.get('node_id') or node['name']}" for node in found]
    if given.has("quiet"):
        return [str(node["name"]) for node in found]
    shown = {kind: word for word, kind in KINDS.items()}
    return [
        f"{shown.get(_kind(node), 'cluster')} node: {node['name']} "
        f"({node.get('node_id') or node['name']})"
        for node in found
    ]


def _kind(node: Mapping[str, object]) -> str:
    return str(node.get("kind", "member"))


def _status(name: str, facts: Facts, *, is_quiet: bool) -> Said:
    node = facts.find_node(name)
    if node is None:
        raise ToolError(f"Could not determine state of {name}: no such node", EXIT_NO_SUCH)
    is_up, coordinator = _is_up(node), facts.record.get("coordinator")
    state = PENDING if not is_up else IDLE if name == coordinator else NOT_COORDINATING
    if is_quiet:
        return Said(state)
    return Said(f"Status of crmd@{name}: {state} ({'ok' if is_up else 'lost'})")
