"""The agent `ocf:paceline:paf`: PAF's `pgsqlms`, unchanged, with an election and rebuilding.

Begin with `agent`. The decisions and the safety argument are in `paceline.model.postgresql`.

    agent       the OCF actions
    promotion   the election, and the promotion of its winner
    rejoin      pg_rewind and base backups; keeps the old data aside
    instance    the local data directory and server, and queries to the other nodes' servers
    cluster     PAF and the node attributes
    settings    the resource's parameters

It runs with the system's Python, so it imports only the standard library and such parts of Paceline
as need nothing else.
"""
