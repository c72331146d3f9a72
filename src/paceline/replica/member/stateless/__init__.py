"""Move stateless addresses without waiting for fencing (ADR 26).

A stateless address is a virtual IP that nothing depends on. Instead of fencing its old node, the
*holder*, a node asks the network whether the address is free, by ARP or neighbor solicitation. That
is the *probe* in this package; it has nothing to do with an agent's probe operation.

    guard       probes before every start of such an address
    successor   starts an address whose holder has fallen silent, as the last plan has allowed
    withdrawal  delays the acknowledgement of a change until the successors know of it
    unheard     tells the scheduler about an address that clients may not reach on this node
    lifetimes   chooses the addresses that the kernel removes if this node's programs freeze
    pair        lets either of two nodes run stateless services without quorum
"""
