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
_DATABASE = f"pcs resource create database ocf:lab:Witness {_WATCHED}"

EXERCISES = (
    Exercise(
        title="Make an address move",
        story="Two machines, the nodes worker1 and worker2, are a cluster with nothing to do yet."
        " What a cluster keeps running is called a resource; a script, its agent, starts, watches"
        " and stops it. The agent for an IP address is ocf:heartbeat:IPaddr2. In a node,"
        " `pcs status` shows the cluster, and `pcs resource create NAME AGENT OPTION=VALUE` gives"
        " it a resource.",
        goal=f"The address {ADDRESS} answers, also after the node that has it loses its power.",
        setup=(_FENCING,),
        hints=(
            "`pcs resource describe ocf:heartbeat:IPaddr2 | grep -A2 '(required'` shows the one"
            " option that the agent must have.",
            f"Choose any name, and give the option ip={ADDRESS}. Type it once, in either node:"
            " the cluster tells the other.",
        ),
        solution=(_ADDRESS,),
        trial=trials.address_moves,
        lesson="You said what is to run, not where. The other node noticed the silence, had the"
        " lost one switched off to be sure (fencing), and took the address.",
    ),
    Exercise(
        title="Keep together what belongs together",
        story="There is an address and a web server. `pcs status` calls both started, yet"
        f" `curl {ADDRESS}` gets no page.",
        goal=f"The page is at {ADDRESS}, also after a node has failed and come back.",
        setup=(
            _FENCING,
            _ADDRESS,
            f"{_WEB} {_WEB_FILE}",
            "pcs constraint location address prefers worker1=50",
            "pcs constraint location web prefers worker2=20",
        ),
        hints=(
            "On which node does each of the two run?",
            "The cluster does not know that they need each other. A group runs on one node, in"
            " its order: `pcs resource group add --help`.",
        ),
        solution=("pcs resource group add site address web",),
        trial=trials.page_moves,
        lesson="A cluster spreads resources unless it is told what belongs together. A group is"
        " short for two kinds of constraints: colocation (where) and order (when).",
    ),
    Exercise(
        title="It does not start",
        story="The web server was added in a hurry, and has never run.",
        goal=f"The page is at {ADDRESS}.",
        setup=(
            _FENCING,
            _ADDRESS,
            f"{_WEB} configfile=/etc/httpd/httpd.conf",
            "pcs resource group add site address web",
        ),
        hints=(
            "Ask the cluster: `paceline why web`.",
            "Compare `pcs resource config web` with `find /etc/httpd -name httpd.conf`."
            " `pcs resource update NAME OPTION=VALUE` changes an option, and `pcs resource cleanup`"
            " makes the cluster forget what failed.",
        ),
        solution=(f"pcs resource update web {_WEB_FILE}", "pcs resource cleanup web"),
        trial=trials.page_is_there,
        lesson="`paceline why` has the agent's own words. A failed start keeps a resource from"
        " that node; when you have mended the cause, `pcs resource cleanup` lets it try again.",
    ),
    Exercise(
        title="One fault, two outages",
        story="worker1 failed in the night, and database moved within seconds. At noon worker1"
        " was repaired, and all users lost their connections once more.",
        goal="After a fail-over, database stays where it is when the lost node comes back.",
        setup=(_FENCING, _DATABASE, "pcs constraint location database prefers worker1=50"),
        hints=(
            "`paceline why database` shows each node's score. The highest wins, at every moment.",
            "The meta attribute resource-stickiness adds to the score of the node where a resource"
            " runs now: `pcs resource meta --help`.",
        ),
        solution=("pcs resource meta database resource-stickiness=100",),
        trial=trials.database_stays,
        lesson="Every move is an outage. With more stickiness than preference, you choose the"
        " hour of the way back.",
    ),
    Exercise(
        title="What a repair left behind",
        story="Months ago database was sent away from a node for a repair. It has run well since.",
        goal="database survives the loss of the node on which it runs.",
        setup=(_FENCING, _DATABASE, _STICKY, "pcs resource ban database worker1"),
        hints=(
            "`paceline foresee` plays every fault in thought, and breaks nothing.",
            "`pcs constraint --full` shows what the repair left; `pcs resource clear --help`.",
        ),
        solution=("pcs resource clear database",),
        trial=trials.database_moves,
        lesson="A ban holds until it is removed, even when no other node is left. For a repair"
        " use `pcs node standby`, which everybody sees, and run `paceline foresee` after changes.",
    ),
    Exercise(
        title="Hands off",
        story="Tonight database is upgraded. It must serve until then; the upgrade itself stops"
        " and starts it, and the judge will play that part. Prepare the cluster.",
        goal="The cluster leaves database alone when it is stopped by hand, and still looks after"
        " the address.",
        setup=(_FENCING, _STICKY, _DATABASE, f"{_ADDRESS} {_WATCHED}"),
        hints=(
            "To the cluster a service that stops by itself has failed. `pcs resource disable`"
            " would stop it now, and the property maintenance-mode lets go of everything.",
            "One resource has a switch of its own, the meta attribute maintenance:"
            " `pcs resource meta --help`.",
        ),
        solution=("pcs resource meta database maintenance=true",),
        trial=trials.hands_off,
        lesson="Let go of as little as you can, and take it back afterwards: until then database"
        " has no fail-over. With --dry-run you see first what taking it back would do.",
    ),
    Exercise(
        title="It never gives up",
        story="A disk of one node went bad, and database was away for two hours. The other node"
        " was healthy all the time. The disk is replaced; the configuration is as it was.",
        goal="When database cannot start on its node, it goes to the other after at most"
        f" {trials.FAILED_STARTS_MAX} tries.",
        setup=(_FENCING, _STICKY, _DATABASE, "pcs property set start-failure-is-fatal=false"),
        hints=(
            "`pcs property` shows one half of the cause. The other half is a default.",
            "A resource leaves a node after as many failures as its meta attribute"
            " migration-threshold says: a million, unless you set it. See `paceline foresee`.",
        ),
        solution=("pcs resource meta database migration-threshold=3",),
        trial=trials.gives_up,
        lesson="Each of the two settings is harmless alone. With a threshold, set failure-timeout"
        " too, or failures of different years add up.",
    ),
    Exercise(
        title="No room for both",
        story="Each node has 8 GiB of memory; database and reports need 6 each, and the cluster"
        " knows it. There is no money for more. The reports can wait for a day.",
        goal="With two nodes both run; with one, database runs and reports does not.",
        setup=(
            _FENCING,
            _STICKY,
            "pcs property set placement-strategy=utilization",
            "pcs node utilization worker1 memory=8",
            "pcs node utilization worker2 memory=8",
            f"pcs resource create reports ocf:lab:Witness {_WATCHED}",
            _DATABASE,
            "pcs resource utilization reports memory=6",
            "pcs resource utilization database memory=6",
        ),
        hints=(
            "`pcs node standby NODE --dry-run` shows who gets the room when a node goes.",
            "Who is there keeps the room, unless another has a higher meta attribute priority.",
        ),
        solution=("pcs resource meta database priority=10",),
        trial=trials.database_goes_first,
        lesson="Where capacity is short, something stays away. Without priorities it is whatever"
        " was on the node that failed.",
    ),
    Exercise(
        title="Fencing that was never tried",
        story="Each node has a fence device, and both are started. Not even `paceline foresee`"
        " finds a mistake. Nobody has ever seen them work.",
        goal="Whichever node hangs, that node loses its power.",
        setup=(
            "pcs stonith create power1 fence_lab pcmk_host_list=worker1 plug=worker1",
            "pcs stonith create power2 fence_lab pcmk_host_list=worker2 plug=worker1",
            _STICKY,
            _DATABASE,
        ),
        hints=(
            "Try them: `paceline learn check` makes each node hang, and tells what the switch did.",
            "See `pcs stonith config`: pcmk_host_list says for which node the cluster takes a"
            " device, plug says which outlet that switches. `fence_lab -o list` has the outlets.",
        ),
        solution=("pcs stonith update power2 plug=worker2",),
        trial=trials.right_plugs,
        lesson="A device's monitor shows that the switch answers, not which machine hangs on the"
        " outlet. Only a real fencing of every node shows that; repeat it after work on cables.",
    ),
    Exercise(
        title="Split brain at night",
        story="At 03:12 a network switch restarted, and the nodes did not hear each other for a"
        " minute. In the morning there were two databases with different orders in them. The"
        " nodes hang on a power switch whose agent is fence_lab; it needs no options.",
        goal="When the nodes are cut apart, database runs on undisturbed and only once, whichever"
        " node has it.",
        setup=("pcs property set stonith-enabled=false", _STICKY, _DATABASE),
        hints=(
            "A node cannot tell a dead partner from a silent one, unless it switches it off. See"
            " `pcs property` and `pcs stonith create --help`.",
            "With fencing both nodes shoot, and the quicker one wins. A fixed delay favours a"
            " node; you need one that follows the database.",
            "The property priority-fencing-delay holds back the shot at the node whose resources"
            " have the higher meta attribute priority.",
        ),
        solution=(
            _FENCING,
            "pcs resource meta database priority=10",
            "pcs property set stonith-enabled=true priority-fencing-delay=10s",
        ),
        trial=trials.one_brain,
        lesson="Fencing keeps the data whole; the delay chooses who survives. It has a price: when"
        " the database's node really dies, the fail-over waits that much longer.",
    ),
)
