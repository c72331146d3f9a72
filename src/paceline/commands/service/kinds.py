"""The recipes that `service add` offers."""

from paceline.commands.service import nfs, unit, web
from paceline.commands.service.postgresql import recipe as postgresql

RECIPES = {
    recipe.kind: recipe for recipe in (web.RECIPE, unit.RECIPE, nfs.RECIPE, postgresql.RECIPE)
}
