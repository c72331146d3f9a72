"""The exercises: what a learner reads, and the commands that make each cluster of two nodes."""

from collections.abc import Callable
from dataclasses import dataclass

from paceline.lab.learn import trials
from paceline.lab.learn.judge import ADDRESS, Judge


@dataclass(frozen=True, slots=True, kw_only=True)
class Exercise:
    """One exercise. `solution` is one of several, and the last hint; `lesson` follows success."""

    title: str
    story: str
    goal: str
    setup: tuple[str, ...]
    hints: tuple[str, ...]
    solution: tuple[str, ...]
    trial: Callable[[Judge], None]
    lesson: str


_WATCHED = "op monitor interval=1s"
_FENCING = "pcs stonith create power fence_lab"
_STICKY = "pcs resource defaults update resource-stickiness=100"
_ADDRESS = f"pcs resource create address ocf:heartbeat:IPaddr2 ip={ADDRESS} cidr_netmask=24"
_WEB = "pcs resource create web ocf:heartbeat:apache statusurl=http://127.0.0.1/"
_WEB_FILE = "configfile=/etc/httpd/conf/httpd.conf"
_DATABASE = f"pcs resource create database ocf:lab:Logged {_WATCHED}"

EXERCISES = (
    Exercise(
        title="Make an IP address fail over",
        story="The nodes worker1 and worker2 form a cluster that does not run anything yet. A"
        " service that the cluster keeps running is called a resource. A script, the resource"
        " agent, starts, monitors and stops it. The agent for an IP address is"
        " ocf:heartbeat:IPaddr2. On a node, `pcs status` shows the cluster, and `pcs resource"
        " create NAME AGENT OPTION=VALUE` creates a resource.",
        goal=f"The address {ADDRESS} is reachable, even after the node that has it loses power.",
        setup=(_FENCING,),
        hints=(
            "`pcs resource describe ocf:heartbeat:IPaddr2 | grep -A2 '(required'` shows the only"
            " option that the agent requires.",
            f"Choose any name, and set the option ip={ADDRESS}. Run the command once, on either"
            " node: the configuration is replicated to the other.",
        ),
        solution=(_ADDRESS,),
        trial=trials.address_moves,
        lesson="You configured what should run, not where. The other node detected the failure,"
        " had the lost node powered off to be safe (fencing), and took over the address.",
    ),
    Exercise(
        title="Keep related resources together",
        story="The cluster has a virtual IP and a web server. `pcs status` shows both as started,"
        f" but `curl {ADDRESS}` fails.",
        goal=f"The web page is reachable at {ADDRESS}, even after a node has failed and rejoined.",
        setup=(
            _FENCING,
            _ADDRESS,
            f"{_WEB} {_WEB_FILE}",
            "pcs constraint location address prefers worker1=50",
            "pcs constraint location web prefers worker2=20",
        ),
        hints=(
            "Check which node each of the two resources runs on.",
            "The cluster does not know that they depend on each other. The members of a group run"
            " on the same node and start in order: see `pcs resource group add --help`.",
        ),
        solution=("pcs resource group add site address web",),
        trial=trials.page_moves,
        lesson="The cluster spreads resources across nodes unless you configure them to stay"
        " together. A group is shorthand for two kinds of constraints: colocation (where) and"
        " order (when).",
    ),
    Exercise(
        title="A resource does not start",
        story="The web server was added in a hurry and has never started.",
        goal=f"The web page is reachable at {ADDRESS}.",
        setup=(
            _FENCING,
            _ADDRESS,
            f"{_WEB} configfile=/etc/httpd/httpd.conf",
            "pcs resource group add site address web",
        ),
        hints=(
            "Ask the cluster: `paceline why web`.",
            "Compare `pcs resource config web` with `find /etc/httpd -name httpd.conf`. `pcs"
            " resource update NAME OPTION=VALUE` changes an option, and `pcs resource cleanup`"
            " clears the recorded failures.",
        ),
        solution=(f"pcs resource update web {_WEB_FILE}", "pcs resource cleanup web"),
        trial=trials.page_is_there,
        lesson="`paceline why` shows the agent's error message. After a failed start, the cluster"
        " keeps the resource off that node. Once you have fixed the cause, `pcs resource cleanup`"
        " lets it try again.",
    ),
    Exercise(
        title="One failure, two outages",
        story="worker1 failed during the night, and database failed over within seconds. At noon"
        " worker1 was repaired, and all users lost their connections again.",
        goal="After a failover, database stays where it is when the failed node rejoins.",
        setup=(_FENCING, _DATABASE, "pcs constraint location database prefers worker1=50"),
        hints=(
            "`paceline why database` shows the score of each node. The resource always runs on the"
            " node with the highest score.",
            "The meta attribute resource-stickiness is added to the score of the node where the"
            " resource is running: see `pcs resource meta --help`.",
        ),
        solution=("pcs resource meta database resource-stickiness=100",),
        trial=trials.database_stays,
        lesson="Every move causes downtime. If stickiness is higher than the location preference,"
        " there is no automatic failback, and you choose when to move back.",
    ),
    Exercise(
        title="A forgotten ban",
        story="Months ago, database was moved off a node for a repair. It has run without problems"
        " since then.",
        goal="database survives the loss of the node on which it runs.",
        setup=(_FENCING, _DATABASE, _STICKY, "pcs resource ban database worker1"),
        hints=(
            "`paceline foresee` simulates failures without affecting the cluster.",
            "`pcs constraint --full` shows what is left over from the repair. See also `pcs"
            " resource clear --help`.",
        ),
        solution=("pcs resource clear database",),
        trial=trials.database_moves,
        lesson="A ban applies until it is removed, even if no other node is left. For a repair,"
        " use `pcs node standby`, which is easy to see in the status. Run `paceline foresee` after"
        " changes.",
    ),
    Exercise(
        title="Maintenance of one resource",
        story="database will be upgraded tonight and must keep running until then. The upgrade"
        " itself stops and starts it; the check simulates that. Prepare the cluster.",
        goal="The cluster does not restart database when it is stopped manually, but still"
        " recovers the address.",
        setup=(_FENCING, _STICKY, _DATABASE, f"{_ADDRESS} {_WATCHED}"),
        hints=(
            "If a service stops outside the cluster's control, the cluster treats that as a"
            " failure. `pcs resource disable` would stop it now, and the property maintenance-mode"
            " would affect all resources.",
            "The meta attribute maintenance applies to a single resource: see `pcs resource meta"
            " --help`.",
        ),
        solution=("pcs resource meta database maintenance=true",),
        trial=trials.hands_off,
        lesson="Put as little as possible into maintenance mode, and end it afterwards: until"
        " then, database cannot fail over. Use --dry-run to see first what ending it would do.",
    ),
    Exercise(
        title="Endless retries",
        story="A disk failed on one node, and database was down for two hours although the other"
        " node was healthy. The disk has been replaced, but the configuration is unchanged.",
        goal="If database cannot start on its node, it moves to the other node after at most"
        f" {trials.FAILED_STARTS_MAX} attempts.",
        setup=(_FENCING, _STICKY, _DATABASE, "pcs property set start-failure-is-fatal=false"),
        hints=(
            "`pcs property` shows one part of the cause. The other part is a default value.",
            "A resource moves off a node when its fail count reaches the meta attribute"
            " migration-threshold, which is 1000000 by default. See `paceline foresee`.",
        ),
        solution=("pcs resource meta database migration-threshold=3",),
        trial=trials.gives_up,
        lesson="Each of the two settings is harmless on its own. When you set migration-threshold,"
        " also set failure-timeout; otherwise failures that are years apart add up.",
    ),
    Exercise(
        title="Not enough memory for both",
        story="Each node has 8 GiB of memory. database and reports need 6 GiB each, and that is"
        " configured as utilization. There is no budget for more memory. The reports can wait for"
        " a day.",
        goal="With two nodes, both resources run. With one node, database runs and reports does"
        " not.",
        setup=(
            _FENCING,
            _STICKY,
            "pcs property set placement-strategy=utilization",
            "pcs node utilization worker1 memory=8",
            "pcs node utilization worker2 memory=8",
            f"pcs resource create reports ocf:lab:Logged {_WATCHED}",
            _DATABASE,
            "pcs resource utilization reports memory=6",
            "pcs resource utilization database memory=6",
        ),
        hints=(
            "`pcs node standby NODE --dry-run` shows which resource gets the capacity when a node"
            " is unavailable.",
            "A running resource keeps its capacity unless another resource has a higher priority"
            " (a meta attribute).",
        ),
        solution=("pcs resource meta database priority=10",),
        trial=trials.database_goes_first,
        lesson="When capacity is short, some resource stays down. Without priorities, it is"
        " whichever one ran on the failed node.",
    ),
    Exercise(
        title="Untested fencing",
        story="Each node has a fence device, and both devices are started. Even `paceline foresee`"
        " finds no mistake. But nobody has ever tested them.",
        goal="Whichever node hangs, that same node is powered off.",
        setup=(
            "pcs stonith create power1 fence_lab pcmk_host_list=worker1 plug=worker1",
            "pcs stonith create power2 fence_lab pcmk_host_list=worker2 plug=worker1",
            _STICKY,
            _DATABASE,
        ),
        hints=(
            "Test them: `paceline learn check` hangs each node in turn and reports what the power"
            " switch did.",
            "See `pcs stonith config`: pcmk_host_list says which node the cluster uses a device"
            " for, and plug says which outlet the device switches. `fence_lab -o list` lists the"
            " outlets.",
        ),
        solution=("pcs stonith update power2 plug=worker2",),
        trial=trials.right_plugs,
        lesson="A fence device's monitor shows only that the power switch responds, not which"
        " machine is plugged into the outlet. The only real test is to fence every node. Repeat it"
        " after any recabling.",
    ),
    Exercise(
        title="Split brain at night",
        story="At 03:12 a network switch restarted, and the nodes could not reach each other for a"
        " minute. In the morning there were two databases with different orders in them. The nodes"
        " are connected to a power switch. Its fence agent is fence_lab, which needs no options.",
        goal="During a network partition, database keeps running without interruption and on one"
        " node only, whichever node it is on.",
        setup=("pcs property set stonith-enabled=false", _STICKY, _DATABASE),
        hints=(
            "A node cannot tell a dead peer from an unreachable one, unless it fences the peer."
            " See `pcs property` and `pcs stonith create --help`.",
            "With fencing enabled, both nodes try to fence each other, and the faster one wins. A"
            " fixed delay favors one node, but you need a delay that follows the database.",
            "The property priority-fencing-delay delays the fencing of the node whose resources"
            " have the higher priority (a meta attribute).",
        ),
        solution=(
            _FENCING,
            "pcs resource meta database priority=10",
            "pcs property set stonith-enabled=true priority-fencing-delay=10s",
        ),
        trial=trials.one_brain,
        lesson="Fencing protects the data, and the delay decides which node survives. This has a"
        " cost: when the database's node really fails, the failover takes that much longer.",
    ),
)
