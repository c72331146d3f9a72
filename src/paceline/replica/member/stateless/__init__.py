"""Move stateless addresses without waiting for fencing (ADR 26).

Instead of waiting until the address's old node is fenced, a node asks the network whether the
address is free. docs/internals/protocol.md defines a stateless address, a successor and a pair.

    guard       probes before every start of such an address
    successor   starts an address whose holder has fallen silent, as the last plan has allowed
    withdrawal  delays the acknowledgement of a change until the successors know of it
    unheard     tells the scheduler about an address that clients may not reach on this node
    lifetimes   chooses the addresses that the kernel removes if this node's programs freeze
    pair        lets either of two nodes run stateless services without quorum

Terms:

- The *address holder*, here just holder, is the node on which the address is active. It has nothing
  to do with the lease on a remote node.
- An *address probe*, here just probe, asks by ARP or neighbor solicitation who has the address. It
  runs no agent, unlike the probe of a resource.
- A *rival* is another cluster node that may hold the address.
- An address is *in doubt* on a node that has no evidence that clients can reach it there. The
  code's name for that is `unheard`, but it is unrelated to an unheard node.
"""
