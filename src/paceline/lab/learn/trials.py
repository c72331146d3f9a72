"""What the judge does for each exercise. A trial returns, or raises MissedError."""

from collections.abc import Callable
from typing import NamedTuple

from paceline.lab.learn.judge import ADDRESS, Judge, MissedError

FAILED_STARTS_MAX = 5


class Thing(NamedTuple):
    """What is looked for: how it is found, and the words for where it is, and that it is not."""

    resource: str
    find: Callable[[Judge], list[str]]
    there: str
    away: str


def _service(name: str) -> Thing:
    return Thing(
        name, lambda judge: judge.running_at(name), f"{name} runs on", f"{name} is not running"
    )


THE_ADDRESS = Thing(
    "address", Judge.address_at, f"the client reaches {ADDRESS} on", f"{ADDRESS} is unreachable"
)
PAGE = Thing(
    "web", Judge.page_at, "the client gets the web page from", "the client cannot get the web page"
)
DATABASE = _service("database")
REPORTS = _service("reports")


def address_moves(judge: Judge) -> None:
    """The address outlives its node."""
    _outlives_node(judge, THE_ADDRESS)


def page_is_there(judge: Judge) -> None:
    """The client gets the page."""
    _look(judge, PAGE)


def page_moves(judge: Judge) -> None:
    """The page outlives its node, and that node's return."""
    addresses, servers = judge.address_at(), judge.nodes_where("ss -Hltn sport = 80 | grep -q .")
    if addresses and servers and addresses[0] not in servers:
        raise MissedError(
            f"{PAGE.away}. It reaches {addresses[0]}, but the web server is on {servers[0]}."
        )
    _let_return(judge, _outlives_node(judge, PAGE))
    _look(judge, PAGE)


def database_moves(judge: Judge) -> None:
    """The database outlives its node."""
    _outlives_node(judge, DATABASE)


def database_stays(judge: Judge) -> None:
    """The return of a node costs no second outage."""
    first = _outlives_node(judge, DATABASE)
    # Not "started": the agent logs that only after the service can be seen to run.
    starts = judge.count("database", "starting")
    _let_return(judge, first)
    _look(judge, DATABASE)
    if judge.count("database", "starting") > starts:
        raise judge.missed("database was stopped and started again: a second outage.", "database")


def hands_off(judge: Judge) -> None:
    """The database is left alone, and the address is not."""
    node, holder = _look(judge, DATABASE), _look(judge, THE_ADDRESS)
    judge.begin(f"Stopping database on {node} manually, as its upgrade would.")
    judge.lab.node(node).shell("rm /run/logged/database").check()
    if judge.wait(lambda: DATABASE.find(judge)):
        seen = f"{judge.after.lower()} the cluster started database, in the middle of the upgrade."
        raise MissedError(seen)
    judge.say(f"{judge.after} the cluster has not restarted it. Starting it again.")
    judge.lab.node(node).shell("touch /run/logged/database").check()
    judge.begin(f"Removing the address from {holder}'s network interface.")
    judge.lab.node(holder).shell(f"ip addr del {ADDRESS}/24 dev ens33")
    try:
        _comes_back(judge, THE_ADDRESS)
    except MissedError:
        judge.lab.node(holder).shell(f"ip addr add {ADDRESS}/24 dev ens33")
        raise


def gives_up(judge: Judge) -> None:
    """The database leaves a node on which it cannot start."""
    node = _look(judge, DATABASE)
    before = judge.count("database", "fail-start")

    def failures() -> int:
        return judge.count("database", "fail-start") - before

    judge.begin(f"Making database fail on {node}: it crashes and cannot start there again.")
    fault = judge.lab.paths.misbehaviour(node, "database")
    fault.parent.mkdir(exist_ok=True)
    fault.write_text("fail start\n")
    try:
        judge.lab.node(node).shell("rm /run/logged/database").check()
        judge.wait(lambda: DATABASE.find(judge) or failures() > FAILED_STARTS_MAX)
        if failures() > FAILED_STARTS_MAX:
            raise MissedError(
                f"database failed to start {failures()} times on {node}, while {judge.other(node)}"
                " was idle."
            )
        _comes_back(judge, DATABASE)
    finally:
        fault.unlink()
        judge.lab.node(node).shell("pcs resource cleanup database")


def database_goes_first(judge: Judge) -> None:
    """With one node left the database runs, and only that."""
    _look(judge, REPORTS)
    left = judge.other(_outlives_node(judge, DATABASE))
    if left in REPORTS.find(judge):
        raise MissedError(
            f"database and reports both run on {left}: 12 GiB on a machine that has 8 GiB."
        )
    judge.say(f"reports was stopped to free capacity on {left}.")


def right_plugs(judge: Judge) -> None:
    """Each node loses its own power when it hangs."""
    for node in judge.lab.spec.node_names:
        _hang(judge, node)
        judge.put_back()
    _look(judge, DATABASE)


def one_brain(judge: Judge) -> None:
    """A cut is won by the node with the database, whichever that is."""
    node = _look(judge, DATABASE)
    _cut(judge, node)
    judge.put_back()
    judge.say(f"Restoring the network and moving database to {judge.other(node)}.")
    judge.lab.node(node).shell(f"pcs node standby {node} --wait; pcs node unstandby {node} --wait")
    if _look(judge, DATABASE) == node:
        raise judge.missed(f"database does not stay on {judge.other(node)}.", "database")
    _cut(judge, judge.other(node))


def _look(judge: Judge, thing: Thing) -> str:
    """Return the one node that has it."""
    judge.wait(lambda: thing.find(judge), at_least_s=0)
    node = _only_node(judge, thing)
    judge.say(f"Checked: {thing.there} {node}.")
    return node


def _only_node(judge: Judge, thing: Thing) -> str:
    nodes = thing.find(judge)
    if len(nodes) > 1:
        raise MissedError(f"{thing.there} {' and '.join(nodes)} at the same time.")
    if not nodes:
        raise judge.missed(f"{thing.away}.", thing.resource)
    return nodes[0]


def _comes_back(judge: Judge, thing: Thing) -> None:
    judge.wait(lambda: thing.find(judge))
    judge.say(f"{judge.after} {thing.there} {_only_node(judge, thing)}.")


def _outlives_node(judge: Judge, thing: Thing) -> str:
    """Crash its node, and keep that away until `put_back`; return which it was."""
    node = _look(judge, thing)
    judge.begin(f"Cutting the power of {node}.")
    judge.lab.crash(node)
    judge.lab.cut(node)  # Its fencing switches it on again.
    _comes_back(judge, thing)
    return node


def _let_return(judge: Judge, node: str) -> None:
    judge.say(f"Bringing {node} back.")
    judge.put_back()


def _hang(judge: Judge, node: str) -> None:
    before = len(judge.switched())
    judge.begin(f"Hanging {node}.")
    judge.lab.freeze(node)
    if not judge.wait(lambda: judge.switched()[before:]):
        raise judge.missed(
            f"{node} was not fenced: it could resume and write to shared data.", node
        )
    asker, plug = judge.switched()[before]
    if plug != node:
        raise MissedError(f"{asker} tried to fence {node}, but the power switch turned off {plug}.")
    judge.say(f"{judge.after} {asker} has fenced {plug}.")


def _cut(judge: Judge, node: str) -> None:
    other, before = judge.other(node), len(judge.switched())
    judge.begin("Cutting both links between the nodes.")
    judge.lab.cut(node, other)
    judge.wait(lambda: judge.switched()[before:] or other in DATABASE.find(judge))
    plugs = [plug for _, plug in judge.switched()[before:]]
    if node in plugs:
        raise MissedError(
            f"{other} won the fence race and fenced {node}. The data is safe, but a healthy"
            " database was killed."
        )
    _only_node(judge, DATABASE)
    if not plugs:
        raise judge.missed(
            "no node was fenced, so each node assumes that it is the only one (split brain).", other
        )
    judge.say(f"{judge.after} {node} has fenced {other}; database was not interrupted.")
