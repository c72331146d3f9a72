"""Administrators who run the real commands against the simulated cluster.

repertoire   the command lines they know, and the commands that they never run
drawing      a sequence of command lines for a given cluster; also used on real nodes
"""
