"""Terms that administrators try as commands, and the real commands for those tasks."""

from collections.abc import Mapping, Sequence

Pointer = tuple[tuple[str, str], ...]
"""Commands as they are typed after the program's name, each with what it does."""

_MOVE = ("resource move RESOURCE [NODE]", "Move a resource to another node.")
_STANDBY = ("node standby NODE", "Move all resources off a node.")
_UNSTANDBY = ("node unstandby NODE", "Allow resources on the node again.")
_OVERVIEW = ("overview", "Show what is wrong, and how to fix it.")
_WHY = ("why RESOURCE", "Explain why a resource is stopped, or where it runs.")
_DOCTOR = ("doctor", "Check all nodes for setup problems.")
_HISTORY = ("history", "List past failovers, with causes and downtime.")
_AGENT_LOG = ("agent-log [RESOURCE]", "Show the output of agents on this node.")
_REPORT = ("cluster report FILE", "Collect logs and configuration in an archive.")
_FORESEE = ("foresee", "Show what would happen after each failure.")
_AUTH = ("host auth NODE...", "Authenticate the nodes to each other.")
_BACKUP = ("config backup FILE", "Back up the configuration and the keys.")
_RESTORE = ("config restore FILE", "Restore a backup.")
_CREATE = ("resource create NAME AGENT", "Create a resource.")
_ENABLE = ("resource enable RESOURCE", "Start a resource.")
_DISABLE = ("resource disable RESOURCE", "Stop a resource and keep it stopped.")
_START = ("cluster start [--all]", "Start the cluster on this node, or on all.")
_STOP = ("cluster stop [--all]", "Stop the cluster on this node, or on all.")
_ADD_NODE = ("cluster node add NODE", "Add a node to the cluster.")
_REMOVE_NODE = ("cluster node remove NODE", "Remove a node from the cluster.")
_DELETE = ("resource delete RESOURCE", "Stop a resource and delete it.")
_FENCE = ("stonith fence NODE", "Fence (reboot) a node now.")
_STATUS = ("status", "Show nodes, resources and failures.")
_CLEAR = ("resource clear RESOURCE", "Remove bans and move constraints.")

POINTERS: Mapping[str, Pointer] = {
    "failover, fail-over, switchover, takeover, move, resource failover, resource migrate, "
    "resource switchover, cluster failover": (_MOVE, _STANDBY, _HISTORY, _FORESEE),
    "failback, relocate, rebalance": (
        ("resource relocate run", "Move resources back to their preferred nodes."),
        _MOVE,
    ),
    "migrate, migration, pacemaker": (
        _MOVE,
        ("adopt check", "Check whether a Pacemaker cluster can be migrated."),
    ),
    "fence, fencing, ipmi, bmc, vmware, node fence, cluster fence": (
        ("stonith list", "List the fence agents."),
        ("stonith create NAME AGENT", "Configure a fence device."),
        ("stonith test NODE", "Test that a node can be fenced."),
        _FENCE,
        ("stonith confirm NODE", "Confirm that you have powered a node off."),
    ),
    "sbd, watchdog": (
        ("stonith sbd enable", "Set up fencing by watchdog and shared disk."),
        ("stonith sbd status", "Show whether SBD runs on each node."),
    ),
    "backup, save, snapshot, export, cluster backup": (
        _BACKUP,
        _RESTORE,
        ("cluster export [FILE]", "Export the configuration as commands or YAML."),
    ),
    "restore, rollback, undo, revert, checkpoint, cluster restore": (
        _RESTORE,
        ("config checkpoint list", "List earlier versions of the configuration."),
        ("config checkpoint restore NUMBER", "Roll back to one of them."),
    ),
    "log, journal, audit, cluster log, cluster logs, resource log, resource logs": (
        _HISTORY,
        ("events --follow", "Follow cluster events as they happen."),
        ("logs RESOURCE", "Show a resource's agent output and log lines from all nodes."),
        _AGENT_LOG,
        _REPORT,
    ),
    "setup, bootstrap, quickstart, cluster init, cluster create": (
        ("init NODE...", "Create a fenced cluster in one guided step."),
        _AUTH,
        ("cluster setup NAME NODE... --start", "Create a cluster and start it."),
        _DOCTOR,
    ),
    "auth, login, authenticate": (_AUTH,),
    "maintenance, unmanage, freeze, pause, cluster maintenance, resource maintenance": (
        ("property set maintenance-mode=true", "Stop managing all resources; they keep running."),
        ("node maintenance NODE", "Do the same for the resources of one node."),
        ("service maintenance NAME", "Do the same for all parts of one service."),
        ("resource unmanage RESOURCE", "Do the same for one resource."),
        _STANDBY,
    ),
    "standby, unstandby, drain, evacuate, patch, node drain": (_STANDBY, _UNSTANDBY),
    "reboot, node reboot": (_STANDBY, _STOP, _FENCE),
    "vip, ip, virtual-ip, floating-ip": (
        ("resource create vip IPaddr2 ip=ADDRESS", "Create a virtual IP address."),
        ("resource describe IPaddr2", "Show its parameters."),
    ),
    "troubleshoot, troubleshooting, diagnose, debug, health, check, explain": (
        _OVERVIEW,
        _WHY,
        _DOCTOR,
        _AGENT_LOG,
        _REPORT,
    ),
    "downtime, outage, incidents": (_HISTORY, _FORESEE),
    "split-brain, splitbrain, partition, votes, witness, tiebreaker": (
        ("quorum status", "Show the votes, and whether this node has quorum."),
        ("quorum device add", "Add a quorum device as a tiebreaker."),
        _OVERVIEW,
    ),
    "start, enable, resource start": (_ENABLE, _START),
    "stop, disable, shutdown, resource stop, cluster shutdown": (_DISABLE, _STOP),
    "restart, cluster restart": (
        ("resource restart RESOURCE", "Restart a resource."),
        _STOP,
        _START,
    ),
    "node start, node stop": (_START, _STOP),
    "add, create, join, node add, resource add, cluster add, cluster join": (_CREATE, _ADD_NODE),
    "remove, delete, destroy, node remove, node delete, cluster remove": (
        _DELETE,
        _REMOVE_NODE,
        ("cluster destroy --all", "Remove the whole cluster from all nodes."),
    ),
    "cleanup, clear, reset, failcount": (
        ("resource cleanup [RESOURCE]", "Clear failures, so that the cluster retries."),
        _CLEAR,
    ),
    "ban, unban, resource unban, resource unmove": (
        ("resource ban RESOURCE [NODE]", "Keep a resource off a node."),
        _CLEAR,
    ),
    "list, ls, show, info, node list, node status": (
        _STATUS,
        ("config show", "Show the whole configuration."),
    ),
    "watch, monitor, dashboard, gui, ui, web": (
        ("top", "Watch the cluster live in the terminal."),
        ("overview", "Show its health; also at https://NODE:2224/."),
    ),
    "metrics, prometheus": (("monitoring metrics", "Print the metrics in Prometheus format."),),
    "mail, email, notify, webhook": (
        ("alert mail ADDRESS", "Send alerts by email."),
        ("alert webhook URL", "Send alerts to a chat or on-call service."),
    ),
    "report, support": (_REPORT,),
    "verify, validate, test": (
        ("cluster verify", "Check the configuration for errors."),
        _DOCTOR,
        _FORESEE,
    ),
    "version": (("--version", "Print the version."),),
}
"""By terms, separated by commas. None of them is a command."""


def pointer_text(program: str, words: Sequence[str]) -> str:
    """Return a table of the commands for the task that `words` name; "" if they name none."""
    wanted = " ".join(words).lower()
    for terms, pointer in POINTERS.items():
        if wanted in terms.split(", "):
            width = max(len(command) for command, _ in pointer)
            return "\n".join(f"  {program} {command:<{width}}  {text}" for command, text in pointer)
    return ""
