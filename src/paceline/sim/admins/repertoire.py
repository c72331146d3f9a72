"""The command lines that simulated administrators know, and the commands that they never run.

A line is a template. `{a|b}` is one of several texts, and `$name` is filled in by `drawing`. All
lines of one sequence are about the same primitive and the same node:

    $primitive   a primitive                 $node      usually the node where it runs
    $resource    it, its group or its clone  $target    another node
    $top         its outermost parent        $lost      a node that is lost, or left with records
    $plain       $top, unless it is a clone  $spare     a machine that is not in the cluster
    $cloned      what its clone contains     $removable a node that the cluster can do without
    $group       its group                   $other     another top-level resource
    $clone       its clone                   $third     a third one
    $promotable  its promotable clone        $device    a fence device
    $agent       its agent                   $ticket    a ticket
    $parameters  its parameters              $new, $id  unused ids for a resource, for the rest
    $recorded    a resource that $lost may still run
    $remote      a remote node               $successor the machine that it does not use now
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum


class Mark(StrEnum):
    """What the runner of a command line must know about it."""

    EDITS = "edits"
    """It only changes the configuration, so it can be part of a batch (`pcs -f FILE`)."""
    DISTURBS = "disturbs"
    """It makes the cluster act or forget; such lines are the likeliest follow-ups."""
    TEMPORARY = "temporary"
    """It takes back all that it adds. Swarm runs kill it, or its node, at any step."""
    ON_NODE = "on-node"
    """It must be typed on `$node`."""
    CHANGES_NODES = "changes-nodes"
    """It adds a node to the cluster, or removes one."""
    VOUCHES_OFF = "vouches-off"
    """It tells the cluster that `$lost` is off. Run it only if that is true."""
    WAIVES_FENCING = "waives-fencing"
    """After it a resource may legitimately run twice during a partition."""


@dataclass(frozen=True, slots=True)
class Entry:
    """One command line. After any follow-ups, one of the `undo` lines usually takes it back."""

    weight: int
    line: str
    undo: tuple[str, ...]
    marks: frozenset[Mark]
    then: tuple[str, ...] = ()
    """The further lines of a procedure (`procedures`)."""


def _do(weight: int, line: str, *undo: str, marks: tuple[Mark, ...] = ()) -> Entry:
    return Entry(weight, line, undo, frozenset(marks))


def _edit(weight: int, line: str, *undo: str, marks: tuple[Mark, ...] = ()) -> Entry:
    return _do(weight, line, *undo, marks=(Mark.EDITS, *marks))


def _property(weight: int, name: str, values: str, marks: tuple[Mark, ...] = ()) -> Entry:
    undo = (f"pcs property unset {name}", f"pcs property set {name}=")
    return _edit(weight, f"pcs property set {name}={{{values}}}", *undo, marks=marks)


def _meta(weight: int, of: str, name: str, values: str, marks: tuple[Mark, ...] = ()) -> Entry:
    command = f"pcs resource meta {of} {name}="
    return _edit(weight, f"{command}{{{values}}}", command, marks=marks)


def _defaults(command: str, values: str) -> tuple[Entry, ...]:
    """Return the lines of `resource defaults` and of the three commands that work like it."""
    name = values.partition("=")[0]
    create = f"pcs {command} set create id=$id meta {values}"
    return (
        _edit(1, f"pcs {command} {{update|}} {values}", f"pcs {command} update {name}="),
        _edit(1, create, f"pcs {command} set delete $id",
              f"pcs {command} set update $id meta {name}="),
    )  # fmt: skip


_DISTURBS = (Mark.DISTURBS,)
_TEMPORARY = (Mark.DISTURBS, Mark.TEMPORARY)
_WAIVES = (Mark.WAIVES_FENCING,)
OPERATIONS = "op monitor interval=10s timeout=5s start timeout=6s stop timeout=6s"
_CREATE_AGAIN = f"pcs resource create $primitive {{$agent|$other_agent}} $parameters {OPERATIONS}"
_DELETE_ID = "pcs constraint delete $id"
_CLEAR = ("pcs resource clear $top", "crm_resource --clear -r $top")
_NEW_AGENT = """cibadmin --modify --xml-text '<primitive id="$primitive" type="{}"/>'"""
_SCORE = "{INFINITY|-INFINITY|200|-200}"

_NODES = (
    _edit(10, "pcs node maintenance $node", "pcs node unmaintenance {$node|--all}"),
    _edit(10, "pcs node standby $node", "pcs node unstandby {$node|--all}", marks=_DISTURBS),
    _do(2, "crm_standby -N $node -v on {|-l reboot}", "crm_standby -N $node -D {|-l reboot}",
        marks=_DISTURBS),
    _do(1, "crm_attribute -N $node -n maintenance -v true",
        "crm_attribute -N $node -n maintenance -D"),
    _edit(1, "pcs node attribute $node site={north|south}", "pcs node attribute $node site="),
    _edit(1, "pcs node utilization $node cpu={0|1|8}", "pcs node utilization $node cpu="),
    _do(1, "attrd_updater -N $node -n reach -U {0|1}", "attrd_updater -N $node -n reach -D"),
    _do(10, "pcs cluster stop $node {|--force|--force|--pacemaker --force}",
        "pcs cluster start {$node|--all}", marks=_DISTURBS),
    _do(1, "pcs cluster stop $node --corosync --force", "pcs cluster start $node", marks=_DISTURBS),
    _do(1, "pcs cluster stop --all", "pcs cluster start --all", marks=_DISTURBS),
    _do(3, "pcs cluster kill", "pcs cluster start", marks=(Mark.ON_NODE, Mark.DISTURBS)),
    _do(2, "pcs cluster node remove $removable {|--skip-offline|--skip-offline}",
        marks=(Mark.CHANGES_NODES, Mark.DISTURBS)),
    _do(2, "pcs cluster node add $spare addr=$spare --start", marks=(Mark.CHANGES_NODES,)),
    _do(1, "pcs cluster node clear $lost --force", marks=(Mark.VOUCHES_OFF,)),
    _do(1, "crm_node --remove $lost --force", marks=(Mark.VOUCHES_OFF,)),
    _do(2, """cibadmin --delete --xml-text '<node uname="{$node|$lost}"/>'""", marks=_DISTURBS),
    _do(1, "pcs cluster sync", "pcs cluster reload corosync"),
)  # fmt: skip

_FENCING = (
    _do(3, "{pcs stonith fence|stonith_admin --reboot} $node", marks=_DISTURBS),
    _do(1, "{pcs stonith fence --off|stonith_admin --fence} $node",
        "stonith_admin --unfence $node"),
    _do(6, "{pcs stonith confirm --force|stonith_admin --confirm} $lost",
        marks=(Mark.VOUCHES_OFF,)),
    _do(4, "pcs release $recorded $lost --force", marks=(Mark.VOUCHES_OFF,)),
    _do(1, "{pcs stonith history cleanup|stonith_admin --cleanup --history} $node"),
    _do(1, "pcs stonith {cleanup|refresh} $device"),
    _edit(2, "pcs stonith disable $device --force", "pcs stonith enable $device"),
    _edit(1, "pcs stonith update $device pcmk_delay_base={1s|3s}",
          "pcs stonith update $device pcmk_delay_base="),
    _edit(1, "pcs stonith meta $device resource-stickiness={0|50}"),
    _edit(1, "pcs stonith op add $device start timeout=30s id=$id", "pcs stonith op delete $id"),
    _edit(1, "pcs stonith create $id $device_agent $device_parameters", "pcs stonith delete $id"),
    _edit(1, "pcs stonith level add 2 $node $device", "pcs stonith level delete 2 target $node",
          "pcs stonith level clear target $node"),
    _edit(2, "pcs property set stonith-enabled=false", "pcs property set stonith-enabled=true",
          marks=_WAIVES),
    _property(1, "stonith-action", "off|reboot"),
    _property(1, "concurrent-fencing", "true|false"),
    _property(1, "priority-fencing-delay", "2s"),
)  # fmt: skip

_PROPERTIES = (
    _property(6, "maintenance-mode", "true"),
    _do(1, "crm_attribute -n maintenance-mode -v true", "crm_attribute -n maintenance-mode -D"),
    _property(3, "no-quorum-policy", "stop|freeze|demote|ignore|suicide"),
    _property(4, "enable-startup-probes", "false"),
    _property(3, "shutdown-lock", "true"),
    _property(1, "shutdown-lock-limit", "20s"),
    _property(1, "stop-all-resources", "true", _DISTURBS),
    _property(1, "stop-orphan-resources", "false"),
    _property(1, "symmetric-cluster", "false"),
    _property(1, "start-failure-is-fatal", "false"),
    _property(1, "batch-limit", "1|2"),
    _property(1, "placement-strategy", "utilization|balanced|minimal"),
    *_defaults("resource defaults", "resource-stickiness={0|100|INFINITY}"),
    *_defaults("resource op defaults", "timeout={8s|15s}"),
    _edit(2, "pcs resource defaults update is-managed=false",
          "pcs resource defaults update is-managed="),
)  # fmt: skip

_STATES = (
    _edit(10, "pcs resource unmanage $resource {|--monitor}",
          "pcs resource manage $resource --monitor"),
    _meta(4, "$resource", "maintenance", "true"),
    _edit(6, "pcs resource disable $resource", "pcs resource enable $resource", marks=_DISTURBS),
    _do(2, "pcs resource {safe-disable|disable --wait=30} $resource",
        "pcs resource enable $resource {|--wait=30}"),
    _do(2, "crm_resource -r $resource --meta -p {target-role -v Stopped|is-managed -v false}",
        "crm_resource -r $resource --meta -d {target-role|is-managed}"),
    _meta(3, "$promotable", "target-role", "Unpromoted", _DISTURBS),
    _do(3, "{pcs resource restart --wait=40|crm_resource --restart -T 40s -r} $resource",
        marks=_TEMPORARY),
    _do(3, "pcs resource cleanup --strict {|$resource|$resource node=$node}"),
    _do(6, "pcs resource refresh --strict {--force|$resource|$resource node=$node}",
        marks=_DISTURBS),
    _do(2, "crm_resource {--cleanup|--refresh} -r $resource {|-N $node}", marks=_DISTURBS),
    _do(2, "crm_resource --fail -r $primitive -N $node", "crm_failcount -D -r $primitive -N $node",
        marks=_DISTURBS),
    _do(3, "pcs resource move $plain {|$target} --wait=40", marks=_TEMPORARY),
    _edit(4, "pcs resource move-with-constraint $plain $target {|lifetime=PT20S}", *_CLEAR,
          marks=_DISTURBS),
    _edit(5, "pcs resource ban $top $node {|lifetime=PT20S}", *_CLEAR, marks=_DISTURBS),
    _edit(4, "pcs resource {ban|move-with-constraint} $promotable {$node|$target} --promoted",
          *_CLEAR, marks=_DISTURBS),
    _do(2, "crm_resource {--move -N $target|--ban -N $node} -r $plain", *_CLEAR, marks=_DISTURBS),
    _do(1, "pcs resource relocate run", "pcs resource relocate clear", marks=(Mark.TEMPORARY,)),
    _do(1, "crm_master -r $primitive -N $target -l reboot -v {5|100000}",
        "crm_master -r $primitive -N $target -l reboot -D"),
)  # fmt: skip

_DEFINITIONS = (
    _edit(5, f"pcs resource create $new {{$agent|$other_agent}} {OPERATIONS} "
          "{||--disabled|clone|promotable|--group $group}", "pcs resource delete $new"),
    _edit(4, "pcs resource delete $primitive {|--force}", _CREATE_AGAIN, marks=_DISTURBS),
    _do(1, "crm_resource --delete -t primitive -r $primitive", _CREATE_AGAIN, marks=_DISTURBS),
    _edit(7, "pcs resource update $primitive $identity=$primitive-{x|y}",
          "pcs resource update $primitive $identity=$primitive", marks=_DISTURBS),
    _do(2, "crm_resource -r $primitive -p $identity -v $primitive-z",
        "crm_resource -r $primitive -d $identity", marks=_DISTURBS),
    _do(5, _NEW_AGENT.format("$other_type"), _NEW_AGENT.format("$type"), marks=_DISTURBS),
    _edit(2, "pcs resource group add $id $primitive", "pcs resource group delete $id"),
    _edit(2, "pcs resource group add $other_group $primitive",
          "pcs resource group delete $other_group $primitive"),
    _edit(2, "pcs resource {ungroup $group|group remove $group $primitive}",
          "pcs resource group add $group $primitive", marks=_DISTURBS),
    _edit(3, "pcs resource clone $plain {|meta clone-max=2|meta notify=true interleave=true}",
          "pcs resource unclone $plain"),
    _edit(2, "pcs resource {promotable|master} $plain", "pcs resource unclone $plain"),
    _edit(3, "pcs resource unclone $clone", "pcs resource {clone|promotable} $cloned",
          marks=_DISTURBS),
    _meta(2, "$clone", "clone-max", "0|1|2|5", _DISTURBS),
    _meta(1, "$clone", "{notify|interleave|ordered}", "true|false"),
    _meta(2, "$promotable", "promoted-max", "0|1|2"),
    _edit(1, "pcs resource meta $promotable promotable=false",
          "pcs resource meta $promotable promotable=true"),
    _meta(2, "$primitive", "allow-migrate", "true|false"),
    _meta(2, "$primitive", "multiple-active", "block|stop_only|stop_start|stop_unexpected"),
    _meta(1, "$primitive", "requires", "quorum|nothing", _WAIVES),
    _meta(1, "$resource", "migration-threshold", "1|2"),
    _meta(1, "$resource", "failure-timeout", "15s"),
    _meta(1, "$resource", "{priority|resource-stickiness}", "0|10|INFINITY"),
    _edit(1, "pcs resource utilization $primitive cpu={1|4}",
          "pcs resource utilization $primitive cpu="),
    _edit(2, "pcs resource update $primitive op monitor interval={7s|10s} timeout=5s "
          "on-fail={restart|block|stop|standby|fence|ignore}"),
    _edit(1, "pcs resource update $primitive op stop interval=0s timeout=6s on-fail=block"),
    _edit(2, "pcs resource op delete $primitive monitor",
          "pcs resource op add $primitive monitor interval=10s timeout=5s"),
    _edit(1, "pcs tag create $id $top", "pcs tag delete $id", "pcs tag update $id add $other"),
)  # fmt: skip

_CONSTRAINTS = (
    _edit(3, "pcs constraint location $top {prefers $target|avoids $node}{|=200}", marks=_DISTURBS),
    _edit(4, "pcs constraint location add $id $top $node score={0|200|-INFINITY} "
          "resource-discovery={never|never|exclusive}", "pcs constraint location remove $id"),
    _edit(1, f"pcs constraint location $top rule constraint-id=$id id=$id-rule score={_SCORE} "
          "'{site eq north|not_defined reach}'", _DELETE_ID, "pcs constraint rule delete $id-rule",
          "pcs constraint rule add $id score=50 'defined site'"),
    _edit(3, "pcs constraint order {|stop} $top then $other {||kind=Optional|symmetrical=false} "
          "id=$id", _DELETE_ID, "pcs constraint order delete $top"),
    _edit(2, "pcs constraint order promote $promotable then start $other id=$id", _DELETE_ID),
    _edit(3, f"pcs constraint colocation add $other with $top score={_SCORE} id=$id", _DELETE_ID,
          "pcs constraint colocation delete $other $top"),
    _edit(2, "pcs constraint colocation add $other with Promoted $promotable id=$id", _DELETE_ID),
    _edit(2, "pcs constraint order set $top $other {|sequential=false|sequential=false "
          "require-all=false} set $third {|action=stop} setoptions id=$id {|symmetrical=false}",
          _DELETE_ID),
    _edit(1, "pcs constraint colocation set $top $other {|sequential=false} set $third "
          f"setoptions id=$id score={_SCORE}", _DELETE_ID),
    _edit(1, "pcs constraint ticket add $ticket $top loss-policy={stop|freeze|demote|fence}",
          "pcs constraint ticket delete $ticket $top"),
    _edit(1, "pcs constraint ticket set $top $other setoptions id=$id ticket=$ticket", _DELETE_ID),
    _do(2, "crm_ticket -t $ticket --revoke --force", "crm_ticket -t $ticket --grant --force"),
    _do(1, "{crm_ticket --standby -t|pcs booth ticket standby} $ticket",
        "{crm_ticket --activate -t|pcs booth ticket unstandby} $ticket"),
    _do(2, """cibadmin --create -o constraints --xml-text '<rsc_location id="$id" rsc="$top" """
        """node="$node" score="-INFINITY"/>'""",
        """cibadmin --delete --xml-text '<rsc_location id="$id"/>'""", marks=_DISTURBS),
)  # fmt: skip

_WHOLE_CONFIGURATIONS = (
    _do(5, "pcs cluster cib $folder/saved.xml", "pcs cluster cib-push $folder/saved.xml --config"),
    _do(3, "pcs cluster cib-push $folder/saved.xml {--config|scope=resources|scope=constraints}",
        marks=_DISTURBS),
    _do(1, "cibadmin --replace --xml-file $folder/saved.xml", marks=_DISTURBS),
    _do(3, "pcs config checkpoint restore $checkpoint", marks=_DISTURBS),
    _do(2, "crm_shadow --batch --force --create $id", "crm_shadow --force --commit $id"),
    _do(1, "pcs cluster export $folder/saved.yaml --overwrite",
        "pcs cluster apply $folder/saved.yaml --force"),
    _do(1, "cibadmin --bump"),
)  # fmt: skip

REPERTOIRE = (
    *_NODES, *_FENCING, *_PROPERTIES, *_STATES, *_DEFINITIONS, *_CONSTRAINTS,
    *_WHOLE_CONFIGURATIONS,
)  # fmt: skip

BATCH_BEGIN = "pcs cluster cib $folder/$id.xml"
BATCH_END = "pcs cluster cib-push $folder/$id.xml --config"
"""Between these two, edits are made to the file, so that they take effect together."""

EXCEPTIONS: Mapping[str, tuple[str, ...]] = {
    "creates or ends the cluster, so nothing is left to judge": (
        "cluster setup", "cluster destroy", "config restore", "adopt",
    ),
    "needs a stopped cluster, or changes Corosync's links and timers, which are not simulated": (
        "cluster config", "cluster link", "cluster rename", "cluster node rename-corosync",
        "cluster node rename-cib", "quorum update", "quorum device", "tune",
    ),
    "overrides quorum or bypasses the cluster: a second copy would be the administrator's doing": (
        "quorum expected-votes", "quorum unblock", "resource debug-start", "resource debug-stop",
        "resource debug-promote", "resource debug-demote", "resource debug-monitor",
    ),
    "manages accounts, keys or boot settings, which no placement depends on": (
        "acl", "host", "pcsd", "cluster auth", "cluster authkey", "cluster uidgid", "cibsecret",
        "cluster enable", "cluster disable", "monitoring",
    ),
    "only reports, or changes what is reported": (
        "alert", "cib element description", "config backup", "dr", "overview others", "agent-log",
        "problem", "logs",
    ),
    "needs the API service, whose end-to-end checks are not simulated": ("service check",),
    "works on the nodes' files, which have a property test of their own": (
        "service sync", "service files",
    ),
    "only combines or reverts other edits, and pushes the result as 'cluster apply' does": (
        "config batch", "config undo",
    ),
    "drives software that is not simulated (booth, qnetd, sbd, SCSI, DLM, containers)": (
        "booth create", "booth delete", "booth restart", "booth enable", "booth disable",
        "booth start", "booth stop", "booth setup", "booth destroy", "booth enable-authfile",
        "booth clean-enable-authfile", "booth pull", "booth sync", "booth ticket add",
        "booth ticket delete", "booth ticket mode", "booth ticket grant", "booth ticket revoke",
        "booth ticket cleanup", "qdevice", "stonith sbd", "stonith update-scsi-devices", "storage",
        "dlm_stonith", "resource bundle",
    ),
    "installs a remote node's service; the simulator has its remote nodes from the start": (
        "cluster node add-remote", "cluster node delete-remote", "cluster node add-guest",
        "cluster node delete-guest",
    ),
    "is another way to a command of the repertoire (cib-push, stonith fence, resource defaults)": (
        "cluster edit", "cluster cib-upgrade", "stonith test", "stonith schedule",
        "stonith defaults", "stonith op defaults", "stonith unfence",
    ),
    "runs commands of the repertoire, and prepares machines, which are not simulated": (
        "init", "cluster patch", "cluster node replace", "service add", "service remove",
        "service rejoin", "service switchover", "cluster node join", "service update",
        "service set", "service repair", "service verify",
    ),
    "only runs a `resource` command of the repertoire": (
        "service start", "service stop", "service restart", "service move",
    ),
    "does what `resource meta` and `resource refresh` of the repertoire do": (
        "service maintenance", "service unmaintenance",
    ),
    "is played by the fault `release`, with a made-up next release": ("upgrade",),
}  # fmt: skip
"""Reason -> the commands, or their first words, that change a cluster and are never run."""
