"""The state machine of a remote node, and the protocol by which a member controls it. No I/O.

A remote node runs resources, but not Corosync. One member at a time has a lease on it and sends it
operations (ADR 16). Begin with `messages`, which defines the protocol. `outpost` is the remote
node's side, and `member.remotes.remote_links` is the member's.
"""
