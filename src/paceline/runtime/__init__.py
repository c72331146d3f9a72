"""Code that connects commands to the real system, in the API service or in the user's process.

Begin with `wiring`, which creates the adapter behind each port of a command. `user_ports` wraps
those ports in permission checks for users other than root, and `history_ports` does the same for
the history. `peer_client` sends requests to other nodes, and `node_actions` carries out such a
request on the node that receives it.

`progress` prints what a slow command is waiting for. `overview_client` runs commands for the web UI
and `paceline top`, and `tool_runs` runs Pacemaker's tools inside the API service.
"""
