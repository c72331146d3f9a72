"""Find the recipe of a kind of service. Other packages are looked at only for other kinds."""

from collections.abc import Callable, Mapping
from pkgutil import resolve_name

from paceline.commands.request.contract import Request
from paceline.commands.service.plugins import Kinds, load_plugins
from paceline.commands.service.recipe import Option, Recipe
from paceline.model.errors import InvalidRequestError, refusal

BUILT_IN = {
    "web": "web.recipe",
    "unit": "unit",
    "address": "address",
    "nfs": "nfs",
    "postgresql": "postgresql.recipe",
}
"""Each kind, and the module in `builtin` that has its RECIPE."""


def _load_built_in(kind: str) -> Recipe:
    recipe: Recipe = resolve_name(f"{__package__}.builtin.{BUILT_IN[kind]}:RECIPE")
    return recipe


def built_in_recipes() -> tuple[Recipe, ...]:
    """Return the recipes that come with Paceline."""
    return tuple(map(_load_built_in, BUILT_IN))


def installed_kinds() -> Kinds:
    """Return all recipes of this node, and why others cannot be used."""
    return load_plugins(built_in_recipes())


def find_recipe(kind: str) -> Recipe | None:
    """Return the recipe of a kind, if this node can use it."""
    return _load_built_in(kind) if kind in BUILT_IN else installed_kinds().recipes.get(kind)


def get_recipe(kind: str) -> Recipe:
    """Return the recipe of a kind. Raises InvalidRequestError."""
    if recipe := find_recipe(kind):
        return recipe
    advice = "  Install its package on every node. To see the kinds: paceline service kinds"
    raise refusal("unknown-kind", why_unavailable(kind), advice=advice)


def why_unavailable(kind: str, node: str = "this node") -> str:
    """Say why this node has no recipe for a kind."""
    if problem := installed_kinds().problems.get(kind):
        return f"the kind '{kind}' cannot be used on {node}: {problem}"
    return f"the kind '{kind}' is not installed on {node}"


def refused_options(recipe: Recipe) -> Mapping[Option, Callable[[str], InvalidRequestError]]:
    """Return the options of built-in kinds that say why this kind cannot have them."""
    own = {each.name for each in recipe.options}
    return {
        option: explain
        for other in built_in_recipes()
        for option, explain in other.refusals_elsewhere.items()
        if option.name not in own
    }


def check_options(recipe: Recipe, request: Request) -> None:
    """Raise InvalidRequestError if one of `refused_options` is given."""
    for option, explain in refused_options(recipe).items():
        if request.has(option.name):
            raise explain(recipe.kind)
