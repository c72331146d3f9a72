"""The dependency graph: what runs with, after or apart from what, and what blocks a resource.

Begin with `build`. It takes the `relations` and the `entries` from the configuration, what blocks a
resource from the scheduler's reasons (`blocking`), and the coordinates from `layout`. The result
(`records`) is shown by `text`, `svg`, `dot` and the web UI.
"""
