"""Facts about a node's machine and the programs on it.

Begin with `firewall`.
"""
