"""The real watches of all nodes, on a cluster in which only their own attributes change."""

from msgspec.structs import replace

from paceline.model.health.node_report import DeadInterface
from paceline.model.service.check_result import results_in
from paceline.model.service.decision import AVOID_PREFIX, decisions_in
from paceline.model.service.observation import Answer, Hearing, Outcome, Passes, Traffic
from paceline.model.snapshot import Snapshot
from paceline.services import questions
from paceline.services.observer import Interfaces
from paceline.services.watch import NodeWatch

STEP_MS = 250
UNPLUGGED = Interfaces(dead=(DeadInterface(name="eth0", networks=("192.168.222.0/24",)),))


class StillCluster:
    """A test sets `snapshot`, and the functions that reply for a node: `answer` and `hear`."""

    def __init__(self, snapshot, passes=None):
        self.snapshot, self.now_ms, self.effects = snapshot, 0, []
        self.watches = {x.name: NodeWatch(passes or Passes()) for x in snapshot.status.nodes}
        self.attributes = {name: {} for name in self.watches}
        self.answer = lambda _node, _question: Outcome.SERVED
        self.hear = lambda node: Hearing(gateway=True, others=True, address=node != "node1")
        self.traffic = Traffic()
        self.late_outcome = None
        """How a request ends that has timed out; None if it never does."""

    @property
    def status(self):
        status = self.snapshot.status
        nodes = [
            replace(x, attributes=(*x.attributes, *self.attributes[x.name].items()))
            for x in status.nodes
        ]
        pairs = [pair for each in nodes for pair in each.attributes]
        return replace(status, nodes=nodes, checks=results_in(pairs), decisions=decisions_in(pairs))

    def mark(self, node):
        return next((x for name, x in self.attributes[node].items() if AVOID_PREFIX in name), "")

    def unplug(self, node):
        self.watches[node].follow_interfaces(UNPLUGGED, self.now_ms)

    def wait(self, seconds):
        for _ in range(int(1000 * seconds) // STEP_MS):
            self.now_ms += STEP_MS
            status, clocks = self.status, {"now_ms": self.now_ms, "wall_ms": self.now_ms}
            for node, watch in self.watches.items():
                own = replace(status, local_node=node)
                now = Snapshot(configuration=self.snapshot.configuration, status=own)
                watch.follow(now, self.now_ms)
                for effect in watch.step(**clocks):
                    self.effects.append((node, effect))
                    if isinstance(effect, questions.Publish):
                        merged = self.attributes[effect.node] | dict(effect.values)
                        self.attributes[effect.node] = {k: v for k, v in merged.items() if v}
                    elif isinstance(effect, questions.Question):
                        watch.take(effect, self._reply(node, effect), **clocks)
                        if self.late_outcome and getattr(effect, "overtime_ms", 0):
                            answer = Answer(outcome=self.late_outcome)
                            watch.take(
                                effect, questions.LateAnswer(answer=answer, took_ms=0), **clocks
                            )
        return self

    def seconds_until_marked(self, seconds_max=45):
        return next((n + 1 for n in range(seconds_max) if self.wait(1).mark("node1")), None)

    def _reply(self, node, question):
        if isinstance(question, questions.AskServer):
            said = self.answer(node, question)
            return said if isinstance(said, Answer) else Answer(outcome=said, text=str(said))
        if isinstance(question, questions.AskNetwork):
            return self.hear(node)
        if isinstance(question, questions.AskKernel):
            return self.traffic
        return question.name if question.name[0].isdigit() else None
