"""`paceline service`: complete services from recipes. Begin with `recipe.py`.

`add.py`, `show.py` and `remove.py` are the same for every kind; `kinds.py` lists the recipes.
"""
