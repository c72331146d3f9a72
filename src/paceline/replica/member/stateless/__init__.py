"""Stateless addresses: the network, instead of fencing, shows that they are free (ADR 26).

guard       asks the network before every start
pair        lets either of two nodes run stateless services without quorum
successor   takes an address whose holder has fallen silent, as the last plan allowed
unheard     tells the scheduler of an address that clients may not reach here
lifetimes   chooses the addresses that the kernel removes if this node's programs freeze
withdrawal  holds an acknowledgement back until the successors know of the change
"""
