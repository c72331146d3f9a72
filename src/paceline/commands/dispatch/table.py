"""Where each command stands: the words that begin it, and the module that declares it.

The one place where commands are listed. A command is loaded by its words alone, so that it starts
fast: the longest row that fits them names the one module that is needed.
"""

from collections.abc import Mapping, Sequence
from importlib import import_module

from paceline.commands.request.contract import Command

MODULES: Mapping[str, str] = {
    "cluster": "cluster.services",
    "cluster standby": "node",
    "cluster unstandby": "node",
    "cluster cib": "cluster.cib",
    "cluster cib-push": "cluster.cib",
    "cluster cib-upgrade": "cluster.cib",
    "cluster verify": "cluster.cib",
    "cluster apply": "cluster.apply",
    "cluster export": "cluster.apply",
    "cluster plan": "cluster.apply",
    "cluster edit": "cluster.edit",
    "cluster patch": "cluster.patch.command",
    "cluster config": "cluster.config",
    "cluster auth": "host",
    "cluster setup": "cluster.setup",
    "cluster node": "cluster.node",
    "cluster node join": "init.join",
    "cluster node replace": "init.replace",
    "cluster node add-guest": "cluster.remote_node",
    "cluster node add-remote": "cluster.remote_node",
    "cluster node delete-guest": "cluster.remote_node",
    "cluster node delete-remote": "cluster.remote_node",
    "cluster node remove-guest": "cluster.remote_node",
    "cluster node remove-remote": "cluster.remote_node",
    "cluster remote-node": "cluster.remote_node",
    "cluster authkey": "cluster.files",
    "cluster corosync": "cluster.files",
    "cluster reload": "cluster.files",
    "cluster sync": "cluster.files",
    "cluster link": "cluster.link",
    "cluster status": "status.status",
    "cluster report": "cluster.report",
    "cluster uidgid": "cluster.uidgid",
    "cluster node rename-cib": "cluster.rename",
    "cluster node rename-corosync": "cluster.rename",
    "cluster rename": "cluster.rename",
    "resource": "status.status",
    "resource create": "resource.create",
    "resource cleanup": "resource.cleanup",
    "resource failcount reset": "resource.cleanup",
    "resource refresh": "resource.cleanup",
    "resource reprobe": "resource.cleanup",
    "resource meta": "resource.update",
    "resource update": "resource.update",
    "resource utilization": "resource.update",
    "resource op": "resource.op",
    "resource disable": "resource.state",
    "resource enable": "resource.state",
    "resource manage": "resource.state",
    "resource safe-disable": "resource.state",
    "resource unmanage": "resource.state",
    "resource group": "resource.group",
    "resource ungroup": "resource.group",
    "resource clone": "resource.clone",
    "resource master": "resource.clone",
    "resource promotable": "resource.clone",
    "resource unclone": "resource.clone",
    "resource bundle": "resource.bundle",
    "resource delete": "resource.delete",
    "resource remove": "resource.delete",
    "resource ban": "resource.move",
    "resource clear": "resource.move",
    "resource move": "resource.move",
    "resource move-with-constraint": "resource.move",
    "resource relocate": "resource.relocate",
    "resource restart": "resource.restart",
    "resource config": "resource.config",
    "resource group list": "resource.config",
    "resource show": "resource.config",
    "resource relations": "resource.relations",
    "resource agents": "resource.agents",
    "resource describe": "resource.agents",
    "resource list": "resource.agents",
    "resource options": "resource.agents",
    "resource providers": "resource.agents",
    "resource standards": "resource.agents",
    "resource defaults": "resource.defaults",
    "resource op defaults": "resource.defaults",
    "resource failcount": "resource.failcount",
    "resource debug-demote": "resource.debug",
    "resource debug-monitor": "resource.debug",
    "resource debug-promote": "resource.debug",
    "resource debug-start": "resource.debug",
    "resource debug-stop": "resource.debug",
    "resource description": "description",
    "stonith": "status.status",
    "stonith create": "resource.create",
    "stonith cleanup": "resource.cleanup",
    "stonith refresh": "resource.cleanup",
    "stonith meta": "resource.update",
    "stonith update": "resource.update",
    "stonith op": "resource.op",
    "stonith disable": "resource.state",
    "stonith enable": "resource.state",
    "stonith delete": "resource.delete",
    "stonith remove": "resource.delete",
    "stonith config": "resource.config",
    "stonith show": "resource.config",
    "stonith describe": "resource.agents",
    "stonith list": "resource.agents",
    "stonith level": "stonith.level",
    "stonith confirm": "stonith.fence",
    "stonith coverage": "stonith.coverage",
    "stonith fence": "stonith.fence",
    "stonith unfence": "stonith.fence",
    "stonith history": "stonith.fence",
    "stonith schedule": "stonith.schedule",
    "stonith test": "stonith.test",
    "stonith sbd": "stonith.sbd",
    "stonith update-scsi-devices": "stonith.scsi",
    "stonith description": "description",
    "stonith defaults": "resource.defaults",
    "stonith op defaults": "resource.defaults",
    "stonith failcount": "resource.failcount",
    "constraint": "constraint.config",
    "constraint location": "constraint.location",
    "constraint order": "constraint.order",
    "constraint colocation": "constraint.colocation",
    "constraint ticket": "constraint.ticket",
    "constraint colocation set": "constraint.set",
    "constraint order set": "constraint.set",
    "constraint ticket set": "constraint.set",
    "constraint rule": "constraint.rule",
    "constraint delete": "constraint.delete",
    "constraint remove": "constraint.delete",
    "property": "property",
    "acl": "acl",
    "qdevice": "qdevice",
    "quorum": "quorum.config",
    "quorum status": "status.status",
    "quorum device": "quorum.device",
    "quorum expected-votes": "quorum.votes",
    "quorum unblock": "quorum.votes",
    "booth": "booth.running",
    "booth clean-enable-authfile": "booth.files",
    "booth config": "booth.files",
    "booth destroy": "booth.files",
    "booth enable-authfile": "booth.files",
    "booth pull": "booth.files",
    "booth setup": "booth.files",
    "booth sync": "booth.files",
    "booth ticket add": "booth.files",
    "booth ticket delete": "booth.files",
    "booth ticket mode": "booth.files",
    "booth ticket remove": "booth.files",
    "status": "status.status",
    "status query": "status.query",
    "status wait": "status.query",
    "status pcsd": "cluster.services",
    "status groups": "resource.config",
    "status qdevice": "qdevice",
    "status booth": "booth.running",
    "config": "config.show",
    "config checkpoint": "config.checkpoint",
    "config batch": "config.batch",
    "config undo": "config.undo",
    "config backup": "config.backup",
    "config restore": "config.backup",
    "pcsd": "host",
    "pcsd certkey": "cluster.web_certificate",
    "pcsd status": "cluster.services",
    "pcsd sync-certificates": "cluster.files",
    "host": "host",
    "host call": "init.call",
    "init": "init.command",
    "node": "node",
    "alert": "alert",
    "alert mail": "alert_ready",
    "alert webhook": "alert_ready",
    "alert test": "alert_ready",
    "monitoring": "monitoring.access",
    "monitoring metrics": "monitoring.metrics",
    "monitoring health": "monitoring.health",
    "monitoring troubles": "monitoring.health",
    "problem": "problems.acknowledge",
    "client": "client",
    "upgrade": "upgrade",
    "adopt": "adopt.commands",
    "storage": "storage",
    "dr": "dr",
    "tag": "tag",
    "cib": "description",
    "overview": "overview",
    "doctor": "doctor.doctor",
    "tune": "tune.tune",
    "service": "service.show",
    "service add": "service.add",
    "service availability": "service.availability",
    "service check": "service.check",
    "service delete": "service.remove",
    "service files": "service.sync.files",
    "service maintenance": "service.maintenance",
    "service unmaintenance": "service.maintenance",
    "service move": "service.control",
    "service restart": "service.control",
    "service start": "service.control",
    "service stop": "service.control",
    "service rejoin": "service.builtin.postgresql.roles",
    "service remove": "service.remove",
    "service repair": "service.verify",
    "service set": "service.builtin.postgresql.tuning",
    "service switchover": "service.builtin.postgresql.roles",
    "service sync": "service.sync.command",
    "service update": "service.update",
    "service verify": "service.verify",
    "why": "why",
    "graph": "graph",
    "agent-log": "agent_log",
    "logs": "logs",
    "release": "release",
    "history": "history.show",
    "history cib": "history.files",
    "history export": "history.files",
    "events": "history.events",
    "foresee": "foresee",
    "completion": "completion",
}
"""Words that begin commands -> the module in `paceline.commands` whose COMMANDS has them."""
ROW_WORDS_MAX = 3
EXTENSIBLE = ("service.add", "service.update")
"""Modules to whose commands other packages contribute, through `installed_commands(words)`."""

GROUPS: Mapping[str, Mapping[str, str]] = {
    "Check and troubleshoot": {
        "overview": "Show whether the cluster is healthy, and how to fix problems.",
        "problem": "List problems by id, and acknowledge deliberate ones.",
        "status": "Show nodes, resources and failures.",
        "top": "Watch and manage the cluster live in the terminal.",
        "why": "Explain where a resource runs, or why it is stopped.",
        "graph": "Show how resources depend on each other, also as a picture.",
        "doctor": "Check all nodes for setup problems, and show the fixes.",
        "history": "Show past failovers and other incidents, with their downtime.",
        "events": "Show or follow the cluster's event log.",
        "logs": "Show a resource's agent output and log lines from all nodes.",
        "agent-log": "Show the output of resource and fence agents on this node.",
        "release": "Confirm that a resource is stopped if the cluster cannot check.",
    },
    "Set up a cluster": {
        "init": "Create a fenced cluster in one guided step, or add a node.",
        "install": "Prepare this machine to be a node (the packages do this).",
        "host": "Authenticate hosts to each other.",
        "cluster": "Create, start and stop the cluster; add and remove nodes.",
        "stonith": "Configure fencing (STONITH), and fence nodes.",
        "quorum": "Configure quorum, and use a quorum device.",
        "qdevice": "Provide a quorum device on this host.",
        "property": "Set cluster properties, such as maintenance mode.",
        "adopt": "Migrate a running Pacemaker cluster to Paceline, or back.",
    },
    "Run services": {
        "service": "Add a web server, NFS export, database or unit in one step.",
        "resource": "Create, start, stop and move resources.",
        "constraint": "Control where resources run, and in which order they start.",
        "storage": "Set up a shared GFS2 file system.",
        "tag": "Manage tags, which name several resources at once.",
        "cib": "Add descriptions to resources, nodes and other elements.",
    },
    "Maintain": {
        "node": "Put nodes in standby or maintenance; set node attributes.",
        "config": "Show, back up, restore and roll back the configuration.",
        "upgrade": "Finish a rolling upgrade, or prepare a downgrade.",
        "tune": "Tune Corosync's timeouts for faster failover.",
        "foresee": "Simulate all single and double failures to find weak points.",
        "simulate": "Show what the cluster would do after a given event.",
        "uninstall": "Undo 'install'.",
    },
    "Alerts, monitoring and access": {
        "alert": "Send alerts by email, webhook or script.",
        "monitoring": "Provide metrics and health checks to monitoring systems.",
        "acl": "Manage access control lists.",
        "pcsd": "Manage the API service, which replaces pcsd.",
        "client": "Check a local user's login.",
        "completion": "Print a tab completion script for a shell.",
    },
    "Multiple sites": {
        "booth": "Manage tickets for failover between sites.",
        "dr": "Manage the disaster recovery configuration.",
    },
    "Practice on a test machine": {
        "demo": "Watch a two-node cluster being built and broken.",
        "learn": "Do ten exercises on real nodes, with hints.",
    },
    "For Paceline's developers": {
        "lab": "Run test clusters and fault campaigns on this machine.",
        "sim": "Run the deterministic simulator.",
    },
}
"""The first words of all commands with their summaries, grouped by task as help shows them."""

SUMMARIES: Mapping[str, str] = {
    word: summary for group in GROUPS.values() for word, summary in group.items()
}
AREAS: Mapping[str, str] = {word: text for word, text in SUMMARIES.items() if word in MODULES}
"""The first words of the commands in MODULES."""
PROGRAMS: Mapping[str, str] = {word: text for word, text in SUMMARIES.items() if word not in AREAS}
"""First words that are programs of their own, with a --help of their own (`paceline.cli.main`)."""


def find_module(words: Sequence[str]) -> str | None:
    """Return the module that these words, with arguments behind them, belong to; None for none."""
    for size in range(ROW_WORDS_MAX, 0, -1):
        module = MODULES.get(" ".join(words[:size]))
        if module is not None:
            return module
    return None


def commands_in(module: str, typed: Sequence[str] = ()) -> tuple[Command, ...]:
    """Return the commands that a module declares.

    Other packages are loaded only if the `typed` words lead to it. Then it may raise UsageError.
    """
    loaded = import_module(f"paceline.commands.{module}")
    is_extended = module in EXTENSIBLE and find_module(typed) == module
    found: tuple[Command, ...] = (
        loaded.installed_commands(typed) if is_extended else loaded.COMMANDS
    )
    return found


def commands_of(first_word: str, typed: Sequence[str] = ()) -> tuple[Command, ...]:
    """Return the commands whose words begin with `first_word`; empty where there are none."""
    modules = (at for words, at in MODULES.items() if words.partition(" ")[0] == first_word)
    found = (command for module in dict.fromkeys(modules) for command in commands_in(module, typed))
    return tuple(command for command in found if _begins_with(command, first_word))


def _begins_with(command: Command, first_word: str) -> bool:
    spellings = (command.words, *(alias.words for alias in command.aliases))
    return any(words.partition(" ")[0] == first_word for words in spellings)


def all_commands() -> tuple[Command, ...]:
    """Return every command of Paceline itself, in the order of the table."""
    modules = dict.fromkeys(MODULES.values())
    return tuple(command for module in modules for command in commands_in(module))
