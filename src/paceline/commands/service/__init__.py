"""`paceline service`: complete services from recipes. Begin with `recipe.py`.

    recipe, parts   the interface: what a recipe declares, and the typed values that it returns
    kinds, plugins  find the recipe of a kind, in `builtin` or in another package
    builtin         the recipes that come with Paceline; no other module imports them

The other modules are the same for every kind. `paceline.recipes` has the public names.
"""
