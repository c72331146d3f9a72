"""Drive Pacemaker's `pacemaker-remoted` as if it were Paceline's service on a remote node.

Begin with `connection`. From the network up it uses `psk` (TLS), `wire` (messages), `memory` and
`operations` (our requests), and `tools` (the requests of its agents).

The protocol is what Pacemaker 2.1.5 and its tools were observed to send and accept. The manual is
docs/guide/remote-nodes.md.
"""
