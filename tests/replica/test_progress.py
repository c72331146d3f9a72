"""Plans that repeat without progress are reported, and a slow notification causes no such loop."""

from replica_services import NODES, Cluster, clone, primitive
from tests.commands.command_line import CommandLine

from paceline.cib.access.acl import Access, Permission
from paceline.cib.access.acl_status import readable_status
from paceline.cib.parse.document import read_configuration
from paceline.cib.tree import parse_cib
from paceline.display.alerts.troubles import troubles_of
from paceline.display.problems import STATUS_CODES, status_warnings
from paceline.model.snapshot import Snapshot
from paceline.ports.cib_store import CibSnapshot
from paceline.problems.finder import find_problems, known_from
from paceline.replica.requests import ClearHistory, SetAttributes

ROUNDS = 10


class Watched(Cluster):
    """`intercept` may answer an operation in the agent's place, or leave it in `hanging`."""

    def __init__(self):
        self.hanging = []
        self.intercept = lambda operation: None
        super().__init__()

    def _run(self, operation):
        answer = self.intercept(operation)
        if answer == "hang":
            self.hanging.append(operation)
            return None
        return super()._run(operation) if answer is None else answer

    def end_hanging(self):
        self.intercept = lambda operation: None
        for operation in self.hanging:
            self.bus.finish(operation.node, operation, super()._run(operation))
        self.bus.settle()
        self.bus.tick(2000)

    def count(self, node, task, notify=""):
        done = (each.action for each in self.bus[node].executed)
        return sum((action.task, action.notify) == (task, notify) for action in done)

    def reports(self, node="worker1"):
        return [each.describe() for each in self.bus.replica(node).status().repetitions]

    def logged(self, node="worker1"):
        return [note.message for note in self.bus[node].notes if note.code == "no-progress"]


def electing_in_public():
    """Return a cluster whose agent has interrupted ten promotions by setting an attribute."""
    cluster = Watched()

    def intercept(operation):
        if (operation.action.notify, operation.node) != ("pre-promote", "worker2"):
            return None
        rounds = cluster.count("worker2", "notify", "pre-promote")
        if rounds > ROUNDS:
            return "hang"
        cluster.bus.ask("worker2", SetAttributes(node="worker2", values=(("lsn", str(rounds)),)))
        return None

    cluster.intercept = intercept
    cluster.configure(clone("db", promotable="true", notify="true"))
    cluster.score("db", worker1=5)
    return cluster


def test_repeated_notification_is_reported_with_the_attribute_on_every_node():
    cluster = electing_in_public()
    (report,) = cluster.reports()
    assert report.startswith("db makes no progress: its pre-promote notification on worker")
    assert report.endswith("because the attribute lsn of worker2 changed")
    assert [cluster.logged(node) for node in NODES] == [[report]] * len(NODES)
    assert [cluster.reports(node) for node in NODES] == [[report]] * len(NODES)


def test_report_reaches_the_status_and_alerts_and_ends_with_the_promotion():
    cluster = electing_in_public()
    (report,) = cluster.reports()
    status, document = cluster.status(), cluster.bus.replica("worker1").configuration
    snapshot = Snapshot(configuration=read_configuration(document), status=status)
    known = known_from(snapshot)
    problems = find_problems(known)
    (warning,) = status_warnings(problems, STATUS_CODES)
    assert warning.startswith(report)
    assert warning in troubles_of(known.view, status, problems).broken["progress db"]
    cluster.end_hanging()
    assert (cluster.most_promoted, cluster.reports()) == (1, [])


def test_why_shows_the_report(monkeypatch):
    cluster, prompt = electing_in_public(), CommandLine(settles=True)
    read = CibSnapshot(cluster.bus.replica("worker1").configuration, "1", cluster.status())
    monkeypatch.setattr(prompt.cib, "read", lambda: read)
    (report,) = cluster.reports()
    assert report in prompt.ok("why db")
    assert report in prompt.ok("why db --output-format=json")
    assert report not in prompt.ok("why power")


def test_user_sees_neither_a_denied_resource_nor_a_denied_cause():
    cluster = electing_in_public()
    root = parse_cib(cluster.bus.replica("worker1").configuration)

    def causes(*denied):
        permissions = [Permission(access=Access.READ, path="/cib")]
        permissions += [Permission(access=Access.DENY, path=path) for path in denied]
        status = readable_status(root, cluster.status(), tuple(permissions))
        return [each.cause for each in status.repetitions]

    assert causes() == ["the attribute lsn of worker2 changed"]
    assert causes("//nvpair[@name='lsn']") == [""]
    assert causes("//primitive[@id='db']") == []


def test_restart_loop_is_reported_with_the_failing_monitor():
    cluster = Watched()

    def intercept(operation):
        action = operation.action
        if action.resource != "web" or not action.interval_ms:
            return None
        return 7 if cluster.count(operation.node, "start") < ROUNDS else "hang"

    cluster.intercept = intercept
    cluster.configure(primitive("web"))
    (report,) = cluster.reports()
    assert report.startswith("web makes no progress: its start on worker")
    assert report.endswith("because the monitor of web on worker2 failed")


def test_restart_loop_is_not_blamed_on_an_attribute_that_changes_more_often():
    cluster, loads = Watched(), iter(range(1000))

    def intercept(operation):
        action = operation.action
        if action.resource == "web":
            for _ in range(2):
                values = (("load", str(next(loads))),)
                cluster.bus.ask("worker1", SetAttributes(node="worker1", values=values))
        if action.resource != "web" or not action.interval_ms:
            return None
        return 7 if cluster.count(operation.node, "start") < ROUNDS else "hang"

    cluster.intercept = intercept
    cluster.configure(primitive("web"))
    (report,) = cluster.reports()
    assert report.endswith("because the monitor of web on worker2 failed")


def test_same_operation_is_no_repetition_if_the_cluster_rests_in_between():
    cluster = Watched()
    cluster.configure(primitive("web"))
    for _ in range(ROUNDS):
        cluster.ask(ClearHistory(resources=("web",), nodes=(), only_failed=False))
    assert cluster.count("worker1", "monitor") > ROUNDS
    assert not cluster.logged()


def test_slow_notification_does_not_make_the_other_nodes_repeat_theirs():
    cluster = Watched()
    cluster.configure(clone("queue", notify="true"))
    before = cluster.count("worker2", "notify", "pre-start")

    def intercept(operation):
        if cluster.count("worker2", "notify", "pre-start") > before + ROUNDS:
            return "hang"
        is_slow = (operation.action.notify, operation.node) == ("post-stop", "worker1")
        return "hang" if is_slow else None

    cluster.intercept = intercept
    cluster.disconnect("worker3")
    assert cluster.hanging
    cluster.reboot("worker3")
    cluster.ask(SetAttributes(node="worker3", values=(("up", "1"),)))
    cluster.bus.tick(30_000)
    cluster.end_hanging()
    assert cluster.where() == list(NODES)
    assert cluster.count("worker2", "notify", "pre-start") - before <= 3
