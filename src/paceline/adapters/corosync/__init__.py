"""Corosync, called through ctypes.

Begin with `engine`, which gives the daemon ordered messages, membership and quorum. It is built on
one module per library: `cpg`, `quorum`, `votequorum`, `cmap` and `shutdown` (libcfg). Their
requests go through `client`, which holds them back while they would make Corosync spin.
"""
