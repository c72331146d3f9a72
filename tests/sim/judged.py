"""A judge with services and a configuration, but no cluster: tests act as the cluster manager."""

from paceline.model.identifiers import ActionId, NodeName, ResourceId
from paceline.model.plan import ActionKind, Plan, PlannedAction
from paceline.sim.clock import Clock
from paceline.sim.copy_judge import SETTLED_RING_US, CopyJudge, NodeFacts
from paceline.sim.order_judge import OrderJudge
from paceline.sim.planner import Planner
from paceline.sim.services import Services
from paceline.sim.terms import TermsLedger

NODES = N1, N2, N3 = NodeName("n1"), NodeName("n2"), NodeName("n3")


def pairs(tag: str, owner: str, words: str) -> str:
    """Return an attribute set from words like `clone-max=2 promotable=true`."""
    inner = "".join(
        f'<nvpair id="{owner}-{name}" name="{name}" value="{value}"/>'
        for name, value in (word.split("=") for word in words.split())
    )
    return f'<{tag} id="{owner}-{tag}">{inner}</{tag}>'


def primitive(name: str, meta: str = "", inside: str = "") -> str:
    agent = 'class="ocf" provider="heartbeat" type="Dummy"'
    return (
        f'<primitive id="{name}" {agent}>{pairs("meta_attributes", name, meta)}{inside}</primitive>'
    )


def clone(name: str, meta: str = "") -> str:
    outer = f"{name}-clone"
    return f'<clone id="{outer}">{pairs("meta_attributes", outer, meta)}{primitive(name)}</clone>'


def cib(resources: str, constraints: str = "", options: str = "") -> bytes:
    nodes = "".join(f'<node id="{node[1]}" uname="{node}"/>' for node in NODES)
    return (
        f"<cib><configuration><crm_config>{pairs('cluster_property_set', 'cib', options)}"
        f"</crm_config><nodes>{nodes}</nodes><resources>{resources}</resources>"
        f"<constraints>{constraints}</constraints></configuration></cib>"
    ).encode()


def action(task: str, resource: str, node: NodeName) -> PlannedAction:
    return PlannedAction(
        id=ActionId(1),
        kind=ActionKind.RESOURCE,
        task=task,
        resource=ResourceId(resource),
        node=node,
    )


class Judged:
    """Three nodes that are in contact unless they are in `away`."""

    def __init__(self, configuration: bytes) -> None:
        self.clock = Clock()
        self.services = Services(self.clock)
        self.ledger = TermsLedger(self.clock, Planner(lambda snapshot: Plan()))
        self.away: set[NodeName] = set()
        self.broken: list[str] = []
        facts = NodeFacts(
            together_us=lambda *pair: 0 if self.away & set(pair) else SETTLED_RING_US + 1,
            boots_of=lambda node: 1,
            sees=lambda *pair: not self.away & set(pair),
            is_wrongly_off=lambda node: False,
            was_reported_off=lambda node, since_us: False,
        )
        self.copies = CopyJudge(self.clock, self.services, self.ledger, facts, self.accuse)
        self.services.on_start = lambda copy: self.copies.saw_active(copy, is_promotion=False)
        self.services.on_promote = lambda copy: self.copies.saw_active(copy, is_promotion=True)
        self.services.on_end = self.copies.saw_end
        self.orders = OrderJudge(self.services, facts.sees, self.accuse)
        self.configure(configuration)

    def accuse(self, rule: str, node: str, what: str) -> None:
        self.broken.append(f"{rule}: {what}")

    def configure(self, configuration: bytes) -> None:
        """Load a configuration on all nodes, two seconds later."""
        self.clock.run_until_us(self.clock.now_us + 2_000_000)
        for node in NODES:
            self.ledger.saw_configuration(node, configuration)
            self.copies.saw_turn(node, self.ledger.of_node(node))

    def begin(self, task: str, resource: str, node: NodeName) -> None:
        self.clock.run_until_us(self.clock.now_us + 1)
        begun = action(task, resource, node)
        terms = self.ledger.of_action(node, begun)
        self.services.working[resource, node] = task
        self.orders.saw_begin(begun, terms)
        if task in ("start", "promote"):
            self.copies.saw_activation(begun, terms, begun.node)

    def end(self, resource: str, node: NodeName, rc: int = 0) -> None:
        self.orders.saw_end(action(self.services.working.pop((resource, node)), resource, node), rc)

    def start(self, resource: str, *nodes: NodeName, identity: str = "") -> None:
        for node in nodes:
            self.begin("start", resource, node)
            self.services.start(resource, node, "life", identity)
            self.end(resource, node)

    def promote(self, resource: str, *nodes: NodeName) -> None:
        for node in nodes:
            self.begin("promote", resource, node)
            self.services.promote(resource, node)
            self.end(resource, node)

    def stop(self, resource: str, node: NodeName) -> None:
        self.begin("stop", resource, node)
        self.services.stop(resource, node)
        self.end(resource, node)
