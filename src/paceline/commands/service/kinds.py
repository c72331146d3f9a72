"""Find the recipe of a kind, or of a service. Other packages are loaded only if they matter."""

from collections.abc import Callable, Mapping
from pkgutil import resolve_name

from paceline.cib.features.service_origin import has_address_options
from paceline.commands.request.contract import Request
from paceline.commands.service.plugins import load_plugins
from paceline.commands.service.recipe import Option, Recipe
from paceline.model.errors import InvalidRequestError, refusal
from paceline.model.service.services import ADDRESS_KIND, FIRST_KINDS, Service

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


def recipes_named(kind: str) -> tuple[Recipe, ...]:
    """Return this node's recipes for a kind: that of another package, then the built-in one."""
    plugin = None if kind in FIRST_KINDS else load_plugins().recipes.get(kind)
    return tuple(filter(None, (plugin, _load_built_in(kind) if kind in BUILT_IN else None)))


def installed_recipes() -> tuple[Recipe, ...]:
    """Return the first of `recipes_named` for each kind."""
    return tuple({**{x.kind: x for x in built_in_recipes()}, **load_plugins().recipes}.values())


def find_recipe(kind: str) -> Recipe | None:
    """Return the built-in recipe of a kind, or else that of another package."""
    return _load_built_in(kind) if kind in BUILT_IN else load_plugins().recipes.get(kind)


def find_recipe_of(service: Service) -> Recipe | None:
    """Return the recipe that made a service, if this node can use it."""
    if not service.is_of_plugin:
        return find_recipe(service.kind)
    plugins = load_plugins()
    if service.kind == ADDRESS_KIND and service.kind not in {*plugins.recipes, *plugins.problems}:
        # It may only seem to be a package's, because its group was changed with pcs.
        return find_recipe(service.kind) if has_address_options(service.answers) else None
    return plugins.recipes.get(service.kind)


def get_recipe_of(service: Service) -> Recipe:
    """Return the recipe that made a service. Raises InvalidRequestError."""
    if recipe := find_recipe_of(service):
        return recipe
    advice = "  Install its package on every node. To see the kinds: paceline service kinds"
    raise refusal("unknown-kind", why_unavailable(service.kind), advice=advice)


def why_unavailable(kind: str, node: str = "this node") -> str:
    """Say why this node has no recipe for a kind."""
    if problem := load_plugins().problems.get(kind):
        return f"the kind '{kind}' cannot be used on {node}: {problem}"
    what = f"the kind '{kind}'" + " of another package" * (kind in BUILT_IN)
    return f"{what} is not installed on {node}"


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
