"""The recipes that `service add` offers."""

from paceline.commands.service import nfs, unit, web

RECIPES = {recipe.kind: recipe for recipe in (web.RECIPE, unit.RECIPE, nfs.RECIPE)}
