"""A cluster on the test bus whose services belong to machines, and take time to start and stop."""

from collections import Counter

from replica_bus import WALL_MS, result_of
from replica_script import Far
from replica_services import Cluster

from paceline.model.status import OperationOutcome
from paceline.replica.activations import RELEASE_TASK, NodeActivations, as_started
from paceline.replica.effects import Dial, HangUp, Say
from paceline.replica.remote.messages import Hold
from paceline.replica.remote.outpost import Outpost

RUNS = {"started": 0, "promoted": 8}
"""What a monitor says. A "hidden" service is active unseen, and a "writing" one seems demoted."""


def meta(name, value):
    pair = f'<nvpair id="{name}" name="{name}" value="{value}"/>'
    return f'<meta_attributes id="{name}-set">{pair}</meta_attributes>'


def promotable(inside, name):
    return f'<clone id="{name}-clone">{meta("promotable", "true")}{inside}</clone>'


def service(name, *, agent="Svc", meta="", **parameters):
    values = "".join(
        f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
        for key, value in parameters.items()
    )
    provider = "pacemaker" if agent == "remote" else "heartbeat"
    return (
        f'<primitive id="{name}" class="ocf" provider="{provider}" type="{agent}">'
        f'<instance_attributes id="{name}-values">{values}</instance_attributes>{meta}'
        f'<operations><op id="{name}-monitor" name="monitor" interval="10s"/></operations>'
        "</primitive>"
    )


class RemoteMachine(Far):
    """A machine that may stand behind the remote node `far`."""

    def __init__(self, site, name, *, has_id=True):
        super().__init__(site.bus)
        self._site, self.name, self._id = site, name, name if has_id else ""
        self.boots, self._hold, self._deeds = 0, None, {}
        self.boot()

    def boot(self):
        self.boots, self._hold, self._deeds = self.boots + 1, None, {}
        self._site.switch_off(self.name)
        self.restart_daemon()

    def restart_daemon(self):
        self._site.unfinished.pop(self.name, None)
        boot_id, deeds = f"{self.name}-{self.boots}", self._deeds.values()
        self.outpost = Outpost(self, boot_id, self._hold, deeds, machine_id=self._id)
        self.break_lines()

    def execute(self, run):
        if (answer := self._site.run_on(self.name, run.operation)) is not None:
            self.outpost.finished(result_of(run.operation, answer, WALL_MS))

    def keep(self, kept):
        if isinstance(kept, Hold):
            self._hold = kept
        else:
            self._deeds[kept.action.resource] = kept


class Site(Cluster):
    """A service is its parameter `key`, or else its resource's id. `home` is a folder it needs."""

    def __init__(self, **shape):
        self.services = {}
        """The state of each (machine, key)."""
        self.slow = set()
        """The tasks that do not end by themselves, the next time that they change something."""
        self.unfinished = {}
        self.refusing = {}
        """The exit status of each task that fails and changes nothing."""
        self.folders = {"v1"}
        self.without_folder = 5
        """What the agent answers if its folder is missing."""
        self.agents = {"Svc", "Svc2", "Dummy"}
        self.done = []
        """Each operation but monitors, as "stop vip worker2"."""
        self.remotes = {}
        self.addresses = {}
        """The remote machine that each address leads to."""
        self._books = {}
        super().__init__(**shape)
        carry_out = self.bus._carry_out

        def with_lines(node, effect):
            if isinstance(effect, Dial):
                self.addresses[effect.address].carry_out(node.name, effect)
            elif isinstance(effect, Say | HangUp):
                for machine in self.remotes.values():
                    machine.carry_out(node.name, effect)
            carry_out(node, effect)

        self.bus._carry_out = with_lines

    def add_remote(self, name, **shape):
        self.remotes[name] = self.addresses[name] = RemoteMachine(self, name, **shape)
        return self.remotes[name]

    def _run(self, operation):
        node = self.bus[operation.node]
        answer = self.run_on(node.machine_id, operation)
        node.started = self._books.get(node.machine_id, NodeActivations()).all()
        return answer

    def run_on(self, machine, operation):
        """Run an operation as the executor does; None if it has not ended."""
        if operation.action.agent.agent_class == "stonith":
            return operation.action.target_rc
        book = self._books.setdefault(machine, NodeActivations())
        action = as_started(operation.action, book.find(operation.action))
        is_first = book.begin(action)
        answer = self._answer(machine, action)
        if answer is None:
            self.unfinished[machine] = operation
        else:
            is_rc = not isinstance(answer, OperationOutcome)
            outcome, rc = (OperationOutcome.DONE, answer) if is_rc else (answer, 1)
            book.end(action, outcome, rc, is_first=is_first)
        self.most = max(self.most, *Counter(key for _, key in self.services).values(), 0)
        writing = [each for each in self.services.values() if each in ("promoted", "writing")]
        self.most_promoted = max(self.most_promoted, len(writing))
        return answer

    def _answer(self, machine, action):
        values, task = dict(action.parameters), action.task
        key = values.get("key", action.resource)
        state = self.services.get((machine, key))
        if task == RELEASE_TASK:
            return 0
        is_homeless = "home" in values and values["home"] not in self.folders
        if is_homeless or action.agent.agent_type not in self.agents:
            return self.without_folder if is_homeless else 5
        if task == "monitor":
            return 0 if state == "writing" else RUNS.get(state, 7)
        self.done.append(f"{task} {key} {machine}")
        if task in self.refusing:
            return self.refusing[task]
        if task in self.slow:
            self.slow.remove(task)
            self.services[machine, key] = "writing" if task in ("promote", "demote") else "hidden"
            return None
        if (answer := self.failing.get((task, machine))) is not None:
            self.services[machine, key] = "hidden"
            return answer
        if task in ("stop", "migrate_to"):
            self.services.pop((machine, key), None)
        elif task in ("start", "promote", "demote", "migrate_from"):
            self.services[machine, key] = "promoted" if task == "promote" else "started"
        return 0

    def finish(self, node):
        """Let the slow operation on a member come to its end."""
        operation = self.unfinished.pop(node)
        self.bus.finish(node, operation, self._run(operation))
        self.wait(2)

    def switch_off(self, machine):
        self.services = {at: state for at, state in self.services.items() if at[0] != machine}
        self._books.pop(machine, None)

    def power_off(self, node):
        if node not in self.bus.nodes:
            self.remotes["one"].boot()
            return
        self.switch_off(self.bus[node].machine_id)
        self.bus[node].started = ()

    def replace_machine(self, node, machine_id):
        """Start the node's daemon on another machine, while the present one runs on."""
        self.bus[node].machine_id = machine_id
        self.bus[node].started = self._books.get(machine_id, NodeActivations()).all()
        self.bus[node].boot += 1
        self.start(node)

    def restart_daemon(self, node):
        self.kill_daemon(node)
        self.start(node)

    def wait(self, seconds):
        self.bus.settle()
        self.bus.tick(seconds * 1000)

    def where(self, key=None):
        return sorted(machine for machine, each in self.services if key in (None, each))


def make_sites():
    """For a fixture: make sites, and afterwards check that the interlock had nothing to do."""
    made = []

    def make(**shape):
        made.append(Site(**shape))
        return made[-1]

    yield make
    assert [site.refusals() for site in made] == [[]] * len(made)
