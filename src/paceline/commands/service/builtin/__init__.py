"""The recipes that come with Paceline, and `disk`, which several of them use.

Generic code never imports them: `kinds.BUILT_IN` names them, and it loads one when it is needed.
"""
