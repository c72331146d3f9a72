"""The web UI at `https://NODE:2224/`.

Begin with `site`, which has the routes. `sessions` keeps the logins, and the folder `files` has the
HTML, CSS and JavaScript. `reads` and `commands` list what the browser may run, and `changing` runs
what changes the cluster.
"""
