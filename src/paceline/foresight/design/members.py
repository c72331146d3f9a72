"""The primitives of a configuration, each with its parameters and its place in the tree."""

from collections.abc import Iterator, Mapping, Sequence

from msgspec import Struct

from paceline.cib.parse.attributes import number_or
from paceline.cib.rule_evaluation import Moment, RuleContext, pick_values
from paceline.foresight.design.agents import KnownAgent, Purpose, get_known_agent
from paceline.model.configuration import (
    AttributeSet,
    Bundle,
    Clone,
    Configuration,
    Group,
    Primitive,
)
from paceline.model.plan import Agent
from paceline.model.secrecy.secret_word import SECRET_WORD
from paceline.model.values.booleans import is_true


class Member(Struct, frozen=True, kw_only=True):
    """A primitive. `top` is its outermost parent, or its own id.

    `parameters` holds only the values that are the same on every node and at every time.
    """

    primitive: Primitive
    known: KnownAgent
    parameters: Mapping[str, str]
    top: str
    group: str = ""
    is_bundle: bool = False
    is_cloned: bool = False
    clone_meta: Mapping[str, str] = {}
    is_promotable: bool = False

    @property
    def id(self) -> str:
        """The primitive's id."""
        return self.primitive.id

    @property
    def purpose(self) -> Purpose:
        """What it is for."""
        return self.known.purpose

    @property
    def ocf_type(self) -> str:
        """The name of its OCF agent, or nothing for another class."""
        agent = self.primitive.agent
        return agent.agent_type if agent.agent_class == "ocf" else ""

    @property
    def has_copies(self) -> bool:
        """Whether several instances run at once."""
        return self.is_cloned and number_or(self.clone_meta.get("clone-max"), 2) > 1


def members_of(configuration: Configuration) -> tuple[Member, ...]:
    """Return the primitives in order. A bundle counts as one cloned primitive of unknown use."""
    return tuple(
        member
        for top in configuration.resources
        for member in ((_bundle(top),) if isinstance(top, Bundle) else _members(top))
    )


def _bundle(bundle: Bundle) -> Member:
    engine = Agent(agent_class="ocf", provider="heartbeat", agent_type=bundle.engine)
    return Member(
        primitive=Primitive(id=bundle.id, agent=engine),
        known=get_known_agent(engine),
        parameters={},
        top=bundle.id,
        is_bundle=True,
        is_cloned=True,
        clone_meta={
            "clone-max": str(bundle.replicas or bundle.promoted_max or 1),
            "promoted-max": str(bundle.promoted_max),
        },
        is_promotable=bundle.promoted_max > 0,
    )


def _members(top: Primitive | Group | Clone) -> Iterator[Member]:
    inner = top.child if isinstance(top, Clone) else top
    clone_meta = fixed_values((*top.meta, *inner.meta)) if isinstance(top, Clone) else {}
    for primitive in inner.members if isinstance(inner, Group) else (inner,):
        yield Member(
            primitive=primitive,
            known=get_known_agent(primitive.agent),
            parameters=fixed_values((*primitive.parameters, *inner.parameters, *top.parameters)),
            top=top.id,
            group=inner.id if isinstance(inner, Group) else "",
            is_cloned=isinstance(top, Clone),
            clone_meta=clone_meta,
            is_promotable=isinstance(top, Clone)
            and (top.is_master_element or is_true(clone_meta.get("promotable"))),
        )


def fixed_values(sets: Sequence[AttributeSet]) -> dict[str, str]:
    """Return the values that no rule changes, and that are not kept as secrets."""
    varying = {name for each in sets if each.rule is not None for name, _ in each.pairs}
    values = pick_values(sets, RuleContext(moment=Moment(0)))
    return {k: v for k, v in values.items() if k not in varying and v != SECRET_WORD}
